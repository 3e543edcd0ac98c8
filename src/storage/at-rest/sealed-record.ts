import { counterNonce } from '../../crypto/index.js'
import { CodecError, Reader, readU32, writeU32 } from '../../base/codec.js'

/**
 * A sealed record: format, epoch (4 bytes), nonce (16), ciphertext, tag (16).
 *
 * Inside is the record as it would be without encryption, with its own checksum. A record of the log refers to the previous log record by
 * that checksum, so it must stay the same when the log record is sealed again.
 *
 * Formats of unencrypted records are always below 128, so the first byte tells the two apart.
 */
const SEALED = 0x82
const NONCE_BYTES = 16
/** Format of earlier versions. It has a counter of 8 bytes instead of the nonce. */
const SEALED_BY_COUNTER = 0x81

const EPOCH_END = 5

/** `box`: the ciphertext, followed by the tag. */
export interface SealedRecord { readonly epoch: number, readonly nonce: Uint8Array, readonly box: Uint8Array }

export const isSealed = (stored: Uint8Array): boolean => stored[0] === SEALED || stored[0] === SEALED_BY_COUNTER

/** Returns the epoch of a stored record, or 0 if it is not sealed. Epochs begin at 1. */
export const epochOf = (stored: Uint8Array): number => isSealed(stored) && stored.length >= EPOCH_END ? readU32(stored, 1) : 0

/** Returns the bytes before the nonce in each record of an epoch. */
export function sealedHeader (epoch: number): Uint8Array {
  const header = new Uint8Array(EPOCH_END)
  header[0] = SEALED
  writeU32(header, 1, epoch)
  return header
}

export function decodeSealed (stored: Uint8Array): SealedRecord {
  const input = new Reader(stored)
  const format = input.u8()
  if (format !== SEALED && format !== SEALED_BY_COUNTER) throw new CodecError(`it has format ${format}, and a sealed record has ${SEALED}`)
  return { epoch: input.u32(), nonce: format === SEALED ? input.raw(NONCE_BYTES) : counterNonce(input.u64()), box: input.raw(input.left) }
}
