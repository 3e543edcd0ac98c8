import { beforeEach, describe, expect, it, vi } from 'vitest'
import { TaskLimit } from '../../src/scheduling/task-limit.js'
import {
  BusyError, EncryptionKeyError, ForeignClusterError, MembershipError, NamespaceDeletedError, NoLeaderError, NotAuthorizedError,
  NotLeaderError, ProtocolVersionError, RemovedError, UnavailableError
} from '../../src/errors.js'
import { Joiner } from '../../src/formation/joiner.js'
import { withHint } from '../../src/wire/command/hints.js'
import { ManualClock, quiet } from './clock.js'
import { statusOf } from './group.js'
import { generator } from './world.js'
import type { MembersReport } from '../../src/formation/request-members.js'
import type { GroupShape } from './group.js'

const CLUSTER = new Uint8Array(32).fill(1)
const NOBODY: GroupShape = { voters: [], leader: undefined, role: 'follower' }

let clock: ManualClock
let shape: GroupShape
let peers: string[]
let asked: string[]
let answer: (peer: string) => Promise<{ leader?: string }>
let members: (peer: string) => Promise<MembersReport>
let told: string[]
let signed: number
let signedAt: number
let trusted: (peer: string) => boolean
let confirms: (peer: string) => Promise<boolean>
let met: string[]
let bars: boolean[]
let settled: number
let byHand: boolean
let wish: { isWanted: boolean }
let readIndex: () => Promise<number>
let stranded: string | undefined
let refusal: string | undefined
let inquiries: TaskLimit
let openings: { hasBacklog: boolean }
let joinings: TaskLimit

beforeEach(() => {
  clock = new ManualClock()
  shape = NOBODY
  peers = ['A', 'B']
  asked = []
  told = []
  signed = 0
  trusted = () => false
  confirms = async () => false
  met = []
  bars = []
  settled = 0
  wish = { isWanted: false }
  stranded = refusal = undefined
  inquiries = new TaskLimit(1)
  openings = { hasBacklog: false }
  joinings = new TaskLimit(1, { longestTurn: { clock, ms: 3_000 } })
  answer = async () => ({})
  members = async () => ({ clusterId: CLUSTER, members: [], configurationIndex: 0, pending: false, term: 2 })
})

function start (role: 'voter' | 'learner' = 'voter', wasMember = false): { joiner: Joiner, abort: AbortController, result: Promise<string> } {
  const result = Promise.withResolvers<string>()
  const joiner = new Joiner({
    clock,
    random: generator(5),
    namespace: '/raft/x',
    clusterId: CLUSTER,
    inquiries,
    openings,
    joinings,
    group: {
      self: 'X.1', status: () => statusOf(shape), trustedPeers: () => new Set(shape.voters?.map(voter => voter.split('.')[0])),
      readIndex: async () => await readIndex()
    },
    wish,
    role,
    wasMember,
    peers: () => peers,
    sign: async (at, hand) => {
      byHand = hand
      return { body: Uint8Array.of(signedAt = at, ++signed), publicKey: new Uint8Array(0), signature: new Uint8Array(0) }
    },
    request: async peer => {
      asked.push(peer)
      return await answer(peer)
    },
    members: async peer => await members(peer),
    isTrusted: peer => trusted(peer),
    unknownSenders: () => ({ confirms: async peer => await confirms(peer), met: peer => { met.push(peer) } }),
    onRemoved: () => { result.resolve('removed') },
    onSettled: () => { settled++ },
    onBarred: barred => { bars.push(barred) },
    onStranded: why => { stranded = why },
    onRefusal: why => { refusal = why },
    onProgress: detail => { told.push(detail) }
  })
  const abort = new AbortController()
  abort.signal.addEventListener('abort', () => { void joiner.stop().then(() => { result.resolve((abort.signal.reason as Error).message) }) })
  joiner.start()
  return { joiner, abort, result: result.promise }
}

