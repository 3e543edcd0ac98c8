import { byteString } from '../../base/bytes.js'
import { messageOf } from '../../errors.js'
import { decodeKvCommand, isPlainWrite } from '../../machine/index.js'
import { decodeLimits } from '../../machine/kv/rules/queue-extras.js'
import { decodeCounters, queueKeys } from '../../machine/kv/rules/queue-rows.js'
import { toSpan } from '../../protocol/spans.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { KvCommand, KvRow, QueuePush } from '../../machine/kv/commands/kv-types.js'
import type { Ties } from '../../machine/kv/rules/queue-link-rows.js'
import type { QueueKeys } from '../../machine/kv/rules/queue-rows.js'
import type { KeySpan, KvState } from '../../machine/types.js'
import type { PendingWrite } from '../../protocol/pending-write.js'
import type { Answer, Query } from '../../protocol/queries.js'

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
interface Line {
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
  readonly #lines = new Map<string, Line>()
  /** Time in ms from the last call to its take. */
  responseMs = 0
  /** Time in ms that a called consumer has to send its take. If it were shorter than a round trip, each push would call all consumers. */
  #callMs = CALL_MS

  constructor (private readonly init: IdleConsumersInit) {}

  /** Resolves when the consumer should take, after `waitMs`, or when the signal aborts. */
  wait ({ queue, limit, after, waitMs }: Omit<Query<'items'>, 'type'>, signal?: AbortSignal): Promise<Answer<'items'>> {
    if (signal?.aborted === true) return Promise.resolve('none')
    const line = this.#lines.get(queue) ?? this.#open(queue)
    return new Promise(resolve => {
      const answer = (outcome: Answer<'items'>): void => {
        line.consumers.delete(consumer)
        timer.cancel()
        signal?.removeEventListener('abort', leave)
        resolve(outcome)
      }
      const leave = (): void => {
        answer('none')
        this.#closeIfEmpty(line)
      }
      const consumer = { limit, after, answer }
      const timer = this.init.clock.setTimer(waitMs, leave)
      signal?.addEventListener('abort', leave)
      line.consumers.add(consumer)
      this.#serve(line)
    })
  }

