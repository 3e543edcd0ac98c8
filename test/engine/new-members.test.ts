/** The choice between the log and a snapshot, for members of the built-in KV. */
import { randomBytes } from 'node:crypto'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { encodeKvCommand, KvMachine } from '../../src/kv/index.js'
import { openGroupStorage } from '../../src/storage/index.js'
import { useZlibAtOnce } from '../support/zlib-at-once.js'
import { command, World } from './support/world.js'
import type { Member, Node } from './support/world.js'

beforeAll(useZlibAtOnce)

const NAMESPACE = '/raft/a'
/** Number of commands whose log is more work than a snapshot of a few keys. */
const MANY = 5_000

type KvMember = Member & { machine: KvMachine }

async function open (node: Node, founders: readonly string[] = []): Promise<KvMember> {
  const machine = new KvMachine({ store: node.store, namespace: NAMESPACE, clock: node.world.clock })
  return { ...await node.open(NAMESPACE, founders, { hosted: machine }), machine }
}

async function write (world: World, count: number, keyOf = (i: number) => `key ${i % 10}`, bytes = 8): Promise<void> {
  const commands = Array.from({ length: count }, (_, i) => encodeKvCommand({ type: 'put', key: command(keyOf(i)), value: randomBytes(bytes) }))
  await world.settle((await world.leader()).handle.propose(commands))
}

async function lone (): Promise<{ world: World, leader: KvMember }> {
  const world = new World()
  return { world, leader: await open(world.add('a'), ['a']) }
}

async function untilCaughtUp (world: World, leader: KvMember, members: readonly KvMember[]): Promise<void> {
  await world.until(() => members.every(({ machine }) => machine.appliedIndex === leader.machine.appliedIndex))
  const page = { from: command('key'), limit: 10 }
  for (const { machine } of members) expect(await machine.rows(page)).toEqual(await leader.machine.rows(page))
}

async function begin (world: World, leader: KvMember, ...peers: string[]): Promise<KvMember[]> {
  const members = await Promise.all(peers.map(async peer => await open(world.add(peer))))
  await world.settle(leader.handle.changeMembers(members.map(({ handle }) => ({ op: 'add-learner', member: handle.self }))))
  return members
}

async function add (world: World, leader: KvMember, ...peers: string[]): Promise<KvMember[]> {
  const members = await begin(world, leader, ...peers)
  await untilCaughtUp(world, leader, members)
  return members
}

const installed = (members: readonly KvMember[]): number[] => members.map(({ handle }) => handle.stats().snapshotsInstalled)