describe('the refusal that a joiner reports', () => {
  const listing = (leader?: string) => async (): Promise<MembersReport> =>
    ({ clusterId: CLUSTER, members: [], configurationIndex: 7, pending: false, term: 2, leader })
  const failing = (error: Error) => async (): Promise<never> => { throw error }
  const nextRounds = async (): Promise<void> => { await clock.advance(25_000) }

  it.each([
    [new MembershipError('too old'), 'the group refuses this node: too old'],
    [new NotAuthorizedError('not listed'), 'the group refuses this node: not listed'],
    [new UnavailableError('timed out'), 'the leader, node A, has not admitted this node so far: timed out']
  ])('lasts while the leader answers with %s', async (error, text) => {
    peers = ['A', 'B', 'down']
    const [led, leaderless] = [listing('A'), listing()]
    members = async peer => await (peer === 'down' ? failing(new UnavailableError('out of reach')) : led)()
    answer = failing(error)
    start()
    await nextRounds()
    expect([refusal, told]).toEqual([text, [`not a member yet (${text}): retrying`]])

    members = leaderless
    answer = failing(new NoLeaderError('no majority'))
    await nextRounds()
    expect(refusal).toBeUndefined()

    members = led
    answer = failing(error)
    await nextRounds()
    expect(refusal).toBe(text)
    answer = async () => ({})
    await nextRounds()
    expect(refusal).toBeUndefined()
  })

  it('is absent if only another node was quicker', async () => {
    peers = ['A']
    members = listing('A')
    answer = failing(withHint(new MembershipError('any text'), 'sign-again'))
    start()
    await nextRounds()
    expect([refusal, told.length]).toEqual([undefined, 1])
  })

  it('survives the limit on requests, but not the silence of all peers', async () => {
    members = listing('A')
    answer = failing(new MembershipError('too old'))
    start()
    await nextRounds()
    answer = failing(new BusyError('too many requests'))
    await nextRounds()
    expect(refusal).toMatch(/too old/)
    members = failing(new UnavailableError('out of reach'))
    await nextRounds()
    expect(refusal).toBeUndefined()
  })

  it.each([
    [new ForeignClusterError('other'), /node B has another group/],
    [new EncryptionKeyError('other key'), /node B refuses this node: other key/],
    [new ProtocolVersionError('other protocol'), /node B refuses this node: other protocol/]
  ])('is %s only while no member answers', async (error, text) => {
    members = async peer => await failing(peer === 'B' ? error : new UnavailableError('out of reach'))()
    start()
    await nextRounds()
    expect(refusal).toMatch(text)
    members = async peer => await (peer === 'B' ? failing(error) : listing())()
    answer = failing(new NoLeaderError('no majority'))
    await nextRounds()
    expect(refusal).toBeUndefined()
  })

  it('is a deletion that one of many peers reports, also beside a member that has missed it', async () => {
    peers = ['A', 'B', ...'CDEFGHIJKLMNOPQRST']
    members = async peer => await (peer === 'B' ? failing(new NamespaceDeletedError('deleted')) : listing())()
    answer = failing(new NoLeaderError('no majority'))
    start()
    for (let i = 0; i < 10; i++) {
      await nextRounds()
      expect(refusal).toMatch(/^node B reports that \/raft\/x was deleted/)
    }
  })
})

