import { keyAfter } from '../../../base/bytes.js'
import { equalBytes, u64 } from '../../../storage/index.js'
import { MAX_LEASE_TTL, MIN_LEASE_TTL } from '../commands/kv-types.js'
import { attachedKey, deleteLease, grant, leaseAt } from './leases.js'
import {
  decodeCounters, decodeItem, decodeSequence, decodeSettings, encodeCounters, encodeItem, encodeSettings, MAX_QUEUE_ATTEMPTS,
  MAX_QUEUE_DEDUPE, MAX_QUEUE_ID, MAX_QUEUE_ITEMS, MAX_QUEUE_NAME, MAX_TAKE_BYTES, queueKeys, sequenceOf, takenItem
} from './queue-rows.js'
import { deleteKey, putKey } from './write-row.js'
import type { CommandContext, KvResult, KvRow, QueueCommand, QueueItem, View } from '../commands/kv-types.js'
import type { ItemTable, QueueCounters, QueueKeys, QueueSettings, StoredItem } from './queue-rows.js'

/** Maximum number of ids that one push forgets. A push adds one id, so more are forgotten only after the limit was lowered. */
const MAX_FORGOTTEN_IDS = 100
/** Rows to read at once. Not more, because values may be large. */
const TAKE_PAGE = 10

interface Taken { readonly sequence: number, readonly row: KvRow }

/**
 * Runs a command of a queue.
 *
 * Items wait in the order of their pushes. A consumer takes an item under a lease. It acks the item when the work is done, or releases it.
 * If it does neither before the lease ends, the item returns to its place. So every item is processed at least once, and never held by two
 * consumers. A command changes at most {@link MAX_QUEUE_ITEMS} items, each of them a few rows.
 */
export function runQueueCommand (view: View, command: QueueCommand, context: CommandContext): KvResult {
  if (!isWellFormed(command)) return { ok: false, reason: 'malformed' }
  const queue = new Queue(view, queueKeys(command.queue), context)
  switch (command.type) {
    case 'queue-push': return queue.push(command.id, command.value)
    case 'queue-take': return queue.take(command.limit, command.visibility)
    case 'queue-ack': return queue.settle(command.lease, command.items, 'done')
    case 'queue-release': return queue.settle(command.lease, command.items, command.untried === true ? 'not tried' : 'not done')
    case 'queue-redrive': return queue.redrive(command.limit)
    case 'queue-discard': return queue.discard(command.items)
    case 'queue-configure': return queue.configure(command)
  }
}

/**
 * Returns a taken item to its queue when its lease has ended. Returns false if the row is not a taken item, and must be deleted with its
 * lease.
 */
export function queueLeaseEnded (view: View, row: KvRow, context: CommandContext): boolean {
  const taken = takenItem(row.key)
  if (taken === undefined) return false
  new Queue(view, taken.keys, context).leaseEnded(row, taken.sequence)
  return true
}

/** Checks a command. The queue recipe checks it too, but commands also come from other nodes. */
function isWellFormed (command: QueueCommand): boolean {
  if (command.queue === '' || command.queue.includes('\0') || new TextEncoder().encode(command.queue).length > MAX_QUEUE_NAME) return false
  switch (command.type) {
    case 'queue-push': return command.id === undefined || within(command.id.length, 1, MAX_QUEUE_ID)
    case 'queue-take': return within(command.limit, 1, MAX_QUEUE_ITEMS) && within(command.visibility, MIN_LEASE_TTL, MAX_LEASE_TTL)
    case 'queue-ack':
    case 'queue-release': return command.items.length <= MAX_QUEUE_ITEMS
    case 'queue-discard': return within(command.items.length, 1, MAX_QUEUE_ITEMS)
    case 'queue-redrive': return within(command.limit, 1, MAX_QUEUE_ITEMS)
    case 'queue-configure': {
      const { maxAttempts = 0, maxLength = 1, dedupe = 0 } = command
      return within(maxAttempts, 0, MAX_QUEUE_ATTEMPTS) && maxLength >= 1 && within(dedupe, 0, MAX_QUEUE_DEDUPE)
    }
  }
}

const within = (value: number, min: number, max: number): boolean => value >= min && value <= max

/** A queue, while one command runs. Each method checks first and changes afterwards, so a refused command has changed nothing. */
class Queue {
  readonly #counters: { -readonly [K in keyof QueueCounters]: QueueCounters[K] }
  readonly #settings: QueueSettings

