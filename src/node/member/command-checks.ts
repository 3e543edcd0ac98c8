import { encodeKvCommand } from '../../machine/index.js'
import { grantsLease, leasesGivenUp, leasesOf, rightsForCommand, withoutFutureLeases } from '../access/kv-rights.js'
import { LeaseRights, MAX_ATTACHED_LEASES } from '../access/lease-rights.js'
import { checkKvCommand } from '../../api/kv-limits.js'
import type { MemberParts } from './member-parts.js'
import type { Access } from '../access/access.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { KvCommand } from '../../machine/kv/commands/kv-types.js'

/** A command that can be checked only with the present state of its leases. */
interface Pending {
  readonly command: KvCommand
  /** The peer's own leases that the command gives up. If this is set, the peer's role was not checked yet. */
  readonly givenUp: readonly number[] | undefined
}

/** Checks the commands of one request of a peer against the limits and the peer's rights. */
export class CommandChecks {
  /** Whether a command may grant a lease to a peer that is no member. */
  grantsLease = false
  readonly #access: Access
  readonly #isMember: boolean
  /** A peer with the right to all keys needs no look at each of them. */
  readonly #holdsAll: boolean
  /** Set once it is known that the peer may write at least one key. */
  #mayWrite = false
  readonly #pending = new Map<Uint8Array, Pending>()
  readonly #changed = new Map<Uint8Array, Uint8Array>()
  readonly #givingUp = new Set<Uint8Array>()

  constructor (private readonly host: Pick<MemberParts, 'kv' | 'member' | 'membership' | 'options'>, private readonly by: string) {
    this.#access = host.membership.access
    this.#isMember = this.#access.isMember(by)
    this.#holdsAll = this.#access.holdsAll(by, 'write')
  }

  /** Checks everything that needs no wait. {@link checkLeases} does the rest. */
  checkNow (bytes: Uint8Array): void {
    const command = checkKvCommand(bytes, this.host.options.limits)
    if (this.#isMember) return
    const givenUp = this.#holdsAll ? undefined : this.#ownLeasesGivenUp(command)
    if (givenUp === undefined && !(this.#holdsAll && isOfKeys(command))) this.#checkRole(command)
    // A release returns taken items and deletes no other key of the lease.
    if (givenUp !== undefined && command.type === 'queue-release') this.#givingUp.add(bytes)
    else if (givenUp !== undefined || this.#needsLeases(command)) this.#pending.set(bytes, { command, givenUp })
    this.grantsLease ||= grantsLease(command)
  }

  /** Returns the error for each command that names a lease which the peer may not use. */
  async checkLeases (options: RequestOptions): Promise<Map<Uint8Array, Error>> {
    const refusals = new Map<Uint8Array, Error>()
    if (this.#pending.size === 0) return refusals
    const { kv } = await this.host.kv.readable({ consistency: 'linearizable', maxAge: 0 }, options)
    // Read before the checks, which then see every lease up to this revision.
    const { revision } = kv
    const rights = new LeaseRights(kv, this.#access, this.by)
    for (const [bytes, { command, givenUp }] of this.#pending) {
      try {
        if (givenUp !== undefined && await rights.holdOnlyRecipes(leasesOf(command))) {
          this.#givingUp.add(bytes)
          continue
        }
        if (givenUp !== undefined) this.#checkRole(command)
        if (command.type === 'session') await rights.checkOwner(command.lease)
        await rights.check(leasesOf(command), MAX_ATTACHED_LEASES)
        if (leasesOf(command).some(lease => lease > revision)) {
          this.#changed.set(bytes, encodeKvCommand(withoutFutureLeases(command, revision)))
        }
      } catch (error) {
        refusals.set(bytes, error as Error)
      }
    }
    return refusals
  }

  /** Returns a checked command as it goes into the log. */
  toPropose (bytes: Uint8Array): Uint8Array { return this.#changed.get(bytes) ?? bytes }

  /** Returns whether a checked command only gives up leases of the peer itself. */
  givesUp (bytes: Uint8Array): boolean { return this.#givingUp.has(bytes) }

  #checkRole (command: KvCommand): void {
    // A transaction that writes nothing still takes an entry of the log.
    if (!this.#mayWrite) this.#access.check(this.by, [{ role: 'write', some: 'write' }])
    this.#mayWrite = true
    this.#access.check(this.by, rightsForCommand(command))
  }

  #ownLeasesGivenUp (command: KvCommand): readonly number[] | undefined {
    const leases = leasesGivenUp(command)
    return leases?.every(lease => this.host.kv.state?.leaseOwner(lease) === this.by) === true ? leases : undefined
  }

  #needsLeases (command: KvCommand): boolean {
    if (command.type === 'session' && this.#mayBeReserved(command.lease)) return true
    return leasesOf(command).some(lease => !this.#holdsAll || this.#mayBeReserved(lease))
  }

  /** The owner of a lease never changes. So an old state is enough, once it includes the revision that is the id of the lease. */
  #mayBeReserved (lease: number): boolean {
    const { state } = this.host.kv
    return state === undefined || lease > state.revision || this.#access.isReserved(this.by, state.leaseOwner(lease))
  }
}

/** Whether the right to write all keys is enough for a command. */
const isOfKeys = ({ type }: KvCommand): boolean => type === 'put' || type === 'delete' || type === 'batch' || type === 'txn'
