import { lpStream } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createNode } from '../../src/index.js'
import { COMMAND_MAJOR, COMMAND_MINOR, encodeCommandHello } from '../../src/wire/command/commands.js'
import { COMMAND_PROTOCOL } from '../../src/wire/index.js'
import { wireNode } from './wire-nodes.js'
import type { RaftNode } from '../../src/index.js'
import type { Connection } from '@libp2p/interface'

interface Header { readonly type: number, readonly flag: number, readonly streamID: number, readonly length: number }
interface Yamux { sendFrame: (header: Header) => void, handleStreamMessage: (frame: { header: Header }) => void }

/** Returns a function that uploads data which needs no response, and returns the number of signs that have come back so far. */
function uploader (connection: Connection): () => number {
  const { muxer } = connection as unknown as { muxer: Yamux }
  const frames = vi.spyOn(muxer, 'handleStreamMessage')
  return () => {
    for (let i = 0; i < 100; i++) muxer.sendFrame({ type: 1, flag: 0, streamID: 0xffff_fff0, length: 0 })
    return frames.mock.calls.filter(([{ header }]) => header.streamID === 0xffff_ffff).length
  }
}

function stopping<T extends { stop: () => Promise<void> }> (node: T): T {
  onTestFinished(async () => { await node.stop() })
  return node
}

/** Connects a plain libp2p node. With a minor version, it opens a command stream. */
async function plainPeer (host: RaftNode, minor?: number): Promise<Connection> {
  const connection = await stopping(await wireNode('tuned')).libp2p.dial(multiaddr(host.addresses()[0]))
  if (minor !== undefined) await lpStream(await connection.newStream(COMMAND_PROTOCOL)).write(encodeCommandHello(COMMAND_MAJOR, minor))
  return connection
}

it('only peers that run raftmesh get signs of life, with or without the patches', async () => {
  const start = async (patchLibp2p: boolean): Promise<RaftNode> => stopping(await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'], patchLibp2p }))
  const [host, unpatched] = await Promise.all([start(true), start(false)])
  const node = stopping(await createNode({ patchLibp2p: true }))
  const uploads = Object.entries({
    'a node, by its protocols': await node.libp2p.dial(multiaddr(host.addresses()[0])),
    'a client without protocols, by its hello': await plainPeer(host, COMMAND_MINOR),
    'a client of a node without the patches': await plainPeer(unpatched, COMMAND_MINOR),
    'another client of the command service': await plainPeer(host, 4),
    'another libp2p node': await plainPeer(host),
    'another libp2p node, without the patches': await plainPeer(unpatched)
  }).map(([name, connection]) => ({ name, upload: uploader(connection) }))
  const signs = await vi.waitFor(() => {
    const counts = uploads.map(({ upload }) => upload())
    expect(Math.min(...counts.slice(0, 3))).toBeGreaterThanOrEqual(3)
    return counts
  }, 20_000)
  expect(uploads.filter((_, i) => signs[i] > 0).map(({ name }) => name)).toEqual(uploads.slice(0, 3).map(({ name }) => name))
})
