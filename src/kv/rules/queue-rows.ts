import { allocateShared, concat, equalBytes, hasPrefix, utf8Bytes } from '../../base/bytes.js'
import { Reader, readExactly, readU32, u64, Writer, writeU32, writeU64 } from '../../base/codec.js'
import { QUEUE_SETTINGS } from '../commands/queue-options.js'
import type { CommandContext, View } from '../commands/kv-types.js'
import type { ItemTable } from '../commands/queue-codec.js'

/**
 * The rows of a queue, under `\0queue/<name>/\0`. A name has no zero byte, so the second one separates the rows of `a` from those of `a/b`.
 *
 *   c             counters
 *   s             settings; if missing, the defaults apply
 *   r<sequence>   an item that is ready
 *   t<sequence>   an item that is taken, attached to the lease of its taker
 *   d<sequence>   a dead item
 *   i<id>         the sequence of the item that was pushed with this id
 *   o<place>      an id, in the order in which ids are forgotten (see queue-ids.ts)
 *
 * Only commands of set 4 create these (see queue-extras.ts):
 *
 *   l                      limits; if missing, there are none
 *   x                      extras: further counters
 *   w<sequence>            an item that is delayed
 *   m<sequence>            the notes of an item: priority, due time and failures
 *   p<priority><sequence>  an empty row for each ready item with a priority above 0, or below the head
 *
 * Only a take with a claim creates this one (see queue-holder.ts):
 *
 *   h<lease>   the holder of the items that are taken under this lease
 *
 * Only a queue that keeps finished items or has a progress has these, and its extras say so (see queue-finished.ts):
 *
 *   k             the setting `keep`; if missing, no items are kept
 *   g             counters of finished items and of progress
 *   f<sequence>   a finished item with its result
 *   e<position>   the sequence of a finished item, so that items can be pruned in the order of their ends
 *   y<sequence>   the progress of a taken item
 *
 * Only a push with a key or a pending id creates these (see queue-links.ts):
 *
 *   n<sequence>    the link of an item: its key, its pending id, and its neighbours with that key
 *   z<key>         the sequence of the last item with this key
 *   u<pending id>  the sequence of the item that has this pending id
 *   q              the numbers of links and of blocked items
 *   P<sequence>    an empty row for an item with a key whose take has freed its pending id (from set 16 on)
 *   H              the number of dead letters that hold their keys (from set 16 on)
 *
 * Only a group with set 10 has these (see queue-timeline.ts):
 *
 *   j<sequence>   the timeline of an item that was delayed, blocked or returned
 *   v<sequence>   the timeline of a finished item
 *
 * In such a group, the `modTime` of a taken item is that of its ready row, and the `modTime` of the counters is that of the last take.
 *
 * Only the settings `maxExpiries` and `keepDead` create these (see queue-dead.ts):
 *
 *   b                       the two settings
 *   B                       the state of the pruning of dead letters
 *   D<revision><sequence>   an empty row for each dead letter, so that they can be pruned in the order of their deaths
 *   E<sequence>             the number of an item's expiries that are no attempts
 *
 * Only a merge creates this one:
 *
 *   a   the next sequence of the other group's queue. A lower sequence may have named an item in either group
 *
 * Programs can also write these rows directly. A row that cannot be read counts as missing, on all members alike. An exception would stop
 * the group.
 */
export interface QueueKeys {
  readonly prefix: Uint8Array
  readonly counters: Uint8Array
  readonly settings: Uint8Array
  readonly limits: Uint8Array
  readonly extras: Uint8Array
  readonly notes: (sequence: number) => Uint8Array
  readonly timeline: (sequence: number) => Uint8Array
  readonly finishedTimeline: (sequence: number) => Uint8Array
  readonly holder: (lease: number) => Uint8Array
  readonly keep: Uint8Array
  readonly finishedCounters: Uint8Array
  readonly finished: (sequence: number) => Uint8Array
  readonly position: (position: number) => Uint8Array
  readonly progress: (sequence: number) => Uint8Array
  readonly priority: (priority: number, sequence: number) => Uint8Array
  /** Returns the prefix of the keys of a table's items. */
  readonly items: (table: ItemTable) => Uint8Array
  readonly item: (table: ItemTable, sequence: number) => Uint8Array
  readonly id: (id: Uint8Array) => Uint8Array
  readonly order: (sequence: number) => Uint8Array
  readonly link: (sequence: number) => Uint8Array
  readonly last: (key: Uint8Array) => Uint8Array
  readonly pending: (pendingId: Uint8Array) => Uint8Array
  readonly linkCounts: Uint8Array
  readonly wasPending: (sequence: number) => Uint8Array
  readonly heldKeys: Uint8Array
  readonly ambiguous: Uint8Array
  readonly deadRules: Uint8Array
  readonly deadPruning: Uint8Array
  readonly death: (revision: number, sequence: number) => Uint8Array
  readonly expiries: (sequence: number) => Uint8Array
}

