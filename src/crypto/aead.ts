import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto'

const ALGORITHM = 'aes-256-gcm'
const COUNTER_NONCE_BYTES = 12
const CONTENT_NONCE_BYTES = 16
/** Bytes that sealing adds to a text. */
export const TAG_BYTES = 16

/** Sealed bytes cannot be opened: they were sealed with another key or other associated data, or were changed since. */
export class SealError extends Error {
  override readonly name = 'SealError'
}

/** A sealed text. `box`: the ciphertext, followed by the tag. */
export interface SealedBox { readonly nonce: Uint8Array, readonly box: Uint8Array }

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

  seal (plain: Uint8Array, associated: Uint8Array): SealedBox {
    // Without the length, different inputs could give the same bytes.
    const prefix = new Uint8Array(12 + associated.length)
    const view = new DataView(prefix.buffer)
    const counter = this.#next++
    view.setUint32(0, Math.floor(counter / 0x1_0000_0000))
    view.setUint32(4, counter >>> 0)
    view.setUint32(8, associated.length)
    prefix.set(associated, 12)
    const nonce = new Uint8Array(createHmac('sha256', this.nonceKey).update(prefix).update(plain).digest().subarray(0, CONTENT_NONCE_BYTES))
    return { nonce, box: sealWith(this.key, nonce, plain, associated) }
  }
}

/**
 * Seals with AES-256-GCM and a counter as the nonce. The caller must never use a counter twice with one key. A second use would reveal both
 * texts, and would let an attacker forge others (Joux 2006). Returns the ciphertext, followed by the tag.
 *
 * @throws SealError if the counter is not a safe integer of 0 or more
 */
export function sealAt (key: Uint8Array, counter: number, plain: Uint8Array, associated: Uint8Array): Uint8Array {
  return sealWith(key, counterNonce(counter), plain, associated)
}

function sealWith (key: Uint8Array, nonce: Uint8Array, plain: Uint8Array, associated: Uint8Array): Uint8Array {
  const cipher = createCipheriv(ALGORITHM, key, nonce)
  cipher.setAAD(associated)
  const body = cipher.update(plain)
  cipher.final()
  const out = new Uint8Array(body.length + TAG_BYTES)
  out.set(body)
  out.set(cipher.getAuthTag(), body.length)
  return out
}

/**
 * Opens what {@link sealAt} has sealed.
 *
 * @throws SealError
 */
export function openAt (key: Uint8Array, counter: number, sealed: Uint8Array, associated: Uint8Array): Uint8Array {
  return openSealed(key, counterNonce(counter), sealed, associated)
}

/**
 * Opens a text that was sealed with the same key, nonce and associated data.
 *
 * @throws SealError
 */
export function openSealed (key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array, associated: Uint8Array): Uint8Array {
  if (sealed.length < TAG_BYTES) throw new SealError(`sealed data has at least ${TAG_BYTES} bytes, not ${sealed.length}`)
  const decipher = createDecipheriv(ALGORITHM, key, nonce, { authTagLength: TAG_BYTES })
  decipher.setAAD(associated)
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES))
  const plain = decipher.update(sealed.subarray(0, sealed.length - TAG_BYTES))
  try {
    decipher.final()
  } catch (error) {
    // Decrypted bytes must not be returned before their tag has been verified.
    throw new SealError('it was sealed with another key or for another place, or was changed since', { cause: error })
  }
  return plain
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
  const out = new Uint8Array(COUNTER_NONCE_BYTES)
  const view = new DataView(out.buffer)
  view.setUint32(4, Math.floor(counter / 0x1_0000_0000))
  view.setUint32(8, counter >>> 0)
  return out
}
