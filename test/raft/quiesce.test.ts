import { describe, expect, it } from 'vitest'
import { entry, Group, ofType } from './support.js'
import type { Node } from './support.js'
import type { Message } from '../../src/raft/types.js'

const ABC = ['a', 'b', 'c']

/** Returns a group that is idle, and whose members all know the commit index. */
function idle (): Group {
  const group = Group.of(ABC, {}, ['l']).elect('a')
  group.node('a').propose('x')
  group.settle()
  return group.tick(4)
}

function asleep (): Group {
  const group = idle()
  group.node('a').raft.quiesce()
  return group.settle()
}

const sleeping = (group: Group): string[] => [...group.nodes.values()].filter(n => n.raft.quiesced).map(n => n.id)

describe('a group with nothing to do', () => {
  it('goes to sleep together, and then does nothing', () => {
    const group = asleep()
    expect(sleeping(group)).toEqual(['a', 'b', 'c', 'l'])
    for (const node of group.nodes.values()) {
      node.readies.length = 0
      node.tick(1_000)
      expect([node.raft.hasReady(), node.readies, node.take()]).toEqual([false, [], []])
    }
    expect(group.node('a').raft.role).toBe('leader')
  })

  it.each<[string, (group: Group, a: Node) => void]>([
    ['a proposal', (_, a) => { a.propose('y') }],
    ['a read on the leader', (_, a) => { a.raft.readIndex(1, 0) }],
    ['a read on a follower', group => { group.node('b').raft.readIndex(1, 0) }],
    ['a change of members', (_, a) => { a.raft.changeMembers([{ op: 'add-learner', member: 'm' }], 0) }],
    ['a campaign', group => { group.node('c').raft.campaign() }]
  ])('is woken by %s', (_, event) => {
    const group = asleep()
    event(group, group.node('a'))
    group.settle().tick(4)
    expect(sleeping(group)).toEqual([])
    expect(group.node('a').status).toMatchObject({ role: 'leader', term: 2 })
  })

  it('keeps no entries in memory, and reads them from storage for a member that missed them', () => {
    const group = idle()
    group.drop = m => m.to === 'c'
    group.node('a').propose('y')
    group.settle().tick(200)
    group.node('a').raft.quiesce(member => member !== 'c')
    group.settle()
    expect(sleeping(group)).toEqual(['a', 'b', 'l'])
    group.node('a').raft.dropCache()
    const { readies } = group.node('a')
    readies.length = 0
    group.drop = () => false
    group.node('a').raft.reachable('c')
    group.settle().tick(20)
    expect(group.applied('c')).toEqual(['x', 'y'])
    expect(readies.flatMap(({ fetches }) => fetches).map(({ to }) => to)).toContain('c')
  })

  it('learns the last commit index from the message to sleep', () => {
    const group = idle()
    group.drop = m => m.type === 'commit'
    group.node('a').propose('y')
    group.settle()
    expect(group.applied('b')).toEqual(['x'])
    group.node('a').raft.quiesce()
    expect(sleeping(group.settle())).toEqual(['a', 'b', 'c', 'l'])
    expect(group.applied('b')).toEqual(['x', 'y'])
  })

  it('stays asleep if the last acknowledgement arrives just before the leader goes to sleep', () => {
    const group = idle()
    const a = group.node('a')
    group.node('c').hold = true
    a.propose('y')
    group.settle()
    for (const reply of group.node('c').land().take()) a.raft.step(reply)
    a.raft.quiesce()
    expect(sleeping(group.settle())).toEqual(['a', 'b', 'c', 'l'])
    expect(group.applied('c')).toEqual(['x', 'y'])
  })

  it('can sleep again', () => {
    const group = asleep()
    group.node('a').propose('y')
    group.settle().tick(4)
    expect(group.node('a').raft.canQuiesce()).toBe(true)
    group.node('a').raft.quiesce()
    expect(sleeping(group.settle())).toEqual(['a', 'b', 'c', 'l'])
    expect(group.applied('l')).toEqual(['x', 'y'])
  })

  it('elects a new leader when the connections to the old one close', () => {
    const group = asleep().isolate('a')
    for (const id of ['b', 'c', 'l']) group.node(id).raft.unreachable('a')
    group.tick(6)
    expect(['b', 'c'].some(id => group.node(id).raft.role === 'leader')).toBe(true)
  })

  it('restarts its timeouts when it wakes', () => {
    const group = asleep()
    const b = group.node('b')
    b.tick(500)
    b.raft.wake()
    b.tick(9)
    expect(b.raft.role).toBe('follower')
    const a = group.node('a')
    a.tick(500)
    a.raft.wake()
    a.tick(1)
    expect([a.raft.role, ofType(a.take(), 'heartbeat').length]).toEqual(['leader', 3])
  })

  it('gives silent members an election timeout to reply after it wakes', () => {
    const group = idle()
    group.drop = m => m.type === 'heartbeat-reply'
    group.tick(8).heal()
    const a = group.node('a')
    expect(a.raft.canQuiesce()).toBe(true)
    a.raft.quiesce()
    group.settle()
    a.raft.wake()
    group.tick(6)
    expect(a.status).toMatchObject({ role: 'leader', term: 2 })
  })

  it('is woken by a learner that has missed the message to sleep', () => {
    const group = idle()
    group.drop = m => m.type === 'quiesce' && m.to === 'l'
    group.node('a').raft.quiesce()
    group.settle()
    expect(sleeping(group)).toEqual(['a', 'b', 'c'])
    const l = group.node('l')
    // The learner forgets its silent leader, and sends a message that wakes it.
    l.tick(40)
    expect(ofType(l.outbox, 'heartbeat-reply').length).toBeGreaterThan(0)
    group.heal().settle().tick(6)
    expect([l.raft.leader, sleeping(group), group.node('a').status.term]).toEqual(['a', [], 2])
  })

  it('is not woken by late replies', () => {
    const group = idle()
    const a = group.node('a')
    a.tick(2)
    const heartbeats = ofType(a.take(), 'heartbeat')
    expect(heartbeats).toHaveLength(3)
    a.raft.quiesce()
    for (const m of heartbeats) a.step({ type: 'heartbeat-reply', from: m.to, to: 'a', term: 2, read: m.read })
    expect(a.raft.quiesced).toBe(true)
  })
})

