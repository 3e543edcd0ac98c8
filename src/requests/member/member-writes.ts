import { LeaseNotFoundError, UnavailableError } from '../../errors.js'
import { claimsField, misclaimed } from '../../base/lease-claim.js'
import { isPromise } from '../../base/realms.js'
import { NotMemberError } from '../../base/request-errors.js'
import { bulkPauseMs } from '../../scheduling/bulk-pause.js'
import { decodeKvCommand, takesSpace } from '../../kv/index.js'
import { withoutResults } from '../../kv/definitions/dropped-results.js'
import { leasesEndedBy } from '../../kv/definitions/ended-leases.js'
import { givenWayError } from '../protocol/given-way.js'
import { isFirstHop } from '../protocol/leader-call.js'
import { explainError, explainRefused } from '../protocol/outdated.js'
import { withQuotaErrors } from '../protocol/quota-results.js'
import { bothRefused } from '../protocol/refused-items.js'
import { RepeatedWrite, WriteSender } from '../protocol/repeated-write.js'
import { QUEUED_PART, requireField } from '../protocol/requests.js'
import { ArrivalOrder } from './arrival-order.js'
import { checkKnown } from './command-gate.js'
import { needsLeadersAnswer } from './early-answers.js'
import { callLeader, committedIndexOf } from './leader-calls.js'
import { isBulk } from './leader-queue.js'
import { ReserveAllowance } from './reserve-allowance.js'
import type { LeaderCallsInit } from './leader-calls.js'
import type { LeaderQueue } from './leader-queue.js'
import type { RecentWrites } from './recent-writes.js'
import type { EntryWrite, NewWrite } from './write-notes.js'
import type { Membership } from '../../member/membership/membership.js'
import type { GuestClient, NodeContext } from '../../member/context/node-context.js'
import type { Access } from '../../access/access.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { LeaseClaim } from '../../base/lease-claim.js'
import type { LoadCounters } from '../../scheduling/work-queue.js'
import type { GroupHandle } from '../../engine/index.js'
import type { KvCommand } from '../../kv/index.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { PendingWrite } from '../protocol/pending-write.js'
import type { Proposed } from '../protocol/proposed.js'
import type { WriteId } from '../../wire/index.js'
import type { KvState } from '../../machine/types.js'

/** The parts of `OpenGroup` that carry out writes. */
interface GroupParts {
  readonly queue: LeaderQueue, readonly membership: Membership, readonly writes: RecentWrites
  readonly group: Pick<GroupHandle, 'lastApplyLagMs'>, readonly isInDoubt: boolean
}

export interface MemberWritesInit extends LeaderCallsInit {
  readonly node: LeaderCallsInit['node'] & Pick<NodeContext, 'newId' | 'port' | 'space'>
  readonly options: Pick<ResolvedJoinOptions, 'isBookkeeping' | 'isTentative'>
  readonly access: Pick<Access, 'waitsFor'>
  /** Returns a client of the members, for use while this node is not one. */
  readonly guest: () => GuestClient
  readonly openGroup: () => GroupParts | undefined
  /** Returns the state that this member has applied. Undefined if it has no KV now. */
  readonly state: () => Pick<KvState, 'absorbedRevision' | 'leaseClaim' | 'leases'> | undefined
  /** Returns what writes of the KV must wait for after a restart of the group, if anything. */
  readonly resuming: () => Promise<void> | undefined
  /** Returns what the result of an applied write of the KV must wait for, if anything. */
  readonly datesCheckedAfter: (write: PendingWrite) => Promise<void> | undefined
}

/** Carries out the writes of this node's own program and of peers: here if this member leads, or else by forwarding them to the leader. */
export class MemberWrites {
  /** Counts the calls of this node's program, and on the leader the writes of all callers. */
  readonly counters: LoadCounters = { waitingCalls: 0, refusedCalls: 0 }
  /** Created for the first request that needs them, because a node may have thousands of groups that get none. */
  #arrivals: ArrivalOrder | undefined
  #sender: WriteSender | undefined
  /** Exists during a shortage of disk space, in the directory of a pool. */
  #allowance: ReserveAllowance | undefined

  constructor (private readonly init: MemberWritesInit) {}

