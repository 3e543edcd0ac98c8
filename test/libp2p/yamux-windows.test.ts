import '../../src/base/polyfill.js'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { tunedYamux } from '../../src/libp2p/tuning.js'
import { allowWideWindow, roundTripOf } from '../../src/libp2p/yamux-windows.js'
import type { MessageStream, Stream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'
import type { Uint8ArrayList } from 'uint8arraylist'

const MIB = 1 << 20
const HOP = '/libp2p/circuit/relay/0.2.0/hop'
const block = new Uint8Array(MIB)
const [{ log }] = multiaddrConnectionPair()
const newNode = (): StreamMuxerFactory => tunedYamux({ streamOptions: { maxStreamWindowSize: MIB } })()

/** One end of a path with a delay, a rate, and a queue without a limit. */
class End extends EventTarget {
  readonly status = 'open'
  readonly log = log
  other!: End
  /** Most bytes that have waited for their turn on the path. */
  mostQueued = 0
  #freeAt = 0

  constructor (readonly direction: string, private readonly delayMs: number, private readonly bytesPerMs: number) { super() }

  send (data: { byteLength: number }): boolean {
    const now = performance.now()
    this.#freeAt = Math.max(this.#freeAt, now) + data.byteLength / this.bytesPerMs
    this.mostQueued = Math.max(this.mostQueued, (this.#freeAt - now) * this.bytesPerMs)
    setTimeout(() => this.other.dispatchEvent(Object.assign(new Event('message'), { data })), Math.ceil(this.#freeAt - now) + this.delayMs)
    return true
  }
}

interface Transfer { readonly sender: Stream, readonly receiver: Stream, readonly path: End, received: number }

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
  const transfer = { sender, receiver: await accepted, path: a, received: 0 }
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

  it('grows with each round trip, up to 16 MiB', async () => {
    const transfer = await open({ frameBytes: MIB / 4 })
    allowWideWindow(transfer.receiver)
    expect(roundTripOf(transfer.receiver)).toBeCloseTo(200, -1)
    const arrived = await flood(transfer, 28, 210)
    expect(arrived[7]).toBeGreaterThan(4)
    expect(windowOf(transfer)).toBe(16 * MIB)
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
