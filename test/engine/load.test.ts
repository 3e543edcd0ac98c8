import { describe, expect, it } from 'vitest'
import { NotLeaderError } from '../../src/errors.js'
import { command, timings, World } from './support/world.js'
import type { Node } from './support/world.js'
import type { GroupHandle } from '../../src/engine/index.js'
import type { GroupFrame } from '../../src/wire/link/types.js'

const three = ['a', 'b', 'c']
const HOUR = 3_600_000
const terms = (world: World): number[] => [...world.nodes.values()].map(node => node.member().handle.status().term)

describe('time', () => {
  it('long pauses of the process cause no election', async () => {
    const world = await World.group(three)
    await world.pass(500)
    const before = terms(world)
    const leader = await world.leader()
    for (let i = 0; i < 20; i++) {
      world.clock.stall(10 * timings.electionMs)
      await world.pass(timings.heartbeatMs * 2)
    }
    expect(terms(world)).toEqual(before)
    expect((await world.leader()).handle.self).toBe(leader.handle.self)
  })
})

describe('a quiet group', () => {
  it('sends, writes and ticks nothing', async () => {
    const world = await World.group(three)
    await world.propose('x')
    await world.until(() => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0), 'everybody going quiet')
    const frames = world.wire.frames.length
    const batches = [...world.nodes.values()].map(({ disk }) => disk.batches.length)
    await world.pass(HOUR)
    expect(world.wire.frames.length).toBe(frames)
    expect([...world.nodes.values()].map(({ disk }) => disk.batches.length)).toEqual(batches)
    expect(world.clock.nextTimer).toBeUndefined()
  })

  it('wakes for a write, and for a read on a follower', async () => {
    const world = await World.group(three)
    await world.until(() => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0))
    await world.pass(HOUR)
    const before = terms(world)
    await world.propose('x')
    await world.until(() => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0))
    await world.pass(HOUR)
    const [follower] = world.followers()
    expect(await world.settle(follower.handle.readIndex())).toBe(3)
    expect(terms(world)).toEqual(before)
  })

  it('rests after a while, until there is something to do', async () => {
    const world = await World.group(three)
    const resting = (): number[] => [...world.nodes.values()].map(({ engine }) => engine.stats().resting)
    await world.propose('x')
    const { handle } = await world.leader()
    const { term, commit, progress } = handle.status()
    await world.pass(HOUR)
    expect(resting()).toEqual([1, 1, 1])
    // A look at the group does not wake it.
    expect(handle.status()).toMatchObject({ role: 'leader', term, commit, progress: progress.map(({ member }) => ({ member, match: commit })) })
    expect(handle.stats()).toMatchObject({ proposals: 1, applied: 3 })
    expect(resting()).toEqual([1, 1, 1])
    await world.propose('y')
    expect(resting()).toEqual([0, 0, 0])
    await world.pass(HOUR)
    expect(resting()).toEqual([1, 1, 1])
  })

  it('does not rest while a snapshot is due', async () => {
    const world = await World.group(three, { snapshots: { intervalMs: 60_000, threshold: 2, trailing: 0, retain: 1 } })
    for (const text of ['x', 'y', 'z']) await world.propose(text)
    await world.pass(HOUR)
    for (const { engine, members } of world.nodes.values()) {
      expect([engine.stats().resting, [...members.values()].map(({ handle }) => handle.stats().snapshotsTaken)]).toEqual([1, [1]])
    }
  })

  it('sleeps again as soon as all members have a write, but not between two writes in a row', async () => {
    const world = await World.group(three)
    const isQuiet = (): boolean => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0)
    const awakeFor = async (): Promise<number> => {
      const since = world.clock.now()
      await world.until(isQuiet)
      return world.clock.now() - since
    }
    await world.until(isQuiet)
    await world.pass(HOUR)
    await world.propose('x')
    expect(await awakeFor()).toBeLessThan(timings.heartbeatMs / 10)
    // Everybody has applied it, without another message.
    for (const node of world.nodes.values()) expect(node.member().journal.commands).toEqual(['x'])
    await world.propose('y')
    expect(await awakeFor()).toBeGreaterThanOrEqual(timings.heartbeatMs / 10)
  })

  it('wakes when the node of its leader dies', async () => {
    const world = await World.group(three)
    const leader = await world.leader()
    await world.until(() => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0))
    await world.pass(HOUR)
    const died = world.clock.now()
    world.crash(leader.node.peer)
    await world.leader()
    expect(world.clock.now() - died).toBeLessThan(timings.electionMs)
  })

  it('elects a new leader when the old one dies right after its last message', async () => {
    const world = await World.group(three)
    const leader = await world.leader()
    const last: GroupFrame[] = []
    world.wire.loses = frame => frame.messages.some(m => m.type === 'quiesce') && last.push(frame) > 0
    await world.until(() => last.length === 2)
    // The last message and the end of the link arrive together, before the followers' next turn.
    for (const { node: { network } } of world.followers()) network.handler?.onFrame(last.find(({ to }) => to.startsWith(network.peer)) as GroupFrame)
    world.crash(leader.node.peer)
    await world.leader()
  })

  it('reports that a member is back when it has answered, and not as soon as its link is', async () => {
    const world = await World.group(three)
    const { handle } = await world.leader()
    const [away] = world.followers()
    const store = world.crash(away.node.peer)
    await world.pass(HOUR)
    const alive = (): number => handle.status().progress.filter(({ recentlyActive }) => recentlyActive).length
    const seen: number[] = []
    handle.addEventListener('liveness', () => { seen.push(alive()) })
    const node = world.add(away.node.peer, store)
    await world.pass(1_000)
    expect([alive(), seen]).toEqual([2, []])
    await node.open('/raft/a', three)
    await world.pass(1_000)
    expect([alive(), seen]).toEqual([3, [3]])
  })

  it('notices that a member closes while its node stays connected, and sleeps on', async () => {
    const world = await World.group(three)
    const { handle, node: { engine } } = await world.leader()
    await world.until(() => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0))
    let events = 0
    handle.addEventListener('liveness', () => { events++ })
    const [closed] = world.followers()
    await world.settle(closed.handle.close())
    await world.pass(100)
    const silent = handle.status().progress.filter(({ recentlyActive }) => !recentlyActive)
    expect([silent.map(({ member }) => member), events > 0, engine.stats().ticking]).toEqual([[closed.handle.self], true, 0])
  })

  it('elects a new leader when the old one closes without a hand-over while its node stays connected', async () => {
    const world = await World.group(three)
    const leader = await world.leader()
    const others = world.followers()
    await world.until(() => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0))
    await world.settle(leader.handle.close({ handOver: false }))
    await world.until(() => others.some(({ handle }) => handle.status().role === 'leader'), 'an election')
  })

  it.each([0, 20, 60, 300])('does not keep a leader whose followers have closed %d ms after a write', async delay => {
    const world = await World.group(three)
    const { handle } = await world.leader()
    const followers = world.followers()
    await world.propose('x')
    await world.pass(delay)
    await world.settle(Promise.all(followers.map(async follower => { await follower.handle.close() })))
    await world.until(() => handle.status().leader === undefined, 'the end of the leadership')
  })

  it('learns which members are alive, even if it is about to become quiet', async () => {
    const world = await World.group(three)
    const { handle, node: { engine } } = await world.leader()
    const isQuiet = (): boolean => engine.stats().ticking === 0
    await world.until(isQuiet)
    await world.propose('x')
    const awakeSince = world.clock.now()
    await world.until(isQuiet)
    const awakeMs = world.clock.now() - awakeSince
    for (let left = 5; left <= timings.heartbeatMs; left += 10) {
      await world.propose('x')
      await world.pass(awakeMs - left)
      expect((await world.settle(handle.liveMembers())).size).toBe(3)
      await world.until(isQuiet)
    }
  })

  it.each<[string, (handle: GroupHandle) => Promise<unknown>]>([
    ['a transfer', async handle => { await expect(handle.transfer()).rejects.toThrow(NotLeaderError) }],
    ['a change of members', async handle => {
      await expect(handle.changeMembers([{ op: 'remove', member: handle.self }])).rejects.toThrow(NotLeaderError)
    }],
    ['a check of the members', async handle => { expect((await handle.liveMembers()).size).toBe(0) }]
  ])('keeps its leader on a follower that has refused %s', async (_, call) => {
    const world = await World.group(three)
    await world.until(() => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0))
    const [{ handle }] = world.followers()
    const changes: unknown[] = []
    handle.addEventListener('leader', change => { changes.push(change) })
    await world.settle(call(handle))
    await world.pass(5 * timings.electionMs)
    expect(changes).toEqual([])
  })

  it('is as quiet while a member is dead, and tells it of the leader when it returns', async () => {
    const world = await World.group(three)
    const before = terms(world)
    const [{ node: { peer } }] = world.followers()
    const store = world.crash(peer)
    const isQuiet = (): boolean => [...world.nodes.values()].every(({ engine }) => engine.stats().ticking === 0)
    await world.until(isQuiet, 'the others going quiet')
    const frames = world.wire.frames.length
    await world.pass(HOUR)
    expect([world.wire.frames.length, isQuiet()]).toEqual([frames, true])
    const back = await world.add(peer, store).open('/raft/a', three)
    await world.until(() => back.handle.status().leader, 'the member hearing of the leader')
    expect(terms(world)).toEqual(before)
    await world.until(isQuiet, 'all going quiet')
  })
})

