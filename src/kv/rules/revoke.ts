import { mayPauseAt } from '../../scheduling/steps.js'
import { prefixEnd } from '../../base/bytes.js'
import { MAX_LEASE_KEYS } from '../commands/kv-types.js'
import { noteDeleted } from './key-floors.js'
import { deleteLease, keyOfAttached, leaseAt, leaseKey } from './leases.js'
import { holderOfLease, queueLeaseEnded } from './queue.js'
import { answerCount } from './sessions.js'
import type { Steps } from '../../scheduling/steps.js'
import type { CommandContext, KvResult, View } from '../commands/kv-types.js'
import type { LeaseRecord } from './leases.js'
import type { Unblocked } from './queue-state.js'

/** Ends a lease, with its keys and the results of its session. Returns whether the lease existed. */
function * endLease (view: View, id: number, context: CommandContext, noted: boolean, unblocked: Unblocked): Steps<boolean> {
  const lease = leaseAt(view, id)
  if (lease === undefined) return false
  const held = attachedRecords(view, id, lease)
  const take = { holder: holderOfLease(view, id, held.map(({ key }) => keyOfAttached(key)), context), noted }
  // The lease goes first, so that nothing that happens with its keys finds them attached to a half-deleted lease.
  deleteLease(view, id)
  for (const [i, { key: at }] of held.entries()) {
    if (mayPauseAt(i)) yield
    view.deleteRecord('attached', at)
    const row = view.row(keyOfAttached(at))
    if (row !== undefined) noteDeleted(view, row.key, row.version, context)
    if (row !== undefined && !queueLeaseEnded(view, row, context, unblocked, take)) view.deleteRow(row.key)
  }
  return true
}

function attachedRecords (view: View, id: number, { keys }: LeaseRecord): Array<{ key: Uint8Array }> {
  return keys === 0 ? [] : view.records('attached', { from: leaseKey(id), to: prefixEnd(leaseKey(id)), limit: MAX_LEASE_KEYS })
}

/**
 * Loads the keys of all leases before the command does anything. Each range that is not in memory makes the command start again, so a
 * hundred leases could cost a hundred times their work.
 */
function loadAttachedRecords (view: View, ids: readonly number[]): void {
  let keys = 0
  for (const id of ids) {
    const lease = leaseAt(view, id)
    if (lease === undefined) continue
    keys += lease.keys
    if (keys > MAX_LEASE_KEYS) return
    attachedRecords(view, id, lease)
  }
}

/**
 * Ends leases in the given order, until they have more than {@link MAX_LEASE_KEYS} keys and results together, but at least one. The rest is
 * left for another command: one command must not stop the group for as long as a million deletions take.
 */
export function * revoke (view: View, ids: readonly number[], context: CommandContext, noted = false): Steps<KvResult> {
  if (ids.length > 1) loadAttachedRecords(view, ids)
  let held = 0
  let count = 0
  const unblocked = { bytes: 0 }
  for (const id of ids) {
    held += (leaseAt(view, id)?.keys ?? 0) + answerCount(view, id)
    if (held > MAX_LEASE_KEYS && count > 0) break
    if (count > 0) yield
    if (yield * endLease(view, id, context, noted, unblocked)) count++
  }
  return { ok: true, type: 'counted', revision: context.revision, count }
}
