import { backoffMs } from '../../base/async/backoff.js'
import { Repeater } from '../../base/async/repeater.js'
import { limited } from '../../base/async/signals.js'
import { asError } from '../../errors.js'
import { dialSettings } from '../libp2p/dial-settings.js'
import { relayOf } from '../libp2p/relay-address.js'
import { HOP_PROTOCOL, newestDirect, REQUEST_MS } from './circuit.js'
import { Status } from './pb/circuit.js'
import { relayAddresses, requestReservation } from './reserve.js'
import type { CircuitTransport } from './circuit-transport.js'
import type { RelayConnections } from './relay-connections.js'
import type { RelayContext } from './relay-context.js'
import type { Connection, IdentifyResult, PeerId, PeerUpdate } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Number of relays at which a node keeps a reservation. */
const WANTED = 3
/** Maximum number of relays that a node knows, and of those that it remembers as useless. */
const MAX_KNOWN = 16
const MAX_USELESS = 1_024
/** Pauses between the attempts at one relay. Short, so that a relay that restarts is used again within seconds. */
const RETRY = { minMs: 250, maxMs: 4_000 }
/** The same for a relay that refuses this node, or that has been away for long. */
const SLOW_RETRY = { minMs: 250, maxMs: 10_000 }
/**
 * Time for which the addresses at a lost relay stay in this node's record, in ms. Peers can then dial as soon as the relay is back, and
 * need no new record, which might have no way to reach them.
 */
const LOST_MS = 10 * 60_000
/** Bounds of the time until a reservation is renewed, in ms. The relay's clock may differ from this node's. */
const RENEW = { minMs: 5_000, maxMs: 10 * 60_000 }
/** Default time limit for the dial of a relay, in ms. TCP repeats its first packet less and less often, so a new dial is quicker. */
const DIAL_MS = 5_000

interface Relay {
  readonly peer: PeerId
  readonly repeater: Repeater
  /** Addresses to dial in turn: where this node reached the relay, or where another node did. */
  dialAt: Multiaddr[]
  /** The connection that holds the reservation. */
  held?: Connection | undefined
  /** Addresses of the relay in this node's record. */
  published: Multiaddr[]
  /** When the relay was found, or the reservation was lost. */
  since: number
  failures: number
  isRefusing: boolean
}

interface ReservationsOwner {
  /** Called when this node has gained or lost a reservation. */
  readonly onChange: () => void
  readonly isBootstrap: (peer: string) => boolean
}

/** Keeps reservations at some relays, so that peers that cannot dial this node reach it through them. */
export class Reservations {
  readonly #relays = new Map<string, Relay>()
  /** Peers that are not relays, or that limit their circuits. */
  readonly #useless = new Set<string>()
  #addresses: Multiaddr[] = []

