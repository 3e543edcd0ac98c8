import { pause } from '../../base/async/signals.js'
import { asError, UnavailableError } from '../../errors.js'
import { isDirect, newestDirect } from './circuit.js'
import type { ConnectionWatch } from './connection-watch.js'
import type { KeyProver } from './key-proofs.js'
import type { RelayContext } from './relay-context.js'
import type { Connection, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Time between two looks for new keys, in ms. It must be shorter than a relay's patience with a peer whose key it has dropped. */
const KEYS_MS = 1_000

/** Opens connections to relays, for reservations and for dials. It keeps them alive, and keeps their proofs of keys up to date. */
export class RelayConnections {
  readonly #used = new WeakSet<Connection>()

  constructor (private readonly context: RelayContext, private readonly watch: ConnectionWatch, private readonly prover: KeyProver) {}

  /** Returns a direct connection on which the relay has the proofs of this node's keys. */
  async open (relay: PeerId, address: Multiaddr | undefined, signal: AbortSignal): Promise<Connection> {
    const connection = newestDirect(this.context.components.connectionManager.getConnections(relay)) ??
      await this.#dial(relay, address, signal)
    if (!isDirect(connection)) throw new UnavailableError(`The relay ${relay.toString()} can be reached only through another relay`)
    await this.prover.prove(connection)
    return connection
  }

  /** Looks after a connection that carries a reservation or a circuit, until it closes. */
  keep (connection: Connection): void {
    if (this.#used.has(connection)) return
    this.#used.add(connection)
    this.watch.watch(connection.remotePeer, 'relay')
    void this.#followKeys(connection)
  }

  /** Warns that a relay has refused this node, and returns the message. */
  async onRefusal (connection: Connection): Promise<string> {
    const relay = connection.remotePeer.toString()
    const message = `The relay ${relay} refuses this node, which has none of its keys. Nodes that depend on this relay are ` +
      'out of reach: use the same encryptionKey or --key-file as the relay, or add this key to the relay\'s'
    const { joined, clients } = this.context.keys()
    // No warning if the program has yet to bring its key, or has brought it since the request.
    if (joined.length + clients.length > 0 && !await this.prover.prove(connection)) this.context.warnOnce(`refused ${relay}`, message)
    return message
  }

  async #dial (relay: PeerId, address: Multiaddr | undefined, signal: AbortSignal): Promise<Connection> {
    const { connectionManager } = this.context.components
    // libp2p would return a relayed connection if there is one.
    const force = connectionManager.getConnections(relay).length > 0
    return await connectionManager.openConnection(address ?? relay, { signal, force })
  }

  async #followKeys (connection: Connection): Promise<void> {
    const { clock, log, signal } = this.context
    while (connection.status === 'open' && !signal.aborted) {
      try {
        await pause(clock, KEYS_MS, signal)
        await this.prover.prove(connection)
      } catch (error) {
        log('could not prove the keys to the relay %p: %s', connection.remotePeer, asError(error).message)
      }
    }
  }
}
