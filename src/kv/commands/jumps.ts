import { Reader, Writer } from '../../base/codec.js'

/** A restore, a recovery or a merge. Programs may hold numbers from another group, which mean nothing in this one. */
export interface Jump {
  /** Revision of the command that has made the jump. */
  readonly from: number
  /** Revision after that command. In a merge, it equals `from`. */
  readonly to: number
  /** No version of the other group has reached this number. */
  readonly floor: number
}

const JUMP_BYTES = 24

export function decodeJumps (value: Uint8Array = new Uint8Array(0)): Jump[] {
  const input = new Reader(value)
  return Array.from({ length: value.length / JUMP_BYTES }, () => ({ from: input.u64(), to: input.u64(), floor: input.u64() }))
}

export function encodeJumps (jumps: readonly Jump[]): Uint8Array {
  return jumps.reduce((out, { from, to, floor }) => out.u64(from).u64(to).u64(floor), new Writer()).finish()
}
