import { CODE_P2P } from '@multiformats/multiaddr'
import { defer } from '../../base/async/deferred.js'
import { abortReason, pause, whenAborted } from '../../base/async/signals.js'
import { asError, ClosedError, UnavailableError } from '../../errors.js'
import { signedAddressesFirst } from '../../libp2p/address-order.js'
import { usableConnections } from '../../wire/index.js'
import { isCircuit } from './addresses.js'
import { DialRace } from './dial-race.js'
import { MAX_ADDRESSES } from './peer-record.js'
import type { Path } from './dial-race.js'
import type { RaftComponents } from './raft-components.js'
import type { Clock } from '../../base/async/clock.js'
import type { Deferred } from '../../base/async/deferred.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Dialer } from '../../wire/index.js'
import type { Address, Connection, ConnectionGater, Libp2pEvents, PeerId, Stream } from '@libp2p/interface'
import type { TransportManager } from '@libp2p/interface-internal'
import type { Multiaddr } from '@multiformats/multiaddr'

/** The order in which paths are tried. */
const RANK = { pending: 0, signed: 1, unsigned: 3, circuit: 5 }
/** How long a dial that libp2p has begun for another service runs alone, in ms. */
const PENDING_MS = 250
/** Maximum number of paths in one dial. Peers of the DHT can invent addresses without end. */
const MAX_PATHS = 4 * MAX_ADDRESSES
/** Maximum number of peers whose last failure is kept. */
const MAX_FAILURES = 1_024

export interface DialComponents extends Pick<RaftComponents, 'connectionManager' | 'events' | 'peerId' | 'peerRouting' | 'peerStore'> {
  readonly transportManager: Pick<TransportManager, 'dial' | 'dialTransportForMultiaddr' | 'getAddrs'>
  readonly connectionGater: ConnectionGater
}

/** Why the last dial of a peer failed. */
export interface DialFailure {
  /** The addresses that were tried, in that order and without the peer's id. Empty if none was known. */
  readonly addresses: readonly string[]
  /** One line that says what happened at each of them. */
  readonly reason: string
}

export interface DialOptions extends AbortOptions {
  /** Addresses to try besides the known ones. They are not stored. */
  readonly addresses?: readonly Multiaddr[]
}

/** A running dial, which all callers for one peer share. */
interface Dial {
  readonly peer: PeerId
  readonly race: DialRace
  readonly result: Deferred<Connection>
  /** Ends the search of the DHT. */
  readonly ended: AbortController
  isSearching: boolean
  callers: number
}

/**
 * Opens connections and streams to peers, and is not held up by dead addresses.
 *
 * libp2p's dial queue tries one address after the other, and waits six seconds for each silent one. Later calls for the same peer join
 * that dial, even if they bring a better address. It also stores every address that worked. So this class uses the transports directly.
 */
export class PeerDialer implements Dialer {
  readonly #dials = new Map<string, Dial>()
  readonly #failures = new Map<string, DialFailure>()
  #isStopped = false

  readonly #onUpdate = ({ detail: { peer } }: Libp2pEvents['peer:update']): void => {
    const dial = this.#dials.size === 0 ? undefined : this.#dials.get(peer.id.toString())
    if (dial !== undefined && dial.race.size < MAX_PATHS) dial.race.add(this.#pathsTo(dial.peer, peer.addresses))
  }

