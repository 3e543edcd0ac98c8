import { byteString } from '../../../base/bytes.js'
import { readU32, writeU64 } from '../../../base/codec.js'
import { SortedLocations } from './sorted-locations.js'

/** The keys of a group begin with its name and a zero byte. */
const SEPARATOR = '\0'
const LOG_RECORD = 'log/'
const NUMBER_LENGTH = 8

/** The locations of a group's keys: records of the log by their first index, and a few others by name. */
interface Group { readonly logRecords: SortedLocations, readonly others: Map<string, number> }
interface Split { readonly group: string, readonly name: string, readonly logRecord: number | undefined }

/** Collects the locations of keys while the journal is read at the start. Cleaning has moved log records, so they come in any order. */
export class ReplayedKeys {
  readonly groups = new Map<string, { readonly logRecords: Map<number, number>, readonly others: Map<string, number> }>()

  /** `location`: undefined if the key was deleted. */
  note (key: Uint8Array, location: number | undefined): void {
    const { group, name, logRecord } = split(key)
    let locations = this.groups.get(group)
    if (locations === undefined) this.groups.set(group, locations = { logRecords: new Map(), others: new Map() })
    const map: Map<string | number, number> = logRecord === undefined ? locations.others : locations.logRecords
    if (location === undefined) map.delete(logRecord ?? name)
    else map.set(logRecord ?? name, location)
  }

  * locations (): Generator<number> {
    for (const { logRecords, others } of this.groups.values()) {
      yield * logRecords.values()
      yield * others.values()
    }
  }
}

/** Finds the location of each key, by group, so that the keys of one group are listed without a look at those of thousands of others. */
export class KeyIndex {
  readonly #groups = new Map<string, Group>()

  constructor (replayed = new ReplayedKeys()) {
    for (const [group, { logRecords, others }] of replayed.groups) {
      if (logRecords.size + others.size > 0) this.#groups.set(group, { logRecords: new SortedLocations(logRecords), others })
    }
  }

  get (key: Uint8Array): number | undefined {
    const { group, name, logRecord } = split(key)
    const locations = this.#groups.get(group)
    return logRecord === undefined ? locations?.others.get(name) : locations?.logRecords.get(logRecord)
  }

  /** Returns the location that the key had before. */
  set (key: Uint8Array, location: number): number | undefined {
    const { group, name, logRecord } = split(key)
    const { logRecords, others } = this.#groupOf(group)
    if (logRecord !== undefined) return logRecords.set(logRecord, location)
    const before = others.get(name)
    others.set(name, location)
    return before
  }

  /** Returns the location that the key had. */
  delete (key: Uint8Array): number | undefined {
    const { group, name, logRecord } = split(key)
    const locations = this.#groups.get(group)
    if (locations === undefined) return undefined
    const before = logRecord === undefined ? locations.others.get(name) : locations.logRecords.delete(logRecord)
    if (logRecord === undefined) locations.others.delete(name)
    if (locations.logRecords.size + locations.others.size === 0) this.#groups.delete(group)
    return before
  }

  /** Returns the keys from `gte` (inclusive) to `lt` (exclusive) in order, and at most `limit`. */
  range (gte: Uint8Array, lt: Uint8Array, limit: number): Uint8Array[] {
    const [from, to] = [byteString(gte), byteString(lt)]
    const found: string[] = []
    const own = from.slice(0, from.indexOf(SEPARATOR) + 1)
    // A range within the keys of one group is by far the most frequent.
    const groups = own !== '' && to <= `${own.slice(0, -1)}\u0001` ? [own] : [...this.#groups.keys()].filter(group => group < to).sort()
    for (const group of groups) {
      if (found.length >= limit) break
      const locations = this.#groups.get(group)
      if (locations === undefined) continue
      const first = from.startsWith(group) ? firstLogRecord(from.slice(group.length)) : 0
      const keys = [...locations.logRecords.keysFrom(first, limit).map(logRecordName), ...locations.others.keys()].map(name => group + name)
      found.push(...keys.filter(key => key >= from && key < to).sort())
    }
    return found.slice(0, limit).map(key => new Uint8Array(Buffer.from(key, 'latin1')))
  }

  #groupOf (name: string): Group {
    let group = this.#groups.get(name)
    if (group === undefined) this.#groups.set(name, group = { logRecords: new SortedLocations(), others: new Map() })
    return group
  }
}

/** Works on the bytes, because V8 takes several times as long to look up a part of a string in a Map. */
function split (key: Uint8Array): Split {
  const end = key.indexOf(0) + 1
  const group = byteString(key, 0, end)
  const logRecord = logRecordAt(key, end)
  return { group, name: logRecord === undefined ? byteString(key, end) : '', logRecord }
}

/** Returns the first index of a log record, if the key has the name of one from `at` on. */
function logRecordAt (key: Uint8Array, at: number): number | undefined {
  if (key.length !== at + LOG_RECORD.length + NUMBER_LENGTH) return undefined
  for (let i = 0; i < LOG_RECORD.length; i++) if (key[at + i] !== LOG_RECORD.charCodeAt(i)) return undefined
  const logRecord = readU32(key, key.length - NUMBER_LENGTH) * 2 ** 32 + readU32(key, key.length - 4)
  return Number.isSafeInteger(logRecord) ? logRecord : undefined
}

/** Returns the lowest first index of a log record whose name is not before `name`. */
function firstLogRecord (name: string): number {
  if (name <= LOG_RECORD) return 0
  if (!name.startsWith(LOG_RECORD)) return Infinity
  const rest = name.slice(LOG_RECORD.length)
  return numberAt(rest.padEnd(NUMBER_LENGTH, '\0'), 0) + (rest.length > NUMBER_LENGTH ? 1 : 0)
}

/** Returns the number that 8 bytes of the text encode, or Infinity if it is too large for an index. */
function numberAt (text: string, at: number): number {
  let number = 0
  for (let i = at; i < at + NUMBER_LENGTH; i++) number = number * 256 + text.charCodeAt(i)
  return Number.isSafeInteger(number) ? number : Infinity
}

function logRecordName (first: number): string {
  const bytes = new Uint8Array(NUMBER_LENGTH)
  writeU64(bytes, 0, first)
  return LOG_RECORD + byteString(bytes)
}
