import { mayPauseAt } from '../../scheduling/steps.js'
import { copyOf } from '../../base/bytes.js'
import { copyOfRow } from '../../requests/handle/kv-operations.js'
import { copyResponseBytes } from '../../wire/index.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { Answer, QueryType } from '../../requests/protocol/queries.js'
import type { KvEvent, KvRow } from '../commands/kv-types.js'

/** Has an entry for every query, so that a new query cannot be added without a decision about its bytes. */
const COPIES: { readonly [K in QueryType]: (answer: Answer<K>) => Answer<K> } = {
  row: found => found.row === undefined ? found : { ...found, row: copyOfRow(found.row) },
  rowsOf: found => ({ ...found, rows: found.rows.map(row => row === undefined ? row : copyOfRow(row)) }),
  rows: found => ({ ...found, rows: found.rows.map(copyOfRow) }),
  changes: found => found.compacted !== undefined
    ? found
    : { ...found, changes: found.changes.map(({ revision, events }) => ({ revision, events: events.map(copyOfEvent) })) },
  keepAlive: kept => kept,
  absorbed: found => found,
  leaseStatus: status => ({ ...status, keys: status.keys.map(copyOf) }),
  leases: page => page,
  quota: found => found,
  items: outcome => outcome,
  unattended: waits => waits,
  backlogs: found => found,
  tickets: counted => counted,
  machine: copied => copied,
  updateWaits: refusals => refusals,
  pollWaits: found => ({ ...found, answers: found.answers.map(copyResponseBytes) }),
  publish: published => published,
  listen: heard => ({ ...heard, messages: heard.messages.map(({ data, publisher }) => ({ data: copyOf(data), publisher })) })
}

/** Copies the bytes of an answer that this member still holds, because its own program may write into them. */
export function ownAnswer<K extends QueryType> (type: K, answer: Answer<K>): Answer<K> { return COPIES[type](answer) }

/** Like {@link ownAnswer}, in the turns of a share. */
export async function ownLargeAnswer<K extends QueryType> (type: K, answer: Answer<K>, share: Share): Promise<Answer<K>> {
  if (share.isOver) await share.turn()
  if (type !== 'rows') return ownAnswer(type, answer)
  const page = answer as Answer<'rows'>
  const rows: KvRow[] = []
  for (const row of page.rows) {
    if (mayPauseAt(rows.length) && share.isOver) await share.turn()
    rows.push(copyOfRow(row))
  }
  const copy: Answer<'rows'> = { ...page, rows }
  return copy as Answer<K>
}

function copyOfEvent (event: KvEvent): KvEvent {
  return event.type === 'put' ? { type: 'put', row: copyOfRow(event.row) } : { type: 'delete', key: copyOf(event.key) }
}
