import { setMaxListeners } from 'node:events'
import { systemClock } from '../../base/async/clock.js'
import { ClosedError } from '../../errors.js'
import { CircuitTransport, STOCK_TRANSPORT } from './circuit-transport.js'
import { ConnectionWatch } from './connection-watch.js'
import { KEY_PROTOCOL, KeyProver } from './key-proofs.js'
import { RelayConnections } from './relay-connections.js'
import { Reservations } from './reservations.js'
import type { NodeKeys, RelayComponents, RelayContext } from './relay-context.js'
import type { RelayServer } from './relay-server.js'
import type { ResolvedRelayOptions } from '../../api/relay.js'
import type { RelayStats } from '../../api/stats.js'
import type { KeyRing } from '../../crypto/index.js'
import type { Logger, PeerId, Startable } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Maximum number of different warnings. */
const MAX_WARNINGS = 64

export interface RelayServiceInit {
  /** Undefined unless this node is a relay. */
  readonly relay: ResolvedRelayOptions | undefined
  /** Whether other nodes need to dial this one. */
  readonly isDialed: boolean
  readonly isBootstrap: (peer: string) => boolean
  readonly keys: RelayContext['keys']
  readonly log: Logger
  readonly warn: (message: string) => void
}

interface Running {
  readonly stopping: AbortController
  readonly watch: ConnectionWatch
  transport?: CircuitTransport
  reservations?: Reservations
  server?: RelayServer
}

/** The libp2p service that lets a node use relays, and be one. */
export class RelayService implements Startable {
  readonly [Symbol.toStringTag] = '@raftmesh/relays'
  /** Called when {@link reservedRelays} has changed. */
  onReservations: (() => void) | undefined
  /** Called when a relay or a bootstrap node has not responded to a probe in time. */
  onSilent: ((peer: PeerId) => void) | undefined
  readonly #moreKeys = new Set<KeyRing | undefined>()
  readonly #warned = new Set<string>()
  #running: Running | undefined

  constructor (private readonly components: RelayComponents, private readonly init: RelayServiceInit) {}

  async start (): Promise<void> {
    const { components, init: { relay, isDialed, isBootstrap, log } } = this
    const { transportManager, events } = components
    const stopping = new AbortController()
    const { signal } = stopping
    setMaxListeners(0, signal)
    const context: RelayContext = { components, clock: systemClock, log, signal, keys: this.#keys, warnOnce: this.#warnOnce }
    const watch = new ConnectionWatch(context, peer => { this.onSilent?.(peer) }, () => { this.onReservations?.() })
    const running: Running = this.#running = { stopping, watch }
    const connections = new RelayConnections(context, watch, new KeyProver(context, relay?.keys))
    if (transportManager.getTransports().some(transport => transport[Symbol.toStringTag] === STOCK_TRANSPORT)) {
      // The program's own transport dials and reserves. It only lacks the proofs.
      events.addEventListener('peer:identify', ({ detail: { protocols, connection } }) => {
        if (protocols.includes(KEY_PROTOCOL) && connection.direct) connections.keep(connection)
      }, { signal })
    } else {
      running.transport = new CircuitTransport(context, connections)
      transportManager.add(running.transport)
      if (isDialed && relay === undefined) {
        const onChange = (): void => { this.onReservations?.() }
        running.reservations = new Reservations(context, connections, running.transport, { isBootstrap, onChange })
      }
    }
    if (relay === undefined) return
    running.server = new (await import('./relay-server.js')).RelayServer(context, relay, watch)
    await running.server.start()
  }

  /** Runs after the namespaces have closed, which need their circuits to hand over leadership. */
  async stop (): Promise<void> {
    const running = this.#running
    if (running === undefined) return
    this.#running = undefined
    running.stopping.abort(new ClosedError('The node is stopping'))
    await Promise.all([running.reservations?.stop(), running.server?.stop(), running.transport?.close()])
    if (running.transport !== undefined) await this.components.transportManager.remove(running.transport[Symbol.toStringTag])
  }

  /** The addresses of this node at its relays. */
  get addresses (): readonly Multiaddr[] { return this.#running?.reservations?.addresses ?? [] }

  /** Peer ids of the relays that respond, and have a reservation for this node. Undefined if this service makes no reservations. */
  get reservedRelays (): readonly string[] | undefined {
    const running = this.#running
    return running?.reservations?.reservedRelays.filter(relay => !running.watch.isSilent(relay))
  }

  /** Undefined unless this node is a relay. */
  get isRelay (): boolean { return this.init.relay !== undefined }

  stats (): RelayStats | undefined { return this.#running?.server?.stats() }

  /** Call this when the node has a new namespace or client, whose key a relay may accept. */
  onKeys (): void { this.#running?.reservations?.onKeys() }

  /** Proves these keys to relays, as if the node had a client with them. */
  addKeys (keys: KeyRing | undefined): void { this.#moreKeys.add(keys) }

  /** Replaces the connection to a bootstrap node if it goes silent. */
  watchBootstrap (peer: PeerId): void { this.#running?.watch.watch(peer, 'bootstrap') }

  readonly #keys = (): NodeKeys => {
    const { joined, clients } = this.init.keys()
    return { joined, clients: [...clients, ...this.#moreKeys] }
  }

  readonly #warnOnce = (subject: string, message: string): void => {
    if (this.#warned.has(subject) || this.#warned.size >= MAX_WARNINGS) return
    this.#warned.add(subject)
    this.init.warn(message)
  }
}
