import { Duplex } from 'node:stream'
import { afterEach, expect, it, vi } from 'vitest'
import { Calls } from '../../src/spawn/calls.js'
import { Pipe } from '../../src/spawn/pipe.js'
import { REPORT_MS } from '../../src/spawn/protocol.js'
import { Reporter } from '../../src/spawn/reporter.js'
import type { Message } from '../../src/spawn/calls.js'
import type { ApplicationSide } from '../../src/spawn/protocol.js'
import type { Socket } from 'node:net'

afterEach(() => { vi.useRealTimers() })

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
