import { InvalidArgumentError, TooLargeError, UnknownOutcomeError } from '../../../errors.js'
import { grantsLease, leasesGivenUp, leasesOf, rightsForCommand, withoutFutureLeases } from '../../access/kv-rights.js'
import { LeaseRights, MAX_ATTACHED_LEASES } from '../../access/lease-rights.js'
import { checkKvCommand } from '../../../api/kv-limits.js'
import { bothRefused, partition, partitionInTurns } from '../../protocol/refused-items.js'
import { decodeBundle, encodeBundle, encodeKvCommand, isBundle, MAX_BUNDLE_BYTES } from '../../../machine/index.js'
import { failureOf } from '../../../wire/index.js'
import type { Proposed } from '../../protocol/proposed.js'
import type { MemberParts } from './member-parts.js'
import type { Access } from '../../access/access.js'
import type { RequestOptions } from '../../protocol/leader-call.js'
import type { RefusedItem } from '../../protocol/refused-items.js'
import type { KvCommand } from '../../../machine/kv/commands/kv-types.js'

type Parts = Pick<MemberParts, 'kv' | 'member' | 'membership' | 'node' | 'options'>

/** Result of the checks of a peer's command. */
export interface CheckedWrite {
  /** The command, or the bundle without the commands that were refused. Undefined if all were. */
  readonly command: Uint8Array | undefined
  readonly refused: readonly RefusedItem[]
  /** Whether it may grant a lease to a peer that is no member. */
  readonly grantsLease: boolean
  /** Whether it only gives up leases of the peer itself, which needs no role. */
  readonly onlyGivesUp: boolean
}

/**
 * Checks a command of a peer, or each command of its bundle, against the limits and the peer's rights. A command stays in the log for good,
 * so this runs even if another member has done it already: any peer can claim to be one.
 *
 * @throws the error of a command that came alone. Those of a bundle are refused one by one.
 */
export async function checkWrite (host: Parts, bytes: Uint8Array, options: RequestOptions, by: string): Promise<CheckedWrite> {
  const checks = new CommandChecks(host, by)
  const check = (one: Uint8Array): void => { checks.checkNow(one) }
  if (!isBundle(bytes)) {
    check(bytes)
    for (const refusal of (await checks.checkLeases(options)).values()) throw refusal
    return { command: checks.toPropose(bytes), refused: [], grantsLease: checks.grantsLease, onlyGivesUp: checks.givesUp(bytes) }
  }
  const checked = partitionInTurns(commandsIn(bytes), check, host.node.checkSlice)
  const first = checked instanceof Promise ? await checked : checked
  const refusals = await checks.checkLeases(options)
  const second = partition(first.accepted, one => {
    const refusal = refusals.get(one)
    if (refusal !== undefined) throw refusal
  })
  const refused = bothRefused(first.refused, second.refused)
  const accepted = second.accepted.map(one => checks.toPropose(one))
  const isUnchanged = refused.length === 0 && accepted.every((one, i) => one === second.accepted[i])
  const command = accepted.length === 0 ? undefined : isUnchanged ? bytes : encodeBundle(accepted)
  return { command, refused, grantsLease: checks.grantsLease, onlyGivesUp: second.accepted.every(one => checks.givesUp(one)) }
}

/** A command that can be checked only with the present state of its leases. */
interface Pending {
  readonly command: KvCommand
  /** The peer's own leases that the command gives up. If this is set, the peer's role was not checked yet. */
  readonly givenUp: readonly number[] | undefined
}

/** Checks the commands of one request of a peer against the limits and the peer's rights. */
class CommandChecks {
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

  constructor (private readonly host: Parts, private readonly by: string) {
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
  const { accepted, refused } = partition(decodeBundle(proposed.result), result => {
    if (bytes > SMALL_RESULTS && bytes + result.byteLength > MAX_RESULT_BYTES) throw new TooLargeError('The result does not fit')
    bytes += result.byteLength
  })
  const failure = failureOf(new UnknownOutcomeError('The result of this write does not fit into the response: ' +
    'read the data to find out what it did'))
  return {
    ...proposed,
    result: encodeBundle(accepted),
    refused: bothRefused(proposed.refused ?? [], refused.map(({ position }) => ({ position, failure })))
  }
}

function commandsIn (bytes: Uint8Array): Uint8Array[] {
  if (bytes.byteLength > MAX_BUNDLE_BYTES) {
    throw new TooLargeError(`The bundle has ${bytes.byteLength} bytes, at most ${MAX_BUNDLE_BYTES} are allowed: ` +
      'send fewer commands at a time')
  }
  try {
    return decodeBundle(bytes)
  } catch (cause) {
    throw new InvalidArgumentError(`Not a bundle of commands: ${(cause as Error).message}`, { cause })
  }
}
