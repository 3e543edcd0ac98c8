import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startNode } from '../nodes.js'
import { until, writeContent as writeSet12 } from '../set-12/write.js'
import { joinSealed, loseRun, partsOf, SEALED, SEATS, TARGET } from './node.js'
import type { Cluster, RaftNode } from '../../../../src/index.js'
import type { Host } from '../set-10/node.js'
import type { Writer } from '../set-11/write.js'

async function writeReleases (jobs: Cluster): Promise<void> {
  const calls = jobs.queue('calls')
  await calls.pushMany(['put off', 'behind'].map(id => ({ id, value: id, key: 'ada' })))
  const [item] = await calls.pop()
  await item.release({ untried: true, delay: '3650d' })
}

export async function writeContent (writer: Writer, host: Host, node: RaftNode): Promise<void> {
  const { jobs } = host.clusters
  await jobs.ready()
  await partsOf(jobs).group.mark({ isFresh: true })
  await writeSet12(writer, host, node)
  await jobs.cron.add({ name: 'cleanup', schedule: '0 4 1 * *', delivery: 'at-least-once', maxExpiries: 1, paused: true })
  await loseRun(jobs)
  await jobs.verify()
  for (let held = 1; held < SEATS; held++) await jobs.semaphore('seats', SEATS).acquire({ ttl: '1d' })
  await writeReleases(jobs)
}

/** Writes a node with encryption at rest, and {@link TARGET}. */
export async function writeSealed ({ raftmesh }: Writer, dataDir: string): Promise<void> {
  // A node stores the path of its last backup, which must not point into the fixtures.
  const to = await mkdtemp(join(tmpdir(), 'raftmesh-target-'))
  const node = await startNode(raftmesh, dataDir)
  const cluster = await joinSealed(node, { bootstrap: { mode: 'force' }, backups: { to, every: '1s', keep: 100 } })
  await cluster.verify()
  for (const value of ['open', 'paid']) {
    const { revision } = await cluster.set('order', value)
    await until('a backup', async () => (await raftmesh.openBackups(to).newest(SEALED))?.revision === revision)
  }
  await node.stop()
  await cp(to, TARGET, { recursive: true })
  await rm(to, { recursive: true })
}
