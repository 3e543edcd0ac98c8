import { NotAuthorizedError, InvalidArgumentError } from '../../errors.js'
import { isMissed, QUARANTINE, quarantinedKey } from '../../recipes/quarantine.js'
import { textField, toJson } from '../output.js'
import { reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import { shell } from '../../base/shell.js'
import type { Client, ClusterStats } from '../../api/api.js'
import type { Command, Handler } from '../command.js'

/** The rows that merges have put in quarantine. `values`: those of them that a program may miss: see {@link isMissed}. */
export interface Quarantined { quarantine?: { rows: number, values: number } }

/** Returns nothing if there are no such rows, or if the caller may not list them. */
export async function readQuarantine (client: Client, { state, machineVersion }: ClusterStats, signal: AbortSignal): Promise<Quarantined> {
  // A node that has no state yet would wait for the leader.
  if (machineVersion !== undefined || !['leader', 'follower'].includes(state)) return {}
  const quarantine = { rows: 0, values: 0 }
  try {
    for (let after: Uint8Array | undefined; quarantine.rows === 0 || after !== undefined;) {
      const { rows, next } = await client.scan({ prefix: QUARANTINE, after, keysOnly: true, consistency: 'stale', signal })
      if (rows.length === 0) break
      quarantine.rows += rows.length
      quarantine.values += rows.filter(({ key }) => isMissed(quarantinedKey(key).key)).length
      after = next
    }
  } catch (error) {
    if (error instanceof NotAuthorizedError || error instanceof InvalidArgumentError) return {}
    throw error
  }
  return quarantine.rows === 0 ? {} : { quarantine }
}

/** Says what to do about the values in quarantine. Undefined if there are none. */
export function quarantineProblem (namespace: string, { quarantine }: Quarantined): string | undefined {
  if (quarantine === undefined || quarantine.values === 0) return undefined
  return `a merge has put ${quarantine.values} of the values, jobs, items or settings of queues in quarantine, where nothing uses them. ` +
    shell`Read them with "raftmesh quarantine ${namespace}", and then add --delete`
}

const showQuarantine: Handler = async (client, parsed, { signal, output, json }) => {
  if (parsed.flag('delete')) {
    const { deleted } = await client.deleteRange({ prefix: QUARANTINE, signal })
    output.out(json ? toJson({ deleted }) : `deleted ${deleted} rows from the quarantine of ${client.namespace}`)
    return 0
  }
  for await (const row of client.rows({ prefix: QUARANTINE, consistency: 'stale', signal })) {
    const { clusterId, key } = quarantinedKey(row.key)
    output.out(toJson({ clusterId, ...textField('key', key), ...textField('value', row.value) }))
  }
  return 0
}

export const quarantineCommands = {
  quarantine: {
    positionals: ['NS'],
    summary: 'print the rows that a merge of two groups could not import, as lines of JSON',
    options: { delete: { type: 'boolean', help: 'delete these rows instead' }, ...reach },
    run: withClient(showQuarantine)
  }
} as const satisfies Record<string, Command>
