import { describe, expect, it } from 'vitest'
import { BusyError, MembershipError, NotLeaderError } from '../../../src/errors.js'
import { encodeBundle, encodeKvCommand } from '../../../src/kv/index.js'
import { ArrivalOrder } from '../../../src/requests/member/arrival-order.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import { retryRequest } from '../../../src/requests/protocol/retry.js'
import { leaderQueue } from '../../node/support/leader-queue.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { QueueGroup } from '../../../src/requests/member/leader-queue.js'
import type { PendingCommand } from '../../../src/requests/protocol/pending-write.js'
import type { TxnOp } from '../../../src/kv/commands/kv-types.js'

const put = (key = 'k') => ({ type: 'put', key: Buffer.from(key), value: new Uint8Array(1) }) as const
const puts = (count: number) => encodeBundle(Array(count).fill(encodeKvCommand(put())))
const txn = (then: TxnOp[]) => encodeKvCommand({ type: 'txn', compare: [], then, else: [] })
const release = encodeKvCommand({ type: 'revoke', leases: [1], expired: false })

/** A leader that applies a write every 100 ms. Its log has the names of the writes. */
function leader (maxBytes = Infinity, group: Partial<QueueGroup> = {}) {
  const clock = new ManualClock()
  const state = { isLeading: true, freeAt: 0, log: [] as string[], counters: { waitingCalls: 0, refusedCalls: 0 } }
  const names = new Map<PendingCommand, string>()
  let inEntry: string[] = []
  const stamp = ({ commands, bytes }: PendingWrite): Uint8Array => {
    inEntry = commands.flatMap(command => names.get(command) ?? [])
    return bytes
  }
  const propose: QueueGroup['propose'] = async ([result]) => {
    if (!state.isLeading) throw new NotLeaderError('no')
    state.log.push(...inEntry)
    state.freeAt = Math.max(state.freeAt, clock.now()) + 100 * inEntry.length
    await new Promise<void>(resolve => clock.setTimer(state.freeAt - clock.now(), resolve))
    return [{ index: 1, result }]
  }
  const init = { maxBytes, kv: { stamp }, counters: state.counters, isLeading: () => state.isLeading }
  const queue = leaderQueue(clock, { propose, lastApplyLagMs: Infinity, ...group }, init)
  const write = async (origin: string, bytes: Uint8Array, name = origin) => {
    const pending = PendingWrite.of(bytes)
    names.set(pending.commands[0], name)
    return await queue.add({ write: pending }, 5_000, { origin }).then(() => 'done', (error: Error) => error)
  }
  const flood = async (origin: string, count: number, size = 1_024) => await Promise.all(Array.from({ length: count }, async () => await write(origin, puts(size))))
  return { clock, state, write, flood }
}