/** Reads and writes the rows of one queue during a command. */
export interface QueueAccess {
  readonly view: View, readonly keys: QueueKeys, readonly context: CommandContext
  write: (key: Uint8Array, value: Uint8Array) => void
}

export interface QueueCounters {
  /** Sequence of the next push. */
  readonly next: number
  /**
   * No item with a lower sequence is ready, except those in the index of a priority. A scan from the very start would have to skip every
   * item that was ever taken and is still in LevelDB's files.
   */
  readonly head: number
  readonly ready: number
  readonly taken: number
  readonly dead: number
  /** Number of ids that are kept to detect duplicates. */
  readonly ids: number
  /** No id with a lower place can be forgotten now. */
  readonly firstId: number
}

/** Which finished items or dead letters a queue keeps. An item is pruned as soon as either limit says so. */
export interface KeepSetting<Age = number> {
  /** Maximum number of items. Those that ended first are pruned first. Default and at most 1,000,000. */
  readonly count?: number | undefined
  /** Time in ms for which an item is kept after its end. It may stay a thirty-second longer, or a second. Default: without limit. */
  readonly age?: Age | undefined
}

export interface QueueSettings {
  /** How often an item may be taken before it is dead. 0: without limit. */
  readonly maxAttempts: number
  /** Maximum number of items: ready, delayed, taken and dead together. */
  readonly maxLength: number
  /** Number of ids of done items to keep, to detect duplicates. The id of an item in the queue always counts. */
  readonly dedupe: number
  /** Which finished items are kept with their results. Default: none. */
  readonly keep?: KeepSetting | undefined
  /**
   * Counts expiries apart from failures. A take whose consumer died, hung or was cut off then does not count towards `maxAttempts`, and an
   * item is dead after this many of them. Default: none, so each take counts.
   */
  readonly maxExpiries?: number | undefined
  /** Which dead letters are kept. The others are deleted with their values. Default: all are kept. */
  readonly keepDead?: KeepSetting | undefined
}

/** An item as its row has it. `attempts`: how often it was taken. */
export interface StoredItem { readonly attempts: number, readonly id?: Uint8Array, readonly value: Uint8Array }

/** Constants of the machine. They must be the same on all members, or their states would differ. */
export const MAX_QUEUE_NAME = 255
export const MAX_QUEUE_ID = 255
/** Maximum number of items that one command takes, acks, releases, redrives or discards. */
export const MAX_QUEUE_ITEMS = 100
/** A take or redrive ends when its values exceed this size. */
export const MAX_TAKE_BYTES = 1024 * 1024
/** Maximum number of items that one command purges, and of ids that it deletes. */
export const MAX_PURGED_ITEMS = 1_000

/** Prefix of the rows of all queues. */
export const QUEUE_ROWS = new TextEncoder().encode('\0queue/')
const NOTHING = new Uint8Array(0)
const SLASH = 0x2f
const NO_KEY = new Uint8Array(0)
const tags = {
  keep: 0x6b, finishedCounters: 0x67, finished: 0x66, position: 0x65, progress: 0x79,
  link: 0x6e, last: 0x7a, pending: 0x75, linkCounts: 0x71, wasPending: 0x50, heldKeys: 0x48, ambiguous: 0x61,
  deadRules: 0x62, deadPruning: 0x42, death: 0x44, expiries: 0x45,
  counters: 0x63, settings: 0x73, ready: 0x72, taken: 0x74, dead: 0x64, id: 0x69, order: 0x6f, limits: 0x6c, extras: 0x78, delayed: 0x77,
  notes: 0x6d, priority: 0x70, holder: 0x68, timeline: 0x6a, finishedTimeline: 0x76
} as const

