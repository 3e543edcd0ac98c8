/**
 * Carries the change of an update over to the stored value. The function gets the output of the schema, and what it returns unchanged
 * must not be stored: the next read would transform it again. The result counts only if a read gives what the function has returned.
 */
import { copyData, isDate } from '../../../base/realms.js'
import { fieldOf, groupBy, isObject, isRecord, partAt, print, setField } from './schema-values.js'
import { identityOf } from './value-origins.js'
import type { Fields, Path } from './schema-values.js'
import type { StoredForm, Trials } from './stored-form.js'
import type { Part, Refuse, ValueOrigins } from './value-origins.js'

/** A part that a read would not give as the function has returned it. */
interface Difference { readonly path: Path, readonly wanted: unknown, readonly read: unknown, readonly part: Part | undefined }

/** One way to store the result of an update. Call `merge`, `verify` and `restore`, in this order. */
export class ValueEdit {
  /** Each puts hidden data back into the part of the new input at its path. */
  readonly #hidden: Array<[Path, (holder: unknown) => void]> = []

  /** @param isRewrite - whether unchanged parts are stored as the function has seen them */
  constructor (private readonly origins: ValueOrigins, private readonly isRewrite: boolean, private readonly refuse: Refuse) {}

  /** Returns the new input, without the data that the schema hides. */
  merge (next: unknown): unknown { return this.#merge(this.origins.root, next, [], []) }

  restore (input: unknown): unknown {
    for (const [path, put] of this.#hidden) put(partAt(input, path))
    return input
  }

  /** Refuses a new input that does not read as `next`. It is not whole if the schema has dropped a field that the function has added. */
  * verify (next: unknown, form: StoredForm): Trials<{ isWhole: boolean }> {
    const refuse = ({ path }: Difference): never => this.refuse(path, 'the schema would make a read give something else there')
    const normalized: Difference[] = []
    let isWhole = true
    for (const difference of this.#compare(this.origins.root, next, form.output, [])) {
      const { path, wanted, read, part } = difference
      const isStored = partAt(form.input, path) !== undefined
      const holder = partAt(form.output, path.slice(0, -1))
      if (!isStored && part === undefined && isRecord(holder) && !Object.hasOwn(holder, path[path.length - 1])) isWhole = false
      else if (!isStored || wanted === undefined || isDate(wanted)) refuse(difference)
      // The function has returned an input on purpose, such as a string where the schema gives a Date. So the read may differ.
      else if (typeOf(wanted) !== typeOf(read)) continue
      else if (isObject(read) || (typeof read !== 'string' && print(read) === part?.printed)) refuse(difference)
      else normalized.push(difference)
    }
    // The schema may normalize a value, as trimming does. That is harmless if a second run changes nothing more.
    const reads = new Map(normalized.map(({ path, read }) => [path, read]))
    if (reads.size > 0 && !(yield * form.isSameWith([...reads.keys()], path => reads.get(path)))) refuse(normalized[0])
    return { isWhole }
  }

  #compare (before: Part | undefined, wanted: unknown, read: unknown, path: Path): Difference[] {
    const [part, printed] = [this.origins.of(wanted, before), print(wanted)]
    // A field that the schema computes may change with the fields that the function has changed.
    if (printed === print(read) || (part?.input === undefined && part?.printed === printed && !this.isRewrite)) return []
    const whole = [{ path, wanted, read, part }]
    if (isRecord(wanted) && isRecord(read)) {
      if (part?.printed === printed && identityOf(wanted) !== identityOf(read)) return whole
      const isRenamed = unseenFields(part, wanted).length > 0
      const removed = [...isRenamed ? part?.parts ?? [] : []].filter(([, { input }]) => input === undefined).map(([name]) => name)
      return [...new Set([...Object.keys(wanted).filter(name => wanted[name] !== undefined), ...removed])]
        .flatMap(name => this.#compare(part?.parts?.get(name), fieldOf(wanted, name), fieldOf(read, name), [...path, name]))
    }
    if (!Array.isArray(wanted) || !Array.isArray(read) || wanted.length !== read.length) return whole
    // The schema may have sorted the elements.
    const keyOf = (element: unknown): string => identityOf(element) ?? print(element)
    const groups = groupBy(read.toReversed(), keyOf)
    const sorted = wanted.map(element => groups.get(keyOf(element))?.pop())
    const [reads, olds] = [sorted.includes(undefined) ? read : sorted, elementsOf(part)]
    return wanted.flatMap((element, i) => this.#compare(olds(element, i), element, reads[i], [...path, String(i)]))
  }

  /** Returns the input for `next`, or undefined to omit it. `outer` has the objects around it. The check of the JSON finds a cycle. */
  #merge (before: Part | undefined, next: unknown, path: Path, outer: readonly unknown[]): unknown {
    if (outer.includes(next)) return next
    const part = this.origins.of(next, before)
    const isArray = Array.isArray(next)
    const isContainer = isArray || isRecord(next)
    const like = part?.parts !== undefined && isContainer && Array.isArray(part.input) === isArray ? part : undefined
    const isUnchanged = part?.printed === print(next) && !part.isOpaque
    if (part?.isFallback === true && (isUnchanged || isContainer)) {
      this.refuse(path, 'the function has seen a fallback of the schema instead of the stored value')
    }
    // Parts with hidden data are merged one by one, because equal ones may have changed places.
    if (isUnchanged && like?.hides !== true && !(this.isRewrite && (isContainer || !isObject(next)))) return this.#keep(part.input, path)
    const isReshaped = like === undefined ? isContainer || isUnchanged : like.isAssumed && this.isRewrite && like.parts?.size !== 1
    if (part?.hides === true && isReshaped) {
      this.refuse(path, 'the schema has reshaped it, and stored data that it hides would be lost')
    }
    if (!isContainer) return next
    const within = [...outer, next]
    if (isArray) {
      const olds = elementsOf(like)
      const merged = Array.from(next, (element, i) => this.#merge(olds(element, i), element, [...path, String(i)], within))
      if (like !== undefined) this.#keepFiltered(like, path)
      return merged
    }
    // The check of the JSON must see a new instance, because it refuses those with getters.
    const merged = Object.create(like !== undefined && this.origins.isOld(next) ? null : Object.getPrototypeOf(next)) as Fields
    if (like !== undefined) this.#keepUnknown(like.input, path, like)
    for (const [name, value] of unseenFields(like, next)) setField(merged, name, this.#keep(value, [...path, name]))
    for (const [name, value] of Object.entries(next)) {
      setField(merged, name, this.#merge(like?.parts?.get(name), value, [...path, name], within))
    }
    return merged
  }

  /** Keeps the elements that the schema has filtered out, at their old positions. */
  #keepFiltered ({ input, parts }: Part, path: Path): void {
    const shown = groupBy(parts?.values() ?? [], part => isObject(part.input) ? undefined : print(part.input))
    const objects = new Set([...parts?.values() ?? []].map(part => part.input))
    for (const [i, element] of (input as unknown[]).entries()) {
      if (isObject(element) ? objects.has(element) : shown.get(print(element))?.pop() !== undefined) continue
      const edit = new ValueEdit(this.origins, false, this.refuse)
      const whole = edit.restore(copyData(edit.#keep(element, [])))
      this.#hidden.push([path, holder => { if (Array.isArray(holder)) holder.splice(i, 0, whole) }])
    }
  }

  #keep (input: unknown, path: Path): unknown {
    if (this.origins.unknown.size > 0 && isObject(input)) {
      this.#keepUnknown(input, path)
      for (const [name, part] of Object.entries(input)) this.#keep(part, [...path, name])
    }
    return input
  }

  #keepUnknown (input: unknown, path: Path, like?: Part): void {
    for (const [name, value] of Object.entries(this.origins.unknown.get(input) ?? {})) {
      if (like?.parts?.get(name)?.isFallback === true) continue
      this.#hidden.push([path, holder => { if (isRecord(holder) && !Object.hasOwn(holder, name)) setField(holder, name, value) }])
    }
  }
}

const typeOf = (value: unknown): string => isRecord(value) ? 'record' : Object.prototype.toString.call(value)

/** Returns a function that gives the old element for a new one that is no object: an equal one. */
function elementsOf (list: Part | undefined): (element: unknown, index: number) => Part | undefined {
  const equals = groupBy([...list?.parts?.values() ?? []].reverse(), part => part.printed)
  return (element, index) => {
    const same = equals.get(print(element))
    return (same?.length === 1 ? same[0] : same?.pop()) ?? (isObject(element) ? list?.parts?.get(String(index)) : undefined)
  }
}

/** Returns the fields of the input that the output lacks, as after a renaming, unless the function has built a new input. */
function unseenFields (old: Part | undefined, next: Fields): Array<[string, unknown]> {
  const { input, parts } = old ?? {}
  if (parts === undefined) return []
  const unseen = Object.entries(input as Fields).filter(([name]) => !parts.has(name))
  const computed = [...parts].filter(([, part]) => part.input === undefined)
  const isNewInput = computed.length > 0 && computed.every(([name]) => fieldOf(next, name) === undefined) &&
    unseen.some(([name]) => Object.hasOwn(next, name))
  return isNewInput ? [] : unseen.filter(([name]) => !Object.hasOwn(next, name))
}
