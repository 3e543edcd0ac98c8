import { raceSignal } from 'race-signal'
import { backoffMs } from '../../base/async/backoff.js'
import {
  decodeCounters, decodeItem, decodeSettings, MAX_QUEUE_ATTEMPTS, MAX_QUEUE_DEDUPE, MAX_QUEUE_ID, MAX_QUEUE_ITEMS, queueKeys, sequenceOf
} from '../../machine/kv/rules/queue-rows.js'
import { InvalidArgumentError, UnknownOutcomeError } from '../../errors.js'
import { checkInteger, checkOptions, checkWait, toBytes } from '../../base/arguments.js'
import { copyOf } from '../../base/bytes.js'
import { checkName, encodeText } from '../shared/names.js'
import { consume } from './queue-consumer.js'
import { startOfLease } from '../shared/late-grant.js'
import { checkVisibility, TakenItem, VisibilityLease } from './queue-item.js'
import { watchUntil } from '../shared/waiting.js'
import { LinkedSignal, pause } from '../../base/async/signals.js'
import type { KvAnswer, QueueCommand, QueueItem as StoredItem } from '../../machine/kv/commands/kv-types.js'
import type { ItemTable, QueueKeys, QueueSettings } from '../../machine/kv/rules/queue-rows.js'
import type { ConsumeOptions, PopOptions } from './queue-consumer.js'
import type { QueueEntry, QueueItem, ReleaseOptions } from './queue-item.js'
import type { Changes, Value, WriteOptions } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

export type { ConsumeOptions, PopOptions, QueueEntry, QueueItem, QueueSettings, ReleaseOptions }

export interface PushOptions extends WriteOptions {
  /**
   * Identifies the item, in at most 255 bytes. While the group remembers the id (see the setting `dedupe`), pushing it again adds nothing.
   */
  id?: string | undefined
}

/** Result of a push. `fresh` is false if the id was known, and `sequence` is then that of the earlier push. */
export interface Pushed { readonly sequence: number, readonly fresh: boolean }

export interface PeekOptions extends AbortOptions {
  /** Maximum number of items. Default 10, at most 1,000. */
  limit?: number | undefined
  /** Returns only items after this sequence. */
  after?: number | undefined
}

/** Numbers of items: waiting to be taken, held by consumers, and dead letters. */
export interface QueueLength { readonly ready: number, readonly taken: number, readonly dead: number }

/**
 * Items that were taken `maxAttempts` times without being acknowledged. They count towards `maxLength` until they are redriven or removed.
 */
export interface DeadLetters {
  list: (options?: PeekOptions) => Promise<QueueEntry[]>
  /** Returns the first `limit` dead letters, or all, to their places in the queue and resets their attempts. Resolves with their number. */
  redrive: (options?: { limit?: number | undefined } & WriteOptions) => Promise<number>
  /** Deletes dead letters. Resolves with the number of those that existed. */
  remove: (sequences: readonly number[], options?: WriteOptions) => Promise<number>
}

/**
 * Ends the hold on items by the token under which they were taken, for programs that pass items on to another process. To hold them longer,
 * pass the token to `leases.keepAlive`. Both methods resolve with the number of items that were still held, and throw LockLostError if
 * there were none.
 */
export interface TakenItems {
  /** Acknowledges the items, which deletes them from the queue. */
  ack: (token: number, sequences: readonly number[], options?: WriteOptions) => Promise<number>
  /** Returns the items to their places in the queue. `untried`: this attempt does not count. */
  release: (token: number, sequences: readonly number[], options?: { untried?: boolean | undefined } & WriteOptions) => Promise<number>
}

const WRITE = ['signal', 'forward']
/** Back-off of a consumer that lost the race for an item several times in a row. */
const CONTENTION = { minMs: 8, maxMs: 256 }

