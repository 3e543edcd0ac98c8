import { start, stop, transportSymbol } from '@libp2p/interface'
import { raceSignal } from 'race-signal'
import { asError, InvalidArgumentError, UnavailableError } from '../../errors.js'
import { relayOf } from '../libp2p/relay-address.js'
import { MAX_CIRCUIT_STREAMS, newestDirect, withComponents } from './circuit.js'
import type { RelayConnections } from './relay-connections.js'
import type { RelayContext } from './relay-context.js'
import type { Connection, DialTransportOptions, Listener, PeerId, Transport } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Name of the transport of `@libp2p/circuit-relay-v2`. */
export const STOCK_TRANSPORT = '@libp2p/circuit-relay-v2-transport'

const REASONS: Readonly<Record<string, string>> = {
  NO_RESERVATION: 'the peer is not connected to it',
  CONNECTION_FAILED: 'the peer does not respond to it',
  RESOURCE_LIMIT_EXCEEDED: 'it carries its maximum number of circuits. Raise relay.maxCircuits or --relay-circuits there'
}

/**
 * Dials and accepts connections through relays. It loads libp2p's circuit transport at the first use. It never lets that transport listen,
 * because it would then search the DHT for relays, and accept those with limits.
 */
export class CircuitTransport implements Transport {
  readonly [transportSymbol] = true as const
  readonly [Symbol.toStringTag] = '@raftmesh/circuit'
  #stock: Promise<Transport> | undefined

  constructor (private readonly context: RelayContext, private readonly relays: RelayConnections) {}

  /** Loads and starts libp2p's transport. From then on, this node accepts circuits. */
  async load (): Promise<Transport> {
    this.context.signal.throwIfAborted()
    return await (this.#stock ??= this.#load())
  }

  async close (): Promise<void> { await this.#stock?.then(stop, () => {}) }

  async dial (address: Multiaddr, options: DialTransportOptions): Promise<Connection> {
    const relay = relayOf(address)
    if (relay === undefined) throw new InvalidArgumentError(`${address.toString()} is not an address at a relay`)
    const { signal } = options
    const [stock, connection] = await raceSignal(Promise.all([this.load(), this.relays.open(relay.peer, relay.address, signal)]), signal)
    this.relays.keep(connection)
    try {
      // The transport passes its options on to the new stream. The default would allow 64 circuits through one relay.
      return await stock.dial(address, { ...options, maxOutboundStreams: MAX_CIRCUIT_STREAMS } as DialTransportOptions)
    } catch (cause) {
      const status = /via relay with status (\w+)/.exec(asError(cause).message)?.[1] ?? ''
      if (status === 'PERMISSION_DENIED') throw new UnavailableError(await this.relays.onRefusal(connection), { cause })
      if (!(status in REASONS)) throw cause
      throw new UnavailableError(`The relay ${relay.peer.toString()} made no connection: ${REASONS[status]}`, { cause })
    }
  }

  dialFilter (addresses: Multiaddr[]): Multiaddr[] {
    return addresses.filter(address => relayOf(address)?.peer.equals(this.context.components.peerId) === false)
  }

  listenFilter (): Multiaddr[] { return [] }

  createListener (): Listener { throw new InvalidArgumentError('A node finds its relays by itself: leave /p2p-circuit out of listen') }

  async #load (): Promise<Transport> {
    const { circuitRelayTransport } = await import('@libp2p/circuit-relay-v2')
    const { components } = this.context
    const { connectionManager } = components
    const stock = circuitRelayTransport({ maxInboundStopStreams: MAX_CIRCUIT_STREAMS })(withComponents(components, {
      // The transport takes the first connection to the relay.
      connectionManager: {
        getConnections: (peer: PeerId) => [newestDirect(connectionManager.getConnections(peer)) ?? []].flat(),
        openConnection: (peer: PeerId) => { throw new UnavailableError(`The connection to the relay ${peer.toString()} has closed`) }
      },
      // It would listen at each relay from which a circuit arrives.
      transportManager: { listen: () => {} }
    }))
    await start(stock)
    return stock
  }
}
