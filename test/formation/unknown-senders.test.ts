import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { UnavailableError } from '../../src/errors.js'
import { UnknownSenders } from '../../src/formation/unknown-senders.js'
import { ManualClock, quiet } from './clock.js'
import type { MembersReport } from '../../src/formation/request-members.js'
import type { UnknownSendersGroup } from '../../src/formation/unknown-senders.js'

const CLUSTER = new Uint8Array(32).fill(1)
const report = (configurationIndex: number, ...members: string[]): MembersReport => ({
  clusterId: CLUSTER, configurationIndex, pending: false, term: 3, leader: members[0]?.split('.')[0],
  members: members.map(member => ({ peer: member.split('.')[0], incarnation: member.split('.')[1] }))
})

let clock: ManualClock
let voters: string[]
let others: string[]
let asked: string[]
let answers: Record<string, MembersReport>
let vouched: Map<string, number>
let senders: UnknownSenders

beforeEach(() => {
  clock = new ManualClock()
  voters = ['A.1', 'B.1', 'X.1']
  others = []
  asked = []
  answers = {}
  vouched = new Map()
  const group: UnknownSendersGroup = {
    self: 'X.1',
    status: () => ({ configuration: { voters, outgoing: [], learners: [], learnersNext: [] } }),
    trustedPeers: () => new Set([...voters, ...vouched.keys()].map(member => member.split('.')[0]).filter(peer => peer !== 'X')),
    vouch: (members, index) => { for (const member of members) vouched.set(member, index) }
  }
  senders = new UnknownSenders({
    clock, group, clusterId: CLUSTER, others: () => others, onProgress: () => {},
    members: async peer => {
      asked.push(peer)
      if (answers[peer] === undefined) throw new UnavailableError('out of reach')
      return answers[peer]
    }
  })
})
afterEach(() => { senders.close() })

