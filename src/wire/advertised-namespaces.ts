import { canAdvertise, namespaceProtocol, namespaceTransportProtocol } from './protocol-names.js'

/**
 * Maximum bytes of the namespaces' protocol names in an identify message. Peers refuse a message of more than 8 KiB, which also contains
 * the node's key, its other protocols and each of its addresses twice. Eight namespaces of the greatest length fit.
 */
const MAX_NAME_BYTES = 5 * 1024
/** The most bytes that protobuf adds to a name: its tag and its length. */
const NAME_OVERHEAD = 3

/** A service that can offer a protocol for a single namespace. */
export interface NamespaceService {
  serveNamespace: (namespace: string) => Promise<void>
  /** Accepts no new streams on the protocol of the namespace. */
  dropNamespace: (namespace: string) => Promise<void>
}

/** Decides which namespaces of a node have protocols of their own: the first ones, as many as `limit` and identify allow. */
export class AdvertisedNamespaces {
  /** Namespaces that wait for a slot, in the order in which they were added. */
  readonly #waiting = new Set<string>()
  readonly #advertised = new Set<string>()
  #bytes = 0

  constructor (private readonly limit: number, private readonly services: readonly NamespaceService[]) {}

  async add (namespace: string): Promise<void> {
    if (!canAdvertise(namespace) || this.#advertised.has(namespace)) return
    this.#waiting.add(namespace)
    await this.#fill()
  }

  /** Removes a namespace, and gives its slot to the next one. */
  async remove (namespace: string): Promise<void> {
    this.#waiting.delete(namespace)
    if (this.#advertised.delete(namespace)) {
      this.#bytes -= nameBytes(namespace)
      await Promise.all(this.services.map(async service => { await service.dropNamespace(namespace) }))
    }
    await this.#fill()
  }

  async #fill (): Promise<void> {
    for (const namespace of this.#waiting) {
      const bytes = this.#bytes + nameBytes(namespace)
      if (this.#advertised.size >= this.limit || bytes > MAX_NAME_BYTES) return
      this.#waiting.delete(namespace)
      this.#advertised.add(namespace)
      this.#bytes = bytes
      // All in the same turn, so that a removal cannot come between them.
      await Promise.all(this.services.map(async service => { await service.serveNamespace(namespace) }))
    }
  }
}

function nameBytes (namespace: string): number {
  return namespaceProtocol(namespace).length + namespaceTransportProtocol(namespace).length + 2 * NAME_OVERHEAD
}
