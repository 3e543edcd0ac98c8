import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { readFile, rmdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { programPath } from './program.js'
import { now } from './rpc.js'
import { RAFT_PORTS } from '../../examples/shared/three-nodes.js'
import { WriteStream } from './write-stream.js'
import type { ChildProcess } from 'node:child_process'

export interface RunningNode {
  readonly number: number
  readonly url: string
  /** `host:port` for the other nodes. */
  readonly raft: string
  readonly pid: number
}

/** Ports that the README files use. */
const DOCUMENTED = [8081, 8082, 8083]
/** Number of writes to acknowledge before a node is killed, and again afterwards. */
const WRITES = 50

/** Everything that a process prints. */
class Output {
  text = ''
  /** Resolves with the exit code when the process has ended, null if a signal ended it. */
  readonly ended: Promise<number | null>
  #hasEnded = false
  readonly #watchers = new Set<() => void>()

  constructor (child: ChildProcess) {
    const notify = (): void => { for (const watch of [...this.#watchers]) watch() }
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.text += text
        notify()
      })
    }
    this.ended = once(child, 'close').then(([code]) => {
      this.#hasEnded = true
      notify()
      return code as number | null
    })
  }

  /** Resolves when the output passes the test. Rejects if the process ends before. `what`: for the error message. */
  async until (test: (text: string) => boolean, what: string): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const look = (): void => {
        const found = test(this.text)
        if (!found && !this.#hasEnded) return
        this.#watchers.delete(look)
        if (found) resolve()
        else reject(new Error(`The process ended before it printed ${what}:\n${this.text}`))
      }
      this.#watchers.add(look)
      look()
    })
  }
}

/**
 * An example with three nodes that a test has started, as a user would: `npm run example -- NAME`. Only the ports are different, so that
 * several tests can run at the same time.
 */
export class RunningExample {
  readonly #name: string
  readonly #process: ChildProcess
  readonly #output: Output
  /** Directory for temporary files. It must be empty at the end. */
  readonly directory = mkdtempSync(join(tmpdir(), 'raftmesh-test-'))
  #stopped: Promise<number | null> | undefined

  /** Starts the example. Stop it even if `ready` did not resolve. */
  constructor (name: string) {
    this.#name = name
    this.#process = spawn(process.execPath, [programPath('examples/main.js'), name], {
      stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, PORT: '0', TMPDIR: this.directory }
    })
    this.#output = new Output(this.#process)
  }

  /** Resolves when the example has shown what it shows. */
  async ready (): Promise<void> { await this.until(/Ctrl-C stops/) }

  get output (): string { return this.#output.text }

  /** The nodes that run, or ran last. */
  get nodes (): RunningNode[] {
    const lines = this.output.matchAll(/^node (\d) {2}(\S+) {2}pid (\d+)$/mg)
    const last = new Map([...lines].map(([, number, url, pid]) => {
      return [number, { number: Number(number), url, raft: `127.0.0.1:${Number(new URL(url).port) + RAFT_PORTS}`, pid: Number(pid) }]
    }))
    return [...last.values()].sort((a, b) => a.number - b.number)
  }

  /** Resolves when the output matches. Rejects if the example ends before. */
  async until (text: RegExp): Promise<void> { await this.#output.until(printed => text.test(printed), text.source) }

  /**
   * Writes to all nodes in turn, kills the leader in the middle, and continues with the others. Resolves with the writes, and with a promise
   * for the return of the node. `write` sends one write.
   */
  async killDuringWrites (
    { number, pid, url: killed }: RunningNode, write: (url: string, key: string, value: string) => Promise<Response>
  ): Promise<{ writes: WriteStream, back: Promise<void> }> {
    let urls = this.nodes.map(({ url }) => url)
    let turn = 0
    const writes = new WriteStream(async (key, value) => {
      const response = await write(urls[turn++ % urls.length], key, value)
      if (response.status !== 200) throw new Error(await response.text())
    }, { prefix: 'load-', concurrency: 4, pauseMs: 10 })
    await writes.untilAcknowledged(WRITES)
    process.kill(pid, 'SIGKILL')
    await this.until(new RegExp(`node ${number} ended \\(SIGKILL\\)`))
    urls = urls.filter(url => url !== killed)
    await writes.firstBegunAfter(now())
    await writes.untilAcknowledged(writes.acknowledged.length + WRITES)
    await writes.stop()
    return { writes, back: this.until(new RegExp(`node ${number} ended[^]*^node ${number} {2}`, 'm')) }
  }

  /** Returns the commands of the example's README that send requests, one for each block of code. */
  async readmeRequests (): Promise<string[]> {
    const readme = await readFile(fileURLToPath(new URL(`../../examples/${this.#name}/README.md`, import.meta.url)), 'utf8')
    return [...readme.matchAll(/^```sh\n([^]*?)^```$/mg)].map(([, code]) => code).filter(code => code.includes('curl'))
  }

  /** Runs commands as they are written. `curl` finds this example's nodes at the documented ports. */
  shell (commands: string): RunningCommands {
    const ports = DOCUMENTED.map((port, i) => `--connect-to localhost:${port}:127.0.0.1:${new URL(this.nodes[i].url).port}`)
    const curl = `curl () { command curl --silent --show-error --max-time 60 ${ports.join(' ')} "$@"; }`
    return new RunningCommands(`${curl}\n${commands}`)
  }

  /** Stops the example with Ctrl-C. Resolves with its exit code. Rejects if the example has left a file behind. */
  async stop (): Promise<number | null> {
    this.#stopped ??= this.#stop()
    return await this.#stopped
  }

  async #stop (): Promise<number | null> {
    this.#process.kill('SIGINT')
    const code = await this.#output.ended
    await rmdir(this.directory)
    return code
  }
}

/** Shell commands that a test has started. */
class RunningCommands {
  /** Resolves with the whole output. Rejects if a command fails. */
  readonly ended: Promise<string>
  readonly #process: ChildProcess
  readonly #output: Output

  constructor (commands: string) {
    // A group of its own, because killing only the shell would leave its commands behind.
    this.#process = spawn('sh', ['-e', '-c', commands], { stdio: ['ignore', 'pipe', 'pipe'], detached: true })
    this.#output = new Output(this.#process)
    this.ended = this.#output.ended.then(code => {
      if (code !== 0) throw new Error(`These commands ended with ${code}:\n${commands}\n${this.#output.text}`)
      return this.#output.text
    })
    // Commands that are killed on purpose fail, too, and nobody may be waiting for them.
    this.ended.catch(() => {})
  }

  async until (text: string): Promise<void> { await this.#output.until(printed => printed.includes(text), text) }
  kill (): void { process.kill(-(this.#process.pid as number), 'SIGKILL') }
}
