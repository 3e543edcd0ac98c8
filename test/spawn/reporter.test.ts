import { nextTick } from 'node:process'
import { Duplex } from 'node:stream'
import { setImmediate } from 'node:timers'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { Scheduler } from '../../src/scheduling/scheduler.js'
import { Calls } from '../../src/spawn/calls.js'
import { AHEAD } from '../../src/spawn/lanes.js'
import { Pipe } from '../../src/spawn/pipe.js'
import { HEARTBEAT_MS, REPORT_MS } from '../../src/spawn/protocol.js'
import { AUDITED, BUDGET_MS, Reporter, SWEPT } from '../../src/spawn/reporter.js'
import { isPackedAs, packData } from '../../src/spawn/values.js'
import type { Message } from '../../src/spawn/calls.js'
import type { ApplicationSide } from '../../src/spawn/protocol.js'
import type { Socket } from 'node:net'

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

it('reports through a pipe that is never empty, but not to an application that reads nothing', async () => {
  vi.useFakeTimers()
  const takes: Array<() => void> = []
  const socket = new Duplex({ read: () => {}, writev: (_chunks, take) => { takes.push(take) } })
  const pipe = new Pipe<Message>(socket as Socket, true)
  let reads = 0
  new Reporter(new Calls<ApplicationSide>(pipe, {}), pipe).add(0, () => ({ reads: ++reads }), { lane: AHEAD })
  const runPeriods = async (count: number, isReading: boolean): Promise<number> => {
    const before = reads
    for (let i = 0; i < count; i++) {
      if (isReading) takes.shift()?.()
      pipe.send(['done', 1, new Uint8Array(100_000)], { lane: '/flood' })
      await new Promise(resolve => { setImmediate(resolve) })
      expect(socket.writableLength).toBeGreaterThan(0)
      vi.advanceTimersByTime(REPORT_MS)
    }
    return reads - before
  }
  expect(await runPeriods(20, true)).toBeGreaterThanOrEqual(9)
  expect(await runPeriods(20, false)).toBeLessThanOrEqual(1)
  expect(await runPeriods(20, true)).toBeGreaterThanOrEqual(9)
})

it('sends a restless field with the heartbeat or with another change, and nothing that is unchanged', async () => {
  vi.useFakeTimers()
  const pipe = new Pipe<Message>(new Duplex({ read: () => {}, writev: (_chunks, take) => { take() } }) as Socket, true)
  const calls = new Calls<ApplicationSide>(pipe, {})
  const tell = vi.spyOn(calls, 'tell')
  vi.spyOn(systemClock, 'now').mockImplementation(() => Date.now())
  let [frames, state] = [0, 'follower']
  new Reporter(calls, pipe).add(0, () => ({ frames: ++frames, state, addresses: ['a'] }), { lane: AHEAD, restless: ['frames'] })
  const fieldsWithin = async (ms: number): Promise<string[]> => {
    tell.mockClear()
    pipe.flush()
    await vi.advanceTimersByTimeAsync(ms)
    return tell.mock.calls.flatMap(([, , , changes]) => Object.keys(changes as object))
  }
  await fieldsWithin(HEARTBEAT_MS)
  expect(await fieldsWithin(3 * HEARTBEAT_MS)).toEqual(['frames', 'frames', 'frames'])
  await fieldsWithin(REPORT_MS)
  state = 'leader'
  expect(await fieldsWithin(REPORT_MS)).toEqual(['frames', 'state'])
})

it.each([150, 1_000])('builds reports for those of %i handles that change, and for a fixed number of the others', async count => {
  vi.useFakeTimers()
  // A spy would record millions of calls.
  const { now } = systemClock
  systemClock.now = Date.now
  onTestFinished(() => { systemClock.now = now })
  const beat = HEARTBEAT_MS / REPORT_MS
  const pipe = new Pipe<Message>(new Duplex({ read: () => {}, writev: (_chunks, take) => { take() } }) as Socket, true)
  const reporter = new Reporter(new Calls<ApplicationSide>(pipe, {}), pipe)
  const signs: Array<number[] | undefined> = Array.from({ length: count + 1 }, () => [0])
  let built: number[] = []
  for (let id = 1; id <= count; id++) reporter.add(id, () => ({ isBuilt: built.push(id) > 0 }), { lane: `/n${id}`, signs: () => signs[id] })
  const sweep = Math.ceil(count / SWEPT)
  const builtIn = async (periods: number): Promise<number[]> => {
    built = []
    for (let i = 0; i < periods; i++) {
      pipe.flush()
      vi.advanceTimersByTime(REPORT_MS)
      await new Promise(resolve => { nextTick(resolve) })
    }
    return built
  }
  expect(await builtIn(20 * beat)).toHaveLength(20 * AUDITED)

  signs[140] = [1]
  signs[141] = undefined
  expect(await builtIn(sweep)).toEqual(expect.arrayContaining([140, 141]))
  expect(await builtIn(sweep)).toContain(141)
  expect(built).not.toContain(140)

  reporter.soon(142)
  expect(await builtIn(1)).toContain(142)
  reporter.outdateAll()
  expect(new Set(await builtIn(sweep)).size).toBe(count)
  // A change without a sign is found too.
  expect(new Set(await builtIn(beat * count / AUDITED)).size).toBe(count)
})

