import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'

/**
 * Processes that have nothing to do any more, by script. The next child with the same script takes one over: loading and compiling libp2p
 * costs a new process several seconds of CPU time.
 */
const spares = new Map<string, ChildProcess[]>()

export interface ProcessOptions {
  /** Program that runs the script. Default: the Node binary of this process. */
  readonly execPath?: string
  readonly args?: readonly string[]
  /** Environment variables, in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>>
}

/** Returns a process that runs `script`: a spare one, or a new one. */
export function takeProcess (script: string, { execPath, args, env }: ProcessOptions = {}): ChildProcess {
  const isPlain = execPath === undefined && args === undefined && env === undefined
  const spare = isPlain ? spares.get(script)?.pop() : undefined
  if (spare?.connected === true) {
    keepAlive(spare, true)
    return spare
  }
  // The child must not inherit flags of the parent, such as a test runner's loaders or a profiler.
  return fork(script, args ?? [], {
    serialization: 'advanced',
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    execArgv: [],
    env: { ...process.env, ...env },
    ...(execPath === undefined ? {} : { execPath })
  })
}

/** Keeps a process for the next child. It no longer keeps this process alive, and ends with it. */
export function spareProcess (script: string, child: ChildProcess): void {
  keepAlive(child, false)
  const list = spares.get(script) ?? []
  spares.set(script, list)
  list.push(child)
}

/** Decides whether this process may end while the child runs. */
function keepAlive (child: ChildProcess, yes: boolean): void {
  // Pipes are sockets, which the types do not say.
  const handles = [child, child.channel, child.stdout, child.stderr] as Array<{ ref?: () => void, unref?: () => void } | null | undefined>
  for (const handle of handles) {
    if (yes) handle?.ref?.()
    else handle?.unref?.()
  }
}
