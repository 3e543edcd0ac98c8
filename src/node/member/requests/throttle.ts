import { bulkPauseMs } from '../../../scheduling/bulk-pause.js'
import { WorkQueue } from '../../../scheduling/work-queue.js'
import { BusyError } from '../../../errors.js'
import { isPlainWrite } from '../../../machine/index.js'
import { deletesRange, loadOfCommand, loadOfMachineCommand, totalLoad } from '../../../requests/protocol/write-load.js'
import type { Clock } from '../../../base/async/clock.js'
import type { LoadCounters } from '../../../scheduling/work-queue.js'
import type { WindowLimits } from '../../../scheduling/work-window.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { PendingWrite } from '../../../requests/protocol/pending-write.js'
import type { Proposed } from '../../../requests/protocol/proposed.js'

/** Work in the log that is not applied yet. Every other write and every linearizable read waits for it. */
const WINDOW: WindowLimits = { least: 64, first: 512, most: 65_536, delayMs: 80, jitterMs: 75 }
/** A program's own machine has no leases to protect. Its lag may be a fixed cost of each call, which a smaller window would not lower. */
const MACHINE_WINDOW: WindowLimits = { least: 256, first: 1_024, most: 65_536, delayMs: 500 }
/** While so many commands wait, a caller that has one of them gets no more in. */
export const MAX_THROTTLED_CALLS = 250_000
/** A slow write with this much work, such as 500 pushes, is followed by a pause, if cron has written recently. */
const BULK_WORK = 2_000
const RECENT_CRON_MS = 3_000

export interface ThrottleInit {
  readonly clock: Clock
  readonly counters: LoadCounters
  /** Maximum bytes of waiting commands. Above it, a caller that has a waiting command gets no more in. */
  readonly maxBytes: number
  /** Whether the namespace has the built-in KV. */
  readonly kv: boolean
  readonly isLeading: () => boolean
}

export interface ThrottleRequest {
  /** Peer id or token of the caller. Default: the program of this node. */
  readonly origin?: string | undefined
  /** Longest wait for room in the log, in ms. */
  readonly waitMs: number
}

/**
 * Lets only those writes into the leader's log that it can apply soon. The others wait before the log, where callers get equal shares, and
 * where a write that runs out of time can still be refused. The leader's own proposals, such as expiries, do not come through here.
 */
export class Throttle {
  readonly #queue: WorkQueue
  #cronAt = -Infinity

  constructor (private readonly group: GroupHandle, private readonly init: ThrottleInit) {
    const { clock, counters, kv, isLeading } = init
    const limits = kv ? { window: WINDOW, lagMs: () => group.lastApplyLagMs } : { window: MACHINE_WINDOW }
    this.#queue = new WorkQueue({ clock, counters, isClosed: () => !isLeading(), ...limits })
  }

  /** Calls `append` when it is the write's turn, with the rest of `waitMs`. If there is room, that is before this returns. */
  run (write: PendingWrite, { origin = '', waitMs }: ThrottleRequest, append: (ms: number) => Promise<Proposed>): Promise<Proposed> {
    const { clock, kv, maxBytes } = this.init
    const { work, priority } = kv ? totalLoad(write.commands, loadOfCommand) : loadOfMachineCommand(write.bytes)
    const caller = priority === 'cron' ? `${origin} cron` : origin
    if (priority === 'cron') this.#cronAt = clock.now()
    const calls = kv ? write.commands.length : 1
    const { waiting } = this.#queue
    if ((waiting.calls >= MAX_THROTTLED_CALLS || waiting.bytes >= maxBytes) && this.#queue.waitingOf(caller).calls > 0) {
      return Promise.reject(this.#refuse(calls))
    }
    const appendBy = clock.now() + waitMs
    return new Promise((resolve, reject) => {
      this.#queue.add({
        caller, work, calls, waitMs,
        bytes: write.bytes.byteLength,
        isUrgent: priority !== 'plain',
        start: end => {
          append(appendBy - clock.now()).then(done => {
            const finish = (): void => { resolve(done); end(true) }
            const pauseMs = kv ? this.#pauseAfter(write, work) : 0
            if (pauseMs === 0) finish()
            else clock.setTimer(pauseMs, finish)
          }).catch((error: Error) => { reject(error); end(false) })
        },
        onOverdue: () => { reject(this.#refuse(calls)) }
      })
    })
  }

  /** Returns how long an applied write keeps its slot and its caller waiting, in ms. Urgent and quiet writes go on meanwhile. */
  #pauseAfter ({ commands }: PendingWrite, work: number): number {
    const ms = bulkPauseMs(this.group.lastApplyLagMs)
    if (ms > 0 && work >= BULK_WORK && this.init.clock.now() - this.#cronAt < RECENT_CRON_MS) return ms
    return ms > 0 && commands.some(one => !isPlainWrite(one.bytes) && deletesRange(one.decoded)) ? ms : 0
  }

  #refuse (calls: number): BusyError {
    this.init.counters.refusedCalls += calls
    return new BusyError(`${this.group.namespace} is overloaded: its leader gets more writes than it can apply, and ` +
      `${this.#queue.waiting.calls} others wait there. Nothing was written: make fewer calls at a time, or try again after a pause`)
  }
}
