import { equalBytes } from '../../base/bytes.js'
import { Reader, Writer } from '../../base/codec.js'
import { decodeStored } from '../../storage/index.js'
import type { ClockOrigin } from '../../kv/leader/downtime.js'
import type { GroupStorage, StoreOp } from '../../storage/index.js'

const NAME = 'clock-origin'

/** Returns a member's note of the clock, unless it is of another group. */
export async function readClockOrigin (
  storage: Pick<GroupStorage, 'getStable' | 'identity' | 'namespace'>
): Promise<ClockOrigin | undefined> {
  const stored = await storage.getStable(NAME)
  return stored && decodeStored(storage.namespace, 'its note of the clock', () => {
    const body = new Reader(stored)
    return equalBytes(body.bytes(), storage.identity?.clusterId as Uint8Array) ? { term: body.u64(), date: body.u64() } : undefined
  })
}

/** Adds the write that stores the note. A lost note only makes delays and ttls end later. */
export function putClockOrigin (ops: StoreOp[], storage: Pick<GroupStorage, 'identity' | 'putStable'>, origin: ClockOrigin): void {
  storage.putStable(ops, NAME, new Writer().bytes(storage.identity?.clusterId as Uint8Array).u64(origin.term).u64(origin.date).finish())
}
