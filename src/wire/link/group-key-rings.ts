import { hex } from '../../base/bytes.js'
import { InvalidArgumentError } from '../../errors.js'
import type { KeyRing } from '../../crypto/index.js'

/** A group on this node. Its messages are sealed if it has `keys`. */
export interface HostedGroup { readonly namespace: string, readonly clusterId: Uint8Array, readonly keys?: KeyRing }
export interface SealedGroup extends HostedGroup { readonly keys: KeyRing }

/**
 * The encryption keys of the groups on this node. A group must be added before the engine opens it. The engine itself
 * knows nothing of encryption.
 */
export class GroupKeyRings {
  readonly #groups = new Map<string, HostedGroup>()
  #sealedCount = 0

  /** `clusterId` is kept, and must not be changed. */
  open (clusterId: Uint8Array, { namespace, keys }: { namespace: string, keys?: KeyRing }): void {
    this.checkFree(clusterId, namespace)
    this.close(clusterId)
    this.#groups.set(nameOf(clusterId), { clusterId, namespace, keys })
    if (keys !== undefined) this.#sealedCount++
  }

  /** @throws InvalidArgumentError if another namespace has this cluster id */
  checkFree (clusterId: Uint8Array, namespace: string): void {
    const owner = this.hosted(clusterId)?.namespace ?? namespace
    if (owner === namespace) return
    throw new InvalidArgumentError(`Cluster ${hex(clusterId)} is the group of ${owner} on this node: give ${namespace} its own clusterId`)
  }

  close (clusterId: Uint8Array): void {
    const name = nameOf(clusterId)
    if (this.#groups.get(name)?.keys !== undefined) this.#sealedCount--
    this.#groups.delete(name)
  }

  hosted (clusterId: Uint8Array): HostedGroup | undefined { return this.#groups.get(nameOf(clusterId)) }

  /**
   * Returns a group that has keys. Undefined if it has none, or is not on this node. Called for each batch, so it costs next to nothing on
   * a node without encryption.
   */
  sealed (clusterId: Uint8Array): SealedGroup | undefined {
    if (this.#sealedCount === 0) return undefined
    const group = this.hosted(clusterId)
    return group !== undefined && isSealed(group) ? group : undefined
  }
}

export function isSealed (group: HostedGroup): group is SealedGroup { return group.keys !== undefined }

function nameOf (clusterId: Uint8Array): string {
  return Buffer.from(clusterId.buffer, clusterId.byteOffset, clusterId.byteLength).toString('latin1')
}
