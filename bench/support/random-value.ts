/** The values of all loads. Each write gets a new one, because a store can compress a small set of values that repeat. */
import { randomFillSync } from 'node:crypto'

/** Number of random bytes that are generated at once. One call for each small value would slow the load. */
const BLOCK_BYTES = 65_536

let unused: Uint8Array = new Uint8Array(0)

export function randomValue (bytes: number): Uint8Array {
  if (unused.length < bytes) unused = randomFillSync(new Uint8Array(Math.max(bytes, BLOCK_BYTES)))
  const value = unused.subarray(0, bytes)
  unused = unused.subarray(bytes)
  return value
}

/** Returns random base64 characters, for a system that takes only text. */
export function randomText (length: number): string {
  return Buffer.from(randomValue(length)).toString('base64').slice(0, length)
}