describe('a group with a dead member', () => {
  const isLinked = (member: string): boolean => member !== 'c'

  /** `c` has died, and the others sleep. */
  function asleepWithoutC (): Group {
    const group = idle().isolate('c')
    group.node('a').raft.unreachable('c')
    group.node('a').raft.quiesce(isLinked)
    return group.settle()
  }

  it('goes to sleep without it', () => {
    const group = asleepWithoutC()
    expect(sleeping(group)).toEqual(['a', 'b', 'l'])
    const active = group.node('a').status.progress.filter(p => p.recentlyActive).map(p => p.member)
    expect(active).toEqual(['a', 'b', 'l'])
  })

  it('sleeps on when the member dies during its sleep', () => {
    const group = asleep().isolate('c')
    for (const id of ['a', 'b', 'l']) group.node(id).raft.unreachable('c')
    group.settle()
    expect(sleeping(group)).toEqual(['a', 'b', 'c', 'l'])
    expect(group.node('a').status.progress.find(p => p.member === 'c')?.recentlyActive).toBe(false)
  })

  it('wakes when a majority is gone, and its leader steps down', () => {
    const group = asleepWithoutC().isolate('a', 'l')
    group.node('a').raft.unreachable('b')
    group.tick(11)
    expect(group.node('a').raft.role).toBe('follower')
  })

  it('goes to sleep as a new leader that has never heard the member', () => {
    const group = idle().isolate('c')
    group.node('b').raft.unreachable('a')
    group.node('a').raft.stepDown()
    group.tick(14)
    const leader = ['a', 'b'].map(id => group.node(id)).find(n => n.raft.role === 'leader')
    expect([leader?.raft.canQuiesce(), leader?.raft.canQuiesce(isLinked)]).toEqual([false, true])
  })

  it('goes to sleep without a member that is connected, but has been silent for long', () => {
    const group = idle().isolate('c').tick(90)
    expect(group.node('a').raft.canQuiesce()).toBe(false)
    expect(group.tick(20).node('a').raft.canQuiesce()).toBe(true)
  })

  it('tells the member of the leader when it returns, without an election, and sleeps again', () => {
    const group = asleepWithoutC()
    const c = group.node('c').tick(40)
    expect(c.raft.leader).toBeUndefined()
    c.take()
    group.heal().node('a').raft.reachable('c')
    group.tick(1)
    expect([c.raft.leader, c.status.term]).toEqual(['a', 2])
    group.tick(4).node('a').raft.quiesce()
    expect(sleeping(group.settle())).toEqual(['a', 'b', 'c', 'l'])
  })

  it('lets the member replicate again after it has returned, even if nobody writes', () => {
    const group = asleep()
    const a = group.node('a')
    a.raft.unreachable('l')
    a.raft.reachable('l')
    group.settle().tick(4)
    expect(a.status.progress.find(p => p.member === 'l')?.state).toBe('replicate')
  })

  it.each<[string, (group: Group) => void]>([
    ['its link comes back', group => { group.node('a').raft.reachable('c') }],
    ['its group opens after that', group => {
      group.isolate('c').node('a').raft.reachable('c')
      group.settle().heal().node('c').raft.seekLeader()
    }]
  ])('sleeps on when a member returns that has missed nothing: %s', (_, returns) => {
    const group = asleepWithoutC().heal()
    const c = group.node('c').tick(40)
    c.take()
    const sent: Message[] = []
    group.drop = m => {
      sent.push(m)
      return false
    }
    returns(group)
    group.settle()
    expect(sleeping(group)).toEqual(['a', 'b', 'c', 'l'])
    expect([c.raft.leader, c.status.term]).toEqual(['a', 2])
    expect(sent.filter(m => m.to === 'b').length).toBeLessThanOrEqual(1)
    expect(group.node('a').status.progress.find(p => p.member === 'c')).toMatchObject({ recentlyActive: true, state: 'replicate' })
  })

  it('reports the return of a member whose first message wakes the group', () => {
    const group = asleep()
    const { raft } = group.node('a')
    raft.unreachable('c')
    raft.takeLivenessChange()
    group.node('c').raft.seekLeader()
    group.settle().tick(4)
    expect(raft.takeLivenessChange()).toBe(true)
  })

  it('wakes when a member returns that has missed an entry', () => {
    const group = asleepWithoutC()
    group.node('a').propose('y')
    group.settle().tick(200)
    group.node('a').raft.quiesce(isLinked)
    expect(sleeping(group.settle())).toEqual(['a', 'b', 'l'])
    group.heal().node('a').raft.reachable('c')
    group.settle().tick(4)
    expect([sleeping(group), group.applied('c')]).toEqual([[], ['x', 'y']])
  })

  it('keeps its leader when the member returns and reaches only a follower', () => {
    const group = asleepWithoutC()
    const isCut = (m: Message): boolean => [m.from, m.to].includes('c') && [m.from, m.to].includes('a')
    group.drop = isCut
    group.tick(100)
    expect([group.node('a').status, group.node('b').status]).toMatchObject([{ role: 'leader', term: 2 }, { leader: 'a', term: 2 }])
  })

  it('keeps its leader when a learner returns that missed an election and reaches only followers', () => {
    const group = asleep()
    const l = group.node('l')
    group.drop = m => m.from === 'l' || m.to === 'l'
    group.node('a').raft.transfer('b')
    group.settle().tick(14)
    group.node('b').raft.quiesce(member => member !== 'l')
    group.settle()
    expect(sleeping(group)).toEqual(['a', 'b', 'c', 'l'])
    l.raft.wake()
    group.drop = m => [m.from, m.to].includes('l') && [m.from, m.to].includes('b')
    group.tick(100)
    expect([l.status, group.node('b').status]).toMatchObject([{ leader: undefined, term: 2 }, { role: 'leader', term: 3 }])
  })

  it('need not wait for a member whose link has come back, because that calls when its group is open', () => {
    const group = idle().isolate('c')
    const a = group.node('a')
    a.raft.unreachable('c')
    group.tick(20)
    a.raft.reachable('c')
    group.settle()
    expect(a.raft.canQuiesce()).toBe(true)
    a.raft.quiesce()
    expect(sleeping(group.settle())).toEqual(['a', 'b', 'l'])
    group.heal().node('c').raft.seekLeader()
    expect(sleeping(group.settle())).toEqual(['a', 'b', 'c', 'l'])
  })

  it('tells a member of its leader that asks for votes, before it sleeps again', () => {
    const group = asleepWithoutC()
    const a = group.node('a')
    a.raft.reachable('c')
    a.drain().take()
    a.step({ type: 'pre-vote', from: 'c', to: 'a', term: 2, lastIndex: 1, lastTerm: 1 })
    expect([a.raft.quiesced, a.raft.canQuiesce()]).toEqual([false, false])
    a.take()
    a.tick()
    expect(ofType(a.take(), 'heartbeat').map(({ to }) => to)).toContain('c')
    // Not before the member has answered, and has all entries.
    expect(a.raft.canQuiesce()).toBe(false)
    group.heal().tick(4)
    expect(a.raft.canQuiesce()).toBe(true)
  })

  it('gives a new member more time, because it knows nobody whom it could call', () => {
    const group = idle()
    const a = group.node('a')
    group.drop = m => m.to === 'm'
    a.raft.changeMembers([{ op: 'add-learner', member: 'm' }], 0)
    group.settle().tick(20)
    a.raft.unreachable('m')
    expect(a.raft.canQuiesce(member => member !== 'm')).toBe(false)
    group.tick(100)
    expect(a.raft.canQuiesce(member => member !== 'm')).toBe(true)
  })

  it('is called by a quiet follower for a learner that does not know the term, but not for a voter, which can ask for votes', () => {
    const group = asleep()
    const b = group.node('b')
    b.step({ type: 'heartbeat-reply', from: 'c', to: 'b', term: 1, read: 0 })
    expect([b.raft.quiesced, b.take()]).toEqual([true, []])
    b.step({ type: 'heartbeat-reply', from: 'l', to: 'b', term: 1, read: 0 })
    expect(ofType(b.take(), 'heartbeat-reply').map(({ to }) => to)).toEqual(['a'])
  })

  it('can be quiet again right after a read', () => {
    const group = asleep()
    group.node('a').raft.readIndex(1, 0)
    group.settle()
    expect([group.node('a').reads.length, group.node('a').raft.canQuiesce()]).toEqual([1, true])
  })

  it('takes a member for gone whose link has closed, although a late message makes it look alive', () => {
    const group = idle()
    const a = group.node('a')
    a.raft.unreachable('c')
    // A reply that arrived before the link closed is processed after that.
    a.step({ type: 'heartbeat-reply', from: 'c', to: 'a', term: 2, read: a.status.round })
    a.raft.quiesce(isLinked)
    expect(a.raft.quiesced).toBe(true)
    // One of three voters is left.
    a.raft.unreachable('b')
    expect(a.raft.quiesced).toBe(false)
  })

  it('is woken by a late message of the member', () => {
    const group = asleepWithoutC()
    group.node('a').step({ type: 'heartbeat-reply', from: 'c', to: 'a', term: 2, read: 1 })
    expect(group.node('a').raft.quiesced).toBe(false)
  })

  it('replaces a leader that dies as well', () => {
    const group = Group.of(['a', 'b', 'c', 'd', 'e']).elect('a').tick(4).isolate('c')
    group.node('a').raft.unreachable('c')
    group.node('a').raft.quiesce(isLinked)
    group.settle().drop = m => ['a', 'c'].some(id => m.from === id || m.to === id)
    for (const id of ['b', 'd', 'e']) group.node(id).raft.unreachable('a')
    group.tick(6)
    expect(['b', 'd', 'e'].filter(id => group.node(id).raft.role === 'leader')).toHaveLength(1)
  })
})

