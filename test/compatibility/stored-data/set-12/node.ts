import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { Readable } from 'node:stream'
import { openBackup } from '../../../../src/backup/backup-file.js'
import { root } from '../../old-version.js'
import { describeRow, toJson } from '../read.js'
import { readQueue } from '../set-7/read.js'
import { SET_11 } from '../set-11/node.js'
import type { KvHandle } from '../../../../src/requests/handle/handle.js'
import type { Cluster } from '../../../../src/index.js'
import type { Host } from '../set-10/node.js'
import type { FixtureSet } from '../set-11/node.js'

export const SET_12: FixtureSet = { commandSet: 12, data: join(root, 'test/fixtures/set-12/data'), readContent }

/** The claim of one lease. `lease()` would choose a random one, and hide it. */
export const CLAIM = Buffer.alloc(16, 12)

/** Returns the internal methods of a handle. No public one sends a given claim, or shows the revision of an absorbed group. */
export const internalsOf = (cluster: Cluster): Pick<KvHandle, 'ask' | 'propose'> => cluster as unknown as KvHandle

/** Only a backup shows the whole policy. */
async function readAncestors (cluster: Cluster): Promise<unknown> {
  const { manifest } = await openBackup(Readable.from([await buffer(cluster.backup())]), undefined)
  return (JSON.parse(manifest.policy ?? '{}') as { merge?: { ancestors?: unknown } }).merge?.ancestors
}

async function readLeases (cluster: Cluster): Promise<object[]> {
  return await Promise.all((await cluster.leases.list()).map(async ({ id }) => {
    const { ttl, keys, hasClaim } = await internalsOf(cluster).ask({ type: 'leaseStatus', lease: id, claim: CLAIM.toString('hex') })
    return { id, ttl, keys, hasClaim }
  }))
}

async function readContent (host: Host): Promise<object> {
  const { jobs } = host.clusters
  const earlier = await SET_11.readContent(host)
  const rows: string[] = []
  for await (const row of jobs.rows()) rows.push(describeRow(row))
  // 0.4.0 answers with the number alone.
  const absorbed = await internalsOf(jobs).ask({ type: 'absorbed' }) as number | { revision: number }
  const added = {
    rows,
    ancestors: await readAncestors(jobs),
    absorbedRevision: typeof absorbed === 'number' ? absorbed : absorbed.revision,
    leases: await readLeases(jobs),
    mail: { settings: await jobs.queue('mail').settings(), ...await readQueue(jobs.queue('mail')) },
    reminders: await readQueue(jobs.queue('reminders')),
    cron: { jobs: await jobs.cron.list(), runs: await jobs.cron.history('invoices') }
  }
  return { ...earlier, ...toJson(added) as object }
}
