import { peerIdFromString } from '@libp2p/peer-id'
import { beforeEach, describe, expect, it } from 'vitest'
import { ForeignClusterError, NotAuthorizedError } from '../../../src/errors.js'
import { Deadlines } from '../../../src/base/async/signals.js'
import { LeaderRoute } from '../../../src/requests/member/leader-route.js'
import { RequestLostError } from '../../../src/wire/index.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { MemberState } from '../../../src/member/context/member-state.js'
import type { RequestBody } from '../../../src/wire/index.js'
import type { Logger, PeerId } from '@libp2p/interface'

const [self, leader, other] = [
  '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq', '12D3KooWRndVhVZPCiQwHBBBdg769GyrPUW13zxwqQyf9r3ANaba',
  '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'
].map(id => peerIdFromString(id))
const ELECTION_MS = 1_000
const CLUSTER = Uint8Array.of(1)

/** In these tests, Raft hears from the leader at first. */
describe('a leader that sends heartbeats but is unreachable for requests', () => {
  const lost = new RequestLostError('no stream', false)
  let clock: ManualClock
  let route: LeaderRoute
  let takesIds: boolean
  let isSilent: boolean
  let cutOffAtLoss: boolean[]
  /** The peers that respond to requests, with their cluster ids. */
  let answering: Map<PeerId, Uint8Array>
  let member: { leader: PeerId | undefined } & Record<string, unknown>

  beforeEach(() => {
    clock = new ManualClock()
    takesIds = isSilent = false
    cutOffAtLoss = []
    answering = new Map([[other, CLUSTER]])
    member = {
      namespace: '/raft/t',
      groupId: CLUSTER,
      leader,
      group: { status: () => ({ configuration: { voters: [self, leader, other].map(peer => `${peer.toString()}.1`), outgoing: [], learners: [], learnersNext: [] } }) },
      signal: new AbortController().signal,
      wake: () => {}
    }
    route = new LeaderRoute({
      member: member as unknown as MemberState,
      options: { timings: { heartbeatMs: ELECTION_MS / 10, electionMs: ELECTION_MS, leaseMs: ELECTION_MS } },
      node: {
        self,
        clock,
        deadlines: new Deadlines(clock),
        random: () => 0,
        port: {
          watch: { isSilent: () => isSilent, probeSoon: () => {}, during: async (_, response) => await response },
          request: async (peer: PeerId, body: RequestBody) => {
            const clusterId = [...answering].find(([id]) => id.equals(peer))?.[1]
            if (clusterId === undefined) throw lost
            if (clusterId !== body.clusterId) throw new ForeignClusterError('another group')
            return { id: 1, memberList: { members: [], clusterId: CLUSTER, leader: leader.toString(), configurationIndex: 1, term: 1, provisional: false, pending: false } }
          }
        }
      },
      log: (() => {}) as unknown as Logger,
      takesIds: () => takesIds,
      onLost: () => { cutOffAtLoss.push(route.isCutOff) }
    })
    route.follows(leader)
  })

  const failFor = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      route.refused(leader, lost)
      await clock.advance(100)
    }
  }

  it.each([
    ['is silent', true, true, true], ['is not silent', false, true, false], ['is silent, and no other member responds', true, false, false]
  ])('is avoided by reads only if that helps: it %s', async (_, silent, hasOther, isAvoided) => {
    isSilent = silent
    if (!hasOther) answering.clear()
    await failFor(ELECTION_MS)
    expect(route.peer).toEqual(leader)
    await settle()
    expect(route.peer).toEqual(hasOther ? other : leader)
    expect(route.avoidsSilentLeader).toBe(isAvoided)
  })

  it('gets requests until an election timeout has passed, and then another member forwards them', async () => {
    await failFor(ELECTION_MS - 100)
    expect(route.peer).toBe(leader)
    expect(route.servedThrough).toBeUndefined()
    await failFor(100)
    expect(route.peer).toBe(leader)
    await settle()
    expect(route.peer?.equals(other)).toBe(true)
    expect(route.isCutOff).toBe(false)
  })

  it('counts as lost sooner if writes have ids', async () => {
    takesIds = true
    await failFor(ELECTION_MS / 2)
    expect(cutOffAtLoss).toEqual([])
    await failFor(ELECTION_MS / 4)
    expect(cutOffAtLoss).toEqual([false])
  })

  it('wakes the waits again when Raft loses it too', async () => {
    await failFor(ELECTION_MS)
    route.follows(member.leader = undefined)
    expect(cutOffAtLoss).toEqual([false, true])
  })

  it.each([false, true])('ends a read as soon as the member is cut off, unless it returns before (%s)', async returns => {
    let hasEnded = false
    route.whileHeard(new Promise<number>(() => {}), { ms: 10_000, late: () => lost }).catch(() => { hasEnded = true })
    await clock.advance(200)
    route.follows(member.leader = undefined)
    await clock.advance(ELECTION_MS - 50)
    if (returns) route.follows(member.leader = leader)
    await clock.advance(200)
    expect(hasEnded).toBe(!returns)
  })

  it('is used again when it responds', async () => {
    await failFor(ELECTION_MS)
    void route.peer
    await settle()
    answering.set(leader, CLUSTER)
    expect(route.peer?.equals(other)).toBe(true)
    await clock.advance(10_000)
    void route.peer
    await settle()
    expect(route.peer).toBe(leader)
    expect(route.servedThrough).toBeUndefined()
  })

  it('is still used after refused requests, or after single failures', async () => {
    for (let i = 0; i < 20; i++) {
      route.refused(leader, i % 2 === 0 ? lost : new NotAuthorizedError('no'))
      if (i % 2 === 0) route.reached()
      await clock.advance(ELECTION_MS / 4)
    }
    void route.peer
    await settle()
    expect(route.servedThrough).toBeUndefined()
  })

  it('is not treated as reachable because of a late response after Raft has lost it', async () => {
    member.leader = undefined
    route.follows(undefined)
    route.reached()
    await clock.advance(ELECTION_MS)
    route.reached()
    expect(route.isCutOff).toBe(true)
  })

  it('is not replaced by a member of another group with the same name', async () => {
    answering.set(other, Uint8Array.of(2))
    await failFor(ELECTION_MS)
    void route.peer
    await settle()
    expect(route.peer).toBe(leader)
  })

  it('is replaced only by members that have responded since their last failure', async () => {
    await failFor(ELECTION_MS)
    void route.peer
    await settle()
    route.refused(other, lost)
    expect(route.servedThrough).toBeUndefined()
  })
})