  constructor (readonly view: View, readonly keys: QueueKeys, readonly context: CommandContext) {
    this.#counters = { ...decodeCounters(view.row(keys.counters)?.value) }
    this.#settings = decodeSettings(view.row(keys.settings)?.value)
  }

  push (id: Uint8Array | undefined, value: Uint8Array): KvResult {
    const { revision } = this.context
    // With `dedupe` 0, ids from before that setting don't count, even if they are not all forgotten yet.
    const known = id === undefined || this.#settings.dedupe === 0 ? undefined : this.#sequenceOfId(id)
    if (known !== undefined) {
      if (this.#forgetOldIds()) this.#save()
      return { ok: true, type: 'pushed', revision, sequence: known, fresh: false }
    }
    const { ready, taken, dead } = this.#counters
    if (ready + taken + dead >= this.#settings.maxLength) return { ok: false, reason: 'queue-full' }
    const sequence = this.#counters.next++
    this.#put('ready', sequence, { attempts: 0, id, value })
    if (id !== undefined && this.#settings.dedupe > 0) this.#rememberId(id, sequence)
    this.#forgetOldIds()
    this.#save()
    return { ok: true, type: 'pushed', revision, sequence, fresh: true }
  }

  take (limit: number, visibility: number): KvResult {
    const { revision } = this.context
    const found = this.#counters.ready === 0 ? [] : this.#firstItems('ready', this.#counters.head, this.#counters.next, limit)
    if (found.length === 0) return { ok: true, type: 'taken', revision, items: [] }
    const refused = grant(this.view, visibility, this.context)
    if (refused !== undefined) return { ok: false, reason: refused }
    const items = found.map(({ sequence, row }): QueueItem => {
      const { attempts, ...item } = decodeItem(row.value)
      this.#remove('ready', row)
      this.#put('taken', sequence, { ...item, attempts: attempts + 1 }, revision)
      return { sequence, attempts: attempts + 1, ...item }
    })
    this.#counters.head = items[items.length - 1].sequence + 1
    this.#save()
    return { ok: true, type: 'taken', revision, items }
  }

  /** Ends the lease's hold on its items: those in `items`, or all if it is empty. If the lease then holds nothing else, it ends, too. */
  settle (lease: number, items: readonly number[], why: 'done' | 'not done' | 'not tried'): KvResult {
    const taken = this.#takenBy(lease, items)
    if (taken.length === 0) return { ok: false, reason: 'not-held' }
    for (const { sequence, row } of taken) {
      this.#remove('taken', row)
      if (why === 'done') continue
      const item = decodeItem(row.value)
      this.#returnItem(sequence, why === 'not tried' ? { ...item, attempts: Math.max(0, item.attempts - 1) } : item)
    }
    if (leaseAt(this.view, lease)?.keys === 0) deleteLease(this.view, lease)
    this.#save()
    return this.#counted(taken.length)
  }

  /** Makes an item available again whose lease has ended. The caller deletes the lease. */
  leaseEnded (row: KvRow, sequence: number): void {
    this.#remove('taken', row)
    this.#returnItem(sequence, decodeItem(row.value))
    this.#save()
  }

  redrive (limit: number): KvResult {
    const dead = this.#firstItems('dead', 0, Number.MAX_SAFE_INTEGER, limit)
    for (const { sequence, row } of dead) {
      this.#remove('dead', row)
      this.#putReady(sequence, { ...decodeItem(row.value), attempts: 0 })
    }
    if (dead.length > 0) this.#save()
    return this.#counted(dead.length)
  }

  discard (items: readonly number[]): KvResult {
    const dead = [...new Set(items)].map(sequence => this.view.row(this.keys.item('dead', sequence))).filter(row => row !== undefined)
    for (const row of dead) this.#remove('dead', row)
    if (dead.length > 0) this.#save()
    return this.#counted(dead.length)
  }

  configure ({
    maxAttempts = this.#settings.maxAttempts, maxLength = this.#settings.maxLength, dedupe = this.#settings.dedupe
  }: Partial<QueueSettings>): KvResult {
    this.#write(this.keys.settings, encodeSettings({ maxAttempts, maxLength, dedupe }))
    return { ok: true, type: 'written', revision: this.context.revision }
  }

  /**
   * Returns the first items of a table, but not more than one command may rewrite: at most `limit` items and {@link MAX_TAKE_BYTES}, and at
   * least one.
   */
  #firstItems (table: ItemTable, from: number, to: number, limit: number): Taken[] {
    const found: Taken[] = []
    let bytes = 0
    for (let next = this.keys.item(table, from); ;) {
      const pageSize = Math.min(TAKE_PAGE, limit - found.length)
      const page = this.view.rows({ from: next, to: this.keys.item(table, to), limit: pageSize })
      for (const row of page) {
        const sequence = sequenceOf(row.key)
        // A program wrote this key directly: it is longer than an item's.
        if (sequence === undefined || !equalBytes(row.key, this.keys.item(table, sequence))) continue
        bytes += row.value.length
        if (found.length > 0 && bytes > MAX_TAKE_BYTES) return found
        found.push({ sequence, row })
      }
      if (found.length >= limit || page.length < pageSize) return found
      next = keyAfter(page[page.length - 1].key)
    }
  }

  #takenBy (lease: number, items: readonly number[]): Taken[] {
    const sequences = items.length > 0 ? [...new Set(items)] : this.#attached(lease)
    return sequences.flatMap(sequence => {
      const row = this.view.row(this.keys.item('taken', sequence))
      return row === undefined || row.lease !== lease || lease === 0 ? [] : [{ sequence, row }]
    })
  }

  /** Returns the sequences of this queue's items that the lease holds. A lease that a program granted itself may hold other keys, too. */
  #attached (lease: number): number[] {
    const from = attachedKey(lease, this.keys.item('taken', 0))
    const to = attachedKey(lease, this.keys.item('taken', Number.MAX_SAFE_INTEGER))
    const records = this.view.records('attached', { from, to, limit: MAX_QUEUE_ITEMS })
    return records.map(({ key }) => sequenceOf(key)).filter(sequence => sequence !== undefined)
  }

