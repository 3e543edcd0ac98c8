import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, expect, it, vi } from 'vitest'
import { InvalidArgumentError, restoreGroup } from '../../../src/index.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import { Account, deposit, start, TOO_OLD } from '../../support/versioned-account.js'
import type { NamespaceHost } from '../../../src/member/namespace-host.js'

describe('versions of a state machine', () => {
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
})
