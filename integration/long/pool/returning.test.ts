import { setTimeout as pause } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import { runCli } from '../../support/cli-process.js'
import { IS_SPAWNED } from '../../support/node-kind.js'
import { stewardDefaults } from '../../../src/formation/steward.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { generateEncryptionKey } from '../../../src/index.js'
import { POOL, PoolNodes } from '../../../test/support/pool-nodes.js'
import { keyOption } from '../../../src/api/protections.js'
import type { Cluster, RaftNode } from '../../../src/index.js'
import type { RaftService } from '../../../src/node/raft-service.js'
import type { PoolNode } from '../../../test/support/pool-nodes.js'

const TIMEOUT = 180_000
const WAIT = { timeout: 60_000 }
const TENANT = `${POOL}/idle`

const copyOn = ({ node }: PoolNode): Cluster => node.raft.joined(TENANT) as Cluster
const engineOf = (node: RaftNode): NonNullable<RaftService['parts']['node']['engine']> => {
  const { engine } = (node.raft as RaftService).parts.node
  if (engine === undefined) throw new Error('the node has no engine')
  return engine
}

const holdersOf = (nodes: PoolNodes): string[] =>
  [...nodes.running.values()].filter(({ node }) => node.raft.namespaces().includes(TENANT)).map(({ name }) => name).sort()
const votersOn = (node: PoolNode): string[] => copyOn(node).members().filter(({ voter }) => voter).map(({ peer }) => peer.toString())

/** Creates a tenant on a, b and c, adds the nodes d and e, and stops a. */
async function stopHolder (nodes: PoolNodes): Promise<void> {
  await (await nodes.get('a').pool.open('idle')).set('plan', 'free')
  await nodes.settled()
  for (const name of ['d', 'e']) await nodes.add(name)
  await vi.waitFor(() => { expect(nodes.get('b').node.raft.joined(POOL)?.members().filter(({ voter }) => voter)).toHaveLength(5) }, WAIT)
  await nodes.settled()
  expect(holdersOf(nodes)).toEqual(['a', 'b', 'c'])
  await nodes.stop('a')
  await nodes.until(status => status.nodes.some(({ state }) => state !== 'up'))
}

async function drain (nodes: PoolNodes, name: string): Promise<void> {
  const { pool } = nodes.get('d')
  await pool.drain(name)
  await vi.waitFor(async () => { expect(holdersOf(nodes), JSON.stringify(await pool.status())).not.toContain(name) }, WAIT)
}

/** Stops node a, moves the other two copies of a tenant from b and c to d and e, and waits until its group is quiet. */
async function moveWithoutA (nodes: PoolNodes): Promise<void> {
  await stopHolder(nodes)
  for (const name of ['b', 'c']) await drain(nodes, name)
  await vi.waitFor(() => { expect(['d', 'e'].map(name => copyOn(nodes.get(name)).stats().quiesced)).toEqual([true, true]) }, WAIT)
}

it.skipIf(IS_SPAWNED)('a stopped node keeps its copy and its vote before repairAfter, however long another move takes', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'], { repairAfter: '1h' })
  const stopped = nodes.get('a').peer
  await stopHolder(nodes)
  // The target stays a learner until a group outside a pool would have given it the silent member's vote.
  let delay: Promise<void> | undefined
  for (const copy of ['b', 'c'].map(name => copyOn(nodes.get(name)))) {
    const replace = copy.replace.bind(copy)
    vi.spyOn(copy, 'replace').mockImplementation(async (...args) => {
      await (delay ??= pause(stewardDefaults.replaceMs + 2 * stewardDefaults.stableMs))
      return await replace(...args)
    })
  }
  await drain(nodes, 'b')
  expect(delay).toBeDefined()
  expect(holdersOf(nodes)).toEqual(['c', expect.stringMatching(/^[de]$/)])
  expect(votersOn(nodes.get('c'))).toContain(stopped)

  await nodes.add('a')
  await nodes.settled()
  await vi.waitFor(async () => { expect(await copyOn(nodes.get('a')).getText('plan')).toBe('free') }, WAIT)
}, TIMEOUT)

