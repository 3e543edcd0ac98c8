import { concat } from '../../base/bytes.js'
import { Reader, u64 } from '../../base/codec.js'
import type { View } from '../commands/kv-types.js'

/**
 * The key of the record in the table `answer` that has the highest revision of the groups that this one has absorbed. A lease id up to that
 * number may be from one of them. As part of the state, the record survives snapshots, restores and recoveries.
 */
export const ABSORBED_KEY = concat(u64(0), Uint8Array.of(0x61))

/** Returns 0 if there is no record. */
export const decodeAbsorbed = (value: Uint8Array | undefined): number => value === undefined ? 0 : new Reader(value).u64()

/** Raises the absorbed revision, and never lowers it. */
export function raiseAbsorbed (view: View, revision: number): void {
  if (revision > decodeAbsorbed(view.record('answer', ABSORBED_KEY))) view.putRecord('answer', ABSORBED_KEY, u64(revision))
}
