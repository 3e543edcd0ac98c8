import { checkBoolean, checkOptions, checkWait } from '../../base/arguments.js'
import { equalBytes } from '../../base/bytes.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { NoResultError } from '../../errors.js'
import { decodeFinished, decodeKeep, keepsItems } from '../../kv/rules/queue-finished-rows.js'
import { decodeItem, decodeSequence } from '../../kv/rules/queue-rows.js'
import { WaitTurns } from '../shared/wait-turns.js'
import { retryTransient, watchUntil } from '../shared/waiting.js'
import { readFinished } from './queue-finished-listing.js'
import { idText, withDetails } from './queue-listing.js'
import { checkSequence, describeItem, keyOfName } from './queue-operations.js'
import type { DropReason } from '../../kv/commands/kv-types.js'
import type { QueueKeys, StoredItem } from '../../kv/rules/queue-rows.js'
import type { QueueItemStatus } from './queue-listing.js'
import type { ItemName } from './queue-operations.js'
import type { Row, WriteOptions } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Duration } from '../../base/values.js'

export interface GetItemOptions extends AbortOptions {
  /** Maximum time in ms to wait until the item is done, dead or gone. Default 0; Infinity waits without a limit. */
  wait?: Duration | undefined
}

export interface ChangeItemOptions extends WriteOptions {
  /**
   * Confirms that the sequence comes from a current list of the queue. Without it, a sequence from before a merge of two groups throws
   * NoResultError, because it may name another item now. Default false.
   */
  listed?: boolean | undefined
}

/** The states in the order of an item's life. Reads in this order miss an item only if it moves back meanwhile. */
const STATES = ['delayed', 'ready', 'taken', 'dead', 'done'] as const
/** An item that fails again and again without a pause may never hold still for a whole lookup. */
const MAX_LOOKUPS = 10
const NO_ID = new Uint8Array(0)

/** A lookup takes six reads, and the other reads of the handle must not queue behind those of all waiters. */
const lookups = new WaitTurns(256)

const WHY_DROPPED: Record<DropReason, string> = {
  'too-large': 'it was too large. Store large results elsewhere, and return their keys',
  quota: 'it did not fit into the quota of the namespace',
  disk: 'the group was short of disk space',
  invalid: 'the handler returned a value that cannot be stored. The log of its process says why'
}

/** Says why an item was not found. If its name is unknown, the item itself may still be there. */
function whyGone (item: ItemName, target: Target | undefined): string {
  if (target !== undefined) return 'does not exist: it was removed, pruned or never pushed, or a restore or recovery has lost it'
  const why = typeof item === 'string'
    ? 'it was never pushed, the queue has forgotten the id (see dedupe), or an item with the same pending id took its place'
    : 'it was never pushed, or it was taken, which frees its pending id'
  return `is not known: ${why}. Use the sequence that push returned`
}

/** The row of an item. It has not changed up to `revision`. */
interface Located { readonly state: QueueItemStatus['state'], readonly row: Row, readonly revision: number }

/** An item to look for. `merge`: the revision of the last merge that its sequence is known to be newer than, or 0. */
interface Target { readonly name: ItemName, readonly sequence: number, readonly merge: number }

/** Finds the items of one queue, and waits for their ends. It only reads. */
export class Lookup {
  constructor (private readonly context: RecipeContext, private readonly queue: string, private readonly keys: QueueKeys) {}

