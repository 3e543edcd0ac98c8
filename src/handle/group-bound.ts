/** Sends the commands that grant or name a lease of this process, so that no other group gets its id. See `OfGroup`. */
import { LeaseNotFoundError } from '../errors.js'
import { decodeKvCommand, encodeKvCommand } from '../machine/kv/definitions/kv-command.js'
import type { Compare, TxnCommand, TxnOp } from '../machine/kv/commands/kv-types.js'
import type { Proposed } from '../protocol/proposed.js'
import type { OfGroup } from '../recipes/shared/granting-group.js'

/** Sends a command to this group alone, or to any. Rejects with LeaseNotFoundError if the handle uses another one, and nothing was done. */
type Send = (clusterId: string | undefined) => Promise<Proposed>

/**
 * Sends a command that may grant a lease, and returns the group that has executed it. To read the handle's group after the result would not
 * do, because a busy process may learn of the result and of a later move at once.
 */
export async function sendGrant (present: () => string | undefined, send: Send): Promise<Proposed & OfGroup> {
  for (let clusterId = present(); ;) {
    try {
      const { index, result } = await send(clusterId)
      return { index, result, clusterId: clusterId ?? present() }
    } catch (error) {
      if (clusterId === undefined || !(error instanceof LeaseNotFoundError)) throw error
      // A node that is moving learns its new group later than the client through which it sends.
      clusterId = present() === clusterId ? undefined : present()
    }
  }
}

/** Returns an encoded transaction in the form for another group: none of its items is held there, and no fence holds. */
export function withoutHolder (bytes: Uint8Array, isFenced: boolean): Uint8Array {
  const txn = decodeKvCommand(bytes) as TxnCommand
  const never = ({ key }: Compare): Compare => ({ target: 'version', key, relation: '<', operand: 0 })
  const unheld = (op: TxnOp): TxnOp => op.type === 'ack' ? { ...op, lease: Number.MAX_SAFE_INTEGER } : op
  const compare = isFenced ? txn.compare.map(never) : txn.compare
  return encodeKvCommand({ ...txn, compare, then: txn.then.map(unheld), else: txn.else.map(unheld) })
}
