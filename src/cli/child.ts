import { spawn, spawnSync } from 'node:child_process'
import { constants } from 'node:os'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { systemClock } from '../base/async/clock.js'
import { LinkedSignal } from '../base/async/signals.js'
import type { Timer } from '../base/async/clock.js'
import type { Output } from './output.js'
import type { ChildProcess } from 'node:child_process'

/** Exit code of shells for a command that does not exist. */
export const NOT_FOUND = 127

const GRACE_MS = 5_000
const LOOK_MS = 20
/** Errors of a machine that is too busy. A later attempt may succeed. */
const PASSING = ['EAGAIN', 'EMFILE', 'ENFILE', 'ENOMEM']

export interface CommandOptions {
  /** Additional environment variables. Undefined removes an inherited one. */
  readonly env: Readonly<Record<string, string | undefined>>
  /** The command is ended when the first of these signals aborts. */
  readonly until: readonly AbortSignal[]
  readonly output: Output
  /** Standard input of the command. Default: inherited. */
  readonly input?: Uint8Array
  /** Gets the standard output of the command, and the call waits for its end, as `$(…)` of a shell does. Default: inherited. */
  readonly onOutput?: ((chunk: Uint8Array) => void) | undefined
  /** Time from SIGTERM to SIGKILL in ms. Default 5,000. */
  readonly graceMs?: number
  /** Called if the command does not exist or is not executable, so that a retry would not help. */
  readonly onMissing?: () => void
  /** Default: that of this process. */
  readonly platform?: NodeJS.Platform
}

/** All children share one exit listener. With one each, Node.js would warn of a leak. */
const running = new Set<Processes>()
process.on('exit', () => { for (const group of running) group.kill() })

/**
 * Runs a command and returns its exit code, or 128 plus the number of the signal that ended it, like a shell. When a signal of `until`
 * aborts, the command and all processes that it has started get SIGTERM, then SIGKILL, and none of them is left when this resolves. They
 * also end with this process, unless it is killed with SIGKILL. Rejects if a signal has aborted before the start.
 *
 * Windows has no SIGTERM, so the processes are killed at once there.
 */
export async function runCommand (
  [command = '', ...args]: readonly string[],
  { env, until, output, input, onOutput, graceMs = GRACE_MS, onMissing, platform = process.platform }: CommandOptions
): Promise<number> {
  for (const signal of until) signal.throwIfAborted()
  using linked = new LinkedSignal(until)
  // Its own process group, so that signals reach everything that a shell has started. A terminal's Ctrl-C does not reach it, so we pass
  // that on. Windows has no such groups, and would open a new console.
  const child = spawn(command, args, {
    detached: platform !== 'win32',
    stdio: [input === undefined ? 'inherit' : 'pipe', onOutput === undefined ? 'inherit' : 'pipe', 'inherit'],
    env: { ...process.env, ...env }
  })
  // A command need not read its input.
  child.stdin?.on('error', () => {})
  child.stdin?.end(input)
  if (onOutput !== undefined) child.stdout?.on('data', onOutput)
  const ended = exitCode(child)
  if (child.pid === undefined) {
    return await ended.catch((error: NodeJS.ErrnoException) => {
      if (!PASSING.includes(error.code ?? '')) onMissing?.()
      output.err(`raftmesh: cannot run ${command}: ${error.message}`)
      return NOT_FOUND
    })
  }
  const { pid } = child
  const warn = (cause: string): void => { output.err(`raftmesh: cannot end all processes of ${command} (pid ${pid}): ${cause}`) }
  const group = platform === 'win32' ? new WindowsProcessTree(child, warn) : new ProcessGroup(pid, graceMs, warn)
  running.add(group)
  linked.signal.addEventListener('abort', group.end, { once: true })
  try {
    const code = await ended
    if (child.stdout !== null) await finished(child.stdout, { signal: linked.signal })
    return code
  } finally {
    child.stdout?.destroy()
    await group.over()
    running.delete(group)
    linked.signal.removeEventListener('abort', group.end)
  }
}

/** A child process and everything that it has started. */
interface Processes {
  /** Asks the processes to end, and kills them if they do not. */
  readonly end: () => void
  /** Kills the processes. It is synchronous, because it also runs when this process exits. */
  kill: () => void
  /** Call this when the child has ended. If it ended by itself, its background processes continue, as with a shell. */
  over: () => Promise<void>
}

class WindowsProcessTree implements Processes {
  constructor (private readonly child: ChildProcess, private readonly warn: (cause: string) => void) {}

  readonly end = (): void => { this.kill() }

  kill (): void {
    // By its full path, because Windows would search the current directory first.
    const taskkill = join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', 'taskkill.exe')
    const { error, status, stderr } = spawnSync(taskkill, ['/pid', String(this.child.pid), '/t', '/f'], { encoding: 'utf8' })
    if (status === 0) return
    this.warn(error?.message ?? stderr.trim())
    this.child.kill('SIGKILL')
  }

  async over (): Promise<void> {}
}

class ProcessGroup implements Processes {
  #ending = false
  #killed = false
  #timer: Timer | undefined

  constructor (private readonly leader: number, private readonly graceMs: number, private readonly warn: (cause: string) => void) {}

  readonly end = (): void => {
    this.#ending = true
    this.#signal('SIGTERM')
    this.#timer = systemClock.setTimer(this.graceMs, () => { this.kill() })
  }

  kill (): void {
    this.#killed = true
    this.#signal('SIGKILL')
  }

  async over (): Promise<void> {
    while (this.#ending && !this.#killed && this.#signal(0)) await new Promise(resolve => { setTimeout(resolve, LOOK_MS) })
    this.#timer?.cancel()
  }

  /** Sends a signal to the group. Returns false if no process is left. */
  #signal (signal: NodeJS.Signals | 0): boolean {
    try {
      return process.kill(-this.leader, signal)
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (code !== 'ESRCH' && signal !== 0) this.warn(message)
      return false
    }
  }
}

async function exitCode (child: ChildProcess): Promise<number> {
  return await new Promise<number>((resolve, reject) => {
    child.once('error', reject)
    child.once('exit', (code, signal) => { resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])) })
  })
}
