import { CODE_P2P } from '@multiformats/multiaddr'
import { Repeater } from '../../base/async/repeater.js'
import { dropOldest } from '../../base/drop-oldest.js'
import { asError } from '../../errors.js'
import { extendAges } from '../libp2p/peer-store-ages.js'
import { rewriteAddresses } from '../libp2p/stored-addresses.js'
import { peerIdOf } from '../../wire/index.js'
import { mostUseful } from './addresses.js'
import { ClockSteps } from './clock-steps.js'
import { MAX_ADDRESSES, readRecord, signRecord } from './peer-record.js'
import type { SignedAddresses } from './peer-record.js'
import type { RaftComponents } from './raft-components.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { StoredAddresses } from '../libp2p/stored-addresses.js'
import type { Address, Libp2pEvents, Peer, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Time after which the addresses of a peer are written again, in ms. The peer store forgets them after an hour. */
const RENEW_MS = 20 * 60_000
/** Time between two looks for peers that are due, in ms. */
const LOOK_MS = 60_000
/** Time between two passes over the peer store, in ms. */
const SWEEP_MS = 30 * 60_000
/** How long a record from the peer store is cached, in ms. */
const FOUND_MS = 10_000
/** Maximum number of peers in each cache. */
const MAX_PEERS = 4_096

/** A part of the node that needs the addresses of some peers, also while they are not connected. */
export interface AddressUser {
  readonly peers: () => Iterable<string>
  /** Returns a signed record, for a peer whose row the peer store has lost. */
  readonly recordOf?: (peer: string) => Uint8Array | undefined
}

/** The newest signed record that this node has seen from a peer. */
interface Learned { readonly seq: bigint, readonly addresses: string, readonly until: number }
/** Addresses that were added without a record. */
interface Noted { readonly addresses: Set<string>, readonly until: number }
interface Found { readonly record: Promise<Uint8Array | undefined>, readonly until: number }

type KeeperComponents = Pick<RaftComponents, 'addressManager' | 'connectionManager' | 'events' | 'peerId' | 'peerStore' | 'privateKey'>

/**
 * Decides which addresses libp2p's peer store has, and for how long. It renews those of connected peers, and of the peers that an
 * {@link AddressUser} names. All others expire an hour after they were last reported, and their rows some hours later.
 *
 * Every namespace receives the same addresses again and again. Each access to the peer store takes a lock that new streams need, too. With
 * fifty namespaces, opening a stream took longer than its timeout. So this class passes on only what is new.
 *
 * A signed record replaces all other addresses. Otherwise anybody could name many wrong addresses for a member, and libp2p, which dials 25
 * at most, would never reach the right one.
 *
 * The peer store expires by the wall clock. After a step of that clock, the keeper renews all addresses at once. The peer store's ages grow
 * by the step, so that no read before the renewal misses an address or deletes a row.
 */
export class AddressKeeper {
  readonly #learned = new Map<string, Learned>()
  readonly #noted = new Map<string, Noted>()
  readonly #found = new Map<string, Found>()
  /** Wall times of the last renewals. The peer store counts in wall time. */
  readonly #renewedAt = new Map<string, number>()
  /** The last task for each peer that has one. */
  readonly #tasks = new Map<string, Promise<unknown>>()
  readonly #users = new Set<AddressUser>()
  readonly #steps: ClockSteps
  #restoreAges: (() => void) | undefined
  #own: { readonly addresses: string, readonly record: Promise<Uint8Array> } | undefined
  #upkeep: Repeater | undefined
  #sweptAt = -Infinity

  // An address may be about to expire when its peer connects.
  readonly #onIdentify = ({ detail: { peerId } }: Libp2pEvents['peer:identify']): void => { void this.#renewIfDue(peerId.toString()) }

  constructor (private readonly libp2p: KeeperComponents, private readonly clock: Clock, private readonly log: Log) {
    this.#steps = new ClockSteps(clock)
  }

  start (): void {
    this.libp2p.events.addEventListener('peer:identify', this.#onIdentify)
    this.#sweptAt = this.clock.now() - SWEEP_MS + LOOK_MS
    const onError = (error: unknown): void => { this.log.error('could not remove old peers from the peer store: %e', error) }
    this.#upkeep = new Repeater(this.clock, async stopping => await this.#attend(stopping.signal), onError, LOOK_MS)
    this.#steps.onStep = () => {
      for (const cache of [this.#renewedAt, this.#noted]) cache.clear()
      for (const [peer, learned] of this.#learned) this.#learned.set(peer, { ...learned, until: -Infinity })
      // Later, because the peer store may be in the middle of a read.
      queueMicrotask(() => { this.#upkeep?.kick() })
    }
    this.#restoreAges = extendAges(this.libp2p.peerStore, ageMs => this.#steps.aheadMs(ageMs))
    this.#upkeep.kick()
  }

  async stop (): Promise<void> {
    this.libp2p.events.removeEventListener('peer:identify', this.#onIdentify)
    await this.#upkeep?.stop()
    await Promise.allSettled(this.#tasks.values())
    this.#restoreAges?.()
  }

  /** Keeps the addresses of the peers that `user` names, for as long as this node runs. */
  keep (user: AddressUser): void { this.#users.add(user) }

  /** Takes in a peer's signed record, from any source. Resolves with true if addresses were added to the peer store. */
  async learn (peer: PeerId, record: Uint8Array): Promise<boolean> {
    const key = peer.toString()
    const signed = readRecord(peer, record)
    if (signed === undefined || signed.addresses.length === 0 || peer.equals(this.libp2p.peerId) || !this.#isNews(key, signed)) return false
    // All namespaces get the same record at the same moment, and it is checked and stored only once.
    return await this.#inTurn(key, async () => {
      return this.#isNews(key, signed) && await signed.isValid() && await this.#store(peer, record, signed)
    })
  }

  /** Takes in addresses without a signed record, as a request to join or the DHT has them. Resolves with true if one of them was new. */
  async note (peer: PeerId, multiaddrs: readonly Multiaddr[]): Promise<boolean> {
    if (peer.equals(this.libp2p.peerId)) return false
    const key = peer.toString()
    const now = this.clock.now()
    const last = this.#noted.get(key)
    const known = last !== undefined && last.until > now ? last : { addresses: new Set<string>(), until: now + RENEW_MS }
    const named = mostUseful(multiaddrs, MAX_ADDRESSES).map(address => withoutPeer(address, key))
    // An address that is named again counts as the newest.
    const news = named.filter(address => !known.addresses.delete(address.toString()))
    for (const address of named) known.addresses.add(address.toString())
    if (news.length === 0) return false
    dropOldest(known.addresses, MAX_ADDRESSES)
    put(this.#noted, key, known)
    try {
      await this.#inTurn(key, async () => {
        await rewriteAddresses(this.libp2p, peer, stored => {
          return { addresses: [...this.#keptBeside(known, stored), ...news.map(multiaddr => ({ multiaddr, isCertified: false }))] }
        })
      })
    } catch (error) {
      this.#noted.delete(key)
      throw error
    }
    return true
  }

  /** Resolves when the peer store has all addresses of a peer that were taken in so far. */
  async written (peer: PeerId): Promise<void> { await Promise.allSettled([this.#tasks.get(peer.toString())]) }

  /** Returns the signed record of a peer, to send to others. Undefined for a peer that this node was never connected to. */
  async recordOf (peer: string): Promise<Uint8Array | undefined> {
    const { peerId, peerStore } = this.libp2p
    if (peer === peerId.toString()) return await this.own()
    const now = this.clock.now()
    let found = this.#found.get(peer)
    if (found === undefined || found.until <= now) {
      const record = peerStore.get(peerIdOf(peer)).then(({ peerRecordEnvelope }) => peerRecordEnvelope, () => undefined)
      found = { record, until: now + FOUND_MS }
      put(this.#found, peer, found)
    }
    return await found.record
  }

  /** Returns the addresses in the newest record that `learn` has taken in from a peer. */
  signedBy (peer: string): string[] | undefined { return this.#learned.get(peer)?.addresses.split(',') }

  /** Returns this node's own signed record. */
  async own (): Promise<Uint8Array> {
    const addresses = this.libp2p.addressManager.getAddresses()
    const text = addresses.join()
    if (this.#own?.addresses !== text) {
      // Peers ignore a record that seems older than one from before a step back.
      const seq = BigInt(Math.floor(this.#steps.highestWall()))
      this.#own = { addresses: text, record: signRecord(this.libp2p.privateKey, addresses, seq) }
    }
    return await this.#own.record
  }

  /**
   * Whether a record must be stored. Peers sign a new one for each connection, so most records are older than one that is known already.
   */
  #isNews (key: string, { seq, addresses }: SignedAddresses): boolean {
    const last = this.#learned.get(key)
    return last === undefined || seq > last.seq || (last.until <= this.clock.now() && addresses.join() === last.addresses)
  }

  async #store (peer: PeerId, record: Uint8Array, signed: SignedAddresses): Promise<boolean> {
    const key = peer.toString()
    const now = this.clock.now()
    const last = this.#learned.get(key)
    if (last !== undefined && last.until > now && last.addresses === signed.addresses.join()) {
      put(this.#learned, key, { ...last, seq: signed.seq })
      return false
    }
    const { seq, addresses } = await this.#renew(peer, record) ?? signed
    const highest = last !== undefined && last.seq > seq ? last.seq : seq
    put(this.#learned, key, { seq: highest, addresses: addresses.join(), until: now + RENEW_MS })
    this.#found.delete(key)
    // The record has replaced the unsigned addresses. Behind a forwarded port, only such a one works, so the DHT may name it again.
    this.#noted.delete(key)
    return true
  }

  /** Writes the addresses of the newer of `record` and the stored record, and returns that one. */
  async #renew (peer: PeerId, record: Uint8Array | undefined): Promise<SignedAddresses | undefined> {
    let newest: SignedAddresses | undefined
    await rewriteAddresses(this.libp2p, peer, (stored): StoredAddresses => {
      const envelopes = [record, stored?.peerRecordEnvelope]
      const [given, own] = envelopes.map(envelope => envelope && readRecord(peer, envelope))
      newest = given === undefined || (own !== undefined && own.seq > given.seq) ? own : given
      if (newest === undefined) return { addresses: stored?.addresses ?? [] }
      const addresses = newest.addresses.map(multiaddr => ({ multiaddr, isCertified: true }))
      const others = newest === own && isOfProgram(stored) ? stored?.addresses ?? [] : this.#dialled(stored)
      return { addresses: [...addresses, ...others], peerRecordEnvelope: envelopes[newest === given ? 0 : 1] }
    })
    put(this.#renewedAt, peer.toString(), this.clock.wall())
    return newest
  }

  /** Returns the stored addresses that stay. Older unsigned ones make room for those that were noted last: the peer may have moved. */
  #keptBeside ({ addresses: noted }: Noted, stored: Peer | undefined): Address[] {
    const dialled = this.#dialled(stored)
    let room = isOfProgram(stored) ? Infinity : MAX_ADDRESSES - noted.size
    return stored?.addresses.filter(address => {
      return address.isCertified || noted.has(address.multiaddr.toString()) || dialled.includes(address) || room-- > 0
    }) ?? []
  }

  /** Returns the unsigned addresses at which this node is connected to a peer. Behind a forwarded port, no other address may work. */
  #dialled (stored: Peer | undefined): Address[] {
    return stored?.addresses.filter(({ multiaddr, isCertified }) => {
      return !isCertified && this.libp2p.connectionManager.getConnections(stored.id).some(({ direction, remoteAddr }) => {
        return direction === 'outbound' && withoutPeer(remoteAddr, stored.id.toString()).equals(multiaddr)
      })
    }) ?? []
  }

  async #attend (stopping: AbortSignal): Promise<number> {
    const { connectionManager } = this.libp2p
    this.#steps.check()
    const connected = connectionManager.getConnections().map(({ remotePeer }) => remotePeer.toString())
    for (const peer of new Set([...connected, ...[...this.#users].flatMap(user => [...user.peers()])])) {
      stopping.throwIfAborted()
      await this.#renewIfDue(peer)
    }
    for (const peer of this.#renewedAt.keys()) if (this.#isDue(peer)) this.#renewedAt.delete(peer)
    if (this.clock.now() - this.#sweptAt >= SWEEP_MS) {
      this.#sweptAt = this.clock.now()
      await this.#sweep(stopping)
    }
    return LOOK_MS
  }

  /**
   * The peer store deletes an expired row only when it reads it. `forEach` does that without the row's lock, and would delete the new row
   * of a peer that has just returned. So a filter holds back all rows, and `has` reads those that may have expired.
   */
  async #sweep (stopping: AbortSignal): Promise<void> {
    const { peerStore } = this.libp2p
    const old: PeerId[] = []
    const collect = ({ id, addresses }: Peer): boolean => {
      stopping.throwIfAborted()
      if (addresses.length === 0) old.push(id)
      return false
    }
    await peerStore.all({ filters: [collect] })
    for (const id of old) {
      stopping.throwIfAborted()
      await peerStore.has(id)
    }
  }

  #isDue (peer: string): boolean { return Math.abs(this.clock.wall() - (this.#renewedAt.get(peer) ?? -Infinity)) >= RENEW_MS }

  /** Never rejects. */
  async #renewIfDue (peer: string): Promise<void> {
    if (!this.#isDue(peer)) return
    try {
      const record = [...this.#users].map(user => user.recordOf?.(peer)).find(each => each !== undefined)
      await this.#inTurn(peer, async () => { if (this.#isDue(peer)) await this.#renew(peerIdOf(peer), record) })
    } catch (error) {
      this.log('the addresses of %s could not be renewed: %s', peer, asError(error).message)
    }
  }

  /** Runs the tasks for one peer one after the other. */
  async #inTurn<T> (peer: string, task: () => Promise<T>): Promise<T> {
    const running = Promise.allSettled([this.#tasks.get(peer)]).then(task)
    this.#tasks.set(peer, running)
    try {
      return await running
    } finally {
      if (this.#tasks.get(peer) === running) this.#tasks.delete(peer)
    }
  }
}

/** Returns whether a peer is known not to run raftmesh. The program may need all its addresses. */
function isOfProgram (stored: Peer | undefined): boolean {
  return stored !== undefined && stored.protocols.length > 0 && !stored.protocols.some(name => name.startsWith('/raft/'))
}

function withoutPeer (address: Multiaddr, peer: string): Multiaddr {
  const last = address.getComponents().at(-1)
  return last?.code === CODE_P2P && last.value === peer ? address.decapsulateCode(CODE_P2P) : address
}

function put<T> (map: Map<string, T>, key: string, value: T): void {
  map.delete(key)
  dropOldest(map.set(key, value), MAX_PEERS)
}
