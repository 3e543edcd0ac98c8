import '../../src/base/polyfill.js'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { tunedNoise, tunedYamux } from '../../src/mesh/libp2p/tuning.js'
import type { LinkComponents } from '../../src/wire/index.js'
import type { Libp2pOptions } from 'libp2p'
import type { Libp2p } from '@libp2p/interface'

export interface WireNode {
  readonly libp2p: Libp2p
  readonly components: LinkComponents
  readonly peer: string
  stop: () => Promise<void>
}

/** Starts a plain libp2p node on loopback. `components` are those that libp2p passes to services. */
export async function wireNode (
  stack: 'stock' | 'tuned' = 'stock', network: Pick<Libp2pOptions, 'addresses' | 'transports' | 'connectionEncrypters'> = {}
): Promise<WireNode> {
  let components!: LinkComponents
  const libp2p = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [stack === 'tuned' ? tunedNoise() : noise()],
    ...network,
    streamMuxers: [stack === 'tuned' ? tunedYamux() : yamux()],
    connectionManager: { inboundConnectionThreshold: 1_000 },
    // As in createNode: on a busy machine, a late ping would close the connection in the middle of a test.
    connectionMonitor: { abortConnectionOnPingFailure: false },
    services: {
      probe: (c: LinkComponents) => {
        components = c
        return {}
      }
    }
  })
  return { libp2p, components, peer: libp2p.peerId.toString(), stop: async () => { await libp2p.stop() } }
}

/** Gives `a` the addresses of `b`. */
export async function introduce (a: WireNode, b: WireNode): Promise<void> {
  await a.libp2p.peerStore.merge(b.libp2p.peerId, { multiaddrs: b.libp2p.getMultiaddrs() })
}

/** Received values, in order. Tests can wait for them. */
export class Inbox<T> {
  readonly all: T[] = []
  private waiting: Array<{ test: (value: T) => boolean, resolve: (value: T) => void }> = []

  push (value: T): void {
    this.all.push(value)
    this.waiting = this.waiting.filter(w => {
      if (!w.test(value)) return true
      w.resolve(value)
      return false
    })
  }

  /** Resolves with the first value, past or future, that passes the test. */
  async find (test: (value: T) => boolean): Promise<T> {
    const found = this.all.find(test)
    return found ?? this.next(test)
  }

  /** Resolves with the next value that passes the test. */
  async next (test: (value: T) => boolean = () => true): Promise<T> {
    return new Promise(resolve => { this.waiting.push({ test, resolve }) })
  }
}
