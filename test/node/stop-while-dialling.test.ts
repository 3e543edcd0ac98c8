import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createNode } from '../../src/index.js'
import type { MultiaddrConnection } from '@libp2p/interface'

const listen = ['/ip4/127.0.0.1/tcp/0']

it('a handshake that ends while libp2p closes its connections does not outlast the node', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-stop-'))
  onTestFinished(async () => { await rm(dataDir, { recursive: true, force: true }) })
  await using peer = await createNode({ listen })
  const held = Promise.withResolvers<MultiaddrConnection>()
  const stopping = Promise.withResolvers<void>()
  // The last step of a handshake waits until libp2p stops its components.
  const denyOutboundUpgradedConnection = async (_peer: unknown, socket: MultiaddrConnection): Promise<boolean> => {
    held.resolve(socket)
    await stopping.promise
    return false
  }
  const witness = (): object => ({ start: () => {}, stop: () => { stopping.resolve() } })
  await using node = await createNode({
    dataDir, listen, libp2p: { connectionGater: { denyOutboundUpgradedConnection }, services: { witness } }
  })
  const client = node.raft.client('/raft/x', { peers: [peer.libp2p.getMultiaddrs()[0].toString()] })
  const read = client.get('key').catch((error: Error) => error)
  const socket = await held.promise
  // A connection from the peer ends the dial, and its handshake goes on.
  const isConnected = once(node.libp2p, 'connection:open')
  await peer.libp2p.dial(node.libp2p.getMultiaddrs(), { force: true })
  await isConnected
  await node.stop()
  expect(await read).toBeInstanceOf(Error)
  expect(socket.status).not.toBe('open')
})
