/**
 * Tells from which part of the old value the function of an update has made a part of the new one. A copy looks like a new object, so a
 * part with hidden data is followed only on evidence: the same object, the same id or name, or the same field.
 */
import { fieldOf, groupBy, hidesData, isObject, isRecord, partAt, print, setField } from './schema-values.js'
import type { Fields, Path } from './schema-values.js'
import type { Dropped } from './stored-form.js'

/** A part of the output, as it was before the function could change it in place. */
export interface Part {
  /** The input for this part. Undefined if the schema has computed it. */
  readonly input: unknown
  readonly printed: string
  readonly identity: string | undefined
  /** The fields or elements, if the part has the same shape as its input. */
  readonly parts: ReadonlyMap<string, Part> | undefined
  /** The part can change without a trace in `printed`. */
  readonly isOpaque: boolean
  /** The part is a fallback for a stored value that the schema has rejected. */
  readonly isFallback: boolean
  /** The stored form has data that the output lacks. */
  readonly hides: boolean
  /** Which element has which input is only assumed from their positions. */
  readonly isAssumed: boolean
}

/** Is called with the part of a value that an update cannot carry over. */
export type Refuse = (path: Path, problem: string, advice?: string) => never

const NAMING = /(^|_)(id|uuid|key|sku|slug|name|username|email|title|text)$|[a-z](Id|ID|Name)$/
const idOf = (value: unknown): unknown => fieldOf(value, 'id') ?? fieldOf(value, '_id')

/** Returns the id of an object, or else its fields that name it. */
export function identityOf (value: unknown): string | undefined {
  if (!isRecord(value)) return undefined
  if (idOf(value) !== undefined) return `id ${print(idOf(value))}`
  const names = Object.entries(value).filter(([name, field]) => field !== undefined && NAMING.test(name))
  return names.length === 0 ? undefined : print(Object.fromEntries(names))
}

export class ValueOrigins {
  readonly root: Part
  /** For each object of the input, its stored fields that the schema does not know. */
  readonly unknown = new Map<unknown, Fields>()
  readonly #rejected = new Map<unknown, string[]>()
  readonly #partOf = new Map<unknown, Part>()
  /** The parts that the new value has as the same objects. */
  readonly #present = new Set<Part | undefined>()
  readonly #originOf = new Map<unknown, Part | undefined>()
  readonly #copied = new Set<Part>()
  /** Objects without an origin and without an id. */
  readonly #new: Array<[Fields, Path]> = []
  #gone = new Map<string | undefined, Part[]>()

  /** @param input - `stored` with its defaults, and without the dropped fields */
  constructor (stored: unknown, { unread, ignored }: Dropped, input: unknown, output: unknown, private readonly refuse: Refuse) {
    for (const [i, path] of [...ignored, ...unread].entries()) {
      const [holder, name] = [partAt(input, path.slice(0, -1)), path[path.length - 1]]
      if (holder === undefined) continue
      if (!this.unknown.has(holder)) this.unknown.set(holder, {})
      setField(this.unknown.get(holder) as Fields, name, partAt(stored, path))
      if (i < ignored.length) this.#rejected.set(holder, [...this.#rejected.get(holder) ?? [], name])
    }
    this.root = this.#record(input, output)
  }

