import { Reader, Writer } from '../../base/codec.js'
import { decodeStored } from '../../storage/index.js'
import type { GroupIdentity, GroupStorage, StoreOp } from '../../storage/index.js'

/** The note that a recovery leaves on its node. While it exists, the recovered group has never served. */
export interface RecoveryMark {
  /** Cluster id of the old group, in hex. */
  readonly from: string
  /** Peer ids of the other members on the recovered disk. */
  readonly members: readonly string[]
  /** Cluster ids of the groups that the old group has declined. They have not taken it over, whatever they claim. */
  readonly declined: readonly string[]
  /** Cluster id of the group that was found at work: the old one, or one that has taken it over. Undefined if none was found so far. */
  readonly working?: string | undefined
}

const NAME = 'recovery'

/** Returns the mark of this incarnation, if it has one. */
export async function readRecoveryMark (storage: GroupStorage): Promise<RecoveryMark | undefined> {
  const stored = storage.identity === undefined ? undefined : await storage.getStable(NAME)
  if (stored === undefined) return undefined
  return decodeStored(storage.namespace, 'its note of the recovery', () => {
    const body = new Reader(stored)
    const [incarnation, from, working] = [body.text(), body.text(), body.text()]
    const [members, declined] = [body.text(), body.text()].map(list => list === '' ? [] : list.split(','))
    if (incarnation !== storage.identity?.incarnation) return undefined
    return { from, members, declined, working: working === '' ? undefined : working }
  })
}

/** Adds the write that stores the mark for `identity`. */
export function putRecoveryMark (ops: StoreOp[], storage: GroupStorage, { incarnation }: GroupIdentity, mark: RecoveryMark): void {
  const body = new Writer().text(incarnation).text(mark.from).text(mark.working ?? '')
  storage.putStable(ops, NAME, body.text(mark.members.join()).text(mark.declined.join()).finish())
}

export function deleteRecoveryMark (ops: StoreOp[], storage: GroupStorage): void { storage.putStable(ops, NAME, undefined) }
