import { Backoff } from '../../base/async/backoff.js'
import { asError } from '../../errors.js'
import { COMMAND_PROTOCOL, usableConnections } from '../../wire/index.js'
import { servesProgram } from './program-streams.js'
import { relaysOf } from './relays.js'
import { isCircuit } from './addresses.js'
import type { PeerDialer } from './peer-dialer.js'
import type { RaftComponents } from './raft-components.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { Connection, Libp2pEvents, Peer, PeerId } from '@libp2p/interface'

/** Pauses between the direct dials of a peer that is reached through a relay. */
export const DIRECT_DIALS = { minMs: 10_000, maxMs: 5 * 60_000 }
/** Pauses between the checks whether a relayed connection that has a replacement is idle. */
const IDLE_CHECKS = { minMs: 2_000, maxMs: 60_000 }
/** Time from a change of a peer's addresses to a direct dial, in ms. Further changes within it cause no more dials. */
const CHANGE_MS = 1_000

export interface DirectPathsInit {
  readonly components: Pick<RaftComponents, 'connectionManager' | 'events'>
  readonly dialer: Pick<PeerDialer, 'dialDirect' | 'openAnother'>
  /** Sends no new requests and Raft messages over this connection. */
  readonly leave: (connection: Connection) => void
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
}

/** A peer with a relayed connection. */
interface Relayed {
  readonly peer: PeerId
  readonly dials: Backoff
  readonly checks: Backoff
  dial?: Timer | undefined
  check?: Timer | undefined
  hasChanged?: boolean
}

/**
 * Replaces relayed connections by direct ones. It dials a relayed peer directly now and then, and closes a relayed connection that has a
 * replacement once its last stream has ended. Links move their lanes by themselves. Without relayed connections, it has no timers.
 */
export class DirectPaths {
  readonly #relayed = new Map<string, Relayed>()

  readonly #onConnection = ({ detail }: Libp2pEvents['connection:open']): void => {
    const peer = detail.remotePeer
    if (detail.direct && !this.#relayed.has(peer.toString())) return
    if (!detail.direct && detail.status === 'aborted') this.#leaveSamePath(detail)
    // libp2p may update its list of connections after this listener.
    this.#review(peer, usableConnections([...new Set([...this.#connections(peer), detail])]))
  }

  readonly #onUpdate = ({ detail: { peer, previous } }: Libp2pEvents['peer:update']): void => {
    const relayed = this.#relayed.size === 0 ? undefined : this.#relayed.get(peer.id.toString())
    if (relayed?.dial === undefined || relayed.hasChanged === true) return
    const before = directAddresses(previous)
    if (directAddresses(peer).every(address => before.includes(address))) return
    relayed.hasChanged = true
    relayed.dials.reset()
    this.#dialAfter(relayed, CHANGE_MS)
  }

  constructor (private readonly init: DirectPathsInit) {}

  start (): void {
    const { events } = this.init.components
    events.addEventListener('connection:open', this.#onConnection)
    events.addEventListener('connection:close', this.#onConnection)
    events.addEventListener('peer:update', this.#onUpdate)
  }

  stop (): void {
    const { events } = this.init.components
    events.removeEventListener('connection:open', this.#onConnection)
    events.removeEventListener('connection:close', this.#onConnection)
    events.removeEventListener('peer:update', this.#onUpdate)
    for (const { peer } of this.#relayed.values()) this.#review(peer, [])
  }

  /**
   * Moves new requests and lanes from a silent relay to other paths, if there are any. Its connections stay open, because the relay may
   * only be paused, and then still delivers the responses that are due.
   */
  bypass (relay: PeerId): void {
    const { dialer, leave, log } = this.init
    for (const { peer } of this.#relayed.values()) {
      const connections = this.#connections(peer)
      const silent = connections.filter(({ remoteAddr }) => relaysOf([remoteAddr]).includes(relay.toString()))
      const leaveSilent = (): void => { for (const connection of silent) leave(connection) }
      if (!silent.includes(connections[0])) leaveSilent()
      else dialer.openAnother(peer).then(leaveSilent, (error: Error) => { log('%p stays behind a silent relay: %s', peer, error.message) })
    }
  }

  #connections (peer: PeerId): Connection[] { return usableConnections(this.init.components.connectionManager.getConnections(peer)) }

  /**
   * A link aborts only the silent connections that carry its lanes. If both ends have dialled, requests may use another connection through
   * the same relay, which is most likely dead too. They move to the best connection, or a write could be lost after the link is up.
   */
  #leaveSamePath ({ remotePeer, remoteAddr }: Connection): void {
    const [relay] = relaysOf([remoteAddr])
    for (const other of this.#connections(remotePeer).slice(1)) if (relaysOf([other.remoteAddr]).includes(relay)) this.init.leave(other)
  }

  /** Sets the timers that a peer with these connections needs. */
  #review (peer: PeerId, connections: readonly Connection[]): void {
    const { random } = this.init
    const name = peer.toString()
    const relayed = this.#relayed.get(name) ?? { peer, dials: new Backoff(DIRECT_DIALS, random), checks: new Backoff(IDLE_CHECKS, random) }
    const hasDirect = connections.some(({ direct }) => direct)
    const hasRelayed = connections.some(({ direct }) => !direct)
    if (hasRelayed) this.#relayed.set(name, relayed)
    else this.#relayed.delete(name)
    if (hasDirect || !hasRelayed) {
      relayed.dial?.cancel()
      relayed.dial = undefined
      relayed.hasChanged = false
    } else if (relayed.dial === undefined) this.#dialAfter(relayed, relayed.dials.next())
    relayed.check?.cancel()
    relayed.checks.reset()
    if (hasRelayed && connections.length > 1) this.#leaveRelays(relayed, connections)
  }

  #dialAfter (relayed: Relayed, ms: number): void {
    const { clock, dialer, log } = this.init
    const { peer } = relayed
    relayed.dial?.cancel()
    relayed.dial = clock.setTimer(ms, () => {
      relayed.hasChanged = false
      this.#dialAfter(relayed, relayed.dials.next())
      // The connections of the program's other services are not raftmesh's concern.
      if (!this.#connections(peer).some(carriesRaft)) return
      dialer.dialDirect(peer).catch((error: Error) => { log('%p stays behind a relay: %s', peer, error.message) })
    })
  }

  #leaveRelays (relayed: Relayed, connections: readonly Connection[]): void {
    if (connections.some(({ direct }) => direct)) for (const connection of connections) if (!connection.direct) this.init.leave(connection)
    relayed.check = this.init.clock.setTimer(relayed.checks.next(), () => {
      const present = this.#connections(relayed.peer)
      this.#leaveRelays(relayed, present)
      if (!present.some(carriesRaft)) return
      for (const idle of present.filter(({ direct, streams }) => !direct && streams.length === 0)) {
        if (!servesProgram(idle, this.init.clock)) idle.close().catch((error: unknown) => { idle.abort(asError(error)) })
      }
    })
  }
}

const carriesRaft = ({ streams }: Connection): boolean => streams.some(({ protocol }) => protocol.startsWith(COMMAND_PROTOCOL))

const directAddresses = (peer: Peer | undefined): string[] =>
  peer?.addresses.flatMap(({ multiaddr }) => isCircuit(multiaddr) ? [] : [multiaddr.toString()]) ?? []
