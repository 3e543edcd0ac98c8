/** Inspects the inputs of a schema, which are JSON, and its outputs, which can be any value. */
import { inspect, types } from 'node:util'
import { isDate, isMap } from '../../../base/realms.js'

export type Fields = Record<string, unknown>
/** The way to a part of a value, from its end. The whole value has none. */
export type Path = { readonly name: string, readonly outer: Path, readonly depth: number } | undefined

export const pathTo = (outer: Path, name: string): Path => ({ name, outer, depth: (outer?.depth ?? 0) + 1 })

/** The use of a private field, also as compilers write it. */
const PRIVATE_FIELD = /\.#|private(?:Field)?Get/i

export const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null

/** Returns whether a value is an object, and no array, whose whole state is in its properties. */
export function isRecord (value: unknown): value is Fields {
  if (!isObject(value) || Object.prototype.toString.call(value) !== '[object Object]') return false
  for (let at = Object.getPrototypeOf(value); at !== null && Object.getPrototypeOf(at) !== null; at = Object.getPrototypeOf(at)) {
    if (PRIVATE_FIELD.test(String(at.constructor))) return false
  }
  return true
}

export const fieldOf = (value: unknown, name: string): unknown => isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined
export const partAt = (value: unknown, path: Path): unknown => path === undefined ? value : fieldOf(partAt(value, path.outer), path.name)

export const print = (value: unknown): string => inspect(value, { depth: null, maxArrayLength: null, maxStringLength: null, getters: true })

/** Sets a field, also one with the name `__proto__`. Undefined removes it. */
export function setField (holder: Fields, name: string, value: unknown): void {
  if (value === undefined) delete holder[name]
  else Object.defineProperty(holder, name, { value, enumerable: true, writable: true, configurable: true })
}

function partsOf (value: unknown): unknown[] | undefined {
  if (Array.isArray(value) || isMap(value) || types.isSet(value)) return [...value]
  return isRecord(value) ? Object.values(value) : undefined
}

/** Gives equal values the same id, whatever the order of their fields. It looks at each object once, so it misses later changes. */
export class ValueIds {
  readonly #known = new Map<unknown, string>()

  /** @param byContent - shared with the instance that has seen the values before they were changed */
  constructor (readonly byContent = new Map<string, string>()) {}

  of (value: unknown): string {
    if (typeof value === 'string') return JSON.stringify(value)
    if (!isObject(value)) return typeof value === 'function' ? '?' : typeof value === 'bigint' ? `${value}n` : String(value)
    const known = this.#known.get(value)
    if (known !== undefined) return known
    // For a cycle.
    this.#known.set(value, '?')
    const content = this.#contentOf(value)
    const id = this.byContent.get(content) ?? `#${this.byContent.size}`
    this.byContent.set(content, id)
    this.#known.set(value, id)
    return id
  }

  areSame (one: unknown, other: unknown): boolean { return one === other || this.of(one) === this.of(other) }

  #contentOf (value: Fields): string {
    if (isRecord(value)) {
      const names = Object.keys(value).filter(name => value[name] !== undefined).sort()
      return `{${names.map(name => `${JSON.stringify(name)}:${this.of(value[name])}`).join()}}`
    }
    const parts = partsOf(value)
    if (parts !== undefined) return `${Array.isArray(value) ? '' : '#'}[${parts.map(part => this.of(part)).join()}]`
    const { toJSON } = value as Fields
    return `<${typeof toJSON === 'function' ? this.of(toJSON.call(value)) : print(value)}>`
  }
}

/** Returns whether a value may hold data that its id does not show, as a function or a private field does. */
export function hidesData (value: unknown, known = new Map<unknown, boolean>()): boolean {
  if (!isObject(value) || isDate(value)) return typeof value === 'function'
  if (!known.has(value)) known.set(value, false).set(value, partsOf(value)?.some(part => hidesData(part, known)) ?? true)
  return known.get(value) === true
}

/**
 * Returns the index of the input for each element of an output, also if the schema has sorted or filtered them. The elements are matched by
 * all values that the schema leaves as they are, or else by their positions. Returns undefined if neither is possible.
 */
export function matchElements (inputs: readonly unknown[], outputs: readonly unknown[]): number[] | undefined {
  const names = Object.keys(isObject(outputs[0]) ? outputs[0] : {}).filter(name => {
    if (!inputs.every(input => fieldOf(input, name) !== undefined && !isObject(fieldOf(input, name)))) return false
    const given = new Set(inputs.map(input => fieldOf(input, name)))
    return outputs.every(output => given.has(fieldOf(output, name)))
  })
  const signatureOf = (value: unknown): string =>
    isObject(value) ? JSON.stringify(names.map(name => fieldOf(value, name))) : `${typeof value} ${String(value)}`
  const free = Map.groupBy([...inputs.keys()].reverse(), i => signatureOf(inputs[i]))
  const signatures = Array.from(outputs, signatureOf)
  const found = signatures.map(signature => free.get(signature)?.pop() ?? -1)
  const isClear = found.every((i, at) => i >= 0 && (!isObject(inputs[i]) || free.get(signatures[at])?.length === 0))
  return isClear ? found : inputs.length === outputs.length ? [...inputs.keys()] : undefined
}
