import { describe, expect, it, vi } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { decodeBundle, encodeBundle, encodeKvCommand, isBundle } from '../../../src/kv/index.js'
import { CALL_MS, IdleConsumers, MAX_CALL_MS } from '../../../src/kv/leader/idle-consumers.js'
import { MAX_HOLD_MS } from '../../../src/scheduling/round-pacer.js'
import { leaderQueue } from '../../node/support/leader-queue.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import { SimGroup } from '../../recipes/support/group.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { KvCommand } from '../../../src/kv/index.js'
import type { Proposed } from '../../../src/requests/protocol/proposed.js'

const value = Uint8Array.of(1)
const PUSH = { type: 'queue-push', queue: 'q', value } as const
const TAKE: KvCommand = { type: 'queue-take', queue: 'q', limit: 1, visibility: 30_000 }
const pushes = (count: number, delay = 0): Extract<KvCommand, { type: 'txn' }> =>
  ({ type: 'txn', compare: [], then: Array.from({ length: count }, () => ({ type: 'push', queue: 'q', value, priority: 0, delay })), else: [] })
const writeOf = (command: KvCommand): PendingWrite => PendingWrite.of(encodeKvCommand(command))

class Leader {
  readonly clock = new ManualClock()
  readonly group = new SimGroup(this.clock)
  readonly consumers = this.group.consumers
  /** The answers that the consumers have got, in their order. */
  readonly heard: string[] = []

  wait (name: string, limit = 1, signal?: AbortSignal): void {
    void this.consumers.wait({ queue: 'q', limit, after: this.group.kv.revision, waitMs: 5_000 }, signal)
      .then(outcome => this.heard.push(`${name} ${outcome}`))
  }

  async apply (command: KvCommand): Promise<void> {
    this.group.apply(encodeKvCommand(command))
    await this.clock.advance(0)
  }
}

function leaderWith (...names: string[]): Leader {
  const leader = new Leader()
  for (const name of names) leader.wait(name)
  return leader
}

