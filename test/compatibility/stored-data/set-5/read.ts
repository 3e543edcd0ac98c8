import { describeRow, toJson } from '../read.js'
import type { Host } from './node.js'
import type { Cluster } from '../../../../src/index.js'

async function readRows (cluster: Cluster): Promise<string[]> {
  const rows: string[] = []
  for await (const row of cluster.rows()) rows.push(describeRow(row))
  return rows
}

/** Returns what a program can read of the data that outlasts the test, as JSON data. */
export async function readLasting ({ timed, limited }: Host): Promise<object> {
  const later = timed.queue('later')
  const lists = await Promise.all((['ready', 'delayed', 'dead'] as const).map(async state => {
    // `dueIn` depends on the time of the call.
    return [state, (await later.list(state)).map(({ dueIn: _, ...entry }) => entry)] as const
  }))
  return toJson({
    rows: (await readRows(timed)).filter(row => !row.startsWith('soon ')),
    queue: { counts: await later.counts(), limits: await later.limits(), ...Object.fromEntries(lists) },
    limited: { quota: await limited.quota(), rows: await readRows(limited) }
  }) as object
}

/** Returns who a node is and which groups it belongs to. A restore changes all of this. */
export function readIdentity ({ node, timed, limited }: Host): object {
  return { peer: node.peerId.toString(), clusterIds: [timed.clusterId, limited.clusterId] }
}