describe('Joiner', () => {
  it('joins as a learner, repeats its wish for a vote occasionally, and stops as a voter', async () => {
    members = async () => ({ clusterId: CLUSTER, members: [], configurationIndex: 7, pending: false, term: 2 })
    const { joiner, abort, result } = start()
    await quiet()
    expect(asked).toEqual(['A'])
    expect(signedAt).toBe(7) // the index from the response of the peer
    shape = { voters: ['A.1', 'B.1'], learners: ['X.1'] }
    joiner.changed()
    await quiet()
    const before = asked.length
    await clock.advance(60_000)
    expect(asked.length).toBeGreaterThan(before + 1)
    expect(asked.length).toBeLessThan(before + 5)
    shape = { voters: ['A.1', 'B.1', 'X.1'] }
    joiner.changed()
    await quiet()
    const asVoter = asked.length
    await clock.advance(600_000)
    expect(asked).toHaveLength(asVoter)
    abort.abort(new Error('closing'))
    expect(await result).toBe('closing')
    expect(clock.pending).toBe(0)
  })

  it('waits for its turn among the groups of its node, and keeps the turn only for a while if no peer responds', async () => {
    answer = async () => await new Promise(() => {})
    const joiners = [start(), start()]
    await quiet()
    expect(asked).toEqual(['A'])
    await clock.advance(3_000)
    expect(asked).toEqual(['A', 'A'])
    for (const { abort } of joiners) abort.abort(new Error('closing'))
  })

  it('does not ask for a vote if its role is learner', async () => {
    const { abort, result } = start('learner')
    shape = { voters: ['A.1', 'B.1'], learners: ['X.1'] }
    await clock.advance(600_000)
    expect(asked).toEqual(['A'])
    abort.abort(new Error('closing'))
    await result
  })

  it('keeps trying: it asks all peers, follows the name of the leader, and slows down', async () => {
    answer = async peer => {
      if (peer === 'C') return { leader: 'C' }
      throw peer === 'A' ? new UnavailableError('out of reach') : new NotLeaderError('not me', clock.now() > 300_000 ? 'C' : undefined)
    }
    const { abort, result } = start()
    await clock.advance(300_000)
    expect(new Set(asked)).toEqual(new Set(['A', 'B']))
    expect(asked.length).toBeGreaterThan(60)
    expect(asked.length).toBeLessThan(120)
    await clock.advance(20_000)
    expect(asked.at(-1)).toBe('C')
    expect(told[0]).toBe('not a member yet (B: not me): retrying')
    expect(signed).toBe(asked.length) // each request has a new signature
    abort.abort(new Error('closing'))
    await result
  })

  it('notices its removal, even if it was added and removed during its join request', async () => {
    let answered = (): void => {}
    answer = async () => await new Promise(resolve => { answered = () => { resolve({}) } })
    const { joiner, result } = start()
    await quiet()
    shape = { voters: ['A.1', 'B.1'], learners: ['X.1'] }
    joiner.changed()
    shape = { voters: ['A.1', 'B.1'] }
    joiner.changed()
    answered()
    expect(await result).toBe('removed')
    expect(asked).toEqual(['A'])
  })

  it('does not ask to join again if it was added and removed during its request for the members', async () => {
    const report: MembersReport = { clusterId: CLUSTER, configurationIndex: 9, pending: false, term: 2, leader: 'A', members: [{ peer: 'A', incarnation: '1' }] }
    members = async () => {
      // The entries of the leader arrive before its response. They add this node, and the response no longer contains it.
      await Promise.resolve() // The first request is sent before `joiner` is assigned.
      if (shape !== NOBODY) return report
      shape = { voters: ['A.1'], learners: ['X.1'], leader: 'A.1', role: 'follower', configurationIndex: 8 }
      joiner.changed()
      return report
    }
    const { joiner, result } = start('learner')
    await clock.advance(10_000)
    expect(asked).toEqual([])
    expect(await result).toBe('removed')
  })

  it('reports a removal by an operator, keeps asking every few seconds, and asks at once when a person rejoins it', async () => {
    answer = async () => { throw new RemovedError('removed by an operator') }
    const { joiner, abort, result } = start()
    await clock.advance(60_000)
    expect(bars).toEqual([true])
    expect(asked.length).toBeGreaterThan(10)
    expect(asked.length).toBeLessThan(30)
    expect(byHand).toBe(false)
    answer = async () => ({})
    wish.isWanted = true
    joiner.changed()
    await quiet()
    expect([byHand, wish.isWanted]).toEqual([true, false])
    expect(bars).toEqual([true, false])
    abort.abort(new Error('closing'))
    await result
  })

  it.each(['A.1', 'X.1'])('keeps the wish of a member until the leader %s has confirmed the membership', async leader => {
    shape = { voters: ['A.1', 'B.1', 'X.1'], leader }
    members = readIndex = async () => { throw new UnavailableError('out of reach') }
    wish.isWanted = true
    start()
    await clock.advance(60_000)
    expect([wish.isWanted, settled]).toEqual([true, 0])
    readIndex = async () => 1
    members = async () => ({ clusterId: CLUSTER, members: [{ peer: 'X', incarnation: '1' }], leader: 'A', configurationIndex: 0, pending: false, term: 2 })
    await clock.advance(60_000)
    expect([wish.isWanted, settled]).toEqual([false, 1])
  })

  it('keeps the wish if it learns of its removal while it asks the leader', async () => {
    shape = { voters: ['A.1', 'B.1', 'X.1'], leader: 'A.1' }
    members = async () => {
      shape = { voters: ['A.1', 'B.1'], leader: 'A.1' }
      const { committedConfigurationIndex: configurationIndex } = statusOf(shape)
      return { clusterId: CLUSTER, members: [{ peer: 'A', incarnation: '1' }], leader: 'A', configurationIndex, pending: false, term: 2 }
    }
    wish.isWanted = true
    const { result } = start()
    await clock.advance(10_000)
    expect([await result, wish.isWanted]).toEqual(['removed', true])
  })

  it('finds its removal in its own log', async () => {
    shape = { voters: ['A.1', 'B.1', 'X.1'] }
    const { joiner, result } = start()
    await quiet()
    shape = { voters: ['A.1', 'B.1'], pending: true }
    joiner.changed()
    await quiet()
    expect(told).toEqual([])
    shape = { voters: ['A.1', 'B.1'] }
    joiner.changed()
    expect(await result).toBe('removed')
    expect(clock.pending).toBe(0)
  })

  it('does not ask to join again before its removal is committed', async () => {
    shape = { voters: ['A.1', 'B.1'], learners: ['X.1'], leader: 'A.1' }
    const { joiner, abort, result } = start('learner')
    await quiet()
    shape = { voters: ['A.1', 'B.1'], leader: 'A.1', pending: true }
    joiner.changed()
    await clock.advance(5_000)
    expect(asked).toEqual([])
    // The removal was rolled back because its leader changed.
    shape = { voters: ['A.1', 'B.1'], learners: ['X.1'], leader: 'B.1' }
    await clock.advance(5_000)
    expect(asked).toEqual([])
    abort.abort(new Error('still a member'))
    expect(await result).toBe('still a member')
  })

  it('accepts the word of the leader that the removal in its own log is committed', async () => {
    shape = { voters: ['A.1', 'B.1', 'X.1'], leader: 'A.1', configurationIndex: 4 }
    members = async () => ({ clusterId: CLUSTER, configurationIndex: 9, pending: false, term: 2, leader: 'B', members: [{ peer: 'A', incarnation: '1' }, { peer: 'B', incarnation: '1' }] })
    const { joiner, result } = start()
    await quiet()
    shape = { voters: ['A.1', 'B.1'], leader: undefined, role: 'follower', pending: true, configurationIndex: 9 }
    joiner.changed()
    await clock.advance(10_000)
    expect(await result).toBe('removed')
  })

  describe('without a leader', () => {
    const removed: MembersReport = { clusterId: CLUSTER, configurationIndex: 9, pending: false, term: 2, leader: 'A', members: [{ peer: 'A', incarnation: '1' }, { peer: 'B', incarnation: '1' }] }

    beforeEach(() => { shape = { voters: ['A.1', 'B.1', 'X.1'], leader: undefined, role: 'follower', configurationIndex: 4 } })

    describe('after the other members were replaced', () => {
      const moved: MembersReport = { ...removed, leader: 'D', members: ['D', 'E', 'X'].map(peer => ({ peer, incarnation: '1' })) }
      const onlyD = (report: MembersReport) => async (peer: string): Promise<MembersReport> => {
        if (peer !== 'D') throw new UnavailableError('out of reach')
        return report
      }
      const follow = (joiner: Joiner): void => {
        shape = { ...shape, leader: 'D.1' }
        joiner.changed()
      }

      beforeEach(() => {
        peers = ['A', 'B', 'D']
        members = onlyD(moved)
      })

      it('checks an unknown host at once, but no known one, and none while it has a leader', () => {
        const { joiner, abort } = start()
        joiner.noteHosts(['A', 'D'])
        follow(joiner)
        joiner.noteHosts(['E'])
        expect(met).toEqual(['D'])
        abort.abort()
      })

      it('calls a leader that it can believe, and needs no person', async () => {
        const { joiner, abort } = start()
        confirms = async () => {
          follow(joiner)
          return true
        }
        await clock.advance(4_000)
        expect([shape.leader, stranded]).toEqual(['D.1', undefined])
        abort.abort()
      })

      it('calls again if the first call was lost, and then says that it does not follow', async () => {
        const calls = vi.fn(async () => true)
        confirms = calls
        const { abort } = start()
        await clock.advance(4_000)
        expect([calls.mock.calls.length, stranded]).toEqual([1, undefined])
        await clock.advance(4_000)
        expect(calls).toHaveBeenCalledTimes(2)
        expect(stranded).toMatch(/^The leader, node D, responds to requests, but this member does not follow it/)
        abort.abort()
      })

      it('names a leader that it cannot believe, until that is out of reach', async () => {
        const { abort } = start()
        await clock.advance(4_000)
        expect(stranded).toMatch(/reaches node D, which says that it leads.*"raftmesh leave --force"/)
        members = async () => { throw new UnavailableError('out of reach') }
        await clock.advance(15_000)
        expect(stranded).toBeUndefined()
        abort.abort()
      })

      it('does not advise to give up its vote while the new members have no leader', async () => {
        members = onlyD({ ...moved, leader: undefined })
        const { abort } = start()
        await clock.advance(4_000)
        expect(stranded).toMatch(/reaches node D, which says that it is a new member.*keep the data of this node/)
        expect(stranded).not.toContain('leave')
        abort.abort()
      })

      it.each<[string, Partial<MembersReport>]>([
        ['with an older configuration', { configurationIndex: 3 }],
        ['of another group', { clusterId: new Uint8Array(32).fill(2) }]
      ])('ignores a leader %s', async (_which, wrong) => {
        members = onlyD({ ...moved, ...wrong })
        const { abort } = start()
        await clock.advance(20_000)
        expect(stranded).toBeUndefined()
        abort.abort()
      })
    })

    it('believes the leader about its removal after a while', async () => {
      members = async () => removed
      const { result } = start()
      await clock.advance(2_000)
      expect(told).toEqual([])
      await clock.advance(2_000)
      expect(await result).toBe('removed')
    })

    it.each<[string, Partial<MembersReport>]>([
      ['that does not lead', { leader: undefined }],
      ['without a later configuration', { configurationIndex: 4 }],
      ['of another group', { clusterId: new Uint8Array(32).fill(2) }],
      ['that lists it as a member', { members: [{ peer: 'X', incarnation: '1' }] }],
      ['with an uncommitted configuration', { pending: true }],
      ['that names no members', { members: [] }],
      ['from an older term than its own log', { term: 1 }]
    ])('does not believe a peer %s', async (_who, wrong) => {
      peers = ['A']
      members = async () => ({ ...removed, ...wrong })
      const { abort, result } = start()
      await clock.advance(60_000)
      abort.abort(new Error('still a member'))
      expect(await result).toBe('still a member')
    })

    it('asks rarely, however often an election fails meanwhile', async () => {
      shape = { voters: ['A.1', 'X.1'], leader: undefined, role: 'follower' }
      const inquiries: number[] = []
      members = async () => {
        inquiries.push(clock.now())
        throw new UnavailableError('overloaded')
      }
      peers = ['A']
      const { joiner, abort, result } = start()
      for (let i = 0; i < 300; i++) {
        await clock.advance(200)
        joiner.changed()
      }
      expect(inquiries.length).toBeGreaterThan(4)
      expect(inquiries.length).toBeLessThan(24)
      abort.abort()
      await result
    })

    it('finds its own group if the leader of another group with the same name responds first', async () => {
      peers = ['other', 'A']
      let away = true
      const foreign: MembersReport = { clusterId: new Uint8Array(32).fill(2), configurationIndex: 1, pending: false, term: 5, leader: 'other', members: [{ peer: 'other', incarnation: '1' }] }
      members = async peer => {
        if (peer === 'other') return foreign
        if (away) throw new Error('out of reach')
        return removed
      }
      const { result } = start()
      await clock.advance(20_000)
      away = false
      await clock.advance(20_000)
      expect(await result).toBe('removed')
    })

    it('does not believe one of two other voters, even if that one leads and the other is unreachable', async () => {
      members = async peer => {
        if (peer !== 'A') throw new UnavailableError('out of reach')
        return removed
      }
      const { abort, result } = start()
      await clock.advance(20_000)
      expect(stranded).toBeUndefined()
      // The other voter seems to be permanently gone. In an open namespace, an operator has to decide.
      await clock.advance(60_000)
      expect(stranded).toMatch(/raftmesh leave --force/)
      abort.abort(new Error('still a member'))
      expect(await result).toBe('still a member')
    })

    it('believes the same number of other peers with the key, if most of the voters are gone', async () => {
      peers = ['D', 'E', 'F']
      trusted = () => true
      const report = { ...removed, leader: 'D', members: [{ peer: 'D', incarnation: '1' }, { peer: 'E', incarnation: '1' }, { peer: 'F', incarnation: '1' }] }
      members = async peer => {
        if (!peers.includes(peer)) throw new UnavailableError('out of reach')
        return report
      }
      const { result } = start()
      await clock.advance(25_000)
      expect(told).toEqual([])
      await clock.advance(30_000)
      expect(await result).toBe('removed')
    })

    it('believes its removal even if its own log has a later configuration that was never committed', async () => {
      shape = { voters: ['B.1', 'X.1'], leader: undefined, role: 'follower', pending: true, configurationIndex: 12, committedConfigurationIndex: 4 }
      members = async () => removed
      const { result } = start()
      await clock.advance(4_000)
      expect(await result).toBe('removed')
    })
  })

  describe('with a known leader', () => {
    const removed: MembersReport = { clusterId: CLUSTER, configurationIndex: 9, pending: false, term: 2, leader: 'A', members: [{ peer: 'A', incarnation: '1' }, { peer: 'B', incarnation: '1' }] }
    let reports: string[]

    beforeEach(() => {
      reports = []
      members = async peer => {
        reports.push(peer)
        return { ...removed, leader: 'A' }
      }
    })

    it('asks the leader when it is to check, and so notices a removal that it was not informed about', async () => {
      shape = { voters: ['A.1', 'B.1', 'X.1'], leader: 'A.1', role: 'follower', configurationIndex: 9 }
      const { joiner, result } = start()
      await clock.advance(48 * 60 * 60_000)
      expect([reports, settled]).toEqual([[], 1])
      joiner.verify()
      await quiet()
      expect([reports, settled]).toEqual([['A'], 2])
      shape = { ...shape, configurationIndex: 4 }
      joiner.verify()
      expect(await result).toBe('removed')
    })

    it('does not ask to join again if it is made anew after its removal', async () => {
      shape = { voters: ['A.1', 'B.1'], leader: 'A.1', role: 'follower', configurationIndex: 9 }
      const { result } = start('voter', true)
      expect(await result).toBe('removed')
      expect(asked).toEqual([])
    })

    it('asks the leader at once on suspicion, and does not ask to join again after its removal', async () => {
      shape = { voters: ['A.1', 'B.1'], learners: ['X.1'], leader: 'A.1', role: 'follower', configurationIndex: 4 }
      const { joiner, result } = start()
      await quiet()
      const before = asked.length
      reports.length = 0
      joiner.suspect()
      expect(await result).toBe('removed')
      expect(reports).toEqual(['A', 'B'])
      expect(asked).toHaveLength(before)
    })

    it('asks the leader on suspicion also if its log contains its removal, because it may never hear of the commit', async () => {
      shape = { voters: ['A.1', 'B.1'], learners: ['X.1'], leader: 'A.1', role: 'follower', configurationIndex: 4 }
      const { joiner, result } = start('learner')
      await quiet()
      // In a quiet group, the known leader does not change.
      shape = { voters: ['A.1', 'B.1'], leader: 'A.1', role: 'follower', pending: true, configurationIndex: 9 }
      joiner.changed()
      await clock.advance(5_000)
      expect(reports).toEqual([])
      joiner.suspect()
      expect(await result).toBe('removed')
      expect(reports).toEqual(['A', 'B'])
      expect(asked).toEqual([])
    })

    it('keeps asking on suspicion until a leader responds', async () => {
      shape = { voters: ['A.1', 'B.1'], learners: ['X.1'], leader: 'A.1', role: 'follower', configurationIndex: 4 }
      const answer = members
      members = async peer => {
        reports.push(peer)
        throw new Error('its connection was closing')
      }
      const { joiner, result } = start()
      await quiet()
      joiner.suspect()
      await clock.advance(5_000)
      expect(reports.length).toBeGreaterThan(1)
      members = answer
      await clock.advance(10_000)
      expect(await result).toBe('removed')
    })

    it('keeps asking on suspicion while a membership change is in progress', async () => {
      shape = { voters: ['A.1', 'B.1'], learners: ['X.1'], leader: 'A.1', role: 'follower', configurationIndex: 4 }
      let pending = true
      members = async () => ({ ...removed, pending })
      const { joiner, result } = start()
      await quiet()
      joiner.suspect()
      await clock.advance(5_000)
      pending = false
      await clock.advance(10_000)
      expect(await result).toBe('removed')
    })

    it('stops asking if the leader lists it as a member', async () => {
      shape = { voters: ['A.1', 'B.1'], learners: ['X.1'], leader: 'A.1', role: 'follower', configurationIndex: 4 }
      members = async peer => {
        reports.push(peer)
        return { ...removed, members: [...removed.members, { peer: 'X', incarnation: '1' }] }
      }
      const { joiner, abort, result } = start('learner')
      await quiet()
      joiner.suspect()
      await clock.advance(30_000)
      expect(reports).toEqual(['A'])
      abort.abort(new Error('still a member'))
      expect(await result).toBe('still a member')
    })
  })
})

