import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { UNLIMITED_SHARE } from '../../src/scheduling/scheduler.js'
import { UnavailableError } from '../../src/errors.js'
import { resolveJoinOptions } from '../../src/api/options.js'
import { LocalKv } from '../../src/kv/local/local-kv.js'
import { MemberQueries } from '../../src/kv/local/member-queries.js'
import { Cluster } from '../../src/member/cluster.js'
import { CutOffError } from '../../src/base/request-errors.js'
import { Consistency } from '../../src/wire/index.js'
import { systemClock } from '../../src/base/async/clock.js'
import { ManualClock } from './support/manual-clock.js'
import type { GroupHandle } from '../../src/engine/index.js'
import type { LocalKvInit } from '../../src/kv/local/local-kv.js'
import type { MemberQueriesInit } from '../../src/kv/local/member-queries.js'
import type { LeaderCall } from '../../src/requests/protocol/leader-call.js'
import type { ClusterHost } from '../../src/member/cluster-host.js'
import type { KvState } from '../../src/machine/types.js'

const LIMITS = { timeoutMs: 1_000 }
const key = Uint8Array.of(1)

/** A member whose group has just opened with these learners. `needsLeader` makes a stale read, and returns whether it needed the leader. */
function opened (learners: string[], clock = new ManualClock()): {
  kv: LocalKv,
  configure: (index: number, learners: string[]) => void,
  apply: (index: number) => void,
  needsLeader: () => Promise<boolean>
} {
  const status = { configuration: { voters: ['other.1'], outgoing: [], learners, learnersNext: [] }, configurationIndex: 1 }
  const events = new EventTarget()
  const group = Object.assign(events, { self: 'self.2', status: () => status }) as unknown as GroupHandle
  const state = { appliedIndex: 0, observe: () => () => {} }
  const member = { namespace: '/raft/t', group, upToDateAt: -Infinity, checkOpen: () => {}, whenGroup: async () => group }
  const readIndex = vi.fn(async () => 99)
  const kv = new LocalKv({ member, clock, options: resolveJoinOptions(), readIndex } as unknown as LocalKvInit)
  kv.open(group, state as unknown as KvState, { stored: undefined, store: () => {} })
  return {
    kv,
    configure: (index, learners) => {
      status.configuration.learners = learners
      status.configurationIndex = index
      events.dispatchEvent(new Event('configuration'))
    },
    apply: index => { state.appliedIndex = index },
    needsLeader: async () => {
      readIndex.mockClear()
      await kv.readable({ consistency: 'stale', maxAge: 0 }, LIMITS)
      return readIndex.mock.calls.length > 0
    }
  }
}

describe('the readers of a member', () => {
  it('count for a while after a read, and for as long as one waits for a change', async () => {
    const clock = new ManualClock()
    const { kv } = opened(['self.2'], clock)
    expect(kv.hasReaders).toBe(false)
    const { feed } = await kv.readable({ consistency: 'stale', maxAge: 0 }, LIMITS)
    await clock.advance(9_000)
    expect(kv.hasReaders).toBe(true)
    const wait = feed.wait({ from: key })
    await clock.advance(60_000)
    expect(kv.hasReaders).toBe(true)
    wait.end()
    expect(kv.hasReaders).toBe(false)
  })
})

describe('a stale read', () => {
  it('needs the leader until a new member has applied its own admission', async () => {
    const { configure, apply, needsLeader } = opened([])
    expect(await needsLeader()).toBe(true)
    // The log has the admission of an earlier incarnation, too.
    configure(5, ['self.1'])
    apply(10)
    expect(await needsLeader()).toBe(true)
    configure(20, ['self.2'])
    apply(19)
    expect(await needsLeader()).toBe(true)
    apply(20)
    expect(await needsLeader()).toBe(false)
    configure(30, ['self.2', 'third.1'])
    expect(await needsLeader()).toBe(false)
  })

  it('needs no leader on a node that was a member when its group opened', async () => {
    expect(await opened(['self.2']).needsLeader()).toBe(false)
  })

  it('becomes linearizable when it moves to another member', async () => {
    const queries = new MemberQueries({
      access: {},
      share: UNLIMITED_SHARE,
      node: { clock: new ManualClock() },
      kv: { readable: async () => { throw new CutOffError('no leader') } },
      callLeader: async ({ action }: LeaderCall<unknown>) => action
    } as unknown as MemberQueriesInit)
    expect(await queries.ask({ type: 'row', key, consistency: 'stale', maxAge: 0 }, LIMITS)).toMatchObject({ get: { consistency: Consistency.LINEARIZABLE } })
  })

  it('becomes linearizable when a node outside the group sends it to the members', async () => {
    const ask = vi.fn(async () => ({ rows: [], more: false }))
    const host = { member: { isGuest: true, state: 'removed' }, kv: { checkBuiltIn: () => {} }, guest: { ask }, node: { clock: new ManualClock() }, writes: {}, options: {} }
    await new Cluster(host as unknown as ClusterHost).scan({ consistency: 'stale' })
    expect(ask).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ consistency: 'linearizable' }), expect.anything())
  })
})

