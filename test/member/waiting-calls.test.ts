import { peerIdFromString } from '@libp2p/peer-id'
import { describe, expect, it, vi } from 'vitest'
import { resolveJoinOptions } from '../../src/api/options.js'
import { Deadlines } from '../../src/base/async/signals.js'
import { silentLog } from '../../src/base/log.js'
import { Cluster } from '../../src/member/cluster.js'
import { MemberState } from '../../src/member/context/member-state.js'
import { LeaderRoute } from '../../src/requests/member/leader-route.js'
import { MemberReads } from '../../src/requests/member/member-reads.js'
import { MemberWrites } from '../../src/requests/member/member-writes.js'
import { FIRST_LEADER_MS } from '../../src/requests/member/first-leader-wait.js'
import { PeerWatch } from '../../src/mesh/peer-watch.js'
import { FormingNotice } from '../../src/mesh/peers/forming-notice.js'
import { CutOffError } from '../../src/base/request-errors.js'
import { ManualClock } from '../node/support/manual-clock.js'
import { PendingWrite } from '../../src/requests/protocol/pending-write.js'
import type { JoinOptions } from '../../src/api/api.js'
import type { GroupHandle } from '../../src/engine/index.js'
import type { ClusterHost } from '../../src/member/cluster-host.js'

const SELF = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const LEADER = '12D3KooWRndVhVZPCiQwHBBBdg769GyrPUW13zxwqQyf9r3ANaba'
const NEXT_LEADER = '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'
const LIMITS = { timeoutMs: 10_000 }
const never = async (): Promise<never> => await new Promise(() => {})

/** A follower without a leader. Its peers and its group never respond. */
class Follower {
  readonly clock = new ManualClock()
  readonly warnings: string[] = []
  readonly asked: string[] = []
  readonly status = { applied: 0, configuration: { voters: [], outgoing: [], learners: [], learnersNext: [] } }
  readonly group = { confirmedReadIndex: 0, status: () => this.status, readIndex: never }
  readonly member: MemberState
  readonly route: LeaderRoute
  readonly reads: MemberReads
  readonly writes: MemberWrites
  readonly parts: object

  constructor (joinOptions?: JoinOptions) {
    const { clock } = this
    const deadlines = new Deadlines(clock)
    const request = async (peer: object): Promise<never> => {
      this.asked.push(String(peer))
      return await never()
    }
    const port = { request, watch: new PeerWatch({ clock, received: () => clock.now(), probe: () => {} }) }
    const formingNotice = new FormingNotice(deadlines, message => this.warnings.push(message))
    const node = { self: peerIdFromString(SELF), clock, deadlines, random: () => 0, newId: () => '0'.repeat(16), formingNotice, port }
    const options = resolveJoinOptions(joinOptions)
    const member = this.member = new MemberState({
      namespace: '/raft/t', options, node, notFormed: () => '', whyUnserved: () => 'b and c are missing', onGroupId: () => {}, onState: () => {},
      keyTrouble: () => undefined, joinRefusal: () => undefined
    })
    member.group = this.group as unknown as GroupHandle
    member.setState('follower')
    const route = this.route = new LeaderRoute({ member, node, options, log: silentLog, takesIds: () => true, onLost: () => { member.wake() } })
    this.parts = { member, route, node, options, log: silentLog, kv: { checkBuiltIn: () => {} } }
    const calls = { ...this.parts, guest: () => ({ send: never }), openGroup: () => ({}) } as never
    this.reads = new MemberReads(calls)
    this.writes = new MemberWrites(calls)
    this.follow(undefined)
  }

  follow (leader: string | undefined): void {
    this.member.follow(leader, false)
    this.route.follows(this.member.leader)
    this.member.wake()
  }

  /** Returns the error of a call after `ms`, or `waits`. */
  async after (ms: number, call: Promise<unknown>): Promise<unknown> {
    let outcome: unknown = 'waits'
    call.then(() => { outcome = 'done' }, (error: unknown) => { outcome = error })
    await this.clock.advance(ms)
    return outcome
  }
}

