import { isError, MembershipError } from '../../errors.js'
import { nameIn, PLACEMENTS, RESTS, SETTINGS } from './directory.js'
import { durationText } from '../../base/duration-text.js'
import { shell } from '../../base/shell.js'
import type { Placement, Settings } from './directory.js'
import type { KeyValue, Row } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'

/**
 * Refuses to destroy a namespace that is the directory of a pool with names, also resting ones. It goes by the rows, because any node may
 * host a directory.
 *
 * A name whose creation begins after this check cannot get ready before the destruction, because that takes further writes here.
 *
 * @throws MembershipError
 */
export async function checkNoPoolNames (kv: KeyValue, options: AbortOptions & { consistency?: 'linearizable' | 'stale' }): Promise<void> {
  const { row: settings } = await kv.read(SETTINGS, options)
  if (settings === undefined || typeof fieldsOf<Settings>(settings).replicas !== 'number') return
  const pool = kv.namespace
  for await (const row of kv.rows({ prefix: PLACEMENTS, ...options })) {
    const { state, nodes } = fieldsOf<Placement>(row)
    if (state === 'deleted' || !Array.isArray(nodes)) continue
    throw new MembershipError(`${pool} was not destroyed: it is the directory of a pool that still has namespaces, such as ` +
      `"${nameIn(row.key, PLACEMENTS)}". Delete them first: ` + shell`"raftmesh pool ls ${pool}" lists them`)
  }
  const rest = (await kv.scan({ prefix: RESTS, limit: 1, keysOnly: true, ttls: true, ...options })).rows.at(0)
  if (rest === undefined) return
  const name = nameIn(rest.key, RESTS)
  throw new MembershipError(`${pool} was not destroyed: the deleted name "${name}" rests until its leases have run out. ` +
    `Try again in ${durationText(Math.max(1_000, rest.ttl ?? 0))}. If all their holders have stopped, ` +
    shell`run "raftmesh pool create ${pool} ${name} --ignore-leases", and delete the name again`)
}

/** Returns no fields for a value that is no JSON object. A program may use these keys for its own values in a namespace that is no pool. */
function fieldsOf<T> ({ value }: Row): Partial<T> {
  try {
    return JSON.parse(new TextDecoder().decode(value)) as Partial<T> | null ?? {}
  } catch (error) {
    if (isError(error) && error.name === 'SyntaxError') return {}
    throw error
  }
}
