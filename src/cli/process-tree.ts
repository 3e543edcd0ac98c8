import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../base/async/clock.js'
import type { Timer } from '../base/async/clock.js'
import type { Watchdog } from './watchdog.js'
import type { ChildProcess } from 'node:child_process'

const LOOK_MS = 20

/** A child process and everything that it has started. */
export interface ProcessTree {
  /** Asks the processes to end, and kills them if they do not. */
  readonly end: () => void
  /** Kills the processes. It is synchronous, because it also runs when this process exits. */
  kill: () => void
  /** Call this when the child has ended. If it ended by itself, its background processes continue, as with a shell. */
  over: () => Promise<void>
}

export class WindowsProcessTree implements ProcessTree {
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

export class PosixProcessTree implements ProcessTree {
  /** The process groups. They are remembered, because a process may no longer be found once its parent has ended. */
  readonly #groups: Set<number>
  #ending = false
  #killed = false
  /** Identifies the latest suspension, while the processes are stopped. */
  #suspension: symbol | undefined
  #timer: Timer | undefined

  constructor (
    private readonly leader: number, private readonly graceMs: number, private readonly warn: (cause: string) => void,
    private readonly watchdog: Watchdog
  ) {
    this.#groups = new Set([leader])
  }

  readonly end = (): void => {
    this.#ending = true
    // A stopped process would have to run to handle SIGTERM, and another one may have had its lock for a long time.
    if (this.#suspension !== undefined) return this.kill()
    this.#signal('SIGTERM')
    this.#timer = systemClock.setTimer(this.graceMs, () => { this.kill() })
  }

  kill (): void {
    this.#killed = true
    this.#signal('SIGKILL')
  }

  /** Stops the processes. Returns a function that continues them, unless they were suspended again. */
  suspend (): () => void {
    const suspension = this.#suspension = Symbol('suspension')
    // The kernel discards SIGTSTP for a group whose parent is in another session.
    this.#signal('SIGSTOP')
    return () => {
      if (this.#suspension !== suspension) return
      this.#suspension = undefined
      this.#signal('SIGCONT')
    }
  }

  async over (): Promise<void> {
    if (this.#suspension !== undefined && !this.#killed) this.kill()
    while (this.#ending && !this.#killed && this.#signal(0)) await new Promise(resolve => { setTimeout(resolve, LOOK_MS) })
    this.#timer?.cancel()
  }

  /** Sends a signal to all groups. Returns false if no process is left. */
  #signal (signal: NodeJS.Signals | 0): boolean {
    for (const group of signal === 0 ? [] : groupsUnder(this.leader)) {
      if (!this.#groups.has(group)) this.watchdog.watch(group)
      this.#groups.add(group)
    }
    for (const group of this.#groups) {
      try {
        process.kill(-group, signal)
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException
        if (code !== 'ESRCH' && signal !== 0) this.warn(message)
        this.#groups.delete(group)
      }
    }
    return this.#groups.size > 0
  }
}

interface ProcessIds { readonly pid: number, readonly parent: number, readonly group: number, readonly session: number }

/**
 * Returns the groups of a session's processes and of their descendants. Programs such as `timeout` make groups of their own. Finds nothing
 * without the /proc of Linux.
 */
function groupsUnder (leader: number): number[] {
  // A /proc of another pid namespace would name the wrong processes.
  if (readIds('self').at(0)?.pid !== process.pid) return []
  const all = readdirSync('/proc').filter(name => /^\d+$/.test(name)).flatMap(readIds)
  const found = new Set(all.filter(({ session }) => session === leader))
  for (const { pid } of found) for (const other of all) if (other.parent === pid) found.add(other)
  // A dying process may show the group 0 or -1, which `kill` would take for other processes.
  return [...found].map(({ group }) => group).filter(group => group > 1)
}

function readIds (name: string): ProcessIds[] {
  try {
    const stat = readFileSync(`/proc/${name}/stat`, 'latin1')
    // The program's name is in parentheses, and may contain any character.
    const [, parent, group, session] = stat.slice(stat.lastIndexOf(')') + 2).split(' ', 4).map(Number)
    return [{ pid: Number.parseInt(stat, 10), parent, group, session }]
  } catch {
    // The process has ended, or is hidden from this user.
    return []
  }
}
