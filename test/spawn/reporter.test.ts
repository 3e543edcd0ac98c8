import { Duplex } from 'node:stream'
import { afterEach, expect, it, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { Calls } from '../../src/spawn/calls.js'
import { Pipe } from '../../src/spawn/pipe.js'
import { HEARTBEAT_MS, REPORT_MS } from '../../src/spawn/protocol.js'
import { AUDITED, Reporter, ROUND_MS, SWEPT } from '../../src/spawn/reporter.js'
import type { Message } from '../../src/spawn/calls.js'
import type { ApplicationSide } from '../../src/spawn/protocol.js'
import type { Socket } from 'node:net'

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

it('reports through a pipe that is never empty, but not to an application that reads nothing', () => {
  vi.useFakeTimers()
  const takes: Array<() => void> = []
  const socket = new Duplex({ read: () => {}, writev: (_chunks, take) => { takes.push(take) } })
  const pipe = new Pipe<Message>(socket as Socket, true)
  let reads = 0
  new Reporter(new Calls<ApplicationSide>(pipe, {}), pipe).add(0, () => ({ reads: ++reads }))
  const runPeriods = (count: number, isReading: boolean): number => {
    const before = reads
    for (let i = 0; i < count; i++) {
      if (isReading) takes.shift()?.()
      pipe.send(['done', 1, new Uint8Array(100_000)])
      pipe.flush()
      expect(socket.writableLength).toBeGreaterThan(0)
      vi.advanceTimersByTime(REPORT_MS)
    }
    return reads - before
  }
  expect(runPeriods(20, true)).toBeGreaterThanOrEqual(9)
  expect(runPeriods(20, false)).toBeLessThanOrEqual(1)
  expect(runPeriods(20, true)).toBeGreaterThanOrEqual(9)
})

it('sends a restless field with the heartbeat or with another change, and nothing that is unchanged', () => {
  vi.useFakeTimers()
  const pipe = new Pipe<Message>(new Duplex({ read: () => {}, writev: (_chunks, take) => { take() } }) as Socket, true)
  const calls = new Calls<ApplicationSide>(pipe, {})
  const tell = vi.spyOn(calls, 'tell')
  vi.spyOn(systemClock, 'now').mockImplementation(() => Date.now())
  let [frames, state] = [0, 'follower']
  new Reporter(calls, pipe).add(0, () => ({ frames: ++frames, state, addresses: ['a'] }), { restless: ['frames'] })
  const fieldsWithin = (ms: number): string[] => {
    tell.mockClear()
    vi.advanceTimersByTime(ms)
    return tell.mock.calls.flatMap(([, , changes]) => Object.keys(changes as object))
  }
  fieldsWithin(HEARTBEAT_MS)
  expect(fieldsWithin(3 * HEARTBEAT_MS)).toEqual(['frames', 'frames', 'frames'])
  fieldsWithin(REPORT_MS)
  state = 'leader'
  expect(fieldsWithin(REPORT_MS)).toEqual(['frames', 'state'])
})

it.each([150, 1_000])('builds reports for those of %i handles that change, and for a fixed number of the others', count => {
  vi.useFakeTimers()
  vi.spyOn(systemClock, 'now').mockImplementation(() => Date.now())
  const beat = HEARTBEAT_MS / REPORT_MS
  const pipe = new Pipe<Message>(new Duplex({ read: () => {}, writev: (_chunks, take) => { take() } }) as Socket, true)
  const reporter = new Reporter(new Calls<ApplicationSide>(pipe, {}), pipe)
  const signs: Array<number[] | undefined> = Array.from({ length: count + 1 }, () => [0])
  let built: number[] = []
  for (let id = 1; id <= count; id++) reporter.add(id, () => ({ isBuilt: built.push(id) > 0 }), { signs: () => signs[id] })
  const sweep = Math.ceil(count / SWEPT)
  const builtIn = (periods: number): number[] => {
    built = []
    for (let i = 0; i < periods; i++) {
      pipe.flush()
      vi.advanceTimersByTime(REPORT_MS)
    }
    return built
  }
  expect(builtIn(20 * beat)).toHaveLength(20 * AUDITED)

  signs[140] = [1]
  signs[141] = undefined
  expect(builtIn(sweep)).toEqual(expect.arrayContaining([140, 141]))
  expect(builtIn(sweep)).toContain(141)
  expect(built).not.toContain(140)

  reporter.soon(142)
  expect(builtIn(1)).toContain(142)
  reporter.outdateAll()
  expect(new Set(builtIn(sweep)).size).toBe(count)
  // A change without a sign is found too.
  expect(new Set(builtIn(beat * count / AUDITED)).size).toBe(count)
})

it('spends a limited time on a round while many handles change, and gives each its turn', () => {
  vi.useFakeTimers()
  let spent = 0
  vi.spyOn(systemClock, 'now').mockImplementation(() => Date.now() + spent)
  const pipe = new Pipe<Message>(new Duplex({ read: () => {}, writev: (_chunks, take) => { take() } }) as Socket, true)
  const reporter = new Reporter(new Calls<ApplicationSide>(pipe, {}), pipe)
  const built = new Set<number>()
  const read = (id: number): object => {
    built.add(id)
    return { spent: ++spent }
  }
  for (let id = 1; id <= 1_000; id++) reporter.add(id, () => read(id))
  built.clear()
  for (let round = 0; round < 1_000 / ROUND_MS + 1; round++) {
    const before = spent
    pipe.flush()
    vi.advanceTimersByTime(REPORT_MS)
    expect(spent - before).toBe(ROUND_MS)
  }
  expect(built.size).toBe(1_000)
})
