import { Socket } from 'node:net'
import { expect, it } from 'vitest'
import { sendSignsOfLife } from '../../../src/mesh/libp2p/signs-of-life.js'
import type { Connection } from '@libp2p/interface'

/** Returns the number of signs that a node sends while it reads this many bytes every 50 ms, for five seconds. */
function signsFor (bytes: number, isResponding: boolean): number {
  let [now, signs, written] = [0, 0, 0]
  const socket = Object.defineProperty(new Socket(), 'bytesWritten', { get: () => written })
  const muxer = { status: 'open', sendFrame: () => { signs++; written += 30 } }
  const connection = { status: 'open', multiplexer: '/yamux/1.0.0', maConn: { socket }, muxer } as unknown as Connection
  sendSignsOfLife(connection, { now: () => now })
  for (; now < 5_000; now += 50) {
    if (isResponding) written++
    socket.emit('data', new Uint8Array(bytes))
  }
  socket.destroy()
  return signs
}

it('shows life at least twice a second while a long message arrives', () => { expect(signsFor(1_400, false)).toBeGreaterThanOrEqual(10) })

it('adds nothing to the data that the node sends anyway', () => { expect(signsFor(1_400, true)).toBe(0) })

it('does not answer signs with signs', () => { expect(signsFor(30, false)).toBe(0) })
