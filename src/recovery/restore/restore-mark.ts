import { Reader, Writer } from '../../base/codec.js'
import { decodeStored } from '../../storage/index.js'
import type { GroupStorage, StoreOp } from '../../storage/index.js'

const NAME = 'restored'

/** Returns the first term of a restored group, until a program's own state machine has joined it. */
export async function readRestoreMark (storage: GroupStorage): Promise<number | undefined> {
  const stored = await storage.getStable(NAME)
  return stored && decodeStored(storage.namespace, 'its note of the restore', () => new Reader(stored).u64())
}

/** Adds the write that stores the mark. Without a term, it deletes the mark. */
export function putRestoreMark (ops: StoreOp[], storage: GroupStorage, term: number | undefined): void {
  storage.putStable(ops, NAME, term === undefined ? undefined : new Writer().u64(term).finish())
}
