import { streamPair } from '@libp2p/utils'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, vi } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { ConnectionMonitor, PATIENCE } from '../../../src/mesh/peers/connection-monitor.js'
import { GroupKeyRings } from '../../../src/wire/link/group-key-rings.js'
import { Link } from '../../../src/wire/link/link.js'
import { linkCounters } from '../../../src/wire/link/link-stats.js'
import { usableConnections } from '../../../src/wire/stream/dialer.js'
import { from, to } from '../arbitraries.js'
import { FakeStream } from '../../fuzz/fake-stream.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { Message } from '../../../src/raft/types.js'
import type { LinkHost } from '../../../src/wire/link/link.js'
import type { FramedStream } from '../../../src/wire/stream/framed-stream.js'
import type { Connection, Stream } from '@libp2p/interface'

const remoteAddr = multiaddr('/ip4/10.0.0.1/tcp/4001')

const PEER = '12D3KooWQoMLsHpq7qkqAWqJDZxJVHVDFpxVNMEzUMZSZqGE2Kwk'
const timings = { livenessMs: 100, deadMs: 400, dialTimeoutMs: 60_000, redialMinMs: 10, redialMaxMs: 100 }

type Dial = () => Promise<Connection>

function held (
  clock: ManualClock, connection: Connection, own: Partial<LinkHost> = {}, dial?: Dial
): { link: Link, counters: ReturnType<typeof linkCounters> } {
  const monitor = new ConnectionMonitor({ clock, log: silentLog, signal: new AbortController().signal })
  const counters = linkCounters()
  const nothing = (): void => {}
  const host: LinkHost = {
    clock, counters, timings, random: () => 0.5, maxFrameBytes: 1 << 20, maxControlQueueBytes: 1 << 20, maxLogQueueBytes: 1 << 20,
    runOnLimitedConnection: false, self: 'me', groups: new GroupKeyRings(), salt: () => new Uint8Array(32),
    connections: () => [connection], dial: async () => connection, schedule: lane => { lane.flush() },
    checkSilent: async (used, holds, redials) => await monitor.check(used, { kind: 'link', holds, dial: redials ? dial : undefined }),
    onReply: nothing, onUp: nothing, onDown: nothing, onIdle: nothing, warn: nothing, ...own
  }
  const link = new Link(PEER, peerIdFromString(PEER), host)
  link.hold(true)
  return { link, counters }
}

it('a link gives a peer the full time to respond after its first lane is open', async () => {
  const clock = new ManualClock()
  const { limitMs } = PATIENCE.link
  await clock.advance(10 * limitMs)
  const streams = [(await streamPair())[0], (await streamPair())[0]]
  const opened: Array<(stream: Stream) => void> = []
  const aborted: Error[] = []
  const connection = {
    remoteAddr, status: 'open', timeline: { open: 0 }, newStream: async () => new Promise<Stream>(resolve => { opened.push(resolve) }),
    abort: (err: Error) => { aborted.push(err) }
  } as unknown as Connection
  const { link, counters } = held(clock, connection, { timings: { ...timings, deadMs: 2_000 } })
  const [control, log] = streams as [Stream, Stream]
  opened[0]?.(control)
  await settle()
  expect(link.control.attached).toBe(true)
  expect(link.log.attached).toBe(false)

  const pass = async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= timings.livenessMs) {
      link.tick(0)
      await clock.advance(timings.livenessMs)
    }
  }
  await pass(limitMs / 2)
  opened[1]?.(log)
  await settle()
  await pass(limitMs)
  expect([aborted, counters.abandoned]).toEqual([[], 0])

  await pass(limitMs / 2)
  expect([aborted.map(err => err.message), counters.abandoned]).toEqual([['the connection has gone silent'], 1])
  await link.close()
})

it('a link notices a silent peer in the usual time right after this process was stopped', async () => {
  const clock = new ManualClock()
  const connection = { remoteAddr, timeline: { open: 0 }, newStream: async () => (await streamPair())[0] } as unknown as Connection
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
  await link.close()
})

