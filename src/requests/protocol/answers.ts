import { UnavailableError } from '../../errors.js'
import { inSpan } from '../../kv/history/history.js'
import { isWithin } from '../../base/bytes.js'
import type { Query, WatchPosition } from './queries.js'
import type { KvChange, KvRow } from '../../kv/commands/kv-types.js'

/**
 * Checks a page of rows from a peer: in order, and within the span. The next request continues after the last row, so a wrong page could
 * skip rows or repeat them for ever.
 *
 * @throws UnavailableError, after which the client tries another peer
 */
export function checkRows (rows: readonly KvRow[], more: boolean, { span, reverse, limit }: Query<'rows'>): void {
  if (rows.length > limit) throw wrong('more rows than requested')
  // A page that claims more rows but contains none would loop forever.
  if (more && rows.length === 0) throw wrong('no rows although there are more')
  rows.forEach(({ key }, i) => {
    const order = i === 0 ? 1 : Buffer.compare(key, rows[i - 1].key)
    if (!isWithin(key, span) || (reverse && i > 0 ? order >= 0 : order <= 0)) throw wrong('rows that do not continue the last page')
  })
}

/**
 * Checks a page of changes from a peer: in order, within the span, and none that was delivered before.
 *
 * @throws UnavailableError, after which the client tries another peer
 */
export function checkChanges (changes: readonly KvChange[], next: WatchPosition, { span, position }: Query<'changes'>): void {
  // The position after the changes that were checked so far.
  let at = position
  for (const [i, { revision, events }] of changes.entries()) {
    if (revision < at.revision || (i > 0 && revision === at.revision)) {
      throw wrong('changes out of order, or from before the requested position')
    }
    at = { revision, skip: (revision === at.revision ? at.skip : 0) + events.length }
    for (const event of events) if (!inSpan(event, span)) throw wrong('changes of other keys than requested')
  }
  const isThere = next.revision === at.revision && next.skip === at.skip
  const isBeyond = next.revision > at.revision && next.skip === 0
  if (!isThere && !isBeyond) throw wrong('a next position that does not follow its changes')
}

function wrong (what: string): UnavailableError { return new UnavailableError(`A peer sent ${what}: it may run an incompatible version`) }