/** The keys of recently used queues, by name. Making them is a large part of a push. */
const recent = new Map<string, QueueKeys>()
const MAX_RECENT = 64

/** Returns the keys of the queue with this name. */
export function queueKeys (name: string): QueueKeys {
  if (!recent.has(name)) {
    if (recent.size === MAX_RECENT) recent.clear()
    recent.set(name, keysUnder(concat(QUEUE_ROWS, utf8Bytes(name), Uint8Array.of(SLASH, 0))))
  }
  return recent.get(name) as QueueKeys
}

/**
 * Returns keys under which the limits and the extras are never found, because no row has an empty key. The other rows of set 4 are read
 * only if the extras count them.
 */
export function withoutRowsOfSet4 (keys: QueueKeys): QueueKeys { return { ...keys, limits: NO_KEY, extras: NO_KEY } }

/** Returns the keys of the queue that a row belongs to, or undefined if it belongs to none. */
export function queueOfRow (key: Uint8Array): QueueKeys | undefined {
  const length = queuePrefixLength(key)
  return length === undefined ? undefined : keysUnder(key.slice(0, length))
}

/** Returns the length of the prefix of the queue that a row belongs to, or undefined if it belongs to none. */
export function queuePrefixLength (key: Uint8Array): number | undefined {
  const zero = key.indexOf(0, QUEUE_ROWS.length)
  return zero >= QUEUE_ROWS.length + 2 && key[zero - 1] === SLASH && hasPrefix(key, QUEUE_ROWS) ? zero + 1 : undefined
}

/** Returns whether a key is that of the timeline of an item, finished or not. */
export function isTimelineKey (key: Uint8Array): boolean {
  const tagAt = key.length - 9
  return (key[tagAt] === tags.timeline || key[tagAt] === tags.finishedTimeline) && queuePrefixLength(key) === tagAt
}

export function queueName ({ prefix }: QueueKeys): string { return Buffer.from(prefix.subarray(QUEUE_ROWS.length, -2)).toString() }

/** Returns the queue and sequence that the key of a taken item belongs to, or undefined for any other key. */
export function takenItem (key: Uint8Array): { keys: QueueKeys, sequence: number } | undefined {
  const keys = queueOfRow(key)
  if (keys === undefined) return undefined
  const sequence = sequenceOf(key)
  return sequence !== undefined && equalBytes(key, keys.item('taken', sequence)) ? { keys, sequence } : undefined
}

/** Returns the sequence at the end of an item's key. */
export function sequenceOf (key: Uint8Array): number | undefined { return decodeSequence(key.subarray(-8)) }

function keysUnder (prefix: Uint8Array): QueueKeys {
  const under = (tag: number, rest: Uint8Array): Uint8Array => concat(prefix, Uint8Array.of(tag), rest)
  // A command often reads a row and then changes it. A view finds the same array faster than an equal one.
  let last = { tag: 0, sequence: 0, key: prefix }
  const numbered = (tag: number, sequence: number): Uint8Array => {
    if (last.sequence === sequence && last.tag === tag) return last.key
    const key = new Uint8Array(prefix.length + 9)
    key.set(prefix)
    key[prefix.length] = tag
    writeU64(key, prefix.length + 1, sequence)
    last = { tag, sequence, key }
    return key
  }
  return {
    prefix,
    counters: under(tags.counters, NOTHING),
    settings: under(tags.settings, NOTHING),
    limits: under(tags.limits, NOTHING),
    extras: under(tags.extras, NOTHING),
    notes: sequence => numbered(tags.notes, sequence),
    timeline: sequence => numbered(tags.timeline, sequence),
    finishedTimeline: sequence => numbered(tags.finishedTimeline, sequence),
    holder: lease => numbered(tags.holder, lease),
    keep: under(tags.keep, NOTHING),
    finishedCounters: under(tags.finishedCounters, NOTHING),
    finished: sequence => numbered(tags.finished, sequence),
    position: position => numbered(tags.position, position),
    progress: sequence => numbered(tags.progress, sequence),
    priority: (priority, sequence) => under(tags.priority, concat(Uint8Array.of(priority), u64(sequence))),
    items: table => under(tags[table], NOTHING),
    item: (table, sequence) => numbered(tags[table], sequence),
    link: sequence => numbered(tags.link, sequence),
    last: key => under(tags.last, key),
    pending: pendingId => under(tags.pending, pendingId),
    linkCounts: under(tags.linkCounts, NOTHING),
    wasPending: sequence => numbered(tags.wasPending, sequence),
    heldKeys: under(tags.heldKeys, NOTHING),
    ambiguous: under(tags.ambiguous, NOTHING),
    deadRules: under(tags.deadRules, NOTHING),
    deadPruning: under(tags.deadPruning, NOTHING),
    death: (revision, sequence) => under(tags.death, concat(u64(revision), u64(sequence))),
    expiries: sequence => numbered(tags.expiries, sequence),
    id: id => under(tags.id, id),
    order: sequence => numbered(tags.order, sequence)
  }
}

