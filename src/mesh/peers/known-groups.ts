import { fromString } from 'uint8arrays/from-string'
import { hex } from '../../base/bytes.js'
import { RaftMeshError } from '../../errors.js'
import { rendezvousDigests } from '../../formation/index.js'
import { nodeKey } from '../../storage/keys.js'
import { decodeReport, encodeReport } from './group-report.js'
import { nodeRows } from './node-rows.js'
import { nodeRequest } from '../../requests/protocol/requests.js'
import type { KeyRing } from '../../crypto/index.js'
import type { OrderedStore, StoreOp } from '../../storage/index.js'
import type { CommandPort, SendOptions } from '../../requests/protocol/requests.js'
import type { PeerId } from '@libp2p/interface'

const PREFIX = 'known-group'
const keyOf = (namespace: string): Uint8Array => nodeKey(PREFIX + namespace)
const decoder = new TextDecoder()

/** The report of a group at each rendezvous digest of its namespace, both in hex. */
type Reports = Record<string, string>

/** A namespace, and the encryption keys that hide it. */
export interface NamedGroup { readonly namespace: string, readonly keys: KeyRing | undefined }

/** Returns the operation that makes a stopped node forget the group of a namespace. */
export const forgetKnownGroup = (namespace: string): StoreOp => ({ type: 'del', key: keyOf(namespace) })

/**
 * The groups that this node knows of, although it may have none of their data. It tells them to peers, so that no newcomer founds a second
 * group while the members are down.
 *
 * Reports are stored as they are sent. So the node responds from its start, before its program has named the namespace or its key.
 */
export class KnownGroups {
  readonly #reports = new Map<string, Reports>()
  /** The texts on disk, by namespace. */
  readonly #stored = new Map<string, string>()

  constructor (private readonly self: string, private readonly port: CommandPort, private readonly store: OrderedStore | undefined) {}

  async load (): Promise<void> {
    for await (const [namespace, value] of nodeRows(this.store, PREFIX)) {
      const text = decoder.decode(value)
      this.#stored.set(namespace, text)
      this.#reports.set(namespace, JSON.parse(text) as Reports)
    }
  }

  /** Returns the namespaces whose group this node knows. */
  namespaces (): string[] { return [...this.#reports.keys()] }

  /**
   * Names a group to peers from now on. An empty id says only that a group exists, and undefined that none is known. A node without a disk
   * names none: it is only a client, and must not keep the nodes of a pool from a new start.
   */
  tell ({ namespace, keys }: NamedGroup, id: string | undefined): void {
    if (id === undefined || this.store === undefined) {
      this.#reports.delete(namespace)
      return
    }
    const reports = rendezvousDigests(namespace, keys).map((digest, i) => {
      return [hex(digest), hex(encodeReport(fromString(id, 'base16'), keys?.keys[i], { namespace, peer: this.self }))]
    })
    this.#reports.set(namespace, Object.fromEntries(reports) as Reports)
  }

  /** Stores what this node tells of a namespace now, so that it does so after a restart too. */
  async keep (namespace: string): Promise<void> {
    const reports = this.#reports.get(namespace)
    const text = reports === undefined ? '' : JSON.stringify(reports)
    if (text === (this.#stored.get(namespace) ?? '')) return
    const op: StoreOp = text === '' ? forgetKnownGroup(namespace) : { type: 'put', key: keyOf(namespace), value: Buffer.from(text) }
    await this.store?.batch([op], { sync: true })
    this.#stored.set(namespace, text)
  }

  /** Returns the report of the group at one of these digests, if this node knows one. */
  reportAt (digests: readonly Uint8Array[]): Uint8Array | undefined {
    for (const reports of this.#reports.values()) {
      for (const digest of digests) {
        const report = reports[hex(digest)] as string | undefined
        if (report !== undefined) return fromString(report, 'base16')
      }
    }
    return undefined
  }

  /** Asks a peer which group it knows. Resolves with undefined if it knows none, or does not respond. */
  async ask (peer: PeerId, { namespace, keys }: NamedGroup, options: SendOptions): Promise<string | undefined> {
    const readKnownGroup = { places: rendezvousDigests(namespace, keys) }
    const request = nodeRequest(options.timeoutMs, { readKnownGroup })
    const response = await this.port.request(peer, request, options).catch((error: unknown) => {
      if (!(error instanceof RaftMeshError)) throw error
    })
    const report = response?.knownGroup?.report
    if (report === undefined) return undefined
    const ids = (keys?.keys ?? [undefined]).map(key => decodeReport(report, key, { namespace, peer: peer.toString() }))
    const id = ids.find(each => each?.length === 0 || each?.length === 32)
    return id === undefined ? undefined : hex(id)
  }
}
