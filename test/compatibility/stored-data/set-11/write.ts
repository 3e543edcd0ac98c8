import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { importBuilt } from '../../old-version.js'
import { writeInChild } from '../child.js'
import { startNode } from '../nodes.js'
import { backupPath, joinAll, NAMESPACES, openFixture, restoreAll } from '../set-10/node.js'
import { writeContent as writeSet10 } from '../set-10/write.js'
import { clusterIds, FIXTURES, LOST } from './node.js'
import type { FixtureSet } from './node.js'
import type { RaftNode } from '../../../../src/index.js'
import type * as recovery from '../../../../src/recovery/offline/recover.js'
import type { Raftmesh } from '../../old-version.js'
import type { Host } from '../set-10/node.js'

/** The version that writes the fixtures. */
export interface Writer { readonly checkout: string, readonly raftmesh: Raftmesh }

export interface FixturePlan extends FixtureSet {
  /** Fills the namespaces, which `node` has just founded. */
  readonly writeContent: (writer: Writer, host: Host, node: RaftNode) => Promise<void>
  /** The writers of further data directories, or of folders with several, by the name of their fixture. */
  readonly others?: Readonly<Record<string, (writer: Writer, dataDir: string) => Promise<void>>>
}

type Job = Writer & FixturePlan

export async function writeContent ({ raftmesh }: Writer, host: Host): Promise<void> {
  const { jobs } = host.clusters
  await jobs.setQuota({ keys: 1_000 })
  await writeSet10(raftmesh, host)
  await jobs.set('orders/1', 'paid')
  await jobs.set('orders/2', 'open', { ttl: '3650d' })
}

/** Runs the program `make.js CHECKOUT` at `moduleUrl`, which calls itself in a child process for each fixture. */
export async function makeFixtures (moduleUrl: string, plan: FixturePlan): Promise<void> {
  const [given, fixtureOfChild] = process.argv.slice(2)
  if (given === undefined) throw new Error('Name a built checkout of the release that writes the fixtures')
  const checkout = resolve(given)
  const job = { ...plan, checkout, raftmesh: await importBuilt<Raftmesh>(checkout, 'index.js') }
  if (fixtureOfChild === undefined) await writeAll(job, moduleUrl)
  else if (fixtureOfChild === 'restored') await writeRestored(job)
  else if (fixtureOfChild === 'recovered') await writeRecovered(job)
  else if (plan.others?.[fixtureOfChild] !== undefined) await plan.others[fixtureOfChild](job, join(plan.data, fixtureOfChild))
  else await writeAlone(job, fixtureOfChild)
}

async function writeAll ({ checkout, raftmesh, data, readContent, others = {} }: Job, moduleUrl: string): Promise<void> {
  await rm(data, { recursive: true, force: true })
  await mkdir(join(data, 'backups'), { recursive: true })
  for (const fixture of Object.keys(others)) await writeInChild(moduleUrl, [checkout, fixture], [join(data, fixture)])
  for (const fixture of FIXTURES) {
    const dataDirs = [fixture, ...fixture === 'recovered' ? LOST : []].map(name => join(data, name))
    if (fixture !== 'backups') await writeInChild(moduleUrl, [checkout, fixture], dataDirs)
    await using opened = await openFixture(raftmesh, data, fixture)
    const host = await joinAll(raftmesh, opened.node, 'join')
    // Each restore makes other groups.
    const expected = { content: await readContent(host), clusterIds: fixture === 'backups' ? undefined : clusterIds(host) }
    await writeFile(join(data, `${fixture}.json`), `${JSON.stringify(expected, undefined, 1)}\n`)
  }
}

async function found (job: Job, node: RaftNode): Promise<Host> {
  const host = await joinAll(job.raftmesh, node, 'force')
  await job.writeContent(job, host, node)
  return host
}

async function writeAlone (job: Job, fixture: string): Promise<void> {
  const node = await startNode(job.raftmesh, join(job.data, fixture))
  const { clusters } = await found(job, node)
  if (fixture === 'killed') process.kill(process.pid, 'SIGKILL')
  for (const name of NAMESPACES) await writeFile(backupPath(job.data, name), clusters[name].backup())
  await node.stop()
}

async function writeRestored ({ raftmesh, data }: Job): Promise<void> {
  const dataDir = join(data, 'restored')
  await restoreAll(raftmesh, data, dataDir)
  await using node = await startNode(raftmesh, dataDir)
  await (await joinAll(raftmesh, node, 'join')).clusters.jobs.set('orders/3', 'after the restore')
}

async function writeRecovered (job: Job): Promise<void> {
  const { checkout, raftmesh, data } = job
  const { recoverGroup } = await importBuilt<typeof recovery>(checkout, 'offline/recover.js')
  const dataDir = join(data, 'recovered')
  const nodes: RaftNode[] = []
  for (const fixture of ['recovered', ...LOST]) nodes.push(await startNode(raftmesh, join(data, fixture), () => nodes))
  const hosts = [await found(job, nodes[0])]
  for (const node of nodes.slice(1)) hosts.push(await joinAll(raftmesh, node, 'join'))
  for (const cluster of hosts.flatMap(({ clusters }) => Object.values(clusters))) {
    while (cluster.members().filter(({ voter }) => voter).length < nodes.length) await sleep(100)
    await cluster.barrier()
  }
  await Promise.all(nodes.map(async node => { await node.stop() }))
  for (const name of NAMESPACES) {
    const recovered = await recoverGroup({ dataDir, namespace: `/raft/${name}`, confirm: async () => true })
    if (recovered !== undefined) await rm(recovered.copy, { recursive: true })
  }
}