  /** Finds the origins of the objects in the new value. */
  trace (next: unknown): void {
    const seen = new Set([next])
    for (const value of seen) if (isRecord(value) || Array.isArray(value)) for (const part of Object.values(value)) seen.add(part)
    for (const value of seen) this.#present.add(this.#partOf.get(value))
    const gone = [...this.#partOf.values()].filter(part => !this.#present.has(part) && part.printed[0] === '{')
    this.#gone = groupBy(gone, part => part.identity)
    this.#follow(next, this.#partOf.get(next) ?? this.root, [])
    const lost = gone.filter(part => part.hides && !this.#copied.has(part))
    for (const [value, path] of this.#new) {
      const isAlike = ({ parts }: Part): boolean => Object.keys(value).some(name => parts?.has(name))
      if (lost.some(isAlike)) this.#refuseCopy(path)
    }
  }

  /** @param before - the part that was in the place of the value */
  of (value: unknown, before: Part | undefined): Part | undefined { return this.#originOf.has(value) ? this.#originOf.get(value) : before }

  isOld (value: unknown): boolean { return this.#partOf.has(value) }

  /** `hasNewId`: the value is, or is inside, an object that is known to be new. */
  #follow (value: unknown, origin: Part | undefined, path: Path, hasNewId = false): void {
    if (!isObject(value) || this.#originOf.has(value)) return
    this.#originOf.set(value, origin)
    if (origin?.hides === true && !this.#partOf.has(value) && !Array.isArray(value)) {
      if (this.#copied.has(origin)) this.#refuseCopy(path)
      this.#copied.add(origin)
    }
    if (!isRecord(value) && !Array.isArray(value)) return
    const olds = Array.isArray(value) ? [...origin?.parts?.values() ?? []] : []
    const [equals, named] = [groupBy(olds, old => old.printed), groupBy(olds.filter(old => !this.#present.has(old)), old => old.identity)]
    for (const [name, part] of Object.entries(value as Fields)) {
      if (!isObject(part)) continue
      const [here, identity, at] = [origin?.parts?.get(name), identityOf(part), [...path, name]]
      const isElement = Array.isArray(value)
      const found = this.#partOf.get(part) ?? (isElement
        ? only(named.get(identity)) ?? (olds.length === value.length && here?.printed === print(part) ? here : undefined)
        : here?.identity === identity && !(here?.hides === true && identity === undefined && this.#present.has(here)) ? here : undefined)
      const moved = origin === undefined ? undefined : only(this.#gone.get(identity)?.filter(old => hasSameNames(old, part)))
      // Without hidden data, a wrong guess does no harm: the result is checked.
      const guess = [equals.get(print(part))?.[0], here].find(old => old?.hides === false)
      const chosen = found ?? moved ?? (isElement ? undefined : this.#replaced(here, part, at)) ?? guess
      const isNew = (found ?? moved) === undefined && chosen?.hides !== true
      if (isNew && !hasNewId && isRecord(part) && idOf(part) === undefined) this.#new.push([part, at])
      this.#follow(part, chosen, at, hasNewId || (isNew && idOf(part) !== undefined))
    }
  }

  /** Returns the old object of a field, if the one with another id or name is a changed copy of it. */
  #replaced (old: Part | undefined, value: Fields, path: Path): Part | undefined {
    if (old?.hides !== true || (idOf(value) !== undefined && old.identity?.startsWith('id ') === true)) return undefined
    const isAlike = Object.entries(value).some(([name, field]) => old.parts?.get(name)?.printed === print(field))
    return isAlike && !this.#present.has(old) ? old : this.#refuseCopy(path)
  }

  #refuseCopy (path: Path): never {
    return this.refuse(path, 'it may be a new object or the copy of one with stored data that the schema hides',
      'change or move the old object itself, give the objects an `id`, or remove and add in two updates')
  }

  #record (input: unknown, output: unknown, isFallback = false): Part {
    const known = this.#partOf.get(output)
    if (known !== undefined) return { ...known, input }
    const matched = Array.isArray(input) && Array.isArray(output) ? inputsOf(input, output) : undefined
    const isAssumed = matched === undefined && Array.isArray(input) && Array.isArray(output) && output.length === input.length
    const isParallel = matched !== undefined || isAssumed || (isRecord(input) && isRecord(output))
    const parts = isParallel ? new Map<string, Part>() : undefined
    const isOpaque = !isParallel && input !== undefined && isObject(output) && typeof output.toJSON !== 'function' && hidesData(output)
    const part = { input, printed: print(output), identity: identityOf(output), parts, isOpaque, isFallback, isAssumed, hides: false }
    if (isObject(output) && input !== undefined) this.#partOf.set(output, part)
    for (const [name, value] of Object.entries(isParallel ? output as Fields : {})) {
      if (value === undefined) continue
      parts?.set(name, this.#record(fieldOf(matched ?? input, name), value, this.#rejected.get(input)?.includes(name)))
    }
    part.hides = isObject(input) && (parts === undefined
      ? Array.isArray(output) || this.#hasUnknown(input)
      : this.unknown.has(input) || Object.keys(input).some(name => parts.get(name)?.hides ?? true))
    return part
  }

  #hasUnknown (input: unknown): boolean {
    return isObject(input) && (this.unknown.has(input) || Object.values(input).some(part => this.#hasUnknown(part)))
  }
}

const only = <T>(all: readonly T[] | undefined): T | undefined => all?.length === 1 ? all[0] : undefined
const hasSameNames = ({ parts }: Part, value: Fields): boolean => [...parts?.keys() ?? []].every(name => Object.hasOwn(value, name))

/** Returns the input for each output, also if the schema has sorted or filtered them. */
function inputsOf (inputs: readonly unknown[], outputs: readonly unknown[]): unknown[] | undefined {
  const [equals, named] = [groupBy(inputs.toReversed(), input => print(input)), groupBy(inputs, identityOf)]
  return [outputs.map(output => equals.get(print(output))?.pop()), outputs.map(output => only(named.get(identityOf(output))))]
    .find((found, i) => !found.includes(undefined) && (i === 0 || new Set(found).size === found.length))
}