it.each([['after repairAfter', '1s', false], ['when it is drained', '1h', true]] as const)(
  'a stopped node loses its copy and its vote %s', async (_, repairAfter, isDrained) => {
    await using nodes = await PoolNodes.start(['a', 'b', 'c'], { repairAfter })
    const stopped = nodes.get('a').peer
    await stopHolder(nodes)
    if (isDrained) await nodes.get('d').pool.drain(stopped)
    await vi.waitFor(() => {
      expect(holdersOf(nodes)).toHaveLength(3)
      expect(votersOn(nodes.get('c')).sort()).toEqual(holdersOf(nodes).map(name => nodes.get(name).peer).sort())
    }, WAIT)
  }, TIMEOUT)

it.skipIf(IS_SPAWNED).each([['with', generateEncryptionKey()], ['without', undefined]])(
  'a copy follows a quiet leader that it does not know and whose greeting it has missed, %s a key', async (_, encryptionKey) => {
    await using nodes = await PoolNodes.start(['a', 'b', 'c'], { ...keyOption(encryptionKey), repairAfter: '1h' })
    await moveWithoutA(nodes)
    const leader = ['d', 'e'].map(name => nodes.get(name)).find(node => copyOn(node).isLeader()) as PoolNode
    const returned = await nodes.add('a', {}, async node => {
      // The leader greets when the link comes up.
      await leader.node.libp2p.dial(node.addresses())
      await vi.waitFor(() => { expect(engineOf(leader.node).network.isUp(node.peerId.toString())).toBe(true) }, WAIT)
      await pause(1_000)
    })
    await vi.waitFor(() => { expect(copyOn(returned)).toBeDefined() }, WAIT)
    // The call has a limit, because the group also wakes now and then for other reasons.
    await copyOn(returned).set('plan', 'pro', { signal: AbortSignal.timeout(15_000) })
    expect(copyOn(returned).leader()?.toString()).toBe(leader.peer)
    expect(await (await returned.pool.open('idle')).getText('plan')).toBe('pro')
    expect(returned.node.isReady()).toBe(true)
    await nodes.until(({ lackingCount, alarms }) => lackingCount + alarms.length === 0)
  }, TIMEOUT)

it.skipIf(IS_SPAWNED)('every signal says so while a copy does not follow the leader that it reaches', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'], { repairAfter: '1h' })
  await (await nodes.get('a').pool.open('idle')).set('plan', 'free')
  await nodes.settled()
  const clusterId = copyOn(nodes.get('a')).clusterId
  await nodes.stop('a')
  const losses = ['b', 'c'].map(name => {
    const { network } = engineOf(nodes.get(name).node)
    const [send, others] = [network.send.bind(network), [...nodes.running.values()]]
    return vi.spyOn(network, 'send').mockImplementation(frame => {
      if (Buffer.from(frame.clusterId).toString('hex') !== clusterId || others.some(({ peer }) => frame.to.startsWith(peer))) send(frame)
    })
  })
  const returned = await nodes.add('a')
  const { node, pool } = returned
  await using server = await serveHttp(node, { port: 0, secret: generateEncryptionKey(), pools: [POOL] })
  const why = /responds to requests, but this member does not follow it/

  const status = await nodes.until(({ alarms }) => alarms.some(alarm => why.test(alarm)))
  expect(status.lacking).toEqual([{ name: 'idle', copies: 2, hasMajority: true }])
  expect(node.isReady()).toBe(false)
  expect((await fetch(`${server.url}/ready`)).status).toBe(503)
  await expect(pool.ready({ timeout: 1_000 })).rejects.toThrow()
  expect(await runCli(['status', '--data', nodes.dataDir('a')])).toMatchObject({ code: 1, out: expect.stringMatching(why) })
  expect(await runCli(['ready', '--data', nodes.dataDir('a'), '--timeout', '3s'])).toMatchObject({ code: 1 })

  for (const loss of losses) loss.mockRestore()
  await nodes.until(({ lackingCount, alarms }) => lackingCount + alarms.length === 0)
  expect(node.isReady()).toBe(true)
}, TIMEOUT)

it('a node stays ready for its other tenants while one has lost its majority', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'], { repairAfter: '1h' })
  await (await nodes.get('a').pool.open('idle')).set('plan', 'free')
  await nodes.settled()
  for (const name of ['b', 'c']) await nodes.stop(name)
  await expect(copyOn(nodes.get('a')).barrier()).rejects.toThrow()
  await expect(copyOn(nodes.get('a')).barrier()).rejects.toThrow(/a majority of its voters is out of reach/)
  expect(nodes.get('a').node.isReady()).toBe(true)
}, TIMEOUT)