describe('a leader stays awake', () => {
  it.each<[string, (group: Group, a: Node) => void]>([
    ['before it has committed in its term', (group, a) => {
      group.drop = m => m.type === 'append-reply'
      a.raft.stepDown()
      a.raft.campaign(false)
      group.settle()
    }],
    ['with an entry that is not committed', (group, a) => { group.isolate('a'); a.propose('y') }],
    ['with a follower that is behind', (group, a) => { group.isolate('c'); a.propose('y') }],
    ['with a learner that is behind', (group, a) => { group.isolate('l'); a.propose('y') }],
    ['with an entry that is not applied', (_, a) => { a.autoApply = false; a.propose('y') }],
    ['with a read that waits', (group, a) => { group.drop = m => m.type === 'heartbeat-reply'; a.raft.readIndex(1, 0) }],
    ['during a transfer', (group, a) => { group.drop = m => m.type === 'timeout-now'; a.raft.transfer('b') }],
    ['without a majority', (group, a) => { group.isolate('b', 'c'); a.raft.unreachable('b'); a.raft.unreachable('c') }],
    ['with a silent member', group => { group.isolate('c').tick(12) }],
    ['with a write under way', (_, a) => { a.hold = true; a.propose('y') }]
  ])('%s', (_, event) => {
    const group = idle()
    const a = group.node('a')
    expect(a.raft.canQuiesce()).toBe(true)
    event(group, a)
    group.settle()
    expect(a.raft.canQuiesce()).toBe(false)
    a.raft.quiesce()
    expect(a.raft.quiesced).toBe(false)
  })

  it('only the leader can put the group to sleep', () => {
    expect(idle().node('b').raft.canQuiesce()).toBe(false)
  })
})

