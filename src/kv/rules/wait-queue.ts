import { equalBytes, hex, prefixEnd } from '../../base/bytes.js'
import { ticketKey } from './held-tickets.js'
import { grant } from './leases.js'
import { revoke } from './revoke.js'
import { putKey } from './write-row.js'
import type { Steps } from '../../scheduling/steps.js'
import type { CommandContext, CommandOf, KvResult, KvRow, View } from '../commands/kv-types.js'

/** Maximum number of other tickets that a join looks at, and of the bytes of a value that it returns. */
export const MAX_LISTED_TICKETS = 64
export const MAX_LISTED_VALUE = 16
/** Maximum number of other tickets that a brief join looks at. */
export const FEW_TICKETS = 4

const NOTHING = new Uint8Array(0)

/** Runs a join. The caller undoes the changes of one that is refused. */
export function joinWaitQueue (view: View, command: CommandOf<'line-join'>, context: CommandContext): KvResult {
  const { prefix, ttl, value, peer } = command
  const claim = hex(command.claim)
  const most = command.brief === true ? FEW_TICKETS : MAX_LISTED_TICKETS
  // Read before any change, because the command starts again if the range is not in memory. One more tells whether the list is complete.
  const tickets = view.rows({ from: prefix, to: prefixEnd(prefix), limit: most + 1, withoutValues: true })
  const known = view.leaseOfClaim(claim)
  const lease = known ?? context.revision
  const key = ticketKey(prefix, lease)
  if (known === undefined) {
    const other = command.uniform === true ? ticketWithOtherValue(view, tickets, value) : undefined
    if (other !== undefined) {
      const results = [undefined, other].map(row => ({ type: 'get' as const, row }))
      return { ok: true, type: 'txn', revision: context.revision, succeeded: false, results }
    }
    // A program has written this key itself. Its create revision would put the ticket ahead of others.
    if (view.rowMetadata(key) !== undefined) return { ok: false, reason: 'not-held' }
    const reason = grant(view, ttl, context, { claim, peer }) ?? putKey(view, { key, value, lease }, context)
    if (reason !== undefined) return { ok: false, reason }
  }
  const own = view.rowMetadata(key)
  if (own?.lease !== lease || own.createRevision !== lease) return { ok: false, reason: 'not-held' }
  const ahead = tickets.slice(0, most).filter(row => row.createRevision < lease)
  const listed = command.withValues ? withShortValues(view, ahead) : ahead.map(row => listedRow(row, row.key, NOTHING))
  return {
    ok: true,
    type: 'txn',
    revision: context.revision,
    succeeded: tickets.length <= most && listed.length === ahead.length,
    results: [listedRow(own, key, NOTHING), ...listed].map(row => ({ type: 'get', row }))
  }
}

/** A long value counts as another one, so that a join reads at most one of them. */
function ticketWithOtherValue (view: View, tickets: readonly KvRow[], own: Uint8Array): KvRow | undefined {
  for (const row of tickets) {
    const value = view.row(row.key)?.value ?? NOTHING
    if (value.length > MAX_LISTED_VALUE || !equalBytes(value, own)) return listedRow(row, row.key, value.slice(0, MAX_LISTED_VALUE))
  }
  return undefined
}

/** Stops at the first long value, so that a join reads at most one of them. */
function withShortValues (view: View, rows: readonly KvRow[]): KvRow[] {
  const listed: KvRow[] = []
  for (const row of rows) {
    const value = view.row(row.key)?.value ?? NOTHING
    if (value.length > MAX_LISTED_VALUE) break
    listed.push(listedRow(row, row.key, value))
  }
  return listed
}

/** Whether a row has its value depends on the member's cache, and a result must not. */
function listedRow ({ createRevision, modRevision, version, lease }: KvRow, key: Uint8Array, value: Uint8Array): KvRow {
  return { key, value, createRevision, modRevision, version, lease }
}

export function * cancelTicket (view: View, command: CommandOf<'line-cancel'>, context: CommandContext): Steps<KvResult> {
  const claim = hex(command.claim)
  const known = view.leaseOfClaim(claim)
  if (known !== undefined) yield * revoke(view, [known], context)
  const reason = grant(view, command.ttl, context, { claim })
  // Without room for a lease, the ticket must still go.
  if (reason !== undefined && known === undefined) return { ok: false, reason }
  return { ok: true, type: 'written', revision: context.revision }
}
