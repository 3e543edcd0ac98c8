import { setMaxListeners } from 'node:events'
import { CODE_P2P } from '@multiformats/multiaddr'
import { abortReason, LinkedSignal, pause, timeLimit, untilSettled, whenAborted } from '../../base/async/signals.js'
import { asError, ClosedError, isError, UnavailableError } from '../../errors.js'
import { signedAddressesFirst } from '../libp2p/address-order.js'
import { dialSettings } from '../libp2p/dial-settings.js'
import { isOtherPeer } from '../libp2p/other-peer.js'
import { usableConnections } from '../../wire/index.js'
import { relaysOf } from './relays.js'
import { isCircuit, isLoopback, mostUseful } from './addresses.js'
import { DialRace } from './dial-race.js'
import { MAX_ADDRESSES } from './peer-record.js'
import { TakenAddresses } from './taken-addresses.js'
import { WorkingAddresses } from './working-addresses.js'
import { dropOldest } from '../../base/drop-oldest.js'
import type { Path } from './dial-race.js'
import type { RaftComponents } from './raft-components.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { DialSettings } from '../libp2p/dial-settings.js'
import type { Dialer } from '../../wire/index.js'
import type { Address, Connection, ConnectionGater, Libp2pEvents, PeerId, Stream } from '@libp2p/interface'
import type { TransportManager } from '@libp2p/interface-internal'
import type { Multiaddr } from '@multiformats/multiaddr'

/** The order in which paths are tried. */
const RANK = { pending: 0, working: 1, signed: 2, observed: 3, question: 4, unsigned: 5, dialBack: 6, circuit: 7, usedCircuit: 8 }
/** How long a dial whose paths have all failed waits for other nodes to say where they see the peer, in ms. */
const QUESTION_MS = 1_000
const DIAL_BACK = 'dial back'
const OWN_ADDRESS = 'this node listens there'
/** How long a dial that libp2p has begun for another service runs alone, in ms. */
const PENDING_MS = 250
/**
 * How long a dial without an address waits for one before it searches the DHT, in ms. Nodes that start together hear of each other a moment
 * before they get the addresses. Fifty of them would make hundreds of queries.
 */
const SEARCH_AFTER_MS = 250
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
  /** Whether every path was tried, and has led to this node itself or to another peer id. */
  readonly isTaken?: boolean
  /** Whether something has accepted a connection at one of the addresses. */
  readonly wasAccepted?: boolean
}

/** Time after which {@link PeerDialer.openAnother} tries a silent address from a new socket, in ms. */
const NEW_SOCKET_MS = 1_000

export interface DialOptions extends AbortOptions {
  /** Addresses to try besides the known ones. They are not stored. */
  readonly addresses?: readonly Multiaddr[]
}

/** Gets help from nodes that are connected to both this node and a peer. */
export interface Introducer {
  /** Whether this node has an address that a peer could dial back. */
  readonly canBeDialled: boolean
  /** Returns the addresses at which a peer was observed. */
  observed: (peer: PeerId) => Multiaddr[]
  /** Asks other nodes where they see a peer. Calls `onConnected` for each one that is connected to it. Never rejects. */
  ask: (peer: PeerId, onConnected: (middle: PeerId) => void) => Promise<void>
  /** Like `ask`, for a peer that only the DHT wants. These questions have a budget of their own. */
  locate: (peer: PeerId, onConnected: (middle: PeerId) => void) => Promise<void>
  askToDialBack: (peer: PeerId, middle: PeerId, signal: AbortSignal) => Promise<void>
}

/**
 * `any`: a connection on any path. `known`: one at given, stored and observed addresses only. `named`: like `known`, but other nodes are
 * asked where they see the peer. `direct`: one without a relay. `back`: a direct one, at given and observed addresses only.
 */
type Goal = 'any' | 'known' | 'named' | 'direct' | 'back'
/** The goals that any connection meets. */
const ANY_CONNECTION: readonly Goal[] = ['any', 'known', 'named']

