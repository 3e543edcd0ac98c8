import { expect, it, vi } from 'vitest'
import { UnavailableError } from '../../../src/errors.js'
import { CommandConnections } from '../../../src/wire/command/command-connections.js'
import { FakeStream, fakeConnection } from '../../fuzz/fake-stream.js'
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
