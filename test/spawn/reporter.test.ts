import { Duplex } from 'node:stream'
import { afterEach, expect, it, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { Calls } from '../../src/spawn/calls.js'
import { Pipe } from '../../src/spawn/pipe.js'
import { HEARTBEAT_MS, REPORT_MS } from '../../src/spawn/protocol.js'
import { Reporter } from '../../src/spawn/reporter.js'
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
  new Reporter(calls, pipe).add(0, () => ({ frames: ++frames, state, addresses: ['a'] }), ['frames'])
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