describe.each([['restart', 'isRestarted'], ['founding', 'isJustFounded']] as const)('a call after a %s', (_event, mark) => {
  function restarted (options?: JoinOptions): { follower: Follower, cluster: Cluster, served: ReturnType<typeof vi.fn> } {
    const follower = new Follower(options)
    follower.member[mark] = true
    const served = vi.fn(never)
    const host = { ...follower.parts, writes: { propose: served }, reads: { barrier: served }, queries: { ask: served } }
    return { follower, cluster: new Cluster(host as unknown as ClusterHost), served }
  }

  it('waits for the first leader, says so once, and then has its whole timeout', async () => {
    const { follower, cluster, served } = restarted()
    await follower.after(60_000, Promise.all([cluster.set('k', 'v'), cluster.get('k'), cluster.barrier()]))
    expect(served).not.toHaveBeenCalled()
    expect(follower.warnings).toEqual([expect.stringMatching(/two minutes.*b and c are missing/)])
    follower.follow(LEADER)
    await follower.clock.advance(1)
    expect(served.mock.calls.map(call => (call.at(-1) as typeof LIMITS).timeoutMs)).toEqual([10_000, 10_000, 10_000])
    follower.follow(undefined)
    await follower.after(1, cluster.barrier())
    expect(served).toHaveBeenCalledTimes(4)
  })

  it('fails after two minutes, or when its signal aborts', async () => {
    const { follower, cluster } = restarted()
    const call = cluster.set('k', 'v')
    expect(await follower.after(FIRST_LEADER_MS - 100, call)).toBe('waits')
    expect(await follower.after(200, call)).toMatchObject({ name: 'NoLeaderError', outcome: 'refused' })
    const caller = new AbortController()
    const read = cluster.get('k', { signal: caller.signal })
    caller.abort('enough')
    expect(await follower.after(1, read)).toBe('enough')
  })

  it('has no limit in an optional namespace', async () => {
    const { follower, cluster, served } = restarted({ optional: true })
    expect(await follower.after(10 * FIRST_LEADER_MS, cluster.set('k', 'v'))).toBe('waits')
    expect(follower.warnings).toEqual([expect.stringMatching(/until the group is back.*b and c are missing/)])
    follower.follow(LEADER)
    await follower.clock.advance(1)
    expect(served).toHaveBeenCalledOnce()
  })

  it('ends with the finite wait of a lock, and says why', async () => {
    const { follower, cluster } = restarted()
    expect(String(await follower.after(10_100, cluster.lock('l', { wait: 1_000 })))).toMatch(/not acquired.*b and c are missing/)
  })

  it.each<[string, (cluster: Cluster) => Promise<unknown>, JoinOptions?]>([
    ['the program has set timeouts.request', async cluster => await cluster.set('k', 'v'), { timeouts: { request: 10_000 } }],
    ['it has its own timeout', async cluster => await cluster.get('k', { barrier: 500 })],
    ['it is a stale read', async cluster => await cluster.get('k', { consistency: 'stale' })],
    ['it must not be forwarded', async cluster => await cluster.set('k', 'v', { forward: false })],
    ['it pops with a finite wait', async cluster => await cluster.queue('q').pop({ wait: 500 })]
  ])('does not wait if %s', async (_when, call, options) => {
    const { follower, cluster, served } = restarted(options)
    await follower.after(1, call(cluster))
    expect(served).toHaveBeenCalledOnce()
  })
})

