import { MembershipError } from '../errors.js'
import { decodeKvCommand, encodeKvCommand } from '../kv/definitions/kv-command.js'
import { isDatedPush, withDelays } from '../machine/kv/definitions/dated-pushes.js'
import type { Clock } from '../base/async/clock.js'
import type { TxnCommand } from '../kv/commands/kv-types.js'

/** Sends a transaction. If a member is too old for the dates of its items, sends it again with delays, by this machine's time of day. */
export function sendWithDates<T> (txn: TxnCommand, clock: Pick<Clock, 'wall'>, transact: (txn: TxnCommand) => Promise<T>): Promise<T> {
  if (!txn.then.some(isDatedPush) && !txn.else.some(isDatedPush)) return transact(txn)
  // A copy, because the caller may change its buffers before the second attempt.
  const own = decodeKvCommand(encodeKvCommand(txn)) as TxnCommand
  return transact(own).catch(async (error: unknown) => {
    if (!(error instanceof MembershipError)) throw error
    return await transact(withDelays(own, clock.wall()))
  })
}
