/**
 * Carries the change of an update over to the stored value.
 *
 * The function gets the output of the schema. A part that it returns unchanged keeps its stored form, or the next read would transform it
 * again. Stored fields that the output lacks stay with their object. To follow that object through a spread, each one that the function
 * gets has an enumerable symbol of its own.
 */
import { fieldOf, hidesData, isObject, isRecord, matchElements, pathTo, setField, ValueIds } from './schema-values.js'
import type { Fields, Path } from './schema-values.js'
import type { StoredForm } from './stored-form.js'

/** Is called with the part of a value that an update cannot carry over. */
export type Refuse = (path: Path, problem: string, advice?: string) => never

type Entry = readonly [name: string, value: unknown]

/** A part of the output, as it was before the function could change it in place. */
interface Part {
  /** Undefined if the schema has computed the part. */
  readonly input: unknown
  /** Undefined if a change would not show in the id. */
  readonly id: string | undefined
  /** The fields or elements, if the part has the same shape as its input. */
  readonly parts?: ReadonlyMap<string, Part>
  /** The fields of the input that the schema renames or hides, or the elements that it filters out. */
  readonly unseen: readonly Entry[]
  /** The part itself has stored data that the function cannot see. */
  readonly hides: boolean
  /** The part is a fallback for a stored value that the schema has rejected. */
  readonly isFallback: boolean
}

/** A part of the function's result, and the input that stands for it. */
interface Draft {
  readonly wanted: unknown
  readonly input: unknown
  readonly old: Part | undefined
  readonly isUnchanged: boolean
  readonly parts?: ReadonlyMap<string, Draft>
}

interface Comparison {
  /** The parts that the schema has changed. */
  readonly changed: Path[]
  /** The stored form with those changes. */
  second?: unknown
  /** The schema has kept all fields that the function has given, and all parts that it has left alone. */
  isWhole: boolean
}

const REPLACED = ['a new object takes the place of one with stored fields that the schema does not show',
  'keep them with a spread, as in { ...old, name }, or replace the whole value with set'] as const

export class ValueEdit {
  /** The argument of the function. */
  readonly value: unknown
  readonly #root: Part
  readonly #oldIds = new ValueIds()
  readonly #ids = new ValueIds(this.#oldIds.byContent)
  /** The part for each object that the function gets, and for its symbol. */
  readonly #partOf = new Map<unknown, Part>()
  /** The parts that the result still has. */
  readonly #present = new Set<Part>()
  readonly #isLost = new Map<Part, boolean>()
  /** For each object or array of an input, the stored fields or elements that `restore` puts back. */
  readonly #hidden = new Map<unknown, Entry[]>()
  readonly #fallbacks = new Map<unknown, Set<string>>()
  /** The objects around the part that is being drafted. */
  readonly #outer = new Set<unknown>()

