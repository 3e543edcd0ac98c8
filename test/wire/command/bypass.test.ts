import { describe, expect, it, vi } from 'vitest'
import { Deadlines } from '../../../src/base/async/signals.js'
import { PROBE } from '../../../src/requests/protocol/requests.js'
import { CommandConnections } from '../../../src/wire/command/command-connections.js'
import { decodeCommandFrame, encodeCommandHello } from '../../../src/wire/command/commands.js'
import { CommandFrame } from '../../../src/wire/command/pb/command.js'
import { packFrames } from '../../../src/wire/stream/frames.js'
import { FakeStream, fakeConnection, PEER } from '../../fuzz/fake-stream.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { RequestBody } from '../../../src/wire/index.js'
import type { Connection, Logger } from '@libp2p/interface'

const silent = Object.assign(() => {}, { error: () => {} }) as unknown as Logger
const common = { namespace: '/raft/a', forwarded: false, timeoutMs: 0 }
const RENEWAL: RequestBody = { ...common, keepAlive: { leases: [1] } }
const WRITE = { ...common, propose: { command: Uint8Array.of(1) } } as RequestBody

const deliver = (stream: FakeStream, frame: Uint8Array): void => { stream.deliver(packFrames([frame]).subarray()) }
const requestsOn = ({ frames }: FakeStream): number => frames.flatMap(frame => decodeCommandFrame(frame).requests).length

async function connect () {
  const clock = new ManualClock()
  const [first, second] = [new FakeStream(), new FakeStream()]
  const newStream = vi.fn(async () => second.asStream)
  const connectionManager = { openStream: async () => first.asStream, getConnections: () => [{ streams: [first], newStream } as unknown as Connection] }
  const connections = new CommandConnections({ connectionManager, peerId: fakeConnection.remotePeer, logger: { forComponent: () => silent } }, { clock })
  const connection = await connections.get(PEER)
  deliver(first, encodeCommandHello())
  const send = (body: RequestBody): Promise<unknown> =>
    connection.request(body, { timeout: { deadlines: new Deadlines(clock), ms: 1_000 } }).catch((error: unknown) => error)
  return { clock, first, second, newStream, connection, send }
}

describe('the second command stream', () => {
  it('is not opened while the first one is free', async () => {
    const { first, newStream, send } = await connect()
    void send(RENEWAL)
    void send(PROBE)
    await vi.waitFor(() => { expect(requestsOn(first)).toBe(2) })
    expect(newStream).not.toHaveBeenCalled()
  })

  it.each([
    ['sent', (stream: FakeStream) => { stream.writeBufferLength = 1 }],
    ['received', (stream: FakeStream) => { stream.deliver(Uint8Array.of(100, 0)) }]
  ])('takes renewals and probes, but no write, while a frame is partly %s', async (_, block) => {
    const { first, second, newStream, connection, send } = await connect()
    block(first)
    const [renewed] = [RENEWAL, PROBE, WRITE].map(send)
    deliver(second, encodeCommandHello())
    await vi.waitFor(() => { expect(requestsOn(second)).toBe(2) })
    expect([newStream.mock.calls.length, connection.inflight]).toEqual([1, 3])
    deliver(second, CommandFrame.encode({ responses: [{ id: 1 }] }))
    expect(await renewed).toMatchObject({ id: 1 })
    await connection.close()
    await vi.waitFor(() => { expect(second.ended).toBe(true) })
  })

  it('leaves a renewal to the first one if the peer refuses it', async () => {
    const { first, second, newStream, send } = await connect()
    first.deliver(Uint8Array.of(100, 0))
    void send(RENEWAL)
    await vi.waitFor(() => { expect(newStream).toHaveBeenCalled() })
    second.abort(new Error('too many streams'))
    await vi.waitFor(() => { expect(requestsOn(first)).toBe(1) })
    expect(requestsOn(second)).toBe(0)
  })

  it('keeps the timeout of a request that waits for it', async () => {
    const { clock, first, connection, send } = await connect()
    first.writeBufferLength = 1
    const failure = send(RENEWAL)
    await clock.advance(2_000)
    expect(await failure).toMatchObject({ sent: false })
    expect(connection.inflight).toBe(0)
  })
})
