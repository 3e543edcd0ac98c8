import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, vi } from 'vitest'
import { Deadlines } from '../../src/base/async/signals.js'
import { ClosedError, UnavailableError } from '../../src/errors.js'
import { HandleClosedError } from '../../src/base/request-errors.js'
import { CommandStreams } from '../../src/mesh/command-port.js'
import { CommandConnection } from '../../src/wire/command/command-connection.js'
import { freeWhenWritten, RequestLostError } from '../../src/wire/index.js'
import { ManualClock } from '../node/support/manual-clock.js'
import type { RequestLimits } from '../../src/wire/command/command-connection.js'
import type { FrameSource } from '../../src/wire/stream/framed-stream.js'
import type { CommandConnections, RequestBody, Response } from '../../src/wire/index.js'
import type { PeerId } from '@libp2p/interface'

const makePeer = async (): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const [self, other] = await Promise.all([makePeer(), makePeer()])
const body: RequestBody = { namespace: '/raft/t', forwarded: false, timeoutMs: 1, barrier: {} }
const answer: Response = { id: 1, index: { index: 7 } }

type Connection = { request: ReturnType<typeof vi.fn> }

function setup (): { clock: ManualClock, streams: CommandStreams, connection: Connection, opened: { connection?: unknown }, get: ReturnType<typeof vi.fn>, serve: ReturnType<typeof vi.fn> } {
  const clock = new ManualClock()
  const connection: Connection = {
    request: vi.fn(async (_body: RequestBody, { signal }: { signal?: AbortSignal }) => await new Promise<Response>((resolve, reject) => {
      signal?.addEventListener('abort', () => { reject(new RequestLostError('aborted', true, { cause: signal.reason })) })
      clock.setTimer(100, () => { resolve(answer) })
    }))
  }
  const opened: { connection?: unknown } = {}
  const get = vi.fn(async () => (opened.connection = connection) as unknown as CommandConnection)
  const serve = vi.fn(async () => ({ index: { index: 8 } }))
  return { clock, connection, opened, get, serve, streams: new CommandStreams({ get, opened: () => opened.connection } as unknown as CommandConnections, new Deadlines(clock), self, serve) }
}

const write = (bytes: number, namespace = body.namespace): RequestBody =>
  ({ namespace, forwarded: false, timeoutMs: 900, propose: { command: new Uint8Array(bytes), kv: true } })

