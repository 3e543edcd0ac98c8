import { CompactedError } from '../../errors.js'
import { traceCalls } from '../../base/caller-stack.js'
import { checkInteger, checkOptions, checkSignal, toBytes } from '../../base/arguments.js'
import { decodeIndex, encodeIndex, eventLogKeys, indexOf } from './event-log-rows.js'
import { ClosableIterator } from '../shared/closable-iterator.js'
import { Listening } from './event-log-listening.js'
import { checkName, numberOfKey } from '../shared/names.js'
import { decodeRetention, Retention } from '../shared/retention.js'
import { handleWatchError, lacksRoom, retryTransient } from '../shared/waiting.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { printAs } from '../../base/print-as.js'
import { scanRows } from '../shared/follow-rows.js'
import type { EventLogKeys } from './event-log-rows.js'
import type { Comparison, ReadOptions, Row, TxnOperation, Value, WriteOptions } from '../key-value.js'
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
  /** Maximum number of events. Default 100, at most 10,000. Also limited to 1 MiB. */
  limit?: number | undefined
}
export interface FollowOptions extends AbortOptions {
  /** Starts after the event with this index. */
  after?: number | undefined
}

/** Number of rows to read for the last event. It is nearly always the first of them, unless another program wrote rows there. */
const LAST = 10
/** Number of rows that one command deletes. */
const TRIM = 1_000
/** One in this many parts of `retain`: the log is trimmed each time that so many events were appended. */
const PART = 10
const RETAIN = { name: 'retain', fallback: 10_000, max: 1_000_000 }

/** A log that keeps all events has checkpoints too, so that a later `retain` need not wait for new ones. */
const stepOf = (retain: number): number => Math.max(1, Math.floor((retain === Infinity ? RETAIN.fallback : retain) / PART))

/**
 * A log with two kinds of events. **Appended** events go through consensus. They are stored, and everyone reads them in the same order,
 * without gaps or duplicates. **Emitted** events go through the leader to everyone who listens at that moment. They are not stored.
 */
export class EventLog {
  static { printAs(this, 'EventLog', ['name']) }
  static { traceCalls(this.prototype, { except: ['append', 'emit', 'read'] }) }

  readonly name: string
  readonly #context: RecipeContext
  readonly #keys: EventLogKeys
  readonly #retention: Retention

  constructor (context: RecipeContext, name: string, options: EventLogOptions = {}) {
    checkOptions(options, ['retain'], 'the options of an event log')
    this.name = checkName(name, 'The name of an event log')
    this.#context = context
    this.#keys = eventLogKeys(name)
    this.#retention = new Retention(RETAIN, options.retain, `The event log "${name}"`)
  }

  /** Appends an event. Resolves when it is committed. `index` is its revision. */
  async append (event: Value, options?: WriteOptions): Promise<{ index: number }> {
    checkOptions(options, ['signal', 'forward'], 'the options of append')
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
    try {
      const number = counted?.version ?? 0
      await this.#retainNewest(number, index, await this.#settleRetention(number, stored))
    } catch (error) {
      // Never fail the append: the event is committed, and its caller would append it again.
      this.#context.log('events of log %s are not trimmed yet: %s', this.name, (error as Error).message)
    }
    return { index }
  }

