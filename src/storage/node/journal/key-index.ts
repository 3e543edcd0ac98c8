import { byteString } from '../../../base/bytes.js'
import { readU32, writeU64 } from '../../codec.js'
import { SortedPlaces } from './sorted-places.js'

/** The keys of a group begin with its name and a zero byte. */
const SEPARATOR = '\0'
const FRAME = 'log/'
const NUMBER_LENGTH = 8

/** The places of a group's keys: frames of the log by their first index, and a few others by name. */
interface Group { readonly frames: SortedPlaces, readonly others: Map<string, number> }
interface Split { readonly group: string, readonly name: string, readonly frame: number | undefined }

/** Collects the places of keys while the journal is read at the start. Cleaning has moved frames, so they come in any order. */
export class ReplayedKeys {
  readonly groups = new Map<string, { readonly frames: Map<number, number>, readonly others: Map<string, number> }>()

  /** `place`: undefined if the key was deleted. */
  note (key: Uint8Array, place: number | undefined): void {
    const { group, name, frame } = split(key)
    let places = this.groups.get(group)
    if (places === undefined) this.groups.set(group, places = { frames: new Map(), others: new Map() })
    const map: Map<string | number, number> = frame === undefined ? places.others : places.frames
    if (place === undefined) map.delete(frame ?? name)
    else map.set(frame ?? name, place)
  }

  * places (): Generator<number> {
    for (const { frames, others } of this.groups.values()) {
      yield * frames.values()
      yield * others.values()
    }
  }
}

/** Finds the place of each key, by group, so that the keys of one group are listed without a look at those of thousands of others. */
export class KeyIndex {
  readonly #groups = new Map<string, Group>()

  constructor (replayed = new ReplayedKeys()) {
    for (const [group, { frames, others }] of replayed.groups) {
      if (frames.size + others.size > 0) this.#groups.set(group, { frames: new SortedPlaces(frames), others })
    }
  }

  get (key: Uint8Array): number | undefined {
    const { group, name, frame } = split(key)
    const places = this.#groups.get(group)
    return frame === undefined ? places?.others.get(name) : places?.frames.get(frame)
  }

  /** Returns the place that the key had before. */
  set (key: Uint8Array, place: number): number | undefined {
    const { group, name, frame } = split(key)
    const { frames, others } = this.#groupOf(group)
    if (frame !== undefined) return frames.set(frame, place)
    const before = others.get(name)
    others.set(name, place)
    return before
  }

  /** Returns the place that the key had. */
  delete (key: Uint8Array): number | undefined {
    const { group, name, frame } = split(key)
    const places = this.#groups.get(group)
    if (places === undefined) return undefined
    const before = frame === undefined ? places.others.get(name) : places.frames.delete(frame)
    if (frame === undefined) places.others.delete(name)
    if (places.frames.size + places.others.size === 0) this.#groups.delete(group)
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
      const places = this.#groups.get(group)
      if (places === undefined) continue
      const first = from.startsWith(group) ? firstFrame(from.slice(group.length)) : 0
      const keys = [...places.frames.keysFrom(first, limit).map(frameName), ...places.others.keys()].map(name => group + name)
      found.push(...keys.filter(key => key >= from && key < to).sort())
    }
    return found.slice(0, limit).map(key => new Uint8Array(Buffer.from(key, 'latin1')))
  }

  #groupOf (name: string): Group {
    let group = this.#groups.get(name)
    if (group === undefined) this.#groups.set(name, group = { frames: new SortedPlaces(), others: new Map() })
    return group
  }
}

/** Works on the bytes, because V8 takes several times as long to look up a part of a string in a Map. */
function split (key: Uint8Array): Split {
  const end = key.indexOf(0) + 1
  const group = byteString(key, 0, end)
  const frame = frameAt(key, end)
  return { group, name: frame === undefined ? byteString(key, end) : '', frame }
}

/** Returns the first index of a frame, if the key has the name of one from `at` on. */
function frameAt (key: Uint8Array, at: number): number | undefined {
  if (key.length !== at + FRAME.length + NUMBER_LENGTH) return undefined
  for (let i = 0; i < FRAME.length; i++) if (key[at + i] !== FRAME.charCodeAt(i)) return undefined
  const frame = readU32(key, key.length - NUMBER_LENGTH) * 2 ** 32 + readU32(key, key.length - 4)
  return Number.isSafeInteger(frame) ? frame : undefined
}

/** Returns the lowest first index of a frame whose name is not before `name`. */
function firstFrame (name: string): number {
  if (name <= FRAME) return 0
  if (!name.startsWith(FRAME)) return Infinity
  const rest = name.slice(FRAME.length)
  return numberAt(rest.padEnd(NUMBER_LENGTH, '\0'), 0) + (rest.length > NUMBER_LENGTH ? 1 : 0)
}

/** Returns the number that 8 bytes of the text encode, or Infinity if it is too large for an index. */
function numberAt (text: string, at: number): number {
  let number = 0
  for (let i = at; i < at + NUMBER_LENGTH; i++) number = number * 256 + text.charCodeAt(i)
  return Number.isSafeInteger(number) ? number : Infinity
}

function frameName (first: number): string {
  const bytes = new Uint8Array(NUMBER_LENGTH)
  writeU64(bytes, 0, first)
  return FRAME + byteString(bytes)
}
