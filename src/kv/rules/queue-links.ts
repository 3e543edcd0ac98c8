import { equalBytes } from '../../base/bytes.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { u64 } from '../../base/codec.js'
import { decodeCount, encodeCount } from './queue-extras.js'
import { decodeLink, decodeLinkCounts, encodeLink, encodeLinkCounts, hasTies } from './queue-link-rows.js'
import { decodeSequence, sequenceOf } from './queue-rows.js'
import { deleteKey } from './write-row.js'
import type { QueueExtras } from './queue-extras.js'
import type { Link, LinkCounts, Ties } from './queue-link-rows.js'
import type { QueueAccess } from './queue-rows.js'

const NOTHING = new Uint8Array(0)

interface Rows extends QueueAccess {
  readonly extras: QueueExtras
  /** Returns whether any table has this item. */
  has: (sequence: number) => boolean
}

/**
 * The keys and the pending ids of a queue's items, while one command runs.
 *
 * The items of a key form a doubly linked list. Only its first item can be ready, taken or dead. The others are blocked, and wait among the
 * delayed items, which no take reads. No method walks along a list, so links that a program wrote directly cannot make one loop.
 */
export class QueueLinks {
  #counts: LinkCounts | undefined
  #isChanged = false
  #unblocked: number[] | undefined

  constructor (private readonly rows: Rows) {}

