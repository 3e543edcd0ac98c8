/**
 * Finds the form in which a value is stored: the input, with its defaults filled in and without the fields that the schema drops.
 *
 * A Standard Schema does not tell a default from the result of a transform, or a dropped field from a renamed one. So each difference
 * between input and output is tried: the schema runs again on a changed copy of the input.
 */
import { isDate } from '../../../base/realms.js'
import { fieldOf, hidesData, isObject, isRecord, matchElements, partAt, pathTo, print, setField, ValueIds } from './schema-values.js'
import type { Fields, Path } from './schema-values.js'

export interface Output { readonly value: unknown }
/** A search that yields inputs for the schema. It gets the output for each, or undefined if the schema has refused it. */
export type Trials<Result> = Generator<unknown, Result, Output | undefined>

/** A field of the object `holder` of the input. `made` is the output for that object. */
interface Place { readonly holder: Fields, readonly name: string, readonly made: Fields, readonly path: Path }
/** A field that was removed from the input. `isFallback`: the schema has looked at it, and shows another value instead. */
interface Dropped extends Place { readonly value: unknown, readonly isFallback: boolean }

/** Maximum number of groups of fields that are tried one by one. The keys of a large record would take a run each. */
const MAX_GROUPS = 128
/** A value that a schema refuses or passes on, unless it ignores the field. */
const FOREIGN = Symbol('trial')
const DAY_MS = 86_400_000

/** The input and the output of one run of a schema. The methods change the input in place. */
export class StoredForm {
  readonly dropped: Dropped[] = []
  /** Fields that only the output has. */
  readonly #added: Place[] = []
  /** Fields of the input that the output lacks, or in whose place it has another value. */
  readonly #missing: Place[] = []
  /** The parts of the output that have no counterpart in the input. */
  readonly #made: Array<{ readonly value: unknown, readonly path: Path }> = []
  readonly #hiding = new Map<unknown, boolean>()
  /** A default that the schema accepts only as a Date. */
  #unstorable: Place | undefined

