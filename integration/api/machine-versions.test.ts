import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ExactlyOnce, InvalidArgumentError, MembershipError, openCommandSession, restoreGroup } from '../../src/index.js'
import { recoverGroup } from '../../src/offline/recover.js'
import { testMesh } from '../../src/testing/index.js'
import { Account, deposit } from '../support/versioned-account.js'
import type { JoinOptions } from '../../src/index.js'
import type { NamespaceHost } from '../../src/node/member/namespace-host.js'
import type { TestMesh } from '../../src/testing/index.js'

const TOO_OLD = /has version 1, and th.* knows only version 0/
const PATIENT = { timeout: 20_000 }

interface Deployment {
  readonly mesh: TestMesh
  readonly accounts: Account[]
  deploy: (index: number, version: number) => Promise<void>
  expectAll: (balance: number, machineVersion: number) => Promise<void>
}

/** Starts a node for each version. The program of version 0 does not have the option. */
async function start (versions: number[], more: (account: Account, index: number) => JoinOptions = () => ({})): Promise<Deployment> {
  const accounts: Account[] = []
  const mesh = await testMesh({
    nodes: versions.length,
    join: index => {
      const machine = accounts[index] = new Account(versions[index])
      return { machine, ...versions[index] === 0 ? {} : { machineVersion: versions[index] }, ...more(machine, index) }
    }
  })
  onTestFinished(async () => { await mesh.close() })
  return {
    mesh,
    accounts,
    deploy: async (index, version) => {
      versions[index] = version
      await mesh.at(index).restart()
      await mesh.at(index).cluster.ready()
    },
    expectAll: async (balance, machineVersion) => {
      for (const { cluster, index } of mesh.nodes.filter(node => node.isRunning)) {
        await cluster.barrier()
        expect(accounts[index].balance).toBe(balance)
        expect(cluster.stats()).toMatchObject({ machineVersion, knownMachineVersion: versions[index] })
      }
    }
  }
}

