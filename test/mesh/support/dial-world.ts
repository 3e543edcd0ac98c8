import '../../../src/base/polyfill.js'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { peerIdOf } from '../../../src/wire/index.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { DialComponents } from '../../../src/mesh/peers/peer-dialer.js'
import type { Address, Connection, ConnectionGater, Libp2pEvents, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

export const newPeer = async (): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))

/** A dial of the mock transport. It stays silent until the test ends it. */
export interface MockDial {
  readonly address: string
  readonly at: number
  readonly signal: AbortSignal
  readonly answer: () => void
  readonly connect: (limits?: object) => Connection
  readonly refuse: (error?: Error) => void
}

/** The libp2p components that a dialer uses, without any socket. */
export class DialWorld {
  readonly events = new TypedEventEmitter<Libp2pEvents>()
  readonly dials: MockDial[] = []
  readonly gater: ConnectionGater = {}
  readonly listening: Multiaddr[] = []
  /** Peers that libp2p dials for other services. */
  readonly queued: PeerId[] = []
  /** Searches of the DHT, which hang until the test ends them. */
  readonly searches: Array<PromiseWithResolvers<{ multiaddrs: Multiaddr[] }>> = []
  /** Signed records in the peer store, by peer id. */
  readonly records = new Map<string, Uint8Array>()
  /** The options of libp2p's connection manager, and the addresses that were dialed through it. */
  readonly dialQueue: Record<string, unknown> = {}
  readonly queuedAddresses: string[] = []
  connections: Connection[] = []
  readonly #stored = new Map<string, Address[]>()
  readonly #start: number

  constructor (readonly self: PeerId, readonly clock = new ManualClock()) { this.#start = clock.now() }

  get components (): DialComponents {
    return {
      peerId: this.self,
      events: this.events,
      connectionGater: this.gater,
      connectionManager: {
        getConnections: (peer?: PeerId) => this.connections.filter(({ remotePeer }) => peer?.equals(remotePeer) ?? true),
        dialQueue: this.dialQueue,
        openConnection: async (target: Multiaddr) => await new Promise(() => { this.queuedAddresses.push(target.toString()) }),
        getDialQueue: () => this.queued.map(peerId => ({ peerId }))
      },
      peerStore: { get: async (peer: PeerId) => ({ addresses: this.#stored.get(peer.toString()) ?? [], peerRecordEnvelope: this.records.get(peer.toString()) }) },
      peerRouting: { findPeer: async () => await this.searches[this.searches.push(Promise.withResolvers()) - 1].promise },
      transportManager: { getAddrs: () => this.listening, dialTransportForMultiaddr: () => ({}), dial: this.#dial }
    } as never
  }

  /** Replaces the addresses of a peer in the peer store. */
  store (id: PeerId, signed: readonly string[], unsigned: readonly string[] = []): void {
    const addresses = [...unsigned, ...signed].map(address => ({ multiaddr: multiaddr(address), isCertified: signed.includes(address) }))
    const previous = { addresses: this.#stored.get(id.toString()) ?? [] }
    this.#stored.set(id.toString(), addresses)
    this.events.safeDispatchEvent('peer:update', { detail: { peer: { id, addresses }, previous } as never })
  }

  connect (peer: PeerId | string, address: string, more: object = {}): Connection {
    const close = (status: Connection['status']): void => {
      connection.status = status
      this.connections = this.connections.filter(other => other !== connection)
      this.events.safeDispatchEvent('connection:close', { detail: connection })
    }
    const connection = {
      remotePeer: typeof peer === 'string' ? peerIdOf(peer) : peer,
      remoteAddr: multiaddr(address),
      direct: !address.includes('p2p-circuit'),
      direction: 'inbound',
      status: 'open',
      streams: [],
      timeline: { open: this.clock.now() },
      close: async () => { close('closed') },
      abort: () => { close('aborted') },
      ...more
    } as unknown as Connection
    this.connections.push(connection)
    this.events.safeDispatchEvent('connection:open', { detail: connection })
    return connection
  }

  /** Lets time pass, and promises settle. */
  async pass (ms = 0): Promise<void> { await this.clock.advance(ms) }

  tried (): string[] { return this.dials.map(({ address }) => address) }

  readonly #dial = async (target: Multiaddr, options: { signal: AbortSignal, onProgress: (event: Event) => void }): Promise<Connection> => {
    const { signal, onProgress } = options
    const [, address, peer] = /^(.*)\/p2p\/(\w+)$/.exec(target.toString()) ?? []
    return await new Promise((resolve, reject) => {
      signal.addEventListener('abort', () => { reject(new Error('aborted')) })
      this.dials.push({
        address,
        signal,
        at: this.clock.now() - this.#start,
        answer: () => { onProgress(new Event('upgrader:encrypt-outbound-connection')) },
        refuse: (error = new Error('refused')) => { reject(error) },
        connect: limits => {
          const connection = this.connect(peer, address, { limits, direction: 'outbound' })
          resolve(connection)
          return connection
        }
      })
    })
  }
}
