import { Backoff } from '../../base/async/backoff.js'
import { RateLimit } from '../../base/rate-limit.js'
import { asError, BusyError, InvalidArgumentError, NotAuthorizedError, UnavailableError } from '../../errors.js'
import { peerIdOf, usableConnections } from '../../wire/index.js'
import { isCircuit, isLoopback, peerIdOrNone } from './addresses.js'
import { observe, ObservedAddresses, parseObserved } from './observed-addresses.js'
import { MAX_RECORD_BYTES, readRecord } from './peer-record.js'
import { nodeRequest } from '../../requests/protocol/requests.js'
import type { AddressKeeper } from './address-keeper.js'
import type { Introducer, PeerDialer } from './peer-dialer.js'
import type { RaftComponents } from './raft-components.js'
import type { CommandPort } from '../../requests/protocol/requests.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { DialBack, Introduce, Introduction, Request, Response } from '../../wire/index.js'
import type { Libp2pEvents, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Maximum number of nodes that are asked about a peer at a time. */
const MAX_ASKED = 3
/** Pauses between the questions about a peer that stays unreachable. */
const ASK_AGAIN = { minMs: 1_000, maxMs: 10_000 }
/** Maximum number of peers whose pause is remembered. */
const MAX_PEERS = 4_096
/** Questions in a minute that the DHT's dials may ask of one node. It serves three times as many, and the rest is left for members. */
export const DHT_QUESTIONS = 200
/** Timeout of a request, in ms. A dial back ends before it. */
const TIMEOUT_MS = 8_000
/** Requests in a minute that a node serves. */
export const INTRODUCTION_RATES = {
  /** Questions of one peer. */
  questions: 600,
  /** Dial backs between the same two peers, on the node in the middle and on the one that dials. */
  pair: 6,
  /** Dial backs that a node passes on for one peer. */
  passed: 60,
  /** Dial backs that a node passes on for all peers. */
  passedInAll: 1_200,
  /** Dial backs that a node makes. */
  dialled: 60
}

export interface IntroductionsInit {
  readonly components: Pick<RaftComponents, 'addressManager' | 'connectionManager' | 'events' | 'peerId' | 'peerStore'>
  readonly addresses: Pick<AddressKeeper, 'own'>
  readonly dialer: Pick<PeerDialer, 'dialBack'>
  readonly port: CommandPort
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  /** Returns the peer ids of this node's bootstrap nodes. */
  readonly bootstrapPeers: () => readonly string[]
  /** Returns whether a peer is a member of one of this node's groups. */
  readonly isMember: (peer: string) => boolean
}

/**
 * Connects two nodes with the help of a third one that is connected to both. The node in the middle tells where it sees a peer, and has
 * that peer dial back. Nothing is sent while the signed addresses of all peers work.
 *
 * A node asks and believes only its bootstrap nodes, the members of its groups, and the peers of its clients. It answers every peer,
 * because a bootstrap node need not know the groups that form through it.
 */
export class Introductions implements Introducer {
  readonly #observed = new ObservedAddresses()
  readonly #pauses = new Map<string, { readonly backoff: Backoff, until: number }>()
  readonly #believed = new Set<(peer: PeerId) => boolean>()
  readonly #rates: Record<keyof typeof INTRODUCTION_RATES, RateLimit>
  readonly #dhtQuestions: RateLimit

  readonly #onIdentify = ({ detail: { peerId, connection, listenAddrs } }: Libp2pEvents['peer:identify']): void => {
    const peer = peerId.toString()
    this.#pauses.delete(peer)
    const address = observe(connection, listenAddrs)
    if (address !== undefined) this.#observed.set(peer, this.init.components.peerId.toString(), address)
  }

  constructor (private readonly init: IntroductionsInit) {
    const rates = Object.entries(INTRODUCTION_RATES).map(([name, perMinute]) => [name, new RateLimit(init.clock, perMinute)])
    this.#rates = Object.fromEntries(rates) as Record<keyof typeof INTRODUCTION_RATES, RateLimit>
    this.#dhtQuestions = new RateLimit(init.clock, DHT_QUESTIONS)
  }

  start (): void { this.init.components.events.addEventListener('peer:identify', this.#onIdentify) }

  stop (): void { this.init.components.events.removeEventListener('peer:identify', this.#onIdentify) }

  /** Also believes the peers for which `isBelieved` returns true, until the returned function is called. */
  believe (isBelieved: (peer: PeerId) => boolean): () => void {
    this.#believed.add(isBelieved)
    return () => { this.#believed.delete(isBelieved) }
  }

  observed (peer: PeerId): Multiaddr[] { return this.#observed.of(peer.toString()) }

  /** Returns the address at which this node itself has observed a peer. */
  seenAt (peer: PeerId): Multiaddr | undefined { return this.#observed.by(this.init.components.peerId.toString(), peer.toString()) }

  async ask (peer: PeerId, onConnected: (middle: PeerId) => void): Promise<void> {
    const name = peer.toString()
    if (this.init.clock.now() < (this.#pauses.get(name)?.until ?? -Infinity)) return
    const middles = this.#middlesFor(peer)
    if (middles.length > 0) this.#pause(name)
    await this.#question(middles, peer, onConnected)
  }

  /** It starts no pause, which would hold back a dial for a group. The DHT pauses its dials itself. */
  async locate (peer: PeerId, onConnected: (middle: PeerId) => void): Promise<void> {
    await this.#question(this.#middlesFor(peer).filter(middle => this.#dhtQuestions.take(middle.toString()) === 0), peer, onConnected)
  }

  async #question (middles: readonly PeerId[], peer: PeerId, onConnected: (middle: PeerId) => void): Promise<void> {
    const name = peer.toString()
    await Promise.all(middles.map(async middle => {
      try {
        const { introduction } = await this.#send(middle, { introduce: { peer: name } })
        if (introduction?.connected !== true) return
        this.#observed.set(name, middle.toString(), parseObserved(introduction.observed))
        onConnected(middle)
      } catch (error) {
        // Plain relays do not know the request.
        this.init.log('%p did not say where it sees %p: %s', middle, peer, asError(error).message)
      }
    }))
  }

  get canBeDialled (): boolean { return this.init.components.addressManager.getAddresses().some(isRemote) }

  async askToDialBack (peer: PeerId, middle: PeerId, signal: AbortSignal): Promise<void> {
    await this.#send(middle, { introduce: { peer: peer.toString(), record: await this.init.addresses.own() } }, signal)
  }

  /** Responds as the node in the middle. With a record, it responds after the peer has dialled back. */
  async introduce (from: string, { peer: name, record }: Introduce): Promise<Introduction> {
    const peer = checkPeer(name)
    this.#count('questions', from, 'questions about other peers')
    if (!this.#isConnected(peer) || name === from) return { connected: false }
    if (record === undefined) return { connected: true, observed: await this.#observe(peer) }
    if (record.byteLength > MAX_RECORD_BYTES) throw new InvalidArgumentError(`A peer record has at most ${MAX_RECORD_BYTES} bytes`)
    this.#count('pair', `${from} ${name}`, 'requests to have this peer dial back')
    this.#count('passed', from, 'requests to have peers dial back')
    this.#count('passedInAll', '', 'requests of all peers to have others dial back')
    await this.#send(peer, { dialBack: { peer: from, record, observed: await this.#observe(peerIdOf(from)) } })
    return { connected: true }
  }

  /** Dials a peer that cannot dial this node, at the addresses that it has signed and at the one that `from` has observed. */
  async dialBack (from: string, { peer: name, record, observed }: DialBack): Promise<void> {
    const peer = checkPeer(name)
    if (!this.#believes(peerIdOf(from), this.init.bootstrapPeers())) {
      throw new NotAuthorizedError('This node dials back only for its bootstrap nodes and the members of its groups: ask one of those')
    }
    this.#count('pair', name, 'requests to dial this peer back')
    this.#count('dialled', '', 'requests to dial back')
    const signed = readRecord(peer, record)
    if (signed === undefined || !await signed.isValid()) throw new InvalidArgumentError(`The addresses of ${name} are not signed by it`)
    this.#observed.set(name, from, parseObserved(observed))
    try {
      await this.init.dialer.dialBack(peer, signed.addresses.filter(isRemote))
    } catch (error) {
      this.init.log('could not dial %p back: %s', peer, asError(error).message)
      // Without the reasons. They would tell the peer which ports are open in this node's network.
      throw new UnavailableError('the peer cannot dial this node either')
    }
  }

  /** Returns a few connected nodes that are believed. They are chosen at random, so that every one is asked in the end. */
  #middlesFor (peer: PeerId): PeerId[] {
    const bootstrap = this.init.bootstrapPeers()
    const connections = usableConnections(this.init.components.connectionManager.getConnections())
    const believed = [...new Map(connections.map(({ remotePeer }) => [remotePeer.toString(), remotePeer]))]
      .filter(([, id]) => !id.equals(peer) && this.#believes(id, bootstrap))
    // Bootstrap nodes come first more often, because most peers are connected to them.
    return believed.map(([name, id]) => ({ id, order: this.init.random() / (bootstrap.includes(name) ? believed.length : 1) }))
      .sort((a, b) => a.order - b.order).slice(0, MAX_ASKED).map(({ id }) => id)
  }

  #believes (peer: PeerId, bootstrap: readonly string[]): boolean {
    const name = peer.toString()
    return bootstrap.includes(name) || this.init.isMember(name) || [...this.#believed].some(isBelieved => isBelieved(peer))
  }

  #pause (peer: string): void {
    const pause = this.#pauses.get(peer) ?? { backoff: new Backoff(ASK_AGAIN, this.init.random), until: 0 }
    pause.until = this.init.clock.now() + pause.backoff.next()
    if (this.#pauses.size >= MAX_PEERS) this.#pauses.clear()
    this.#pauses.set(peer, pause)
  }

  #isConnected (peer: PeerId): boolean { return usableConnections(this.init.components.connectionManager.getConnections(peer)).length > 0 }

  /** Returns only what a present connection shows. The reports of other nodes are never passed on. */
  async #observe (peer: PeerId): Promise<string | undefined> {
    const { connectionManager, peerStore } = this.init.components
    const stored = (await peerStore.get(peer).catch(() => undefined))?.peerRecordEnvelope
    const signed = stored === undefined ? undefined : readRecord(peer, stored)
    const [connection] = usableConnections(connectionManager.getConnections(peer))
    return signed === undefined || connection === undefined ? undefined : observe(connection, signed.addresses)?.toString()
  }

  #count (rate: keyof typeof INTRODUCTION_RATES, key: string, what: string): void {
    const limit = this.#rates[rate]
    const seconds = limit.take(key)
    if (seconds > 0) throw new BusyError(`There were ${limit.perMinute} ${what} within a minute: try again in ${seconds} s`)
  }

  async #send (peer: PeerId, body: Pick<Request, 'introduce' | 'dialBack'>, signal?: AbortSignal): Promise<Response> {
    return await this.init.port.request(peer, nodeRequest(TIMEOUT_MS, body), { timeoutMs: TIMEOUT_MS, signal })
  }
}

/** Returns whether another machine may be able to dial an address without a relay. */
const isRemote = (address: Multiaddr): boolean => !isLoopback(address) && !isCircuit(address)

function checkPeer (name: string): PeerId {
  const peer = peerIdOrNone(name)
  if (peer?.toString() !== name) throw new InvalidArgumentError(`"${name.slice(0, 100)}" is not a peer id`)
  return peer
}
