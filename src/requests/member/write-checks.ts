import { isPromise } from '../../base/realms.js'
import { TooLargeError, UnknownOutcomeError } from '../../errors.js'
import { grantsLease, leasesGivenUp, leasesOf, rightsForCommand, withoutFutureLeases } from '../../access/kv-rights.js'
import { LeaseRights, MAX_ATTACHED_LEASES } from '../../access/lease-rights.js'
import { checkKvCommand } from '../../api/kv-limits.js'
import { encodeKvCommand, isBundle, MAX_BUNDLE_BYTES } from '../../kv/index.js'
import { decodeBundle, encodeBundle } from '../../kv/commands/bundle.js'
import { withoutTimesLeft } from '../../kv/definitions/kv-result.js'
import { checkResults, PendingWrite } from '../protocol/pending-write.js'
import type { LeaseClaim } from '../../base/lease-claim.js'
import type { Proposed } from '../protocol/proposed.js'
import type { MemberParts } from './member-parts.js'
import type { Access } from '../../access/access.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { PendingCommand } from '../protocol/pending-write.js'
import type { KvCommand } from '../../kv/commands/kv-types.js'

type Parts = Pick<MemberParts, 'access' | 'kv' | 'member' | 'node' | 'options'>

/**
 * Checks the commands of one request of a peer against the limits and the peer's rights. A command stays in the log for good, so this runs
 * even if another member has done it already: any peer can claim to be one.
 */
export class WriteChecks {
  /** Whether a command may grant a lease to a peer that is no member. */
  grantsLease = false
  readonly #access: Access
  readonly #isMember: boolean
  /** A peer with the right to all keys needs no look at each of them. */
  readonly #holdsAll: boolean
  /** Set once it is known that the peer may write at least one key. */
  #mayWrite = false
  /**
   * The commands that can be checked only with the present state of their leases, each with the peer's own leases that it gives up. If it
   * has such leases, the peer's role was not checked yet.
   */
  #undecided: Map<PendingCommand, readonly number[] | undefined> | undefined
  /** The highest lease of the request whose grant this leader has not applied, or 0. */
  #unknownLease = 0
  /** The commands that name such a lease. Their rights are checked after the wait for it. */
  #postponed: Set<PendingCommand> | undefined

  constructor (private readonly host: Parts, private readonly by: string) {
    this.#access = host.access
    this.#isMember = this.#access.isMember(by)
    this.#holdsAll = this.#access.holdsAll(by, 'write')
  }

