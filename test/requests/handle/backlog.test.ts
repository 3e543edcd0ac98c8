import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { ClosedError, NoLeaderError, UnknownOutcomeError } from '../../../src/errors.js'
import { decodeBundle, encodeKvCommand, isBundle } from '../../../src/kv/index.js'
import { GatheredReads } from '../../../src/requests/handle/gathered-reads.js'
import { GatheredWrites } from '../../../src/requests/handle/gathered-writes.js'
import { backlogContext } from '../../node/support/backlog-context.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { OutageContext } from '../../../src/requests/handle/outage.js'
import type { ProposeOptions } from '../../../src/requests/handle/handle-context.js'

const push = (n: number) => encodeKvCommand({ type: 'queue-push', queue: 'q', value: Buffer.from(String(n)) })
const release = encodeKvCommand({ type: 'revoke', leases: [1], expired: false })
const cron = encodeKvCommand({ type: 'txn', compare: [], then: [{ type: 'delete', key: Buffer.from('\0cron/run/a') }], else: [] })
const count = (ends: string[], end: string) => ends.filter(one => one.includes(end)).length

/** A handle whose group applies 1,000 commands a second, in the order of their arrival. */
function handle (requestMs = 10_000, member: Pick<OutageContext, 'hasLeader' | 'leaderless'> = {}) {
  const clock = new ManualClock()
  const state = { freeAt: 0, isClosed: false, isForming: false, sent: [] as string[] }
  const work = { isClosed: false }
  const context = { ...backlogContext(clock), ...member, requestMs, work, isClosed: () => state.isClosed, isForming: () => state.isForming }
  const writes = new GatheredWrites({
    ...context,
    sendWrite: async (_what, bytes, _kv, { timeoutMs = state.isForming ? Infinity : requestMs }) => {
      if (state.isClosed) throw new ClosedError('closed')
      const commands = isBundle(bytes) ? decodeBundle(bytes) : [bytes]
      state.sent.push(...commands.map(String))
      state.freeAt = Math.max(state.freeAt, clock.now()) + commands.length
      const ms = state.freeAt - clock.now()
      await new Promise<void>(resolve => clock.setTimer(Math.min(ms, timeoutMs), resolve))
      if (ms > timeoutMs) throw new UnknownOutcomeError('unknown')
      return { index: 1, result: bytes }
    }
  })
  const call = (command: Uint8Array, options?: ProposeOptions) => writes.propose('a write', command, options).then(() => 'done', String)
  const burst = (length: number, options?: ProposeOptions) => Promise.all(Array.from({ length }, (_, i) => call(push(i), options)))
  return { clock, state, work, counters: context.counters, writes, call, burst }
}

