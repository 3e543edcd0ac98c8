import { streamPair } from '@libp2p/utils'
import { peerIdFromString } from '@libp2p/peer-id'
import { expect, it, vi } from 'vitest'
import { GroupKeyRings } from '../../../src/wire/link/group-key-rings.js'
import { Link } from '../../../src/wire/link/link.js'
import { linkCounters } from '../../../src/wire/link/link-stats.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { LinkHost } from '../../../src/wire/link/link.js'
import type { Connection, Stream } from '@libp2p/interface'

const PEER = '12D3KooWQoMLsHpq7qkqAWqJDZxJVHVDFpxVNMEzUMZSZqGE2Kwk'
const timings = { livenessMs: 100, deadMs: 400, abandonMs: 2_000, dialTimeoutMs: 60_000, redialMinMs: 10, redialMaxMs: 100 }

function held (clock: ManualClock, connection: Connection): { link: Link, counters: ReturnType<typeof linkCounters> } {
  const counters = linkCounters()
  const nothing = (): void => {}
  const host: LinkHost = {
    clock, counters, timings, random: () => 0.5, maxFrameBytes: 1 << 20, maxControlQueueBytes: 1 << 20, maxLogQueueBytes: 1 << 20,
    runOnLimitedConnection: false, self: 'me', groups: new GroupKeyRings(), salt: () => new Uint8Array(32),
    connections: () => [connection], dial: async () => connection, schedule: lane => { lane.flush() },
    onReply: nothing, onUp: nothing, onDown: nothing, onIdle: nothing, warn: nothing
  }
  const link = new Link(PEER, peerIdFromString(PEER), host)
  link.hold(true)
  return { link, counters }
}

it('a link gives a peer the full time to respond after its first lane is open', async () => {
  const clock = new ManualClock()
  await clock.advance(10 * timings.abandonMs)
  const streams = [(await streamPair())[0], (await streamPair())[0]]
  const opened: Array<(stream: Stream) => void> = []
  const aborted: Error[] = []
  const connection = {
    newStream: async () => new Promise<Stream>(resolve => { opened.push(resolve) }),
    abort: (err: Error) => { aborted.push(err) }
  } as unknown as Connection
  const { link, counters } = held(clock, connection)
  const [control, log] = streams as [Stream, Stream]
  opened[0]?.(control)
  await settle()
  expect(link.control.attached).toBe(true)
  expect(link.log.attached).toBe(false)

  link.tick(0)
  expect(aborted).toEqual([])
  await clock.advance(timings.abandonMs)
  link.tick(0)
  expect(aborted).toEqual([])
  opened[1]?.(log)
  await settle()
  link.tick(0)
  expect(counters.abandoned).toBe(0)

  await clock.advance(timings.abandonMs + 1)
  link.tick(0)
  expect(aborted.map(err => err.message)).toEqual(['the peer is silent'])
  await link.close(AbortSignal.timeout(1_000))
})

it('a link notices a silent peer in the usual time right after this process was stopped', async () => {
  const clock = new ManualClock()
  const connection = { newStream: async () => (await streamPair())[0] } as unknown as Connection
  const { link } = held(clock, connection)
  await vi.waitFor(() => { expect([link.control.attached, link.log.attached]).toEqual([true, true]) })
  const stoppedMs = 100 * timings.deadMs
  await clock.advance(stoppedMs)
  // The process reads its sockets before its overdue timer fires.
  link.heard()
  link.tick(stoppedMs)
  expect(link.up).toBe(true)

  await clock.advance(timings.deadMs + 1)
  link.tick(0)
  expect(link.up).toBe(false)
  await link.close(AbortSignal.timeout(1_000))
})