/** A running dial, which all callers with the same peer and goal share. */
interface Dial {
  readonly peer: PeerId
  readonly goal: Goal
  readonly race: DialRace
  readonly result: PromiseWithResolvers<Connection>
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
  /** Set after the constructor, because it sends its requests through this dialer. */
  introducer: Introducer | undefined
  readonly settings: DialSettings
  readonly working = new WorkingAddresses()
  readonly #dials = new Map<string, Dial>()
  readonly #failures = new Map<string, DialFailure>()
  readonly #taken: TakenAddresses
  readonly #stopping = new AbortController()

  readonly #onUpdate = ({ detail: { peer } }: Libp2pEvents['peer:update']): void => {
    if (this.#dials.size === 0) return
    for (const dial of this.#dialsOf(peer.id, [...ANY_CONNECTION, 'direct'])) this.#add(dial, peer.addresses)
  }

  readonly #onConnection = ({ detail: connection }: Libp2pEvents['connection:open']): void => {
    if (usableConnections([connection]).length === 0) return
    const peer = connection.remotePeer
    this.#failures.delete(peer.toString())
    this.#taken.forget(peer.toString())
    if (connection.direction === 'outbound') this.working.set(peer.toString(), connection.remoteAddr)
    const goals: readonly Goal[] = connection.direct ? [...ANY_CONNECTION, 'direct', 'back'] : ANY_CONNECTION
    for (const dial of this.#dialsOf(peer, goals)) this.#end(dial, connection)
  }

  readonly #onIdentify = ({ detail: { peerId, connection, listenAddrs } }: Libp2pEvents['peer:identify']): void => {
    if (connection.direction === 'inbound') this.working.setInbound(peerId.toString(), connection.remoteAddr, listenAddrs)
  }