  readonly #onConnection = ({ detail: connection }: Libp2pEvents['connection:open']): void => {
    if (usableConnections([connection]).length === 0) return
    const peer = connection.remotePeer.toString()
    this.#failures.delete(peer)
    const dial = this.#dials.get(peer)
    if (dial !== undefined) this.#end(dial, connection)
  }

  constructor (private readonly components: DialComponents, private readonly clock: Clock) {
    components.events.addEventListener('peer:update', this.#onUpdate)
    components.events.addEventListener('connection:open', this.#onConnection)
  }

  stop (): void {
    this.#isStopped = true
    this.components.events.removeEventListener('peer:update', this.#onUpdate)
    this.components.events.removeEventListener('connection:open', this.#onConnection)
    for (const dial of this.#dials.values()) this.#end(dial, stopped())
  }

  /** Returns why the last dial of a peer failed. Undefined if none has failed since the peer was last connected. */
  lastFailure (peer: string): DialFailure | undefined { return this.#failures.get(peer) }

  getConnections (peer: PeerId): Connection[] { return this.components.connectionManager.getConnections(peer) }

  /** Returns the best connection to a peer, and dials if there is none. Rejects with UnavailableError if no path works. */
  async openConnection (peer: PeerId, { signal, addresses = [] }: DialOptions = {}): Promise<Connection> {
    signal?.throwIfAborted()
    const [connection] = usableConnections(this.getConnections(peer))
    if (connection !== undefined) return connection
    if (this.#isStopped) throw stopped()
    if (peer.equals(this.components.peerId)) throw new UnavailableError(`Cannot dial ${peer.toString()}: it is this node`)
    const dial = this.#dials.get(peer.toString()) ?? this.#begin(peer)
    dial.race.add(this.#pathsTo(peer, addresses.map(multiaddr => ({ multiaddr, isCertified: true }))))
    return await this.#join(dial, signal)
  }

  async openStream (peer: PeerId, protocol: string, options?: Parameters<Dialer['openStream']>[2]): Promise<Stream> {
    return await (await this.openConnection(peer, options)).newStream(protocol, options)
  }

  async #join (dial: Dial, signal: AbortSignal | undefined): Promise<Connection> {
    dial.callers++
    return await new Promise((resolve, reject) => {
      const forget = signal === undefined
        ? undefined
        : whenAborted(signal, () => {
          reject(abortReason(signal))
          if (--dial.callers === 0) this.#fail(dial)
        })
      void dial.result.promise.then(resolve, reject).finally(forget)
    })
  }

  #begin (peer: PeerId): Dial {
    const race = new DialRace(this.clock, () => { if (!dial.isSearching) this.#fail(dial) })
    const dial: Dial = { peer, race, result: defer(), ended: new AbortController(), isSearching: true, callers: 0 }
    this.#dials.set(peer.toString(), dial)
    this.#search(dial).then(() => {
      dial.isSearching = false
      if (race.isExhausted) this.#fail(dial)
    }, (error: Error) => { this.#fail(dial, error) })
    return dial
  }

  /** Adds the known addresses to a dial. Searches the DHT if there are none, while addresses from other sources are tried at once. */
  async #search ({ peer, race, ended }: Dial): Promise<void> {
    const { connectionManager, peerRouting, peerStore } = this.components
    const stored = await peerStore.get(peer).then(({ addresses }) => addresses, () => [])
    const paths = this.#pathsTo(peer, stored)
    if (paths.length > 0 && connectionManager.getDialQueue().some(({ peerId }) => peer.equals(peerId))) paths.push(this.#pendingPath())
    race.add(paths)
    if (race.size > 0 || ended.signal.aborted) return
    const found = peerRouting.findPeer(peer, { signal: ended.signal })
    // As soon as another source names an address, the dial no longer waits for the DHT.
    const { multiaddrs } = await Promise.race([found, race.started.then(() => ({ multiaddrs: [] }))])
    race.add(this.#pathsTo(peer, multiaddrs.map(multiaddr => ({ multiaddr, isCertified: false }))))
  }

  /** Gives the dial of another service a head start, so that there is only one connection if it works. */
  #pendingPath (): Path {
    return { name: '', rank: RANK.pending, open: async signal => { await pause(this.clock, PENDING_MS, signal) } }
  }

  #pathsTo (peer: PeerId, addresses: readonly Address[]): Path[] {
    const paths = addresses.toSorted(signedAddressesFirst).flatMap(({ multiaddr, isCertified }): Path[] => {
      const last = multiaddr.getComponents().at(-1)
      if (last?.code === CODE_P2P && last.value !== peer.toString()) return []
      const address = last?.code === CODE_P2P ? multiaddr.decapsulateCode(CODE_P2P) : multiaddr
      if (address.getComponents().length === 0) return []
      const rank = isCircuit(address) ? RANK.circuit : isCertified ? RANK.signed : RANK.unsigned
      const name = address.toString()
      return [{ name, rank, address: name, open: async (signal, onAnswer) => { await this.#open(peer, address, signal, onAnswer) } }]
    })
    return paths.slice(0, MAX_ADDRESSES)
  }

  async #open (peer: PeerId, address: Multiaddr, signal: AbortSignal, onAnswer: () => void): Promise<void> {
    const { connectionGater, connectionManager, transportManager } = this.components
    const target = address.encapsulate(`/p2p/${peer.toString()}`)
    const onProgress = ({ type }: { type: string }): void => { if (type === 'upgrader:encrypt-outbound-connection') onAnswer() }
    // Every home has the same private addresses, and every machine has 127.0.0.1.
    if (!isCircuit(address) && transportManager.getAddrs().some(own => own.equals(address))) throw new Error('this node listens there')
    if (await connectionGater.denyDialPeer?.(peer) === true || await connectionGater.denyDialMultiaddr?.(target) === true) {
      throw new Error('the connection gater denies it')
    }
    signal.throwIfAborted()
    // Only the dial queue has the program's resolvers, for example for /dnsaddr.
    const connection = transportManager.dialTransportForMultiaddr(target) === undefined || address.toString().startsWith('/dnsaddr/')
      ? await connectionManager.openConnection(target, { signal, onProgress })
      : await transportManager.dial(target, { signal, onProgress })
    if (connection.limits === undefined) return
    await connection.close()
    throw new Error('the relay limits the time or the bytes of a connection')
  }

  /** Ends a dial without a connection, and keeps the reason. `searchError`: why the DHT named no address. */
  #fail (dial: Dial, searchError?: Error): void {
    if (dial.ended.signal.aborted) return
    const peer = dial.peer.toString()
    const tried = dial.race.failures().filter(({ path }) => path.name !== '')
    const reason = tried.length > 0
      ? tried.map(({ path, error }) => `${path.name}: ${error.message}`).join('; ')
      : `no address is known, and the DHT has none${searchError === undefined ? '' : `: ${asError(searchError).message}`}`
    this.#failures.delete(peer)
    this.#failures.set(peer, { addresses: tried.flatMap(({ path }) => path.address ?? []), reason })
    if (this.#failures.size > MAX_FAILURES) this.#failures.delete(this.#failures.keys().next().value as string)
    const cause = tried.length === 1 ? tried[0].error : searchError
    this.#end(dial, new UnavailableError(`Cannot dial ${peer}: ${reason}`, { cause }))
  }

  #end (dial: Dial, result: Connection | Error): void {
    this.#dials.delete(dial.peer.toString())
    dial.ended.abort()
    dial.race.end({ spareHandshakes: !(result instanceof Error) })
    if (result instanceof Error) dial.result.reject(result)
    else dial.result.resolve(result)
  }
}

const stopped = (): ClosedError => new ClosedError('This node has stopped, and dials no more peers')
