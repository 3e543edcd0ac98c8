import { Reader, Writer } from '../../base/codec.js'
import { decodeStored } from '../../storage/index.js'
import type { ClockReading } from '../../kv-service/leader/member-clock.js'
import type { GroupStorage, StoreOp } from '../../storage/index.js'

const NAME = 'clock'

/** Returns this member's reading of the replicated clock at its last orderly stop. The group may have stored only an earlier time. */
export async function readStoredClock (storage: Pick<GroupStorage, 'getStable' | 'namespace'>): Promise<ClockReading | undefined> {
  const stored = await storage.getStable(NAME)
  if (stored === undefined) return undefined
  return decodeStored(storage.namespace, 'its note of the clock', () => {
    const body = new Reader(stored)
    return { revision: body.u64(), now: body.u64() }
  })
}

/** A lost reading only makes delays and ttls end later. */
export function writeStoredClock (ops: StoreOp[], storage: Pick<GroupStorage, 'putStable'>, { revision, now }: ClockReading): void {
  storage.putStable(ops, NAME, new Writer().u64(revision).u64(now).finish())
}
