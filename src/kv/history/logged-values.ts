import { UnavailableError } from '../../errors.js'
import type { ReadValue } from './kv-change.js'
import type { GroupStorage } from '../../storage/index.js'

/** Maximum bytes that one read of the log returns. */
const PAGE_BYTES = 128 * 1024

/** The log of the group, as the key-value machine reads it. */
export type ReadableLog = Pick<GroupStorage, 'read'>

/** Loads the entries from `first` to `last`, and returns a function that returns values that are in them. */
export async function loadValues (
  log: ReadableLog, namespace: string, { first, last }: { first: number, last: number }
): Promise<ReadValue> {
  const data: Uint8Array[] = []
  while (first + data.length <= last) {
    const entries = await log.read(first + data.length, PAGE_BYTES)
    if (entries.length === 0) {
      // Only a snapshot can replace entries that history refers to. It replaces that history, too.
      throw new UnavailableError(
        `The history of ${namespace} was replaced while it was being read, because this member has installed a snapshot: try again`)
    }
    for (const entry of entries) data.push(entry.data)
  }
  return (index, offset, length) => data[index - first].subarray(offset, offset + length)
}