  async get (item: ItemName, options: GetItemOptions = {}): Promise<QueueItemStatus | undefined> {
    checkOptions(options, ['wait', 'signal'], 'the options of get')
    const wait = checkWait(options.wait ?? 0, 'wait')
    const target = await this.resolve(item, options.signal)
    if (target === undefined) return undefined
    if (wait > 0) {
      const late = new Error('the item has not ended')
      using linked = new LinkedSignal([options.signal, this.context.signal])
      if (wait !== Infinity) linked.limit(this.context.clock, wait, () => late)
      try {
        return await this.#untilEnded(target, linked.signal)
      } catch (error) {
        if (linked.signal.reason !== late) throw error
      }
    }
    for (let tries = 1; ; tries++) {
      const found = await this.#find(target, options.signal)
      if (found === undefined) return undefined
      const status = await this.#toStatus(found, options.signal)
      if (tries === MAX_LOOKUPS || await this.#isCurrent(found, options.signal)) return status
    }
  }

  async result (item: ItemName, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    checkOptions(options, ['signal'], 'the options of result')
    const { context, keys, queue } = this
    using linked = new LinkedSignal([options.signal, context.signal])
    const { signal } = linked
    const [target, keep] = await retryTransient(context, signal, async () => await lookups.run(context, signal, async () =>
      await Promise.all([this.resolve(item, signal), context.kv.get(keys.keep, { signal }).then(decodeKeep)])))
    if (keep === undefined || !keepsItems(keep)) {
      throw new NoResultError(`Queue ${queue} keeps no results: set them up with configure({ keep }) before the push`, 'not-kept')
    }
    const name = `${typeof item === 'number' ? 'Item' : 'The item'} ${describeItem(item)} of queue ${queue}`
    const status = target === undefined ? undefined : await this.#untilEnded(target, signal)
    if (status === undefined) throw new NoResultError(`${name} ${whyGone(item, target)}`, 'gone')
    const { state, errors, dropped, result } = status
    if (state === 'dead') throw new NoResultError(`${name} is a dead letter: ${errors.at(-1)?.message ?? 'no attempts are left'}`, 'dead')
    if (dropped !== undefined) throw new NoResultError(`${name} is done, but its result was dropped: ${WHY_DROPPED[dropped]}`, 'dropped')
    return result
  }

  /**
   * Watches the row that the item has now, because every change of its state deletes that row. After a merge, the sequence can
   * name another item. The awaited one then counts as gone.
   */
  async #untilEnded (target: Target, signal: AbortSignal): Promise<QueueItemStatus | undefined> {
    const { context } = this
    let first: Located | undefined
    return await retryTransient(context, signal, async () => {
      for (;;) {
        const found = await lookups.run(context, signal, async () => await this.#find(target, signal))
        if (found === undefined || (first !== undefined && !isSameItem(first, found))) return undefined
        first ??= found
        if (found.state === 'done' || found.state === 'dead') {
          const status = await this.#toStatus(found, signal)
          if (await this.#isCurrent(found, signal)) return status
        } else await watchUntil(context, { key: found.row.key }, found.revision, signal, () => true)
      }
    })
  }

  async resolve (name: ItemName, signal: AbortSignal | undefined): Promise<Target | undefined> {
    if (typeof name === 'number') return { name, sequence: checkSequence(name), merge: 0 }
    const { context: { kv }, keys } = this
    const key = keyOfName(keys, name)
    const merge = typeof name === 'string' ? 0 : (await kv.read(keys.ambiguous, { signal })).row?.modRevision ?? 0
    const known = await kv.get(key, { signal })
    const sequence = known === undefined ? undefined : decodeSequence(known)
    return sequence === undefined ? undefined : { name, sequence, merge }
  }

  /**
   * Locates an item, but never another one that has its sequence after a merge. An id is followed to its new sequence.
   *
   * @throws NoResultError if both groups may have had an item with the sequence
   */
  async #find ({ name, sequence, merge }: Target, signal: AbortSignal | undefined): Promise<Located | undefined> {
    const found = await this.#locate(sequence, signal)
    if (typeof name === 'string') {
      if (found !== undefined && idText(storedItem(found).id) === name) return found
      const now = await this.resolve(name, signal)
      return now === undefined || now.sequence === sequence ? undefined : await this.#locate(now.sequence, signal)
    }
    // Read last, because this node may move to the other group between two reads.
    await this.#checkUnambiguous({ sequence, merge }, 'find it in the lists of the queue', signal)
    return found
  }

  /**
   * Returns the sequence of an item that is to be changed.
   *
   * @throws NoResultError if both groups may have had an item with the sequence
   */
  async toChange (given: number, { listed, signal }: ChangeItemOptions): Promise<number> {
    const sequence = checkSequence(given)
    if (checkBoolean(listed, false, 'listed')) return sequence
    await this.#checkUnambiguous({ sequence, merge: 0 }, 'find it in the lists of the queue, and confirm its sequence with listed ' +
      '(--listed; over HTTP listed=true, or for POST in the body)', signal)
    return sequence
  }

