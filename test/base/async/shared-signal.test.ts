import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { bounded, Deadlines, pause } from '../../../src/base/async/signals.js'
import { TaskLimit } from '../../../src/scheduling/task-limit.js'

const [deadlines, noTurns] = [new Deadlines(systemClock), new TaskLimit(0)]
const WAITS = {
  pause: async (signal: AbortSignal) => { await pause(systemClock, 60_000, signal) },
  bounded: async (signal: AbortSignal) => await bounded(new Promise(() => {}), { deadlines, ms: 60_000, signal }),
  turn: async (signal: AbortSignal) => { await noTurns.run(async () => {}, signal) }
}

// To add or remove a listener, Node goes through all the others.
it.each(Object.entries(WAITS))('a thousand waits share one listener of their signal: %s', async (_, wait) => {
  const stop = new AbortController()
  const ends = Promise.allSettled(Array.from({ length: 1_000 }, async () => await wait(stop.signal)))
  expect(getEventListeners(stop.signal, 'abort')).toHaveLength(1)
  stop.abort(new Error('enough'))
  expect(new Set((await ends).map(end => end.status === 'rejected' && end.reason))).toEqual(new Set([stop.signal.reason]))
})
