import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import type { ChildProcess } from 'node:child_process'

/** Limit for a command. Each takes milliseconds, but the machine may be busy. */
const PATIENCE_MS = 30_000
/** Changing the propagation would need the right to mount. A user namespace passes no mount to the outside anyway. */
const UNSHARED = ['--net', '--mount', '--propagation', 'unchanged']

/**
 * A network namespace without a name and with mounts of its own, which exists as long as a process is in it. That process reads from a pipe of this one, so it ends
 * when this process ends, even after SIGKILL.
 *
 * It belongs to a user namespace in which this user is root. So it needs no privileges, and the kernel refuses changes outside of it, even
 * if this process runs as root.
 */
export class Namespace implements AsyncDisposable {
  #last: Promise<unknown> = Promise.resolve()

  private constructor (private readonly keeper: ChildProcess) {}

  /** Creates a namespace. With `beside`, it is in the same user namespace as that one, so that a link can connect them. */
  static async create (beside?: Namespace): Promise<Namespace> {
    const [program, ...args] = beside === undefined
      ? ['unshare', '--user', '--map-root-user', ...UNSHARED, '--', 'cat']
      : [...beside.entrance, 'unshare', ...UNSHARED, '--', 'cat']
    const keeper = spawn(program, args, { stdio: ['pipe', 'pipe', 'pipe'] })
    let complaint = ''
    keeper.stderr.setEncoding('utf8').on('data', (text: string) => { complaint += text })
    keeper.stdin.on('error', () => { /* 'close' follows. */ })
    const ended = new Promise<never>((_resolve, reject) => {
      keeper.once('error', reject)
      keeper.once('close', () => { reject(new Error(complaint.trim() === '' ? `${program} ended` : complaint.trim())) })
    })
    // `cat` returns this line when it runs in the new namespace. Before that, nsenter would enter the current one.
    keeper.stdin.write('\n')
    await Promise.race([once(keeper.stdout, 'data'), ended])
    ended.catch(() => { /* It ends when this object is disposed. */ })
    return new Namespace(keeper)
  }

  get pid (): number { return this.keeper.pid ?? -1 }

  /** Prefix that runs a command in this namespace. The prefix replaces itself with the command, in the same process. */
  get entrance (): readonly [string, ...string[]] {
    return ['nsenter', '--target', String(this.pid), '--user', '--preserve-credentials', '--net', '--mount', '--wd', '--']
  }

  /** Runs a command. Commands run one after the other, because adding a rule again must not overtake its removal. */
  async run (command: readonly string[], input = ''): Promise<string> {
    const result = this.#last.then(async () => await this.#run(command, input))
    this.#last = result.catch(() => { /* The caller gets this error. */ })
    return await result
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    if (this.keeper.exitCode !== null || this.keeper.signalCode !== null) return
    const closed = once(this.keeper, 'close')
    this.keeper.stdin?.end()
    await closed
  }

  async #run (command: readonly string[], input: string): Promise<string> {
    const [program, ...args] = this.entrance
    return await new Promise((resolve, reject) => {
      const running = execFile(program, [...args, ...command], { timeout: PATIENCE_MS }, (error, stdout, stderr) => {
        if (error === null) resolve(stdout)
        else reject(new Error(`${command.join(' ')}: ${stderr.trim() === '' ? error.message : stderr.trim()}${input === '' ? '' : `, of\n${input}`}`, { cause: error }))
      })
      running.stdin?.on('error', () => { /* The callback gets the error. */ })
      running.stdin?.end(input)
    })
  }
}
