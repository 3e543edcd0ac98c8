import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { LeaseRecord } from './leases.js'

interface Owner { readonly name: string, leases: number }

const NONE: ReadonlyMap<number, number> = new Map()

/** Keeps all leases in memory, without their keys. It is built from their records, so every member counts the same. */
export class LeaseTable {
  #ttls: Map<number, number> | undefined
  readonly #keyCounts = new LazyMap<number, number>()
  readonly #owners = new LazyMap<string, Owner>()
  readonly #ownerOf = new LazyMap<number, Owner>()
  readonly #byClaim = new LazyMap<string, number>()
  readonly #claimOf = new LazyMap<number, { readonly claim: string, readonly peer: string | undefined }>()

  /** Time to live in milliseconds by id, in the order of the ids. */
  get ttls (): ReadonlyMap<number, number> { return this.#ttls ?? NONE }

  has (id: number): boolean { return this.ttls.has(id) }

  /** Adds a lease that is not in the table yet. */
  add (id: number, { ttl, keys, owner: name, claim, peer }: LeaseRecord): void {
    this.#ttls ??= new Map()
    this.#ttls.set(id, ttl)
    this.setKeyCount(id, keys)
    if (claim !== undefined) {
      this.#byClaim.set(claim, id)
      this.#claimOf.set(id, { claim, peer })
    }
    if (name === undefined) return
    const owner = this.#owners.get(name) ?? { name, leases: 0 }
    owner.leases++
    this.#owners.set(name, owner)
    this.#ownerOf.set(id, owner)
  }

  /** Removes a lease. Returns whether it was in the table. */
  delete (id: number): boolean {
    const claim = this.#claimOf.get(id)?.claim
    if (claim !== undefined) {
      this.#claimOf.delete(id)
      // One command may pass a claim on to a new lease.
      if (this.#byClaim.get(claim) === id) this.#byClaim.delete(claim)
    }
    const owner = this.#ownerOf.get(id)
    if (owner !== undefined) {
      this.#ownerOf.delete(id)
      if (--owner.leases === 0) this.#owners.delete(owner.name)
    }
    this.#keyCounts.delete(id)
    return this.#ttls?.delete(id) ?? false
  }

  setKeyCount (id: number, keys: number): void { this.#keyCounts.set(id, keys) }

  keyCountOf (id: number): number { return this.#keyCounts.get(id) ?? 0 }

  withClaim (claim: string): number | undefined { return this.#byClaim.get(claim) }

  peerOf (id: number): string | undefined { return this.#claimOf.get(id)?.peer }

  claimOf (id: number): string | undefined { return this.#claimOf.get(id)?.claim }

  ownerOf (id: number): string | undefined { return this.#ownerOf.get(id)?.name }

  /** Returns the number of leases of an owner. */
  ownedBy (name: string): number { return this.#owners.get(name)?.leases ?? 0 }
}