  #returnItem (sequence: number, item: StoredItem): void {
    const { maxAttempts } = this.#settings
    if (maxAttempts > 0 && item.attempts >= maxAttempts) this.#put('dead', sequence, item)
    else this.#putReady(sequence, item)
  }

  #putReady (sequence: number, item: StoredItem): void {
    this.#put('ready', sequence, item)
    this.#counters.head = Math.min(this.#counters.head, sequence)
  }

  #put (table: ItemTable, sequence: number, item: StoredItem, lease = 0): void {
    this.#write(this.keys.item(table, sequence), encodeItem(item), lease)
    this.#counters[table]++
  }

  #remove (table: ItemTable, row: KvRow): void {
    deleteKey(this.view, row.key)
    // Never below 0, which could not be encoded. Rows that a program wrote directly were not counted.
    this.#counters[table] = Math.max(0, this.#counters[table] - 1)
  }

  #sequenceOfId (id: Uint8Array): number | undefined {
    const row = this.view.row(this.keys.id(id))
    return row === undefined ? undefined : decodeSequence(row.value)
  }

  #rememberId (id: Uint8Array, sequence: number): void {
    this.#write(this.keys.id(id), u64(sequence))
    this.#write(this.keys.order(sequence), id)
    this.#counters.ids++
  }

  /** Forgets the oldest ids beyond the limit. Returns false if there were none. */
  #forgetOldIds (): boolean {
    const over = this.#counters.ids - this.#settings.dedupe
    if (over <= 0) return false
    const { firstId, next } = this.#counters
    const limit = Math.min(over, MAX_FORGOTTEN_IDS)
    for (const row of this.view.rows({ from: this.keys.order(firstId), to: this.keys.order(next), limit })) {
      deleteKey(this.view, this.keys.id(row.value))
      deleteKey(this.view, row.key)
      this.#counters.ids = Math.max(0, this.#counters.ids - 1)
      // A program may have written a longer key directly. Only the first bytes are in the range.
      this.#counters.firstId = (sequenceOf(row.key.subarray(0, this.keys.order(0).length)) ?? firstId) + 1
    }
    return true
  }

  #save (): void {
    this.#write(this.keys.counters, encodeCounters(this.#counters))
  }

  #write (key: Uint8Array, value: Uint8Array, lease = 0): void {
    // This is never refused: the only lease written here was granted by this command, and holds few keys.
    putKey(this.view, { key, value, lease }, this.context)
  }

  #counted (count: number): KvResult {
    return { ok: true, type: 'counted', revision: this.context.revision, count }
  }
}