  /** Returns the oldest events after `after`. Throws CompactedError if some of them were trimmed. */
  async read (options: EventReadOptions = {}): Promise<LogEvent[]> {
    checkOptions(options, ['after', 'limit', 'signal'], 'the options of read')
    const limit = checkInteger(options.limit ?? 100, 1, 10_000, 'limit')
    return (await this.#page(options.after, limit, options.signal)).events
  }

  /** Returns the index of the newest event. 0 if there never was one. */
  async lastIndex (options?: AbortOptions): Promise<number> {
    checkSignal(options, 'lastIndex')
    const { signal } = options ?? {}
    for await (const row of scanRows(this.#context.kv, { prefix: this.#keys.events, reverse: true, limit: LAST, keysOnly: true, signal })) {
      const index = indexOf(this.#keys, row)
      if (index !== undefined) return index
    }
    return await this.#trimmedTo(options?.signal)
  }

  /** Returns the number of events that were ever appended, including those that are trimmed. */
  async count (options?: ReadOptions): Promise<number> {
    return (await this.#context.kv.read(this.#keys.count, options)).row?.version ?? 0
  }

  /**
   * Yields all events after `after` (default: all that are kept), then new ones as they come. Survives the loss of members and connections.
   * Throws CompactedError if the reader is so slow that events are trimmed before it gets to them.
   */
  follow (options: FollowOptions = {}): AsyncIterableIterator<LogEvent> {
    return new ClosableIterator(left => this.#follow(options, left))
  }

  /** Deletes all events before an index. */
  async trim (before: number, options?: AbortOptions): Promise<void> {
    checkSignal(options, 'trim')
    checkInteger(before, 0, Number.MAX_SAFE_INTEGER, 'before')
    // Never beyond the last event. Otherwise the next event would count as trimmed, and readers that are up to date would get an error.
    await this.#trimThrough(Math.min(before - 1, await this.lastIndex({ signal: options?.signal })), options?.signal)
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
    for (;;) {
      const { events, revision, from } = await retryTransient(this.#context, signal, async () => await this.#page(after, 1_000, signal))
      after = from
      for (const event of events) {
        after = event.index
        yield event
      }
      if (events.length > 0) continue
      try {
        for await (const event of this.#live(revision, signal)) {
          // `after` may be an index in the future. Events up to it are skipped.
          if (event.index <= after) continue
          after = event.index
          yield event
        }
      } catch (error) {
        // The watch may have fallen behind the compacted history. The log still has those events, so they are read from there.
        await handleWatchError(this.#context, error, signal)
      }
    }
  }

  async #page (
    after: number | undefined, limit: number, signal: AbortSignal | undefined
  ): Promise<{ events: LogEvent[], revision: number, from: number }> {
    if (after !== undefined) checkInteger(after, 0, Number.MAX_SAFE_INTEGER, 'after')
    for (let from = after ?? await this.#trimmedTo(signal); ;) {
      const found = await this.#eventsBehind(from, limit, signal)
      // Checked after the page was read, to notice events that were trimmed in the meantime.
      const trimmed = await this.#trimmedTo(signal)
      if (trimmed <= from) return { ...found, from }
      if (after !== undefined) {
        throw new CompactedError(`Events of log ${this.name} up to index ${trimmed} are trimmed, so there is a gap after ${after}`, trimmed)
      }
      from = trimmed
    }
  }

  /** Returns the next events after an index. Empty if there are none up to `revision`. */
  async #eventsBehind (index: number, limit: number, signal: AbortSignal | undefined): Promise<{ events: LogEvent[], revision: number }> {
    for (let after: Uint8Array | undefined = this.#keys.behind(index); ;) {
      const { rows, revision, next } = await this.#context.kv.scan({ prefix: this.#keys.events, after, limit, signal })
      const events = rows.flatMap(row => this.#eventOf(row))
      // A page may consist only of rows that were not written by `append`.
      if (events.length > 0 || next === undefined) return { events, revision }
      after = next
    }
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
  async #retainNewest (number: number, index: number, retain: number): Promise<void> {
    if (number === 0 || number % stepOf(retain) !== 0) return
    const { checkpoint } = this.#keys
    const oldest = Math.max(0, number - retain)
    const { rows: [note] } = await this.#context.kv.scan({ from: checkpoint(0), to: checkpoint(oldest + 1), reverse: true, limit: 1 })
    const done: TxnOperation = { type: 'set', key: checkpoint(number), value: encodeIndex(index) }
    if (note === undefined) await this.#context.kv.txn({ then: [done] })
    else {
      const outdated: TxnOperation = { type: 'deleteRange', from: checkpoint(0), to: checkpoint(oldest + 1), limit: TRIM }
      await this.#trimThrough(decodeIndex(note.value), undefined, [done, outdated])
    }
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
    return index === undefined ? [] : [{ index, value: new Uint8Array(row.value) }]
  }
}