describe('a Joiner without a leader', () => {
  beforeEach(() => {
    shape = { voters: ['A.1', 'B.1', 'X.1'], leader: undefined, role: 'follower' }
    members = async peer => {
      asked.push(peer)
      throw new UnavailableError('not reachable')
    }
  })

  it('asks many peers at once without a warning from Node', async () => {
    using warn = vi.spyOn(process, 'emitWarning')
    peers = Array.from({ length: 16 }, (_, i) => `P${i}`)
    const { joiner } = start()
    await clock.advance(60_000)
    await joiner.stop()
    expect(asked).toContain('P15')
    expect(warn).not.toHaveBeenCalled()
  })

  it('asks nobody for its leader while this node is still opening its namespaces', async () => {
    openings.hasBacklog = true
    const { joiner } = start()
    joiner.noteHosts(['fresh'])
    await clock.advance(60_000)
    expect([asked, met]).toEqual([[], []])
    openings.hasBacklog = false
    await clock.advance(5_000)
    await joiner.stop()
    expect(asked).not.toEqual([])
  })

  it.each([['asks', undefined], ['does not ask if it has found a leader', 'A.1']])('waits for the inquiries of other groups, and then %s', async (_, leader) => {
    const other = Promise.withResolvers<void>()
    const running = inquiries.run(async () => { await other.promise })
    const { joiner } = start()
    await clock.advance(60_000)
    expect(asked).toEqual([])
    shape = { ...shape, leader }
    other.resolve()
    await running
    await quiet()
    await clock.advance(5_000)
    await joiner.stop()
    expect(asked.length > 0).toBe(leader === undefined)
  })
})
