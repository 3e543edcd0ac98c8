import { describe, expect, it } from 'vitest'
import { NotLeaderError } from '../../../src/errors.js'
import { decodeBundle, decodeKvCommand, encodeBundle, encodeKvCommand, isBundle, MAX_BUNDLE_COMMANDS } from '../../../src/kv/index.js'
import { MAX_TXN_READ } from '../../../src/kv/commands/kv-types.js'
import { leaderQueue } from '../../node/support/leader-queue.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { TxnOp } from '../../../src/kv/commands/kv-types.js'
import type { LeaderQueue } from '../../../src/requests/member/leader-queue.js'
import type { Proposed } from '../../../src/requests/protocol/proposed.js'

const put = (key: number, bytes = 0): Uint8Array => Uint8Array.from(encodeKvCommand({ type: 'put', key: Uint8Array.of(key), value: new Uint8Array(bytes) }))
const [a, b, c, d] = [1, 2, 3, 4].map(key => put(key))

/** A leader whose result of each command is the command. */
function leader (maxBytes = Infinity, failure?: Error): { queue: LeaderQueue, log: Uint8Array[], clock: ManualClock } {
  const log: Uint8Array[] = []
  const clock = new ManualClock()
  const propose = async ([data]: readonly Uint8Array[]): Promise<Proposed[]> => {
    if (failure !== undefined) throw failure
    return [{ index: log.push(data), result: data }]
  }
  return { queue: leaderQueue(clock, { propose }, { maxBytes }), log, clock }
}

const add = (queue: LeaderQueue, bytes: Uint8Array, leaseOwner?: string): Promise<Proposed> =>
  queue.add({ write: PendingWrite.of(bytes) }, 5_000, { leaseOwner })

async function appended (writes: Uint8Array[], maxBytes?: number): Promise<{ log: Uint8Array[], results: Proposed[] }> {
  const { queue, log, clock } = leader(maxBytes)
  const results = Promise.all(writes.map(async write => await add(queue, write)))
  await clock.advance(0)
  return { log, results: await results }
}

describe('writes that reach a leader together', () => {
  it('share a flat entry, and get their own results', async () => {
    const { log, results } = await appended([a, encodeBundle([b, c]), d])
    expect(log).toEqual([encodeBundle([a, b, c, d])])
    expect(results).toEqual([{ index: 1, result: a }, { index: 1, result: encodeBundle([b, c]), refused: [] }, { index: 1, result: d }])
  })

  it('keep their order around a large one, which is not wrapped', async () => {
    const large = put(9, 20_000)
    expect((await appended([a, b, large, large, c])).log).toEqual([encodeBundle([a, b]), large, large, c])
  })

  it('stay within the limits of a bundle and of the group', async () => {
    const { queue, log, clock } = leader()
    const many = encodeBundle(Array.from({ length: 1_500 }, () => a))
    const ends = Promise.all(Array.from({ length: 40 }, () => add(queue, many)))
    await clock.advance(100)
    await ends
    expect(Math.max(...log.map(entry => decodeBundle(entry).length))).toBe(MAX_BUNDLE_COMMANDS - MAX_BUNDLE_COMMANDS % 1_500)
    expect((await appended([put(1, 400), put(2, 400), put(3, 400)], 1_024)).log.map(isBundle)).toEqual([true, false])
  })

  /** Returns the number of commands in each entry, for a burst of transactions that take no time to apply. */
  async function entriesOfBurst (then: TxnOp[], otherwise: TxnOp[] = []): Promise<number[]> {
    const { queue, log, clock } = leader()
    const txn = encodeKvCommand({ type: 'txn', compare: [], then, else: otherwise })
    const ends = Promise.all(Array.from({ length: 1_000 }, () => add(queue, txn)))
    await clock.advance(100)
    await ends
    return log.map(entry => isBundle(entry) ? decodeBundle(entry).length : 1)
  }

  const key = Uint8Array.of(1)
  it.each<[string, TxnOp[], TxnOp[]]>([
    ['get', [{ type: 'get', key }], []],
    ['get in else', [], [{ type: 'get', key }]],
    ['scan', [{ type: 'scan', from: key, limit: 10 }], []]
  ])('cannot read much before their cost is known, and share large entries once it is: %s', async (_what, then, otherwise) => {
    const counts = await entriesOfBurst(then, otherwise)
    expect(counts[0] * MAX_TXN_READ).toBeLessThanOrEqual(64 * 2 ** 20)
    expect(Math.max(...counts)).toBeGreaterThan(100)
  })

  it('share a large entry at once if they read no value', async () => {
    expect((await entriesOfBurst([{ type: 'get', key, withoutValue: true }]))[0]).toBeGreaterThan(100)
  })

  it('grant each lease for its own caller', async () => {
    const { queue, log, clock } = leader()
    for (const owner of ['one', undefined, 'two']) void add(queue, encodeKvCommand({ type: 'grant', ttl: 1_000 }), owner)
    await clock.advance(0)
    expect(decodeBundle(log[0]).map(one => decodeKvCommand(one))).toMatchObject([{ owner: 'one' }, { type: 'grant' }, { owner: 'two' }])
  })

  it('wait for an entry of many that is under way, unless one of them is large', async () => {
    const log: Uint8Array[] = []
    const clock = new ManualClock()
    const propose = async ([data]: readonly Uint8Array[]): Promise<never> => await new Promise(() => { log.push(data) })
    const queue = leaderQueue(clock, { propose })
    const large = put(9, 5_000)
    for (const turn of [[a, b, c, d], [a], [b], [large]]) {
      for (const write of turn) void add(queue, write)
      await clock.advance(0)
    }
    expect(log).toEqual([encodeBundle([a, b, c, d]), encodeBundle([a, b, large])])
  })

  it('are all refused if their entry is', async () => {
    const { queue, clock } = leader(Infinity, new NotLeaderError('no'))
    const ends = Promise.allSettled([add(queue, a), add(queue, b)])
    await clock.advance(0)
    expect(await ends).toMatchObject([{ reason: expect.any(NotLeaderError) }, { reason: expect.any(NotLeaderError) }])
  })
})
