/**
 * The memory settings of the processes that do nothing but run a node: `raftmesh start` and the child of `spawnNode`.
 * They affect a whole process, so an application never gets them. docs/internals/memory.md gives their reasons.
 */
import os from 'node:os'
import { setFlagsFromString } from 'node:v8'

/** The parts of `process` that decide the settings. */
export interface Runtime {
  readonly versions: NodeJS.Dict<string>
  readonly execArgv: readonly string[]
  readonly env: NodeJS.ProcessEnv
  readonly constrainedMemory?: () => number | undefined
}

const GROWTH = '--heap-growing-percent=130'
const BUFFERS = '--external-memory-accounted-in-global-limit'
/** With this many bytes of memory or fewer, `BUFFERS` stays off. It trades up to 100 MiB for a tenth of the CPU time. */
const SMALL_MEMORY = 2 ** 30
/** V8 reads this flag only when it creates the heap. */
const YOUNG_GENERATION = '--max-semi-space-size=8'
/** For a process with one core. V8's four helper threads would take that core from the event loop while they mark the heap. */
const ONE_HELPER = '--v8-pool-size=1'

/** Applies the settings that a running process can change, except those that the user has chosen. */
export function tuneHeap (runtime: Runtime = process, setFlag = setFlagsFromString): void {
  const chosen = flagsOfUser(runtime).map(nameOf)
  const omitted = [YOUNG_GENERATION, ...memoryOf(runtime) <= SMALL_MEMORY ? [BUFFERS] : []]
  for (const flag of knownFlags(runtime)) {
    if (!omitted.includes(flag) && !chosen.includes(nameOf(flag))) setFlag(flag)
  }
}

/**
 * Returns the flags and variables to start a process with, which then calls `tuneHeap`. They include the user's own
 * choices for any of the settings.
 */
export function heapStartSettings (runtime: Runtime = process): { flags: string[], env: NodeJS.ProcessEnv } {
  const known = knownFlags(runtime)
  const chosen = flagsOfUser(runtime).filter(flag => known.map(nameOf).includes(nameOf(flag)))
  const helpers = known.length > 0 && os.availableParallelism() === 1 ? [ONE_HELPER] : []
  return {
    // The last flag of a name counts.
    flags: [...known.filter(flag => flag === YOUNG_GENERATION), ...helpers, ...chosen],
    env: { MALLOC_ARENA_MAX: runtime.env.MALLOC_ARENA_MAX ?? '1' }
  }
}

function knownFlags ({ versions }: Runtime): string[] {
  // These name a version of Node too, but have another engine or another V8.
  if (['bun', 'deno', 'electron'].some(name => name in versions)) return []
  const major = Number.parseInt(versions.node ?? '')
  // A later V8 may drop the flag, and would print an error. Check `node --v8-options` before you raise the bound.
  return [YOUNG_GENERATION, GROWTH, ...major === 26 ? [BUFFERS] : []]
}

/** Returns the bytes that the container or the machine has. Without a limit, a runtime reports 0, undefined or a huge number. */
const memoryOf = (runtime: Runtime): number => Math.min(runtime.constrainedMemory?.() || Infinity, os.totalmem())

/** Returns the flags in the order in which Node applies them. */
function flagsOfUser ({ env, execArgv }: Runtime): string[] {
  const words = env.NODE_OPTIONS?.match(/(?:"(?:\\.|[^"\\])*"|[^ "])+/g) ?? []
  return [...words.map(word => word.replaceAll('"', '')), ...execArgv].filter(word => word.startsWith('-'))
}

const nameOf = (flag: string): string => flag.replaceAll('_', '-').replace(/^--?(no-?)?|=.*/g, '')
