/** An operator who upgrades in a way that cannot work learns what to do. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { HOW_TO_UPGRADE, LEAST_COMMAND_SET } from '../../src/base/old-releases.js'
import * as current from '../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, LAST_RELEASE, REFUSED_RELEASE } from '../../test/compatibility/old-version.js'
import { ENCRYPTION_KEY, startNode } from '../../test/compatibility/stored-data/nodes.js'
import { RELEASE_0_7 } from '../../test/compatibility/stored-data/release-0.7/node.js'
import { openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { LOST } from '../../test/compatibility/stored-data/set-11/node.js'
import { temporaryDirectory } from '../../test/storage/support.js'
import { POLL } from './rolling-upgrade.js'
import type { Cluster } from '../../src/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const NAMESPACE = '/raft/jobs'
const BRIEF = { timeouts: { request: 3_000 } }
const load = async (commit: string): Promise<Raftmesh> => await importBuilt<Raftmesh>(await builtCheckout(commit), 'index.js')
const whyNotReady = async (cluster: Cluster): Promise<unknown> => await cluster.ready({ timeout: 1_000 }).catch((error: Error) => error.message)

describe.skipIf(!await hasCheckout(REFUSED_RELEASE))('beside 0.7.0,', () => {
  it.each([['was a member', 'b'], ['is new', 'c']])('a node that %s says how to upgrade', async (_, dataDir) => {
    const [old, directory] = [await load(REFUSED_RELEASE), await temporaryDirectory()]
    const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } } as const
    await using a = await startNode(old, join(directory, 'a'))
    await using b = await startNode(old, join(directory, 'b'), () => [a])
    await Promise.all([a, b].map(async node => await (await node.join(NAMESPACE, options)).set('key', 'value')))
    if (dataDir === 'b') await b.stop()

    await using node = await startNode(current, join(directory, dataDir), () => [a])
    const cluster = await node.join(NAMESPACE, { ...options, ...BRIEF })
    await expect.poll(async () => await whyNotReady(cluster), POLL).toContain(HOW_TO_UPGRADE)
    expect(await whyNotReady(cluster)).toContain(a.peerId.toString())
    await expect(cluster.set('key', 'new')).rejects.toThrow(HOW_TO_UPGRADE)
  })

  describe.each([['without a key', {}], ['with a key', { encryptionKey: ENCRYPTION_KEY }]])('%s,', (_, key) => {
    it.each(['client', 'member'])('a client says how to upgrade if the %s is old, and writes nothing', async side => {
      const old = await load(REFUSED_RELEASE)
      const [ofClient, ofMember] = side === 'client' ? [old, current] : [current, old]
      await using member = await startNode(ofMember, join(await temporaryDirectory(), 'member'))
      const cluster = await member.join(NAMESPACE, { preset: 'local', bootstrap: { mode: 'force' }, ...key })
      await cluster.set('key', 'value')
      await using outside = await ofClient.createNode({ bootstrap: member.addresses().map(String) })
      const client = outside.client(NAMESPACE, { ...BRIEF, ...key })
      await expect(client.set('key', 'new')).rejects.toMatchObject({ outcome: 'refused', message: expect.stringContaining(HOW_TO_UPGRADE) })
      await expect(client.get('key')).rejects.toThrow(HOW_TO_UPGRADE)
      expect(await cluster.getText('key')).toBe('value')
    })
  })

  it('an old node that asks to join is told to upgrade', async () => {
    const directory = await temporaryDirectory()
    await using member = await startNode(current, join(directory, 'member'))
    const cluster = await member.join(NAMESPACE, { preset: 'local', bootstrap: { mode: 'force' } })
    await using node = await startNode(await load(REFUSED_RELEASE), join(directory, 'old'), () => [member])
    const joining = await node.join(NAMESPACE, { preset: 'local' })
    await expect.poll(async () => await whyNotReady(joining), POLL).toContain(HOW_TO_UPGRADE)
    expect([joining.clusterId, cluster.members().length]).toEqual([cluster.clusterId, 1])
  })

  it('nodes of both versions found groups of other names', async () => {
    const directory = await temporaryDirectory()
    await using old = await startNode(await load(REFUSED_RELEASE), join(directory, 'old'))
    await using node = await startNode(current, join(directory, 'new'), () => [old])
    await Promise.all([old, node].map(async (each, i) => {
      const cluster = await each.join(`/raft/own-${i}`, { preset: 'local', bootstrap: { timeout: 2_000 } })
      await cluster.ready()
      expect(cluster.isLeader()).toBe(true)
    }))
  })
})

describe.skipIf(!await hasCheckout(LAST_RELEASE))('a member under a leader of 0.8.0 with an old command set', () => {
  it('is not ready, and names the member to remove', async () => {
    await using a = await openFixture(await load(LAST_RELEASE), RELEASE_0_7.data, LOST[0])
    await using b = await openFixture(current, RELEASE_0_7.data, LOST[1], [a.node])
    const leader = await a.node.join(NAMESPACE, { preset: 'local', bootstrap: { mode: 'join' } })
    // As a leader, it would raise the set.
    const cluster = await b.node.join(NAMESPACE, { timeouts: { election: 60_000 }, bootstrap: { mode: 'join' } })
    await cluster.waitForLeader()
    const running = [a, b].map(({ node }) => node.peerId.toString())
    const [dead] = leader.members().map(({ peer }) => String(peer)).filter(peer => !running.includes(peer))
    await expect.poll(async () => await whyNotReady(cluster), POLL).toContain(`"raftmesh member remove": ${dead}`)
    expect(b.node.isReady()).toBe(false)

    await cluster.removeServer(dead)
    await cluster.ready()
    expect(b.node.isReady()).toBe(true)
    expect(cluster.stats().commandSet).toBe(LEAST_COMMAND_SET)
  })
})
