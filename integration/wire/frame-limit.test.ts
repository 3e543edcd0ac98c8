import { once } from 'node:events'
import { yamux as chainsafeYamux } from '@chainsafe/libp2p-yamux'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it, onTestFinished } from 'vitest'
import { createNode } from '../../src/index.js'
import { wireNode } from './wire-nodes.js'
import type { CreateNodeOptions } from '../../src/index.js'

const MIB = 1 << 20

interface Yamux { send: (data: Uint8Array) => boolean, ping: () => Promise<number> }

/** Returns the header of a data frame for a stream that does not exist, as if it had just been reset. */
function header (length: number): Uint8Array {
  const bytes = Buffer.alloc(12)
  bytes.writeUInt32BE(1_001, 4)
  bytes.writeUInt32BE(length, 8)
  return bytes
}

it.each<[string, CreateNodeOptions, number]>([
  ['the patches', { patchLibp2p: true }, MIB],
  ['no patches', { patchLibp2p: false }, MIB],
  ["the program's @chainsafe/libp2p-yamux", { patchLibp2p: false, libp2p: { streamMuxers: [chainsafeYamux()] } }, 16 * MIB],
  ["the program's @libp2p/yamux", { libp2p: { streamMuxers: [yamux({ streamOptions: { maxStreamWindowSize: MIB } })] } }, MIB]
])('a node with %s takes a frame of its largest window, and closes the connection at the header of a larger one', async (_, options, window) => {
  const [node, stranger] = await Promise.all([createNode({ listen: ['/ip4/127.0.0.1/tcp/0'], ...options }), wireNode()])
  onTestFinished(async () => { await Promise.all([node.stop(), stranger.stop()]) })
  const connection = await stranger.libp2p.dial(multiaddr(node.addresses()[0]))
  const { muxer } = connection as unknown as { muxer: Yamux }
  // The first ping may be one that yamux has sent before.
  await muxer.ping()
  muxer.send(Buffer.concat([header(window), new Uint8Array(window)]))
  await muxer.ping()
  const closed = once(connection, 'close', { signal: AbortSignal.timeout(10_000) })
  muxer.send(header(window + 1))
  await closed
  expect(connection.status).not.toBe('open')
})
