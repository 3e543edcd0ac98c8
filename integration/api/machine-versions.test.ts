import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { ExactlyOnce, InvalidArgumentError, MembershipError, openCommandSession, restoreGroup } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import { Account, deposit, start, TOO_OLD } from '../support/versioned-account.js'
import type { JoinOptions } from '../../src/index.js'

const PATIENT = { timeout: 20_000 }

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

  it('return with a backup from before the raise, until the version is raised again', async () => {
    const { mesh, deploy } = await start([0])
    await deploy(0, 1)
    await mesh.at(0).cluster.apply(deposit(1))
    const before = await buffer(mesh.at(0).cluster.backup())
    await mesh.at(0).cluster.raiseMachineVersion(1)
    const after = await buffer(mesh.at(0).cluster.backup())
    await using nodes = await LocalNodes.start([])
    const dataDir = join(nodes.directory, 'a')
    await restoreGroup(Readable.from([before]), { dataDir, namespace: '/raft/before' })
    await restoreGroup(Readable.from([after]), { dataDir, namespace: '/raft/after' })
    const node = await nodes.add('a')
    const open = async (namespace: string, machine: Account) => await node.join(namespace, { machine, machineVersion: machine.knows, preset: 'local' })
    await expect(open('/raft/after', new Account(0))).rejects.toThrow(TOO_OLD)
    await (await open('/raft/before', new Account(0))).close()

    const account = new Account(1)
    const cluster = await open('/raft/before', account)
    await cluster.apply(deposit(1_000))
    await expect(cluster.apply(deposit(1), { needsVersion: 1 })).rejects.toThrow(MembershipError)
    expect([account.balance, cluster.stats().machineVersion]).toEqual([1_001, 0])
    await cluster.raiseMachineVersion(1)
    await cluster.apply(deposit(1_000), { needsVersion: 1 })
    expect([account.balance, cluster.stats().machineVersion]).toEqual([1_001, 1])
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
