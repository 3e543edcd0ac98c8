/** The hashes of the tally and the fingerprint. They are part of the data format. */
import { crc32 } from 'node:zlib'
import type { Cell } from './overlay.js'

const TABLE_SEEDS: Readonly<Record<Cell['table'], number>> = { row: 1, lease: 2, attached: 3, answer: 4 }

/** The records of attached keys are empty, and need no call to zlib. */
export const hashValue = (value: Uint8Array): number => value.length === 0 ? 0 : crc32(value)

/** FNV-1a. For short keys it takes a fraction of the time of a call to zlib. */
export function hashKey (table: Cell['table'], key: Uint8Array): number {
  let hash = 0x811c9dc5 ^ TABLE_SEEDS[table]
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key[i], 0x01000193)
  return mix(hash)
}

/** Returns a hash that also depends on a safe integer. Hashes that differ still do afterwards. */
export const withNumber = (hash: number, number: number): number => mix(mix(hash ^ number) ^ (number / 0x1_0000_0000))

/** The last step of MurmurHash3. Each bit of the input changes half of the output, so that two faults do not cancel out in a sum. */
function mix (input: number): number {
  const first = Math.imul(input ^ (input >>> 16), 0x85ebca6b)
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35)
  return second ^ (second >>> 16)
}
