import { checkOptions, checkWait } from '../../base/arguments.js'
import { equalBytes } from '../../base/bytes.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { InvalidArgumentError, NoResultError } from '../../errors.js'
import { decodeFinished, decodeKeep, keepsItems } from '../../machine/kv/rules/queue-finished-rows.js'
import { decodeItem, decodeSequence, MAX_QUEUE_ID } from '../../machine/kv/rules/queue-rows.js'
import { encodeText } from '../shared/names.js'
import { retryTransient, watchUntil } from '../shared/waiting.js'
import { readPage, toEntry, withDetails } from './queue-listing.js'
import { checkSequence } from './queue-operations.js'
import type { DropReason } from '../../machine/kv/commands/kv-types.js'
import type { QueueKeys } from '../../machine/kv/rules/queue-rows.js'
import type { PeekOptions, QueueEntryDetails, QueueState } from './queue-listing.js'
import type { Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Duration } from '../../base/values.js'

/** An item in any state. A finished one has the state `done`, its last `holder`, and neither priority nor errors. */
export interface QueueItemStatus extends Omit<QueueEntryDetails, 'state'> {
  readonly state: QueueState | 'done'
  /** The result of a finished item. Missing if the handler returned nothing, or if the result was dropped. */
  readonly result?: Uint8Array | undefined
  /** Why the result was not stored: its size, the quota, a short disk, or a value that cannot be stored. */
  readonly dropped?: DropReason | undefined
  /** Time in ms since 1970 at which the item was acknowledged, by the leader's clock. */
  readonly finishedAt?: number | undefined
}

export interface GetItemOptions extends AbortOptions {
  /** Maximum time in ms to wait until the item is done, dead or gone. Default 0; Infinity waits without a limit. */
  wait?: Duration | undefined
}

/** The states in the order of an item's life. Reads in this order miss an item only if it moves back meanwhile. */
const STATES = ['delayed', 'ready', 'taken', 'dead', 'done'] as const
/** Number of times that an item is looked for in a queue that changes meanwhile. */
const ROUNDS = 4
const NO_ID = new Uint8Array(0)

const WHY_DROPPED: Record<DropReason, string> = {
  'too-large': 'it was too large. Store large results elsewhere, and return their keys',
  quota: 'it did not fit into the quota of the namespace',
  disk: 'the group was short of disk space',
  invalid: 'the handler returned a value that cannot be stored. The log of its process says why'
}

/** The row of an item. It has not changed up to `revision`. */
interface Located { readonly state: QueueItemStatus['state'], readonly row: Row, readonly revision: number }

/** Finds the items of one queue, and waits for their ends. It only reads. */
export class Lookup {
  constructor (private readonly context: RecipeContext, private readonly queue: string, private readonly keys: QueueKeys) {}

  async get (item: string | number, options: GetItemOptions = {}): Promise<QueueItemStatus | undefined> {
    checkOptions(options, ['wait', 'signal'], 'the options of get')
    const wait = checkWait(options.wait ?? 0, 'wait')
    const sequence = await this.#sequenceOf(item, options.signal)
    if (sequence === undefined) return undefined
    if (wait > 0) {
      const late = new Error('the item has not ended')
      using linked = new LinkedSignal([options.signal, this.context.signal])
      if (wait !== Infinity) linked.limit(this.context.clock, wait, () => late)
      try {
        return await this.#untilEnded(sequence, linked.signal)
      } catch (error) {
        if (linked.signal.reason !== late) throw error
      }
    }
    const found = await this.#locate(sequence, options.signal)
    return found === undefined ? undefined : await this.#toStatus(found, options.signal)
  }

