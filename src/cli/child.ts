import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { finished } from 'node:stream/promises'
import { LinkedSignal } from '../base/async/signals.js'
import { messageOf } from '../errors.js'
import { supervisedCommands } from './job-control.js'
import { PosixProcessTree, WindowsProcessTree } from './process-tree.js'
import { Watchdog } from './watchdog.js'
import type { Output } from './output.js'
import type { ChildProcess } from 'node:child_process'

/** Exit code of shells for a command that does not exist. */
export const NOT_FOUND = 127

/** Default time from SIGTERM to SIGKILL, in ms. */
export const GRACE_MS = 5_000
/** Errors of a machine that is too busy. A later attempt may succeed. */
const PASSING = ['EAGAIN', 'EMFILE', 'ENFILE', 'ENOMEM']

export interface CommandOptions {
  /** Additional environment variables. Undefined removes an inherited one. */
  readonly env: Readonly<Record<string, string | undefined>>
  /** The command is ended when the first of these signals aborts. */
  readonly until: readonly AbortSignal[]
  /** Renews the lease under which the command runs. After Ctrl-Z, the command continues if this resolves, and is killed if it rejects. */
  readonly renew?: (signal: AbortSignal) => Promise<void>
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

/**
 * Runs a command and returns its exit code, or 128 plus the number of the signal that ended it, like a shell. When a signal of `until`
 * aborts, the command and all processes that it has started get SIGTERM, then SIGKILL, and none of them is left when this resolves. They
 * also end with this process, and stop with it unless it gets SIGSTOP. Rejects if a signal has aborted before the start.
 *
 * Windows has no SIGTERM, so the processes are killed at once there. It has no watchdog either.
 */
export async function runCommand (
  [command = '', ...args]: readonly string[],
  { env, until, renew, output, input, onOutput, graceMs = GRACE_MS, onMissing, platform = process.platform }: CommandOptions
): Promise<number> {
  // Node.js does not run .cmd programs such as npm. They need cmd.exe, which has its own rules for quoting.
  const start = platform === 'win32' ? (await import('cross-spawn')).spawn : spawn
  for (const signal of until) signal.throwIfAborted()
  using linked = new LinkedSignal(until)
  const running = supervisedCommands()
  // Before the command, so that the command does not run unwatched while the watchdog starts.
  await using watchdog = platform === 'win32' ? undefined : new Watchdog(cause => {
    output.err(`raftmesh: ${command} will run on if raftmesh gets SIGKILL, because its watchdog cannot start: ${cause}`)
  })
  // Its own process group, so that signals reach everything that a shell has started. Node.js makes one only with a new session, which has
  // no /dev/tty and gets no signals from the terminal. Windows has no such groups, and would open a new console.
  const child = start(command, args, {
    detached: platform !== 'win32',
    stdio: [input === undefined ? 'inherit' : 'pipe', onOutput === undefined ? 'inherit' : 'pipe', 'inherit'],
    env: { ...process.env, ...env }
  })
  if (child.pid !== undefined) watchdog?.watch(child.pid)
  // A command need not read its input.
  child.stdin?.on('error', () => {})
  child.stdin?.end(input)
  if (onOutput !== undefined) child.stdout?.on('data', onOutput)
  // On Windows, cmd.exe starts even if the command does not exist, and the error comes at its end.
  const ended = exitCode(child).catch((error: NodeJS.ErrnoException) => {
    if (error.syscall === 'kill') throw error
    if (!PASSING.includes(error.code ?? '')) onMissing?.()
    output.err(`raftmesh: cannot run ${command}: ${error.message}`)
    return NOT_FOUND
  })
  if (child.pid === undefined) return await ended
  const { pid } = child
  const warn = (cause: string): void => { output.err(`raftmesh: cannot end all processes of ${command} (pid ${pid}): ${cause}`) }
  const tree = watchdog === undefined ? new WindowsProcessTree(child, warn) : new PosixProcessTree(pid, graceMs, warn, watchdog)
  const onFailure = (error: unknown): void => {
    output.err(`raftmesh: killed ${command} (pid ${pid}), because its lease was not renewed after the suspension: ${messageOf(error)}`)
  }
  const supervised = {
    kill: () => { tree.kill() },
    suspend: tree instanceof PosixProcessTree ? () => suspend(tree, linked.signal, renew, onFailure) : undefined
  }
  running.add(supervised)
  linked.signal.addEventListener('abort', tree.end, { once: true })
  try {
    const code = await ended
    if (child.stdout !== null) await finished(child.stdout, { signal: linked.signal })
    return code
  } finally {
    child.stdout?.destroy()
    await tree.over()
    running.delete(supervised)
    linked.signal.removeEventListener('abort', tree.end)
  }
}

/** Stops the processes. Returns a function that continues them after a renewal, and kills them otherwise. */
function suspend (
  tree: PosixProcessTree, signal: AbortSignal, renew: CommandOptions['renew'], onFailure: (error: unknown) => void
): () => Promise<void> {
  const resume = tree.suspend()
  return async () => {
    try {
      signal.throwIfAborted()
      await renew?.(signal)
      resume()
    } catch (error) {
      tree.kill()
      if (!signal.aborted) onFailure(error)
    }
  }
}

async function exitCode (child: ChildProcess): Promise<number> {
  return await new Promise<number>((resolve, reject) => {
    child.once('error', reject)
    child.once('exit', (code, signal) => { resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])) })
  })
}