  /** Returns the sequence of the item that has this pending id and was not taken yet. */
  pending (pendingId: Uint8Array): number | undefined {
    const sequence = this.#sequenceAt(this.rows.keys.pending(pendingId))
    return sequence !== undefined && isSame(this.#link(sequence)?.pendingId, pendingId) ? sequence : undefined
  }

  keyOf (sequence: number): Uint8Array | undefined { return this.#link(sequence)?.key }

  /** Returns whether a link has no item, because a program has deleted the item's row directly. */
  isOrphan (sequence: number): boolean { return this.#link(sequence) !== undefined && !this.rows.has(sequence) }

  /** Returns the orphans among the first `limit` links below the sequence `to`. */
  orphans (to: number, limit: number): number[] {
    const { view, keys } = this.rows
    if (!this.#areUsed) return []
    const rows = view.rows({ from: keys.link(0), to: keys.link(to), limit, withoutValues: true })
    return [...new Set(rows.map(({ key }) => sequenceOf(key) ?? 0))].filter(sequence => this.isOrphan(sequence))
  }

  isBlocked (sequence: number): boolean { return (this.#link(sequence)?.before ?? 0) !== 0 }

  /** Links a new item. Returns whether it is blocked. */
  add (sequence: number, { key, pendingId }: Ties): boolean {
    if (pendingId !== undefined) this.rows.write(this.rows.keys.pending(pendingId), u64(sequence))
    return this.#append(sequence, { key, pendingId })
  }

  /** Puts a dead letter behind the other items of its key, unless it has kept its place. Returns whether it is blocked. */
  revive (sequence: number): boolean {
    const link = this.#link(sequence)
    return link !== undefined && !this.#holdsKey(sequence) && this.#append(sequence, link)
  }

  /** Frees the pending id of an item. */
  taken (sequence: number): void {
    const link = this.#link(sequence)
    if (link?.pendingId === undefined) return
    this.#freePendingId(sequence, link)
    this.#set(sequence, { ...link, pendingId: undefined })
    if (link.key !== undefined && this.#deadHoldKeys) this.rows.write(this.rows.keys.wasPending(sequence), NOTHING)
  }

  /**
   * Lets a dead letter hold its key. One that had a pending id leaves its list instead, because the next item does the same work. It keeps
   * the key for {@link revive}.
   */
  died (sequence: number): void {
    const link = this.#link(sequence)
    if (link === undefined) return
    if (this.#holdsKey(sequence) && this.rows.view.rowMetadata(this.rows.keys.wasPending(sequence)) === undefined) return this.#countHeld(1)
    this.#unlink(sequence, link)
    this.#set(sequence, { ...link, before: 0, after: 0 })
  }

  /** Call this when an item is no longer a dead letter, before its link changes. */
  leavesDead (sequence: number): void { if (this.#holdsKey(sequence)) this.#countHeld(-1) }

  deleted (sequence: number): void {
    const link = this.#link(sequence)
    if (link === undefined) return
    this.#unlink(sequence, link)
    this.#freePendingId(sequence, link)
    this.#set(sequence, undefined)
    if (this.#deadHoldKeys) deleteKey(this.rows.view, this.rows.keys.wasPending(sequence))
  }

  /** Returns the items that have become the first of their keys since the last call. Some may be deleted by now. */
  takeUnblocked (): number[] | undefined {
    const unblocked = this.#unblocked
    this.#unblocked = undefined
    return unblocked
  }

  save (): void {
    if (!this.#isChanged) return
    this.#isChanged = false
    const { rows } = this
    if (this.#loaded.links === 0) deleteKey(rows.view, rows.keys.linkCounts)
    else rows.write(rows.keys.linkCounts, encodeLinkCounts(this.#loaded))
  }

  get #loaded (): LinkCounts { return this.#counts ??= decodeLinkCounts(this.rows.view.row(this.rows.keys.linkCounts)?.value) }

  /** Links count as notes, so an ordinary queue reads nothing here. Before set 7, only a program can have written these rows. */
  get #areUsed (): boolean {
    return this.rows.extras.notes > 0 && hasSet(this.rows.context, NEEDED_SETS.keyedJobs) && this.#loaded.links > 0
  }

  get #deadHoldKeys (): boolean { return hasSet(this.rows.context, NEEDED_SETS.heldKeys) }

  /** Returns whether a dead letter is in the list of its key. One that has died before set 16 is not. */
  #holdsKey (sequence: number): boolean {
    const link = this.#deadHoldKeys ? this.#link(sequence) : undefined
    return link?.key !== undefined && (link.after !== 0 || this.#sequenceAt(this.rows.keys.last(link.key)) === sequence)
  }

  #countHeld (change: number): void {
    const { view, keys } = this.rows
    const count = decodeCount(view.row(keys.heldKeys)?.value) + change
    if (count > 0) this.rows.write(keys.heldKeys, encodeCount(count))
    else deleteKey(view, keys.heldKeys)
  }

  #link (sequence: number): Link | undefined {
    return sequence !== 0 && this.#areUsed ? decodeLink(this.rows.view.row(this.rows.keys.link(sequence))?.value) : undefined
  }

  /** Writes the link of an item, and keeps the counts in step. They never go below 0, which could not be encoded. */
  #set (sequence: number, wanted: Link | undefined): void {
    const { rows } = this
    const [old, link, counts] = [this.#link(sequence), wanted !== undefined && hasTies(wanted) ? wanted : undefined, this.#loaded]
    const change = (counted: (link: Link | undefined) => boolean): number => Number(counted(link)) - Number(counted(old))
    const added = change(one => one !== undefined)
    const blocked = change(one => one !== undefined && one.before !== 0)
    rows.extras.notes = Math.max(0, rows.extras.notes + added)
    counts.links = Math.max(0, counts.links + added)
    counts.blocked = Math.max(0, counts.blocked + blocked)
    this.#isChanged ||= added !== 0 || blocked !== 0
    if (link === undefined) deleteKey(rows.view, rows.keys.link(sequence))
    else rows.write(rows.keys.link(sequence), encodeLink(link))
  }

  #append (sequence: number, { key, pendingId }: Ties): boolean {
    const last = key === undefined ? 0 : this.#sequenceAt(this.rows.keys.last(key)) ?? 0
    const before = last !== sequence && this.#update(last, key, { after: sequence }) ? last : 0
    if (key !== undefined) this.rows.write(this.rows.keys.last(key), u64(sequence))
    this.#set(sequence, { key, pendingId, before, after: 0 })
    return before !== 0
  }

  #unlink (sequence: number, { key, before: named, after }: Link): void {
    if (key === undefined) return
    // A program may have deleted the link before this one. The next item must not wait for that.
    const before = this.#update(named, key, { after }) ? named : 0
    if (this.#update(after, key, { before }) && before === 0) (this.#unblocked ??= []).push(after)
    const last = this.rows.keys.last(key)
    if (after !== 0 || this.#sequenceAt(last) !== sequence) return
    if (before === 0) deleteKey(this.rows.view, last)
    else this.rows.write(last, u64(before))
  }

  /** Changes the link of a neighbour. Returns false if no item with this sequence has the key. */
  #update (sequence: number, key: Uint8Array | undefined, change: Partial<Link>): boolean {
    const link = this.#link(sequence)
    if (link === undefined || !isSame(link.key, key)) return false
    this.#set(sequence, { ...link, ...change })
    return true
  }

  #freePendingId (sequence: number, { pendingId }: Link): void {
    if (pendingId !== undefined && this.pending(pendingId) === sequence) deleteKey(this.rows.view, this.rows.keys.pending(pendingId))
  }

  #sequenceAt (key: Uint8Array): number | undefined {
    const row = this.rows.view.row(key)
    return row === undefined ? undefined : decodeSequence(row.value)
  }
}

const isSame = (a: Uint8Array | undefined, b: Uint8Array | undefined): boolean => a !== undefined && b !== undefined && equalBytes(a, b)
