export function concat (...parts: Uint8Array[]): Uint8Array { return concatAll(parts) }

/** Like {@link concat}, for a list of any length. Spreading a long list into arguments overflows the stack. */
export function concatAll (parts: readonly Uint8Array[]): Uint8Array { return fillWith(parts, new Uint8Array(lengthOf(parts))) }

/**
 * Joins arrays in memory from {@link allocateShared}, so a large result has a buffer of its own and can be freed. `Buffer.concat` takes up
 * to 32 KiB from Node's pool.
 */
export function concatShared (parts: readonly Uint8Array[]): Uint8Array { return fillWith(parts, allocateShared(lengthOf(parts))) }

const lengthOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, part) => sum + part.length, 0)

function fillWith (parts: readonly Uint8Array[], out: Uint8Array): Uint8Array {
  let offset = 0
  for (const part of parts) {
    out.set(part, offset)
    offset += part.length
  }
  return out
}

const SHARED_BYTES = 64 * 1024
/** Longest array that shares its buffer. */
const MAX_SHARED = SHARED_BYTES / 16
let shared: ArrayBufferLike = new ArrayBuffer(0)
let used = SHARED_BYTES

/**
 * Returns an array to be filled by the caller, whose bytes are not set to 0. Small arrays are views of a buffer that they share, because
 * allocating a buffer costs more than filling a small one. So use it only for data that is soon copied, sent or written: an array that is
 * kept also keeps the others in memory.
 */
export function allocateShared (length: number): Uint8Array {
  if (length > MAX_SHARED) return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer)
  if (used + length >= SHARED_BYTES) {
    shared = Buffer.allocUnsafeSlow(SHARED_BYTES).buffer
    used = 0
  }
  used += length
  return new Uint8Array(shared, used - length, length)
}

/**
 * Returns the bytes in a form that can be kept without keeping a much larger buffer in memory. This is a copy, unless they are long and
 * fill most of their buffer. So nobody may write into `bytes` afterwards.
 */
export function unshared<T extends Uint8Array> (bytes: T): T | Uint8Array<ArrayBuffer> {
  return bytes.length > MAX_SHARED && 2 * bytes.length > bytes.buffer.byteLength ? bytes : new Uint8Array(bytes)
}

const utf8 = new TextEncoder()
/** Longest string that `utf8Bytes` encodes without a TextEncoder, which takes a µs even for a short one. Most keys are shorter. */
const SHORT_TEXT = 64

/** Returns the UTF-8 bytes of a string. */
export function utf8Bytes (text: string): Uint8Array {
  const { length } = text
  if (length > SHORT_TEXT) return utf8.encode(text)
  const bytes = new Uint8Array(length)
  for (let i = 0; i < length; i++) {
    const code = text.charCodeAt(i)
    if (code > 0x7f) return utf8.encode(text)
    bytes[i] = code
  }
  return bytes
}

/** Returns a string with one character for each byte. It works as a key of a Map, and `<` orders two of them as it orders the bytes. */
export function byteString (bytes: Uint8Array, from = 0, end = bytes.length): string {
  const length = end - from
  if (length > SHORT_TEXT) return Buffer.from(bytes.buffer, bytes.byteOffset + from, length).toString('latin1')
  // V8 keeps short arrays in its heap. Reading `bytes.buffer` would move them out of it, which costs much more than this copy.
  const codes = new Array<number>(length)
  for (let i = 0; i < length; i++) codes[i] = bytes[from + i]
  return String.fromCharCode(...codes)
}

/** Returns the bytes that {@link byteString} has made a string of. They may share their buffer; see {@link allocateShared}. */
export function fromByteString (text: string): Uint8Array {
  const bytes = allocateShared(text.length)
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}

/** Returns the bytes as hexadecimal digits, in lower case. */
export const hex = (bytes: Uint8Array): string => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex')

/** Returns a copy. A Buffer's own `slice` would return a view. */
export const copyOf = (bytes: Uint8Array): Uint8Array => new Uint8Array(bytes)

/**
 * Returns a Buffer's bytes as a plain Uint8Array. Sockets return Buffers, whose `slice()` returns a view. That of a Uint8Array returns a
 * copy, which is what all code here expects of it.
 */
export function asPlainBytes (bytes: Uint8Array): Uint8Array {
  return bytes instanceof Buffer ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength) : bytes
}

export function equalBytes (a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && (a.length <= SHORT_TEXT ? hasPrefix(a, b) : Buffer.compare(a, b) === 0)
}

/** Returns whether `bytes` begin with a short prefix. A view or `Buffer.compare` would move a short array out of V8's heap. */
export function hasPrefix (bytes: Uint8Array, prefix: Uint8Array): boolean {
  if (bytes.length < prefix.length) return false
  for (let i = 0; i < prefix.length; i++) if (bytes[i] !== prefix[i]) return false
  return true
}

/** Returns whether `a` sorts before `b`. If they differ in one of the first bytes, this is ten times as fast as `Buffer.compare`. */
export function isBefore (a: Uint8Array, b: Uint8Array): boolean {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return a[i] < b[i]
  return a.length < b.length
}

/** Returns whether a key is in a range: from `from` (inclusive) to `to` (exclusive). Without `to`, the range has no end. */
export function isWithin (key: Uint8Array, { from, to }: { readonly from: Uint8Array, readonly to?: Uint8Array }): boolean {
  return !isBefore(key, from) && (to === undefined || isBefore(key, to))
}

/** Returns the first key after all keys that begin with `prefix`. */
export function prefixEnd (prefix: Uint8Array): Uint8Array {
  let length = prefix.length
  while (length > 0 && prefix[length - 1] === 0xff) length--
  if (length === 0) throw new Error('a prefix that has only 0xff bytes has no end')
  const end = copyOf(prefix.subarray(0, length))
  end[length - 1]++
  return end
}

/** A range of keys: from `gte` (inclusive) to `lt` (exclusive). */
export interface ByteRange { readonly gte: Uint8Array, readonly lt: Uint8Array }

/** Returns the range of all keys that begin with `prefix`. */
export const prefixRange = (prefix: Uint8Array): ByteRange => ({ gte: prefix, lt: prefixEnd(prefix) })

/** Returns the key that sorts directly after `key`. */
export function keyAfter (key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1)
  next.set(key)
  return next
}
