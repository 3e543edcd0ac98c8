import { createHash } from 'node:crypto'
import { MAX_U64 } from './json.js'

/** Returns the number by which the HTTP API names a worker: its id if that is an unsigned 64-bit number, otherwise a hash of the id. */
export function workerNumber (id: string): bigint {
  if (/^\d{1,20}$/.test(id) && BigInt(id) <= MAX_U64) return BigInt(id)
  // 6 bytes, so that clients whose numbers are exact only up to 2^53 can read it.
  return BigInt(createHash('sha256').update(id).digest().readUIntBE(0, 6))
}
