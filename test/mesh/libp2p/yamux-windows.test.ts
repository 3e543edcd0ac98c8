import { yamux } from '@chainsafe/libp2p-yamux'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { limitFrames } from '../../../src/mesh/libp2p/frame-limit.js'
import { pace } from '../../../src/mesh/libp2p/send-window.js'
import { tunedYamux } from '../../../src/mesh/libp2p/tuning.js'
import { allowWideWindow, roundTripOf, seemsFar } from '../../../src/mesh/libp2p/yamux-windows.js'
import type { MessageStream, Stream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'
import type { Uint8ArrayList } from 'uint8arraylist'

const MIB = 1 << 20
const HOP = '/libp2p/circuit/relay/0.2.0/hop'
const block = new Uint8Array(MIB)
const [{ log }] = multiaddrConnectionPair()

function newNode (): StreamMuxerFactory {
  const factory = tunedYamux({ streamOptions: { maxStreamWindowSize: MIB } })()
  limitFrames([factory])
  return factory
}

/** One end of a path with a delay, a rate, and a queue without a limit. */
class End extends EventTarget {
  readonly status = 'open'
  readonly log = log
  other!: End
  /** Most bytes that have waited for their turn on the path. */
  mostQueued = 0
  /** The other end reads only once in this time, as a busy process does. */
  roundMs = 1
  sends = 0
  #freeAt = 0

  constructor (readonly direction: string, public delayMs: number, public bytesPerMs: number) { super() }

  send (data: { byteLength: number }): boolean {
    const now = performance.now()
    this.#freeAt = Math.max(this.#freeAt, now) + data.byteLength / this.bytesPerMs
    this.mostQueued = Math.max(this.mostQueued, (this.#freeAt - now) * this.bytesPerMs)
    this.sends++
    const readAt = Math.ceil((this.#freeAt + this.delayMs) / this.roundMs) * this.roundMs
    setTimeout(() => this.other.dispatchEvent(Object.assign(new Event('message'), { data })), readAt - now)
    return true
  }
}

interface Transfer { readonly sender: Stream, readonly receiver: Stream, readonly path: End, readonly muxers: StreamMuxer[], received: number }

/** Opens a stream over a new connection. */
async function open ({ roundTripMs = 200, bytesPerMs = 1e9, node = newNode(), frameBytes = 65_536 } = {}): Promise<Transfer> {
  const [a, b] = ['outbound', 'inbound'].map(direction => new End(direction, roundTripMs / 2, bytesPerMs))
  a.other = b
  b.other = a
  const muxer = (factory: StreamMuxerFactory, end: End): StreamMuxer => factory.createStreamMuxer(end as unknown as MessageStream)
  const [from, to] = [muxer(newNode(), a), muxer(node, b)]
  const accepted = new Promise<Stream>(resolve => { to.addEventListener('stream', ({ detail }) => { resolve(detail as Stream) }) })
  const sender = await from.createStream() as Stream
  // As the shortcuts do on a real connection.
  const framing = sender as unknown as { sendData: (data: Uint8ArrayList) => unknown }
  const { sendData } = framing
  framing.sendData = data => sendData.call(sender, data.sublist(0, Math.min(data.byteLength, frameBytes)))
  await vi.advanceTimersByTimeAsync(4 * roundTripMs + 10)
  const transfer = { sender, receiver: await accepted, path: a, muxers: [from, to], received: 0 }
  transfer.receiver.addEventListener('message', ({ data }) => { transfer.received += data.byteLength })
  return transfer
}

/** Sends as much as the window allows. Returns the MiB that have arrived in each period. */
async function flood (transfer: Transfer, periods: number, periodMs = 202): Promise<number[]> {
  const arrived: number[] = []
  for (let i = 0; i < periods; i++) {
    const before = transfer.received
    while (transfer.sender.writeBufferLength < 20 * MIB) transfer.sender.send(block)
    await vi.advanceTimersByTimeAsync(periodMs)
    arrived.push((transfer.received - before) / MIB)
  }
  return arrived
}

const windowOf = ({ receiver }: Transfer): number => (receiver as unknown as { recvWindow: number }).recvWindow

describe('the window of a stream', () => {
  beforeEach(() => { vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] }) })
  afterEach(() => { vi.useRealTimers() })

  it('goes by the ping of libp2p only if no stream measures the round trip', async () => {
    const { sender } = await open({ roundTripMs: 2 })
    const connections = [{ rtt: 50, streams: [sender] }, { rtt: 50, streams: [{}] }, { rtt: 2, streams: [{}] }, { streams: [] }]
    expect(connections.map(seemsFar)).toEqual([false, true, false, false])
  })

  it('grows with each round trip, up to 16 MiB', async () => {
    const transfer = await open({ frameBytes: MIB / 4 })
    allowWideWindow(transfer.receiver)
    expect(roundTripOf(transfer.receiver)).toBeCloseTo(200, -1)
    const arrived = await flood(transfer, 28, 210)
    expect(arrived[7]).toBeGreaterThan(4)
    expect(windowOf(transfer)).toBe(16 * MIB)
  })

  it.each([[true, 'open'], [false, 'closed']])('admits a frame over the fixed size only if it has grown (%s)', async (isWide, status) => {
    const transfer = await open({ frameBytes: MIB / 4 })
    if (isWide) allowWideWindow(transfer.receiver)
    await flood(transfer, 8)
    const header = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1, 0, 0x20, 0, 0)
    const connection = Object.assign(transfer.path.other, { abort: () => {} })
    connection.dispatchEvent(Object.assign(new Event('message'), { data: header }))
    expect(transfer.muxers[1].status).toBe(status)
  })

  it.each([2_000, 20_000])('fills a path of %i bytes per ms, and keeps its queue near 1 MiB', async bytesPerMs => {
    const transfer = await open({ bytesPerMs })
    allowWideWindow(transfer.receiver)
    const arrived = await flood(transfer, 10, 400)
    expect(arrived[9] * MIB / 400).toBeGreaterThan(0.85 * bytesPerMs)
    expect(transfer.path.mostQueued).toBeLessThan(1.3 * MIB)
    // The window has stopped growing now.
    transfer.path.mostQueued = 0
    await flood(transfer, 2, 400)
    expect(transfer.path.mostQueued).toBeLessThan(MIB)
  })

  it('does not keep growing on a slow path if the sender puts a whole window into one frame', async () => {
    const transfer = await open({ bytesPerMs: 2_000, frameBytes: Infinity })
    allowWideWindow(transfer.receiver)
    await flood(transfer, 20, 1_000)
    expect(transfer.path.mostQueued).toBeLessThan(1.5 * MIB)
  })

  it('stays at 1 MiB on a short path', async () => {
    const transfer = await open({ roundTripMs: 2 })
    allowWideWindow(transfer.receiver)
    await flood(transfer, 2, 20)
    expect([roundTripOf(transfer.receiver), windowOf(transfer)]).toEqual([0, MIB])
  })

  it('stays at 1 MiB for other protocols', async () => {
    const transfer = await open()
    await flood(transfer, 6)
    expect(windowOf(transfer)).toBe(MIB)
  })

  it('sends no more if the reader pauses again while it gets the buffered data', async () => {
    const transfer = await open()
    transfer.receiver.addEventListener('message', () => { transfer.receiver.pause() })
    await flood(transfer, 2)
    transfer.receiver.resume()
    await flood(transfer, 12)
    expect(transfer.receiver.status).toBe('open')
    expect(transfer.receiver.readBufferLength).toBeLessThanOrEqual(MIB)
  })

  it('of relayed connections comes from one budget, which a closed stream returns', async () => {
    const node = newNode()
    const stall = async (): Promise<Transfer> => {
      const transfer = await open({ node, frameBytes: MIB / 4 })
      Object.assign(transfer.receiver, { protocol: HOP })
      await flood(transfer, 16)
      transfer.receiver.pause()
      await flood(transfer, 2)
      expect(transfer.receiver.status).toBe('open')
      return transfer
    }
    const stalled: Transfer[] = []
    for (let i = 0; i < 11; i++) stalled.push(await stall())
    const held = stalled.map(({ receiver }) => receiver.readBufferLength / MIB)
    expect(held[0]).toBeGreaterThan(6)
    expect(held[10]).toBeLessThanOrEqual(1)
    expect(held.reduce((sum, each) => sum + each)).toBeLessThanOrEqual(64 + 11)
    stalled[0].receiver.abort(new Error('done'))
    expect((await stall()).receiver.readBufferLength).toBeGreaterThan(6 * MIB)
  })
})

describe('the send window of a connection', () => {
  beforeEach(() => { vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] }) })
  afterEach(() => { vi.useRealTimers() })

  async function openPaced (options: Parameters<typeof open>[0]): Promise<Transfer> {
    const transfer = await open(options)
    allowWideWindow(transfer.receiver)
    pace(transfer.sender)
    return transfer
  }

  async function addStream ({ path, muxers }: Transfer): Promise<Transfer> {
    const [from, to] = muxers
    const accepted = new Promise<Stream>(resolve => { to.addEventListener('stream', ({ detail }) => { resolve(detail as Stream) }) })
    const sender = await from.createStream() as Stream
    await vi.advanceTimersByTimeAsync(100)
    const transfer = { sender, receiver: await accepted, path, muxers, received: 0 }
    transfer.receiver.addEventListener('message', ({ data }) => { transfer.received += data.byteLength })
    pace(sender)
    return transfer
  }

  /** Returns the bytes for each ms that arrive in a flood, and the longest wait on the path in ms. */
  async function measure (transfer: Transfer, ms = 4_000): Promise<{ rate: number, queueMs: number }> {
    const before = transfer.received
    transfer.path.mostQueued = 0
    await flood(transfer, ms / 400, 400)
    return { rate: (transfer.received - before) / ms, queueMs: transfer.path.mostQueued / transfer.path.bytesPerMs }
  }

  it.each([[32, 20, 700], [125, 20, 250], [1_000, 20, 250], [125, 400, 700], [2_000, 200, 400]])(
    'fills a path of %i bytes per ms and %i ms, with a queue below %i ms', async (bytesPerMs, roundTripMs, limitMs) => {
      const transfer = await openPaced({ bytesPerMs, roundTripMs })
      await measure(transfer)
      const { rate, queueMs } = await measure(transfer, 12_000)
      expect(rate).toBeGreaterThan(0.93 * bytesPerMs)
      expect(queueMs).toBeLessThan(limitMs)
    })

  it('keeps the queue short from the start, also for a peer with plain yamux', async () => {
    const transfer = await openPaced({ bytesPerMs: 125, roundTripMs: 20, node: yamux()() })
    const { rate, queueMs } = await measure(transfer)
    expect(rate).toBeGreaterThan(115)
    expect(queueMs).toBeLessThan(700)
  })

  it.each([
    ['a long, fast path', 200, 1],
    ['a busy receiver', 2, 300]
  ])('costs %s little throughput', async (_, roundTripMs, roundMs) => {
    const rates: number[] = []
    for (const isPaced of [false, true]) {
      const transfer = await open({ roundTripMs, bytesPerMs: 12_000 })
      allowWideWindow(transfer.receiver)
      transfer.path.roundMs = roundMs
      if (isPaced) pace(transfer.sender)
      await measure(transfer, 2_400)
      rates.push((await measure(transfer, 2_400)).rate)
      transfer.sender.abort(new Error('done'))
    }
    expect(rates[1]).toBeGreaterThan(0.9 * rates[0])
  })

  it('recovers when the round trip grows in the middle of a transfer', async () => {
    const transfer = await openPaced({ bytesPerMs: 1_000, roundTripMs: 20 })
    await measure(transfer)
    transfer.path.delayMs = 300
    await measure(transfer, 8_000)
    expect((await measure(transfer)).rate).toBeGreaterThan(900)
  })

  it('forgets a fast path during a pause', async () => {
    const transfer = await openPaced({ bytesPerMs: 100_000, roundTripMs: 2 })
    transfer.sender.send(block)
    await vi.advanceTimersByTimeAsync(11_000)
    transfer.path.bytesPerMs = 125
    expect((await measure(transfer)).queueMs).toBeLessThan(700)
  })

  it('is shared equally by two streams, and lets the small send of a third pass', async () => {
    const first = await openPaced({ bytesPerMs: 125, roundTripMs: 20 })
    const [second, third] = [await addStream(first), await addStream(first)]
    second.sender.send(block)
    await measure(first, 8_000)
    expect(second.received / first.received).toBeCloseTo(1, 0)
    third.sender.send(block.subarray(0, 200))
    expect(third.sender.writeBufferLength).toBe(0)
  })

  it('sends no ping for a few small messages', async () => {
    const { sender, path } = await openPaced({ roundTripMs: 20 })
    const before = path.sends
    for (let i = 0; i < 50; i++) sender.send(block.subarray(0, 200))
    expect(path.sends - before).toBe(50)
  })
})
