import { MemoryDatastore } from 'datastore-core'
import { Key } from 'interface-datastore'
import { peerIdOrNone } from './peers/addresses.js'
import type { AbortOptions, PeerStore } from '@libp2p/interface'
import type { Pair, Query } from 'interface-datastore'

/** Maximum number of records. Beyond it, the oldest one is deleted. */
const MAX_RECORDS = 16_384
/** Maximum size of a record in bytes. A provider record has 8 bytes, a public key a few hundred. */
const MAX_BYTES = 1_024
/** Prefix by which kad-dht reads the providers of one key. The name of each record ends with the provider's peer id. */
const PROVIDERS_OF_KEY = /\/provider\/[^/]+$/

/**
 * Holds the records that other peers store on this node for the DHT. Anybody may store records, so their number is limited, and they are
 * kept in memory and not in the database with Raft's log. Losing them does no harm, because nodes announce themselves again every few
 * minutes.
 */
export class DhtRecords extends MemoryDatastore {
  /** Keys of all records, the oldest first. */
  readonly #keys = new Set<string>()

  constructor (private readonly components: { readonly peerStore: Pick<PeerStore, 'has'> }) { super() }

  /**
   * Leaves out the providers that the peer store has forgotten, because kad-dht resets its whole response if it meets one. A shorter
   * validity would not do: kad-dht checks it only in an hourly sweep, and a node with thousands of namespaces needs hours to renew all its
   * records. That sweep still sees all records, and deletes them after two days.
   */
  override async * query (query: Query, options?: AbortOptions): AsyncGenerator<Pair> {
    const isLookup = PROVIDERS_OF_KEY.test(query.prefix ?? '')
    for await (const record of super.query(query, options)) {
      if (!isLookup || await this.#isKnown(record.key.baseNamespace(), options)) yield record
    }
  }

  async #isKnown (name: string, options?: AbortOptions): Promise<boolean> {
    const peer = peerIdOrNone(name)
    return peer !== undefined && await this.components.peerStore.has(peer, options)
  }

  override put (key: Key, value: Uint8Array, options?: AbortOptions): Key {
    if (value.byteLength > MAX_BYTES) throw new RangeError(`The DHT record has ${value.byteLength} bytes, at most ${MAX_BYTES} are allowed`)
    const name = key.toString()
    this.#keys.delete(name)
    this.#keys.add(name)
    if (this.#keys.size > MAX_RECORDS) {
      const [oldest] = this.#keys
      this.delete(new Key(oldest))
    }
    return super.put(key, value, options) as Key
  }

  override delete (key: Key, options?: AbortOptions): void {
    this.#keys.delete(key.toString())
    void super.delete(key, options)
  }
}