describe('a link with relayed connections', () => {
  const theirLane = (): FramedStream => ({ abort: () => {}, close: async () => {} }) as unknown as FramedStream

  async function linked (direct: boolean, dialAnother?: Dial) {
    const clock = new ManualClock()
    const all: Connection[] = []
    const downs: string[] = []
    const connect = (isDirect: boolean): Connection => {
      const streams: Stream[] = []
      const connection = {
        direct: isDirect,
        status: 'open',
        timeline: { open: all.length },
        remoteAddr, newStream: async () => streams[streams.push((await streamPair())[0]) - 1],
        abort: (error: Error) => {
          connection.status = 'aborted'
          for (const stream of streams) stream.abort(error)
        }
      } as unknown as Connection
      all.push(connection)
      return connection
    }
    const first = connect(direct)
    const { link } = held(clock, first, {
      connections: () => usableConnections(all), onDown: (_, reason) => { downs.push(reason) }
    }, dialAnother)
    const runsOn = async (connection: Connection): Promise<void> => {
      await vi.waitFor(async () => {
        await clock.advance(timings.redialMaxMs)
        expect([link.control.connection, link.log.connection].map(used => all.indexOf(used as Connection))).toEqual([0, 1].map(() => all.indexOf(connection)))
      }, { interval: 5 })
    }
    await runsOn(first)
    const firstLane = theirLane()
    link.accept('control', firstLane, first)
    return { clock, link, first, firstLane, connect, runsOn, downs, [Symbol.asyncDispose]: async () => { await link.close() } }
  }

  it('moves its lanes to a new direct connection, and stays up', async () => {
    await using test = await linked(false)
    const direct = test.connect(true)
    test.link.onConnection(direct)
    await test.runsOn(direct)
    // A lane that the peer opened earlier may arrive later, because the relay is slower.
    test.link.accept('control', theirLane(), direct)
    test.link.accept('control', theirLane(), test.first)
    await test.runsOn(direct)
    expect([test.link.up, test.downs, direct.status, test.first.status]).toEqual([true, [], 'open', 'open'])
  })

  it('gives up a direct connection that the peer has left for a relay', async () => {
    await using test = await linked(true)
    const relayed = test.connect(false)
    test.link.accept('control', theirLane(), relayed)
    await test.runsOn(relayed)
    expect(test.first.status).toBe('aborted')
  })

  it('takes another relay as soon as the peer is silent', async () => {
    let second: Connection | undefined
    await using test = await linked(false, async () => second = test.connect(false))
    await test.clock.advance(timings.deadMs + 1)
    test.link.tick(0)
    await test.clock.advance(1)
    await test.runsOn(second as Connection)
    expect(test.first.status).toBe('aborted')
  })

  it('moves its lanes from a silent relay, although it hears the peer through another', async () => {
    await using test = await linked(false)
    const theirs = test.connect(false)
    // The peer's old lane was reset, so the new one does not show that it has moved.
    test.link.onInboundClosed('control', test.firstLane)
    test.link.accept('control', theirLane(), theirs)
    await test.runsOn(test.first)
    test.link.leave(test.first)
    await test.runsOn(theirs)
    expect([test.link.up, test.downs, test.first.status]).toEqual([true, [], 'open'])
  })

  it("does not move its lanes to the peer's connection if that has the same silent relay", async () => {
    await using test = await linked(false)
    const theirs = test.connect(false)
    test.link.onInboundClosed('control', test.firstLane)
    test.link.accept('control', theirLane(), theirs)
    const working = test.connect(false)
    for (const silent of [theirs, test.first]) test.link.leave(silent)
    await test.runsOn(working)
    expect(test.link.up).toBe(true)
  })

  it('keeps its lanes beside those of the peer until the peer is silent', async () => {
    await using test = await linked(false)
    test.connect(false)
    test.link.leave(test.first)
    expect([test.link.control.attached, test.link.log.attached]).toEqual([true, true])
  })

  it('keeps its relay if the silent peer was only busy', async () => {
    await using test = await linked(false, async () => {
      test.link.heard()
      return test.connect(false)
    })
    await test.clock.advance(timings.deadMs + 1)
    test.link.tick(0)
    await test.clock.advance(timings.deadMs)
    expect([test.downs.length, test.link.up, test.first.status]).toEqual([1, true, 'open'])
  })
})

it('a link sends large appends in turns of the scheduler, and small ones and heartbeats at once', async () => {
  const [control, log] = [new FakeStream(), new FakeStream()]
  const unopened = [control, log]
  const connection = { remoteAddr, newStream: async () => unopened.shift()?.asStream } as unknown as Connection
  const steps: Array<() => void> = []
  const scheduler = { serving: () => ({ isOver: true, turn: async () => {}, run: (step: () => void) => { steps.push(step) } }) }
  const { link } = held(new ManualClock(), connection, { scheduler })
  await settle()
  const send = (clusterId: Uint8Array, messages: Message[]): void => { link.send({ clusterId, from, to, messages }) }
  const append = (bytes: number): Message => ({
    type: 'append', from, to, term: 1, prevIndex: 0, prevTerm: 0, commit: 0,
    entries: [{ index: 1, term: 1, kind: 'command', time: 0, data: new Uint8Array(bytes) }]
  })
  const sentKilobytes = (): number[] => log.frames.slice(1).map(({ length }) => Math.floor(length / 1_000))
  const [busy, quiet] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)]
  send(busy, [append(200_000), append(201_000), append(202_000), { type: 'heartbeat', from, to, term: 1, commit: 0, read: 0 }])
  send(quiet, [append(1_000)])
  expect([sentKilobytes(), control.frames.length, steps.length]).toEqual([[1], 2, 1])
  steps.shift()?.()
  expect([sentKilobytes(), steps.length]).toEqual([[1, 200], 1])
  await link.close()
  expect(sentKilobytes()).toEqual([1, 200, 201, 202])
})