describe('the queue of a leader', () => {
  it('keeps a flood out of the log, and refuses what does not get in within its time', async () => {
    const { clock, state, flood } = leader()
    const ends = flood('a', 100)
    await clock.advance(0)
    expect(state).toMatchObject({ log: ['a'], counters: { waitingCalls: 99 * 1_024 } })
    await clock.advance(6_000)
    const refused = (await ends).filter(end => end !== 'done')
    expect(refused).toHaveLength(100 - state.log.length)
    expect(state.log.length).toBeGreaterThanOrEqual(50)
    expect(refused[0]).toMatchObject({ name: 'BusyError', outcome: 'refused', message: expect.stringContaining('overloaded') })
    expect(state.counters).toEqual({ waitingCalls: 0, refusedCalls: refused.length * 1_024 })
    expect(clock.pending).toBe(0)
  })

  it('gives callers equal shares of work, and lets the largest command in', async () => {
    const { clock, state, flood, write } = leader()
    void flood('large', 50, 2_048)
    void flood('small', 50, 512)
    void write('batch', encodeKvCommand({ type: 'batch', ops: Array(10_000).fill(put()) }))
    await clock.advance(2_650)
    expect(state.log.indexOf('batch')).toBe(3)
    expect(state.log.filter(name => name === 'small').length / state.log.slice(1).filter(name => name === 'large').length).toBeCloseTo(4, 0)
  })

  it("lets a quiet caller and cron pass, but not a release behind its caller's own writes", async () => {
    const { clock, state, flood, write } = leader()
    void flood('a', 3)
    void write('a', release, 'own release')
    void write('a', txn([put('\0cron/progress/job')]), 'cron')
    void write('quiet', puts(1))
    void write('b', release, 'other release')
    await clock.advance(0)
    expect(state.log).toEqual(['a', 'cron', 'quiet', 'other release'])
    await clock.advance(1_000)
    expect(state.log.slice(4)).toEqual(['a', 'a', 'own release'])
  })

  it.each([10_000, undefined])('lets deletions with the limit %s in one by one, with a pause for quiet callers', async limit => {
    const { clock, state, write } = leader()
    for (let i = 0; i < 2; i++) void write('deletion', txn([{ type: 'delete-range', from: Buffer.from('k'), limit }]))
    await clock.advance(200)
    void write('quiet', puts(1))
    await clock.advance(1_000)
    expect(state.log).toEqual(['deletion', 'quiet', 'deletion'])
  })

  it('bounds the lane, and keeps a large transaction with an acknowledgement out of it', async () => {
    const { clock, state, flood, write } = leader()
    void flood('a', 2)
    void write('large', txn([...Array(500).fill(put()), { type: 'ack', queue: 'q', lease: 1, sequence: 1 }]))
    for (let i = 0; i < 1_000; i++) void write('b', release)
    await clock.advance(0)
    expect(state.log).toEqual(['a', ...Array(256).fill('b')])
  })

  it('refuses a flood at once when its queue is full, but no other caller', async () => {
    const { clock, flood, write } = leader(1_000)
    void flood('a', 2)
    expect(await write('a', puts(1))).toBeInstanceOf(BusyError)
    const other = flood('b', 1)
    await clock.advance(500)
    expect(await other).toEqual(['done'])
  })

  it('keeps the batches of a machine large whose calls have a fixed cost', async () => {
    const clock = new ManualClock()
    const propose: QueueGroup['propose'] = async ([result]) => {
      await new Promise<void>(resolve => clock.setTimer(200, resolve))
      return [{ index: 1, result }]
    }
    const queue = leaderQueue(clock, { propose, lastApplyLagMs: 200 }, { kv: undefined })
    const ends = Promise.all(Array.from({ length: 1_000 }, async () => await queue.add({ write: PendingWrite.of(release) }, 5_000, {})))
    await clock.advance(6_000)
    expect(await ends).toHaveLength(1_000)
  })

  it.each([
    { what: 'stay at 4 MiB if the majority is near', roundTripMs: 0, maxBytes: 1e9, most: 4 },
    { what: 'grow up to 16 MiB if the majority is far away', roundTripMs: 400, maxBytes: 1e9, most: 16 },
    { what: 'never exceed the limit on uncommitted bytes', roundTripMs: 400, maxBytes: 6.5 * 2 ** 20, most: 6 }
  ])('lets the unapplied bytes $what', async ({ roundTripMs, maxBytes, most }) => {
    const clock = new ManualClock()
    const unapplied = { now: 0, most: 0 }
    const propose: QueueGroup['propose'] = async ([result]) => {
      unapplied.most = Math.max(unapplied.most, ++unapplied.now)
      await new Promise<void>(resolve => clock.setTimer(roundTripMs + 10, resolve))
      unapplied.now--
      return [{ index: 1, result }]
    }
    const queue = leaderQueue(clock, { propose, majorityRoundTripMs: roundTripMs }, { kv: undefined, maxBytes })
    const write = PendingWrite.of(new Uint8Array(2 ** 20 - 1_024))
    const ends = Promise.all(Array.from({ length: 120 }, (_, i) => queue.add({ write }, 60_000, { origin: String(i) })))
    await clock.advance(60_000)
    await ends
    expect(unapplied.most).toBe(most)
  })

  it('does not let small writes starve one that is as large as the limit on uncommitted bytes', async () => {
    const { clock, state, write } = leader(2_000)
    const sized = (bytes: number) => encodeKvCommand({ ...put(), value: new Uint8Array(bytes) })
    void write('small', sized(200))
    void write('large', sized(1_950))
    for (let i = 0; i < 30; i++) {
      void write('small', sized(200))
      await clock.advance(60)
    }
    expect(state.log.slice(0, 10)).toContain('large')
  })

  it('refuses a write if the turn of its group comes too late, but not one that has got room at its last moment', async () => {
    const refusal = expect.objectContaining({ name: 'BusyError', message: expect.stringContaining('the node of its leader is too busy') })
    for (const [turnMs, end] of [[5_100, 'done'], [9_000, refusal]] as const) {
      const { clock, state, write } = leader(Infinity, { inNextTurn: proposer => { clock.setTimer(turnMs, proposer) } })
      const written = write('a', puts(1))
      await clock.advance(10_000)
      expect([await written, state.log.length]).toEqual([end, end === 'done' ? 1 : 0])
    }
  })

  it('checks the version of a state machine when it appends the command', async () => {
    const clock = new ManualClock()
    const status = () => ({ configuration: {} }) as ReturnType<QueueGroup['status']>
    const queue = leaderQueue(clock, { status }, { kv: undefined })
    const end = queue.add({ write: PendingWrite.of(release) }, 5_000, { needsVersion: 2 }).catch((error: Error) => error)
    await clock.advance(0)
    expect(await end).toBeInstanceOf(MembershipError)
  })

  it('gives its writes back when it stops leading', async () => {
    const { clock, state, flood } = leader()
    state.freeAt = Infinity
    void flood('a', 1)
    const ends = flood('a', 2)
    await clock.advance(0)
    state.isLeading = false
    await clock.advance(200)
    expect(await ends).toEqual([expect.any(NotLeaderError), expect.any(NotLeaderError)])
  })
})

describe('the order of the writes of a caller', () => {
  it('holds if the checks of an earlier one take longer, or fail', async () => {
    const order = new ArrivalOrder()
    const [slow, through] = [Promise.withResolvers<string>(), [] as string[]]
    const arrive = async (caller: string, checking: string | Promise<string>) => through.push(await order.inTurn(caller, checking))
    const ends = Promise.allSettled([arrive('a', slow.promise), arrive('a', Promise.reject(new Error('no'))), arrive('a', 'release'), arrive('b', 'other')])
    await settle()
    slow.resolve('bundle')
    await ends
    expect(through).toEqual(['other', 'bundle', 'release'])
    expect(order.inTurn('a', 'next')).toBe('next')
  })

  it('holds because a write that a queue has given up is not sent again', async () => {
    const clock = new ManualClock()
    const waits = [0, 4_800, 0]
    const end = retryRequest(async () => {
      await new Promise<void>(resolve => clock.setTimer(waits.shift() ?? 0, resolve))
      throw new BusyError('overloaded')
    }, { clock, random: () => 0, what: 'set', write: true, timeoutMs: 10_000 }).catch((error: Error) => error)
    await clock.advance(10_000)
    expect(await end).toBeInstanceOf(BusyError)
    expect(waits).toEqual([0])
  })
})
