import { expect, it } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { ConnectionMonitor, PATIENCE } from '../../../src/mesh/peers/connection-monitor.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Clock } from '../../../src/base/async/clock.js'
import type { Connection } from '@libp2p/interface'

const KINDS = ['relay', 'idle', 'request'] as const

/** A connection whose probe gets no response, in a process that loses an hour before each timer if it `isPaused`. */
function scene (isPaused: boolean) {
  const manual = new ManualClock()
  const socket = { bytesRead: 0 }
  const connection = {
    status: 'open', streams: [], timeline: { open: 0 }, maConn: { socket },
    newStream: async () => await new Promise(() => {}),
    abort: () => { connection.status = 'aborted' }
  }
  let pausedMs = 0
  const clock: Clock = {
    now: () => manual.now() + pausedMs,
    wall: () => manual.wall() + pausedMs,
    setImmediate: fire => manual.setImmediate(() => {
      // The peer's data has waited in the socket, which is read after the overdue timers.
      if (isPaused) socket.bytesRead++
      fire()
    }),
    setTimer: (ms, fire) => manual.setTimer(ms, () => {
      if (isPaused) pausedMs += 3_600_000
      fire()
    })
  }
  const stopping = new AbortController()
  const monitor = new ConnectionMonitor({ clock, log: silentLog, signal: stopping.signal })
  return { manual, monitor, stopping, connection: connection as unknown as Connection }
}

it.each(KINDS)('closes a silent connection at the limit of the need "%s", and not before', async kind => {
  const { manual, monitor, connection } = scene(false)
  const check = monitor.check([connection], { kind })
  await manual.advance(PATIENCE[kind].limitMs - 1)
  expect(connection.status).toBe('open')
  await manual.advance(100)
  expect([await check, connection.status]).toEqual([true, 'aborted'])
})

it.each(['relay', 'idle'] as const)('takes a pause of this process for no silence, with the need "%s"', async kind => {
  const { manual, monitor, connection } = scene(true)
  const check = monitor.check([connection], { kind })
  await manual.advance(2 * PATIENCE[kind].limitMs)
  expect([await check, connection.status]).toEqual([false, 'open'])
})

it('lets no request into a connection that has only old data to show after a sleep', async () => {
  const { manual, monitor, connection } = scene(true)
  const check = monitor.check([connection], { kind: 'request' })
  await manual.advance(2 * PATIENCE.request.limitMs)
  expect([await check, connection.status]).toEqual([true, 'aborted'])
})

it('closes nothing and keeps no timer once the node stops', async () => {
  const { manual, monitor, stopping, connection } = scene(false)
  const check = monitor.check([connection], { kind: 'idle' })
  stopping.abort()
  await manual.advance(1)
  expect([await check, connection.status, manual.pending]).toEqual([false, 'open', 0])
})
