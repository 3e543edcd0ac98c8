import { createCipheriv, createDecipheriv } from 'node:crypto'
import { allocateShared, asPlainBytes } from '../base/bytes.js'
import { writeU32, writeU64 } from '../base/codec.js'
import { free } from '../base/memory/free.js'
import { writeHmac } from './hmac.js'
import type { Cipheriv, Decipheriv } from 'node:crypto'

const ALGORITHM = 'aes-256-gcm'
const COUNTER_NONCE_BYTES = 12
const CONTENT_NONCE_BYTES = 16
/** Bytes that sealing adds to a text. */
export const TAG_BYTES = 16
/** A longer text passes the cipher in slices. Node returns each in new memory, and only small blocks of that are reused at once. */
const SLICE_BYTES = 96 * 1024
const OPEN_OPTIONS = { authTagLength: TAG_BYTES }

/** Sealed bytes cannot be opened: they were sealed with another key or other associated data, or were changed since. */
export class SealError extends Error {
  override readonly name = 'SealError'
}

/** The start of the HMAC's input: the counter, and the length of the associated data. Without the length, two inputs could be equal. */
const noncePrefix = new Uint8Array(12)

/**
 * Seals with AES-256-GCM. The nonce is an HMAC-SHA-256 of a counter, the associated data and the text.
 *
 * A counter alone would not be safe if a snapshot of a running virtual machine is resumed twice: both copies continue with the same key and
 * the same counter. Random bytes don't help, because OpenSSL keeps the state of its generator in the process, so both copies would get the
 * same ones. With this nonce, two copies can use a nonce twice only for the same text at the same position. That reveals only that the two
 * texts are equal.
 */
export class Sealer {
  #next = 0
  constructor (private readonly key: Uint8Array, private readonly nonceKey: Uint8Array) {}

  /** Returns the header, the nonce, the ciphertext and the tag. They may share their buffer; see `allocateShared`. */
  seal (plain: Uint8Array, associated: Uint8Array, header: Uint8Array): Uint8Array {
    const boxStart = header.length + CONTENT_NONCE_BYTES
    const out = allocateShared(boxStart + plain.length + TAG_BYTES)
    out.set(header)
    const nonce = out.subarray(header.length, boxStart)
    writeU64(noncePrefix, 0, this.#next++)
    writeU32(noncePrefix, 8, associated.length)
    writeHmac(nonce, this.nonceKey, [noncePrefix, associated, plain])
    return sealInto(out, this.key, nonce, plain, associated)
  }
}

/**
 * Seals with AES-256-GCM and a counter as the nonce. The caller must never use a counter twice with one key. A second use would reveal both
 * texts, and would let an attacker forge others (Joux 2006). Returns the ciphertext, followed by the tag.
 *
 * @param allocate - returns the memory for the result
 * @throws SealError if the counter is not a safe integer of 0 or more
 */
export function sealAt (
  key: Uint8Array, counter: number, plain: Uint8Array, associated: Uint8Array, allocate = allocateShared
): Uint8Array {
  const nonce = counterNonce(counter)
  return sealInto(allocate(plain.length + TAG_BYTES), key, nonce, plain, associated)
}

/** Fills the end of `out` with the ciphertext and the tag, and returns `out`. */
function sealInto (out: Uint8Array, key: Uint8Array, nonce: Uint8Array, plain: Uint8Array, associated: Uint8Array): Uint8Array {
  const cipher = createCipheriv(ALGORITHM, key, nonce)
  cipher.setAAD(associated)
  const tagStart = out.length - TAG_BYTES
  pass(cipher, plain, out, tagStart - plain.length)
  cipher.final()
  out.set(cipher.getAuthTag(), tagStart)
  return out
}

/** Passes the input through the cipher, into `out` from `start` on. `out` may be the input itself. */
function pass (cipher: Cipheriv | Decipheriv, input: Uint8Array, out: Uint8Array, start: number): Uint8Array {
  for (let at = 0; at < input.length; at += SLICE_BYTES) {
    const part = input.length > SLICE_BYTES ? input.subarray(at, at + SLICE_BYTES) : input
    const slice = cipher.update(part)
    // A gap would keep what the memory held before.
    if (slice.length !== part.length) throw new Error(`The cipher of this runtime returned ${slice.length} bytes for ${part.length}`)
    out.set(slice, start + at)
    free(slice)
  }
  return out
}

/**
 * Opens what {@link sealAt} has sealed.
 *
 * @throws SealError
 */
export function openAt (key: Uint8Array, counter: number, sealed: Uint8Array, associated: Uint8Array, inPlace = false): Uint8Array {
  return openSealed(key, counterNonce(counter), sealed, associated, inPlace)
}

/**
 * Opens a text that was sealed with the same key, nonce and associated data.
 *
 * @param inPlace - whether the text takes the place of the ciphertext. After an error, `sealed` must then not be read any more
 * @throws SealError
 */
export function openSealed (key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array, associated: Uint8Array, inPlace = false): Uint8Array {
  if (sealed.length < TAG_BYTES) throw new SealError(`sealed data has at least ${TAG_BYTES} bytes, not ${sealed.length}`)
  const decipher = createDecipheriv(ALGORITHM, key, nonce, OPEN_OPTIONS)
  decipher.setAAD(associated)
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES))
  const body = sealed.subarray(0, sealed.length - TAG_BYTES)
  const plain = inPlace ? pass(decipher, body, body, 0) : decipher.update(body)
  try {
    decipher.final()
  } catch (error) {
    // Decrypted bytes must not be returned before their tag has been verified.
    throw new SealError('it was sealed with another key or for another place, or was changed since', { cause: error })
  }
  return asPlainBytes(plain)
}

/**
 * Returns the nonce for a counter: four zero bytes, then the counter as eight bytes, big-endian.
 *
 * @throws SealError if the counter is not a safe integer of 0 or more
 */
export function counterNonce (counter: number): Uint8Array {
  if (!Number.isSafeInteger(counter) || counter < 0) {
    throw new SealError(`counter ${counter} is not a safe integer of 0 or more: seal with a new key`)
  }
  // A short array of its own would be in V8's heap, and the cipher would have to move it out.
  const out = allocateShared(COUNTER_NONCE_BYTES).fill(0)
  writeU64(out, 4, counter)
  return out
}