describe('many groups', { timeout: 60_000 }, () => {
  const spaces = (count: number): string[] => Array.from({ length: count }, (_, i) => `/raft/g${i}`)

  it('a flood of writes to one group does not delay the others', async () => {
    const world = new World()
    const node = world.add('a')
    for (const namespace of spaces(200)) await node.open(namespace, ['a'])
    for (const namespace of spaces(200)) await world.leader(namespace)
    world.clock.costPerLook = 0.05
    const flooded = node.member('/raft/g0')
    const flood = Promise.all(Array.from({ length: 6_000 }, async (_, i) => await flooded.handle.propose([command(`flood ${i}`)])))
    const answeredBefore: number[] = []
    const others = spaces(200).slice(1).map(async namespace => {
      await node.member(namespace).handle.propose([command('x')])
      answeredBefore.push(flooded.journal.commands.length)
    })
    await world.settle(Promise.all(others))
    // The others were answered while the flood was still being worked off. It may end in the same turn as the last of them.
    expect(answeredBefore).toHaveLength(199)
    expect(answeredBefore[180]).toBeLessThan(6_000)
    await world.settle(flood)
    expect(flooded.journal.commands).toHaveLength(6_000)
  })

  it('share their syncs', async () => {
    const world = new World()
    const nodes = three.map(peer => world.add(peer))
    for (const namespace of spaces(60)) for (const node of nodes) await node.open(namespace, three)
    for (const namespace of spaces(60)) await world.leader(namespace)
    // One node leads all groups, so that they all commit through the same three disks.
    const a = nodes[0]
    for (const namespace of spaces(60)) {
      const leader = await world.leader(namespace)
      if (leader.node !== a) await world.settle(leader.handle.transfer(a.member(namespace).handle.self))
    }
    await world.pass(300)
    const before = nodes.map(({ disk }) => disk.batches.length)
    await world.settle(Promise.all(spaces(60).map(async namespace => await a.member(namespace).handle.propose([command('x')]))))
    const syncs = nodes.map(({ disk }, i) => disk.batches.slice(before[i]).filter(({ sync }) => sync).length)
    for (const count of syncs) expect(count).toBeLessThanOrEqual(3)
  })

  it('that lose the same leader do not all campaign at once', async () => {
    const world = new World()
    const nodes = three.map(peer => world.add(peer, undefined, { wakeAtOnce: 8, wakeSpacingMs: 5 }))
    for (const namespace of spaces(60)) for (const node of nodes) await node.open(namespace, three)
    const a = nodes[0]
    for (const namespace of spaces(60)) {
      const leader = await world.leader(namespace)
      if (leader.node !== a) await world.settle(leader.handle.transfer(a.member(namespace).handle.self))
    }
    await world.until(() => nodes.every(({ engine }) => engine.stats().ticking === 0))
    const leaderless = (): number => [...world.node('b').members.values()].filter(({ handle }) => handle.status().leader === undefined).length
    world.crash('a')
    expect(leaderless()).toBe(8)
    await world.pass(5)
    expect(leaderless()).toBe(16)
    for (const namespace of spaces(60)) await world.leader(namespace)
  })

  it('that lose one leader share out the elections, and need one each although answers are slow', async () => {
    const world = new World()
    const nodes = three.map(peer => world.add(peer))
    for (const namespace of spaces(40)) for (const node of nodes) await node.open(namespace, three)
    const a = nodes[0]
    for (const namespace of spaces(40)) {
      const leader = await world.leader(namespace)
      if (leader.node !== a) await world.settle(leader.handle.transfer(a.member(namespace).handle.self))
    }
    await world.until(() => nodes.every(({ engine }) => engine.stats().ticking === 0))
    const survivors = nodes.slice(1)
    const countElections = (): number => survivors.flatMap(({ members }) => [...members.values()]).reduce((sum, { handle }) => sum + handle.stats().elections, 0)
    const before = countElections()
    world.crash('a')
    world.wire.latencyMs = 2 * timings.heartbeatMs
    await world.pass(2 * timings.electionMs)
    expect(survivors.map(({ members }) => [...members.values()].filter(({ handle }) => handle.status().role === 'leader').length)).toEqual([20, 20])
    expect(countElections() - before).toBe(40)
  })

  it('update the peers of the network once in each turn', async () => {
    const world = new World()
    const node = world.add('a')
    for (const namespace of spaces(50)) await node.open(namespace, three)
    await world.pass(5)
    expect(node.network.setPeersCalls).toBe(1)
    expect([...node.network.peers].sort()).toEqual(['b', 'c'])
  })
})

