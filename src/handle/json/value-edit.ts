/**
 * Carries the change of an update over to the stored value. The function gets the output of the schema, and what it returns unchanged
 * must not be stored: the next read would transform it again.
 */
import { fieldOf, hidesData, isObject, isRecord, isSame, partAt, print, setField } from './schema-values.js'
import type { Fields, Path } from './schema-values.js'

/** A part of the output, as it was before the function could change it in place. */
interface Part {
  /** The input for this part. Undefined if the schema has computed it. */
  readonly input: unknown
  readonly printed: string
  /** The fields or elements, if the part has the same shape as its input. */
  readonly parts: ReadonlyMap<string, Part> | undefined
  /** The part can change without a trace in `printed`. */
  readonly isOpaque: boolean
}

/** An input of undefined leaves the field out. */
interface Merged { readonly input: unknown }

/** Is called with the part of a value that an update cannot carry over. */
type Refuse = (path: Path, problem: string) => never

/** One attempt of an update. Call `merge`, `restore` and `verify`, in this order. */
export class ValueEdit {
  readonly #root: Part
  readonly #partOf = new Map<unknown, Part>()
  /** For each object of the input, its stored fields that the schema does not know. */
  readonly #unknown = new Map<unknown, Fields>()
  readonly #kept: Array<[Path, Fields]> = []
  /** Each gets the new input and its output. */
  readonly #checks: Array<(input: unknown, output: unknown) => void> = []