/**
 * A first-in, first-out queue. Each item is handed to one consumer at a time, and deleted when that consumer acknowledges it. If the
 * acknowledgement does not come in time, the next consumer gets the item. So each item is handled at least once, and never has two holders.
 */
export class Queue {
  readonly name: string
  readonly deadLetters: DeadLetters
  readonly taken: TakenItems
  readonly #context: RecipeContext
  readonly #keys: QueueKeys
  /** Number of times in a row that other consumers were faster. */
  #missedTakes = 0

  constructor (context: RecipeContext, name: string) {
    this.name = checkName(name, 'The name of a queue')
    this.#context = context
    this.#keys = queueKeys(name)
    this.deadLetters = {
      list: async options => await this.#list('dead', options),
      redrive: async options => await this.#redrive(options),
      remove: async (sequences, options) => await this.#discard(sequences, options)
    }
    this.taken = {
      ack: async (token, sequences, options) => {
        checkOptions(options, WRITE, 'the options of ack')
        return (await this.#run('counted', { type: 'queue-ack', queue: name, ...checkTaken(token, sequences) }, options)).count
      },
      release: async (token, sequences, { untried, ...options } = {}) => {
        checkOptions(options, WRITE, 'the options of release')
        return (await this.#run('counted', {
          type: 'queue-release', queue: name, untried, ...checkTaken(token, sequences)
        }, options)).count
      }
    }
  }

  /** Adds an item to the end of the queue. Throws BusyError if the queue is full. */
  async push (value: Value, { id, ...options }: PushOptions = {}): Promise<Pushed> {
    checkOptions(options, ['id', ...WRITE], 'the options of push')
    const { sequence, fresh } = await this.#run('pushed', {
      type: 'queue-push',
      queue: this.name,
      ...(id === undefined ? {} : { id: encodeText(id, MAX_QUEUE_ID, 'The id') }),
      value: toBytes(value, 'The value')
    }, options)
    return { sequence, fresh }
  }

  /** Takes the first ready items. Returns an empty array if none is ready before `wait` is over. */
  async pop (options: PopOptions = {}): Promise<QueueItem[]> {
    checkOptions(options, ['visibility', 'wait', 'limit', 'signal'], 'the options of pop')
    const visibility = checkVisibility(options.visibility)
    const limit = checkInteger(options.limit ?? 1, 1, MAX_QUEUE_ITEMS, 'limit')
    const wait = checkWait(options.wait ?? 0, 'wait')
    using linked = new LinkedSignal([options.signal, this.#context.signal])
    const { items, revision } = await this.#take(limit, visibility, linked.signal)
    return items.length > 0 || wait === 0 ? items : await this.#waitAndTake({ limit, visibility, wait, revision }, linked.signal)
  }

  /**
   * Handles items until `signal` aborts, up to `concurrency` of them at a time. An item is held while its handler runs, acknowledged when
   * the handler succeeds, and released when it throws. Resolves when the last handler has ended. Transient errors are retried, others are
   * thrown.
   */
  async consume (handler: (item: QueueItem) => unknown, options: ConsumeOptions = {}): Promise<void> {
    await consume(this, this.#context, handler, options)
  }

  /** Returns the next items without taking them. */
  async peek (options?: PeekOptions): Promise<QueueEntry[]> {
    return await this.#list('ready', options)
  }

  async length (options?: AbortOptions): Promise<QueueLength> {
    checkOptions(options, ['signal'], 'the options of length')
    const { ready, taken, dead } = decodeCounters(await this.#context.kv.get(this.#keys.counters, options))
    return { ready, taken, dead }
  }

  async settings (options?: AbortOptions): Promise<QueueSettings> {
    checkOptions(options, ['signal'], 'the options of settings')
    return decodeSettings(await this.#context.kv.get(this.#keys.settings, options))
  }

  /** Changes the given settings for all users of the queue. They apply to existing items, too. */
  async configure (settings: Changes<QueueSettings>, options?: WriteOptions): Promise<void> {
    checkOptions(settings, ['maxAttempts', 'maxLength', 'dedupe'], 'the options of a queue')
    checkOptions(options, WRITE, 'the options of configure')
    const given = (name: keyof QueueSettings, min: number, max: number): number | undefined => {
      const value = settings[name]
      return value === undefined ? undefined : checkInteger(value, min, max, name)
    }
    // Only the changes are sent. Writing back all settings could undo a concurrent change of another one.
    await this.#run('written', {
      type: 'queue-configure',
      queue: this.name,
      maxAttempts: given('maxAttempts', 0, MAX_QUEUE_ATTEMPTS),
      maxLength: given('maxLength', 1, Number.MAX_SAFE_INTEGER),
      dedupe: given('dedupe', 0, MAX_QUEUE_DEDUPE)
    }, options)
  }

  async #waitAndTake (
    want: { limit: number, visibility: number, wait: number, revision: number }, signal: AbortSignal
  ): Promise<QueueItem[]> {
    const { clock } = this.#context
    const late = new Error('no item came')
    using waiting = new LinkedSignal([signal])
    if (want.wait !== Infinity) waiting.limit(clock, want.wait, () => late)
    let { revision } = want
    try {
      for (;;) {
        revision = await this.#untilReady(revision, waiting.signal)
        const taken = await this.#take(want.limit, want.visibility, signal)
        if (taken.items.length > 0) {
          this.#missedTakes = 0
          return taken.items
        }
        this.#missedTakes = Math.min(this.#missedTakes + 1, 16)
        revision = taken.revision
      }
    } catch (error) {
      if (error === late) return []
      throw error
    }
  }

  /**
   * Waits until an item is probably ready, and returns the revision at which that was so. It watches the counters, because watching the
   * items would send their values to every waiting consumer. All waiting consumers notice a new item, but only one gets it. A consumer that
   * lost that race recently first waits for a random time, like a sender on an Ethernet, and checks that the item is still there before it
   * writes to the log.
   */
  async #untilReady (after: number, signal: AbortSignal): Promise<number> {
    const { kv, clock, random } = this.#context
    for (let seen = after; ;) {
      const heard = await watchUntil(this.#context, { key: this.#keys.counters }, seen, signal, batch => {
        const last = batch[batch.length - 1]
        seen = last.revision
        return decodeCounters(last.row?.value).ready > 0
      })
      if (!heard || this.#missedTakes === 0) return seen
      await pause(clock, random() * backoffMs(this.#missedTakes, CONTENTION), signal)
      const { row, revision } = await kv.read(this.#keys.counters, { consistency: 'stale', signal })
      // The read may come from a member that has not applied the change yet.
      if (revision < seen || decodeCounters(row?.value).ready > 0) return seen
      seen = revision
    }
  }

  /** Takes items. The request itself is not cancelled by the signal: nobody would know which items it took. */
  async #take (limit: number, visibility: number, signal: AbortSignal): Promise<{ items: TakenItem[], revision: number }> {
    signal.throwIfAborted()
    const { clock, log, kv: { leases } } = this.#context
    const sentAt = clock.now()
    const taking = this.#run('taken', { type: 'queue-take', queue: this.name, limit, visibility }, {}).then(async ({ items, revision }) => {
      const sent = items.length === 0 ? sentAt : await startOfLease({ clock, log, leases }, { id: revision, ttl: visibility, sentAt })
      const held = new VisibilityLease(this.#context, this.name, revision, visibility, sent, items)
      // Copied, because the values are views of one result, and each item may go to another handler.
      const toItem = ({ sequence, id, value, attempts }: StoredItem): TakenItem =>
        new TakenItem(held, sequence, toText(id), copyOf(value), attempts)
      return { revision, items: items.map(toItem) }
    })
    try {
      return await raceSignal(taking, signal)
    } catch (error) {
      if (signal.aborted) void taking.then(({ items }) => { this.#giveBack(items) }, () => { /* nothing to give back */ })
      throw error
    }
  }

  #giveBack (items: readonly TakenItem[]): void {
    for (const item of items) item.release({ untried: true }).catch(() => { /* it becomes ready when its visibility ends */ })
  }

  async #list (table: ItemTable, options: PeekOptions = {}): Promise<QueueEntry[]> {
    checkOptions(options, ['limit', 'after', 'signal'], 'the options of a list of items')
    const after = options.after === undefined ? undefined : checkInteger(options.after, 0, Number.MAX_SAFE_INTEGER, 'after')
    const { rows } = await this.#context.kv.scan({
      prefix: this.#keys.items(table),
      limit: checkInteger(options.limit ?? 10, 1, 1_000, 'limit'),
      ...(after === undefined ? {} : { after: this.#keys.item(table, after) }),
      signal: options.signal
    })
    return rows.map(({ key, value: stored }) => {
      const { id, value, attempts } = decodeItem(stored)
      return { sequence: sequenceOf(key) ?? 0, id: toText(id), value, attempts }
    })
  }

  async #redrive ({ limit = Infinity, ...options }: { limit?: number } & WriteOptions = {}): Promise<number> {
    checkOptions(options, ['limit', ...WRITE], 'the options of redrive')
    if (limit !== Infinity) checkInteger(limit, 1, Number.MAX_SAFE_INTEGER, 'limit')
    // Only the current ones. If handlers keep failing, new dead letters would keep this loop running forever.
    const wanted = Math.min(limit, (await this.length({ signal: options.signal })).dead)
    let done = 0
    while (done < wanted) {
      const batch = Math.min(MAX_QUEUE_ITEMS, wanted - done)
      const { count } = await this.#run('counted', { type: 'queue-redrive', queue: this.name, limit: batch }, options)
      // A smaller count is not the end: a command redrives at most 1 MiB.
      if (count === 0) break
      done += count
    }
    return done
  }

  async #discard (sequences: readonly number[], options: WriteOptions = {}): Promise<number> {
    checkOptions(options, WRITE, 'the options of remove')
    let done = 0
    for (let i = 0; i < sequences.length; i += MAX_QUEUE_ITEMS) {
      const page = sequences.slice(i, i + MAX_QUEUE_ITEMS)
      const items = page.map(sequence => checkInteger(sequence, 0, Number.MAX_SAFE_INTEGER, 'A sequence'))
      done += (await this.#run('counted', { type: 'queue-discard', queue: this.name, items }, options)).count
    }
    return done
  }

  async #run<T extends KvAnswer['type']> (
    type: T, command: QueueCommand, options: WriteOptions | undefined
  ): Promise<Extract<KvAnswer, { type: T }>> {
    const answer = await this.#context.run(command, options)
    if (answer.type !== type) {
      throw new UnknownOutcomeError(`The response to ${command.type} is not readable: the peer may run an incompatible version of raftmesh`)
    }
    return answer as Extract<KvAnswer, { type: T }>
  }
}

/** An empty list would mean all items of the lease. */
function checkTaken (token: number, sequences: readonly number[]): { lease: number, items: number[] } {
  if (!Array.isArray(sequences) || sequences.length === 0 || sequences.length > MAX_QUEUE_ITEMS) {
    throw new InvalidArgumentError(`The sequences must be an array of 1 to ${MAX_QUEUE_ITEMS} numbers`)
  }
  return {
    lease: checkInteger(token, 1, Number.MAX_SAFE_INTEGER, 'The token'),
    items: sequences.map(sequence => checkInteger(sequence, 0, Number.MAX_SAFE_INTEGER, 'A sequence'))
  }
}

function toText (id: Uint8Array | undefined): string | undefined {
  return id === undefined ? undefined : new TextDecoder('utf-8', { ignoreBOM: true }).decode(id)
}