describe('the ticker', () => {
  it('fires at most once for each place of its grid, with any number of groups', async () => {
    const world = new World()
    const node = world.add('a')
    for (let i = 0; i < 300; i++) await node.open(`/raft/g${i}`, three)
    await world.pass(50)
    const turns = node.engine.stats().turns
    await world.pass(1_000)
    // 200 places of 5 ms on the grid; each may need a turn for the tick and one for what it leads to.
    expect(node.engine.stats().turns - turns).toBeLessThanOrEqual(800)
    expect(node.engine.stats().ticking).toBe(300)
  })
})

describe('the turns of a write', () => {
  it('send the entry before the disk of the leader gets it, and acknowledge it without another turn', async () => {
    const world = await World.group(three)
    await world.propose('first')
    await world.pass(HOUR)
    const [{ node: leader, handle }, { node: follower }] = [await world.leader(), world.followers()[0]]
    const flushes = (node: Node): Array<{ sent: string | undefined, turns: number, batches: number }> => {
      const seen: ReturnType<typeof flushes> = []
      const flush = (): void => {
        const { turns, batches } = node.engine.stats()
        seen.push({ sent: world.said(node.peer).at(-1)?.type, turns, batches })
      }
      Object.assign(node.network, { flush })
      return seen
    }
    const [ofLeader, ofFollower] = [flushes(leader), flushes(follower)]
    const [{ batches }, { turns }] = [leader.engine.stats(), follower.engine.stats()]
    await world.settle(handle.propose([command('second')]))
    expect(ofLeader[0]).toMatchObject({ sent: 'append', batches })
    expect(ofFollower.at(-1)).toMatchObject({ sent: 'append-reply', turns: turns + 1 })
  })
})
