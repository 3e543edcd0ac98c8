import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { Output } from '../commands/kv-bytes.js'
import { MAX_WORKER_NAME } from '../commands/queue-codec.js'
import { deleteLease, leaseAt } from './leases.js'
import { decodeRow } from './queue-extras.js'
import { deleteKey } from './write-row.js'
import type { QueueState } from './queue-state.js'

/** The row of a take with a claim (see queue-rows.ts). It is attached to the lease of the take. */
export interface StoredHolder {
  /** The name that the consumer has given itself, or empty. */
  readonly worker: string
  /** Time of day of the take by the leader's clock, or 0. It is for people, and decides nothing. */
  readonly since: number
  /** The take was sent more than once, so a copy may still arrive. Its lease keeps the claim until it expires, even without items. */
  readonly repeated: boolean
  /** Time of the entry among the recent takes in which the rate has counted this take, or 0. */
  readonly countedAt: number
}

export function encodeHolder ({ worker, since, repeated, countedAt }: StoredHolder): Uint8Array {
  return new Output().byte(repeated ? 1 : 0).number(since).number(countedAt).text(worker).finish()
}

export function decodeHolder (value: Uint8Array | undefined): StoredHolder | undefined {
  return decodeRow(value, input => ({
    repeated: input.flag(), since: input.number(), countedAt: input.number(), worker: input.text(MAX_WORKER_NAME)
  }))
}

/** Returns the holder of a take's lease, if it has one. */
export function holderOf ({ view, keys, context }: Pick<QueueState, 'view' | 'keys' | 'context'>, lease: number): StoredHolder | undefined {
  // Before set 6, only a program can have written this row.
  if (!hasSet(context, NEEDED_SETS.claimedTakes)) return undefined
  const row = view.row(keys.holder(lease))
  return row?.lease === lease ? decodeHolder(row.value) : undefined
}

/** Ends the lease of a take if it holds nothing any more. */
export function endTakeIfEmpty (queue: QueueState, id: number): void {
  const { view, keys } = queue
  const lease = leaseAt(view, id)
  const hasOnlyHolder = lease?.keys === 1 && lease.claim !== undefined && holderOf(queue, id)?.repeated === false
  if (hasOnlyHolder) deleteKey(view, keys.holder(id))
  if (hasOnlyHolder || lease?.keys === 0) deleteLease(view, id)
}
