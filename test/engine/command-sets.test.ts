import { describe, expect, it } from 'vitest'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { ProtocolVersionError, StoreCorruptError } from '../../src/errors.js'
import { encodeConfiguration } from '../../src/raft/configuration.js'
import { corruptError, openGroupStorage } from '../../src/storage/index.js'
import { command, World } from './support/world.js'
import type { Member } from './support/world.js'
import type { Configuration } from '../../src/raft/types.js'
import type { StoreOp } from '../../src/storage/index.js'
import type { NetworkHandler } from '../../src/wire/link/types.js'

const three = ['a', 'b', 'c']
const five = [...three, 'd', 'e']
const handlerOf = ({ node }: Member): NetworkHandler => node.network.handler as NetworkHandler
const tooNew = ({ handle }: Member): Configuration => ({ ...handle.status().configuration, commandSet: COMMAND_SET + 1 })

describe('the command set of a group', () => {
  it('stays through changes of the members, snapshots and restarts, and never falls', async () => {
    const world = await World.group(three)
    const { handle, node } = await world.leader()
    await world.settle(handle.changeMembers([], { commandSet: COMMAND_SET }))
    await world.settle(handle.changeMembers(world.followers().map(({ handle }) => ({ op: 'add-learner', member: handle.self }))))
    await world.settle(handle.snapshot())
    await expect(handle.changeMembers([], { commandSet: 1 })).rejects.toThrow('never falls')
    const again = await world.add(node.peer, world.crash(node.peer)).open('/raft/a', three)
    expect(again.handle.status().configuration.commandSet).toBe(COMMAND_SET)
  })

  describe('that is below the least one', () => {
    const leastCommandSet = COMMAND_SET - 1

    /** Restarts these members. The list gets the committed set at each announcement of a leader. */
    async function reopened (world: World, announced: unknown[], peers = ['a', 'b']): Promise<void> {
      for (const peer of peers) {
        const { handle } = await world.add(peer, world.crash(peer)).open('/raft/a', [], { least: { commandSet: leastCommandSet } })
        handle.addEventListener('leader', ({ detail: { role } }) => {
          if (role === 'leader') announced.push(handle.status().committedConfiguration.commandSet)
        })
      }
    }

    it('is raised to that before a leader is announced, also without one of the voters', async () => {
      const [world, announced] = [await World.group(three), []]
      world.crash('c')
      await reopened(world, announced)
      await world.leader()
      expect(announced).toEqual([leastCommandSet])
    })

    it('is raised after a transfer of leadership has failed', async () => {
      const [world, announced] = [await World.group(three), []]
      const { self: dead } = world.node('c').member().handle
      world.crash('c')
      await reopened(world, announced)
      const handles = ['a', 'b'].map(peer => world.node(peer).member().handle)
      const handle = await world.until(() => handles.find(handle => handle.status().role === 'leader'))
      expect(handle.status().configuration.commandSet).toBeUndefined()
      await expect(world.settle(handle.transfer(dead))).rejects.toThrow()
      await world.leader()
      expect(announced).toEqual([leastCommandSet])
    })

    it('is raised after a joint configuration that a leader has left behind', async () => {
      const [world, announced] = [await World.group(five), []]
      const [{ handle, node }, followers] = [await world.leader(), world.followers()]
      void Promise.allSettled([handle.changeMembers(followers.slice(2).map(({ handle }) => ({ op: 'add-learner', member: handle.self })))])
      await world.until(() => followers.every(({ handle: own }) => own.status().storedIndex >= handle.status().configurationIndex))
      world.crash(node.peer)
      await reopened(world, announced, followers.map(({ node }) => node.peer))
      expect(world.node(followers[0].node.peer).member().handle.status().configuration.outgoing).toHaveLength(5)
      await world.leader()
      expect(announced).toEqual([leastCommandSet])
    })
  })

  it('stops a member that is too old before it stores or acknowledges the entry', async () => {
    const world = await World.group(three)
    const [{ handle: leader }, [old]] = [await world.leader(), world.followers()]
    await world.pass(100)
    const { lastIndex: prevIndex, term, commit } = leader.status()
    const entries = [{ index: prevIndex + 1, term, kind: 'config' as const, time: 0, data: encodeConfiguration(tooNew(old)) }]
    const route = { from: leader.self, to: old.handle.self }
    handlerOf(old).onFrame({ clusterId: leader.clusterId, ...route, messages: [{ type: 'append', ...route, term, prevIndex, prevTerm: term, entries, commit }] })
    expect(await world.until(() => old.handle.failure)).toMatchObject({ cause: expect.any(ProtocolVersionError), message: expect.stringContaining('Nothing is lost') })
    const again = await world.add(old.node.peer, world.crash(old.node.peer)).open('/raft/a', three)
    expect(again.handle.status().lastIndex).toBe(prevIndex)
  })

  it('stops a member that is too old at a snapshot', async () => {
    const world = await World.group(three)
    const [{ handle: leader }, [old]] = [await world.leader(), world.followers()]
    const { term } = leader.status()
    const meta = { index: 100, term, time: 0, configuration: tooNew(old), configurationIndex: 99 }
    const manifest = { meta, id: '0'.repeat(16), chunks: 1, storedBytes: 1, bytes: 1, digest: new Uint8Array(32) }
    expect(await handlerOf(old).onSnapshotOffer({ clusterId: leader.clusterId, from: leader.self, to: old.handle.self, term, manifest })).toBeUndefined()
    expect(old.handle.failure?.cause).toBeInstanceOf(ProtocolVersionError)
  })

  it('keeps a version that is too old from opening the group', async () => {
    const world = await World.group(['a'])
    const leader = await world.leader()
    const store = world.crash('a')
    const storage = await openGroupStorage(store, '/raft/a')
    const { lastIndex, hardState: { term } } = await storage.initial(0)
    const ops: StoreOp[] = []
    const entries = [{ index: lastIndex + 1, term, kind: 'config' as const, time: 0, data: encodeConfiguration(tooNew(leader)) }]
    storage.append(ops, { entries, mustSync: true, messages: [], ack: { term, lastIndex, generation: 0 } })
    await store.batch(ops, { sync: true })
    await expect(openGroupStorage(store, '/raft/a')).rejects.toThrow(ProtocolVersionError)
  })
})

it('a mark lets each member look at the state of exactly its index, and reaches no state machine', async () => {
  const seen: string[][] = []
  const world = new World()
  let release = (): void => {}
  const looking = new Promise<void>(resolve => { release = resolve })
  for (const peer of three) {
    const member: Member = await world.add(peer).open('/raft/a', three, {
      onMark: async () => {
        await looking
        seen.push([...member.journal.commands])
      }
    })
  }
  const { handle } = await world.leader()
  const [away] = world.followers()
  // This member gets all three entries at once.
  away.node.disk.hold()
  await world.propose('before')
  await world.settle(handle.mark())
  const after = handle.propose([command('after')])
  await world.pass(100)
  away.node.disk.release()
  await world.pass(100)
  release()
  await world.settle(after)
  await world.until(() => away.journal.commands.length === 2)
  expect(seen).toEqual([['before'], ['before'], ['before']])
})

it('the followers of a quiet group elect another leader when theirs stops because of damage', async () => {
  const world = await World.group(three)
  const { handle } = await world.leader()
  const followers = world.followers()
  await world.until(() => followers.every(({ handle }) => handle.status().quiesced))
  handle.stopDamaged(corruptError('/raft/a', 'a row is missing'))
  expect(handle.failure?.cause).toBeInstanceOf(StoreCorruptError)
  await world.until(() => followers.some(({ handle }) => handle.status().role === 'leader'))
})
