import { CompactedError, InvalidArgumentError, TooLargeError } from '../../errors.js'
import { traceCalls } from '../../base/caller-stack.js'
import { checkInteger, checkOptions, checkSignal, toBytes } from '../../base/arguments.js'
import { keyAfter } from '../../base/bytes.js'
import { addCheckpoint } from './event-log-checkpoints.js'
import { decodeIndex, encodeIndex, eventLogKeys, indexOf } from './event-log-rows.js'
import { ClosableIterator } from '../shared/closable-iterator.js'
import { Listening } from './event-log-listening.js'
import { checkName, numberOfKey } from '../shared/names.js'
import { whyForeign } from '../shared/positions.js'
import { decodeRetention, Retention } from '../shared/retention.js'
import { handleWatchError, lacksRoom, retryTransient } from '../shared/waiting.js'
import { LinkedSignal, unlessAborted } from '../../base/async/signals.js'
import { printAs } from '../../base/print-as.js'
import { scanRows } from '../shared/follow-rows.js'
import type { Checkpoints } from './event-log-checkpoints.js'
import type { EventLogKeys } from './event-log-rows.js'
import type { Comparison, ReadOptions, Row, TxnOperation, Value, WriteOptions } from '../key-value.js'
import type { JumpList } from '../shared/positions.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { LogEvent } from './event-log-listening.js'

export interface EventLogOptions {
  /**
   * Number of events to keep: the newest, and up to a fifth more. At most 1,000,000, or Infinity for all. An append stores it with the
   * log. Default: all events. If a number is stored, the default is that number, but at least 10,000.
   */
  retain?: number | undefined
}

export interface EventReadOptions extends AbortOptions {
  /**
   * Returns only events after this index. 0 asks for all events since the first, and throws CompactedError if some are trimmed. Default:
   * all events that are kept.
   */
  after?: number | undefined
  /** Maximum number of events, at most 10,000. Default: all. */
  limit?: number | undefined
}
export interface FollowOptions extends AbortOptions {
  /** Starts after the event with this index. */
  after?: number | undefined
}

/** Number of rows to read for the last event. It is nearly always the first of them, unless another program wrote rows there. */
const LAST = 10
/** Number of events in one request. */
const PAGE = 1_000
/** `read` takes no further page when it has this many bytes. An event counts with `EVENT_BYTES` more. */
export const READ_BYTES = 64 << 20
export const EVENT_BYTES = 200
/** Number of rows that one command deletes. */
const TRIM = 1_000
/** One in this many parts of `retain`: the log is trimmed each time that so many events were appended. */
const PART = 10
const RETAIN = { name: 'retain', fallback: 10_000, max: 1_000_000 }

/** The events after the index `from`. Without `more`, there are no others up to `revision`. */
interface EventPage { readonly events: LogEvent[], readonly more: boolean, readonly revision: number, readonly from: number }

/** A log that keeps all events has checkpoints too, so that a later `retain` need not wait for new ones. */
const stepOf = (retain: number): number => Math.max(1, Math.floor((retain === Infinity ? RETAIN.fallback : retain) / PART))

/**
 * A log with two kinds of events. **Appended** events go through consensus. They are stored, and everyone reads them in the same order,
 * without gaps or duplicates. **Emitted** events go through the leader to everyone who listens at that moment. They are not stored.
 */
export class EventLog {
  static { printAs(this, 'EventLog', ['name']) }
  static { traceCalls(this.prototype, { except: ['append', 'emit', 'read'] }) }

  /** @internal Like `read`, for the events that fit into one response. */
  static async pageOf (log: EventLog, { after, limit = PAGE, signal }: EventReadOptions): Promise<Pick<EventPage, 'events' | 'more'>> {
    return await log.#page(after, limit, signal)
  }

  /** @internal Lets the events of a log share their bytes with other readers. The caller must not write into them. */
  static withoutCopies (log: EventLog): EventLog {
    log.#copiesValues = false
    return log
  }

