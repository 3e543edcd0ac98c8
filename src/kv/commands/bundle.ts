import { varintSize, writeVarint } from '../../base/varint.js'
import { Input, KvCommandError, Refused } from './kv-bytes.js'

const BUNDLE = 12

/** Maximum number of commands in a bundle, and of its bytes. A larger command is an entry of its own. */
export const MAX_BUNDLE_COMMANDS = 4_096
export const MAX_BUNDLE_BYTES = 1 << 20

/**
 * Returns whether a log entry is a bundle: many commands of the key-value machine. Callers that write in the same turn share one, so that
 * their commands travel, are stored and are replicated as one piece. Each command still runs by itself: it has its own revision and result,
 * and a refused one does not affect the others.
 *
 *   bundle   12, then the length and the bytes of each command
 *   results  12, then the length and the bytes of each result, in the same order
 *
 * Lengths are LEB128. A bundle cannot contain another one.
 */
export const isBundle = (bytes: Uint8Array): boolean => bytes[0] === BUNDLE

/** Encodes commands, or results, as one piece. */
export function encodeBundle (parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  let size = 1
  for (let i = 0; i < parts.length; i++) size += varintSize(parts[i].length) + parts[i].length
  const out = new Uint8Array(size)
  out[0] = BUNDLE
  let offset = 1
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i]
    offset = writeVarint(out, offset, part.length)
    out.set(part, offset)
    offset += part.length
  }
  return out
}

/**
 * Decodes a bundle. The parts are views of `bytes`.
 *
 * @throws KvCommandError if `bytes` are no bundle, or have more than {@link MAX_BUNDLE_COMMANDS} parts
 */
export function decodeBundle (bytes: Uint8Array): Uint8Array[] {
  const input = new Input(bytes, malformed)
  if (input.byte() !== BUNDLE) throw malformed('its first byte is another one')
  const parts: Uint8Array[] = []
  while (input.left > 0) {
    if (parts.length === MAX_BUNDLE_COMMANDS) throw malformed(`it has more than ${MAX_BUNDLE_COMMANDS} parts`)
    parts.push(input.bytes())
  }
  return parts
}

const malformed = (what: string): KvCommandError => new KvCommandError(`malformed bundle: ${what}`, Refused.malformed)
