import { Reader, Writer } from '../../base/codec.js'
import { decodeStored } from '../../storage/index.js'
import type { ClockReading } from '../../kv-service/leader/member-clock.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../storage/index.js'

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

/** The write is not synced, because a lost reading only makes entries late. */
export async function writeStoredClock (
  store: OrderedStore, storage: Pick<GroupStorage, 'putStable'>, { revision, now }: ClockReading
): Promise<void> {
  const ops: StoreOp[] = []
  storage.putStable(ops, NAME, new Writer().u64(revision).u64(now).finish())
  await store.batch(ops, { sync: false })
}
