import { MemoryDatastore } from 'datastore-core'
import { Key } from 'interface-datastore'
import { systemClock } from '../../base/async/clock.js'
import { peerIdOrNone } from '../peers/addresses.js'
import { NEAREST } from './distance.js'
import type { AbortOptions, PeerId, PeerStore } from '@libp2p/interface'
import type { Pair, Query } from 'interface-datastore'

/** Maximum number of records. Beyond it, the oldest one is deleted. */
const MAX_RECORDS = 16_384
/** Maximum size of a record in bytes. A provider record has 8 bytes, a public key a few hundred. */
const MAX_BYTES = 1_024
/** Maximum number of providers in a response. A search ends at twenty, so dead ones could otherwise hide the others. */
export const MAX_NAMED = NEAREST - 1
/** Age up to which kad-dht's sweep does not see a record, in ms. It judges by the wall clock, which may step ahead by days. */
const FRESH_MS = 24 * 60 * 60_000
/** Prefix by which kad-dht reads the providers of one key. */
const PROVIDERS_OF_KEY = /\/provider\/[^/]+$/
/** Name of a provider record: that prefix, and the provider's peer id. */
const PROVIDER_RECORD = /^(.*\/provider\/[^/]+)\/([^/]+)$/

/** `lost`: it does not answer, but may be restarting. `gone`: it has not answered for long. */
export type ProviderState = 'live' | 'lost' | 'gone'

/** Knows which providers live. */
export interface ProviderWatch {
  /** Called when a peer has stored a record. */
  readonly onProvider: (peer: string) => void
  readonly stateOf: (peer: string) => ProviderState
}

/**
 * Holds the records that other peers store on this node for the DHT. Anybody may store records, so their number is limited, and they are
 * kept in memory and not in the database with Raft's log. Losing them does no harm, because nodes announce themselves again when their
 * peers change.
 */
export class DhtRecords extends MemoryDatastore {
  /** Keys of all records with their monotonic times, the oldest first. */
  readonly #keys = new Map<string, number>()
  /** The providers of each key by its prefix, the oldest record first. */
  readonly #providers = new Map<string, Set<string>>()
  /** Number of records of each provider. */
  readonly #counts = new Map<string, number>()
  #watch: ProviderWatch | undefined

  constructor (private readonly components: { readonly peerId: PeerId, readonly peerStore: Pick<PeerStore, 'has'> }) { super() }

  follow (watch: ProviderWatch): void { this.#watch = watch }

  hasProvider (peer: string): boolean { return this.#counts.has(peer) }

  /**
   * Names the live providers of a key first, and of those the ones that have announced themselves last. A shorter validity would
   * not do, because a node with thousands of namespaces needs hours to renew all its records. kad-dht's hourly sweep deletes them after
   * two days.
   */
  override async * query (query: Query, options?: AbortOptions): AsyncGenerator<Pair> {
    const { prefix = '' } = query
    if (!PROVIDERS_OF_KEY.test(prefix)) {
      const isOld = ({ key }: Pair): boolean => systemClock.now() - (this.#keys.get(key.toString()) ?? Infinity) >= FRESH_MS
      yield * super.query(prefix.endsWith('/provider') ? { ...query, filters: [isOld, ...query.filters ?? []] } : query, options)
      return
    }
    const providers = [...this.#providers.get(prefix) ?? []].reverse()
    const named = (['live', 'lost'] as const).flatMap(state => providers.filter(peer => this.#stateOf(peer) === state))
    for (const peer of named.slice(0, MAX_NAMED)) {
      const key = new Key(`${prefix}/${peer}`)
      if (await this.#isStored(peer, options) && this.#keys.has(key.toString())) yield { key, value: await this.get(key, options) }
    }
  }

  #stateOf (peer: string): ProviderState { return this.#isSelf(peer) ? 'live' : this.#watch?.stateOf(peer) ?? 'live' }

  #isSelf (peer: string): boolean { return peer === this.components.peerId.toString() }

  /** kad-dht names only providers that the peer store has. */
  async #isStored (name: string, options?: AbortOptions): Promise<boolean> {
    const peer = peerIdOrNone(name)
    return peer !== undefined && await this.components.peerStore.has(peer, options)
  }

  override put (key: Key, value: Uint8Array, options?: AbortOptions): Key {
    if (value.byteLength > MAX_BYTES) throw new RangeError(`The DHT record has ${value.byteLength} bytes, at most ${MAX_BYTES} are allowed`)
    const name = key.toString()
    this.delete(key)
    this.#keys.set(name, systemClock.now())
    const [, prefix, peer] = PROVIDER_RECORD.exec(name) ?? []
    if (prefix !== undefined) {
      this.#providers.set(prefix, (this.#providers.get(prefix) ?? new Set<string>()).add(peer))
      this.#counts.set(peer, (this.#counts.get(peer) ?? 0) + 1)
      if (!this.#isSelf(peer)) this.#watch?.onProvider(peer)
    }
    if (this.#keys.size > MAX_RECORDS) {
      const [oldest] = this.#keys.keys()
      this.delete(new Key(oldest))
    }
    return super.put(key, value, options) as Key
  }

  override delete (key: Key, options?: AbortOptions): void {
    const name = key.toString()
    if (!this.#keys.delete(name)) return
    void super.delete(key, options)
    const [, prefix, peer] = PROVIDER_RECORD.exec(name) ?? []
    if (prefix === undefined) return
    const providers = this.#providers.get(prefix)
    providers?.delete(peer)
    if (providers?.size === 0) this.#providers.delete(prefix)
    const left = (this.#counts.get(peer) ?? 1) - 1
    if (left === 0) this.#counts.delete(peer)
    else this.#counts.set(peer, left)
  }
}
