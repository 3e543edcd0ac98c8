import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { importBuilt } from '../../old-version.js'
import { startNode } from '../nodes.js'
import { writeContent as writeSet11 } from '../set-11/write.js'
import { CLAIM, internalsOf } from './node.js'
import type { Cluster, RaftNode } from '../../../../src/index.js'
import type { encodeKvCommand } from '../../../../src/kv/index.js'
import type { Host } from '../set-10/node.js'
import type { Writer } from '../set-11/write.js'

/** Longest ttl. It starts again whenever a group gets a leader, so these leases outlast every test. */
const DAY_MS = 24 * 60 * 60_000
/** The leader shares its ticks if more than 100 entries are due. */
const BACKLOG = 120

export async function until (what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + 60_000
  while (!await holds()) {
    if (performance.now() > deadline) throw new Error(`Waited a minute for ${what}`)
    await sleep(50)
  }
}

/** Lets `jobs` absorb a provisional group, whose only node then leaves. */
async function absorbGroup ({ raftmesh }: Writer, jobs: Cluster, node: RaftNode): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-stored-data-'))
  try {
    const peers: RaftNode[] = []
    await using guest = await startNode(raftmesh, join(directory, 'guest'), () => peers)
    const other = await guest.join(jobs.namespace, { preset: 'local', bootstrap: { mode: 'auto' } })
    await other.set('absorbed', 'from the group that gave way')
    peers.push(node)
    await guest.libp2p.dial(node.libp2p.getMultiaddrs())
    await until('the merge', () => other.clusterId === jobs.clusterId && jobs.members().length === 2)
    await other.leave()
  } finally {
    await rm(directory, { recursive: true })
  }
}

async function writeLeases ({ checkout }: Writer, jobs: Cluster): Promise<void> {
  const { encodeKvCommand: encode } = await importBuilt<{ encodeKvCommand: typeof encodeKvCommand }>(checkout, 'machine/index.js')
  await internalsOf(jobs).propose('grant', encode({ type: 'grant', ttl: DAY_MS, claim: CLAIM }))
  await jobs.semaphore('printers', 2).acquire({ ttl: DAY_MS })
}

async function writeQueues (jobs: Cluster): Promise<void> {
  const mail = jobs.queue('mail')
  await mail.configure({ maxAttempts: 1, maxExpiries: 2, keepDead: { count: 2, age: '3650d' } })
  await mail.pushMany(['second', 'first', 'pruned'].map(id => ({ id, value: id })))
  // The items die in another order than that of their sequences.
  for (const item of (await mail.pop({ limit: 3 })).toReversed()) await item.fail('no such address')
  await until('the pruning of a dead letter', async () => (await mail.counts()).dead === 2)
  await mail.push('expired', { id: 'expired' })
  const [taken] = await mail.pop()
  await jobs.leases.revoke(taken.token)
  await until('the expiry of an item', async () => (await mail.counts()).ready === 1)

  const reminders = jobs.queue('reminders')
  await reminders.pushMany(['promoted', 'delayed'].map(id => ({ id, value: id, delay: '3650d' })))
  await reminders.promote('promoted')
}

async function writeBacklog (jobs: Cluster): Promise<void> {
  await jobs.batch(Array.from({ length: BACKLOG }, (_, i) => ({ type: 'set', key: `backlog/${i}`, value: '', ttl: 1_000 })))
  await until('the end of the backlog', async () => (await jobs.keys({ prefix: 'backlog/' })).length === 0)
}

export async function writeContent (writer: Writer, host: Host, node: RaftNode): Promise<void> {
  const { jobs } = host.clusters
  await absorbGroup(writer, jobs, node)
  await writeSet11(writer, host)
  await writeLeases(writer, jobs)
  await writeQueues(jobs)
  await writeBacklog(jobs)
  await jobs.cron.add({ name: 'invoices', schedule: '0 3 1 * *', delivery: 'at-least-once', missed: 'once', paused: true })
  await jobs.cron.trigger('invoices', { whilePaused: true })
  await jobs.set('last', 'the newest write')
}
