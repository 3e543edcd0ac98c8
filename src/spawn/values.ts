import { isDeepStrictEqual } from 'node:util'
import { privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import { isPeerId, isPrivateKey } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { isMultiaddr, multiaddr } from '@multiformats/multiaddr'
import { copyOf } from '../base/bytes.js'
import { isBytes, isDate, isMap, isPromise } from '../base/realms.js'
import * as errors from '../errors.js'
import * as requestErrors from '../base/request-errors.js'
import * as retries from '../requests/protocol/retry.js'

/** A value that the structured clone keeps as it is, and that nobody changes any more. It is neither searched nor copied. */
export class Plain<T> { constructor (readonly value: T) {} }

/** Stands for a value that cannot be cloned. It is a Map, which nothing else in a packed value is. */
export const tagged = (kind: string, payload?: unknown): Map<string, unknown> => new Map([[kind, payload]])

/** Packs or unpacks the values whose meaning depends on a call. Returns undefined for all others. */
export type PackOwn = (value: object) => unknown
export type UnpackOwn = (kind: string, payload: unknown) => unknown

/** Deeper values are left out. Only a cycle is that deep. */
const MAX_DEPTH = 12

const BUILT_IN = { Error, TypeError, RangeError, SyntaxError, ReferenceError, URIError }
/** Has the classes that errors keep, by their names. An error of another class gets the nearest one that it extends. */
const PROTOTYPES = new Map(Object.entries({ ...BUILT_IN, ...errors, ...requestErrors, ...retries })
  .flatMap(([name, value]) => typeof value === 'function' ? [[name, value.prototype as object] as const] : []))
const CLASS_NAMES = new Map([...PROTOTYPES].map(([name, prototype]) => [prototype, name]))

interface PackedError {
  readonly kind: string
  readonly message: string
  readonly stack?: string
  readonly cause?: unknown
  readonly fields: object
  /** The `key` of an InvalidValueError or an OutOfBoundsError, which is not enumerable. */
  readonly key?: string | undefined
}

/** Returns a copy of a value that the structured clone can carry. */
export function pack (value: unknown, own: PackOwn, depth = 0): unknown {
  if (typeof value === 'symbol') return String(value)
  if (value === null || (typeof value !== 'object' && typeof value !== 'function')) return value
  if (value instanceof Plain) return tagged('plain', value.value)
  if (isBytes(value)) return copyOf(value)
  const special = own(value)
  if (special !== undefined || typeof value === 'function' || depth > MAX_DEPTH) return special
  const inner = (item: unknown): unknown => pack(item, own, depth + 1)
  if (Array.isArray(value)) return value.map(inner)
  if (errors.isError(value)) return tagged('error', packError(value, inner))
  if (isPeerId(value)) return tagged('peer', value.toString())
  if (isMultiaddr(value)) return tagged('address', value.toString())
  if (isPrivateKey(value)) return tagged('key', privateKeyToProtobuf(value))
  // These keep their kind, so that the other side refuses them in the place of options.
  if (isDate(value)) return tagged('date', value.getTime())
  if (isMap(value)) return tagged('map', inner([...value]))
  if (isPromise(value)) return tagged('promise', undefined)
  const packed = Object.fromEntries(Object.entries(value).map(([name, item]) => [name, inner(item)]))
  const inherited = inheritedOf(value)
  return inherited === undefined ? packed : tagged('heir', [packed, inner(inherited)])
}

/** Packs a value that belongs to no call. */
export function packData (value: unknown): unknown { return pack(value, () => undefined) }

/** Returns whether {@link packData} would make `packed` of a value. It copies no plain data, and so is several times as fast. */
export function isPackedAs (value: unknown, packed: unknown): boolean {
  if (typeof value !== 'object' || value === null || typeof packed !== 'object' || packed === null) return Object.is(value, packed)
  if (Array.isArray(value)) {
    return Array.isArray(packed) && value.length === packed.length && value.every((item, i) => isPackedAs(item, packed[i]))
  }
  if (isRecord(value) && isRecord(packed)) {
    const names = Object.keys(value)
    return names.length === Object.keys(packed).length && names.every(name => name in packed && isPackedAs(value[name], packed[name]))
  }
  if (isMap(packed) && (isPeerId(value) || isMultiaddr(value))) {
    return packed.get(isPeerId(value) ? 'peer' : 'address') === value.toString()
  }
  return isDeepStrictEqual(packData(value), packed)
}

/** Returns whether an object is of no class. */
function isRecord (value: object): value is Record<string, unknown> {
  return Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null
}

/** Returns a copy of options without one of them. It inherits what they do, because only their own names are checked. */
export function without<T extends object> (options: T, name: keyof T): T {
  const [inherited, own] = [{ ...inheritedOf(options) } as T, { ...options }]
  delete inherited[name]
  delete own[name]
  return Object.setPrototypeOf(own, inherited) as T
}

/** Options may be getters or methods of a class, or come from a prototype with defaults. */
function inheritedOf (value: object): object | undefined {
  let found: Record<string, unknown> | undefined
  for (let from = value; (from = Object.getPrototypeOf(from) as object) !== null && Object.getPrototypeOf(from) !== null;) {
    for (const name of Object.getOwnPropertyNames(from).filter(name => name !== 'constructor')) {
      const item: unknown = Reflect.get(value, name)
      found = { ...found, [name]: typeof item === 'function' ? item.bind(value) : item }
    }
  }
  return found
}

export function unpack (value: unknown, own: UnpackOwn): unknown {
  if (typeof value !== 'object' || value === null || isBytes(value)) return value
  if (Array.isArray(value)) return value.map(item => unpack(item, own))
  if (!isMap(value)) return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, unpack(item, own)]))
  const [[kind, payload]] = value as Map<string, unknown>
  switch (kind) {
    case 'plain': return payload
    case 'heir': return Object.setPrototypeOf(...unpack(payload, own) as [object, object])
    case 'error': return unpackError(payload as PackedError, own)
    case 'peer': return peerIdFromString(payload as string)
    case 'address': return multiaddr(payload as string)
    case 'key': return privateKeyFromProtobuf(payload as Uint8Array)
    case 'date': return new Date(payload as number)
    case 'map': return new Map(unpack(payload, own) as Array<[unknown, unknown]>)
    case 'promise': return Promise.resolve()
    default: return own(kind, payload)
  }
}

function packError (error: Error, inner: (item: unknown) => unknown): PackedError {
  // Errors of libraries may refer to sockets and the like.
  const fields = Object.entries(error).filter(([, item]) => ['string', 'number', 'boolean'].includes(typeof item))
  const { name, message, stack, cause } = error
  const key = errors.hasKeyField(error) ? error.key : undefined
  const packed = { kind: kindOf(error), message, stack, key, fields: { name, ...Object.fromEntries(fields) } }
  return cause === undefined ? packed : { ...packed, cause: inner(cause) }
}

function kindOf (error: object): string {
  const prototype = Object.getPrototypeOf(error) as object | null
  if (prototype === null) return Error.name
  const name = prototype.constructor?.name
  // Each realm has built-in classes of its own. A class of a library may have the name of one of ours.
  return CLASS_NAMES.get(prototype) ?? (Object.hasOwn(BUILT_IN, name) ? name : kindOf(prototype))
}

function unpackError ({ kind, message, stack, cause, fields, key }: PackedError, own: UnpackOwn): Error {
  const error = new Error(message, cause === undefined ? undefined : { cause: unpack(cause, own) })
  Object.setPrototypeOf(error, PROTOTYPES.get(kind) as object)
  return errors.withKey(Object.assign(error, fields, { stack }), key)
}