  async result (item: string | number, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    checkOptions(options, ['signal'], 'the options of result')
    const { context, keys, queue } = this
    using linked = new LinkedSignal([options.signal, context.signal])
    const { signal } = linked
    const name = `${typeof item === 'string' ? `The item with the id "${item}"` : `Item ${item}`} of queue ${queue}`
    const [sequence, keep] = await retryTransient(context, signal, async () =>
      await Promise.all([this.#sequenceOf(item, signal), context.kv.get(keys.keep, { signal }).then(decodeKeep)]))
    if (keep === undefined || !keepsItems(keep)) {
      throw new NoResultError(`Queue ${queue} keeps no results: set them up with configure({ keep }) before the push`, 'not-kept')
    }
    const status = sequence === undefined ? undefined : await this.#untilEnded(sequence, signal)
    if (status === undefined) throw new NoResultError(`${name} does not exist: it was removed, pruned or never pushed`, 'gone')
    const { state, errors, dropped, result } = status
    if (state === 'dead') throw new NoResultError(`${name} is a dead letter: ${errors.at(-1)?.message ?? 'no attempts are left'}`, 'dead')
    if (dropped !== undefined) throw new NoResultError(`${name} is done, but its result was dropped: ${WHY_DROPPED[dropped]}`, 'dropped')
    return result
  }

  async listFinished (options: PeekOptions = {}): Promise<QueueItemStatus[]> {
    return (await readPage(this.context, this.keys.finished, options)).map(toFinished)
  }

  /**
   * Watches the row that the item has now, because every change of its state deletes that row. After a merge or the deletion of the queue,
   * the sequence can name another item. The awaited one then counts as gone.
   */
  async #untilEnded (sequence: number, signal: AbortSignal): Promise<QueueItemStatus | undefined> {
    const { context } = this
    let first: Located | undefined
    return await retryTransient(context, signal, async () => {
      for (;;) {
        const found = await this.#locate(sequence, signal)
        if (found === undefined || (first !== undefined && !isSameItem(first, found))) return undefined
        first ??= found
        if (found.state === 'done' || found.state === 'dead') return await this.#toStatus(found, signal)
        await watchUntil(context, { key: found.row.key }, found.revision, signal, () => true)
      }
    })
  }

  async #sequenceOf (item: string | number, signal: AbortSignal | undefined): Promise<number | undefined> {
    if (typeof item === 'number') return checkSequence(item)
    if (typeof item !== 'string') throw new InvalidArgumentError(`An item is named by its sequence or its id, got ${typeof item}`)
    const known = await this.context.kv.get(this.keys.id(encodeText(item, MAX_QUEUE_ID, 'The id')), { signal })
    return known === undefined ? undefined : decodeSequence(known)
  }

  /** The reads are not one step. Every move of an item writes the counters, so an item is certainly missing if they have not changed. */
  async #locate (sequence: number, signal: AbortSignal | undefined): Promise<Located | undefined> {
    const { context: { kv }, keys } = this
    for (let round = 0, before: number | undefined; round < ROUNDS; round++) {
      const reads = await Promise.all(STATES.map(async state =>
        ({ state, ...await kv.read(state === 'done' ? keys.finished(sequence) : keys.item(state, sequence), { signal }) })))
      const found = reads.flatMap(({ state, row, revision }) =>
        row === undefined ? [] : { state, row, revision: Math.max(revision, row.modRevision) })
      if (found.length > 0) return found.reduce((a, b) => b.row.modRevision > a.row.modRevision ? b : a)
      const changed = (await kv.read(keys.counters, { signal })).row?.modRevision ?? 0
      if (changed === before || reads.every(({ revision }) => changed <= revision)) break
      before = changed
    }
    return undefined
  }

  async #toStatus ({ state, row }: Located, signal: AbortSignal | undefined): Promise<QueueItemStatus> {
    return state === 'done' ? toFinished(row) : (await withDetails(this.context, this.keys, state, [row], signal))[0]
  }
}

function isSameItem (...both: [Located, Located]): boolean {
  const [a, b] = both.map(({ state, row }) => decodeItem(state === 'done' ? decodeFinished(row.value).item : row.value))
  return equalBytes(a.value, b.value) && equalBytes(a.id ?? NO_ID, b.id ?? NO_ID)
}

function toFinished ({ key, value }: Row): QueueItemStatus {
  const { time, worker, result, item } = decodeFinished(value)
  return {
    ...toEntry({ key, value: item }), state: 'done', priority: 0, errors: [], dueIn: undefined, holder: worker === '' ? undefined : worker,
    finishedAt: time === 0 ? undefined : time, ...typeof result === 'string' ? { dropped: result } : { result }
  }
}