describe('a membership that ends', () => {
  it('fails a barrier that was confirmed in the same turn', async () => {
    const member = { group: {} as object | undefined, checkOpen: () => {} }
    const barrier = async (): Promise<number> => {
      member.group = undefined
      return 7
    }
    const cluster = new Cluster({ member, node: { clock: systemClock }, options: resolveJoinOptions(), reads: { barrier }, writes: {} } as unknown as ClusterHost)
    await expect(cluster.barrier()).rejects.toThrow(UnavailableError)
  })

  it('fails the page of a watch that was being read, because changes may be missing from it', async () => {
    const member = { group: {} as object | undefined, leader: 'other' }
    const page = async (): Promise<object> => {
      member.group = undefined
      return { changes: [], next: { revision: 9, skip: 0 } }
    }
    const feed = { wait: () => ({ end: () => {} }), page }
    const queries = new MemberQueries({
      access: {},
      share: UNLIMITED_SHARE,
      member, node: { clock: new ManualClock() }, kv: { readable: async () => ({ feed }) }, checkRoute: () => {}
    } as unknown as MemberQueriesInit)
    const query = { type: 'changes', span: { from: key }, position: { revision: 1, skip: 0 }, waitMs: 0, maxBytes: 0 } as const
    await expect(queries.ask(query, LIMITS)).rejects.toThrow(UnavailableError)
  })
})

describe('a member whose namespace has used its time', () => {
  function busy (rows = async (): Promise<unknown> => ({ rows: [] }), age = (): number => 0): { queries: MemberQueries, steps: Array<() => void>, member: { group?: object } } {
    const steps: Array<() => void> = []
    const member = { namespace: '/raft/t', group: {} }
    const state = { revision: 1, absorbedRevision: 0, rowNow: () => undefined, leaseOwner: () => undefined, rows }
    const queries = new MemberQueries({
      member,
      share: { isOver: true, run: (step: () => void) => steps.push(step), turn: () => new Promise<void>(resolve => steps.push(resolve)) },
      node: { clock: new ManualClock() },
      kv: { state, readable: async () => ({ kv: state, age }), atLeader: { leases: { keepAlive: async () => [{ ttl: 500 }] } } },
      access: { holdsAll: () => true, isReserved: () => false },
      workers: { serves: () => {}, kept: () => {} },
      callLeader: async ({ here }: LeaderCall<unknown>) => await here(member.group as GroupHandle, 1_000)
    } as unknown as MemberQueriesInit)
    return { queries, steps, member }
  }
  const fresh = { consistency: 'stale', maxAge: 0 } as const

  it('renews leases without a turn, while reads wait for theirs', async () => {
    const { queries, steps } = busy()
    const reading = queries.ask({ type: 'row', key, ...fresh }, LIMITS)
    expect(await queries.ask({ type: 'keepAlive', leases: [1] }, LIMITS, { by: 'peer', check: () => {} })).toEqual([{ id: 1, ttl: 500 }])
    expect(steps).toHaveLength(1)
    steps[0]()
    expect(await reading).toMatchObject({ revision: 1 })
  })

  it.each([
    { type: 'rows', span: { from: key }, limit: 10, keysOnly: false, reverse: false },
    { type: 'rowsOf', keys: Array.from({ length: 100 }, () => key) }
  ] as const)('gives $type the age from before its first row, because later writes may be missing', async query => {
    let age = 60_000
    const { queries, steps } = busy(undefined, () => age)
    const reading = queries.ask({ ...query, ...fresh }, LIMITS)
    await setImmediate()
    age = 0
    for (const step of steps) {
      step()
      await setImmediate()
    }
    expect(await reading).toMatchObject({ age: 60_000 })
  })

  it('refuses a read if the group has closed during its wait', async () => {
    const { queries, steps, member } = busy()
    const reading = queries.ask({ type: 'row', key, ...fresh }, LIMITS)
    await setImmediate()
    member.group = undefined
    steps[0]()
    await expect(reading).rejects.toThrow(UnavailableError)
  })

  it('reads only a few long pages at a time, and short ones beside them', async () => {
    const rows = vi.fn(() => new Promise(() => {}))
    const { queries, steps } = busy(rows)
    for (const limit of [...new Array<number>(16).fill(10_000), 10]) {
      void queries.ask({ type: 'rows', span: { from: key }, limit, keysOnly: false, reverse: false, ...fresh }, LIMITS)
    }
    await setImmediate()
    for (const step of steps) step()
    await setImmediate()
    expect(rows).toHaveBeenCalledTimes(5)
  })
})