/** Encodes the counters. The result may share its buffer; see {@link allocateShared}. */
export function encodeCounters ({ next, head, ready, taken, dead, ids, firstId }: QueueCounters): Uint8Array {
  const counts = [next, head, ready, taken, dead, ids, firstId]
  const out = allocateShared(8 * counts.length)
  for (let i = 0; i < counts.length; i++) writeU64(out, 8 * i, counts[i])
  return out
}

/**
 * No real counter reaches this. A program could write such a counter directly, and it would later overflow into a number that cannot be
 * encoded.
 */
export const MAX_COUNT = 2 ** 52

const NEW_COUNTERS: QueueCounters = { next: 1, head: 1, ready: 0, taken: 0, dead: 0, ids: 0, firstId: 1 }
const COUNTERS_BYTES = 7 * 8

export function decodeCounters (value: Uint8Array | undefined): QueueCounters {
  if (value?.length !== COUNTERS_BYTES) return NEW_COUNTERS
  const counts: number[] = []
  // Not with `readU64`, which throws if a number is too large.
  for (let at = 0; at < COUNTERS_BYTES; at += 8) counts.push(readU32(value, at) * 2 ** 32 + readU32(value, at + 4))
  const [next, head, ready, taken, dead, ids, firstId] = counts
  return Math.max(...counts) > MAX_COUNT ? NEW_COUNTERS : { next, head, ready, taken, dead, ids, firstId }
}

export function encodeSettings (settings: QueueSettings): Uint8Array {
  return QUEUE_SETTINGS.names.reduce((out, name) => out.u64(settings[name]), new Writer()).finish()
}

export function decodeSettings (value: Uint8Array | undefined): QueueSettings {
  return decodeExactly(value, input => QUEUE_SETTINGS.map(() => input.u64())) ?? QUEUE_SETTINGS.defaults
}

/**
 * Encodes an item: attempts, length of the id, id and value. An empty id means no id, because no item may have an empty one. The result
 * may share its buffer; see {@link allocateShared}.
 */
export function encodeItem ({ attempts, id = NOTHING, value }: StoredItem): Uint8Array {
  const out = allocateShared(8 + id.length + value.length)
  writeU32(out, 0, attempts)
  writeU32(out, 4, id.length)
  out.set(id, 8)
  out.set(value, 8 + id.length)
  return out
}

/** Decodes an item. A value that cannot be decoded becomes an item with that value. */
export function decodeItem (stored: Uint8Array): StoredItem {
  const idEnd = stored.length < 8 ? Infinity : 8 + readU32(stored, 4)
  if (idEnd > stored.length) return { attempts: 0, value: stored }
  const attempts = readU32(stored, 0)
  const value = stored.subarray(idEnd)
  return idEnd === 8 ? { attempts, value } : { attempts, id: stored.subarray(8, idEnd), value }
}

export function decodeSequence (value: Uint8Array): number | undefined {
  return decodeExactly(value, input => input.u64())
}

function decodeExactly<T> (source: Uint8Array | undefined, read: (input: Reader) => T): T | undefined {
  return source === undefined ? undefined : readExactly(new Reader(source), read)
}