  readonly name: string
  readonly #context: RecipeContext
  readonly #keys: EventLogKeys
  readonly #retention: Retention
  #copiesValues = true

  constructor (context: RecipeContext, name: string, options: EventLogOptions = {}) {
    checkOptions(options, ['retain'], 'the options of an event log')
    this.name = checkName(name, 'The name of an event log')
    this.#context = context
    this.#keys = eventLogKeys(name)
    this.#retention = new Retention(RETAIN, options.retain, `The event log "${name}"`)
  }

  /**
   * Appends an event. Resolves when it is committed, and the log is trimmed to `retain`. `index` is its revision. After the commit,
   * `signal` makes it resolve at once, and the trim goes on.
   */
  async append (event: Value, options?: WriteOptions): Promise<{ index: number }> {
    checkOptions(options, ['signal', 'forward', 'peer'], 'the options of append')
    const { events, count, retention } = this.#keys
    const { revision: index, results } = await this.#context.kv.txn({
      then: [
        { type: 'append', prefix: events, value: toBytes(event, 'The event') },
        { type: 'set', key: count, value: '' },
        { type: 'get', key: count },
        { type: 'get', key: retention }
      ]
    }, options)
    const [counted, stored] = results.slice(2).map(result => result.type === 'get' ? result.row : undefined)
    // Never fail the append: the event is committed, and its caller would append it again.
    const trim = this.#retainNewest(counted?.version ?? 0, index, stored).catch((error: Error) => {
      this.#context.log('events of log %s are not trimmed yet: %s', this.name, error.message)
    })
    await (options?.signal === undefined ? trim : Promise.allSettled([unlessAborted(trim, options.signal)]))
    return { index }
  }

  /**
   * Returns all events after `after`, oldest first, or the first `limit` of them. With one of these options, it stops at about 64 MiB: read
   * on after the last index until the result is empty.
   *
   * @throws TooLargeError at that size, without both options; CompactedError as `follow` does
   */
  async read (options: EventReadOptions = {}): Promise<LogEvent[]> {
    checkOptions(options, ['after', 'limit', 'signal'], 'the options of read')
    const { after, signal } = options
    const limit = options.limit === undefined ? Infinity : checkInteger(options.limit, 1, 10_000, 'limit')
    let [events, bytes] = [[] as LogEvent[], 0]
    while (bytes < READ_BYTES) {
      const last = events.at(-1)?.index ?? after
      const page = await this.#page(last, Math.min(PAGE, limit - events.length), signal, after === undefined)
      // The events so far were trimmed meanwhile, and so were some behind them.
      if (page.from !== last) [events, bytes] = [[], 0]
      events.push(...page.events)
      if (!page.more || events.length >= limit) return events
      bytes = page.events.reduce((sum, { value }) => sum + EVENT_BYTES + value.byteLength, bytes)
    }
    // A loop may begin with an `after` that is undefined.
    if ('after' in options || limit !== Infinity) return events
    throw new TooLargeError(`Log ${this.name} has more than ${READ_BYTES >> 20} MiB of events: ` +
      'use follow(), or read({ after, limit }) with the last index of each page')
  }

  /** Returns the index of the newest event. 0 if there never was one. */
  async lastIndex (options?: AbortOptions): Promise<number> {
    checkSignal(options, 'lastIndex')
    return await this.#lastIndexUpTo(Number.MAX_SAFE_INTEGER, options?.signal)
  }

  /** Returns the number of events that were ever appended, including those that are trimmed. */
  async count (options?: ReadOptions): Promise<number> {
    return (await this.#context.kv.read(this.#keys.count, options)).row?.version ?? 0
  }

  /**
   * Yields all events after `after` (default: all that are kept), then new ones as they come. Survives the loss of members and connections.
   *
   * @throws CompactedError if events are trimmed before the reader gets to them, or if `after` is from another history: it is beyond the
   * group's revision, a restore has skipped it, or the group has given way in a merge
   */
  follow (options: FollowOptions = {}): AsyncIterableIterator<LogEvent> {
    return new ClosableIterator(left => this.#follow(options, left))
  }

  /**
   * Deletes all events before an index. `Number.MAX_SAFE_INTEGER` deletes all events.
   *
   * @throws InvalidArgumentError for any other number that the group has not reached or has skipped, such as a date
   */
  async trim (before: number, options?: AbortOptions): Promise<void> {
    checkSignal(options, 'trim')
    checkInteger(before, 0, Number.MAX_SAFE_INTEGER, 'before')
    const [last, signal] = [Math.max(0, before - 1), options?.signal]
    const why = before === Number.MAX_SAFE_INTEGER ? undefined : whyForeign(last, await this.#jumpsUpTo(last, signal))
    if (why !== undefined) {
      throw new InvalidArgumentError(`Cannot trim log ${this.name} before ${before}, which is no index of it: ${why}. ` +
        'Pass the index of the first event to keep, and not a date')
    }
    // The mark is the index of an event. Otherwise a reader that has seen all trimmed events would get an error.
    await this.#trimThrough(await this.#lastIndexUpTo(last, signal), signal)
  }

  /**
   * Sends an event to everyone who listens now, at most once. It is not stored. Resolves with the number of listeners that got it or will
   * get it with their next request.
   */
  async emit (event: Value, options?: AbortOptions): Promise<number> {
    checkOptions(options, ['signal'], 'the options of emit')
    return await this.#context.live.publish(this.#keys.topic, toBytes(event, 'The event'), options)
  }

  /** Listens to both kinds of events: those appended after `after` (default: from now on), and those emitted from now on. */
  async listen (options: FollowOptions = {}): Promise<Listening> {
    checkOptions(options, ['after', 'signal'], 'the options of listen')
    const heard = await this.#context.live.subscribe(this.#keys.topic, { signal: options.signal })
    try {
      const after = options.after ?? await this.lastIndex({ signal: options.signal })
      return new Listening(heard, signal => this.follow({ after, signal }), options.signal)
    } catch (error) {
      await heard[Symbol.asyncDispose]()
      throw error
    }
  }

  async * #follow (options: FollowOptions, left: AbortSignal): AsyncGenerator<LogEvent, void, undefined> {
    checkOptions(options, ['after', 'signal'], 'the options of follow')
    let { after } = options
    using linked = new LinkedSignal([options.signal, this.#context.signal, left])
    const { signal } = linked
    for (let group: string | undefined; ;) {
      const { events, revision, from } = await retryTransient(this.#context, signal, async () => {
        const page = await this.#page(after, PAGE, signal)
        const now = this.#context.clusterId?.() ?? group
        if ((group ?? now) !== now) await this.#checkMove(page, signal)
        group = now
        return page
      })
      after = from
      for (const event of events) {
        after = event.index
        yield event
      }
      if (events.length > 0) continue
      try {
        for await (const event of this.#live(revision, signal)) {
          after = event.index
          yield event
        }
      } catch (error) {
        // The watch may have fallen behind the compacted history. The log still has those events, so they are read from there.
        await handleWatchError(this.#context, error, signal)
      }
    }
  }

  /** @param skipsTrimmed - goes on with the oldest event that is kept, if some after `after` are trimmed */
  async #page (
    after: number | undefined, limit: number, signal: AbortSignal | undefined, skipsTrimmed = after === undefined
  ): Promise<EventPage> {
    if (after !== undefined) checkInteger(after, 0, Number.MAX_SAFE_INTEGER, 'after')
    for (let from = after ?? await this.#trimmedTo(signal); ;) {
      const found = await this.#eventsBehind(from, limit, signal)
      // Checked after the page was read, to notice a trim or a recovery in the meantime.
      const [trimmed] = await Promise.all([this.#trimmedTo(signal), this.#checkPosition(after ?? 0, found.revision, signal)])
      if (trimmed <= from) return { ...found, from }
      if (!skipsTrimmed) {
        throw new CompactedError(`Events of log ${this.name} up to index ${trimmed} are trimmed, so there is a gap after ${after}`, trimmed)
      }
      from = trimmed
    }
  }

  /** Refuses a position that was saved in another group. `revision` is the latest one. */
  async #checkPosition (after: number, revision: number, signal: AbortSignal | undefined): Promise<void> {
    const why = after === 0 ? undefined : whyForeign(after, { ...await this.#jumpsUpTo(revision, signal), revision })
    if (why !== undefined) throw this.#foreignError(after, why)
  }

  /** Refuses a follower's position after its handle has moved to another group. Only a recovery keeps the indexes of the events. */
  async #checkMove ({ from, revision }: EventPage, signal: AbortSignal): Promise<void> {
    const last = (await this.#jumpsUpTo(revision, signal)).jumps.at(-1)
    if (from > 0 && (last === undefined || last.to === last.from)) throw this.#foreignError(from, 'its group has given way to another')
  }

  #foreignError (after: number, why: string): CompactedError {
    return new CompactedError(`Cannot read log ${this.name} after index ${after}, which is from another history: ${why}. ` +
      'Build your state again, and read without "after"')
  }

  async #jumpsUpTo (revision: number, signal: AbortSignal | undefined): Promise<JumpList> {
    return await this.#context.jumpsUpTo(revision, this.#keys.trimmed, { signal })
  }

  /** Returns the next events after an index. Empty if there are none up to `revision`. */
  async #eventsBehind (index: number, limit: number, signal: AbortSignal | undefined): Promise<Omit<EventPage, 'from'>> {
    for (let after: Uint8Array | undefined = this.#keys.behind(index); ;) {
      const { rows, revision, next } = await this.#context.kv.scan({ prefix: this.#keys.events, after, limit, signal })
      const events = rows.flatMap(row => this.#eventOf(row))
      if (next === undefined) return { events, more: false, revision }
      after = next
      // A page may consist only of rows that were not written by `append`.
      if (events.length === 0) continue
      // The next page begins behind the last index. Merges before 0.9.0 gave many events the same one.
      const rest = { from: keyAfter(next), to: this.#keys.behind(events[events.length - 1].index), signal }
      for await (const row of scanRows(this.#context.kv, rest)) events.push(...this.#eventOf(row))
      return { events, more: true, revision }
    }
  }

  /** Returns the index of the newest event up to an index, or else the index up to which the log is trimmed. */
  async #lastIndexUpTo (last: number, signal: AbortSignal | undefined): Promise<number> {
    const range = { from: this.#keys.events, to: this.#keys.behind(last) }
    for await (const row of scanRows(this.#context.kv, { ...range, reverse: true, limit: LAST, keysOnly: true, signal })) {
      const index = indexOf(this.#keys, row)
      if (index !== undefined) return index
    }
    return await this.#trimmedTo(signal)
  }

  async * #live (revision: number, signal: AbortSignal | undefined): AsyncGenerator<LogEvent> {
    await using watch = await this.#context.kv.watch({ prefix: this.#keys.events, revision: revision + 1, signal })
    for await (const { row } of watch) if (row !== undefined) yield * this.#eventOf(row)
  }

  /**
   * Trims the log to `retain` events. For this, every so many events (a tenth of `retain`) the appender of that event stores a checkpoint
   * with its index, and deletes everything up to the checkpoint of `retain` events before. If that fails, the next checkpoint does it, so a
   * tenth more is kept for a while.
   */
  async #retainNewest (number: number, index: number, stored: Row | undefined): Promise<void> {
    const retain = await this.#settleRetention(number, stored)
    if (number === 0 || number % stepOf(retain) !== 0) return
    await addCheckpoint(this.#context, this.name, [number, index], async all => { await this.#storeAndTrim(all, retain) })
  }

  async #storeAndTrim (checkpoints: Checkpoints, retain: number): Promise<void> {
    const [{ kv }, { checkpoint }] = [this.#context, this.#keys]
    const all = [...checkpoints].sort(([a], [b]) => a - b)
    const oldest = Math.max(0, all[all.length - 1][0] - retain)
    const puts = all.filter(([number]) => number > oldest)
      .map(([number, index]): TxnOperation => ({ type: 'set', key: checkpoint(number), value: encodeIndex(index) }))
    const { rows } = await kv.scan({ from: checkpoint(0), to: checkpoint(oldest + 1), reverse: true, limit: 1 })
    const through = Math.max(decodeIndex(rows.at(0)?.value), all.findLast(([number]) => number <= oldest)?.[1] ?? 0)
    const outdated: TxnOperation = { type: 'deleteRange', from: checkpoint(0), to: checkpoint(oldest + 1), limit: TRIM }
    await (through === 0 ? kv.txn({ then: puts }) : this.#trimThrough(through, undefined, [...puts, outdated]))
  }

  /** Stores this handle's option if the log has another one. Returns the number of events to keep after the event with this number. */
  async #settleRetention (number: number, row: Row | undefined): Promise<number> {
    const retention = this.#retention
    const stored = decodeRetention(row?.value)
    const value = retention.toStore(stored)
    if (value !== undefined && await this.#replaceRetention(row, value)) {
      retention.warnIfLowered(stored, await this.#hasMoreThan(retention.kept(stored), number))
    }
    return retention.kept(stored)
  }

  /** Returns false if another appender was faster. A full disk or quota also returns false, so that the caller still trims the log. */
  async #replaceRetention (row: Row | undefined, value: Uint8Array): Promise<boolean> {
    const key = this.#keys.retention
    try {
      const compare = [{ key, modRevision: row?.modRevision ?? 0 }]
      return (await this.#context.kv.txn({ compare, then: [{ type: 'set', key, value }] })).succeeded
    } catch (error) {
      if (lacksRoom(error)) return false
      throw error
    }
  }

  /** Returns whether the log has more events than `retain` leaves, when the last one has this number. */
  async #hasMoreThan (retain: number, number: number): Promise<boolean> {
    const most = retain + 2 * stepOf(retain)
    if (number <= most || await this.#trimmedTo(undefined) === 0) return number > most
    const { checkpoint } = this.#keys
    const { rows: [first] } = await this.#context.kv.scan({ from: checkpoint(0), to: checkpoint(number), limit: 1, keysOnly: true })
    return first === undefined || number - numberOfKey(first.key) > most
  }

  /** Marks events as trimmed before it deletes them, so that no reader takes a half-deleted log for the whole one. */
  async #trimThrough (index: number, signal: AbortSignal | undefined, also: readonly TxnOperation[] = []): Promise<void> {
    const { kv } = this.#context
    const { trimmed, events, behind } = this.#keys
    const remove: TxnOperation = { type: 'deleteRange', from: events, to: behind(Math.max(0, index)), limit: TRIM }
    let more: readonly TxnOperation[] = also
    for (;;) {
      const { row } = await kv.read(trimmed, { signal })
      const further = decodeIndex(row?.value) < index
      const compare: Comparison[] = further ? [{ key: trimmed, modRevision: row?.modRevision ?? 0 }] : []
      const mark: TxnOperation[] = further ? [{ type: 'set', key: trimmed, value: encodeIndex(index) }] : []
      const { succeeded, results: [removed] } = await kv.txn({ compare, then: [remove, ...mark, ...more] }, { signal })
      if (!succeeded) continue
      if (removed?.type !== 'deleteRange' || removed.deleted < TRIM) return
      more = []
    }
  }

  async #trimmedTo (signal: AbortSignal | undefined): Promise<number> {
    return decodeIndex(await this.#context.kv.get(this.#keys.trimmed, { signal }))
  }

  #eventOf (row: Row): LogEvent[] {
    const index = indexOf(this.#keys, row)
    return index === undefined ? [] : [{ index, value: this.#copiesValues ? new Uint8Array(row.value) : row.value }]
  }
}