  async #checkUnambiguous ({ sequence, merge }: Omit<Target, 'name'>, advice: string, signal: AbortSignal | undefined): Promise<void> {
    const { row } = await this.context.kv.read(this.keys.ambiguous, { signal })
    if (row === undefined || row.modRevision === merge || sequence >= (decodeSequence(row.value) ?? 0)) return
    throw new NoResultError(`Sequence ${sequence} of queue ${this.queue} is ambiguous, because two groups have merged and each has ` +
      `numbered its own items: name the item by its id, or ${advice}`, 'ambiguous')
  }

  /**
   * The reads are not one step, so they can miss an item that moves meanwhile. Every move writes the counters. An item is certainly missing
   * if they have not changed since the first read, or if the changes up to theirs do not concern it.
   */
  async #locate (sequence: number, signal: AbortSignal | undefined): Promise<Located | undefined> {
    const { context: { kv }, keys } = this
    const rowKeys = STATES.map(state => state === 'done' ? keys.finished(sequence) : keys.item(state, sequence))
    for (let before: number | undefined; ;) {
      const reads = await Promise.all(STATES.map(async (state, i) => ({ state, ...await kv.read(rowKeys[i], { signal }) })))
      const found = reads.flatMap(({ state, row, revision }) =>
        row === undefined ? [] : { state, row, revision: Math.max(revision, row.modRevision) })
      if (found.length > 0) return found.reduce((a, b) => b.row.modRevision > a.row.modRevision ? b : a)
      const changed = (await kv.read(keys.counters, { signal })).row?.modRevision ?? 0
      const first = Math.min(...reads.map(({ revision }) => revision))
      if (changed === before || changed <= first || await this.#areUntouched(rowKeys, first, changed, signal)) return undefined
      before = changed
    }
  }

  /** Returns true if none of these rows has changed after the revision `after`, up to `last`, at which the queue has changed. */
  async #areUntouched (rowKeys: readonly Uint8Array[], after: number, last: number, signal: AbortSignal | undefined): Promise<boolean> {
    using linked = new LinkedSignal([signal, this.context.signal])
    let isTouched = false
    const isComplete = await watchUntil(this.context, { prefix: this.keys.prefix }, after, linked.signal, batch => {
      isTouched = batch.some(({ key }) => rowKeys.some(rowKey => equalBytes(key, rowKey)))
      return isTouched || batch.some(({ revision }) => revision >= last)
    })
    return isComplete && !isTouched
  }

  /** Returns whether an item has not moved. Otherwise the details that were read meanwhile may belong to its next state. */
  async #isCurrent ({ row }: Located, signal: AbortSignal | undefined): Promise<boolean> {
    return (await this.context.kv.read(row.key, { signal })).row?.modRevision === row.modRevision
  }

  async #toStatus ({ state, row }: Located, signal: AbortSignal | undefined): Promise<QueueItemStatus> {
    if (state === 'done') return await readFinished(this.context, this.keys, row, signal)
    return (await withDetails(this.context, this.keys, state, [row], signal))[0]
  }
}

const storedItem = ({ state, row }: Located): StoredItem => decodeItem(state === 'done' ? decodeFinished(row.value).item : row.value)

function isSameItem (...both: [Located, Located]): boolean {
  const [a, b] = both.map(storedItem)
  return equalBytes(a.value, b.value) && equalBytes(a.id ?? NO_ID, b.id ?? NO_ID)
}
