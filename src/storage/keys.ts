import { byteString, concat, prefixEnd, prefixRange } from '../base/bytes.js'
import { u32, u64 } from '../base/codec.js'
import type { ByteRange } from '../base/bytes.js'

/**
 * The keys in a node's database. libp2p's datastore uses the sublevel `!libp2p!`. raftmesh writes raw keys beside it:
 *
 *   n/…                        the node's own metadata, and which slot each namespace uses (see `Slots`)
 *   g<namespace>\0log/…        one group: packed log records, by first index
 *   g<namespace>\0stable/…     vote, identity, start of the log, and the group's small named values
 *   g<namespace>\0data/…       data of the state machine
 *   g<namespace>\0snap/…       snapshot manifests, chunks by snapshot id, and the checkpoint
 *   g<namespace>\0epochs       record that the keys of encryption at rest are derived from (see `Epoch`)
 *   g<namespace>\0stage/…      manifest of a snapshot that is being received
 *
 * Each membership of a node in a namespace has a slot of its own. The first is slot 0, with the keys above. Later slots have their number
 * before the namespace: `g1/raft/a\0log/…`. A namespace begins with a slash, so the two can't be confused.
 *
 * A namespace has no zero byte, so `/raft/a` and `/raft/a/log` have no keys in common. Sublevels would cost several µs for each operation,
 * so the keys are raw.
 */
const text = new TextEncoder()

/** Returns the key of a value that belongs to the node, not to a group. */
export const nodeKey = (name: string): Uint8Array => text.encode(`n/${name}`)

const SHARED_BYTES = 16 * 1024
let shared = new Uint8Array(0)
let used = 0

/**
 * Encodes a text into a part of a buffer that many keys share, and nothing else. A buffer of its own takes ten times the memory of such a
 * short text, and a node may have thousands of groups.
 */
function keptKey (key: string): Uint8Array {
  const most = 3 * key.length
  if (used + most > shared.length) {
    shared = new Uint8Array(Math.max(SHARED_BYTES, most))
    used = 0
  }
  const { written } = text.encodeInto(key, shared.subarray(used))
  used += written
  return shared.subarray(used - written, used)
}

function groupPrefix (namespace: string, slot: number): string {
  if (namespace.includes('\0')) throw new Error('a namespace has no zero byte')
  if (!namespace.startsWith('/')) throw new Error('a namespace begins with a slash')
  return `g${slot === 0 ? '' : slot}${namespace}\0`
}

/** The keys of all groups. */
export const GROUPS = prefixRange(text.encode('g'))
/** Records of the log, and what is written together with them. */
const LOG_KEYS = ['log/', 'stable/raft/hard-state', 'stable/raft/identity', 'stable/raft/log-start'].map(name => text.encode(name))

/** Returns whether a key belongs to the log of a group: a log record, the start of the log, the vote, or the group's identity. */
export function isOfLog (key: Uint8Array): boolean {
  const at = key.indexOf(0) + 1
  if (at > 0) for (const name of LOG_KEYS) if (hasAt(key, at, name)) return true
  return false
}

function hasAt (key: Uint8Array, at: number, name: Uint8Array): boolean {
  for (let i = 0; i < name.length; i++) if (key[at + i] !== name[i]) return false
  return true
}

/** The groups that some keys belong to. A key of no group is its own owner. So keys with different owners are different. */
export class KeyOwners {
  readonly #names = new Set<string>()
  /** The prefix of the last group, because a batch has many keys of one group in a row. */
  #last: Uint8Array | undefined