/** Returns a reporter whose clock goes on by 1 ms for each report, with handles that may change at any time. */
function withCosts (count: number): { reporter: Reporter, pipe: Pipe<Message>, built: number[], vitals: number[] } {
  vi.useFakeTimers()
  const [built, vitals]: number[][] = [[], []]
  let spent = 0
  vi.spyOn(systemClock, 'now').mockImplementation(() => spent)
  const pipe = new Pipe<Message>(new Duplex({ read: () => {}, writev: (_chunks, take) => { take() } }) as Socket, true)
  pipe.scheduler = new Scheduler({ ...systemClock, setImmediate: fire => { setImmediate(fire); return { cancel: () => {} } } })
  const reporter = new Reporter(new Calls<ApplicationSide>(pipe, {}), pipe)
  for (let id = 1; id <= count; id++) {
    reporter.add(id, () => ({ built: built.push(id), spent: ++spent }), { lane: `/n${id}`, vitalSigns: () => [vitals[id]] })
  }
  pipe.flush()
  built.length = 0
  return { reporter, pipe, built, vitals }
}

it('spends a limited time on the figures of many handles, and gives each its turn', async () => {
  const { reporter, built } = withCosts(200)
  for (let period = 1; period <= 200 / BUDGET_MS.aging; period++) {
    await reporter.refresh()
    expect(built).toHaveLength(period * BUDGET_MS.aging)
  }
  expect(new Set(built).size).toBe(200)
})

it('reports a handle with calls or with a vital change before the figures of the others', async () => {
  const { reporter, built, vitals } = withCosts(200)
  reporter.soon(150)
  vitals[170] = 1
  await reporter.refresh()
  expect(built.slice(0, 2)).toEqual([150, 170])
})

it('lets the steps of a namespace run between its reports', async () => {
  const { reporter, pipe, built } = withCosts(200)
  for (let id = 1; id <= 200; id++) reporter.soon(id)
  const before = new Promise(resolve => { pipe.scheduler.serving('/bystander').run(() => { resolve(built.length) }) })
  await reporter.refresh()
  // The reports are work for all namespaces, so their next step goes first.
  expect([await before, built.length]).toEqual([2, BUDGET_MS.due + BUDGET_MS.aging])
})

it('keeps only the newest event of a lane that congests the pipe, and all events of the others', () => {
  vi.useFakeTimers()
  const pipe = new Pipe<Message>(new Duplex({ read: () => {}, writev: () => {} }) as Socket, true)
  const calls = new Calls<ApplicationSide>(pipe, {})
  const [reporter, tell] = [new Reporter(calls, pipe), vi.spyOn(calls, 'tell')]
  reporter.add(1, () => ({}), { lane: '/flood' })
  pipe.send(['done', 1, new Uint8Array(8 << 20)], { lane: '/flood' })
  for (const n of [1, 2]) {
    reporter.event('/flood', 1, 'leader', n)
    reporter.event('/bystander', 2, 'leader', n)
  }
  reporter.log('warn', 'A line')
  reporter.delete(1)
  expect(tell.mock.calls.map(call => [call[0], call.at(-1)])).toEqual([['/bystander', 1], ['/bystander', 2], [AHEAD, 'A line'], ['/flood', 2]])
})

it('notices each change of a value without packing it', async () => {
  const [a, b] = await Promise.all([0, 1].map(async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))))
  const values = [
    undefined, null, 0, NaN, '', [], {}, [1], [1, 2], { 0: 1 }, { a: undefined }, { b: undefined }, { a: [{ b: 1 }] }, { a: [{ b: 2 }] }, a, b,
    a.toString(), multiaddr('/ip4/127.0.0.1/tcp/1'), multiaddr('/ip4/127.0.0.1/tcp/2'), Uint8Array.of(1), new Error('a'), new Error('b')
  ]
  for (const [i, value] of values.entries()) {
    expect(values.map(other => isPackedAs(value, packData(other)))).toEqual(values.map((_, k) => k === i))
  }
})
