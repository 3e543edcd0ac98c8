/** An operator who upgrades in a way that cannot work learns what to do. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { HOW_TO_UPGRADE } from '../../src/base/command-set.js'
import * as current from '../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, LAST_RELEASE, SET_10_RELEASE } from '../../test/compatibility/old-version.js'
import { startNode } from '../../test/compatibility/stored-data/nodes.js'
import { openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { LOST, SET_11 } from '../../test/compatibility/stored-data/set-11/node.js'
import { POLL } from './rolling-upgrade.js'
import type { Cluster } from '../../src/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const NAMESPACE = '/raft/jobs'
const load = async (commit: string): Promise<Raftmesh> => await importBuilt<Raftmesh>(await builtCheckout(commit), 'index.js')
const whyNotReady = async (cluster: Cluster): Promise<unknown> => await cluster.ready({ timeout: 1_000 }).catch((error: Error) => error.message)

describe.skipIf(!await hasCheckout(SET_10_RELEASE))('a node beside members before 0.7.0', () => {
  let directory: string
  beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-upgrade-')) })
  afterEach(async () => { await rm(directory, { recursive: true }) })

  it.each([['was their member', 'b'], ['is new', 'c']])('says how to upgrade if it %s', async (_, dataDir) => {
    const old = await load(SET_10_RELEASE)
    const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } } as const
    await using a = await startNode(old, join(directory, 'a'))
    await using b = await startNode(old, join(directory, 'b'), () => [a])
    await Promise.all([a, b].map(async node => await (await node.join(NAMESPACE, options)).set('key', 'value')))
    if (dataDir === 'b') await b.stop()

    await using node = await startNode(current, join(directory, dataDir), () => [a])
    const cluster = await node.join(NAMESPACE, { ...options, timeouts: { request: 1_000 } })
    await expect.poll(async () => await whyNotReady(cluster), POLL).toMatch(new RegExp(`refused: .*${a.peerId.toString()}`))
    // The members serve the calls of a node that is still joining.
    if (dataDir === 'b') await expect(cluster.set('key', 'new')).rejects.toThrow(HOW_TO_UPGRADE)
  })
})

describe.skipIf(!await hasCheckout(LAST_RELEASE))('a member under a leader of 0.7.0 with an old command set', () => {
  it('is not ready, and names the member to remove', async () => {
    await using a = await openFixture(await load(LAST_RELEASE), SET_11.data, LOST[0])
    await using b = await openFixture(current, SET_11.data, LOST[1], [a.node])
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
    expect([b.node.isReady(), cluster.stats().commandSet]).toEqual([true, 14])
  })
})
