import { createHmac, hash } from 'node:crypto'

/** Block and digest of SHA-256. */
const BLOCK_BYTES = 64
const DIGEST_BYTES = 32
/** Longest message that is hashed in one call. For a longer one, the copy costs more than the call saves. */
const SHORT_BYTES = 4 * 1024
const INNER_PAD = 0x36
const OUTER_PAD = 0x5c

const inner = new Uint8Array(BLOCK_BYTES + SHORT_BYTES)
const outer = new Uint8Array(new ArrayBuffer(BLOCK_BYTES + DIGEST_BYTES))

/**
 * Fills `out` with the first bytes of the HMAC-SHA-256 (RFC 2104) of the parts.
 *
 * `createHmac` makes a native object and a buffer, which together cost as much as the encryption of a row. For a short message, two
 * hashes that return strings give the same result in a third of the time.
 */
export function writeHmac (out: Uint8Array, key: Uint8Array, parts: readonly Uint8Array[]): void {
  let length = 0
  for (const part of parts) length += part.length
  writeDigest(out, 0, length > SHORT_BYTES || key.length > BLOCK_BYTES ? hmacByObject(key, parts) : hmacByHashes(key, parts))
}

function hmacByObject (key: Uint8Array, parts: readonly Uint8Array[]): string {
  const hmac = createHmac('sha256', key)
  for (const part of parts) hmac.update(part)
  return hmac.digest('binary')
}

function hmacByHashes (key: Uint8Array, parts: readonly Uint8Array[]): string {
  for (let i = 0; i < BLOCK_BYTES; i++) {
    const byte = i < key.length ? key[i] : 0
    inner[i] = byte ^ INNER_PAD
    outer[i] = byte ^ OUTER_PAD
  }
  let end = BLOCK_BYTES
  for (const part of parts) {
    inner.set(part, end)
    end += part.length
  }
  writeDigest(outer, BLOCK_BYTES, hash('sha256', inner.subarray(0, end), 'binary'))
  const digest = hash('sha256', outer, 'binary')
  // The key and the message must not outlive their owner.
  inner.fill(0, 0, end)
  outer.fill(0)
  return digest
}

/** Fills `out` from `start` on. `digest` has one character for each byte. */
function writeDigest (out: Uint8Array, start: number, digest: string): void {
  if (out.length - start > DIGEST_BYTES) throw new RangeError(`an HMAC has ${DIGEST_BYTES} bytes, not ${out.length - start}`)
  for (let i = start; i < out.length; i++) out[i] = digest.charCodeAt(i - start)
}
