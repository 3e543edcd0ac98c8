import { StoreCorruptError } from '../../errors.js'
import { Reader, Writer } from '../../base/codec.js'
import { decodeStored } from '../../storage/index.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../storage/index.js'

/** The note that a member keeps of its damage. Without it, a restart would serve and vote until the damage is found again. */
export interface DamageMark {
  readonly damage: StoreCorruptError
  /**
   * Whether only a repair ends the damage. Otherwise the member has the only copy, so nothing can repair it, and it goes on if a complete
   * scrub finds nothing.
   */
  readonly isFinal: boolean
}

type MarkedStorage = Pick<GroupStorage, 'getStable' | 'identity' | 'namespace' | 'putStable'>

const NAME = 'damage'

/** Returns the mark of this incarnation, if it has one. A recovery makes a new incarnation in the same storage. */
export async function readDamageMark (storage: MarkedStorage): Promise<DamageMark | undefined> {
  const stored = await storage.getStable(NAME)
  if (stored === undefined) return undefined
  return decodeStored(storage.namespace, 'its note of earlier damage', () => {
    const body = new Reader(stored)
    const [incarnation, isFinal, message] = [body.text(), body.u8() === 1, body.text()]
    return incarnation === storage.identity?.incarnation ? { damage: new StoreCorruptError(message), isFinal } : undefined
  })
}

/** Stores the mark, or deletes it. */
export async function writeDamageMark (store: OrderedStore, storage: MarkedStorage, mark: DamageMark | undefined): Promise<void> {
  const ops: StoreOp[] = []
  const body = new Writer().text(storage.identity?.incarnation ?? '')
  storage.putStable(ops, NAME, mark === undefined ? undefined : body.u8(mark.isFinal ? 1 : 0).text(mark.damage.message).finish())
  await store.batch(ops, { sync: true })
}
