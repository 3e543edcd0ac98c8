import { MAX_ADDRESSES, readRecord, signRecord } from './peer-record.js'
import { peerIdOf } from '../../wire/index.js'
import type { SignedAddresses } from './peer-record.js'
import type { RaftComponents } from './raft-components.js'
import type { Clock } from '../../base/async/clock.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** How long an address is not added to the peer store again, in ms. The peer store forgets it after an hour. */
const NOTED_MS = 20 * 60_000
/** How long a record from the peer store is cached, in ms. */
const FOUND_MS = 10_000
/** Maximum number of peers in each cache. */
const MAX_PEERS = 4_096

/** The newest signed record that this node has seen from a peer. */
interface Learned { readonly seq: bigint, readonly addresses: string, readonly until: number }
/** Addresses that were added without a record. */
interface Noted { readonly addresses: Set<string>, readonly until: number }
interface Found { readonly record: Promise<Uint8Array | undefined>, readonly until: number }

/**
 * Adds the addresses of peers to libp2p's peer store, for all namespaces of a node.
 *
 * Every namespace receives the same addresses again and again. Each access to the peer store takes a lock that new streams need, too. With
 * fifty namespaces, opening a stream took longer than its timeout. So this class passes on only what is new.
 *
 * Only addresses that the peer itself has signed are accepted. Otherwise anybody could name many wrong addresses for a member, and libp2p,
 * which dials 25 at most, would never reach the right one.
 */
export class AddressNotes {
  readonly #learned = new Map<string, Learned>()
  readonly #noted = new Map<string, Noted>()
  readonly #found = new Map<string, Found>()
  /** Records that are being checked and stored, by peer. */
  readonly #learning = new Map<string, Promise<boolean>>()
  #own: { readonly addresses: string, readonly record: Promise<Uint8Array> } | undefined

  constructor (
    private readonly libp2p: Pick<RaftComponents, 'peerId' | 'privateKey' | 'addressManager' | 'peerStore'>, private readonly clock: Clock
  ) {}

  /** Takes in a peer's signed record, from any source. Resolves with true if addresses were added to the peer store. */
  async learn (peer: PeerId, record: Uint8Array): Promise<boolean> {
    const key = peer.toString()
    const signed = readRecord(peer, record)
    if (signed === undefined || signed.addresses.length === 0 || peer.equals(this.libp2p.peerId) || !this.#isNews(key, signed)) return false
    // One at a time for each peer. All namespaces get the same record at the same moment, and it is checked and stored only once.
    const before = this.#learning.get(key) ?? Promise.resolve(false)
    const learning = before.catch(() => false).then(async () => {
      return this.#isNews(key, signed) && await signed.isValid() && await this.#store(peer, record, signed)
    })
    this.#learning.set(key, learning)
    try {
      return await learning
    } finally {
      if (this.#learning.get(key) === learning) this.#learning.delete(key)
    }
  }

  /** Takes in addresses that the peer itself sent and signed in another way than by a record. Resolves with true if one of them was new. */
  async note (peer: PeerId, multiaddrs: readonly Multiaddr[]): Promise<boolean> {
    const key = peer.toString()
    const now = this.clock.now()
    const last = this.#noted.get(key)
    const known = last !== undefined && last.until > now ? last : { addresses: new Set<string>(), until: now + NOTED_MS }
    const news = multiaddrs.filter(address => !known.addresses.has(address.toString())).slice(0, MAX_ADDRESSES - known.addresses.size)
    if (news.length === 0) return false
    for (const address of news) known.addresses.add(address.toString())
    put(this.#noted, key, known)
    try {
      await this.libp2p.peerStore.merge(peer, { multiaddrs: news })
    } catch (error) {
      this.#noted.delete(key)
      throw error
    }
    return true
  }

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
      const seq = BigInt(Math.floor(this.clock.wall()))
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
    const { peerStore } = this.libp2p
    const key = peer.toString()
    const now = this.clock.now()
    const last = this.#learned.get(key)
    if (last !== undefined && last.until > now && last.addresses === signed.addresses.join()) {
      put(this.#learned, key, { ...last, seq: signed.seq })
      return false
    }
    // The peer store may have a newer record, from the peer itself when it connected.
    const stored = (await peerStore.get(peer).catch(() => undefined))?.peerRecordEnvelope
    const own = stored === undefined ? undefined : readRecord(peer, stored)
    const [newest, envelope] = stored !== undefined && own !== undefined && own.seq > signed.seq ? [own, stored] : [signed, record]
    const addresses = newest.addresses.join()
    // The peer store keeps the age of an address that is added again, even if it has expired. So the address is deleted first.
    if (last?.addresses === addresses) await peerStore.patch(peer, { addresses: [] })
    else await peerStore.merge(peer, { addresses: [] })
    await peerStore.patch(peer, {
      peerRecordEnvelope: envelope, addresses: newest.addresses.map(multiaddr => ({ multiaddr, isCertified: true }))
    })
    put(this.#learned, key, { seq: last !== undefined && last.seq > newest.seq ? last.seq : newest.seq, addresses, until: now + NOTED_MS })
    this.#found.delete(key)
    return true
  }
}

function put<T> (map: Map<string, T>, key: string, value: T): void {
  if (map.size >= MAX_PEERS) map.clear()
  map.set(key, value)
}