describe('a follower', () => {
  it.each<[string, (b: Node) => void]>([
    ['has less than the leader says', b => { b.step({ type: 'quiesce', from: 'a', to: 'b', term: 2, commit: 9 }) }],
    ['has more', b => { b.step({ type: 'quiesce', from: 'a', to: 'b', term: 2, commit: 2 }) }],
    ['has entries that are not committed', b => {
      b.step({ type: 'append', from: 'a', to: 'b', term: 2, prevIndex: 3, prevTerm: 2, entries: [entry(4, 2)], commit: 3 })
      b.step({ type: 'quiesce', from: 'a', to: 'b', term: 2, commit: 3 })
    }],
    ['is still writing', b => {
      b.hold = true
      b.step({ type: 'append', from: 'a', to: 'b', term: 2, prevIndex: 3, prevTerm: 2, entries: [entry(4, 2)], commit: 4 })
      b.step({ type: 'quiesce', from: 'a', to: 'b', term: 2, commit: 4 })
    }],
    ['waits for a read', b => {
      b.raft.readIndex(1, 0)
      b.drain()
      b.step({ type: 'quiesce', from: 'a', to: 'b', term: 2, commit: 3 })
    }]
  ])('that %s stays awake, and wakes the leader', (_, event) => {
    const group = idle()
    const b = group.node('b')
    event(b)
    expect(b.raft.quiesced).toBe(false)
    // The test has sent entries that the leader does not have. Drop the replies to them.
    group.drop = m => m.type === 'append-reply'
    group.node('a').raft.quiesce()
    group.settle()
    expect(group.node('a').raft.quiesced).toBe(false)
  })

  it('is not put to sleep by a leader of an earlier term', () => {
    const group = idle()
    const b = group.node('b')
    b.step({ type: 'heartbeat', from: 'c', to: 'b', term: 3, commit: 0, read: 1 })
    b.take()
    b.step({ type: 'quiesce', from: 'a', to: 'b', term: 2, commit: 3 })
    expect(b.raft.quiesced).toBe(false)
    expect(ofType(b.take(), 'append-reply').map(m => [m.term, m.rejected])).toEqual([[3, true]])
  })
})