  get arrivals (): ArrivalOrder { return this.#arrivals ??= new ArrivalOrder() }

  /** See {@link committedIndexOf}. */
  get committed (): number | undefined { return committedIndexOf(this.init) }

  /** Writes of the KV that reach the leader together share a log entry. Other commands see the index of their own entry. */
  async propose (write: PendingWrite, kv: boolean, options: RequestOptions): Promise<Proposed> {
    const { member, guest, node: { clock } } = this.init
    const elsewhere = options.forwarded !== true && options.forward !== false
    const endsAt = clock.now() + options.timeoutMs
    if (!elsewhere || !member.isGuest || options.origin !== undefined) {
      try {
        return await this.#callWith(write, kv, options, elsewhere)
      } catch (error) {
        // A peer goes to the members itself. This node would hold its write, and send it with this node's own rights.
        if (!(error instanceof NotMemberError) || options.origin !== undefined) {
          throw explainError(error, write, { namespace: member.namespace, peer: member.leader })
        }
      }
    }
    // This node is not a member, or was removed before it had sent the write.
    const { signal, attemptMs, clusterId, claims, absorbed, needsVersion, outgoing } = options
    const timeoutMs = Math.max(0, endsAt - clock.now())
    const passed = { signal, attemptMs, timeoutMs, clusterId, claims, absorbed, needsVersion, outgoing }
    return write.settle(await guest().send('a write', write.bytes, kv, passed))
  }

  #callWith (write: PendingWrite, kv: boolean, options: RequestOptions, elsewhere: boolean): Promise<Proposed> {
    const { member: { namespace, leader }, node, openGroup } = this.init
    const copies = elsewhere && isFirstHop(options)
      ? new RepeatedWrite(this.#sender ??= new WriteSender(node), `a write in ${namespace}`, options.once)
      : undefined
    const idOfCopy = (): WriteId | undefined => copies === undefined ? options.once : copies.id
    const recent = openGroup()?.writes
    // An offer saves a round trip, and costs a message. A near leader that responds late is busy, and the message would only add to that.
    const withoutOffer = leader === undefined || node.port.isFar?.(leader) !== true || undefined
    const called = callLeader<Proposed>(this.init, {
      what: 'a write',
      write: true,
      copies,
      here: (group, ms) => this.#proposeOnce(group, write, kv, options, ms * QUEUED_PART, idOfCopy()),
      action: () => {
        const id = idOfCopy()
        const once = id === undefined || write.refused.length === 0 ? id : { ...id, leftOut: bothRefused(id.leftOut, write.refused) }
        const { absorbed: absorbedRevision, claims, needsVersion } = options
        const round = once && (copies?.round ?? options.round)
        const command = write.bytes
        return {
          propose: { command, kv, once, round, absorbedRevision, needsVersion, withoutOffer, readsTimeLeft: true, ...claimsField(claims) }
        }
      },
      read: (response, peer) => {
        const done = requireField(response.proposed, 'the result of a proposal', peer, true)
        recent?.noteCommitted(done.index)
        return write.settle(explainRefused(done, write, { namespace, peer }))
      },
      race: withoutOffer === true ? undefined : response => this.#answerEarly(response, write, kv, idOfCopy(), options)
    }, options, elsewhere)
    return copies?.outcome(called, ({ index }) => index) ?? called
  }

  /** Settles like the leader's `response` to a copy of a write, or sooner if this member applies the write and may answer it. */
  #answerEarly (
    response: Promise<Proposed>, write: PendingWrite, kv: boolean, once: WriteId | undefined, { origin }: RequestOptions
  ): Promise<Proposed> {
    const { member, node, openGroup } = this.init
    const open = openGroup()
    if (once === undefined || open === undefined || (kv && needsLeadersAnswer(write))) return response
    return open.writes.early.race({
      id: once.id,
      caller: once.caller ?? origin ?? node.self.toString(),
      // A state that may be damaged gives no results. And the leader slows down the caller of a slow bulk write by a late response.
      mustWait: () => open.isInDoubt || (kv && bulkPauseMs(open.group.lastApplyLagMs) > 0 && isBulk(write))
    }, response, applied => kv ? withQuotaErrors(applied, member.namespace) : applied)
  }