describe('an unknown peer', () => {
  it('is accepted as a member if a known member names it', async () => {
    answers = { B: report(7, 'A.1', 'B.1', 'D.1', 'X.1') }
    senders.met('D')
    await quiet()
    expect(asked).toEqual(['A', 'B'])
    expect([...vouched]).toEqual([['A.1', 7], ['B.1', 7], ['D.1', 7]])
  })

  it('is accepted without a warning if only the last of many known members still runs', async () => {
    const warn = vi.spyOn(process, 'emitWarning')
    voters = [...Array.from({ length: 20 }, (_, i) => `G${i}.1`), 'B.1', 'X.1']
    answers = { B: report(7, 'B.1', 'D.1', 'X.1') }
    senders.met('D')
    await quiet()
    expect([vouched.get('D.1'), warn.mock.calls]).toEqual([7, []])
    warn.mockRestore()
  })

  it('is not accepted by its own word or that of other peers while a known member responds', async () => {
    others = ['D', 'E']
    answers = { A: report(7, 'A.1', 'B.1'), D: report(99, 'D.1'), E: report(99, 'D.1') }
    senders.met('D')
    await clock.advance(10_000)
    expect(asked).toEqual(['A', 'B'])
    expect(vouched.has('D.1')).toBe(false)
  })

  it('is accepted if another peer names it and no known member is reachable', async () => {
    others = ['D']
    answers = { D: report(99, 'D.1', 'E.1', 'X.1') }
    senders.met('D')
    await quiet()
    expect(asked).toEqual(['A', 'B', 'D'])
    expect(vouched.get('E.1')).toBe(99)
  })

  it('is accepted if another peer names it, and the known members that respond are a minority without a leader', async () => {
    voters = ['A.1', 'B.1', 'C.1', 'W.1', 'X.1']
    others = ['D']
    answers = { W: { ...report(7, ...voters), leader: undefined }, D: report(99, 'D.1', 'W.1', 'X.1') }
    expect(await senders.confirms('D')).toBe(true)
  })

  it('is not accepted by its own word while a majority of the known voters responds without a leader', async () => {
    others = ['D']
    answers = { A: { ...report(7, ...voters), leader: undefined }, D: report(99, 'D.1', 'X.1') }
    expect(await senders.confirms('D')).toBe(false)
    expect(asked).toEqual(['A', 'B'])
  })

  it('is accepted if a known member without a leader names a newer member that knows it', async () => {
    answers = { A: { ...report(8, 'A.1', 'C.1', 'X.1'), leader: undefined }, C: report(12, 'D.1', 'C.1', 'X.1') }
    expect(await senders.confirms('D')).toBe(true)
  })

  it('is asked before the many other peers that may be believed', async () => {
    others = [...Array.from({ length: 40 }, (_, i) => `P${i}`), 'D']
    answers = { D: report(99, 'D.1', 'E.1', 'X.1') }
    senders.met('D')
    await quiet()
    expect(vouched.get('D.1')).toBe(99)
  })

  it.each<[string, Partial<MembersReport>]>([
    ['of another group', { clusterId: new Uint8Array(32).fill(2) }],
    ['without members', { members: [] }],
    ['with an invalid member', { members: [{ peer: 'D', incarnation: '1' }, { peer: '', incarnation: '..' }] }]
  ])('is not accepted because of a report %s', async (_what, wrong) => {
    answers = { A: { ...report(7, 'D.1'), ...wrong } }
    senders.met('D')
    await quiet()
    expect(vouched.size).toBe(0)
  })

  it('causes fewer and fewer requests over time, also if many unknown peers appear', async () => {
    answers = { A: report(7, 'A.1', 'B.1') }
    const meet = async (rounds: number, peer: (i: number) => string): Promise<number> => {
      const before = asked.length
      for (let i = 0; i < rounds; i++) {
        senders.met(peer(i))
        await clock.advance(10)
      }
      return asked.length - before
    }
    // Each check asks two members. First one peer appears for a minute, then a new peer every 10 ms for ten seconds.
    expect(await meet(6_000, () => 'D')).toBeLessThan(2 * 15)
    expect(await meet(1_000, i => `S${i}`)).toBeLessThanOrEqual(2 * 201)
    // A real member among all of these peers is still found.
    answers = { A: report(8, 'A.1', 'B.1', 'M.1') }
    await meet(20, i => i === 10 ? 'M' : `T${i}`)
    expect(vouched.get('M.1')).toBe(8)
    expect(asked).not.toContain('D')
  })

  it('is checked once at a time, and leaves no timer', async () => {
    senders.met('D')
    senders.met('E')
    expect(asked).toEqual(['A', 'B'])
    await quiet()
    senders.met('E')
    expect(clock.pending).toBe(1)
    senders.close()
    expect(clock.pending).toBe(0)
    senders.met('F')
    expect(asked).toEqual(['A', 'B'])
  })
})

describe('a new node', () => {
  beforeEach(() => { voters = [] })

  it('trusts no peer until it is added, and then the members that added it', async () => {
    others = ['D']
    answers = { D: report(99, 'D.1'), L: report(8, 'L.1', 'M.1') }
    senders.met('D')
    await clock.advance(1_000)
    expect(asked).toEqual([])
    senders.introduced('J', report(7, 'L.1', 'X.1'))
    expect([...vouched]).toEqual([['L.1', 7]])
    senders.met('M')
    await quiet()
    expect(asked).toEqual(['L', 'J'])
    expect(vouched.get('M.1')).toBe(8)
    expect(vouched.has('D.1')).toBe(false)
  })

  it('ignores such introductions when it already knows members', () => {
    voters = ['A.1']
    senders.introduced('D', report(7, 'D.1'))
    expect(vouched.size).toBe(0)
  })
})

describe('trust', () => {
  it('includes members, and peers that members know', async () => {
    answers = { A: report(7, 'A.1', 'D.1') }
    expect(await senders.confirms('A')).toBe(true)
    expect(await senders.confirms('D')).toBe(true)
    expect(await senders.confirms('E')).toBe(false)
  })
})
