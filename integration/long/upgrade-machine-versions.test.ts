import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import * as current from '../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, SET_13_RELEASE } from '../../test/compatibility/old-version.js'
import { Account, deposit } from '../support/versioned-account.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const NAMESPACE = '/raft/accounts'
const OUTDATED = /needs a newer version of raftmesh/

it.skipIf(!await hasCheckout(SET_13_RELEASE))('a member of 0.5.0 keeps its group at machine version 0, and drops no needsVersion', async () => {
  const old = await importBuilt<Raftmesh>(await builtCheckout(SET_13_RELEASE), 'index.js')
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-'))
  const nodes: current.RaftNode[] = []
  onTestFinished(async () => {
    await Promise.all(nodes.map(async node => { await node.stop() }))
    await rm(directory, { recursive: true })
  })
  const create = async (raftmesh: Raftmesh, name: string): Promise<current.RaftNode> => {
    const bootstrap = nodes.at(0)?.addresses().map(String) ?? []
    const node = await raftmesh.createNode({ dataDir: join(directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], mdns: false, bootstrap })
    nodes.push(node)
    return node
  }
  const enter = async (node: current.RaftNode, more: current.JoinOptions): Promise<current.Cluster> => await node.join(NAMESPACE, {
    machine: new Account(more.machineVersion ?? 0), preset: 'local', bootstrap: { mode: 'expect', expect: 2 }, ...more
  })
  const [a, b, outside] = [await create(current, 'a'), await create(old, 'b'), await create(current, 'c')]
  const [cluster] = await Promise.all([enter(a, { machineVersion: 1 }), enter(b, {})])
  await cluster.ready()
  const client = await outside.client(NAMESPACE)
  for (const { peerId: leader } of [b, a]) {
    if (!(await cluster.waitForLeader()).equals(leader.toString())) await cluster.transferLeadership(leader.toString())
    await cluster.apply(deposit(1_000), { needsVersion: 0 })
    await expect(cluster.raiseMachineVersion(1)).rejects.toThrow(OUTDATED)
    await expect(cluster.apply(deposit(1), { needsVersion: 1 })).rejects.toThrow(current.MembershipError)
    for (const { peerId } of [a, b]) {
      await expect(client.apply(deposit(1), { needsVersion: 1, peer: peerId.toString() })).rejects.toThrow(current.MembershipError)
    }
  }
  expect(cluster.stats()).toMatchObject({ commandSet: 13, machineVersion: 0 })
  await b.stop()
  await (await enter(await create(current, 'b'), { machineVersion: 1 })).ready()
  await cluster.raiseMachineVersion(1)
  expect(Number(Buffer.from((await client.apply(deposit(1), { needsVersion: 1 })).result))).toBe(2_001)
})