  constructor (
    private readonly context: RelayContext, private readonly connections: RelayConnections, private readonly transport: CircuitTransport,
    private readonly owner: ReservationsOwner
  ) {
    const { components: { events }, signal } = context
    events.addEventListener('peer:identify', ({ detail }) => { this.#onIdentify(detail) }, { signal })
    events.addEventListener('peer:update', ({ detail }) => { this.#onRecord(detail) }, { signal })
    events.addEventListener('connection:close', ({ detail }) => { this.#onClose(detail) }, { signal })
  }

  /** The addresses of this node at its relays. */
  get addresses (): readonly Multiaddr[] { return this.#addresses }

  /** Peer ids of the relays at which this node has a reservation now. The addresses also name those that are away. */
  get reservedRelays (): string[] { return [...this.#relays].flatMap(([peer, { held }]) => held === undefined ? [] : [peer]).sort() }

  /** Asks the relays again that have refused this node. */
  onKeys (): void { for (const relay of this.#relays.values()) if (relay.isRefusing) relay.repeater.kick() }

  async stop (): Promise<void> { await Promise.all([...this.#relays.values()].map(async ({ repeater }) => { await repeater.stop() })) }

  #onIdentify ({ peerId, protocols }: IdentifyResult): void {
    if (!protocols.includes(HOP_PROTOCOL)) return
    const relay = this.#relays.get(peerId.toString())
    if (relay === undefined) this.#add(peerId, [])
    else if (relay.held === undefined) relay.repeater.kick()
  }

  /** The records of other nodes name their relays. */
  #onRecord ({ peer }: PeerUpdate): void {
    for (const { multiaddr } of peer.addresses) {
      const named = relayOf(multiaddr)
      if (named === undefined) continue
      const relay = this.#relays.get(named.peer.toString())
      if (relay === undefined) this.#add(named.peer, [named.address])
      else if (relay.dialAt.length < 4 && !relay.dialAt.some(known => known.equals(named.address))) relay.dialAt.push(named.address)
    }
  }

  #onClose (connection: Connection): void {
    const relay = this.#relays.get(connection.remotePeer.toString())
    if (relay?.held?.id === connection.id) this.#release(relay)
  }

  #add (peer: PeerId, dialAt: Multiaddr[]): void {
    const { components, clock, log } = this.context
    if (peer.equals(components.peerId) || this.#useless.has(peer.toString())) return
    if (this.#relays.size >= MAX_KNOWN) {
      // A relay that has connected replaces one that never worked. Otherwise, a record with false relays could use up all reservations.
      const unused = dialAt.length > 0 ? [] : [...this.#relays.values()].filter(relay => relay.held === undefined)
      const spare = unused.find(relay => relay.published.length === 0 && !this.#isBootstrap(relay)) ??
        (this.#isBootstrap({ peer }) ? unused.find(relay => !this.#isBootstrap(relay)) : undefined)
      if (spare === undefined) return
      this.#forget(spare)
    }
    const onError = (error: unknown): void => { log.error('could not use the relay %p: %e', peer, error) }
    const repeater = new Repeater(clock, async ({ signal }) => await this.#attend(relay, signal), onError)
    const relay: Relay = { peer, repeater, dialAt, published: [], since: clock.now(), failures: 0, isRefusing: false }
    this.#relays.set(peer.toString(), relay)
    repeater.kick()
  }

  /** Makes or renews the reservation if it is needed. Returns the time until the next attempt. */
  async #attend (relay: Relay, signal: AbortSignal): Promise<number> {
    const { components, clock, log } = this.context
    const isLong = relay.held === undefined && clock.now() - relay.since > LOST_MS
    if (isLong) this.#publish(relay, [])
    if (!this.#mayReserveAt(relay)) return relay.published.length > 0 ? RETRY.maxMs : Infinity
    try {
      const renewMs = await this.#reserve(relay, signal)
      if (renewMs !== undefined) return renewMs
    } catch (error) {
      signal.throwIfAborted()
      if (asError(error).name === 'UnsupportedProtocolError') this.#forget(relay)
      log('no reservation at the relay %p: %s', relay.peer, asError(error).message)
      if (isLong && relay.failures > 100 && components.connectionManager.getConnections(relay.peer).length === 0) this.#forget(relay)
    }
    this.#release(relay)
    const isSlow = isLong || relay.isRefusing || relay.published.length === 0
    return backoffMs(relay.failures++, isSlow ? SLOW_RETRY : RETRY, Math.random)
  }

  /** Returns the time until the reservation must be renewed, or undefined if the relay gave none. */
  async #reserve (relay: Relay, stopping: AbortSignal): Promise<number | undefined> {
    const { components, clock, log, warnOnce } = this.context
    const { peer, dialAt } = relay
    // The last turn is for the addresses in the peer store, which libp2p would search in the DHT if it had none.
    const turn = relay.failures % (dialAt.length + 1)
    const isKnown = turn === dialAt.length && newestDirect(components.connectionManager.getConnections(peer)) === undefined &&
      ((await components.peerStore.get(peer).catch(() => undefined))?.addresses.length ?? 0) > 0
    const address = isKnown ? undefined : dialAt[turn] ?? dialAt[0]
    const dialMs = dialSettings(components.connectionManager).addressMs ?? DIAL_MS
    const connection = await limited(clock, dialMs, stopping, async signal => await this.connections.open(peer, address, signal))
    await this.transport.load()
    const { status, limit, reservation } = await limited(clock, REQUEST_MS, stopping, async signal => {
      return await requestReservation(connection, signal)
    })
    relay.isRefusing = status === Status.PERMISSION_DENIED
    if (status !== Status.OK || reservation === undefined) {
      if (relay.isRefusing) await this.connections.onRefusal(connection)
      else {
        warnOnce(`full ${peer.toString()}`, `The relay ${peer.toString()} has no place for this node (${status ?? 'no status'}): ` +
          'raise relay.maxReservations or --relay-reservations there, or add a relay')
      }
      return undefined
    }
    if (limit !== undefined && (limit.duration > 0 || limit.data > 0n)) {
      warnOnce('limited', `The relay ${peer.toString()} limits the time or the bytes of a connection, so this node does not use it, ` +
        'nor others of its kind. If nodes cannot dial each other, start one that all can reach with relay: true or --relay')
      if (this.#useless.size >= MAX_USELESS) this.#useless.clear()
      this.#useless.add(peer.toString())
      this.#forget(relay)
      return undefined
    }
    if (connection.status !== 'open' || !this.#mayReserveAt(relay)) return undefined
    if (relay.held === undefined) log('reserved a place at the relay %p', peer)
    const addresses = relayAddresses(connection, reservation.addrs)
    Object.assign(relay, { held: connection, failures: 0, dialAt: [...addresses] })
    const displaced = this.#held.length > WANTED ? this.#held.findLast(other => !this.#isBootstrap(other)) : undefined
    if (displaced !== undefined) {
      displaced.held = undefined
      this.#publish(displaced, [])
    }
    this.owner.onChange()
    this.connections.keep(connection)
    this.#publish(relay, addresses)
    return Math.min(RENEW.maxMs, Math.max(RENEW.minMs, (Number(reservation.expire) * 1_000 - clock.wall()) / 2))
  }

  get #held (): Relay[] { return [...this.#relays.values()].filter(({ held }) => held !== undefined) }

  #isBootstrap ({ peer }: Pick<Relay, 'peer'>): boolean { return this.owner.isBootstrap(peer.toString()) }

  /** A bootstrap node replaces another relay. Otherwise, any three peers that claim to be relays could cut this node off. */
  #mayReserveAt (relay: Relay): boolean {
    const rivals = this.#isBootstrap(relay) ? this.#held.filter(other => this.#isBootstrap(other)) : this.#held
    return relay.held !== undefined || rivals.length < WANTED
  }

  #release (relay: Relay): void {
    if (relay.held === undefined) return
    relay.held = undefined
    this.owner.onChange()
    relay.since = this.context.clock.now()
    for (const each of this.#relays.values()) if (each.held === undefined) each.repeater.kick()
  }

  #forget (relay: Relay): void {
    this.#relays.delete(relay.peer.toString())
    void relay.repeater.stop()
    this.#publish(relay, [])
  }

  #publish (relay: Relay, addresses: Multiaddr[]): void {
    const { components: { addressManager, peerId, peerStore }, log } = this.context
    if (relay.published.join() === addresses.join()) return
    relay.published = addresses
    this.#addresses = [...this.#relays.values()]
      .sort((a, b) => Number(a.held === undefined) - Number(b.held === undefined))
      .flatMap(({ published }) => published)
      .slice(0, 2 * (WANTED + 1))
      .map(address => address.encapsulate(`/p2p-circuit/p2p/${peerId.toString()}`))
    // This makes identify and the peer exchange send the new record.
    const multiaddrs = addressManager.getAddresses().map(address => address.decapsulate(`/p2p/${peerId.toString()}`))
    peerStore.patch(peerId, { multiaddrs }).catch((error: Error) => { log.error('could not store the addresses of this node: %e', error) })
  }
}