  constructor ({ input, output, dropped }: StoredForm, private readonly refuse: Refuse) {
    for (const { holder, name, value, isFallback } of dropped) {
      if (isFallback) this.#fallbacks.getOrInsert(holder, new Set()).add(name)
      else this.#hidden.getOrInsert(holder, []).push([name, value])
    }
    [this.value, this.#root] = this.#record(input, output, false)
  }

  /** Returns the new input, without the hidden data. In a rewrite, unchanged parts are given as the function has seen them. */
  draft (next: unknown, isRewrite: boolean): Draft {
    const all = new Set([next])
    for (const value of all) {
      for (const part of this.#originsOf(value)) this.#present.add(part)
      if (isRecord(value) || Array.isArray(value)) for (const part of Object.values(value)) if (isObject(part)) all.add(part)
    }
    this.#outer.clear()
    return this.#draft(next, this.#root, undefined, isRewrite)
  }

  /** Returns the stored form of a draft's input with the hidden data. */
  restore (input: unknown, stored: unknown): unknown {
    if (!isObject(input) || !isObject(stored)) return stored
    const parts = Object.entries(stored).map(([name, part]): Entry => [name, this.restore(fieldOf(input, name), part)])
    const hidden = (this.#hidden.get(input) ?? []).map(([name, part]): Entry => [name, this.restore(part, part)])
    if (!Array.isArray(stored)) return Object.fromEntries([...parts, ...hidden.filter(([name]) => !Object.hasOwn(stored, name))])
    // Each hidden element goes back behind the same number of shown ones.
    const placed = [...hidden.map(([at, part], i) => [Number(at) - i, part]), ...parts]
    return placed.sort(([a], [b]) => Number(a) - Number(b)).map(([, part]) => part)
  }

  /** Compares what a read of a draft gives with the result of the function. Refuses a change that would be ignored. */
  compare (draft: Draft, { input, output }: StoredForm): Comparison {
    const found: Comparison = { changed: [], isWhole: true }
    found.second = this.#compare(draft, input, output, undefined, found)
    return found
  }

  #compare ({ wanted, input, old, isUnchanged, parts }: Draft, stored: unknown, read: unknown, path: Path, found: Comparison): unknown {
    // A field that the schema computes follows the others.
    if (this.#ids.areSame(wanted, read) || (isUnchanged && old?.input === undefined && stored === undefined)) return stored
    if (stored === undefined) this.refuse(path, OTHER_VALUE)
    if (isUnchanged) found.isWhole = false
    // With another type, the function has returned an input on purpose, such as a string where the schema gives a Date.
    if (isUnchanged ? input === old?.input : typeOf(wanted) !== typeOf(read)) return stored
    if (parts !== undefined && isRecord(stored) && isRecord(read)) {
      // A renamed field comes back for as long as its source is stored.
      const hasSource = old?.unseen.some(([name]) => !parts.has(name) && Object.hasOwn(stored, name)) === true
      for (const [name, part] of hasSource ? old?.parts ?? [] : []) {
        const isRemoved = part.input === undefined && part.id !== 'undefined' && !parts.has(name)
        if (isRemoved && fieldOf(read, name) !== undefined) this.refuse(pathTo(path, name), OTHER_VALUE)
      }
      const second = { ...stored }
      for (const [name, part] of parts) {
        if (!Object.hasOwn(read, name)) found.isWhole &&= Object.hasOwn(stored, name)
        else setField(second, name, this.#compare(part, fieldOf(stored, name), read[name], pathTo(path, name), found))
      }
      return second
    }
    const indexes = parts !== undefined && Array.isArray(stored) && Array.isArray(read) ? matchElements(stored, read) : undefined
    if (indexes === undefined || indexes.length !== parts?.size || indexes.some((i, at) => i !== at)) found.changed.push(path)
    return indexes?.map(String).map((name, at) =>
      this.#compare(parts?.get(name) as Draft, fieldOf(stored, name), fieldOf(read, String(at)), pathTo(path, name), found)) ?? read
  }

  /** Returns a part of the output as the function gets it, and its record. */
  #record (input: unknown, output: unknown, isFallback: boolean): [unknown, Part] {
    const isList = Array.isArray(input) && Array.isArray(output)
    const [id, indexes] = [this.#oldIds.of(output), isList ? matchElements(input, output)?.map(String) : undefined]
    if (!isObject(input) || !isObject(output) || (Array.isArray(input) ? indexes === undefined : !isRecord(output))) {
      const isOpaque = input !== undefined && isObject(output) && typeof output.toJSON !== 'function' && hidesData(output)
      const isFiltered = isList && output.length < new Set(input.filter(isObject).map(part => this.#oldIds.of(part))).size
      const part = { input, id: isOpaque ? undefined : id, unseen: [], hides: isFiltered || this.#hasHidden(input), isFallback }
      if (isObject(output) && input !== undefined) this.#partOf.set(output, part)
      return [output, part]
    }
    const isMarked = !isList && (this.#hidden.size > 0 || id !== this.#oldIds.of(input))
    const [value, parts] = [writable(output), new Map<string, Part>()]
    for (const [name, field] of Object.entries(value)) {
      const isRejected = this.#fallbacks.get(input)?.has(name) === true
      const [given, part] = this.#record(fieldOf(input, indexes?.[Number(name)] ?? name), field, isRejected)
      if (given !== field) setField(value, name, given)
      parts.set(name, part)
    }
    const shown = new Set(indexes ?? Object.keys(value).filter(name => value[name] !== undefined))
    const repeated = new Set(isList ? output : [])
    const unseen = Object.entries(input).filter(([name, field]) => !shown.has(name) && !repeated.has(field))
    const isRenamed = parts.values().some(part => part.input === undefined)
    const part = { input, id, parts, unseen, hides: this.#hidden.has(input) || (unseen.length > 0 && !isRenamed), isFallback }
    const mark = Symbol('stored fields')
    this.#partOf.set(value, part).set(mark, part)
    return [isMarked ? Object.assign(value, { [mark]: true }) : value, part]
  }

  #hasHidden (input: unknown): boolean {
    return isObject(input) && (this.#hidden.has(input) || Object.values(input).some(part => this.#hasHidden(part)))
  }

  /** Returns the old parts that a value was spread from, and the one that it is. */
  #originsOf (value: unknown): Part[] {
    return isObject(value) ? [...new Set([...Object.getOwnPropertySymbols(value), value].flatMap(key => this.#partOf.get(key) ?? []))] : []
  }

  /** @param before - the old part in this place */
  #draft (wanted: unknown, before: Part | undefined, path: Path, isRewrite: boolean): Draft {
    const origins = this.#originsOf(wanted)
    const isList = Array.isArray(wanted)
    const old = origins.at(-1) ?? before
    const like = old?.parts !== undefined && Array.isArray(old.input) === isList ? old : undefined
    // The check of the JSON finds a cycle.
    const isContainer = (isList || isRecord(wanted)) && !this.#outer.has(wanted)
    const isUnchanged = old?.id === this.#ids.of(wanted)
    const kept = { wanted, input: old?.input, old, isUnchanged }
    if (old?.isFallback === true && (isUnchanged || isContainer)) {
      this.refuse(path, 'the function has seen a fallback of the schema instead of the stored value')
    }
    if (like === undefined && isUnchanged && !(isRewrite && (isContainer || !isObject(wanted)))) return kept
    if (!isContainer) return { ...kept, input: wanted }
    if (old?.hides === true && old.parts === undefined) this.refuse(path, 'the schema has reshaped it, and hidden data would be lost')
    if (like?.hides === true && !isList && !this.#present.has(like)) this.refuse(path, ...REPLACED)

    this.#outer.add(wanted)
    const olds = isList ? this.#oldElements(wanted, like, path) : undefined
    const entries = Object.entries(isList ? [...wanted] : wanted as Fields).filter(([, part]) => isList || part !== undefined)
    const parts = new Map(entries.map(([name, part], i) =>
      [name, this.#draft(part, olds === undefined ? like?.parts?.get(name) : olds[i], pathTo(path, name), isRewrite)]))
    this.#outer.delete(wanted)

    const sources = (isList ? [like] : origins).filter((part): part is Part => part?.parts !== undefined)
    // Equal objects may have changed places, and hide different data.
    const isInPlace = ([name, part]: [string, Draft]): boolean =>
      !isObject(part.wanted) || (part.input === part.old?.input && part.old === like?.parts?.get(name))
    if (isUnchanged && !isRewrite && sources.length === 1 && parts.entries().every(isInPlace)) return kept
    if (isList) {
      const input = [...parts.values()].map(part => part.input)
      // A rewrite gives up filtered strings and numbers, which may be other spellings of a removed one. An empty list may be a fallback.
      this.#hidden.set(input, like?.unseen.filter(([, part]) => !isRewrite || isObject(part) || like.parts?.size === 0) ?? [])
      return { ...kept, input, parts }
    }
    // The check of the JSON must see a new instance, because it refuses those with getters.
    const input = Object.create(origins.length > 0 ? null : Object.getPrototypeOf(wanted)) as Fields
    for (const [name, part] of sources.flatMap(({ unseen }) => unseen)) setField(input, name, part)
    for (const [name, part] of parts) setField(input, name, part.input)
    this.#hidden.set(input, sources.flatMap(source => this.#hidden.get(source.input) ?? []))
    return { ...kept, input, parts }
  }

  /** Returns the old part in the place of each element: an equal one, or else the one at its index. */
  #oldElements (elements: readonly unknown[], list: Part | undefined, path: Path): Array<Part | undefined> {
    const olds = [...list?.parts?.values() ?? []]
    // A new element takes the place of those that are gone behind the same old one.
    const lostBehind = new Set<Part | undefined>()
    let last: Part | undefined
    for (const old of olds) {
      if (this.#present.has(old)) last = old
      else if (this.#losesData(old)) lostBehind.add(last)
    }
    const equals = Map.groupBy(olds.toReversed(), ({ id }) => id)
    last = undefined
    return Array.from(elements, (element, i) => {
      const origin = this.#originsOf(element).at(-1)
      if (origin === undefined && isRecord(element) && lostBehind.has(last)) this.refuse(pathTo(path, String(i)), ...REPLACED)
      last = origin ?? last
      const same = equals.get(this.#ids.of(element))
      const old = (same?.length === 1 ? same[0] : same?.pop()) ?? (isObject(element) ? olds[i] : undefined)
      return old !== undefined && isRecord(element) && this.#losesData(old) ? undefined : old
    })
  }

  #losesData (part: Part): boolean {
    return this.#isLost.getOrInsertComputed(part, () =>
      !this.#present.has(part) && (part.hides || part.parts?.values().some(inner => this.#losesData(inner)) === true))
  }
}

export const OTHER_VALUE = 'the schema would make a read give something else there'

const typeOf = (value: unknown): string => isRecord(value) ? 'record' : Object.prototype.toString.call(value)

/** Returns a copy of a part of an output, which may be frozen or shared. An instance stays as it is, because its methods may be bound. */
function writable (output: Fields): Fields {
  const prototype = Object.getPrototypeOf(output) as object | null
  if (Array.isArray(output)) return [...output] as unknown as Fields
  const isInstance = prototype !== null && Object.getPrototypeOf(prototype) !== null
  return isInstance && Object.isExtensible(output) ? output : Object.setPrototypeOf({ ...output }, prototype) as Fields
}
