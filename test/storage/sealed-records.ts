import { concat } from '../../src/base/bytes.js'
import { u32 } from '../../src/base/codec.js'
import type { SealedRecord } from '../../src/storage/at-rest/sealed-record.js'

/** Encodes a sealed record from its parts. A nonce of 12 bytes is a counter, and gives the format of earlier versions. */
export function encodeSealed ({ epoch, nonce, box }: SealedRecord): Uint8Array {
  const byCounter = nonce.length === 12
  return concat(Uint8Array.of(byCounter ? 0x81 : 0x82), u32(epoch), byCounter ? nonce.subarray(4) : nonce, box)
}
