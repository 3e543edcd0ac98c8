import { once } from 'node:events'
import { join } from 'node:path'
import { root } from '../../old-version.js'
import { ENCRYPTION_KEY } from '../nodes.js'
import { toJson } from '../read.js'
import { readQueue } from '../set-7/read.js'
import { SET_12 } from '../set-12/node.js'
import { until } from '../set-12/write.js'
import type { Cluster, JoinOptions, RaftNode } from '../../../../src/index.js'
import type { OpenGroup } from '../../../../src/member/open-group.js'
import type { Host } from '../set-10/node.js'
import type { FixtureSet } from '../set-11/node.js'

export const SET_13: FixtureSet = { commandSet: 13, data: join(root, 'test/fixtures/set-13/data'), readContent }

/** The only namespace of the fixture `sealed`. */
export const SEALED = '/raft/sealed'
/** The scheduled backups of {@link SEALED}, with their stored rule. */
export const TARGET = join(SET_13.data, 'target')
/** Number of permits of the semaphore `seats`. All but one are held, which is more than a brief join lists. */
export const SEATS = 8

export async function joinSealed (node: RaftNode, options?: JoinOptions): Promise<Cluster> {
  return await node.join(SEALED, { preset: 'local', bootstrap: { mode: 'join' }, encryptionKey: ENCRYPTION_KEY, ...options })
}

/** Returns the inner parts of a member. No public method shows its fingerprint, or begins that anew. */
export const partsOf = (cluster: Cluster): OpenGroup => (cluster as unknown as { host: { openGroup: OpenGroup } }).host.openGroup

/** Triggers the job `cleanup`, revokes the lease of its worker, and waits until the run has ended as lost. */
export async function loseRun (jobs: Cluster): Promise<void> {
  const count = async (state: string): Promise<number> => (await jobs.cron.history('cleanup')).filter(run => run.state === state).length
  const lost = await count('lost')
  const otherLeases = new Set((await jobs.leases.list()).map(({ id }) => id))
  const worker = await jobs.cron.run('cleanup', async ({ signal }) => { await once(signal, 'abort') })
  await jobs.cron.trigger('cleanup', { whilePaused: true })
  await until('the start of a run', async () => await count('running') === 1)
  for (const { id } of await jobs.leases.list()) if (!otherLeases.has(id)) await jobs.leases.revoke(id)
  await until('the loss of a run', async () => await count('lost') > lost)
  await worker.close()
}

async function readContent (host: Host): Promise<object> {
  const { jobs } = host.clusters
  const earlier = await SET_12.readContent(host)
  const added = { calls: await readQueue(jobs.queue('calls')), cleanup: await jobs.cron.history('cleanup') }
  return { ...earlier, ...toJson(added) as object }
}