describe('versions of a state machine', () => {
  it('keep the state at each step of a rollout, of its rollback, and after the raise', async () => {
    const { mesh, accounts, deploy, expectAll } = await start([0, 0, 0])
    let balance = 0
    const roll = async (version: number): Promise<void> => {
      for (const node of mesh.nodes) {
        await deploy(node.index, version)
        await node.cluster.apply(deposit(1_000))
        await expectAll(balance += 1_000, 0)
        // The first node restores a snapshot of the other program each time. The others replay the log.
        if (node.index === 0) await buffer(node.cluster.backup())
      }
    }
    for (const version of [1, 0, 1]) await roll(version)
    expect(accounts[0].seen.snapshots).toEqual([0])
    const follower = mesh.at(((await mesh.leader()).index + 1) % 3).cluster
    await follower.raiseMachineVersion(1)
    expect(follower.stats().machineVersion).toBe(1)
    for (const amount of [1_000, 1]) await follower.apply(deposit(amount))
    await expect(deploy(2, 0)).rejects.toThrow(TOO_OLD)
    expect(accounts[2].seen.commands).toEqual([])
    await deploy(2, 1)
    await expectAll(9_001, 1)
    expect(accounts[2].seen.commands).toEqual([...Array<number>(9).fill(0), 1, 1])
  })

  it('begin with the lowest of the founders, and rise only if every member knows the new one now', async () => {
    const { mesh, deploy, expectAll } = await start([3, 1, 2], (_account, index) => index === 2 ? { role: 'learner' } : {})
    await expectAll(0, 1)
    const [{ cluster }, peers] = [mesh.at(0), mesh.nodes.map(({ node }) => node.peerId.toString())]
    for (const wrong of [4, -1, 1.5]) await expect(cluster.raiseMachineVersion(wrong)).rejects.toThrow(InvalidArgumentError)
    await expect(cluster.raiseMachineVersion(2)).rejects.toThrow(`: ${peers[1]} knows only version 1. `)
    await deploy(1, 2)
    await deploy(2, 1)
    await expect(cluster.raiseMachineVersion(2)).rejects.toThrow(`: ${peers[2]} knows only version 1. `)
    await mesh.at(2).cluster.close()
    await expect(cluster.raiseMachineVersion(2)).rejects.toThrow(`: ${peers[2]} has not told its version`)
    await deploy(2, 2)
    await expectAll(0, 1)
    await Promise.all(mesh.nodes.map(async node => { await node.cluster.raiseMachineVersion(2) }))
    await cluster.raiseMachineVersion(1)
    await expectAll(0, 2)
  })

  it('stop a member that is rolled back after its answer, before it applies anything new', async () => {
    const { mesh, accounts, deploy, expectAll } = await start([0, 1], (_account, index) => index === 1 ? { role: 'learner' } : {})
    await deploy(0, 1)
    await deploy(1, 0)
    const { cluster } = mesh.at(0)
    const failure = new Promise(resolve => { mesh.at(1).cluster.addEventListener('failed', ({ detail }) => { resolve(detail.message) }) })
    const { peers } = (cluster as unknown as { host: NamespaceHost }).host
    const request = peers.request.bind(peers)
    vi.spyOn(peers, 'request').mockImplementation(async (peer, action, ...rest) =>
      action.readMachineVersion === undefined ? await request(peer, action, ...rest) : { id: 1, machineVersion: { version: 1 } })
    await cluster.raiseMachineVersion(1)
    await cluster.apply(deposit(1))
    expect(await failure).toMatch(TOO_OLD)
    expect(accounts[1].seen.commands).toEqual([])
    await deploy(1, 1)
    await expectAll(1, 1)
  })

  it('keep a command out of the log until the group has the version that it needs', async () => {
    const { mesh, accounts, deploy, expectAll } = await start([1, 0], account => ({ machine: new ExactlyOnce(account) }))
    await deploy(1, 1)
    const handles = [mesh.at(0).cluster, mesh.at(1).cluster, await mesh.client()]
    const sessions = await Promise.all(handles.map(async handle => await openCommandSession(handle)))
    for (const session of sessions) {
      await expect(session.apply(deposit(1), { needsVersion: 1 })).rejects.toThrow(MembershipError)
      await expect(session.apply(deposit(1), { needsVersion: -1 })).rejects.toThrow(InvalidArgumentError)
      await session.apply(deposit(1_000), { needsVersion: 0 })
    }
    await buffer(mesh.at(1).cluster.backup())
    await mesh.at(0).cluster.raiseMachineVersion(1)
    for (const session of sessions) await session.apply(deposit(1), { needsVersion: 1 })
    await deploy(1, 1)
    await expectAll(3_003, 1)
    expect(accounts[1].seen).toEqual({ snapshots: [0], commands: [1, 1, 1] })
  })

  it('refuse a joiner that is too old', async () => {
    const { mesh } = await start([0, 0])
    const options = (machineVersion: number, mode: 'force' | 'join'): JoinOptions =>
      ({ machine: new Account(machineVersion), machineVersion, preset: 'local', useDht: false, bootstrap: { mode } })
    const founder = await mesh.at(0).node.join('/raft/new', options(1, 'force'))
    await founder.apply(deposit(1))
    const [old, steps] = [await mesh.at(1).node.join('/raft/new', options(0, 'join')), [] as string[]]
    old.addEventListener('formation', ({ detail }) => { steps.push(detail.detail) })
    await expect.poll(() => steps.join(), PATIENT).toMatch(TOO_OLD)
    expect(founder.members()).toHaveLength(1)
    await old.close()
    await mesh.at(1).node.join('/raft/new', options(1, 'join'))
    await expect.poll(() => founder.members(), PATIENT).toHaveLength(2)
  })

  it('stay with a recovered group, and with a restored one', async () => {
    const { mesh, deploy, expectAll } = await start([0, 2])
    const [node, dataDir] = [mesh.at(0), join(mesh.directory, '0')]
    await node.cluster.apply(deposit(1_000))
    await deploy(0, 2)
    await node.cluster.raiseMachineVersion(1)
    await Promise.all(mesh.nodes.map(async ({ cluster }) => { await cluster.close() }))
    await Promise.all(mesh.nodes.map(async each => { await each.stop() }))
    await recoverGroup({ dataDir, namespace: mesh.namespace, confirm: async () => true })
    await expect(deploy(0, 0)).rejects.toThrow(TOO_OLD)
    await deploy(0, 2)
    await expectAll(1_000, 1)
    const backup = await buffer(node.cluster.backup())
    await node.stop()
    await restoreGroup(Readable.from([backup]), { dataDir, namespace: '/raft/copy' })
    await node.start()
    await expect(node.node.join('/raft/copy', { machine: new Account(0) })).rejects.toThrow(TOO_OLD)
    const machine = new Account(2)
    await (await node.node.join('/raft/copy', { machine, machineVersion: 2, preset: 'local' })).apply(deposit(1))
    expect(machine).toMatchObject({ balance: 1_001, seen: { snapshots: [1], commands: [1] } })
  })

  it('tell a durable machine the version at the index that it has reached', async () => {
    let durable = 0
    const { mesh, accounts, deploy } = await start([0], account => ({ machine: Object.assign(account, { appliedIndex: async () => durable }) }))
    await deploy(0, 2)
    const indexes: number[] = []
    for (const version of [0, 0, 1, 1, 2]) {
      await mesh.at(0).cluster.raiseMachineVersion(version)
      indexes.push((await mesh.at(0).cluster.apply(deposit(1))).index)
    }
    for (const [reached, replayed] of [[0, [0, 1, 1, 2]], [2, [1, 2]]] as const) {
      durable = indexes[reached]
      await deploy(0, 2)
      expect(accounts[0].seen.commands).toEqual(replayed)
    }
  })
})

describe('a state machine without versions', () => {
  it('fails to join with the cause, if it cannot restore the snapshot of a newer program', async () => {
    const { mesh, deploy } = await start([1], () => ({ machineVersion: undefined }))
    await mesh.at(0).cluster.apply(deposit(1))
    await buffer(mesh.at(0).cluster.backup())
    await expect(deploy(0, 0)).rejects.toMatchObject({
      message: expect.stringMatching(/restore\(\) .* snapshot at index \d+/), cause: expect.any(TypeError)
    })
  })
})