describe('a new member', () => {
  it('gets the log if that is short, or holds little else than the state', async () => {
    const { world, leader } = await lone()
    await write(world, 100)
    expect(installed(await add(world, leader, 'b'))).toEqual([0])
    await write(world, 100, i => `large ${i}`, 100_000)
    expect(installed(await add(world, leader, 'c'))).toEqual([0])
  })

  it('gets a snapshot after a few batches of many rows', async () => {
    const { world, leader } = await lone()
    const ops = (batch: number) => Array.from({ length: 100 }, (_, i) => ({ type: 'put', key: command(`key ${batch} ${i}`), value: randomBytes(8) } as const))
    await world.settle((await world.leader()).handle.propose(Array.from({ length: 60 }, (_, batch) => encodeKvCommand({ type: 'batch', ops: ops(batch) }))))
    expect(installed(await add(world, leader, 'b'))).toEqual([1])
  })

  it('gets a snapshot after many commands, and shares it with those that join at the same time or soon after', async () => {
    const { world, leader } = await lone()
    await write(world, MANY)
    expect(installed(await add(world, leader, 'b', 'c', 'd'))).toEqual([1, 1, 1])
    await write(world, 100)
    expect(installed(await add(world, leader, 'e'))).toEqual([1])
    expect(leader.handle.stats().snapshotsTaken).toBe(1)
  })

  it('does not wait for the transfers to two others', async () => {
    const { world, leader } = await lone()
    await write(world, MANY)
    const [receivers, allReceive] = [new Set<string>(), Promise.withResolvers<void>()]
    world.wire.onChunk = async (_chunk, to) => {
      if (receivers.add(to).size === 3) allReceive.resolve()
      await allReceive.promise
    }
    expect(installed(await add(world, leader, 'b', 'c', 'd'))).toEqual([1, 1, 1])
  })

  it.each([['passes', 'stand still', Infinity], ['waits for', 'are slow', 8_000]])('%s three transfers that %s', async (_does, _how, chunkMs) => {
    const { world, leader } = await lone()
    await write(world, MANY, undefined, 100)
    const receivers = new Set<string>()
    world.wire.onChunk = async (_chunk, to) => {
      receivers.add(to)
      if (to !== 'e') await new Promise<void>(resolve => { if (chunkMs < Infinity) world.clock.setTimer(chunkMs, resolve) })
    }
    await begin(world, leader, 'b', 'c', 'd')
    await world.until(() => receivers.size === 3)
    await begin(world, leader, 'e')
    await world.pass(20_000)
    expect(receivers.has('e')).toBe(chunkMs === Infinity)
  })

  it('gets no snapshot if it was removed while it waited for one', async () => {
    const { world, leader } = await lone()
    await write(world, MANY)
    const [held, snapshot] = [Promise.withResolvers<void>(), leader.machine.snapshot.bind(leader.machine)]
    const build = vi.spyOn(leader.machine, 'snapshot').mockImplementation(async options => await held.promise.then(async () => await snapshot(options)))
    const [removed, kept] = await begin(world, leader, 'b', 'c')
    await world.until(() => build.mock.calls.length > 0)
    const removal = leader.handle.changeMembers([{ op: 'remove', member: removed.handle.self }])
    await world.pass(100)
    held.resolve()
    await world.settle(removal)
    await untilCaughtUp(world, leader, [kept])
    await world.pass(1_000)
    expect(installed([removed, kept])).toEqual([0, 1])
  })

  it('shows no progress of a broken transfer once it applies the log', async () => {
    const { world, leader } = await lone()
    await write(world, MANY, undefined, 100)
    world.wire.onChunk = ({ seq }) => { if (seq === 1) throw new Error('the stream broke') }
    const [{ handle, machine }] = await begin(world, leader, 'b')
    const [apply, phases] = [machine.apply.bind(machine), [] as Array<string | undefined>]
    vi.spyOn(machine, 'apply').mockImplementation(entries => {
      phases.push(handle.snapshotProgressOf(handle.self)?.phase)
      return apply(entries)
    })
    await world.until(() => phases.length > 1)
    expect(phases.slice(0, 2)).toEqual(['receiving', undefined])
  })

  it('gets a new snapshot if many commands follow the last one', async () => {
    const { world, leader } = await lone()
    await write(world, MANY)
    await add(world, leader, 'b')
    await write(world, 2 * MANY)
    const [late] = await add(world, leader, 'c')
    expect(leader.handle.stats().snapshotsTaken).toBe(2)
    expect(late.handle.stats().applied).toBeLessThan(10)
  })

  it('resumes a snapshot that was only preferred', async () => {
    const { world, leader } = await lone()
    await write(world, MANY, undefined, 100)
    const sent: number[] = []
    let breaks = 2
    world.wire.onChunk = ({ seq }) => {
      if (seq === 1 && breaks-- > 0) throw new Error('the stream broke')
      sent.push(seq)
    }
    expect(installed(await add(world, leader, 'b'))).toEqual([1])
    expect(sent).toEqual([0, 1, 2, 3])
  })

  it('gets the log if its snapshot keeps failing, and deletes what it has received of that', async () => {
    const { world, leader } = await lone()
    await write(world, MANY, undefined, 100)
    world.wire.onChunk = ({ seq }) => { if (seq === 1) throw new Error('the stream broke') }
    const [member] = await add(world, leader, 'b')
    await world.pass(100)
    expect([member.handle.stats().snapshotsInstalled, (await openGroupStorage(member.node.store, NAMESPACE)).stagedIndex]).toEqual([0, undefined])
  })

  it.each([[0, 1], [2_000, 0]])('behind the build of another namespace that began %i ms ago installs %i snapshots', async (ms, count) => {
    const { world, leader } = await lone()
    await write(world, MANY)
    const machine = new KvMachine({ store: leader.node.store, namespace: '/raft/b', clock: world.clock })
    const other = await leader.node.open('/raft/b', ['a'], { hosted: machine })
    await world.until(() => machine.appliedIndex > 1)
    const [held, snapshot] = [Promise.withResolvers<void>(), machine.snapshot.bind(machine)]
    vi.spyOn(machine, 'snapshot').mockImplementation(async options => await held.promise.then(async () => await snapshot(options)))
    const built = other.handle.snapshot()
    await world.pass(ms)
    world.clock.setTimer(500, held.resolve)
    expect(installed(await add(world, leader, 'b'))).toEqual([count])
    await world.settle(built)
  })

  it.each([[0, 1], [2_000, 0]])('behind transfers of another namespace that began %i ms ago installs %i snapshots', async (ms, count) => {
    const { world, leader } = await lone()
    await write(world, MANY)
    const machine = new KvMachine({ store: leader.node.store, namespace: '/raft/b', clock: world.clock })
    const other = await leader.node.open('/raft/b', ['a'], { hosted: machine })
    await world.until(() => machine.appliedIndex > 1)
    await world.settle(other.handle.propose(Array.from({ length: MANY }, () => encodeKvCommand({ type: 'put', key: command('key'), value: randomBytes(8) }))))
    // The wait for a build would count as time of the transfers.
    await world.settle(other.handle.snapshot())
    const [held, receivers] = [Promise.withResolvers<void>(), new Set<string>()]
    world.wire.onChunk = async (_chunk, to) => {
      receivers.add(to)
      await held.promise
    }
    const learners = await Promise.all(['x', 'y', 'z'].map(async peer => await world.add(peer).open('/raft/b', [])))
    await world.settle(other.handle.changeMembers(learners.map(({ handle }) => ({ op: 'add-learner', member: handle.self }))))
    await world.until(() => receivers.size === 3)
    await world.pass(ms)
    world.clock.setTimer(500, held.resolve)
    world.wire.onChunk = () => {}
    expect(installed(await add(world, leader, 'b'))).toEqual([count])
  })

  it('does not keep the log of its leader from shrinking while another member is away', async () => {
    const { world, leader } = await lone()
    await write(world, 1)
    await add(world, leader, 'b')
    world.wire.isolate('b')
    await write(world, 3 * MANY)
    expect(installed(await add(world, leader, 'c'))).toEqual([1])
    await world.pass(2_000)
    await world.settle(leader.handle.shrinkLog({ upTo: leader.machine.appliedIndex, urgent: false }))
    expect(leader.handle.status().firstIndex).toBeGreaterThan(2 * MANY)
  })

  it('shares a snapshot also if the revision has jumped, as after a recovery', async () => {
    const { world, leader } = await lone()
    await write(world, MANY)
    leader.machine.revision = 6e13
    await write(world, 1)
    await world.settle(leader.handle.snapshot())
    await write(world, 10)
    await add(world, leader, 'b')
    expect(leader.handle.stats().snapshotsTaken).toBe(1)
  })

  it('resumes its snapshot, however many commands have followed', async () => {
    const { world, leader } = await lone()
    await write(world, 10, undefined, 100_000)
    await world.settle(leader.handle.snapshot())
    const sent: number[] = []
    let isBroken = true
    world.wire.onChunk = ({ seq }) => {
      if (isBroken && seq === 2) throw new Error('the stream broke')
      sent.push(seq)
    }
    const member = await open(world.add('b'))
    await world.settle(leader.handle.changeMembers([{ op: 'add-learner', member: member.handle.self }]))
    await world.until(() => sent.length === 2)
    await write(world, 2 * MANY)
    isBroken = false
    await untilCaughtUp(world, leader, [member])
    expect(sent).toEqual(sent.map((_, i) => i))
    expect(leader.handle.stats().snapshotsTaken).toBe(1)
  })
})

it('a member that has a part of the log gets the rest of it', async () => {
  const { world, leader } = await lone()
  await write(world, 10)
  const members = await add(world, leader, 'b')
  world.wire.isolate('b')
  await write(world, MANY)
  world.wire.rejoin('b')
  await untilCaughtUp(world, leader, members)
  expect(installed(members)).toEqual([0])
})
