import { describe, expect, it } from 'vitest'
import { Raft } from '../../src/raft/raft.js'
import { bytes, entry, founded, Group, Node, ofType, options } from './support.js'
import type { MemberId, Message, RaftOptions } from '../../src/raft/types.js'

const isAck = (m: Message): boolean => m.type === 'append-reply'
const hasEntries = (m: Message): boolean => m.type === 'append' && m.entries.length > 0

/** Returns a group that `a` leads, with entries up to index 2. The leader gets no further acknowledgement. */
function led (voters = ['a', 'b', 'c'], over: Partial<RaftOptions> = {}, learners: MemberId[] = []): Group {
  const group = Group.of(voters, { mayOffer: () => true, ...over }, learners).elect('a')
  group.drop = isAck
  return group
}

function write (group: Group, waiter: MemberId, data = 'x'): Group {
  const { raft } = group.node('a')
  raft.propose([bytes(data)], 5_000)
  raft.awaitLast(waiter)
  return group.settle()
}

function read (group: Group, id: MemberId): Group {
  group.node(id).raft.readIndex(1, 0)
  return group.settle()
}

const sent = (node: Node): Message[] => node.readies.flatMap(({ messages }) => messages)
const offersOf = (group: Group): Array<[MemberId, number]> => ofType(sent(group.node('a')), 'offer').map(({ to, index }) => [to, index])

describe('a leader', () => {
  it.each([2, 3])('of %d voters offers an entry only to the voter that waits, which commits it first', count => {
    const group = write(led(['a', 'b', 'c'].slice(0, count)), 'b')
    expect(offersOf(group)).toEqual([['b', 3]])
    expect([...group.nodes.values()].map(({ raft }) => raft.commit)).toEqual([2, 3, 2].slice(0, count))
    expect(group.applied('b')).toEqual(['x'])
  })

  it('offers only what it has synced', () => {
    const group = led()
    group.node('a').hold = true
    write(write(group, 'b'), 'b')
    expect(offersOf(group)).toEqual([])
    group.node('a').land(1)
    expect(offersOf(group.settle())).toEqual([['b', 3]])
  })

  it('sends an offer in place of the commit index, and still sends a higher one', () => {
    const group = led().heal()
    const commits = (): number[] => ofType(sent(group.node('a')), 'commit').filter(m => m.to === 'b' && m.commit > 2).map(m => m.commit)
    write(group, 'b')
    expect(commits()).toEqual([])
    write(group, 'a')
    expect(commits()).toEqual([4])
  })

  it.each<[string, () => Group]>([
    ['among four voters', () => led(['a', 'b', 'c', 'd'])],
    ['to a learner', () => led(['a', 'c', 'd'], {}, ['b'])],
    ['with lease reads', () => led(undefined, { leaseReads: true })],
    ['to a voter that the engine rules out', () => led(undefined, { mayOffer: member => member !== 'b' })],
    ['to a voter that it probes', () => {
      const group = led()
      group.node('a').raft.unreachable('b')
      return group
    }],
    ['while its configuration is not committed', () => {
      const group = led(['a', 'b', 'c', 'd'])
      group.node('a').raft.changeMembers([{ op: 'remove', member: 'd' }], 0)
      return group
    }],
    ['before it has committed an entry of its term', () => {
      const group = Group.of(['a', 'b', 'c'], { mayOffer: () => true })
      group.drop = isAck
      group.elect('a').node('a').step({ type: 'append-reply', from: 'b', to: 'a', term: 2, index: 1, rejected: false, hintIndex: 0, hintTerm: 0 })
      return group
    }]
  ])('makes no offer %s', (_, make) => {
    expect(offersOf(write(make(), 'b'))).toEqual([])
  })
})

