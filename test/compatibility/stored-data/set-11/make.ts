/** Writes the fixtures of command set 11: `make.js CHECKOUT`. See ../README.md. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { importBuilt } from '../../old-version.js'
import { writeInChild } from '../child.js'
import { startNode } from '../nodes.js'
import { backupPath, joinAll, NAMESPACES, openFixture, restoreAll } from '../set-10/node.js'
import { writeContent } from '../set-10/write.js'
import { clusterIds, DATA, FIXTURES, LOST, readContent } from './node.js'
import type { RaftNode } from '../../../../src/index.js'
import type * as recovery from '../../../../src/offline/recover.js'
import type { Raftmesh } from '../../old-version.js'
import type { Host } from '../set-10/node.js'

const [checkout, fixtureOfChild] = process.argv.slice(2)
if (checkout === undefined) throw new Error('Name a built checkout of the release that writes the fixtures')
const raftmesh = await importBuilt<Raftmesh>(resolve(checkout), 'index.js')
const { recoverGroup } = await importBuilt<typeof recovery>(resolve(checkout), 'offline/recover.js')

async function found (node: RaftNode): Promise<Host> {
  const host = await joinAll(raftmesh, node, 'force')
  const { jobs } = host.clusters
  await jobs.setQuota({ keys: 1_000 })
  await writeContent(raftmesh, host)
  await jobs.set('orders/1', 'paid')
  await jobs.set('orders/2', 'open', { ttl: '3650d' })
  return host
}

async function writeAlone (fixture: string): Promise<void> {
  const node = await startNode(raftmesh, join(DATA, fixture))
  const { clusters } = await found(node)
  if (fixture === 'killed') process.kill(process.pid, 'SIGKILL')
  for (const name of NAMESPACES) await writeFile(backupPath(DATA, name), clusters[name].backup())
  await node.stop()
}

async function writeRestored (): Promise<void> {
  const dataDir = join(DATA, 'restored')
  await restoreAll(raftmesh, DATA, dataDir)
  await using node = await startNode(raftmesh, dataDir)
  await (await joinAll(raftmesh, node, 'join')).clusters.jobs.set('orders/3', 'after the restore')
}

async function writeRecovered (): Promise<void> {
  const dataDir = join(DATA, 'recovered')
  const nodes: RaftNode[] = []
  for (const fixture of ['recovered', ...LOST]) nodes.push(await startNode(raftmesh, join(DATA, fixture), () => nodes))
  const hosts = [await found(nodes[0])]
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

if (fixtureOfChild === undefined) {
  await rm(DATA, { recursive: true, force: true })
  await mkdir(join(DATA, 'backups'), { recursive: true })
  for (const fixture of FIXTURES) {
    const dataDirs = [fixture, ...fixture === 'recovered' ? LOST : []].map(name => join(DATA, name))
    if (fixture !== 'backups') await writeInChild(import.meta.url, [checkout, fixture], dataDirs)
    await using opened = await openFixture(raftmesh, DATA, fixture)
    const host = await joinAll(raftmesh, opened.node, 'join')
    // Each restore makes other groups.
    const expected = { content: await readContent(host), clusterIds: fixture === 'backups' ? undefined : clusterIds(host) }
    await writeFile(join(DATA, `${fixture}.json`), `${JSON.stringify(expected, undefined, 1)}\n`)
  }
} else if (fixtureOfChild === 'restored') await writeRestored()
else if (fixtureOfChild === 'recovered') await writeRecovered()
else await writeAlone(fixtureOfChild)
