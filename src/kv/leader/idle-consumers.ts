import { byteString } from '../../base/bytes.js'
import { messageOf } from '../../errors.js'
import { decodeKvCommand, isPlainWrite } from '../index.js'
import { decodeExtras, decodeLimits, freeSlots } from '../rules/queue-extras.js'
import { decodeCounters, queueKeys } from '../rules/queue-rows.js'
import { waitsForRate } from '../rules/queue-take.js'
import { toSpan } from '../../requests/protocol/spans.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { KvCommand, KvRow, QueuePush } from '../commands/kv-types.js'
import type { StoredLimits } from '../commands/queue-options.js'
import type { Ties } from '../rules/queue-link-rows.js'
import type { QueueKeys } from '../rules/queue-rows.js'
import type { KeySpan, KvState } from '../../machine/types.js'
import type { PendingWrite } from '../../requests/protocol/pending-write.js'
import type { Answer, Query } from '../../requests/protocol/queries.js'

/** Shortest and longest time in ms after which a consumer that was called and has sent no take counts as gone. */
export const CALL_MS = 100
export const MAX_CALL_MS = 800

interface Change { readonly changed: Promise<void>, readonly end: () => void }

export interface IdleConsumersInit {
  readonly state: Pick<KvState, 'rowNow'>
  readonly feed: { readonly wait: (span: KeySpan) => Change }
  readonly clock: Pick<Clock, 'now' | 'setTimer'>
  readonly log: Log
}

interface Consumer { readonly limit: number, readonly after: number, readonly answer: (outcome: Answer<'items'>) => void }

/** A consumer that was told to take, until its take is applied. */
interface Call {
  readonly limit: number
  readonly at: number
  /** Number of further pushes that its take has room for. */
  room: number
  /** Undefined once the take has arrived. */
  timer: Timer | undefined
}

/** The idle consumers of one queue. */
interface IdleQueue {
  readonly name: string
  readonly keys: QueueKeys
  readonly consumers: Set<Consumer>
  readonly calls: Set<Call>
  change?: Change
}

/** Tells whether a write has called consumers, or carries the takes of called consumers. */
export interface Noted {
  /** Consumers were called for its pushes. Their takes can share the entry if that waits for them. */
  readonly hasCalled: boolean
  /** Defined if the write has takes that were called for. Call it when the write has ended. */
  readonly onEnd?: () => void
}

/**
 * Tells the idle consumers of queues when to take. The leader calls a consumer as soon as a push arrives, so that the take can share the
 * log entry of the push. A call is only a hint: the consumer sends an ordinary take, so one that is gone gets no items.
 */
export class IdleConsumers {
  readonly #queues = new Map<string, IdleQueue>()
  /** Time in ms from the last call to its take. */
  responseMs = 0
  /** Time in ms that a called consumer has to send its take. If it were shorter than a round trip, each push would call all consumers. */
  #callMs = CALL_MS

  constructor (private readonly init: IdleConsumersInit) {}

  /** Resolves when the consumer should take, after `waitMs`, or when the signal aborts. */
  wait ({ queue, limit, after, waitMs }: Omit<Query<'items'>, 'type'>, signal?: AbortSignal): Promise<Answer<'items'>> {
    if (signal?.aborted === true) return Promise.resolve('none')
    const idle = this.#queues.get(queue) ?? this.#open(queue)
    return new Promise(resolve => {
      const answer = (outcome: Answer<'items'>): void => {
        idle.consumers.delete(consumer)
        timer.cancel()
        signal?.removeEventListener('abort', leave)
        resolve(outcome)
      }
      const leave = (): void => {
        answer('none')
        this.#closeIfEmpty(idle)
      }
      const consumer = { limit, after, answer }
      const timer = this.init.clock.setTimer(waitMs, leave)
      signal?.addEventListener('abort', leave)
      idle.consumers.add(consumer)
      this.#serve(idle)
    })
  }

