import { randomFill } from 'node:crypto'
import { performance } from 'node:perf_hooks'
import type { Clock } from '../base/async/clock.js'
import type { LateCause, Lateness } from '../api/stats.js'

/** A shorter delay is not counted, in ms. */
const NOTICED_MS = 200
/** A node is late if the delays of one cause add up to `ms` within the last `windowMs`. */
const LATE = { ms: 3_000, windowMs: 30_000 }
const WARNING_MS = 5 * 60_000

const SPAWN = 'run the node in a process of its own, with spawnNode of raftmesh/spawn'
let isOwnProcess = false

/** Says that this process runs only nodes and no application, so `spawnNode` is no advice for it. */
export function markOwnProcess (): void { isOwnProcess = true }

export function fullPoolAdvice (): string {
  return isOwnProcess
    ? "Its own work fills libuv's thread pool. Raise UV_THREADPOOL_SIZE, or give it a faster disk or more CPU time"
    : `Other tasks, such as hashing or resizing, fill libuv's thread pool. Raise UV_THREADPOOL_SIZE, or ${SPAWN}`
}

const blockedLoopAdvice = (): string => isOwnProcess
  ? 'It has a process of its own, so the machine or its container lacks CPU time, or the process was paused'
  : `If your own code blocks it, ${SPAWN}. Otherwise the machine lacks CPU time`

const CAUSES: Readonly<Record<LateCause, (seconds: number) => string>> = {
  'event-loop': s => `its event loop was blocked for ${s} s. ${blockedLoopAdvice()}`,
  'thread-pool': s => `it has waited for a thread for ${s} s. ${fullPoolAdvice()}`,
  'disk': s => `it has waited for its disk for ${s} s. Give the data directory a faster disk, or one of its own`
}

/** Functions that measure the thread pool and the event loop of this process. */
export interface ProcessProbes {
  /** Resolves when libuv's thread pool has run a task that needs no disk. */
  readonly runTask: () => Promise<void>
  /** Returns the total time for which the event loop has had nothing to do, in ms. */
  readonly idleMs: () => number
}

export const processProbes: ProcessProbes = {
  runTask: async () => { await new Promise(resolve => { randomFill(new Uint8Array(1), resolve) }) },
  idleMs: () => performance.eventLoopUtilization().idle
}

/** Tells apart why a node is late: a blocked event loop, a full thread pool, or a slow disk. It has no timer of its own. */
export class LatenessWatch {
  #delays: Array<{ readonly at: number, readonly cause: LateCause, readonly ms: number }> = []
  /** The task that is under way. A blocked loop delays its callback too, so only idle time counts as its wait. */
  #task: { readonly idleAt: number, countedMs: number } | undefined
  /** The time at which the last task was queued that got a thread without a wait. */
  #poolFreeAt = -Infinity
  #warnedAt = -Infinity

  constructor (private readonly clock: Pick<Clock, 'now'>, private readonly probes: ProcessProbes) {}

  /** Call it twice a second while the node works. `blockedMs`: how late this call is. `writingMs`: age of the unfinished write. */
  sample (blockedMs: number, writingMs: number, periodMs: number): void {
    if (blockedMs >= NOTICED_MS) this.#add('event-loop', blockedMs)
    else if (writingMs >= NOTICED_MS && !this.#waitsForThread && this.hasThread(writingMs + periodMs)) {
      this.#add('disk', Math.min(writingMs, periodMs))
    }
    if (this.#task === undefined) void this.#runTask()
    else if (!this.hasThread(writingMs)) this.#countWait()
  }

  /**
   * Returns whether a write of this age has got a thread: tasks run in order, and a later one has ended without a wait. Reads that hang on
   * the same disk may fill the pool afterwards.
   */
  hasThread (writingMs: number): boolean { return this.#poolFreeAt >= this.clock.now() - writingMs }

  stats (): Lateness | undefined {
    const sums = { 'event-loop': 0, 'thread-pool': 0, 'disk': 0 }
    for (const { at, cause, ms } of this.#delays) if (this.clock.now() - at < LATE.windowMs) sums[cause] += Math.round(ms)
    const [[cause, ms]] = (Object.entries(sums) as Array<[LateCause, number]>).sort((a, b) => b[1] - a[1])
    if (ms < LATE.ms) return undefined
    const advice = `This node delays its groups: in the last ${LATE.windowMs / 1_000} s, ${CAUSES[cause](Math.round(ms / 1_000))}`
    return { cause, advice, eventLoopMs: sums['event-loop'], threadPoolMs: sums['thread-pool'], diskMs: sums.disk }
  }

  /** Returns the text of a warning, if one is due. */
  takeWarning (): string | undefined {
    const advice = this.clock.now() - this.#warnedAt < WARNING_MS ? undefined : this.stats()?.advice
    if (advice !== undefined) this.#warnedAt = this.clock.now()
    return advice
  }

  get #waitsForThread (): boolean { return this.#task !== undefined && this.#task.countedMs > 0 }

  async #runTask (): Promise<void> {
    const [queuedAt, task] = [this.clock.now(), this.#task = { idleAt: this.probes.idleMs(), countedMs: 0 }]
    await this.probes.runTask()
    this.#countWait()
    if (task.countedMs === 0) this.#poolFreeAt = queuedAt
    this.#task = undefined
  }

  #countWait (): void {
    const task = this.#task
    const waitedMs = this.probes.idleMs() - (task?.idleAt ?? Infinity)
    if (task === undefined || waitedMs < NOTICED_MS) return
    this.#add('thread-pool', waitedMs - task.countedMs)
    task.countedMs = waitedMs
  }

  #add (cause: LateCause, ms: number): void {
    const at = this.clock.now()
    this.#delays = [...this.#delays.filter(delay => at - delay.at < LATE.windowMs), { at, cause, ms }]
  }
}
