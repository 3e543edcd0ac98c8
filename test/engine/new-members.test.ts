/** The choice between the log and a snapshot, for members of the built-in KV. */
import { randomBytes } from 'node:crypto'
import { describe, expect, it, vi } from 'vitest'
import { encodeKvCommand, KvMachine } from '../../src/machine/index.js'
import { command, World } from './support/world.js'
import type { Member, Node } from './support/world.js'

vi.mock('node:zlib', async load => (await import('./support/zlib-at-once.js')).zlibAtOnce(await load()))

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

async function add (world: World, leader: KvMember, ...peers: string[]): Promise<KvMember[]> {
  const members = await Promise.all(peers.map(async peer => await open(world.add(peer))))
  await world.settle(leader.handle.changeMembers(members.map(({ handle }) => ({ op: 'add-learner', member: handle.self }))))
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

  it('gets a snapshot after many commands, and shares it with those that join at the same time or soon after', async () => {
    const { world, leader } = await lone()
    await write(world, MANY)
    expect(installed(await add(world, leader, 'b', 'c', 'd'))).toEqual([1, 1, 1])
    await write(world, 100)
    expect(installed(await add(world, leader, 'e'))).toEqual([1])
    expect(leader.handle.stats().snapshotsTaken).toBe(1)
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

  it('gets the log if its snapshot fails', async () => {
    const { world, leader } = await lone()
    await write(world, MANY)
    world.wire.onChunk = () => { throw new Error('the stream broke') }
    expect(installed(await add(world, leader, 'b'))).toEqual([0])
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
