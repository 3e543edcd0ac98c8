import { Socket } from 'node:net'
import { expect, it } from 'vitest'
import { bytesReceived, reportSilence, sendSignsOfLife } from '../../../src/mesh/libp2p/signs-of-life.js'
import type { Connection } from '@libp2p/interface'

const SIGN_BYTES = 30

/** One end of a connection. */
class End {
  now = 0
  /** The headers of the signs that this end has sent. */
  readonly signs: object[] = []
  readonly socket = Object.defineProperties(new Socket(), {
    bytesRead: { value: 0, writable: true }, bytesWritten: { value: 0, writable: true }
  }) as Socket & { bytesRead: number, bytesWritten: number }

  readonly muxer = {
    status: 'open',
    sendFrame: (header: object) => { this.signs.push(header); this.socket.bytesWritten += SIGN_BYTES },
    handleStreamMessage: (_: { header: object }) => {}
  }

  readonly connection = { status: 'open', multiplexer: '/yamux/1.0.0', maConn: this, muxer: this.muxer } as unknown as Connection

  constructor () { sendSignsOfLife(this.connection, { now: () => this.now }) }

  read (bytes: number): void {
    this.socket.bytesRead += bytes
    this.socket.emit('data', new Uint8Array(bytes))
  }

  readSignsOf (other: End): void {
    for (const header of other.signs.splice(0)) {
      this.read(SIGN_BYTES)
      this.muxer.handleStreamMessage({ header })
    }
  }

  /** Reads a frame of a stream, and returns whether it counts as life. */
  countsHeartbeat (): boolean {
    const before = bytesReceived(this.connection)
    this.read(50)
    this.muxer.handleStreamMessage({ header: { type: 0, flag: 0, streamID: 3, length: 1 } })
    return bytesReceived(this.connection) !== before
  }
}

/** Returns the number of signs that a node sends while it reads this many bytes every 50 ms, for five seconds. */
function signsFor (bytes: number, isResponding: boolean): number {
  const end = new End()
  for (; end.now < 5_000; end.now += 50) {
    if (isResponding) end.socket.bytesWritten++
    end.read(bytes)
  }
  return end.signs.length
}

it('shows life at least twice a second while a long message arrives', () => { expect(signsFor(1_400, false)).toBeGreaterThanOrEqual(10) })

it('adds nothing to the data that the node sends anyway', () => { expect(signsFor(1_400, true)).toBe(0) })

it('does not answer signs with signs', () => { expect(signsFor(SIGN_BYTES, false)).toBe(0) })

it('counts no bytes of a peer that reports silence, until that peer reads a byte', () => {
  const [leader, follower] = [new End(), new End()]
  expect(follower.countsHeartbeat()).toBe(true)
  reportSilence(leader.connection)
  follower.readSignsOf(leader)
  expect([follower.countsHeartbeat(), follower.countsHeartbeat()]).toEqual([false, false])
  leader.read(1)
  follower.readSignsOf(leader)
  expect(follower.countsHeartbeat()).toBe(true)
})

it('ends the exchange if both ends have reported silence', () => {
  const [a, b] = [new End(), new End()]
  for (const { connection } of [a, b]) reportSilence(connection)
  for (const [reader, writer] of [[a, b], [b, a], [a, b]]) reader.readSignsOf(writer)
  expect([a.countsHeartbeat(), b.countsHeartbeat()]).toEqual([true, true])
  expect([...a.signs, ...b.signs]).toEqual([])
})
