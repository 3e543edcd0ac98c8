import { describe, expect, it } from 'vitest'
import { BusyError } from '../../../src/errors.js'
import { CommandServer } from '../../../src/wire/command/command-server.js'
import { encodeCommandHello } from '../../../src/wire/command/commands.js'
import { CommandFrame, Consistency } from '../../../src/wire/command/pb/command.js'
import { joinFrames } from '../../../src/wire/stream/frames.js'
import { encodeFrame } from '../../../src/wire/stream/writer.js'
import { FakeStream, fakeConnection } from '../../fuzz/fake-stream.js'
import type { Request } from '../../../src/wire/command/pb/command.js'
import type { Connection, Logger, Stream } from '@libp2p/interface'
import type { Registrar } from '@libp2p/interface-internal'

const silent = Object.assign(() => {}, { error: () => {}, trace: () => {}, enabled: false, newScope: () => silent }) as unknown as Logger

/** Returns a stream that the peer has reset before libp2p passes it on. */
function gone (): FakeStream {
  const stream = new FakeStream()
  stream.status = 'reset'
  stream.writeStatus = 'closed'
  stream.send = () => { throw new Error('Cannot write to a stream that is closed') }
  return stream
}

describe('the streams of a peer', () => {
  it('are not counted any more after they end, even if they were reset at once', async () => {
    let open: (stream: Stream, connection: Connection) => void = () => {}
    const registrar = { handle: async (_protocol: string, handler: typeof open) => { open = handler }, unhandle: async () => {} } as unknown as Registrar
    const server = new CommandServer({ registrar, logger: { forComponent: () => silent }, peerId: fakeConnection.remotePeer }, async () => ({}), { maxStreams: 2 })
    await server.start()
    for (let i = 0; i < 3; i++) open(gone().asStream, fakeConnection)
    await Promise.resolve()
    expect(server.stats().streams).toBe(0)
    const [first, second, third] = [new FakeStream(), new FakeStream(), new FakeStream()]
    for (const stream of [first, second, third]) open(stream.asStream, fakeConnection)
    expect([first.ended, second.ended]).toEqual([false, false])
    expect(third.abortedWith).toBeInstanceOf(BusyError)
    await server.close()
  })

  it('get an unknown outcome for a write whose result does not fit into a frame, because it has happened', async () => {
    let open: (stream: Stream, connection: Connection) => void = () => {}
    const registrar = { handle: async (_protocol: string, handler: typeof open) => { open = handler }, unhandle: async () => {} } as unknown as Registrar
    const large = new Uint8Array(20_000)
    const server = new CommandServer({ registrar, logger: { forComponent: () => silent }, peerId: fakeConnection.remotePeer },
      async ({ propose }) => propose === undefined ? { got: { found: true, value: large } } : { proposed: { index: 1, result: large, refused: [] } }, { maxFrameBytes: 10_000 })
    await server.start()
    const stream = new FakeStream()
    open(stream.asStream, fakeConnection)
    await Promise.resolve()
    const base = { namespace: '/raft/t', forwarded: false, timeoutMs: 1 }
    const requests: Request[] = [{ ...base, id: 1, propose: { command: large.slice(0, 5), kv: true } }, { ...base, id: 2, get: { key: large.slice(0, 1), consistency: Consistency.STALE } }]
    stream.deliver(joinFrames([encodeCommandHello(), encodeFrame(CommandFrame, { requests, responses: [], cancels: [] })]))
    await new Promise(resolve => { setImmediate(resolve) })
    const failures = stream.frames.flatMap(frame => CommandFrame.decode(frame).responses).map(({ id, failure }) => [id, failure?.name])
    expect(failures).toEqual([[1, 'UnknownOutcomeError'], [2, 'TooLargeError']])
    await server.close()
  })

  it('do not keep the whole frame in memory while one of its requests waits', async () => {
    let open: (stream: Stream, connection: Connection) => void = () => {}
    const registrar = { handle: async (_protocol: string, handler: typeof open) => { open = handler }, unhandle: async () => {} } as unknown as Registrar
    const waiting: Request[] = []
    const server = new CommandServer({ registrar, logger: { forComponent: () => silent }, peerId: fakeConnection.remotePeer }, async request => {
      waiting.push(request)
      return await new Promise(() => {})
    })
    await server.start()
    const stream = new FakeStream()
    open(stream.asStream, fakeConnection)
    await Promise.resolve()
    const bytes = Uint8Array.of(1, 2, 3)
    const base = { namespace: '/raft/t', forwarded: false, timeoutMs: 1 }
    const requests: Request[] = [
      { ...base, id: 1, get: { key: bytes, consistency: Consistency.STALE } },
      { ...base, id: 2, scan: { from: bytes, to: bytes, limit: 1, keysOnly: false, reverse: false, consistency: Consistency.STALE } },
      { ...base, id: 3, changes: { from: bytes, to: bytes, revision: 1, skip: 0, waitMs: 1, maxBytes: 1 } },
      { ...base, id: 4, publish: { further: [], topic: 't', data: bytes } },
      { ...base, id: 5, propose: { command: bytes, kv: true } }
    ]
    stream.deliver(joinFrames([encodeCommandHello(), encodeFrame(CommandFrame, { requests, responses: [], cancels: [] })]))
    const kept = waiting.flatMap(({ get, scan, changes, publish, propose }) => [get?.key, scan?.from, scan?.to, changes?.from, changes?.to, publish?.data, propose?.command])
      .filter(found => found !== undefined)
    expect(kept.map(found => [[...found], found.buffer.byteLength])).toEqual(Array.from({ length: 7 }, () => [[1, 2, 3], 3]))
    await server.close()
  })
})