  /** Looks at a write that is about to be appended. Returns undefined if it concerns no idle consumer. */
  note (write: PendingWrite): Noted | undefined {
    if (this.#queues.size === 0) return undefined
    const pushes = new Map<IdleQueue, number>()
    const takes: IdleQueue[] = []
    const tied = new Set<string>()
    for (const command of write.commands) if (!isPlainWrite(command.bytes)) this.#count(command.decoded, pushes, takes, tied)
    const arrived = takes.flatMap(idle => this.#takeArrived(idle) ?? [])
    let hasCalled = false
    // A write with a take of its own probably takes what it pushes.
    for (const [idle, count] of pushes) if (!takes.includes(idle) && this.#callForPushes(idle, count)) hasCalled = true
    if (arrived.length > 0) return { hasCalled, onEnd: () => { for (const end of arrived) end() } }
    return hasCalled ? { hasCalled } : undefined
  }

  /** Ends all waits, so that the consumers ask the next leader. */
  dismiss (): void {
    for (const idle of this.#queues.values()) {
      for (const { answer } of idle.consumers) answer('none')
      for (const { timer } of idle.calls) timer?.cancel()
      idle.calls.clear()
      this.#closeIfEmpty(idle)
    }
  }

  /**
   * Counts the takes, and the pushes that will probably add a ready item. A call in vain costs a take, and makes its consumer back off.
   *
   * @param tied - the rows of the keys and pending ids that earlier pushes of the write have
   */
  #count (command: KvCommand, pushes: Map<IdleQueue, number>, takes: IdleQueue[], tied: Set<string>): void {
    const pushTo = ({ queue, id, key, pendingId }: Pick<QueuePush, 'queue' | 'id'> & Ties): void => {
      const idle = this.#queues.get(queue)
      if (idle === undefined || (id !== undefined && this.#row(idle, idle.keys.id(id)) !== undefined)) return
      for (const row of [pendingId && idle.keys.pending(pendingId), key && idle.keys.last(key)]) {
        if (row === undefined) continue
        if (tied.has(byteString(row)) || this.#row(idle, row) !== undefined) return
        tied.add(byteString(row))
      }
      pushes.set(idle, (pushes.get(idle) ?? 0) + 1)
    }
    if (command.type === 'session') this.#count(decodeKvCommand(command.command), pushes, takes, tied)
    else if (command.type === 'queue-push') pushTo(command)
    else if (command.type === 'txn' && command.compare.length === 0) {
      for (const op of command.then) if (op.type === 'push' && op.delay === 0 && op.at === undefined) pushTo(op)
    } else if (command.type === 'queue-take') {
      const idle = this.#queues.get(command.queue)
      if (idle !== undefined) takes.push(idle)
    }
  }

  /** A take does not name its call, so it counts for the oldest one. Returns a function that ends that call. */
  #takeArrived (idle: IdleQueue): (() => void) | undefined {
    const call = [...idle.calls].find(({ timer }) => timer !== undefined)
    if (call === undefined) return undefined
    call.timer?.cancel()
    call.timer = undefined
    call.room = 0
    this.responseMs = this.init.clock.now() - call.at
    this.#allow(Math.max(2 * this.responseMs, 0.9 * this.#callMs))
    return () => { if (idle.calls.delete(call)) this.#serve(idle) }
  }

  /** Calls consumers for items that are not committed yet. Returns false if it called none. */
  #callForPushes (idle: IdleQueue, count: number): boolean {
    const { ready, free, promised } = this.#supply(idle)
    // Consumers wait although items are ready, so the rate holds them back.
    if (ready > promised) return false
    let left = count
    for (const call of idle.calls) {
      const absorbed = Math.min(call.room, left)
      call.room -= absorbed
      left -= absorbed
    }
    return this.#call(idle, Math.min(left, free - promised), Infinity)
  }

  /** Calls as many consumers as the ready items can feed. */
  #serve (idle: IdleQueue): void {
    if (idle.consumers.size > 0) {
      const { ready, free, promised, revision } = this.#supply(idle)
      this.#call(idle, Math.min(ready, free) - promised, revision)
    }
    this.#closeIfEmpty(idle)
  }

  /** Calls consumers for `count` items, but none whose last take has seen `revision`. Returns false if it called none. */
  #call (idle: IdleQueue, count: number, revision: number): boolean {
    if (count <= 0) return false
    const { clock } = this.init
    let left = count
    // In the order of their last takes, so that a consumer keeps its position from one poll to the next.
    for (const { limit, after, answer } of [...idle.consumers].sort((a, b) => a.after - b.after)) {
      if (left <= 0) break
      if (after >= revision) continue
      const timer = clock.setTimer(this.#callMs, () => { this.#overdue(idle, call) })
      const call: Call = { limit, at: clock.now(), room: Math.max(0, limit - left), timer }
      idle.calls.add(call)
      left -= limit
      answer('take')
    }
    return left < count
  }

  /** Calls all other consumers if items are left, because the next ones may belong to the same frozen process. */
  #overdue (idle: IdleQueue, call: Call): void {
    idle.calls.delete(call)
    this.responseMs = CALL_MS
    this.#allow(2 * (this.init.clock.now() - call.at))
    const { ready, free, revision } = this.#supply(idle)
    if (Math.min(ready, free) > 0) for (const { after, answer } of idle.consumers) if (after < revision) answer('take')
    this.#closeIfEmpty(idle)
  }

  #allow (ms: number): void { this.#callMs = Math.min(Math.max(ms, CALL_MS), MAX_CALL_MS) }

  /** `free`: the number of items that the limits may allow. `promised`: the number that the calls may take. */
  #supply (idle: IdleQueue): { ready: number, free: number, promised: number, revision: number } {
    const { keys, calls } = idle
    const counters = this.#row(idle, keys.counters)
    const { ready, taken } = decodeCounters(counters?.value)
    const limits = decodeLimits(this.#row(idle, keys.limits)?.value)
    let promised = 0
    for (const { limit } of calls) promised += limit
    const free = Math.min(freeSlots(limits, taken), this.#allowedByRate(idle, limits))
    return { ready, free, promised, revision: counters?.modRevision ?? 0 }
  }

  /**
   * Returns how many items the rate allows at most while a call lasts. It is 0 only once a tick is scheduled for the end of the wait, so
   * the first consumer is still called: its refused take schedules that tick.
   */
  #allowedByRate (idle: IdleQueue, limits: StoredLimits): number {
    if (limits.rate === 0) return Infinity
    const { takes } = decodeExtras(this.#row(idle, idle.keys.extras)?.value)
    if (waitsForRate(idle.keys, takes, limits, key => this.#row(idle, key) !== undefined)) return 0
    return limits.rate * Math.ceil(this.#callMs / limits.period)
  }

  /** Most reads have no caller that could get an error. So the consumers are declined, and meet the error when they watch the queue. */
  #row (idle: IdleQueue, key: Uint8Array): KvRow | undefined {
    try {
      return this.init.state.rowNow(key)
    } catch (error) {
      this.init.log.error('cannot read queue %s for its idle consumers: %s', idle.name, messageOf(error))
      for (const { answer } of idle.consumers) answer('declined')
      this.#closeIfEmpty(idle)
      return undefined
    }
  }

  #open (name: string): IdleQueue {
    const idle: IdleQueue = { name, keys: queueKeys(name), consumers: new Set(), calls: new Set() }
    this.#queues.set(name, idle)
    this.#watch(idle)
    return idle
  }

  /** Everything that frees items rewrites the counters. */
  #watch (idle: IdleQueue): void {
    const change = idle.change = this.init.feed.wait(toSpan({ key: idle.keys.counters }))
    void change.changed.then(() => {
      change.end()
      if (idle.change !== change) return
      this.#watch(idle)
      this.#serve(idle)
    })
  }

  #closeIfEmpty (idle: IdleQueue): void {
    if (idle.consumers.size + idle.calls.size > 0 || idle.change === undefined) return
    idle.change.end()
    idle.change = undefined
    this.#queues.delete(idle.name)
  }
}
