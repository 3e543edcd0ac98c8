import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { policyOf } from '../../src/access/policy-edits.js'
import { encodePolicy } from '../../src/access/policy.js'
import * as raftmesh from '../../src/index.js'
import { recoverGroup } from '../../src/recovery/offline/recover.js'
import { Ledger } from '../../test/compatibility/ledger.js'
import { DATA, openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { GroupHandle } from '../../src/engine/index.js'
import type { Cluster, JoinOptions } from '../../src/index.js'
import type { NamespaceHost } from '../../src/member/namespace-host.js'

const NS = '/raft/shop'
const FORCE = { preset: 'local', bootstrap: { mode: 'force' } } as const
const TWO = { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } } as const

const groupOf = (cluster: Cluster): GroupHandle => (cluster as unknown as { host: NamespaceHost }).host.group as GroupHandle
const recordOf = (cluster: Cluster): string | undefined => policyOf(groupOf(cluster).status().committedConfiguration).machine
const options = (isBuiltIn: boolean): JoinOptions => ({ preset: 'local', machine: isBuiltIn ? undefined : new Ledger() })
const write = async (cluster: Cluster, isBuiltIn: boolean): Promise<unknown> =>
  isBuiltIn ? await cluster.set('key', 'value') : await cluster.apply(Buffer.from('a command'))

describe.each([
  { kind: 'the built-in machine', isBuiltIn: true, refusal: /has the built-in key-value store.* without the option "machine"/ },
  { kind: 'an own machine', isBuiltIn: false, refusal: /has a state machine of its program.*option "machine"/ }
])('a group with $kind', ({ isBuiltIn, refusal }) => {
  it('refuses a node of the other kind, which can then join with the right one', async () => {
    await using nodes = await LocalNodes.start(['a', 'b'])
    const [a, b] = nodes.all
    const cluster = await a.join(NS, { ...options(isBuiltIn), ...FORCE })
    await write(cluster, isBuiltIn)
    const wrong = options(!isBuiltIn)
    await expect(b.join(NS, wrong).then(async late => await late.waitForLeader())).rejects.toThrow(refusal)
    expect((wrong.machine as Ledger | undefined)?.entries ?? []).toEqual([])
    expect(cluster.members()).toHaveLength(1)
    await b.raft.joined(NS)?.close()
    await write(await b.join(NS, options(isBuiltIn)), isBuiltIn)
  })

  it('does not admit such a node that names its cluster id', async () => {
    await using nodes = await LocalNodes.start(['a', 'b'])
    const [a, b] = nodes.all
    const cluster = await a.join(NS, { ...options(isBuiltIn), ...FORCE })
    await write(cluster, isBuiltIn)
    const details: string[] = []
    await b.join(NS, { ...options(!isBuiltIn), clusterId: cluster.stats().clusterId }).then(guest => {
      guest.addEventListener('formation', ({ detail }) => { details.push(detail.detail) })
      guest.addEventListener('failed', ({ detail }) => { details.push(detail.message) })
    }, (error: Error) => { details.push(error.message) })
    await vi.waitFor(() => { expect(details.join()).toMatch(refusal) }, 20_000)
    expect(cluster.members()).toHaveLength(1)
  })
})

describe('the record of the built-in machine', () => {
  it('is in the first entry of a new group, and clients do not get it', async () => {
    await using nodes = await LocalNodes.start(['a', 'b'])
    const clusters = await Promise.all(nodes.all.map(async node => await node.join(NS, TWO)))
    // The first configuration that a founder has open.
    await vi.waitFor(() => { expect(groupOf(clusters[0])).toBeDefined() }, { timeout: 20_000, interval: 1 })
    expect(recordOf(clusters[0])).toBe('built-in')
    await clusters[0].set('key', 'value')
    expect(JSON.stringify(await nodes.all[0].client(NS).policy())).not.toContain('built-in')
  })

  it('is added to a stored group of an earlier release, which an own machine cannot open', async () => {
    await using opened = await openFixture(raftmesh, DATA, 'killed')
    const stored = { preset: 'local', bootstrap: { mode: 'join' } } as const
    const machine = new Ledger()
    await expect(opened.node.join('/raft/jobs', { ...stored, machine })).rejects.toThrow('has the built-in key-value store')
    expect(machine.entries).toEqual([])
    const jobs = await opened.node.join('/raft/jobs', stored)
    await vi.waitFor(() => { expect(recordOf(jobs)).toBe('built-in') }, 20_000)
  })

  it('stays after a recovery and a restore', async () => {
    await using nodes = await LocalNodes.start(['a', 'b'])
    const [cluster] = await Promise.all(nodes.all.map(async node => await node.join(NS, TWO)))
    await write(cluster, true)
    await raftmesh.restoreGroup(cluster.backup(), { dataDir: join(nodes.directory, 'restored'), namespace: NS })
    for (const node of nodes.all.splice(0)) await node.stop()
    await recoverGroup({ dataDir: join(nodes.directory, 'a'), namespace: NS, confirm: async () => true })
    for (const name of ['a', 'restored']) {
      const node = await nodes.add(name, { bootstrap: [] })
      await expect(node.join(NS, options(false))).rejects.toThrow('the built-in key-value store')
      expect(recordOf(await node.join(NS, options(true)))).toBe('built-in')
    }
  })
})

describe.each([
  { isBuiltIn: true, hasSnapshot: false }, { isBuiltIn: false, hasSnapshot: false }, { isBuiltIn: false, hasSnapshot: true }
])('a stored group without a record (built-in: $isBuiltIn, snapshot: $hasSnapshot)', ({ isBuiltIn, hasSnapshot }) => {
  it('is not opened by the other kind', async () => {
    await using nodes = await LocalNodes.start(['a'])
    const [a] = nodes.all
    const cluster = await a.join(NS, { ...options(isBuiltIn), ...FORCE })
    await write(cluster, isBuiltIn)
    await vi.waitFor(() => { expect(recordOf(cluster)).toBeDefined() }, 20_000)
    const group = groupOf(cluster)
    const { configuration, configurationIndex } = group.status()
    const change = group.changeMembers.bind(group)
    // The leader would add the record again.
    group.changeMembers = async () => await Promise.reject(new Error('no record'))
    await change([], { expectedIndex: configurationIndex, policy: encodePolicy({ ...policyOf(configuration), machine: undefined }) })
    if (hasSnapshot) await group.snapshot()
    await cluster.close()
    await expect(a.join(NS, options(!isBuiltIn))).rejects.toThrow('Nothing is lost')
    const again = await a.join(NS, options(isBuiltIn))
    await vi.waitFor(() => { expect(recordOf(again)).toBe(isBuiltIn ? 'built-in' : 'plain') }, 20_000)
  })
})

it('founders of different kinds found no group', async () => {
  await using nodes = await LocalNodes.start(['a', 'b'])
  const joins = nodes.all.map(async (node, i) => {
    await (await node.join(NS, { ...options(i === 0), ...TWO })).waitForLeader()
  })
  await expect(Promise.race(joins)).rejects.toThrow('give the option "machine" to all nodes, or to none')
  expect(nodes.all.map(node => node.raft.joined(NS)?.stats().clusterId ?? '')).toEqual(['', ''])
})
