/**
 * Finds the form in which a value is stored: the input, with its defaults filled in and without the fields that the schema drops.
 *
 * A Standard Schema does not tell a default from the result of a transform, or a dropped field from a renamed one. So each difference
 * between input and output is tried: the schema runs again on a changed copy of the input.
 */
import { isDate } from '../../../base/realms.js'
import { fieldOf, groupBy, hidesData, isObject, isRecord, isSame, leavesOf, partAt, print, setField } from './schema-values.js'
import type { Fields, Path } from './schema-values.js'

export interface Output { readonly value: unknown }
/** A search that yields inputs for the schema. It gets the output for each, or undefined if the schema has refused it. */
export type Trials<Result> = Generator<unknown, Result, Output | undefined>

/** Maximum numbers of names that are tried one by one. The keys of a large record would take a run each. */
const MAX_READ_NAMES = 64
const MAX_ADDED_NAMES = 256
/** A value that a schema refuses or passes on, unless it ignores the field. */
const FOREIGN = Symbol('trial')

const DAY_MS = 86_400_000
/** A default between two days ago and this many days from now counts as computed from the clock, as an expiry is. */
const DAYS_AHEAD = 367

/** The fields that the output does not depend on. The schema has looked at the `ignored` ones. */
export interface Dropped { readonly unread: readonly Path[], readonly ignored: readonly Path[] }

interface Differences {
  /** Fields that only the output has. */
  readonly added: Path[]
  /** Fields of the input that the output lacks, or in whose place it has another value. */
  readonly missing: Path[]
  /** Objects and arrays that the schema has turned into something else. */
  readonly reshaped: Path[]
}

/** The input and the output of one run of a schema. The methods change the input in place. */
export class StoredForm {
  readonly #found: Differences = { added: [], missing: [], reshaped: [] }
  /** Defaults that no input reproduces. */
  readonly #unfilled: Path[] = []