  /**
   * Returns the write without the commands that are refused. Returns a promise only if it had to wait. A leader also waits until it can
   * judge the `claims`.
   */
  check (bytes: Uint8Array, options: RequestOptions, claims?: readonly LeaseClaim[]): PendingWrite | Promise<PendingWrite> {
    const write = PendingWrite.of(bytes)
    if (write.isBundle && bytes.byteLength > MAX_BUNDLE_BYTES) {
      throw new TooLargeError(`The bundle has ${bytes.byteLength} bytes, at most ${MAX_BUNDLE_BYTES} are allowed: ` +
        'send fewer commands at a time')
    }
    const { node, member: { namespace } } = this.host
    const checked = write.checkInTurns(command => { this.#checkNow(command) }, node.scheduler.serving(namespace))
    if (claims !== undefined) for (const { id } of claims) this.#noteIfUnknown(id)
    const mustWait = isPromise(checked) || this.#undecided !== undefined || this.#unknownLease > 0
    return mustWait ? this.#checkLeases(this.#afterGrants(checked, options), options) : checked
  }

  /** Checks everything that needs no wait. */
  #checkNow (pending: PendingCommand): void {
    const command = pending.decoded = checkKvCommand(pending.bytes, this.host.options.limits)
    if (this.#isMember) return
    let isUnknown = command.type === 'session' && this.#noteIfUnknown(command.lease)
    for (const lease of leasesGivenUp(command) ?? leasesOf(command)) isUnknown = this.#noteIfUnknown(lease) || isUnknown
    if (isUnknown) (this.#postponed ??= new Set()).add(pending)
    else this.#checkRights(pending)
  }

  /** Returns whether this member leads, and has not applied the revision that is the id of the lease. */
  #noteIfUnknown (lease: number): boolean {
    const { member, kv } = this.host
    if (!member.leading || lease <= (kv.state?.revision ?? Infinity)) return false
    this.#unknownLease = Math.max(this.#unknownLease, lease)
    return true
  }

  /** Waits for the leases that this leader does not know, and checks the commands that name them. */
  async #afterGrants (checking: PendingWrite | Promise<PendingWrite>, options: RequestOptions): Promise<PendingWrite> {
    const write = await checking
    if (this.#unknownLease === 0) return write
    const { kv, node, member: { namespace } } = this.host
    await kv.whenGrantApplied(this.#unknownLease, options)
    const postponed = this.#postponed
    if (postponed === undefined) return write
    return await write.checkInTurns(one => { if (postponed.has(one)) this.#checkRights(one) }, node.scheduler.serving(namespace))
  }

  #checkRights (pending: PendingCommand): void {
    const command = pending.decoded
    const givenUp = this.#holdsAll ? undefined : this.#ownLeasesGivenUp(command)
    if (givenUp === undefined && !(this.#holdsAll && isOfKeys(command))) this.#checkRole(command)
    // A release returns taken items and deletes no other key of the lease.
    const isRelease = givenUp !== undefined && command.type === 'queue-release'
    if (!isRelease && (givenUp !== undefined || this.#needsLeases(command))) (this.#undecided ??= new Map()).set(pending, givenUp)
    this.grantsLease ||= grantsLease(command)
  }

  /** Refuses each command that names a lease which the peer may not use. */
  async #checkLeases (checking: Promise<PendingWrite>, options: RequestOptions): Promise<PendingWrite> {
    const write = await checking
    if (this.#undecided === undefined) return write
    const { kv } = await this.host.kv.readable({ consistency: 'linearizable', maxAge: 0 }, options)
    // Read before the checks, which then see every lease up to this revision.
    const { revision } = kv
    const rights = new LeaseRights(kv, this.#access, this.by)
    const errors = new Map<PendingCommand, unknown>()
    const changed = new Map<PendingCommand, Uint8Array>()
    for (const [pending, givenUp] of this.#undecided) {
      const command = pending.decoded
      try {
        if (givenUp !== undefined && await rights.holdOnlyRecipes(leasesOf(command))) continue
        if (givenUp !== undefined) this.#checkRole(command)
        if (command.type === 'session') await rights.checkOwner(command.lease)
        await rights.check(leasesOf(command), MAX_ATTACHED_LEASES)
        if (leasesOf(command).some(lease => lease > revision)) {
          changed.set(pending, encodeKvCommand(withoutFutureLeases(command, revision)))
        }
      } catch (error) {
        errors.set(pending, error)
      }
    }
    return write.check(command => { if (errors.has(command)) throw errors.get(command) }).replace(command => changed.get(command))
  }

  #checkRole (command: KvCommand): void {
    this.#access.check(this.by, rightsForCommand(command))
    // A transaction that writes nothing still takes an entry of the log.
    if (!this.#mayWrite) this.#access.check(this.by, [{ role: 'write', some: 'write' }])
    this.#mayWrite = true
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

/** Maximum bytes of the results of a bundle in one response. It is well below the size of a frame. */
const MAX_RESULT_BYTES = 4 << 20
/** One result of any size still fits after this many bytes. The items of a take follow the acknowledgements of its bundle. */
const SMALL_RESULTS = 64 << 10

/**
 * Removes the results of a bundle that do not fit into a response. Their commands are done, so the outcome must not be reported as refused.
 * This is rare, because commands with large results travel alone or last.
 */
export function fitResults (proposed: Proposed): Proposed {
  if (!isBundle(proposed.result) || proposed.result.byteLength <= MAX_RESULT_BYTES) return proposed
  let bytes = 0
  const tooLarge = new UnknownOutcomeError('The result of this write does not fit into the response: read the data to find out what it did')
  return checkResults(proposed, ({ byteLength }) => {
    if (bytes > SMALL_RESULTS && bytes + byteLength > MAX_RESULT_BYTES) return tooLarge
    bytes += byteLength
    return undefined
  })
}

/** Returns the results of a write in the form that a peer of 0.8.0 can decode. */
export function forOlderPeer (proposed: Proposed): Proposed {
  const { result } = proposed
  return { ...proposed, result: isBundle(result) ? encodeBundle(decodeBundle(result).map(withoutTimesLeft)) : withoutTimesLeft(result) }
}