  constructor (readonly input: unknown, readonly output: unknown) { this.#compare(input, output, undefined) }

  /** Whether the output is like the input, so that there is nothing to try. */
  get isUnchanged (): boolean { return this.#made.length + this.#missing.length === 0 }

  /** Removes the dropped fields, and fills in the defaults. */
  * settle (): Trials<void> {
    yield * this.#drop()
    let asked: Map<unknown, Set<string>> | undefined
    for (const places of groupsOf(this.#added).slice(0, MAX_GROUPS)) {
      if (yield * this.#fill(places, places[0].name)) continue
      asked ??= yield * this.#askedNames()
      for (const name of asked.get(places[0].holder) ?? []) {
        if (name !== places[0].name && (yield * this.#isSource(places[0], name)) && (yield * this.#fill(places, name))) break
      }
    }
  }

  /** Returns a part of the output that each read would make anew, such as a random default behind a transform. Call it after `settle`. */
  * findUnfixed (): Trials<{ readonly path: Path } | undefined> {
    const made = this.#made.length === 0 ? [] : new StoredForm(this.input, this.output).#made
    const second = made.length === 0 ? undefined : yield this.#copy()
    if (second === undefined || this.#unstorable !== undefined) return this.#unstorable
    const [ids, again] = [new ValueIds(), new StoredForm(this.input, second.value).#made]
    // A transform may compute with the clock. Only a random id differs in more than its digits.
    const letters = (value: unknown): string => print(value).replace(/[\d\s.-]/g, '')
    return made.find(({ value }, i) => !ids.areSame(value, again[i]?.value) && letters(value) !== letters(again[i]?.value))
  }

  /** Returns whether another output is this one, apart from the parts that differ in each run and are not at `exact`. */
  * gives (tried: Output | undefined, exact: readonly Place[] = []): Trials<boolean> {
    const ids = new ValueIds()
    if (tried === undefined || ids.areSame(tried.value, this.output)) return tried !== undefined
    const [fixed, seen] = [Map.groupBy(exact, ({ made }): unknown => made), new Set<unknown>()]
    const agrees = (one: unknown, other: unknown, again: unknown): boolean => {
      if (seen.has(one) || ids.areSame(one, other)) return true
      if (![one, other, again].every(value => isRecord(value) || Array.isArray(value))) return !ids.areSame(one, again)
      seen.add(one)
      if (fixed.get(one)?.some(({ name }) => !ids.areSame(fieldOf(one, name), fieldOf(other, name))) === true) return false
      return Object.keys({ ...one as Fields, ...other as Fields })
        .every(name => agrees(fieldOf(one, name), fieldOf(other, name), fieldOf(again, name)))
    }
    return agrees(this.output, tried.value, (yield this.#copy())?.value)
  }

  #compare (input: unknown, output: unknown, path: Path): void {
    if (!isObject(input)) return
    const made = counterpartOf(input, output)
    const added = Object.keys(made ?? {}).filter(name => made?.[name] !== undefined && !Object.hasOwn(input, name))
    const placeOf = (name: string): Place => ({ holder: input, name, made: made ?? {}, path: pathTo(path, name) })
    for (const name of added) this.#added.push(placeOf(name))
    const news = made === undefined ? [{ value: output, path }] : added.map(name => ({ value: made[name], path: pathTo(path, name) }))
    for (const part of news) if (part.value !== undefined) this.#made.push(part)
    // Such an output may hold the input itself, and read it later.
    const mayHoldInput = news.some(({ value }) => hidesData(value, this.#hiding))
    for (const [name, part] of Object.entries(input)) {
      const shown = fieldOf(made, name)
      const isMissing = shown === undefined || (!isObject(part) && shown !== part)
      if (isMissing && mayHoldInput) continue
      if (isMissing && !Array.isArray(input)) this.#missing.push(placeOf(name))
      this.#compare(part, shown, pathTo(path, name))
    }
  }

  * #drop (): Trials<void> {
    if (this.#missing.length === 0) return
    const read = new Set<Place>()
    const watched = yield this.#copy(this.#missing, (copy, place) => {
      let value = copy[place.name]
      Object.defineProperty(copy, place.name, { get: () => { read.add(place); return value }, set: (next: unknown) => { value = next } })
    })
    // This reads the parts that the schema has passed on as they are.
    new ValueIds().of(watched?.value)
    yield * this.#remove(this.#missing.filter(place => !read.has(place)), false)
    if (hidesData(this.output, this.#hiding)) return
    // A field that was read can still be unknown: another option of a union has it, or the schema has copied its input.
    const groups = groupsOf([...read])
    const largest = (): Place[][] => [[...read].filter(place => !isShown(place)), ...groups.filter(places => places.length > 1)]
    for (const places of groups.length > MAX_GROUPS ? largest().slice(0, MAX_GROUPS) : groups) {
      if (yield * this.#isSameWith(places, () => FOREIGN)) yield * this.#remove(places, true)
    }
  }

  * #remove (places: readonly Place[], wasRead: boolean): Trials<void> {
    if (places.length === 0 || !(yield * this.#isSameWith(places, () => undefined, wasRead ? places : []))) return
    for (const place of places.filter(({ holder, name }) => Object.hasOwn(holder, name))) {
      this.dropped.push({ ...place, value: place.holder[place.name], isFallback: wasRead && isShown(place) })
      setField(place.holder, place.name, undefined)
    }
  }

  /** Stores the values that the output has at `places` in the field `name`, if the schema looks at that, and then gives them again. */
  * #fill (places: readonly Place[], name: string): Trials<boolean> {
    const inputs = places.map(place => ({ ...place, name, value: place.made[place.name] }))
    if (inputs.some(({ holder }) => Object.hasOwn(holder, name)) || (yield * this.#isSameWith(inputs, () => FOREIGN))) return false
    for (const toInput of INPUT_FORMS) {
      if (inputs.some(({ value }) => toInput(value) === undefined)) continue
      if (!(yield * this.#isSameWith(inputs, ({ value }) => toInput(value), places))) continue
      for (const { holder, value } of inputs) setField(holder, name, toInput(value))
      return true
    }
    if (isDate(inputs[0].value) && (yield * this.#isSameWith(inputs, ({ value }) => value, places))) this.#unstorable = places[0]
    return false
  }

  /** Returns the missing fields for which the schema looks, in each object that has got a field. */
  * #askedNames (): Trials<Map<unknown, Set<string>>> {
    const asked = new Map<unknown, Set<string>>()
    yield this.#copy(this.#added, (copy, { holder }) => {
      const names = new Set<string>()
      const note = (name: string | symbol): string | symbol => {
        if (typeof name === 'string') names.add(name)
        return name
      }
      asked.set(holder, names)
      const traps: ProxyHandler<object> = { has: (base, name) => note(name) in base, get: (base, name) => Reflect.get(base, note(name)) }
      Object.setPrototypeOf(copy, new Proxy({}, traps))
    })
    return asked
  }

  /** Returns whether the field `name` of the input is another spelling of `place`, or gives it its time. */
  * #isSource (place: Place, name: string): Trials<boolean> {
    if (bare(name) === bare(place.name)) return true
    const earlier = (timeIn(place.made[place.name]) ?? NaN) - DAY_MS
    for (const toInput of Number.isNaN(earlier) ? [] : TIME_FORMS) {
      const tried = yield this.#copy([place], copy => { setField(copy, name, toInput(earlier)) })
      if (timeIn(partAt(tried?.value, place.path)) === earlier) return true
    }
    return false
  }

  * #isSameWith<P extends Place> (places: readonly P[], valueAt: (place: P) => unknown, exact?: readonly Place[]): Trials<boolean> {
    return yield * this.gives(yield this.#copy(places, (copy, place) => { setField(copy, place.name, valueAt(place)) }), exact)
  }

  /** Returns a copy of the input. `change` gets the copy of the holder of each place. */
  #copy<P extends Place> (places: readonly P[] = [], change?: (copy: Fields, place: P) => void): unknown {
    const placesOf = Map.groupBy(places, ({ holder }) => holder)
    const copyOf = (value: unknown): unknown => {
      if (!isObject(value)) return value
      if (Array.isArray(value)) return value.map(copyOf)
      const copy = { ...value }
      for (const name of Object.keys(copy)) copy[name] = copyOf(copy[name])
      for (const place of placesOf.get(value) ?? []) change?.(copy, place)
      return copy
    }
    return copyOf(this.input)
  }
}

/** Returns the parts of an output under their names or indexes in the input. Returns undefined if it has another shape. */
function counterpartOf (input: Fields, output: unknown): Fields | undefined {
  if (!Array.isArray(input)) return isRecord(output) ? output : undefined
  const indexes = Array.isArray(output) ? matchElements(input, output) : undefined
  return indexes && Object.fromEntries(indexes.map((i, at) => [i, (output as unknown[])[at]]))
}

const isShown = ({ made, name }: Place): boolean => fieldOf(made, name) !== undefined
const bare = (name: string): string => name.replace(/[_-]/g, '').toLowerCase()

/** Groups the fields with the same name and depth, as those of the elements of an array. A deep tree is grouped by name. Largest first. */
function groupsOf (places: readonly Place[]): Place[][] {
  const groups = Map.groupBy(places, ({ name, path }) => `${path?.depth} ${name}`)
  return [...(groups.size > MAX_GROUPS ? Map.groupBy(places, ({ name }) => name) : groups).values()].sort((a, b) => b.length - a.length)
}

/** Returns, in ms, the time that a value or its first field may stand for: a Date, ISO text, or a number of ms or seconds since 1970. */
function timeIn (value: unknown): number | undefined {
  const leaf = isRecord(value) ? Object.values(value)[0] : value
  if (typeof leaf === 'number') return leaf < 1e9 ? undefined : leaf < 1e11 ? 1000 * leaf : leaf
  return isDate(leaf) || (typeof leaf === 'string' && /^\d{4}-/.test(leaf)) ? new Date(leaf).getTime() : undefined
}

const TIME_FORMS: ReadonlyArray<(ms: number) => unknown> = [ms => ms, ms => ms / 1000, ms => new Date(ms).toJSON() ?? undefined]
/** The inputs that may give a default again. The schema decides whether one does. */
const INPUT_FORMS = [toJson, ...TIME_FORMS.map(format => (value: unknown) => {
  const ms = timeIn(value)
  return ms === undefined || Number.isNaN(ms) ? undefined : format(ms)
})]

/** Returns the value as JSON has it, or undefined if JSON has no form for it. */
export function toJson (value: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(value))
  } catch {
    return undefined
  }
}