  constructor (readonly input: unknown, readonly output: unknown) {
    compare(input, output, [], this.#found)
  }

  /** Whether the output is like the input, so that there is nothing to try. */
  get isUnchanged (): boolean { return Object.values(this.#found).every(paths => paths.length === 0) }

  /** Fills in the defaults, and removes the dropped fields. */
  * settle (): Trials<Dropped> {
    const dropped = yield * this.#drop()
    // A schema that renames fields before it checks them accepts both names, so the new one would pass for a default.
    const renamed = new Set(this.#found.missing.filter(path => partAt(this.input, path) !== undefined).map(bare))
    const added = this.#found.added.filter(path => !renamed.has(bare(path)))
    for (const paths of byName(added).slice(0, MAX_ADDED_NAMES)) {
      for (const name of [...yield * this.#sourceOfTime(paths[0]), ...spellingsOf(paths[0][paths[0].length - 1])]) {
        const inputs = paths.map(path => path.with(-1, name))
        if (inputs.some(path => partAt(this.input, path) !== undefined) || (yield * this.#ignores(inputs))) continue
        if (!(yield * this.#fill(inputs, paths))) for (const path of paths) this.#unfilled.push(path)
        break
      }
    }
    return dropped
  }

  /** Returns a part of the output that each read would make anew, such as a random default behind a transform. Call it after `settle`. */
  * findUnfixed (): Trials<Path | undefined> {
    const { output } = this
    const made = [...this.#found.added.filter(path => partAt(this.input, path) === undefined), ...this.#found.reshaped]
    if (made.length === 0) return undefined
    const second = (yield this.#copy())?.value
    if (second === undefined) return undefined
    // A transform may compute with the clock. Only a random id differs in more than its digits.
    const letters = (value: unknown, path: Path): string => print(partAt(value, path)).replace(/[\d.-]/g, '')
    const random = made.find(path => letters(output, path) !== letters(second, path))
    if (random !== undefined || this.#unfilled.length === 0) return random
    const third = (yield this.#copy())?.value
    return this.#unfilled.find(path => {
      const [a, b, c] = [output, second, third].map(value => partAt(value, path))
      return timeIn(a) !== undefined || (!isSame(a, b) && !isSame(b, c))
    })
  }

  /** Returns whether the output stays the same with other values at `paths` of the input. */
  * isSameWith (paths: readonly Path[], valueAt: (path: Path) => unknown): Trials<boolean> {
    return yield * this.#agrees(yield this.#copy(paths, valueAt))
  }

  /** Returns whether another output is this one, apart from the parts that differ in each run. */
  * gives (value: unknown): Trials<boolean> { return yield * this.#agrees({ value }) }

  /** Returns the missing field of the input from which a time in the output comes, whatever its name. */
  * #sourceOfTime (path: Path): Trials<string[]> {
    const time = timeIn(partAt(this.output, path))
    if (time === undefined) return []
    const [asked, watched] = [new Set<string>(), this.#copy()]
    const note = (name: string | symbol): string | symbol => {
      if (typeof name === 'string') asked.add(name)
      return name
    }
    const spy = new Proxy({}, { has: (base, name) => note(name) in base, get: (base, name) => Reflect.get(base, note(name)) })
    for (const [holder] of placesOf(watched, [path])) Object.setPrototypeOf(holder, spy)
    yield watched
    for (const name of asked) {
      for (const toInput of TIME_FORMS) {
        const tried = yield this.#copy([path.with(-1, name)], () => toInput(time - DAY_MS))
        if (timeIn(partAt(tried?.value, path)) === time - DAY_MS) return [name]
      }
    }
    return []
  }

  * #ignores (paths: readonly Path[]): Trials<boolean> {
    return yield * this.isSameWith(paths, () => FOREIGN)
  }

  /** Sets the fields at `inputs`, if the output then has the same values at `paths` again. */
  * #fill (inputs: readonly Path[], paths: readonly Path[]): Trials<boolean> {
    for (const toInput of INPUT_FORMS) {
      const inputAt = (path: Path): unknown => toInput(partAt(this.output, path.with(-1, paths[0][path.length - 1])))
      if (inputs.some(path => inputAt(path) === undefined)) continue
      if (!(yield * this.#agrees(yield this.#copy(inputs, inputAt), paths))) continue
      change(this.input, inputs, inputAt)
      return true
    }
    return false
  }

  * #drop (): Trials<Dropped> {
    const { missing } = this.#found
    if (missing.length === 0) return { unread: [], ignored: [] }
    const read = new Set<Path>()
    const watched = this.#copy()
    for (const [holder, name, path] of placesOf(watched, missing)) {
      let value = holder[name]
      Object.defineProperty(holder, name, { get: () => { read.add(path); return value }, set: (next: unknown) => { value = next } })
    }
    // Printing reads the parts that the schema has passed on as they are.
    print((yield watched)?.value)
    const dropped = { unread: yield * this.#remove(missing.filter(path => !read.has(path))), ignored: [] as Path[] }
    if (hidesData(this.output)) return dropped
    // A field that was read can still be unknown: another option of a union has it, or the schema has copied its input.
    const groups = byName([...read])
    for (const paths of groups.length > MAX_READ_NAMES ? groups.filter(paths => paths.length > 1).slice(0, MAX_READ_NAMES) : groups) {
      if (yield * this.#ignores(paths)) for (const path of yield * this.#remove(paths, paths)) dropped.ignored.push(path)
    }
    return dropped
  }

  * #remove (paths: Path[], exact?: readonly Path[]): Trials<Path[]> {
    if (paths.length === 0 || !(yield * this.#agrees(yield this.#copy(paths), exact))) return []
    change(this.input, paths)
    return paths
  }

  /** Returns whether a trial has given the output again, apart from the parts that differ in each run and are not at `exact`. */
  * #agrees (tried: Output | undefined, exact: readonly Path[] = []): Trials<boolean> {
    if (tried === undefined || exact.some(path => !isSame(partAt(tried.value, path), partAt(this.output, path)))) return false
    return isSame(tried.value, this.output) || agrees(this.output, tried.value, (yield this.#copy())?.value)
  }

  #copy (paths: readonly Path[] = [], valueAt?: (path: Path) => unknown): unknown {
    if (paths[0]?.length === 0) return valueAt?.(paths[0])
    const copy = toJson(this.input)
    change(copy, paths, valueAt)
    return copy
  }
}

/** Returns, in ms, a time near the present that a value holds as a Date, in ms, in seconds or as ISO text. */
function timeIn (value: unknown): number | undefined {
  const times = leavesOf(value).flatMap(([, leaf]) => {
    if (typeof leaf === 'number') return [leaf, 1000 * leaf]
    return isDate(leaf) || (typeof leaf === 'string' && /^\d{4}-/.test(leaf)) ? new Date(leaf).getTime() : []
  })
  return times.find(ms => ms > Date.now() - 2 * DAY_MS && ms < Date.now() + DAYS_AHEAD * DAY_MS)
}

const TIME_FORMS: ReadonlyArray<(ms: number) => unknown> = [ms => ms, ms => ms / 1000, ms => new Date(ms).toJSON()]
/** The inputs that may give a default again. */
const INPUT_FORMS = [toJson, ...TIME_FORMS.map(format => (value: unknown) => {
  const ms = isDate(value) ? value.getTime() : timeIn(value)
  return ms === undefined ? undefined : format(ms)
})]

/** Returns the names that a field of the output may have in the input. */
const spellingsOf = (name: string): Set<string> => new Set([name, name.replace(/[A-Z]/g, letter => `_${letter.toLowerCase()}`), `_${name}`])

const bare = (path: Path): string => path.join('\0').replace(/[_-]/g, '').toLowerCase()

/** Returns the value as JSON has it, or undefined if JSON has no form for it. */
function toJson (value: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(value))
  } catch {
    return undefined
  }
}

function compare (input: unknown, output: unknown, path: Path, found: Differences): void {
  if (!isObject(input)) return
  const isArray = Array.isArray(input)
  const isParallel = isArray ? Array.isArray(output) && output.length === input.length : isRecord(output)
  const made = isParallel ? output as Fields : {}
  const added = Object.keys(made).filter(name => made[name] !== undefined && !Object.hasOwn(input, name))
  for (const name of added) found.added.push([...path, name])
  if (!isParallel && output !== undefined) found.reshaped.push(path)
  // Such an output may hold the input itself, and read it later.
  const mayHoldInput = isParallel ? added.some(name => hidesData(made[name])) : hidesData(output)
  for (const [name, part] of Object.entries(input)) {
    const counterpart = fieldOf(made, name)
    const isMissing = counterpart === undefined || (!isObject(part) && counterpart !== part)
    if (isMissing && mayHoldInput) continue
    if (isMissing && !isArray) found.missing.push([...path, name])
    if (isObject(part)) compare(part, counterpart, [...path, name], found)
  }
}

function agrees (output: unknown, tried: unknown, again: unknown, outer: readonly unknown[] = []): boolean {
  if (outer.includes(output) || isSame(output, tried)) return true
  if (![output, tried, again].every(value => isRecord(value) || Array.isArray(value))) return !isSame(output, again)
  return Object.keys({ ...output as Fields, ...tried as Fields })
    .every(name => agrees(fieldOf(output, name), fieldOf(tried, name), fieldOf(again, name), [...outer, output]))
}

/** Groups the fields that have the same name and depth, as those of the elements of an array. The largest group is the first. */
function byName (paths: readonly Path[]): Path[][] {
  return [...groupBy(paths, path => `${path.length} ${path[path.length - 1]}`).values()].sort((a, b) => b.length - a.length)
}

/** Returns the object and the name for each path whose object exists. */
function placesOf (value: unknown, paths: readonly Path[]): Array<[Fields, string, Path]> {
  return paths.flatMap(path => {
    const holder = partAt(value, path.slice(0, -1))
    return isObject(holder) ? [[holder, path[path.length - 1], path]] : []
  })
}

/** Sets fields, or removes them if there is no `valueAt`. */
function change (value: unknown, paths: readonly Path[], valueAt?: (path: Path) => unknown): void {
  for (const [holder, name, path] of placesOf(value, paths)) setField(holder, name, valueAt?.(path))
}
