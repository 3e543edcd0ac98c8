import { expect, it, vi } from 'vitest'
import { UnavailableError } from '../../../src/errors.js'
import { CommandConnections } from '../../../src/wire/command/command-connections.js'
import { FakeStream, fakeConnection } from '../../fuzz/fake-stream.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Logger } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'

const silent = Object.assign(() => {}, { error: () => {}, trace: () => {}, enabled: false, newScope: () => silent }) as unknown as Logger
const peer = fakeConnection.remotePeer.toString()

it('opens one stream for all callers, and a new one after it has ended or failed', async () => {
  const openStream = vi.fn(async () => new FakeStream().asStream)
  const connections = new CommandConnections({ connectionManager: { openStream } as unknown as ConnectionManager, peerId: fakeConnection.remotePeer, logger: { forComponent: () => silent } })
  expect(connections.opened(peer)).toBeUndefined()
  const [first, same] = await Promise.all([connections.get(peer), connections.get(peer)])
  expect(same).toBe(first)
  expect(connections.opened(peer)).toBe(first)
  await first.close()
  expect(connections.opened(peer)).toBeUndefined()
  openStream.mockRejectedValueOnce(new Error('no route'))
  await expect(connections.get(peer)).rejects.toThrow(UnavailableError)
  const second = await connections.get(peer)
  expect(second).not.toBe(first)
  expect(openStream).toHaveBeenCalledTimes(3)
  await connections.close()
})

it('sends new requests over a new stream after it has left a connection, and closes the old stream after its last request', async () => {
  const clock = new ManualClock()
  const streams = [new FakeStream().asStream, new FakeStream().asStream]
  const waiting = [...streams]
  const components = { connectionManager: { openStream: async () => waiting.shift() as never }, peerId: fakeConnection.remotePeer, logger: { forComponent: () => silent } }
  await using connections = new CommandConnections(components, { clock })
  const old = await connections.get(peer)
  const caller = new AbortController()
  const ended = old.request({ namespace: '/raft/a', forwarded: false, timeoutMs: 0 }, caller).catch((error: Error) => error.message)
  connections.leave({ remotePeer: fakeConnection.remotePeer, streams: [streams[1]] })
  expect(connections.opened(peer)).toBe(old)
  connections.leave({ remotePeer: fakeConnection.remotePeer, streams: [streams[0]] })
  const next = await connections.get(peer)
  await clock.advance(5_000)
  expect([next === old, old.open]).toEqual([false, true])
  caller.abort()
  expect(await ended).toContain('was aborted')
  await clock.advance(500)
  expect([old.open, next.open]).toEqual([false, true])
})

it('does not blame the peer for a stream that ends without an error, as it does when this node closes a silent connection', async () => {
  const stream = new FakeStream()
  const components = { connectionManager: { openStream: async () => stream.asStream }, peerId: fakeConnection.remotePeer, logger: { forComponent: () => silent } }
  await using connections = new CommandConnections(components)
  const response = (await connections.get(peer)).request({ namespace: '/raft/a', forwarded: false, timeoutMs: 0 })
  await stream.close()
  await expect(response).rejects.toThrow(`the command stream to ${peer} ended before the response: the connection was lost, or the peer closed the stream`)
})