  /** Looks at a write that is about to be appended. Returns undefined if it concerns no idle consumer. */
  note (write: PendingWrite): Noted | undefined {
    if (this.#lines.size === 0) return undefined
    const pushes = new Map<Line, number>()
    const takes: Line[] = []
    const tied = new Set<string>()
    for (const command of write.commands) if (!isPlainWrite(command.bytes)) this.#count(command.decoded, pushes, takes, tied)
    const arrived = takes.flatMap(line => this.#takeArrived(line) ?? [])
    let hasCalled = false
    // A write with a take of its own probably takes what it pushes.
    for (const [line, count] of pushes) if (!takes.includes(line) && this.#callForPushes(line, count)) hasCalled = true
    if (arrived.length > 0) return { hasCalled, onEnd: () => { for (const end of arrived) end() } }
    return hasCalled ? { hasCalled } : undefined
  }

  /** Ends all waits, so that the consumers ask the next leader. */
  dismiss (): void {
    for (const line of this.#lines.values()) {
      for (const { answer } of line.consumers) answer('none')
      for (const { timer } of line.calls) timer?.cancel()
      line.calls.clear()
      this.#closeIfEmpty(line)
    }
  }

  /**
   * Counts the takes, and the pushes that will probably add a ready item. A call in vain costs a take, and makes its consumer back off.
   *
   * @param tied - the rows of the keys and pending ids that earlier pushes of the write have
   */
  #count (command: KvCommand, pushes: Map<Line, number>, takes: Line[], tied: Set<string>): void {
    const pushTo = ({ queue, id, key, pendingId }: Pick<QueuePush, 'queue' | 'id'> & Ties): void => {
      const line = this.#lines.get(queue)
      if (line === undefined || (id !== undefined && this.#row(line, line.keys.id(id)) !== undefined)) return
      for (const row of [pendingId && line.keys.pending(pendingId), key && line.keys.last(key)]) {
        if (row === undefined) continue
        if (tied.has(byteString(row)) || this.#row(line, row) !== undefined) return
        tied.add(byteString(row))
      }
      pushes.set(line, (pushes.get(line) ?? 0) + 1)
    }
    if (command.type === 'session') this.#count(decodeKvCommand(command.command), pushes, takes, tied)
    else if (command.type === 'queue-push') pushTo(command)
    else if (command.type === 'txn' && command.compare.length === 0) {
      for (const op of command.then) if (op.type === 'push' && op.delay === 0 && op.at === undefined) pushTo(op)
    } else if (command.type === 'queue-take') {
      const line = this.#lines.get(command.queue)
      if (line !== undefined) takes.push(line)
    }
  }

  /** A take does not name its call, so it counts for the oldest one. Returns a function that ends that call. */
  #takeArrived (line: Line): (() => void) | undefined {
    const call = [...line.calls].find(({ timer }) => timer !== undefined)
    if (call === undefined) return undefined
    call.timer?.cancel()
    call.timer = undefined
    call.room = 0
    this.responseMs = this.init.clock.now() - call.at
    this.#allow(Math.max(2 * this.responseMs, 0.9 * this.#callMs))
    return () => { if (line.calls.delete(call)) this.#serve(line) }
  }

  /** Calls consumers for items that are not committed yet. Returns false if it called none. */
  #callForPushes (line: Line, count: number): boolean {
    const { ready, free, promised } = this.#supply(line)
    // Consumers wait although items are ready, so the rate holds them back.
    if (ready > promised) return false
    let left = count
    for (const call of line.calls) {
      const absorbed = Math.min(call.room, left)
      call.room -= absorbed
      left -= absorbed
    }
    return this.#call(line, Math.min(left, free - promised), Infinity)
  }

  /** Calls as many consumers as the ready items can feed. */
  #serve (line: Line): void {
    if (line.consumers.size > 0) {
      const { ready, free, promised, revision } = this.#supply(line)
      this.#call(line, Math.min(ready, free) - promised, revision)
    }
    this.#closeIfEmpty(line)
  }

  /** Calls consumers for `count` items, but none whose last take has seen `revision`. Returns false if it called none. */
  #call (line: Line, count: number, revision: number): boolean {
    if (count <= 0) return false
    const { clock } = this.init
    let left = count
    // In the order of their last takes, so that a consumer keeps its place from one poll to the next.
    for (const { limit, after, answer } of [...line.consumers].sort((a, b) => a.after - b.after)) {
      if (left <= 0) break
      if (after >= revision) continue
      const timer = clock.setTimer(this.#callMs, () => { this.#overdue(line, call) })
      const call: Call = { limit, at: clock.now(), room: Math.max(0, limit - left), timer }
      line.calls.add(call)
      left -= limit
      answer('take')
    }
    return left < count
  }

  /** Calls all other consumers if items are left, because the next ones may belong to the same frozen process. */
  #overdue (line: Line, call: Call): void {
    line.calls.delete(call)
    this.responseMs = CALL_MS
    this.#allow(2 * (this.init.clock.now() - call.at))
    const { ready, free, revision } = this.#supply(line)
    if (Math.min(ready, free) > 0) for (const { after, answer } of line.consumers) if (after < revision) answer('take')
    this.#closeIfEmpty(line)
  }

  #allow (ms: number): void { this.#callMs = Math.min(Math.max(ms, CALL_MS), MAX_CALL_MS) }

  /** `free`: the number of items that the limits allow, apart from the rate. `promised`: the number that the calls may take. */
  #supply (line: Line): { ready: number, free: number, promised: number, revision: number } {
    const { keys, calls } = line
    const counters = this.#row(line, keys.counters)
    const { ready, taken } = decodeCounters(counters?.value)
    const { paused, concurrency } = decodeLimits(this.#row(line, keys.limits)?.value)
    let promised = 0
    for (const { limit } of calls) promised += limit
    const free = paused === 1 ? 0 : concurrency === 0 ? Infinity : concurrency - taken
    return { ready, free, promised, revision: counters?.modRevision ?? 0 }
  }

  /** Most reads have no caller that could get an error. So the consumers are declined, and meet the error when they watch the queue. */
  #row (line: Line, key: Uint8Array): KvRow | undefined {
    try {
      return this.init.state.rowNow(key)
    } catch (error) {
      this.init.log.error('cannot read queue %s for its idle consumers: %s', line.name, messageOf(error))
      for (const { answer } of line.consumers) answer('declined')
      this.#closeIfEmpty(line)
      return undefined
    }
  }

  #open (name: string): Line {
    const line: Line = { name, keys: queueKeys(name), consumers: new Set(), calls: new Set() }
    this.#lines.set(name, line)
    this.#watch(line)
    return line
  }

  /** Everything that frees items rewrites the counters. */
  #watch (line: Line): void {
    const change = line.change = this.init.feed.wait(toSpan({ key: line.keys.counters }))
    void change.changed.then(() => {
      change.end()
      if (line.change !== change) return
      this.#watch(line)
      this.#serve(line)
    })
  }

  #closeIfEmpty (line: Line): void {
    if (line.consumers.size + line.calls.size > 0 || line.change === undefined) return
    line.change.end()
    line.change = undefined
    this.#lines.delete(line.name)
  }
}
