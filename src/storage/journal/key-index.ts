import { byteString } from '../../bytes.js'
import { writeU64 } from '../codec.js'
import { SortedPlaces } from './sorted-places.js'

/** The keys of a group begin with its name and a zero byte. */
const SEPARATOR = '\0'
const FRAME = 'log/'
const NUMBER_LENGTH = 8

/** The places of a group's keys: frames of the log by their first index, and a few others by name. */
interface Group { frames: SortedPlaces, readonly others: Map<string, number> }
interface Split { readonly group: string, readonly name: string, readonly frame: number | undefined }

/** Finds the place of each key, by group, so that the keys of one group are listed without a look at those of thousands of others. */
export class KeyIndex {
  readonly #groups = new Map<string, Group>()

  /** `entries`: all keys with their places, in any order. */
  constructor (entries: ReadonlyMap<string, number> = new Map()) {
    const frames = new Map<string, Array<[number, number]>>()
    for (const [key, place] of entries) {
      const { group, name, frame } = split(key)
      if (frame === undefined) this.#groupOf(group).others.set(name, place)
      else {
        const known = frames.get(group)
        if (known === undefined) frames.set(group, [[frame, place]])
        else known.push([frame, place])
      }
    }
    for (const [group, places] of frames) this.#groupOf(group).frames = new SortedPlaces(places)
  }

  get (key: Uint8Array): number | undefined {
    const { group, name, frame } = split(byteString(key))
    const places = this.#groups.get(group)
    return frame === undefined ? places?.others.get(name) : places?.frames.get(frame)
  }

  /** Returns the place that the key had before. */
  set (key: Uint8Array, place: number): number | undefined {
    const { group, name, frame } = split(byteString(key))
    const { frames, others } = this.#groupOf(group)
    if (frame !== undefined) return frames.set(frame, place)
    const before = others.get(name)
    others.set(name, place)
    return before
  }

  /** Returns the place that the key had. */
  delete (key: Uint8Array): number | undefined {
    const { group, name, frame } = split(byteString(key))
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

function split (key: string): Split {
  const end = key.indexOf(SEPARATOR) + 1
  const group = key.slice(0, end)
  const number = end + FRAME.length
  const frame = key.length === number + NUMBER_LENGTH && key.startsWith(FRAME, end) ? numberAt(key, number) : Infinity
  return frame === Infinity ? { group, name: key.slice(end), frame: undefined } : { group, name: '', frame }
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