describe('CommandStreams', () => {
  it("reports a namespace that closes on this node like one on a peer, so that the caller's handle stays open", async () => {
    const { streams, serve } = setup()
    serve.mockRejectedValue(new HandleClosedError('closed here'))
    const error = await streams.request(self, body, { timeoutMs: 100 }).catch((thrown: unknown) => thrown)
    expect((error as Error).constructor).toBe(ClosedError)
  })

  it.each([
    { what: 'frees a bundle that a peer has written', peers: [other], refused: [], left: 0 },
    { what: 'keeps a bundle of which a peer has refused a part', peers: [other], refused: [{ position: 0 }], left: 100_000 },
    { what: 'keeps a bundle that may be in the log of this node', peers: [self, other], refused: [], left: 100_000 }
  ])('$what', async ({ peers, refused, left }) => {
    const { streams, connection } = setup()
    connection.request.mockResolvedValue({ id: 1, proposed: { index: 1, result: new Uint8Array(0), refused } })
    const request = write(100_000)
    const bundle = request.propose?.command as Uint8Array
    freeWhenWritten(bundle)
    for (const peer of peers) await streams.request(peer, request, { timeoutMs: 1_000 })
    expect(bundle.length).toBe(left)
  })

  it('sends a burst of large writes a few at a time, in order, and tells the peer how much time is left', async () => {
    const { clock, streams, connection } = setup()
    const sizes = [1_500_000, 1_500_000, 1_500_000, 10]
    const all = Promise.all(sizes.map(async size => await streams.request(other, write(size), { timeoutMs: 1_000 })))
    await clock.advance(50)
    expect(connection.request).toHaveBeenCalledTimes(2)
    await clock.advance(200)
    await all
    const sent = connection.request.mock.calls.map(([request]) => request as RequestBody)
    expect(sent.map(({ propose }) => propose?.command.length)).toEqual(sizes)
    expect(sent[2].timeoutMs).toBeLessThan(sent[0].timeoutMs)
  })

  it.each([
    { roundTripMs: 0, expected: [4, 4, 4, 4, 4] },
    { roundTripMs: 45, expected: [4, 8, 12, 16, 16] }
  ])('sends $expected MiB of writes at a time with a round trip of $roundTripMs ms', async ({ roundTripMs, expected }) => {
    const { clock, streams, connection, opened } = setup()
    opened.connection = Object.assign(connection, { roundTripMs })
    const request = write(1 << 20)
    const all = Promise.all(Array.from({ length: 60 }, async () => await streams.request(other, request, { timeoutMs: 10_000 })))
    await clock.advance(50)
    for (const count of expected) {
      expect(connection.request).toHaveBeenCalledTimes(count)
      connection.request.mockClear()
      await clock.advance(100)
    }
    await clock.advance(2_000)
    await all
  })

  it('does not send a write that has waited too long or is aborted, and other namespaces do not wait', async () => {
    const { clock, streams, connection } = setup()
    const abort = new AbortController()
    const all = Promise.allSettled([
      streams.request(other, write(8 << 20), { timeoutMs: 1_000 }),
      streams.request(other, write(1 << 20), { timeoutMs: 60 }),
      streams.request(other, write(1 << 20), { timeoutMs: 1_000, signal: abort.signal }),
      streams.request(other, write(1 << 20, '/raft/other'), { timeoutMs: 1_000 })
    ])
    abort.abort()
    await clock.advance(10)
    expect(connection.request).toHaveBeenCalledTimes(2)
    await clock.advance(200)
    expect(await all).toMatchObject([{ value: answer }, { reason: { name: 'BusyError' } }, { reason: { sent: false } }, { value: answer }])
    expect(connection.request).toHaveBeenCalledTimes(2)
  })

  it('does not send a waiting write on a new stream, where it would pass the writes that the old one has lost', async () => {
    const { clock, streams, connection, opened } = setup()
    const stream = opened.connection = Object.assign(connection, { open: true })
    const all = Promise.allSettled([8 << 20, 1 << 20].map(async size => await streams.request(other, write(size), { timeoutMs: 1_000 })))
    await clock.advance(10)
    stream.open = false
    await clock.advance(200)
    expect(await all).toMatchObject([{ value: answer }, { reason: { name: 'RequestLostError', sent: false } }])
  })

  it.each([[2_000, 5_000], [1, 1_000]])('with %i bytes of the peer in each 100 ms, waits %i ms for a download', async (bytes, expectedMs) => {
    const { clock, streams, opened } = setup()
    let endedAt = Infinity
    const connection = opened.connection = {
      bytesReceived: 0,
      request: async (_: RequestBody, { timeout }: RequestLimits) => await new Promise(resolve => timeout?.deadlines.add(timeout.ms, () => { resolve(answer) }))
    }
    const before = clock.now()
    void streams.watch.during(other, streams.request(other, body, { timeoutMs: 1_000, downloadMs: 5_000 }), () => undefined).then(() => { endedAt = clock.now() })
    for (let i = 0; i < 60; i++, connection.bytesReceived += bytes) await clock.advance(100)
    expect(Math.round((endedAt - before) / 1_000) * 1_000).toBe(expectedMs)
  })

  it('opens a stream once, and uses it again', async () => {
    const { clock, streams, get } = setup()
    for (let i = 0; i < 3; i++) {
      const response = streams.request(other, body, { timeoutMs: 1_000 })
      await clock.advance(100)
      expect(await response).toBe(answer)
    }
    expect(get).toHaveBeenCalledTimes(1)
  })

  it('respects the timeout, with one timer for requests that end at the same time', async () => {
    const { clock, streams, get, opened } = setup()
    const silent = { status: 'open', writeStatus: 'writable', writeBufferLength: 0, send: () => true, addEventListener: () => {} } as unknown as FrameSource
    const connection = new CommandConnection(silent, 'other', { maxFrameBytes: 1 << 20, maxInflight: 100, maxInflightBytes: 1 << 20, self: 'self', salt: new Uint8Array(32) })
    // The first request opens the stream, and the others find it open.
    get.mockImplementation(async () => opened.connection = connection)
    const before = clock.now()
    const ends: number[] = []
    for (let i = 0; i < 20; i++) {
      streams.request(other, body, { timeoutMs: 500 }).catch((error: RequestLostError) => { if (error.sent) ends.push(clock.now() - before) })
      await clock.advance(0)
    }
    expect(clock.pending).toBe(1)
    await clock.advance(499)
    expect(ends).toEqual([])
    await clock.advance(60)
    expect(ends).toHaveLength(20)
    expect(connection.inflight).toBe(0)
  })

  it('ends when its caller aborts', async () => {
    const { clock, streams } = setup()
    const controller = new AbortController()
    const response = streams.request(other, body, { timeoutMs: 1_000, signal: controller.signal })
    await clock.advance(10)
    controller.abort(new Error('bored'))
    await expect(response).rejects.toMatchObject({ sent: true, cause: expect.objectContaining({ message: 'bored' }) as Error })
  })

  it('distinguishes a stream that never opened from one that failed', async () => {
    const { clock, streams, get } = setup()
    get.mockImplementation(async (_peer: string, { signal }: { signal: AbortSignal }) => await new Promise((_resolve, reject) => {
      signal.addEventListener('abort', () => { reject(signal.reason as Error) })
    }))
    const response = streams.request(other, body, { timeoutMs: 300 })
    const seen = expect(response).rejects.toMatchObject({ name: 'RequestLostError', sent: false })
    await clock.advance(400)
    await seen
    get.mockRejectedValue(new UnavailableError('cannot be dialled'))
    await expect(streams.request(other, body, { timeoutMs: 300 })).rejects.toThrow(UnavailableError)
  })

  it('limits the time to open a stream separately from the time for the response', async () => {
    const { clock, streams, get } = setup()
    get.mockImplementationOnce(async (_peer: string, { signal }: { signal: AbortSignal }) => await new Promise((_resolve, reject) => {
      signal.addEventListener('abort', () => { reject(signal.reason as Error) })
    }))
    const unopened = expect(streams.request(other, body, { timeoutMs: 1_000, connectMs: 50 })).rejects.toMatchObject({ name: 'RequestLostError', sent: false })
    await clock.advance(100)
    await unopened
    const slow = streams.request(other, body, { timeoutMs: 1_000, connectMs: 50 })
    await clock.advance(100)
    expect(await slow).toBe(answer)
  })

  it('serves requests to this node without a stream', async () => {
    const { streams, get, serve } = setup()
    expect(await streams.request(self, body, { timeoutMs: 300 })).toMatchObject({ index: { index: 8 } })
    expect(serve).toHaveBeenCalledWith(body)
    expect(get).not.toHaveBeenCalled()
  })
})

it('ends the wait for this node itself when the signal aborts, and says whether the request was passed on', async () => {
  const { streams, serve } = setup()
  serve.mockReturnValue(new Promise(() => {}))
  const caller = new AbortController()
  const request = async (): Promise<unknown> => await streams.request(self, body, { timeoutMs: 1_000, signal: caller.signal }).catch((error: unknown) => error)
  const waiting = request()
  caller.abort()
  expect(await waiting).toMatchObject({ name: RequestLostError.name, sent: true })
  expect(await request()).toMatchObject({ name: RequestLostError.name, sent: false })
  expect(serve).toHaveBeenCalledOnce()
})
