import { raceSignal } from 'race-signal'
import { LinkedSignal } from '../../base/async/signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { BackupStoreError } from '../../errors.js'
import type { Clock, Timer } from '../../base/async/clock.js'

/** Maximum number of tasks that a node runs at a time for one target. */
export const SLOTS = 2
/** A task that shows no progress for this long is given up, in ms. */
export const STALL_MS = 60_000
/** After that, the target's tasks fail at once for this long, in ms. Otherwise each of a thousand groups would wait for its own timeout. */
const REST_MS = 15_000

export interface TargetWork {
  readonly signal: AbortSignal
  /** Starts the time limit, or starts it again. Call it before the first use of the target, and at each progress. */
  readonly onProgress: () => void
}

/** Runs the work of all groups on one target, a few tasks at a time. A task that hangs loses its slot. */
export class TargetQueue {
  readonly #slots = new TaskLimit(SLOTS)
  #stall: { readonly error: Error, readonly until: number } | undefined
  /** Number of stalled tasks that have not ended. On a dead file system, each holds a thread that the node's own writes need too. */
  #hanging = 0

  constructor (private readonly clock: Clock, private readonly location: string) {}

  async run<T> (task: (work: TargetWork) => Promise<T>, caller: AbortSignal): Promise<T> {
    return await this.#slots.run(async () => await this.runNow(task, caller), caller)
  }

  /** Runs a task without a slot. Rejects as soon as the signal aborts, although a call to a dead file system may never return. */
  async runNow<T> (task: (work: TargetWork) => Promise<T>, caller: AbortSignal): Promise<T> {
    const { clock } = this
    if (this.#stall !== undefined && (this.#hanging > 0 || clock.now() < this.#stall.until)) throw this.#stall.error
    const stalled = new AbortController()
    using linked = new LinkedSignal([caller, stalled.signal])
    const { signal } = linked
    let timer: Timer | undefined
    let isOver = false
    const onProgress = (): void => {
      timer?.cancel()
      if (!isOver) timer = clock.setTimer(STALL_MS, () => { stalled.abort(this.#noteStall()) })
    }
    const running = task({ signal, onProgress })
    try {
      return await raceSignal(running, signal)
    } catch (error) {
      if (!stalled.signal.aborted) throw error
      this.#hanging++
      void Promise.allSettled([running]).then(() => { this.#hanging-- })
      throw stalled.signal.reason
    } finally {
      isOver = true
      timer?.cancel()
    }
  }

  #noteStall (): Error {
    const error = new BackupStoreError(`${this.location} has not responded for ${STALL_MS / 1_000} s: check that server or disk`)
    this.#stall = { error, until: this.clock.now() + REST_MS }
    return error
  }
}