describe.each(['forms', 'resumes'])('writes that wait while their group %s', how => {
  function starting (): { follower: Follower, cluster: Cluster, start: () => void, sent: () => Promise<string> } {
    const follower = new Follower({ optional: true })
    if (how === 'forms') follower.member.setState('forming')
    else follower.member.isRestarted = true
    const writes: PendingWrite[] = []
    const propose = async (write: PendingWrite): Promise<never> => {
      writes.push(write)
      return await never()
    }
    const cluster = new Cluster({ ...follower.parts, writes: { propose } } as unknown as ClusterHost)
    const start = (): void => {
      follower.member.setState('follower')
      follower.follow(LEADER)
    }
    const sent = async (): Promise<string> => {
      await follower.clock.advance(1)
      return writes.flatMap(({ bytes }) => Buffer.from(bytes).toString('latin1').match(/(?<=key )\d/g)).join('')
    }
    return { follower, cluster, start, sent }
  }

  it('keep their order with and without a signal, and before a write right after the start', async () => {
    const { cluster, start, sent } = starting()
    const { signal } = new AbortController()
    for (const n of [1, 2, 3, 4]) void cluster.set(`key ${n}`, 'v', n % 2 === 1 ? { signal } : {})
    expect(await sent()).toBe('')
    start()
    void cluster.set('key 5', 'v')
    expect(await sent()).toBe('12345')
  })

  it('go on waiting without one that is aborted', async () => {
    const { follower, cluster, start, sent } = starting()
    const caller = new AbortController()
    void cluster.set('key 1', 'v', { signal: new AbortController().signal })
    const aborted = cluster.set('key 2', 'v', { signal: caller.signal })
    void cluster.set('key 3', 'v')
    caller.abort('enough')
    expect(await follower.after(1, aborted)).toBe('enough')
    expect(await sent()).toBe('')
    start()
    expect(await sent()).toBe('13')
  })
})

describe('a member that is catching up', () => {
  it('passes a read on at once while it joins', async () => {
    const follower = new Follower()
    follower.member.setState('joining')
    follower.follow(LEADER)
    expect(await follower.after(0, follower.reads.readIndex(false, LIMITS))).toBeInstanceOf(CutOffError)
  })

  it('passes reads on once one is overdue, until it has applied what that one waited for', async () => {
    const follower = new Follower()
    const { reads } = follower
    follower.follow(LEADER)
    follower.group.confirmedReadIndex = 900
    expect(await follower.after(1_600, reads.readIndex(false, LIMITS))).toBeInstanceOf(CutOffError)
    expect(await follower.after(0, reads.readIndex(false, LIMITS))).toBeInstanceOf(CutOffError)
    expect(reads.checkFollowing).toThrow(/catching up/)
    follower.status.applied = 900
    expect(reads.checkFollowing).not.toThrow()
  })

  it('keeps a read that no leader has confirmed', async () => {
    const follower = new Follower()
    follower.follow(LEADER)
    expect(await follower.after(5_000, follower.reads.readIndex(false, LIMITS))).toBe('waits')
  })

  it('keeps a barrier, whose error does not blame the majority', async () => {
    const follower = new Follower()
    follower.member.setState('joining')
    follower.follow(LEADER)
    const barrier = follower.reads.barrier(LIMITS)
    expect(await follower.after(9_000, barrier)).toBe('waits')
    expect(String(await follower.after(1_500, barrier))).toMatch(/still catching up with its leader/)
  })

  it('sends a read to the next leader if the last one does not respond', async () => {
    const follower = new Follower()
    follower.member.setState('joining')
    follower.follow(LEADER)
    await follower.after(100, follower.reads.latest(LIMITS))
    follower.follow(NEXT_LEADER)
    await follower.clock.advance(2_000)
    expect(follower.asked).toEqual([LEADER, NEXT_LEADER])
  })
})

it('a joiner that loses its leader refuses the write of a peer, and does not hold it', async () => {
  const follower = new Follower()
  follower.member.setState('joining')
  const write = follower.writes.propose(PendingWrite.of(Uint8Array.of(1)), true, { ...LIMITS, origin: NEXT_LEADER })
  expect(await follower.after(10, write)).toMatchObject({ name: 'NoLeaderError' })
})
