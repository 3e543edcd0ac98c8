import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { Ledger } from '../../ledger.js'
import { startNode } from '../nodes.js'
import { until } from '../set-12/write.js'
import { writeContent as writeSet13 } from '../set-13/write.js'
import { joinShop, NAMESPACE, sendWithId, STREAMED, VersionedLedger } from './node.js'
import type { Cluster, RaftNode } from '../../../../src/index.js'
import type { Host } from '../set-10/node.js'
import type { Writer } from '../set-11/write.js'

const FOUND = { bootstrap: { mode: 'force' } } as const

/** Leaves a single time that has come due during another run of its job, and has no worker. */
async function writeQueuedRun (jobs: Cluster): Promise<void> {
  const has = async (state: string): Promise<boolean> => (await jobs.cron.history('launch')).some(run => run.state === state)
  const otherLeases = new Set((await jobs.leases.list()).map(({ id }) => id))
  const worker = await jobs.cron.run('launch', async ({ signal }) => { await once(signal, 'abort') })
  await jobs.cron.add({ name: 'launch', schedule: { at: Date.now() + 5_000 }, delivery: 'at-most-once', missed: 'skip', overlap: 'skip' })
  await jobs.cron.trigger('launch')
  await until('a run that waits for another', async () => await has('running') && await has('waiting'))
  const closing = worker.close()
  for (const { id } of await jobs.leases.list()) if (!otherLeases.has(id)) await jobs.leases.revoke(id)
  await closing
  await until('the end of the first run', async () => !await has('running'))
}

/** Only a write that travels between nodes has an id. Calls at the same time share a request, or an entry. */
async function writeNotes ({ raftmesh }: Writer, { clusters }: Host, node: RaftNode): Promise<void> {
  await using outside = await raftmesh.createNode({ bootstrap: node.addresses().map(String) })
  await outside.client(clusters.bare.namespace).apply(Buffer.from('with a note'))
  const jobs = outside.client(clusters.jobs.namespace)
  await jobs.set('noted/alone', 'alone')
  await Promise.all([jobs, jobs, clusters.jobs, jobs].map(async (handle, i) => await handle.set(`noted/${i}`, 'together')))
}

export async function writeContent (writer: Writer, host: Host, node: RaftNode): Promise<void> {
  await writeSet13(writer, host, node)
  await writeQueuedRun(host.clusters.jobs)
  await writeNotes(writer, host, node)
}

/** Writes a voter with backups under the default retention, and a learner that has got its state as a stream. Both are killed. */
export async function writeStream ({ raftmesh }: Writer, folder: string): Promise<void> {
  // A node stores the path of its last backup, which must not point into the fixtures.
  const to = await mkdtemp(join(tmpdir(), 'raftmesh-target-'))
  const first = await startNode(raftmesh, join(folder, 'sender'))
  const scheduled = await joinShop(first, { ...STREAMED, ...FOUND, backups: { to, every: '1s' } })
  for (const value of ['open', 'paid']) {
    const { revision } = await scheduled.set('streamed', value)
    await until('a backup', async () => (await raftmesh.openBackups(to).newest(NAMESPACE))?.revision === revision)
  }
  await scheduled.close()
  await cp(to, join(folder, 'target'), { recursive: true })
  await rm(to, { recursive: true })

  await (await joinShop(first, STREAMED)).queue('mail').push('streamed')
  const second = await startNode(raftmesh, join(folder, 'receiver'), () => [first])
  const receiver = await joinShop(second, { ...STREAMED, role: 'learner' })
  await receiver.ready()
  await receiver.set('logged', 'after the stream')
  await receiver.barrier()
  if (receiver.stats().snapshotsInstalled !== 1) throw new Error('The learner has not got exactly one snapshot')
  process.kill(process.pid, 'SIGKILL')
}

/** Writes a group that was founded at version 1. Its snapshots have version 2, and the log after them has the raise to 3. */
export async function writeVersions ({ raftmesh, checkout }: Writer, folder: string): Promise<void> {
  const first = await startNode(raftmesh, join(folder, 'voter'))
  const founder = await joinShop(first, { ...FOUND, machine: new VersionedLedger(), machineVersion: 1 })
  await founder.apply(Buffer.from('founded'))
  await founder.close()
  const nodes = [first]
  for (const name of ['learner', 'left']) nodes.push(await startNode(raftmesh, join(folder, name), () => [first]))
  const members = await Promise.all(nodes.map(async node => {
    const cluster = await joinShop(node, { machine: new VersionedLedger(), machineVersion: 3, ...node !== first && { role: 'learner' } })
    await cluster.ready()
    return cluster
  }))
  const [voter, learner, leaving] = members
  await voter.raiseMachineVersion(2)
  for (const member of members) await member.barrier()
  await buffer(leaving.backup())
  await writeFile(join(folder, 'snapshot.backup'), voter.backup())
  await learner.apply(Buffer.from('before the raise'))
  await voter.raiseMachineVersion(3)
  await sendWithId(learner, await voter.barrier())
  await leaving.barrier()
  await leaving.leave()
  await learner.barrier()
  await Promise.all(nodes.map(async node => { await node.stop() }))

  const backup = ['backup', NAMESPACE, join(folder, 'log.backup'), '--set-aside', '--data', join(folder, 'left')]
  await promisify(execFile)(process.execPath, [join(checkout, 'dist/src/cli/main.js'), ...backup])
  await raftmesh.restoreGroup(createReadStream(join(folder, 'log.backup')), { dataDir: join(folder, 'restored'), namespace: NAMESPACE })
}

/** Writes two voters whose snapshots differ, and a backup that one has made during their dispute. */
export async function writeDispute ({ raftmesh }: Writer, folder: string): Promise<void> {
  const nodes: RaftNode[] = []
  for (const name of ['right', 'wrong']) nodes.push(await startNode(raftmesh, join(folder, name), () => nodes))
  const ledgers = [new Ledger(), new Ledger()]
  const members = await Promise.all(nodes.map(async (node, i) => {
    return await joinShop(node, { machine: ledgers[i], bootstrap: { mode: 'expect', expect: 2 } })
  }))
  for (const text of ['kept', 'lost']) await members[0].apply(Buffer.from(text))
  for (const member of members) await member.barrier()
  ledgers[1].entries.pop()
  await members[0].verify()
  await until('the dispute', () => members.every(member => member.stats().dispute !== undefined))
  await writeFile(join(folder, 'right.backup'), members[0].backup())
  await buffer(members[1].backup())
  await Promise.all(nodes.map(async node => { await node.stop() }))
}