  add (key: Uint8Array): void {
    if (this.#last !== undefined && hasAt(key, 0, this.#last)) return
    const end = key.indexOf(0) + 1
    if (end > 0) this.#last = new Uint8Array(key.subarray(0, end))
    this.#names.add(byteString(end > 0 ? key.subarray(0, end) : key))
  }

  overlaps (other: KeyOwners): boolean { return [...this.#names].some(name => other.#names.has(name)) }
}

/** Returns whether a range may have keys of logs. */
export function mayHaveLog ({ gte, lt }: ByteRange): boolean {
  const at = gte.indexOf(0) + 1
  if (at === 0) return Buffer.compare(lt, GROUPS.gte) > 0 && Buffer.compare(gte, GROUPS.lt) < 0
  return LOG_KEYS.some(name => {
    const prefix = concat(gte.subarray(0, at), name)
    return Buffer.compare(lt, prefix) > 0 && Buffer.compare(gte, prefixEnd(prefix)) < 0
  })
}

/** Returns whether a range has only records of one log. */
export function isLogOnly ({ gte, lt }: ByteRange): boolean {
  const logRecords = concat(gte.subarray(0, gte.indexOf(0) + 1), LOG_KEYS[0])
  return Buffer.compare(gte, logRecords) >= 0 && Buffer.compare(lt, prefixEnd(logRecords)) <= 0
}

/** Returns the prefix of the keys that the state machine of a group may use. */
export const machinePrefix = (namespace: string, slot: number): Uint8Array => text.encode(`${groupPrefix(namespace, slot)}data/`)

/** Returns the prefix of the generations of the key-value machine. The number of a generation (4 bytes) and a letter follow it. */
export const generationsPrefix = (namespace: string, slot: number): Uint8Array => text.encode(`${groupPrefix(namespace, slot)}data/r`)

/** Returns the key of the record with the key-value machine's applied index. */
export const metaKey = (namespace: string, slot: number): Uint8Array => text.encode(`${groupPrefix(namespace, slot)}data/m`)

/** The letters of the parts of a generation. Up to format 6, each row was an entry of LevelDB, from `oldRows` to before `oldRowsEnd`. */
export const GENERATION_PARTS = {
  history: text.encode('h'), oldRows: text.encode('k'), oldRowsEnd: text.encode('o'), pages: text.encode('y'), record: text.encode('z')
} as const

/** The keys of one group, in one slot. Only the ones that each write needs are kept in memory. */
export class KeyLayout {
  readonly log: Uint8Array
  readonly hardState: Uint8Array
  readonly #prefix: string

  constructor (readonly namespace: string, readonly slot = 0) {
    this.#prefix = groupPrefix(namespace, slot)
    this.log = keptKey(this.#prefix + 'log/')
    this.hardState = keptKey(this.#prefix + 'stable/raft/hard-state')
  }

  get all (): ByteRange { return prefixRange(this.#key('')) }
  get snapshots (): Uint8Array { return this.#key('snap/') }
  get manifests (): Uint8Array { return this.#key('snap/manifest/') }
  get chunks (): Uint8Array { return this.#key('snap/chunk/') }
  get checkpoint (): Uint8Array { return this.#key('snap/checkpoint') }
  get identity (): Uint8Array { return this.#key('stable/raft/identity') }
  get logStart (): Uint8Array { return this.#key('stable/raft/log-start') }
  get destroying (): Uint8Array { return this.#key('stable/raft/destroying') }
  get staged (): Uint8Array { return this.#key('stage/manifest') }
  get epochs (): Uint8Array { return this.#key('epochs') }

  /**
   * All keys of the group, in two parts. Records in `bulk` are always written synced. `small` has a few small records, some of them written
   * unsynced.
   */
  // In the alphabet, data, epochs, log and snap come before stable, and stage comes after it.
  get bulk (): ByteRange { return { gte: this.all.gte, lt: this.#key('stable/') } }
  get small (): ByteRange { return { gte: this.#key('stable/'), lt: this.all.lt } }

  /** Returns whether a key is that of a page of rows. The vault does not seal these, because their segments have keys of their own. */
  get isPage (): (key: Uint8Array) => boolean {
    const prefix = generationsPrefix(this.namespace, this.slot)
    return key => hasAt(key, 0, prefix) && hasAt(key, prefix.length + 4, GENERATION_PARTS.pages)
  }

  logRecord (index: number): Uint8Array { return concat(this.log, u64(index)) }

  named (name: string): Uint8Array { return concat(this.#key('stable/named/'), text.encode(name)) }

  manifest (index: number, id: string): Uint8Array { return concat(this.manifests, u64(index), text.encode(id)) }

  chunksOf (id: string): Uint8Array { return concat(this.chunks, text.encode(`${id}/`)) }

  chunk (id: string, seq: number): Uint8Array { return concat(this.chunksOf(id), u32(seq)) }

  #key (section: string): Uint8Array { return text.encode(this.#prefix + section) }
}
