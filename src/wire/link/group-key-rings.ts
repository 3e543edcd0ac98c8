import { byteString, hex } from '../../base/bytes.js'
import { InvalidArgumentError } from '../../errors.js'
import type { KeyRing } from '../../crypto/index.js'

/** A group on this node. Its messages are sealed if it has `keys`. */
export interface HostedGroup {
  readonly namespace: string
  readonly clusterId: Uint8Array
  readonly keys?: KeyRing
  /** Its messages and snapshots use no connection to another machine. */
  readonly isLocalOnly?: boolean
}
export interface SealedGroup extends HostedGroup { readonly keys: KeyRing }

/**
 * The encryption keys of the groups on this node. A group must be added before the engine opens it. The engine itself
 * knows nothing of encryption.
 */
export class GroupKeyRings {
  readonly #groups = new Map<string, HostedGroup>()
  #sealedCount = 0
  #localCount = 0

  /** `clusterId` is kept, and must not be changed. */
  open (clusterId: Uint8Array, { namespace, keys, isLocalOnly }: Omit<HostedGroup, 'clusterId'>): void {
    this.checkFree(clusterId, namespace)
    this.close(clusterId)
    this.#groups.set(byteString(clusterId), { clusterId, namespace, keys, isLocalOnly })
    if (isLocalOnly === true) this.#localCount++
    if (keys !== undefined) this.#sealedCount++
  }

  /** @throws InvalidArgumentError if another namespace has this cluster id */
  checkFree (clusterId: Uint8Array, namespace: string): void {
    const owner = this.hosted(clusterId)?.namespace ?? namespace
    if (owner === namespace) return
    throw new InvalidArgumentError(`Cluster ${hex(clusterId)} is the group of ${owner} on this node: give ${namespace} its own clusterId`)
  }

  close (clusterId: Uint8Array): void {
    const name = byteString(clusterId)
    if (this.#groups.get(name)?.keys !== undefined) this.#sealedCount--
    if (this.#groups.get(name)?.isLocalOnly === true) this.#localCount--
    this.#groups.delete(name)
  }

  hosted (clusterId: Uint8Array): HostedGroup | undefined { return this.#groups.get(byteString(clusterId)) }

  /** Returns a group that serves only this machine. Undefined for all others. */
  localOnly (clusterId: Uint8Array): HostedGroup | undefined {
    const group = this.#localCount === 0 ? undefined : this.hosted(clusterId)
    return group?.isLocalOnly === true ? group : undefined
  }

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