describe('a voter', () => {
  const head = { from: 'a', to: 'b', term: 3 }
  const append = (term: number, ...indexes: number[]): Message =>
    ({ ...head, type: 'append', term, prevIndex: indexes[0] - 1, prevTerm: 1, entries: indexes.map(index => entry(index, term)), commit: 1 })
  const voter = (): Node => new Node(options('b'), founded(['a', 'b', 'c']))

  it('keeps an offer that has overtaken its entries, and commits as much of it as it has synced', () => {
    const b = voter().step({ ...head, type: 'offer', index: 4 })
    b.hold = true
    expect(b.step(append(3, 2, 3)).raft.commit).toBe(1)
    expect(b.land().raft.commit).toBe(3)
  })

  it('commits nothing beyond the offer', () => {
    expect(voter().step(append(3, 2, 3)).step({ ...head, type: 'offer', index: 2 }).raft.commit).toBe(2)
  })

  it('does not commit an entry of an earlier term', () => {
    expect(voter().step(append(2, 2)).step({ ...head, type: 'offer', index: 2 }).raft.commit).toBe(1)
  })

  it('forgets an offer in the next term, and ignores a late one', () => {
    const offer: Message = { ...head, type: 'offer', index: 2 }
    expect(voter().step(offer).step(append(4, 2)).step(offer).raft.commit).toBe(1)
  })

  it('sleeps through a late offer', () => {
    const group = write(led().heal(), 'b')
    group.node('a').raft.quiesce()
    expect(group.settle().node('b').step({ ...head, term: 2, type: 'offer', index: 3 }).raft.quiesced).toBe(true)
  })
})

describe('a read while an offer is open', () => {
  const held = { context: 1, isHeld: true }

  it('waits on the leader until the offer is committed there', () => {
    const group = read(write(led(), 'b'), 'a')
    expect(group.node('a').reads).toEqual([held])
    expect(group.heal().tick(4).node('a').reads).toEqual([held, { context: 1, index: 3 }])
  })

  it('does not wait for entries that nobody was offered', () => {
    expect(read(write(led(), 'a'), 'a').node('a').reads).toEqual([{ context: 1, index: 2 }])
  })

  it('takes one round trip on another voter', () => {
    const group = write(led(), 'b')
    group.drop = m => m.type !== 'read-index' && m.type !== 'read-index-reply'
    expect(read(group, 'c').node('c').reads).toEqual([{ context: 1, index: 3 }])
    expect(group.applied('c')).toEqual(['x'])
  })

  it('gets no index on a learner until the leader has committed it', () => {
    const group = read(write(led(undefined, {}, ['d']), 'b'), 'd')
    expect([group.node('d').reads, group.applied('d')]).toEqual([[], []])
    expect(group.heal().tick(4).node('d').reads).toEqual([{ context: 1, index: 3 }])
  })

  it('goes on if the voter cannot store the offered entry, also if it was not the first to answer heartbeats', () => {
    const group = led().tick(2)
    group.drop = hasEntries
    expect(read(write(group, 'c'), 'a').node('a').reads.at(-1)).toEqual({ context: 1, index: 2 })
  })

  it('waits for a voter that has lost its commit index in a restart', () => {
    const group = write(led(), 'b')
    const b = group.node('b')
    expect(b.raft.commit).toBe(3)
    b.raft = new Raft(b.opts, founded(['a', 'b', 'c'], [...b.log.values()].slice(1)))
    expect(read(group, 'a').node('a').reads).toEqual([held])
  })

  it('waits for the offer to a voter that was removed since', () => {
    const group = write(led(), 'b')
    group.node('a').raft.changeMembers([{ op: 'remove', member: 'b' }], 0)
    group.drop = m => isAck(m) || m.to === 'b'
    expect(read(group.tick(25), 'a').node('a').reads).toEqual([held])
  })

  it('is refused after an election timeout, if the voter is silent and no other one stores the entry', () => {
    const group = write(led(), 'b')
    group.drop = m => isAck(m) || m.to === 'b'
    expect(read(group, 'a').tick(10).node('a').reads).toEqual([held, { context: 1, refused: 'not-ready' }])
  })

  it.each(['a', 'c'])('on %s is refused at a new term, whose log may lack the offered index', id => {
    const group = led()
    group.drop = m => isAck(m) || (hasEntries(m) && m.to === 'c')
    const reader = read(write(group, 'b'), id).node(id)
    reader.step({ type: 'heartbeat', from: 'b', to: id, term: 9, commit: 0, read: 1 })
    expect(reader.reads.filter(result => !('isHeld' in result))).toEqual([{ context: 1, refused: 'leader-changed' }])
  })
})