describe('the leader', () => {
  const session: KvCommand = {
    type: 'session', lease: 1, sequence: 1, acknowledged: 1, secret: new Uint8Array(16), command: encodeKvCommand(pushes(2))
  }

  it.each([
    ['a bundle', encodeBundle([PUSH, { ...PUSH, queue: 'other' }, PUSH].map(encodeKvCommand)), 2],
    ['a transaction', encodeKvCommand(pushes(2)), 2],
    ['a session', encodeKvCommand(session), 2],
    ['a delayed push', encodeKvCommand(pushes(2, 500)), 0],
    ['a transaction with a condition', encodeKvCommand({ ...pushes(2), compare: [{ key: value, target: 'version', relation: '>', operand: 0 }] }), 0],
    ['a bundle with a take', encodeBundle([PUSH, TAKE].map(encodeKvCommand)), 0]
  ])('calls the first consumers for the ready items of %s before it is applied', async (_, bytes, count) => {
    const { consumers, clock, heard } = leaderWith('a', 'b', 'c')
    consumers.note(PendingWrite.of(bytes))
    await clock.advance(0)
    expect(heard).toEqual(['a take', 'b take'].slice(0, count))
  })

  it.each(['key', 'pendingId'])('calls one consumer for two pushes with the same %s, and nobody for a third', async option => {
    const tied = (count: number): KvCommand => ({ ...pushes(0), then: pushes(count).then.map(op => ({ ...op, [option]: value })) })
    const leader = leaderWith('a', 'b')
    await leader.apply(tied(2))
    expect(leader.heard).toEqual(['a take'])
    await leader.apply(tied(1))
    expect(leader.heard).toEqual(['a take'])
  })

  it('calls a consumer when the item before a blocked one is done', async () => {
    const leader = new Leader()
    await leader.apply({ ...pushes(0), then: pushes(2).then.map(op => ({ ...op, key: value })) })
    await leader.apply(TAKE)
    const lease = leader.group.kv.revision
    leader.wait('a')
    await leader.apply({ type: 'queue-ack', queue: 'q', lease, items: [] })
    expect(leader.heard).toEqual(['a take'])
  })

  it('calls nobody for a push whose id is known', async () => {
    const leader = new Leader()
    await leader.apply({ ...PUSH, id: value })
    await leader.apply(TAKE)
    leader.wait('a')
    await leader.apply({ ...PUSH, id: value })
    expect(leader.heard).toEqual([])
    leader.consumers.note(writeOf({ ...PUSH, id: Uint8Array.of(2) }))
    await leader.clock.advance(0)
    expect(leader.heard).toEqual(['a take'])
  })

  it('declines the consumers of a queue whose rows it cannot read', async () => {
    const leader = leaderWith('a', 'b')
    await leader.apply(PUSH)
    vi.spyOn(leader.group.kv, 'row').mockImplementation(() => { throw new Error('the store is damaged') })
    await leader.clock.advance(CALL_MS)
    expect(leader.heard).toEqual(['a take', 'b declined'])
    expect(leader.clock.pending).toBe(0)
  })

  it('calls the next consumer only when the take of the first is full', async () => {
    const leader = new Leader()
    leader.wait('a', 3)
    leader.wait('b')
    await leader.apply(pushes(2))
    await leader.apply(PUSH)
    expect(leader.heard).toEqual(['a take'])
    await leader.apply(PUSH)
    expect(leader.heard).toEqual(['a take', 'b take'])
  })

  it('calls nobody during a pause, and then as many as the concurrency allows', async () => {
    const leader = leaderWith('a', 'b', 'c')
    await leader.apply({ type: 'queue-limit', queue: 'q', paused: 1, concurrency: 2 })
    await leader.apply(pushes(5))
    expect(leader.heard).toEqual([])
    await leader.apply({ type: 'queue-limit', queue: 'q', paused: 0 })
    await leader.apply(TAKE)
    await leader.apply(TAKE)
    await leader.clock.advance(CALL_MS)
    expect(leader.heard).toEqual(['a take', 'b take'])
  })

  it('calls as many as the rate allows, and nobody between a take that it refuses and the end of the period', async () => {
    const leader = leaderWith(...'abcdefgh')
    await leader.apply({ type: 'queue-limit', queue: 'q', rate: 1, period: 1_000 })
    await leader.apply(pushes(5))
    expect(leader.heard).toEqual(['a take'])
    await leader.apply(TAKE)
    await leader.apply(TAKE)
    await leader.clock.advance(900)
    expect(leader.heard).toEqual(['a take', 'b take'])
    await leader.clock.advance(110)
    expect(leader.heard).toEqual(['a take', 'b take', 'c take'])
  })

  it('calls a consumer for an item that came between its take and its wait, but not for one that its take has seen', async () => {
    const leader = new Leader()
    await leader.apply(PUSH)
    leader.wait('late')
    expect(await leader.consumers.wait({ queue: 'q', limit: 1, after: 0, waitMs: 5_000 })).toBe('take')
    await leader.clock.advance(CALL_MS)
    expect(leader.heard).toEqual([])
  })

  it('calls all others if a consumer sends no take', async () => {
    const leader = leaderWith('a', 'b', 'c')
    await leader.apply(PUSH)
    await leader.clock.advance(CALL_MS - 1)
    expect(leader.heard).toEqual(['a take'])
    await leader.clock.advance(1)
    expect(leader.heard).toEqual(['a take', 'b take', 'c take'])
  })

  it('learns the round trip of distant consumers, and then calls only one of them for an item', async () => {
    const leader = new Leader()
    const calledForOnePush = async (takeAfterMs: number): Promise<number> => {
      const stop = new AbortController()
      leader.heard.length = 0
      for (const name of 'abc') leader.wait(name, 1, stop.signal)
      await leader.apply(PUSH)
      await leader.clock.advance(takeAfterMs)
      const called = leader.heard.length
      await leader.apply(TAKE)
      stop.abort()
      await leader.clock.advance(0)
      return called
    }
    const called = []
    for (let i = 0; i < 5; i++) called.push(await calledForOnePush(3 * CALL_MS))
    expect(called).toEqual([3, 3, 1, 1, 1])
    for (let i = 0; i < 20; i++) await calledForOnePush(1)
    expect(await calledForOnePush(CALL_MS)).toBe(3)
    for (let i = 0; i < 5; i++) expect(await calledForOnePush(MAX_CALL_MS)).toBe(3)
  })

  it('skips a consumer that has aborted, and keeps nothing when it stops leading', async () => {
    const [leader, stop] = [new Leader(), new AbortController()]
    leader.wait('a', 1, stop.signal)
    leader.wait('b')
    leader.wait('c')
    stop.abort()
    await leader.apply(PUSH)
    leader.consumers.dismiss()
    await leader.clock.advance(0)
    expect(leader.heard).toEqual(['a none', 'b take', 'c none'])
    expect(leader.clock.pending).toBe(0)
  })
})

describe('the entry of a push', () => {
  function setUp (): { clock: ManualClock, consumers: IdleConsumers, sizes: number[], append: (command: KvCommand) => void, wait: () => void } {
    const [clock, sizes] = [new ManualClock(), [] as number[]]
    const consumers = new IdleConsumers({ clock, log: silentLog, state: { rowNow: () => undefined }, feed: { wait: () => ({ changed: new Promise(() => {}), end: () => {} }) } })
    const propose = async ([data]: readonly Uint8Array[]): Promise<Proposed[]> => [{ index: sizes.push(isBundle(data) ? decodeBundle(data).length : 1), result: data }]
    const queue = leaderQueue(clock, { propose }, { kv: { stamp: write => write.bytes, consumers } })
    const wait = (): void => { void consumers.wait({ queue: 'q', limit: 1, after: 0, waitMs: 5_000 }) }
    return { clock, consumers, sizes, wait, append: command => { void queue.add({ write: writeOf(command) }, 5_000, {}) } }
  }

  it('waits for the take of the consumer that it has called, and for nothing else', async () => {
    const { clock, sizes, append, wait } = setUp()
    append(PUSH)
    await clock.advance(0)
    wait()
    append(PUSH)
    await clock.advance(1)
    append(TAKE)
    await clock.advance(0)
    expect(sizes).toEqual([1, 2])
  })

  it('leaves without a slow take, and does not wait for the next one', async () => {
    const { clock, sizes, append, wait } = setUp()
    wait()
    append(PUSH)
    await clock.advance(MAX_HOLD_MS)
    expect(sizes).toEqual([1])
    append(TAKE)
    await clock.advance(0)
    wait()
    append(PUSH)
    await clock.advance(0)
    expect(sizes).toEqual([1, 1, 1])
  })
})
