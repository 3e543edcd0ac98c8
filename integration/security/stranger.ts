import '../../src/base/polyfill.js'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { probe } from '../../src/mesh/peers/probe.js'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'

/** A libp2p node without raftmesh, which can send any bytes on raftmesh's protocols. */
export class Stranger implements AsyncDisposable {
  readonly #probes = new WeakMap<Connection, Promise<boolean>>()

  private constructor (readonly libp2p: Libp2p) {}

  static async create (): Promise<Stranger> {
    return new Stranger(await createLibp2p({
      // libp2p's monitor closes connections whose ping is late. On a busy machine, this would happen in the middle of a test.
      connectionMonitor: { enabled: false },
      transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()], services: { identify: identify() }
    }))
  }

  async open (address: string, protocol: string): Promise<Stream> {
    const connection = await this.libp2p.dial(multiaddr(address))
    // libp2p ends a connection on which more than 10 streams arrive before it is set up, so raftmesh would see none of them.
    if (!this.#probes.has(connection)) this.#probes.set(connection, probe(connection, new AbortController().signal))
    await this.#probes.get(connection)
    return await connection.newStream(protocol, { maxOutboundStreams: 10_000 })
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.libp2p.stop() }
}

/** Sends all pieces, as fast as the peer accepts them. Resolves with false if the stream ends before. */
export async function pour (stream: Stream, pieces: Iterable<Uint8Array>): Promise<boolean> {
  for (const piece of pieces) {
    if (stream.writeStatus === 'closed' || stream.writeStatus === 'closing' || stream.status !== 'open') return false
    if (stream.send(piece)) continue
    try {
      await stream.onDrain({ signal: AbortSignal.timeout(10_000) })
    } catch {
      return false
    }
  }
  return stream.status === 'open'
}
