/** Inspects the inputs of a schema, which are JSON, and its outputs, which can be any value. */
import { inspect, types } from 'node:util'
import { isDate, isMap } from '../../../base/realms.js'

export type Fields = Record<string, unknown>
/** The names and indexes that lead to a part of a value. */
export type Path = readonly string[]

/** The use of a private field, also as compilers write it. */
const PRIVATE_FIELD = /\.#|private(?:Field)?Get/i
const WHOLE = { depth: null, maxArrayLength: null, maxStringLength: null, getters: true }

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
export const partAt = (value: unknown, path: Path): unknown => path.reduce(fieldOf, value)

/** Sets a field, also one with the name `__proto__`. Undefined removes it. */
export function setField (holder: Fields, name: string, value: unknown): void {
  if (value === undefined) delete holder[name]
  else Object.defineProperty(holder, name, { value, enumerable: true, writable: true, configurable: true })
}

function partsOf (value: unknown): unknown[] | undefined {
  if (Array.isArray(value) || isMap(value) || types.isSet(value)) return [...value]
  return isRecord(value) ? Object.values(value) : undefined
}

/** Returns a text that is the same for equal values, whatever the order of their fields. */
export function print (value: unknown, outer: readonly unknown[] = []): string {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'function' || outer.includes(value)) return '?'
  if (!isObject(value)) return typeof value === 'bigint' ? `${value}n` : String(value)
  const within = [...outer, value]
  if (isRecord(value)) {
    const names = Object.keys(value).filter(name => value[name] !== undefined).sort()
    return `{${names.map(name => `${JSON.stringify(name)}:${print(value[name], within)}`).join()}}`
  }
  const parts = partsOf(value)
  if (parts !== undefined) return `${Array.isArray(value) ? '' : '#'}[${parts.map(part => print(part, within)).join()}]`
  const { toJSON } = value as Fields
  return `<${typeof toJSON === 'function' ? print(toJSON.call(value), within) : inspect(value, WHOLE)}>`
}

export const isSame = (one: unknown, other: unknown): boolean => one === other || print(one) === print(other)

/** Returns whether a value may hold data that {@link print} does not show, as a function or a private field does. */
export function hidesData (value: unknown, seen = new Set<unknown>()): boolean {
  if (!isObject(value) || isDate(value) || seen.has(value)) return typeof value === 'function'
  seen.add(value)
  return partsOf(value)?.some(part => hidesData(part, seen)) ?? true
}

/** Leaves out the items without a key. */
export function groupBy<T> (items: Iterable<T>, keyOf: (item: T) => string | undefined): Map<string | undefined, T[]> {
  const groups = new Map<string | undefined, T[]>()
  for (const item of items) {
    const key = keyOf(item)
    if (key !== undefined && groups.get(key)?.push(item) === undefined) groups.set(key, [item])
  }
  return groups
}

/** Returns the parts of a value that are neither arrays nor records, with their paths. */
export function leavesOf (value: unknown, path: Path = [], outer: readonly unknown[] = []): Array<[Path, unknown]> {
  if (outer.includes(value) || (!Array.isArray(value) && !isRecord(value))) return [[path, value]]
  return Object.entries(value).flatMap(([name, part]) => leavesOf(part, [...path, name], [...outer, value]))
}