  constructor (private readonly components: DialComponents, private readonly clock: Clock) {
    this.settings = dialSettings(components.connectionManager)
    this.#taken = new TakenAddresses(clock)
    setMaxListeners(0, this.#stopping.signal)
    components.events.addEventListener('peer:update', this.#onUpdate)
    components.events.addEventListener('connection:open', this.#onConnection)
    components.events.addEventListener('peer:identify', this.#onIdentify)
  }

  /** Ends all dials and handshakes. Call it before libp2p stops, which closes only the connections that it has at that moment. */
  stop (): void {
    this.#stopping.abort(stopped())
    this.components.events.removeEventListener('peer:update', this.#onUpdate)
    this.components.events.removeEventListener('connection:open', this.#onConnection)
    this.components.events.removeEventListener('peer:identify', this.#onIdentify)
    for (const dial of this.#dials.values()) this.#end(dial, stopped())
  }

  /** Returns why the last dial of a peer failed. Undefined if none has failed since the peer was last connected. */
  lastFailure (peer: string): DialFailure | undefined { return this.#failures.get(peer) }

  /** Returns whether a running dial of a peer was accepted, although the last one was not. The peer may be starting, and busy. */
  isReturning (peer: string): boolean {
    const last = this.#failures.get(peer)
    return last?.wasAccepted === false && last.isTaken !== true && this.#dials.get(keyOf(peer, 'any'))?.race.wasAccepted === true
  }

  /** Makes the next dial of a peer try the addresses again at which another peer has answered more than a few seconds ago. */
  recheck (peer: string): void { this.#taken.shorten(peer) }

  getConnections (peer: PeerId): Connection[] { return this.components.connectionManager.getConnections(peer) }

  /** Returns the best connection to a peer, and dials if there is none. Rejects with UnavailableError if no path works. */
  async openConnection (peer: PeerId, options: DialOptions = {}): Promise<Connection> {
    options.signal?.throwIfAborted()
    return usableConnections(this.getConnections(peer)).at(0) ?? await this.#dial(peer, 'any', options)
  }

  /** Dials a peer whose connection seems dead. This node's address may change meanwhile, and a socket keeps the one that it began with. */
  async openAnother (peer: PeerId, options: AbortOptions = {}): Promise<Connection> {
    const repeatLater = (): Timer => this.clock.setTimer(NEW_SOCKET_MS, () => {
      this.#dials.get(keyOf(peer, 'any'))?.race.repeatSilent()
      timer = repeatLater()
    })
    let timer = repeatLater()
    return await this.#dial(peer, 'any', options).finally(() => { timer.cancel() })
  }

  /** Connects to a peer at its stored and observed addresses and at these, and asks no other node for help. */
  async dialKnown (peer: PeerId, addresses: readonly Multiaddr[]): Promise<Connection> {
    return usableConnections(this.getConnections(peer)).at(0) ?? await this.#dial(peer, 'known', { addresses })
  }

  /** Connects to a peer that the DHT has named. It has no peer dial back, because the DHT has other peers to choose from. */
  async dialNamed (peer: PeerId): Promise<Connection> {
    return usableConnections(this.getConnections(peer)).at(0) ?? await this.#dial(peer, 'named', {})
  }

  /** Opens a new connection without a relay. */
  async dialDirect (peer: PeerId): Promise<Connection> { return await this.#dial(peer, 'direct', {}) }

  /** Opens a new connection at these addresses or at observed ones, and asks no other node for help. */
  async dialBack (peer: PeerId, addresses: readonly Multiaddr[]): Promise<Connection> {
    return await this.#dial(peer, 'back', { addresses })
  }

  /** Begins a handshake at an address that names this node's own peer id. It gives no connection, but shows a twin. Never rejects. */
  async dialOwn (address: Multiaddr): Promise<void> {
    if (isCircuit(address)) return
    const limit = timeLimit(this.clock, this.settings.dialMs)
    await Promise.allSettled([this.#open(this.components.peerId, address.decapsulateCode(CODE_P2P), limit, () => {})])
  }

  async openStream (peer: PeerId, protocol: string, options?: Parameters<Dialer['openStream']>[2]): Promise<Stream> {
    return await (await this.openConnection(peer, options)).newStream(protocol, options)
  }

  #dialsOf (peer: PeerId, goals: readonly Goal[]): Dial[] { return goals.flatMap(goal => this.#dials.get(keyOf(peer, goal)) ?? []) }

  async #dial (peer: PeerId, goal: Goal, { signal, addresses = [] }: DialOptions): Promise<Connection> {
    signal?.throwIfAborted()
    if (this.#stopping.signal.aborted) throw stopped()
    if (peer.equals(this.components.peerId)) throw new UnavailableError(`Cannot dial ${peer.toString()}: it is this node`)
    const dial = this.#dials.get(keyOf(peer, goal)) ?? this.#begin(peer, goal)
    this.#add(dial, addresses.map(multiaddr => ({ multiaddr, isCertified: true })))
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

  #begin (peer: PeerId, goal: Goal): Dial {
    const race = new DialRace(this.clock, () => { if (!dial.isSearching) this.#fail(dial) }, this.settings.addressMs)
    const dial: Dial = { peer, goal, race, result: Promise.withResolvers(), ended: new AbortController(), isSearching: true, callers: 0 }
    this.#dials.set(keyOf(peer, goal), dial)
    this.#search(dial).then(() => {
      dial.isSearching = false
      if (race.isExhausted) this.#fail(dial)
    }, (error: Error) => { this.#fail(dial, error) })
    return dial
  }

  /** Adds the known addresses to a dial. Searches the DHT if there are none, while addresses from other sources are tried at once. */
  async #search (dial: Dial): Promise<void> {
    const { connectionManager, peerRouting, peerStore } = this.components
    const { peer, goal, race, ended } = dial
    // The DHT and a namespace often hear of a peer at the same moment.
    const isSecond = this.#dialsOf(peer, ANY_CONNECTION).length > 1
    const stored = goal === 'back' ? [] : await peerStore.get(peer).then(({ addresses }) => addresses, () => [])
    const isPending = stored.length > 0 && (isSecond || connectionManager.getDialQueue().some(({ peerId }) => peer.equals(peerId)))
    this.#add(dial, stored, isPending ? [this.#pendingPath()] : [])
    if (race.size > 0 || goal !== 'any' || ended.signal.aborted) return
    await untilSettled(this.clock, SEARCH_AFTER_MS, race.started)
    if (race.size > 0 || ended.signal.aborted) return
    // With its cache, the DHT answers from the peer store, also if all addresses there have expired.
    const found = peerRouting.findPeer(peer, { signal: ended.signal, useCache: false })
    // As soon as another source names an address, the dial no longer waits for the DHT.
    const { multiaddrs } = await Promise.race([found, race.started.then(() => ({ multiaddrs: [] }))])
    this.#add(dial, multiaddrs.map(multiaddr => ({ multiaddr, isCertified: false })))
  }

  /** Adds the paths that these addresses of the peer offer. */
  #add (dial: Dial, addresses: readonly Address[], more: readonly Path[] = []): void {
    if (dial.race.size >= MAX_PATHS) return
    const { sorter } = this.settings
    const sorted = addresses.toSorted(sorter ?? signedAddressesFirst)
    const pathsOf = (areSigned: boolean): Path[] => {
      const own = sorted.flatMap(({ multiaddr, isCertified }) => isCertified === areSigned ? [multiaddr] : [])
      return mostUseful(own, MAX_ADDRESSES).flatMap(address => this.#pathTo(dial, address, areSigned ? RANK.signed : RANK.unsigned))
    }
    // Signed addresses do not use up the places of the others. Behind a forwarded port, only an unsigned one works.
    const paths = sorter === undefined
      ? [...pathsOf(true), ...pathsOf(false)]
      : sorted.flatMap(({ multiaddr }) => this.#pathTo(dial, multiaddr, RANK.signed)).slice(0, MAX_ADDRESSES)
    // A peer that listens only on loopback is on this machine or nowhere.
    const mayBeHidden = addresses.some(({ multiaddr }) => !isLoopback(multiaddr) || isCircuit(multiaddr))
    // Alone, an old address would keep the dial from searching the DHT.
    const working = paths.length > 0 && dial.goal !== 'back' ? this.working.of(dial.peer.toString()) : undefined
    const again = working === undefined ? [] : this.#pathTo(dial, working, sorter === undefined ? RANK.working : RANK.observed)
    // A race takes the first of two paths with one address, and the program's own order stays.
    const known = sorter === undefined ? [...again, ...paths] : [...paths, ...again]
    dial.race.add([...more, ...known, ...mayBeHidden ? this.#introducedPaths(dial) : []])
  }

  #introducedPaths (dial: Dial): Path[] {
    const { introducer } = this
    const { peer, goal, race } = dial
    if (introducer === undefined) return []
    const observed = (): Path[] => introducer.observed(peer).flatMap(address => this.#pathTo(dial, address, RANK.observed))
    if (goal === 'known' || goal === 'back') return observed()
    const onConnected = (middle: PeerId): void => {
      const open = async (signal: AbortSignal): Promise<void> => { await introducer.askToDialBack(peer, middle, signal) }
      // A relayed peer tries direct dials by itself.
      race.add([...observed(), ...goal === 'any' && introducer.canBeDialled ? [{ name: DIAL_BACK, rank: RANK.dialBack, open }] : []])
    }
    const ask = async (): Promise<void> => {
      const answers = goal === 'named' ? introducer.locate(peer, onConnected) : introducer.ask(peer, onConnected)
      await untilSettled(this.clock, QUESTION_MS, answers)
    }
    return [...observed(), { name: 'question', rank: RANK.question, open: ask }]
  }

  /** Gives the dial of another service a head start, so that there is only one connection if it works. */
  #pendingPath (): Path {
    return { name: 'pending', rank: RANK.pending, open: async signal => { await pause(this.clock, PENDING_MS, signal) } }
  }

  /** Returns the path for an address, or none if it is of no use. `directRank` applies unless it leads through a relay. */
  #pathTo ({ peer, goal }: Dial, multiaddr: Multiaddr, directRank: number): Path[] {
    const last = multiaddr.getComponents().at(-1)
    if (last?.code === CODE_P2P && last.value !== peer.toString()) return []
    const address = last?.code === CODE_P2P ? multiaddr.decapsulateCode(CODE_P2P) : multiaddr
    if (address.getComponents().length === 0 || ((goal === 'direct' || goal === 'back') && isCircuit(address))) return []
    const name = address.toString()
    const rank = isCircuit(address) ? this.#circuitRank(peer, address) : directRank
    const open: Path['open'] = async (signal, onAnswer) => {
      const dial = async (): Promise<void> => { await this.#open(peer, address, signal, onAnswer) }
      // A peer that asks to be dialled back has just said where it is.
      await (goal === 'back' ? dial() : this.#taken.dialUnlessTaken(peer.toString(), name, dial))
    }
    return [{ name, rank, address: name, open }]
  }

  /** A peer that is connected is dialled because its connection is silent. Then the relay of that connection is the last choice. */
  #circuitRank (peer: PeerId, address: Multiaddr): number {
    const used = relaysOf(this.getConnections(peer).map(({ remoteAddr }) => remoteAddr))
    return relaysOf([address]).some(relay => used.includes(relay)) ? RANK.usedCircuit : RANK.circuit
  }

  async #open (peer: PeerId, address: Multiaddr, signal: AbortSignal, onAnswer: () => void): Promise<void> {
    const { connectionGater, connectionManager, transportManager } = this.components
    const target = address.encapsulate(`/p2p/${peer.toString()}`)
    const onProgress = ({ type }: { type: string }): void => { if (type === 'upgrader:encrypt-outbound-connection') onAnswer() }
    // Every home has the same private addresses, and every machine has 127.0.0.1.
    if (!isCircuit(address) && transportManager.getAddrs().some(own => own.equals(address))) throw new Error(OWN_ADDRESS)
    // Only the dial queue uses the resolvers. It shows the gater the addresses that they return.
    const isQueued = this.settings.hasResolver(target) || transportManager.dialTransportForMultiaddr(target) === undefined
    if (await connectionGater.denyDialPeer?.(peer) === true || (!isQueued && await connectionGater.denyDialMultiaddr?.(target) === true)) {
      throw new Error('the connection gater denies it')
    }
    // A handshake may outlast its dial. It must not outlast the node, or its socket would keep the process alive.
    using limit = new LinkedSignal([signal, this.#stopping.signal])
    limit.signal.throwIfAborted()
    const connection = isQueued
      ? await connectionManager.openConnection(target, { signal: limit.signal, onProgress })
      : await transportManager.dial(target, { signal: limit.signal, onProgress })
    if (this.#stopping.signal.aborted) connection.abort(stopped())
    // The connection has the IP address behind a name, which may change.
    if (connection.limits === undefined) return this.working.set(peer.toString(), address)
    await connection.close()
    throw new Error('the relay limits the time or the bytes of a connection')
  }

  /** Ends a dial without a connection, and keeps the reason. `searchError`: why the DHT named no address. */
  #fail (dial: Dial, searchError?: Error): void {
    if (dial.ended.signal.aborted) return
    const peer = dial.peer.toString()
    const tried = dial.race.failures().filter(({ path }) => path.address !== undefined || path.name === DIAL_BACK)
    const reason = tried.length > 0
      ? tried.map(({ path, error }) => `${path.name}: ${error.message}`).join('; ')
      : `no address is known, and the DHT has none${searchError === undefined ? '' : `: ${asError(searchError).message}`}`
    if (dial.goal === 'any' && usableConnections(this.getConnections(dial.peer)).length === 0) {
      this.#failures.delete(peer)
      const { isExhausted, wasAccepted } = dial.race
      const isTaken = isExhausted && tried.length > 0 && tried.every(({ error }) => isOtherPeer(error) || error.message === OWN_ADDRESS)
      this.#failures.set(peer, { addresses: tried.flatMap(({ path }) => path.address ?? []), reason, isTaken, wasAccepted })
      dropOldest(this.#failures, MAX_FAILURES)
    }
    const cause = tried.length === 1 ? tried[0].error : searchError
    this.#end(dial, new UnavailableError(`Cannot dial ${peer}: ${reason}`, { cause }))
  }

  #end (dial: Dial, result: Connection | Error): void {
    this.#dials.delete(keyOf(dial.peer, dial.goal))
    dial.ended.abort()
    dial.race.end({ spareHandshakes: !isError(result) })
    if (isError(result)) dial.result.reject(result)
    else dial.result.resolve(result)
  }
}

const keyOf = (peer: PeerId | string, goal: Goal): string => `${goal} ${peer.toString()}`

const stopped = (): ClosedError => new ClosedError('This node has stopped, and dials no more peers')