describe('the backlog of a handle', () => {
  it('sends what fits into the timeout in order, and refuses the rest', async () => {
    const { clock, state, counters, burst } = handle()
    const ends = burst(15_000)
    await clock.advance(10_000)
    const done = count(await ends, 'done')
    expect(done).toBeGreaterThan(7_000)
    expect(count(await ends, 'is overloaded:')).toBe(15_000 - done)
    expect(state.sent).toEqual(Array.from({ length: done }, (_, i) => String(push(i))))
    expect(counters).toEqual({ waitingCalls: 0, refusedCalls: 15_000 - done })
    expect(clock.pending).toBe(0)
  })

  it.each(['pushes', 'applies'])('sends all of a burst that needs most of its timeout (%s)', async kind => {
    const { clock, burst, writes } = handle()
    const apply = async () => await writes.apply(Uint8Array.of(1)).then(() => 'done', String)
    const ends = kind === 'pushes' ? burst(9_000) : Promise.all(Array.from({ length: 9_000 }, apply))
    await clock.advance(10_000)
    expect(count(await ends, 'done')).toBe(9_000)
  })

  it.each([9_800, 10_500, 11_500, 13_000])('leaves no outcome unknown in a burst of %i, which nearly fits', async length => {
    const { clock, state, burst } = handle()
    const ends = burst(length)
    await clock.advance(10_000)
    expect([count(await ends, 'done'), count(await ends, 'overloaded')]).toEqual([state.sent.length, length - state.sent.length])
    expect(state.sent).toEqual(state.sent.map((_, i) => String(push(i))))
  })

  it('refuses the rest of a burst when its group stalls late', async () => {
    const { clock, state, burst } = handle()
    const ends = burst(9_000)
    await clock.advance(7_500)
    const sent = state.sent.length
    state.freeAt = Infinity
    await clock.advance(2_500)
    expect(count(await ends, 'unknown')).toBeLessThan(400)
    expect(count(await ends, 'overloaded')).toBeGreaterThan(9_000 - sent - 400)
  })

  it.each([130, 500])('keeps a reserve for a pause of the group in a steady flood (%i calls in 100 ms)', async calls => {
    const { clock, state, burst } = handle()
    const ends = []
    for (let i = 1; i <= 600; i++) {
      ends.push(burst(calls))
      if (i > 300 && i % 70 === 0) state.freeAt += 2_000
      await clock.advance(100)
    }
    await clock.advance(10_000)
    const all = (await Promise.all(ends)).flat()
    expect([count(all, 'unknown'), count(all, 'overloaded')]).toEqual([0, all.length - state.sent.length])
    expect(all.length).toBeGreaterThan(state.sent.length)
  })

  it('sends everything with a long timeout, and a lone call with a short one', async () => {
    const { clock, burst, call } = handle(60_000)
    const ends = burst(15_000)
    await clock.advance(16_000)
    expect(count(await ends, 'done')).toBe(15_000)
    const lone = call(push(0), { timeoutMs: 2 })
    await clock.advance(2)
    expect(await lone).toBe('done')
  })

  it('keeps a steady flood out of memory', async () => {
    const { clock, counters, burst } = handle()
    const ends = []
    for (let i = 0; i < 80; i++) {
      ends.push(burst(400))
      await clock.advance(100)
      expect(counters.waitingCalls).toBeLessThan(9_000)
    }
    await clock.advance(10_000)
    expect(count((await Promise.all(ends)).flat(), 'unknown')).toBe(0)
  })

  it('sends cron at once, and a release after the earlier writes, also if those are refused', async () => {
    const { clock, state, burst, call } = handle()
    void burst(10_001)
    const ends = Promise.all([call(release), call(cron)])
    await clock.advance(0)
    expect(state.sent.at(-1)).toBe(String(cron))
    await clock.advance(10_000)
    expect(await ends).toEqual(['done', 'done'])
    expect(state.sent.at(-1)).toBe(String(release))
  })

  it('refuses the writes before a release when the grace time of a shutdown is over, and no others', async () => {
    const { clock, state, work, burst, call } = handle(600_000)
    const ends = burst(10_001)
    const released = call(release)
    await clock.advance(1_000)
    work.isClosed = true
    await clock.advance(2_000)
    expect(state.sent.at(-1)).toBe(String(release))
    expect(await released).toBe('done')
    expect([count(await ends, 'done'), count(await ends, 'grace time')]).toEqual([state.sent.length - 1, 10_002 - state.sent.length])
    const later = burst(3_000)
    await clock.advance(4_000)
    expect(count(await later, 'done')).toBe(3_000)
  })

  it('ends a waiting call as soon as it is aborted, and does not send it', async () => {
    const { clock, state, counters, burst } = handle()
    const stop = new AbortController()
    void burst(2_048)
    const ends = burst(2_000, { signal: stop.signal })
    await clock.advance(0)
    expect(getEventListeners(stop.signal, 'abort')).toHaveLength(1)
    stop.abort(new Error('enough'))
    expect(count(await ends, 'enough')).toBe(2_000)
    expect(counters).toEqual({ waitingCalls: 2_048 - state.sent.length, refusedCalls: 0 })
    await clock.advance(10_000)
    expect(state.sent).toHaveLength(2_048)
  })

  it('does not wait for writes that are stuck at a frozen leader', async () => {
    const { clock, state, burst } = handle()
    state.freeAt = Infinity
    void burst(1_024)
    await clock.advance(0)
    state.freeAt = 0
    const ends = burst(2_000)
    await clock.advance(3_500)
    expect(count(await ends, 'done')).toBe(2_000)
  })

  const leaderless = { hasLeader: () => false, leaderless: () => new NoLeaderError('no leader') }

  describe.each([
    { who: 'a client', member: {}, error: 'UnavailableError: /raft/t was out of reach' },
    { who: 'a member without a leader', member: leaderless, error: 'NoLeaderError' }
  ])('of $who', ({ member, error }) => {
    it.each([10_000, 400])('names an outage, and counts no overload (timeout %i)', async requestMs => {
      const { clock, state, counters, burst } = handle(requestMs, member)
      state.freeAt = Infinity
      const ends = []
      for (let i = 0; i < 5; i++) {
        ends.push(burst(2_000))
        await clock.advance(requestMs / 3)
      }
      await clock.advance(requestMs)
      const all = (await Promise.all(ends)).flat()
      expect([count(all, error), counters.refusedCalls]).toEqual([10_000 - state.sent.length, 0])
      expect(state.sent.length).toBeLessThan(8_000)
    })

    it('names an outage to calls that it refuses at once', async () => {
      const { clock, state, burst } = handle(10_000, member)
      state.freeAt = Infinity
      void burst(20_000)
      await clock.advance(3_000)
      const ends = burst(1)
      await clock.advance(0)
      expect(count(await ends, error)).toBe(1)
    })

    it('does not blame the load before it can tell an outage', async () => {
      const { clock, state, burst } = handle(10_000, member)
      state.freeAt = Infinity
      void burst(20_000)
      await clock.advance(1_500)
      const ends = burst(5_000)
      await clock.advance(10_000)
      expect([count(await ends, 'overloaded'), count(await ends, error) > 0]).toEqual([0, true])
    })

    it.each([[5_000, 'out of reach'], [1_000, 'overloaded']])('after an outage of %i ms, says "%s"', async (ms, words) => {
      const { clock, state, burst } = handle(10_000, member)
      state.freeAt = clock.now() + ms
      const ends = burst(15_000)
      await clock.advance(10_000)
      expect(count(await ends, words)).toBe(15_000 - state.sent.length)
    })
  })

  it('blames the load while a member has a leader, however slow that is', async () => {
    const { clock, state, burst } = handle(10_000, { ...leaderless, hasLeader: () => true })
    state.freeAt = Infinity
    const ends = burst(5_000)
    await clock.advance(10_000)
    expect(count(await ends, 'BusyError: /raft/t is overloaded')).toBe(5_000 - state.sent.length)
  })

  it('does not count the time in which the group forms', async () => {
    const { clock, state, burst } = handle()
    Object.assign(state, { isForming: true, freeAt: clock.now() + 30_000 })
    const ends = burst(3_000)
    await clock.advance(30_000)
    state.isForming = false
    await clock.advance(10_000)
    expect(count(await ends, 'done')).toBe(3_000)
  })

  it('ends its calls when the handle closes', async () => {
    const { clock, state, burst } = handle()
    state.freeAt = Infinity
    void burst(1_024)
    const ends = burst(2_000)
    await clock.advance(0)
    state.isClosed = true
    await clock.advance(200)
    expect(count(await ends, 'closed')).toBe(2_000)
  })

  it('holds back reads too, but no renewal, stale read or read at another peer behind them', async () => {
    const clock = new ManualClock()
    const sent: string[] = []
    const reads = new GatheredReads(backlogContext(clock), async ({ type }) => await new Promise<never>(() => { sent.push(type) }), async () => 0)
    const key = Uint8Array.of(1)
    for (let i = 0; i < 10_000; i++) void reads.ask({ type: 'row', key, consistency: 'linearizable', maxAge: 0 })
    for (let i = 0; i < 1_000; i++) void reads.ask({ type: 'leaseStatus', lease: 1 })
    await clock.advance(0)
    expect(sent.splice(0).length).toBeLessThan(60)
    void reads.ask({ type: 'keepAlive', leases: [1] })
    void reads.ask({ type: 'leaseStatus', lease: 1 }, { peer: 'other' })
    void reads.ask({ type: 'row', key, consistency: 'stale', maxAge: 0 })
    await clock.advance(0)
    expect(sent).toEqual(['keepAlive', 'leaseStatus', 'row'])
  })

  it('sends a burst of barriers in few requests, and none that was sent before the call', async () => {
    const clock = new ManualClock()
    let requests = 0
    const reads = new GatheredReads(backlogContext(clock), async () => await Promise.reject(new Error('no query')), async () => {
      const index = ++requests
      await new Promise<void>(resolve => { clock.setTimer(10, resolve) })
      return index
    })
    const first = Promise.all(Array.from({ length: 20_000 }, async () => await reads.barrier()))
    await clock.advance(5)
    const sentBefore = requests
    const later = reads.barrier()
    await clock.advance(1_000)
    expect(sentBefore).toBeLessThan(60)
    expect(new Set(await first).size).toBeLessThan(400)
    expect(await later).toBeGreaterThan(sentBefore)
  })

  it('passes each response with large values on before it asks for the rest', async () => {
    const clock = new ManualClock()
    const page = { rows: [undefined], refused: [], revision: 1, age: 0 }
    const reads = new GatheredReads(backlogContext(clock), async () => await new Promise<never>(resolve => {
      clock.setTimer(1_000, () => { resolve(page as never) })
    }), async () => 0)
    let done = 0
    const ends = Promise.all(Array.from({ length: 5_000 }, async () => {
      return await reads.ask({ type: 'row', key: Uint8Array.of(1), consistency: 'linearizable', maxAge: 0 }).then(() => `done ${++done}`, String)
    }))
    await clock.advance(1_500)
    expect(done).toBeGreaterThan(0)
    await clock.advance(70_000)
    expect(count(await ends, 'out of reach')).toBe(0)
    expect(count(await ends, 'overloaded')).toBe(5_000 - done)
  })
})
