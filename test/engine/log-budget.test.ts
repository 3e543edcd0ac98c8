import { beforeAll, describe, expect, it } from 'vitest'
import { encodeKvCommand, KvMachine } from '../../src/kv/index.js'
import { useZlibAtOnce } from '../support/zlib-at-once.js'
import { command, noSnapshots, World } from './support/world.js'
import type { MemoryOrderedStore } from '../../src/storage/index.js'
import type { Node } from './support/world.js'

beforeAll(useZlibAtOnce)

const PEERS = ['a', 'b', 'c']
const NAMESPACES = ['/raft/1', '/raft/2', '/raft/3', '/raft/4']
const BUDGET = 64

/** Starts a node with all namespaces. Their snapshot policy never compacts a log. */
async function start (world: World, peer: string, store?: MemoryOrderedStore): Promise<KvMachine[]> {
  const node = world.add(peer, store, { spareEntries: BUDGET })
  return await Promise.all(NAMESPACES.map(async namespace => {
    const hosted = new KvMachine({ store: node.store, namespace, clock: world.clock })
    await node.open(namespace, PEERS, { hosted })
    return hosted
  }))
}

async function threeNodes (): Promise<World> {
  const world = new World()
  for (const peer of PEERS) await start(world, peer)
  return world
}

/** Writes `10 * rounds` entries to each namespace. */
async function write (world: World, rounds: number, { namespaces = NAMESPACES, bytes = 1 } = {}): Promise<void> {
  const puts = Array.from({ length: 10 }, (_, i) => encodeKvCommand({ type: 'put', key: command(`k${i}`), value: new Uint8Array(bytes) }))
  for (let round = 0; round < rounds; round++) {
    for (const namespace of namespaces) await world.settle((await world.leader(namespace)).handle.propose(puts))
  }
  await world.pass(6_000)
}

const logLengths = (node: Node): number[] =>
  [...node.members.values()].map(({ handle }) => handle.status().lastIndex - handle.status().firstIndex + 1)
const sum = (numbers: readonly number[]): number => numbers.reduce((all, each) => all + each, 0)

describe('the logs of all groups of a node', () => {
  it('stay within one budget, and a restart finds all writes', async () => {
    const world = await threeNodes()
    await write(world, 20)
    for (const node of world.nodes.values()) expect(sum(logLengths(node))).toBeLessThan(2 * BUDGET)
    const machines = await start(world, 'b', world.crash('b'))
    await world.until(() => machines.every(({ revision }) => revision === 200))
    expect([...world.node('b').members.values()].map(({ handle }) => handle.stats().snapshotsInstalled)).toEqual([0, 0, 0, 0])
  })

  it('are not trimmed while they are within it', async () => {
    const world = await threeNodes()
    await write(world, 6, { namespaces: ['/raft/1'] })
    expect([...world.nodes.keys()].map(peer => world.node(peer).member('/raft/1').handle.status().firstIndex)).toEqual([1, 1, 1])
  })

  it('count large entries several times', async () => {
    const world = await threeNodes()
    await write(world, 3, { namespaces: ['/raft/1'], bytes: 20_000 })
    expect(world.node('a').member('/raft/1').handle.status().firstIndex).toBeGreaterThan(10)
  })

  it('shrink on request, also at rest, but keep the trailing entries for a member that is away', async () => {
    const world = new World()
    for (const peer of PEERS) {
      const node = world.add(peer)
      const hosted = new KvMachine({ store: node.store, namespace: '/raft/1', clock: world.clock })
      await node.open('/raft/1', PEERS, { hosted, snapshots: { ...noSnapshots, trailing: 4 } })
    }
    await write(world, 2, { namespaces: ['/raft/1'] })
    const { handle } = await world.leader('/raft/1')
    const shrink = async (upTo: number): Promise<number> => {
      await world.settle(handle.shrinkLog({ upTo, urgent: false }))
      return handle.status().firstIndex
    }
    const { lastIndex } = handle.status()
    expect(await shrink(10)).toBe(11)
    world.crash(PEERS.find(peer => world.node(peer).member('/raft/1').handle !== handle) as string)
    await write(world, 1, { namespaces: ['/raft/1'] })
    expect(await shrink(lastIndex + 10)).toBe(lastIndex + 10 - 4 + 1)
  })

  it('lose nothing if a node crashes while it shrinks one', async () => {
    const world = new World()
    const [reference] = await start(world, 'a')
    for (const peer of ['b', 'c']) await start(world, peer)
    for (let ms = 0; ms < 4; ms++) {
      // The history refers to the log for values of this size.
      await write(world, 1, { namespaces: ['/raft/1'], bytes: 2_000 })
      const { handle } = world.node('b').member('/raft/1')
      // It may end with the crash.
      void Promise.allSettled([handle.shrinkLog({ upTo: handle.status().lastIndex, urgent: true })])
      await world.pass(ms)
      const [machine] = await start(world, 'b', world.crash('b', 2))
      await world.until(() => machine.revision === reference.revision)
      expect(await world.settle(machine.scrub())).toBe(await world.settle(reference.scrub()))
    }
    expect(world.node('b').member('/raft/1').handle.status().firstIndex).toBeGreaterThan(10)
  })

  it('are trimmed in groups that rest, too', async () => {
    const world = await threeNodes()
    await write(world, 6, { namespaces: ['/raft/1'] })
    expect(world.node('a').engine.stats().resting).toBe(NAMESPACES.length)
    await write(world, 3, { namespaces: ['/raft/2'] })
    expect(world.node('a').member('/raft/1').handle.status().firstIndex).toBeGreaterThan(30)
  })

  it('keep the entries that an absent member needs, so that it gets no snapshot', async () => {
    const world = await threeNodes()
    await write(world, 1)
    const store = world.crash('c')
    await world.pass(2_000)
    await write(world, 20)
    const machines = await start(world, 'c', store)
    await world.until(() => machines.every(({ revision }) => revision === 210))
    expect([...world.node('c').members.values()].map(({ handle }) => handle.stats().snapshotsInstalled)).toEqual([0, 0, 0, 0])
    await world.pass(12_000)
    for (const node of world.nodes.values()) expect(sum(logLengths(node))).toBeLessThan(5 * BUDGET)
  })

  it("are left alone if the state machine is the program's own", async () => {
    const world = new World()
    const { handle } = await world.add('a', undefined, { spareEntries: BUDGET }).open('/raft/a', ['a'])
    await world.leader()
    await world.settle(handle.propose(Array.from({ length: 5 * BUDGET }, () => command('x'))))
    await world.pass(6_000)
    expect([handle.status().firstIndex, world.node('a').engine.logBudget.total]).toEqual([1, 0])
  })
})