  /** @param input - `stored` with its defaults, and without the fields at `dropped` */
  constructor (stored: unknown, dropped: readonly Path[], input: unknown, output: unknown, private readonly refuse: Refuse) {
    for (const path of dropped) {
      const holder = partAt(input, path.slice(0, -1))
      if (holder === undefined) continue
      if (!this.#unknown.has(holder)) this.#unknown.set(holder, {})
      setField(this.#unknown.get(holder) as Fields, path[path.length - 1], partAt(stored, path))
    }
    this.#root = this.#record(input, output)
  }

  /** Returns the new input: the old one, with the parts that differ in `next`. */
  merge (next: unknown): unknown { return this.#merge(this.#root, next, [], []).input }

  /** Puts the unknown fields back into the new input. */
  restore (input: unknown): void {
    for (const [path, fields] of this.#kept) {
      const holder = partAt(input, path)
      if (!isRecord(holder)) continue
      for (const [name, value] of Object.entries(fields)) if (!Object.hasOwn(holder, name)) setField(holder, name, value)
    }
  }

  verify (input: unknown, output: unknown): void { for (const check of this.#checks) check(input, output) }

  #record (input: unknown, output: unknown): Part {
    const known = this.#partOf.get(output)
    if (known !== undefined) return { ...known, input }
    const isParallel = Array.isArray(input) ? Array.isArray(output) && output.length === input.length : isObject(input) && isRecord(output)
    const parts = isParallel ? new Map<string, Part>() : undefined
    const isOpaque = !isParallel && input !== undefined && isObject(output) && typeof output.toJSON !== 'function' && hidesData(output)
    const part = { input, printed: print(output), parts, isOpaque }
    if (isObject(output) && input !== undefined) this.#partOf.set(output, part)
    if (parts === undefined) return part
    const inputs = Array.isArray(input) ? inOrderOf(input, output as unknown[]) : input
    for (const [name, value] of Object.entries(output as Fields)) {
      if (value !== undefined) parts.set(name, this.#record(fieldOf(inputs, name), value))
    }
    return part
  }

  /** `outer` has the objects around `next`. A cycle is left to the check of the JSON. */
  #merge (before: Part | undefined, next: unknown, path: Path, outer: readonly unknown[]): Merged {
    // An object that the function has moved takes its input along.
    const part = this.#partOf.get(next) ?? before
    if (outer.includes(next)) return { input: next }
    if (part?.printed === print(next) && !part.isOpaque) return this.#keep(part.input, path)
    const isArray = Array.isArray(next)
    if (!isArray && !isRecord(next)) return { input: next }
    const like = part?.parts !== undefined && Array.isArray(part.input) === isArray ? part : undefined
    if (like === undefined && part?.printed[0] === (isArray ? '[' : '{')) this.#expect(path, next, false)
    if (isArray) return { input: this.#mergeArray(like, next, path, [...outer, next]) }
    // The check of the JSON must see an instance, because it refuses those with getters.
    const merged = Object.create(like === undefined || !this.#partOf.has(next) ? Object.getPrototypeOf(next) : null) as Fields
    const fields = Object.entries(next).map(([name, value]): [string, unknown] =>
      [name, this.#merge(like?.parts?.get(name), value, [...path, name], [...outer, next]).input])
    for (const [name, value] of [...like === undefined ? [] : this.#unseenFields(like, next, path), ...fields]) {
      if (value !== undefined) setField(merged, name, value)
    }
    return { input: merged }
  }

  /** Returns the fields of the input that the output lacks, as after a renaming, unless the function has built a new input. */
  #unseenFields ({ input, parts = new Map<string, Part>() }: Part, next: Fields, path: Path): Array<[string, unknown]> {
    this.#keepUnknown(input, path)
    const computed = [...parts].filter(([, part]) => part.input === undefined)
    const isNewInput = computed.length > 0 && computed.every(([name]) => fieldOf(next, name) === undefined)
    const unseen = isNewInput ? [] : Object.entries(input as Fields).filter(([name]) => !parts.has(name) && !Object.hasOwn(next, name))
    for (const [name, part] of parts) {
      const wanted = fieldOf(next, name)
      const mayBeLost = wanted === undefined ? part.input === undefined && unseen.length > 0 : print(wanted) !== part.printed
      if (mayBeLost) this.#expect([...path, name], wanted, true)
    }
    return unseen.map(([name, value]) => [name, this.#keep(value, [...path, name]).input])
  }

  #mergeArray (before: Part | undefined, next: unknown[], path: Path, outer: readonly unknown[]): unknown[] {
    const olds = [...before?.parts?.values() ?? []]
    const origins = this.#originsOf(olds, next, path)
    const unchanged = origins.filter((part, i): part is Part => part?.printed === print(next[i]))
    // A schema that sorts makes the positions of input and output differ. The wrong element would then change.
    this.#checks.push((_, output) => {
      const names = new Set(unchanged.flatMap(({ input }) => isRecord(input) ? Object.keys(input) : []))
      const found = new Set(Object.values(partAt(output, path) ?? []).map(element => printKnown(this.#record(element, element), names)))
      if (unchanged.some(part => !found.has(printKnown(part, names)))) this.refuse(path, 'the schema would change other elements too')
    })
    return Array.from(next, (element, i) => this.#merge(origins[i], element, [...path, String(i)], outer).input)
  }

  /** Returns for each element the old one from which the function has made it. */
  #originsOf (olds: readonly Part[], next: readonly unknown[], path: Path): Array<Part | undefined> {
    const equals = new Map<string, Part[]>()
    /** Has null for a value that several elements have in this field. */
    const owners = new Map<string, Part | null>()
    for (const old of olds.toReversed()) {
      if (equals.get(old.printed)?.push(old) === undefined) equals.set(old.printed, [old])
      for (const [name, { printed }] of old.parts ?? []) owners.set(`${name} ${printed}`, owners.has(`${name} ${printed}`) ? null : old)
    }
    const origins = next.map(element => {
      const same = equals.get(print(element))
      return this.#partOf.get(element) ?? (same?.length === 1 ? same[0] : same?.pop())
    })
    const taken = new Set(origins)
    return origins.map((origin, i) => {
      const element = next[i]
      if (origin !== undefined || !isObject(element)) return origin
      const marks = Object.entries(element).map(([name, value]) => [name, print(value)])
      const similar = new Set(marks.flatMap(([name, printed]) => owners.get(`${name} ${printed}`) ?? []))
      const free = [...similar].filter(old => !taken.has(old))
      const isMostlySame = (old: Part): boolean =>
        2 * marks.filter(([name, printed]) => old.parts?.get(name)?.printed === printed).length > marks.length
      const [here, likely] = [olds.length === next.length && !taken.has(olds[i]) ? olds[i] : undefined, free.filter(isMostlySame)]
      if (likely.length === 1) return likely[0]
      if (here !== undefined && free.every(old => old === here)) return here
      // As a new element, it would lose the unknown fields of its origin, and the values that it has copied would be transformed again.
      const hasCopied = ([name, printed]: string[]): boolean =>
        olds.some(({ parts }) => parts?.get(name)?.printed === printed && isTransformed(parts.get(name) as Part))
      if (free.some(old => this.#unknown.has(old.input)) || marks.some(hasCopied)) {
        this.refuse([...path, String(i)], 'it may be a new element or the copy of an old one')
      }
      return undefined
    })
  }

  /** Notes that the result must have `wanted` at `path`. `mayBeInput`: it may instead be a field that the schema reads. */
  #expect (path: Path, wanted: unknown, mayBeInput: boolean): void {
    this.#checks.push((input, output) => {
      if ((mayBeInput && partAt(input, path) !== undefined) || isSame(partAt(output, path), wanted)) return
      this.refuse(path, 'a transform of the schema computes it')
    })
  }

  #keep (input: unknown, path: Path): Merged {
    if (this.#unknown.size > 0 && isObject(input)) {
      this.#keepUnknown(input, path)
      for (const [name, part] of Object.entries(input)) this.#keep(part, [...path, name])
    }
    return { input }
  }

  #keepUnknown (input: unknown, path: Path): void {
    const fields = this.#unknown.get(input)
    if (fields !== undefined) this.#kept.push([path, fields])
  }
}

const isTransformed = ({ input, printed }: Part): boolean => input !== undefined && print(input) !== printed

/** Prints an element without the fields that the schema computes, which may depend on the other elements. */
function printKnown ({ printed, parts, input }: Part, names: ReadonlySet<string>): string {
  return parts === undefined || Array.isArray(input) ? printed : [...names].map(name => parts.get(name)?.printed).join()
}

/** Returns the inputs in the order of the outputs, if the schema has only sorted them. */
function inOrderOf (inputs: unknown[], outputs: readonly unknown[]): unknown[] {
  const byText = new Map(inputs.map(input => [print(input), input]))
  const sorted = outputs.map(output => byText.get(print(output)))
  return sorted.includes(undefined) || new Set(sorted).size < inputs.length ? inputs : sorted
}
