import { TooLargeError } from '../errors.js'
import { MAX_LEASE_KEYS, MAX_REVOKED_LEASES } from '../kv/commands/kv-types.js'
import { EVERYBODY, isToken } from './policy.js'
import type { Access } from './access.js'
import type { KvState } from '../machine/types.js'

/** Maximum number of leases that one command may attach keys to. A double barrier with that many participants starts in one transaction. */
export const MAX_ATTACHED_LEASES = 1_000

export type LeaseAccess = Pick<Access, 'checkLeaseKeys' | 'holdsAll' | 'isReserved' | 'leaseRefusal'>

/**
 * Checks that a peer may use leases. Anybody can name a lease by its number. So without this check, any client could revoke the lease of
 * somebody else's lock, or renew it after its holder has died.
 *
 * - A lease with keys needs the right to write all of them.
 * - A token's lease without keys is reserved for that token, members and admins.
 * - The owner may give up a lease that holds only keys of recipes, even without any role. Otherwise a waiter whose role was taken away
 *   would keep its position, and block the lock for a whole ttl.
 *
 * Use one object for all commands of a request. It remembers what it has found out about each lease, because a short request can name a
 * lease with many keys thousands of times.
 */
export class LeaseRights {
  /** Number of keys of each lease that was checked. Rejects if the peer may not use the lease. */
  readonly #checked = new Map<number, Promise<number>>()
  readonly #isEmpty = new Map<number, boolean>()
  readonly #onlyRecipes = new Map<number, boolean>()

  constructor (
    private readonly kv: Pick<KvState, 'leaseKeys' | 'leaseOwner'>, private readonly access: LeaseAccess, private readonly peer: string
  ) {}

  /**
   * Checks the leases of one command. Their number, and that of their keys, is limited, unless the peer may write all keys.
   *
   * @param most - maximum number of leases. Default: the maximum that one command can revoke
   * @throws TooLargeError or NotAuthorizedError
   */
  async check (leases: Iterable<number>, most = MAX_REVOKED_LEASES): Promise<void> {
    const once = new Set(leases)
    if (this.access.holdsAll(this.peer, 'write')) {
      for (const lease of once) await this.checkOwner(lease)
      return
    }
    if (once.size > most) throw new TooLargeError(`A command names ${once.size} leases, at most ${most} are allowed: send fewer at a time`)
    let held = 0
    for (const lease of once) {
      const known = this.#checked.get(lease) ?? this.#checkLease(lease)
      this.#checked.set(lease, known)
      held += await known
      if (held > MAX_LEASE_KEYS) throw new TooLargeError(`The leases have more than ${MAX_LEASE_KEYS} keys together: send fewer at a time`)
    }
  }

  /** @throws NotAuthorizedError if the lease has no keys, and is reserved for another token */
  async checkOwner (lease: number): Promise<void> {
    const { kv, access, peer } = this
    if (!access.isReserved(peer, kv.leaseOwner(lease))) return
    const isEmpty = this.#isEmpty.get(lease) ?? (await kv.leaseKeys(lease, 1)).length === 0
    this.#isEmpty.set(lease, isEmpty)
    if (isEmpty) throw access.leaseRefusal(peer, 'write', lease)
  }

  /** Returns whether all keys of the leases belong to recipes: tickets, taken items and workers. */
  async holdOnlyRecipes (leases: readonly number[]): Promise<boolean> {
    for (const lease of leases) {
      const isOnly = this.#onlyRecipes.get(lease) ?? (await this.kv.leaseKeys(lease, MAX_LEASE_KEYS)).every(key => key[0] === 0)
      this.#onlyRecipes.set(lease, isOnly)
      if (!isOnly) return false
    }
    return true
  }

  async #checkLease (lease: number): Promise<number> {
    await this.checkOwner(lease)
    const keys = await this.kv.leaseKeys(lease, MAX_LEASE_KEYS)
    this.access.checkLeaseKeys(this.peer, 'write', lease, keys)
    return keys.length
  }
}

/**
 * Returns who holds a lease, for people to read. The group has checked the `owner`, so that comes before the `peer` which the holder named
 * itself. A token is shown by its label alone.
 */
export function holderName (owner: string | undefined, peer: string | undefined): string | undefined {
  if (owner !== undefined && owner !== EVERYBODY) return isToken(owner) ? owner.split('.')[0] : owner
  return peer !== undefined && PEER_ID.test(peer) ? peer : undefined
}

/** The characters of a peer id. Any other text could pass for a token, or control a terminal. */
const PEER_ID = /^[0-9A-Za-z]+$/
