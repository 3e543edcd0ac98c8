import { hkdfSync } from 'node:crypto'

/** Length of a derived key in bytes, for AES-256. */
export const KEY_BYTES = 32
/** Part of every derivation, so that a later version can derive other keys. */
const VERSION = 'raftmesh v1'

const utf8 = new TextEncoder()

/** Derives a key from `secret` with HKDF-SHA-256 (RFC 5869), for one `use` in one `context`. */
export function deriveKey (
  secret: Uint8Array, use: string, salt: Uint8Array, context: ReadonlyArray<string | Uint8Array> = [], length = KEY_BYTES
): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, salt, encodeFields([VERSION, use, ...context]), length))
}

/**
 * Encodes fields, each with its length before it as four bytes, big-endian. So no two lists of fields have the same encoding. Strings
 * become UTF-8.
 */
export function encodeFields (list: ReadonlyArray<string | Uint8Array>): Uint8Array {
  const parts = list.map(field => typeof field === 'string' ? utf8.encode(field) : field)
  const out = new Uint8Array(parts.reduce((sum, part) => sum + 4 + part.length, 0))
  const view = new DataView(out.buffer)
  let at = 0
  for (const part of parts) {
    view.setUint32(at, part.length)
    out.set(part, at + 4)
    at += 4 + part.length
  }
  return out
}
