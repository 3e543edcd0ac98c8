import { crc32 } from 'node:zlib'
import { decodeBlock } from '../../../src/raft/block.js'
import { byteString } from '../../../src/base/bytes.js'
import { readU64 } from '../../../src/base/codec.js'
import { KeyLayout } from '../../../src/storage/index.js'
import { nodeKey } from '../../../src/storage/keys.js'
import { decodeCurrent } from '../../../src/storage/group/slots.js'
import { decodeHardState, decodeIdentity, decodeLogStart } from '../../../src/storage/group/records.js'
import type { Entry, HardState } from '../../../src/raft/types.js'
import type { GroupIdentity, StoreOp } from '../../../src/storage/index.js'

/** Length of format and checksum, which precede the block. */
const CHECKSUM_HEADER_BYTES = 5

const CURRENT_SLOT = byteString(nodeKey('slot'))

/** Returns the namespace of a key in a store. */
export function namespaceOf (key: Uint8Array): string | undefined {
  if (key[0] === 0x67) return Buffer.from(key.buffer, key.byteOffset, key.indexOf(0)).toString('latin1', key.indexOf(0x2f))
  const place = byteString(key)
  return place.startsWith(CURRENT_SLOT) ? place.slice(CURRENT_SLOT.length) : undefined
}

/** The keys and key prefixes of a group's records, as strings. */
export class GroupPlaces {
  readonly all: string
  readonly log: string
  readonly hardState: string
  readonly identity: string
  readonly logStart: string
  /** Manifests and chunks. */
  readonly snapshots: string
  readonly staged: string

  constructor (namespace: string, slot = 0) {
    const keys = new KeyLayout(namespace, slot)
    this.all = byteString(keys.all.gte)
    this.log = byteString(keys.log)
    this.hardState = byteString(keys.hardState)
    this.identity = byteString(keys.identity)
    this.logStart = byteString(keys.logStart)
    this.snapshots = byteString(keys.manifests).slice(0, -'manifest/'.length)
    this.staged = byteString(keys.staged)
  }
}

export interface Stored { readonly term: number, readonly sum: number, readonly entry: Entry }

/** The data of one group on a disk, decoded from the batches that were written: log, vote and identity. */
export class Image {
  identity: GroupIdentity | undefined
  hard: HardState | undefined
  /** Index of the last entry before the log. */
  start = 0
  lastIndex = 0
  readonly entries = new Map<number, Stored>()
  /** The membership changes in the log, in order. */
  readonly configurations = new Map<number, Entry>()
  private readonly logRecords = new Set<number>()
  private readonly currentSlot: string
  slot = 0
  places: GroupPlaces

  constructor (private readonly namespace: string) {
    this.currentSlot = `${CURRENT_SLOT}${namespace}`
    this.places = new GroupPlaces(namespace)
  }

  /** Applies a batch. Returns its new entries. */
  apply (ops: readonly StoreOp[]): Entry[] {
    const fresh: Entry[] = []
    let started = false
    for (const op of ops) {
      const key = byteString(op.key)
      if (key === this.currentSlot) this.use(op.type === 'put' ? decodeCurrent(op.key, op.value).slot : 0)
      if (!key.startsWith(this.places.all)) continue
      if (key.startsWith(this.places.log)) {
        const first = readU64(op.key, this.places.log.length)
        if (op.type === 'put') fresh.push(...this.put(first, op.value))
        else this.logRecords.delete(first)
      } else if (key === this.places.hardState) this.hard = op.type === 'put' ? decodeHardState(op.key, op.value).hardState : undefined
      else if (key === this.places.logStart && op.type === 'put') {
        started = true
        this.begin(decodeLogStart(op.key, op.value).index)
      } else if (key === this.places.identity) {
        this.identity = op.type === 'put' ? decodeIdentity(op.key, op.value) : undefined
        if (op.type === 'del') this.clear()
      }
    }
    // A snapshot replaces the whole log. A compaction keeps at least the last log record.
    if (started && this.logRecords.size === 0) {
      this.entries.clear()
      this.configurations.clear()
      this.lastIndex = this.start
    }
    return fresh
  }

  /** Loads the image from all rows of a store, in order. */
  load (all: ReadonlyArray<[Uint8Array, Uint8Array]>): void {
    const current = all.find(([key]) => byteString(key) === this.currentSlot)
    this.use(current === undefined ? 0 : decodeCurrent(...current).slot)
    const rows = all.filter(([key]) => byteString(key).startsWith(this.places.all))
    const start = rows.find(([key]) => byteString(key) === this.places.logStart)
    const from = start === undefined ? 1 : decodeLogStart(...start).firstRecord
    const isLeftOver = (key: Uint8Array): boolean => byteString(key).startsWith(this.places.log) && readU64(key, this.places.log.length) < from
    this.apply(rows.filter(([key]) => !isLeftOver(key)).map(([key, value]) => ({ type: 'put', key, value })))
    this.begin(start === undefined ? 0 : decodeLogStart(...start).index)
    if (this.logRecords.size === 0) this.lastIndex = this.start
  }

  /** Switches to another slot, which has no known data yet. */
  private use (slot: number): void {
    this.slot = slot
    this.places = new GroupPlaces(this.namespace, slot)
    this.clear()
    this.identity = undefined
    this.hard = undefined
  }

  private put (first: number, value: Uint8Array): Entry[] {
    for (let index = first; index <= this.lastIndex; index++) this.entries.delete(index)
    for (const index of this.configurations.keys()) if (index >= first) this.configurations.delete(index)
    for (const logRecord of this.logRecords) if (logRecord >= first) this.logRecords.delete(logRecord)
    this.logRecords.add(first)
    const entries = decodeBlock(value.slice(CHECKSUM_HEADER_BYTES))
    for (const entry of entries) {
      this.entries.set(entry.index, { term: entry.term, sum: crc32(entry.data, entry.kind.length), entry })
      if (entry.kind === 'config') this.configurations.set(entry.index, entry)
    }
    this.lastIndex = first + entries.length - 1
    return entries
  }

  private begin (index: number): void {
    // By the keys and not by counting: the log of a restored group begins at a very high index.
    for (const held of [this.entries, this.configurations]) for (const at of held.keys()) if (at <= index) held.delete(at)
    this.start = index
    this.lastIndex = Math.max(this.lastIndex, index)
  }

  private clear (): void {
    this.entries.clear()
    this.configurations.clear()
    this.logRecords.clear()
    this.start = 0
    this.lastIndex = 0
  }
}
