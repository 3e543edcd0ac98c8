/** Sends the commands that grant or name a lease of this process, so that no other group gets its id. See `OfGroup`. */
import { LeaseNotFoundError } from '../../errors.js'
import { decodeKvCommand, encodeKvCommand } from '../../kv/definitions/kv-command.js'
import type { Compare, TxnCommand, TxnOp } from '../../kv/commands/kv-types.js'
import type { Proposed } from '../protocol/proposed.js'
import type { Holding, OfGroup } from '../../recipes/shared/granting-group.js'

/**
 * Sends a command to the handle's group, follows that handle if it moves, and returns the group that has executed the command. The group
 * is chosen before the sending, because a busy process may learn of the result and of a later move at once.
 *
 * @param send - sends only to the group `clusterId`, or to any group if that is undefined. If the handle uses another group, it does
 * nothing and rejects with LeaseNotFoundError
 * @param likely - the groups to try if the handle does not know its own yet
 */
export async function sendToKnownGroup (
  present: () => string | undefined, send: (clusterId: string | undefined) => Promise<Proposed>, likely: readonly OfGroup[] = []
): Promise<Proposed & OfGroup> {
  const refused: Array<string | undefined> = [undefined]
  const isPossible = (id: string | undefined): boolean => !refused.includes(id)
  for (;;) {
    const clusterId = [present(), ...likely.map(group => group.clusterId)].find(isPossible)
    try {
      const { index, result } = await send(clusterId)
      return { index, result, clusterId: clusterId ?? [present()].find(isPossible) }
    } catch (error) {
      if (clusterId === undefined || !(error instanceof LeaseNotFoundError)) throw error
      refused.push(clusterId)
    }
  }
}

/** Returns an encoded transaction in the form for this group: the fences of other groups fail there, and their items are not held. */
export function txnForGroup (bytes: Uint8Array, holdings: readonly Holding[], clusterId: string | undefined): Uint8Array {
  const foreign = holdings.filter(holding => holding.clusterId !== clusterId)
  if (foreign.length === 0) return bytes
  const txn = decodeKvCommand(bytes) as TxnCommand
  const tokens = new Set(foreign.map(({ itemToken }) => itemToken))
  const never = ({ key }: Compare): Compare => ({ target: 'version', key, relation: '<', operand: 0 })
  const unheld = (op: TxnOp): TxnOp => op.type === 'ack' && tokens.has(op.lease) ? { ...op, lease: Number.MAX_SAFE_INTEGER } : op
  const compare = tokens.has(undefined) ? txn.compare.map(never) : txn.compare
  return encodeKvCommand({ ...txn, compare, then: txn.then.map(unheld), else: txn.else.map(unheld) })
}
