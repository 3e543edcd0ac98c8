import { describe, expect, it } from 'vitest'
import { WorkWindow } from '../../src/scheduling/work-window.js'
import type { Flight } from '../../src/scheduling/work-window.js'

/** A server behind a path. Each phase keeps the window full for 30 s, and returns the rate and the latency of its last 10 s. */
function server (): (phase: { unitMs: number, pathMs: number }) => { share: number, latencyMs: number } {
  const window = new WorkWindow({ least: 64, first: 1_024, most: 65_536, delayMs: 50 })
  const flights: Array<{ flight: Flight, endsAt: number }> = []
  let [now, freeAt] = [0, 0]
  return ({ unitMs, pathMs }) => {
    let [done, latencyMs] = [0, 0]
    for (const end = now + 30_000; now < end;) {
      while (window.hasRoom) {
        freeAt = Math.max(freeAt, now + pathMs) + 16 * unitMs
        flights.push({ flight: window.enter(16, now), endsAt: freeAt })
      }
      const [{ flight, endsAt }] = flights.splice(0, 1)
      now = endsAt
      window.leave(flight)
      window.adapt(flight, now, 0, true)
      if (now < end - 10_000) continue
      done += flight.work
      latencyMs = Math.max(latencyMs, window.latencyMs)
    }
    return { share: done * unitMs / 10_000, latencyMs }
  }
}

describe('a window of work', () => {
  it('keeps a server busy with a short queue, while the cost of work and the distance change', () => {
    const run = server()
    for (const [unitMs, pathMs] of [[0.05, 1], [0.5, 1], [0.05, 300], [0.5, 300]]) {
      const { share, latencyMs } = run({ unitMs, pathMs })
      expect(share, `${unitMs} ${pathMs}`).toBeGreaterThan(0.95)
      expect(latencyMs, `${unitMs} ${pathMs}`).toBeLessThan(2 * pathMs + 120)
    }
  })

  it('grows only while work waits, and forgets a size that it no longer needs', () => {
    const window = new WorkWindow({ least: 64, first: 512, most: 65_536, delayMs: 50 })
    const sizeAfter = (work: number, now: number, mayGrow: boolean): number => {
      const flight = window.enter(work, now)
      window.leave(flight)
      window.adapt(flight, now + 1, 0, mayGrow)
      return window.size
    }
    expect([sizeAfter(1_024, 0, false), sizeAfter(512, 10, true), sizeAfter(1, 1_000, false), sizeAfter(1, 5_000, false)]).toEqual([512, 2_048, 2_048, 512])
  })
})
