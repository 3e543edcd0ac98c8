import { hex } from '../../base/bytes.js'
import { KeyLayout, nodeKey, Slots } from '../../storage/index.js'
import { BackgroundWrites, nodeRows } from './node-rows.js'
import type { Log } from '../../base/log.js'
import type { OrderedStore, StoreOp } from '../../storage/index.js'

/** Keys in the node's store: this, then the namespace. The value has its rendezvous digests, in hex and joined by commas. */
const PREFIX = 'places' // The stored name for digests.
const keyOf = (namespace: string): Uint8Array => nodeKey(PREFIX + namespace)

/**
 * Tells whether this node's disk has a group of a namespace, so that no peer founds a second one while the program has not joined it.
 *
 * With an encryption key, a peer sends only a digest of the name, which this node cannot compute before the program has brought the key.
 * So it stores the digests of such namespaces.
 */
export class GroupsOnDisk {
  readonly #digests = new Map<string, string>()
  readonly #namespaces = new Map<string, string>()
  /** The next write of a group's log syncs them. */
  readonly #writes: BackgroundWrites

  constructor (private readonly store: OrderedStore | undefined, log: Log) {
    this.#writes = new BackgroundWrites(store, ({ message }) => { log.error('could not store the digests of a namespace: %s', message) })
  }

  async load (): Promise<void> {
    for await (const [namespace, value] of nodeRows(this.store, PREFIX)) this.#set(namespace, Buffer.from(value).toString())
  }

  /** Resolves when all writes have ended. */
  async close (): Promise<void> { await this.#writes.ended }

  /** Stores the digests of a namespace that has a group and a key. */
  record (namespace: string, digests: readonly Uint8Array[]): void {
    const text = digests.map(hex).join()
    if (this.#digests.get(namespace) === text) return
    this.#set(namespace, text)
    this.#writes.add(async () => [{ type: 'put', key: keyOf(namespace), value: Buffer.from(text) }])
  }

  /** Like `record`, for a namespace that is not loaded yet. Its keys may have changed since it was last open. */
  async recordIfStored (namespace: string, digests: readonly Uint8Array[]): Promise<void> {
    if (await this.#hasGroup(namespace)) this.record(namespace, digests)
  }

  /** Deletes the digests of the namespaces that have no group on disk any more. It skips those of which a digest is `isOpen`. */
  prune (isOpen: (digest: Uint8Array) => boolean): void {
    const isClosed = (namespace: string): boolean => {
      return this.#digests.get(namespace)?.split(',').some(digest => isOpen(Buffer.from(digest, 'hex'))) === false
    }
    this.#writes.add(async () => {
      const ops: StoreOp[] = []
      for (const namespace of [...this.#digests.keys()].filter(isClosed)) {
        if (await this.#hasGroup(namespace) || !isClosed(namespace)) continue
        this.#set(namespace, undefined)
        ops.push({ type: 'del', key: keyOf(namespace) })
      }
      return ops
    })
  }

  /** `namespace` is empty if the peer has a key. */
  async has (namespace: string, digests: readonly Uint8Array[]): Promise<boolean> {
    const name = namespace !== '' ? namespace : digests.map(digest => this.#namespaces.get(hex(digest))).find(each => each !== undefined)
    return name !== undefined && await this.#hasGroup(name)
  }

  async #hasGroup (namespace: string): Promise<boolean> {
    const isValid = namespace.startsWith('/') && namespace.length <= 255 && !namespace.includes('\0')
    if (!isValid || this.store === undefined) return false
    if (await this.store.get(new KeyLayout(namespace).identity) !== undefined) return true
    // A node that has come back as a new member keeps its group in a later slot. A record that cannot be read may name one.
    const current = await new Slots(this.store, namespace).current().catch(() => undefined)
    return current === undefined || await this.store.get(new KeyLayout(namespace, current.slot).identity) !== undefined
  }

  #set (namespace: string, text: string | undefined): void {
    for (const digest of this.#digests.get(namespace)?.split(',') ?? []) this.#namespaces.delete(digest)
    for (const digest of text?.split(',') ?? []) this.#namespaces.set(digest, namespace)
    if (text === undefined) this.#digests.delete(namespace)
    else this.#digests.set(namespace, text)
  }
}