  /** Makes one attempt on the leader. */
  async #proposeOnce (
    group: GroupHandle, write: PendingWrite, kv: boolean, options: RequestOptions, waitMs: number, once: WriteId | undefined
  ): Promise<Proposed> {
    const { member, node } = this.init
    const open = this.init.openGroup() as GroupParts
    const resuming = this.init.resuming()
    if (resuming !== undefined) await resuming
    const append = (checked?: NewWrite): Promise<Proposed> => this.#append(group, open, { write, checked }, kv, options, waitMs)
    const applied = await (once === undefined ? append() : open.writes.once(group, once, options.origin ?? node.self.toString(), append))
    if (!kv) return applied
    const done = withQuotaErrors(applied, member.namespace)
    const dates = this.init.datesCheckedAfter(write)
    if (dates !== undefined) await dates
    return done
  }

  /** A write that waits for no command set is queued before this returns, so writes keep their order. */
  async #append (
    group: GroupHandle, open: GroupParts, { write, checked }: EntryWrite, kv: boolean,
    { origin, sender, leaseOwner, claims, absorbed, needsVersion, outgoing }: RequestOptions, waitMs: number
  ): Promise<Proposed> {
    const { member, node, options, access: { waitsFor } } = this.init
    if (waitsFor !== undefined) throw givenWayError(member.namespace, waitsFor)
    // The founder sets the quota before the group is ready.
    if (options.isTentative?.() === true && !(kv && origin === undefined && write.commands.every(({ decoded }) => setsQuota(decoded)))) {
      throw new UnavailableError(`${member.namespace} takes no writes until its pool has created or restored it: try again. ` +
        'If this lasts, see "raftmesh pool status"')
    }
    const noSpace = node.space?.reports.refusal(group)
    if (!kv && noSpace !== undefined) throw noSpace
    if (!kv) return await open.queue.add({ write, checked }, waitMs, { origin, sender, needsVersion, outgoing })

    if (absorbed !== undefined && absorbed < (this.init.state()?.absorbedRevision ?? 0)) {
      throw new LeaseNotFoundError(`${member.namespace} has absorbed another group, so the id of the lease may be another holder's`)
    }
    const fitting = this.#checkSpace(claims === undefined ? write : this.#checkClaims(write, claims), noSpace)
    const { commandSets } = open.membership
    const checking = commandSets === undefined || commandSets.isComplete ? fitting : checkKnown(fitting, commandSets)
    const known = isPromise(checking) ? await checking : checking
    if (known.commands.length === 0) return known.settle()
    return await open.queue.add({ write: known, checked }, waitMs, { origin, sender, leaseOwner, outgoing })
  }

  /** Refuses the commands that would end the lease of another holder. */
  #checkClaims (write: PendingWrite, claims: readonly LeaseClaim[]): PendingWrite {
    const others: readonly unknown[] = misclaimed(claims, this.init.state())
    if (others.length === 0) return write
    const refusal = new LeaseNotFoundError(`The lease has ended in ${this.init.member.namespace}, and its id belongs to another holder`)
    return write.check(({ bytes }) => leasesEndedBy(bytes).some(lease => others.includes(lease)) ? refusal : undefined)
  }

  /** While the group is short of disk space, a command that takes more gets `noSpace`, unless the allowance covers it. */
  #checkSpace (write: PendingWrite, noSpace: Error | undefined): PendingWrite {
    if (noSpace === undefined) {
      this.#allowance = undefined
      return write
    }
    const { options: { isBookkeeping }, node: { space } } = this.init
    if (isBookkeeping !== undefined) this.#allowance ??= new ReserveAllowance(isBookkeeping, space?.gauge.reserveBytes ?? 0)
    // An acknowledgement must succeed, so it loses its result instead.
    return write.replace(({ decoded }) => withoutResults(decoded))
      .check(({ decoded }) => takesSpace(decoded) && this.#allowance?.covers(decoded) !== true ? noSpace : undefined)
  }
}

function setsQuota (command: KvCommand): boolean {
  return command.type === 'session' ? setsQuota(decodeKvCommand(command.command)) : command.type === 'quota-set'
}
