import { InvalidArgumentError } from '../../errors.js'
import { describe } from '../../base/arguments.js'

export const MAX_NAME_BYTES = 255
const encoder = new TextEncoder()

/**
 * Returns `\0<kind>/<name>\0`, the prefix of all keys of one lock, election and so on. Names contain no zero byte, so the final one
 * separates the keys of `a` from those of `a/b`.
 */
export function ownPrefix (kind: string, name: unknown): Uint8Array {
  return encoder.encode(`\0${kind}/${checkName(name, 'The name')}\0`)
}

export const semaphorePrefix = (name: string): Uint8Array => ownPrefix('sem', name)

/** Checks a name: a non-empty string of at most 255 bytes without zero bytes. `what` names it in error messages. */
export function checkName (name: unknown, what: string): string {
  checkText(name, MAX_NAME_BYTES, what)
  if (name.includes('\0')) throw new InvalidArgumentError(`${what} must not contain a zero byte`)
  return name
}

/** Returns the UTF-8 bytes of a non-empty string that has at most `max` bytes. */
export function encodeText (text: unknown, max: number, what: string): Uint8Array {
  checkText(text, max, what)
  return encoder.encode(text)
}

function checkText (text: unknown, max: number, what: string): asserts text is string {
  if (typeof text !== 'string' || text === '') throw new InvalidArgumentError(`${what} must be a non-empty string, got ${describe(text)}`)
  // All unpaired surrogates have the same UTF-8 encoding, so two different names could mean the same key.
  if (!text.isWellFormed()) throw new InvalidArgumentError(`${what} must be valid Unicode: it contains half of a surrogate pair`)
  // A string has at least as many bytes as UTF-16 units, so one that is too long need not be measured.
  const bytes = text.length > max ? text.length : Buffer.byteLength(text)
  if (bytes > max) throw new InvalidArgumentError(`${what} has ${bytes} bytes, at most ${max} are allowed`)
}

/** Returns `prefix` followed by the number as 8 bytes, big-endian, so that keys sort by number. */
export function numberedKey (prefix: Uint8Array, number: number): Uint8Array {
  const key = new Uint8Array(prefix.byteLength + 8)
  key.set(prefix)
  new DataView(key.buffer).setBigUint64(prefix.byteLength, BigInt(number))
  return key
}

/** Returns the number at the end of a key that {@link numberedKey} has made. */
export function numberOfKey (key: Uint8Array): number {
  return Number(new DataView(key.buffer, key.byteOffset).getBigUint64(key.byteLength - 8))
}
