import { beforeAll, describe, expect, it, vi } from 'vitest'
import { encodeKvCommand, KvMachine } from '../../src/kv/index.js'
import { openGroupStorage } from '../../src/storage/index.js'
import { memberId } from '../../src/wire/link/member-id.js'
import { keysIn } from '../machine/support.js'
import { useZlibAtOnce } from '../support/zlib-at-once.js'
import { command, incarnation, World } from './support/world.js'
import type { Member, Node } from './support/world.js'

beforeAll(useZlibAtOnce)

const NAMESPACE = '/raft/a'
const snapshots = { intervalMs: 1_000, threshold: 5, trailing: 0, retain: 2 }

async function open (node: Node, founders: readonly string[]): Promise<Member & { machine: KvMachine }> {
  const machine = new KvMachine({ store: node.store, namespace: NAMESPACE, clock: node.world.clock, flushDelay: 1e9 })
  vi.spyOn(machine, 'snapshot')
  return { ...await node.open(NAMESPACE, founders, { hosted: machine, snapshots }), machine }
}

/** Writes five keys, and waits until a checkpoint is due. */
async function write (world: World, prefix: string, bytes: number): Promise<void> {
  const { handle } = await world.leader()
  const value = new Uint8Array(bytes)
  await world.settle(handle.propose([1, 2, 3, 4, 5].map(i => encodeKvCommand({ type: 'put', key: command(prefix + i), value }))))
  await world.pass(2 * snapshots.intervalMs)
}

async function writeAndCompact (world: World, prefix: string, bytes = 1): Promise<void> {
  await write(world, prefix, bytes)
  expect((await world.leader()).handle.stats().logBytes).toBe(0)
}

const countKeys = async (machine: KvMachine): Promise<number> => (await keysIn(machine)).length

async function storedSnapshots ({ store }: Node): Promise<number[]> {
  return (await openGroupStorage(store, NAMESPACE)).snapshots().map(({ meta }) => meta.index)
}

describe('the log of the built-in KV', () => {
  it('is compacted without a copy of the rows, and a restart finds rows and members', async () => {
    const world = new World()
    const { handle, machine } = await open(world.add('a'), ['a'])
    await world.leader()
    const learner = memberId('b', incarnation('b'))
    await world.settle(handle.changeMembers([{ op: 'add-learner', member: learner }]))
    await world.pass(5_000)
    await writeAndCompact(world, 'k')
    expect(machine.snapshot).not.toHaveBeenCalled()
    const again = await open(world.add('a', world.crash('a')), ['a'])
    await world.leader()
    expect(await countKeys(again.machine)).toBe(5)
    expect(again.handle.status().configuration.learners).toEqual([learner])
  })

  it('is replaced by a snapshot that the leader builds when a member needs it', async () => {
    const [world, three] = [new World(), ['a', 'b', 'c']]
    const members = await Promise.all(three.map(async peer => await open(world.add(peer), three)))
    await world.leader()
    await writeAndCompact(world, 'before')
    const { peer } = world.followers()[0].node
    const store = world.crash(peer)
    await world.pass(1_000)
    await writeAndCompact(world, 'missed')
    const back = await open(world.add(peer, store), three)
    await world.until(() => back.handle.stats().snapshotsInstalled === 1)
    expect(members.map(({ machine }) => vi.mocked(machine.snapshot).mock.calls.length).sort()).toEqual([0, 0, 1])
    // This member now has a snapshot that is newer than its checkpoint.
    const again = await open(world.add(peer, world.crash(peer)), three)
    expect(await countKeys(again.machine)).toBe(10)
  })

  it('keeps a requested snapshot until the log has grown by its size', async () => {
    const world = new World()
    const { handle, node } = await open(world.add('a'), ['a'])
    await writeAndCompact(world, 'k', 1_000)
    await world.settle(handle.snapshot())
    await write(world, 'l', 1)
    expect([await storedSnapshots(node), handle.status().firstIndex]).toEqual([[7], 8])
    await writeAndCompact(world, 'm', 3_000)
    expect(await storedSnapshots(node)).toEqual([])
  })

  it('gets no checkpoint that is ahead of the stored rows', async () => {
    const world = new World()
    const { machine, node } = await open(world.add('a'), ['a'])
    using flush = vi.spyOn(machine, 'flush').mockReturnValue(new Promise(() => {}))
    await write(world, 'k', 1)
    expect(flush).toHaveBeenCalled()
    expect((await openGroupStorage(node.store, NAMESPACE)).base).toBeUndefined()
  })

  it('is not taken for damaged if the program brings a state machine of its own by mistake', async () => {
    const world = new World()
    await open(world.add('a'), ['a'])
    await writeAndCompact(world, 'k')
    await expect(world.add('a', world.crash('a')).open(NAMESPACE, ['a'])).rejects.toThrow('has data of the built-in key-value store')
  })
})
