import { peerIdFromString } from '@libp2p/peer-id'
import { isPromise } from '../../../base/realms.js'
import {
  InvalidArgumentError, LeaseNotFoundError, MembershipError, NoLeaderError, NotLeaderError, UnavailableError, UnknownOutcomeError
} from '../../../errors.js'
import { unsafeReason, verifyJoin, votersAfter } from '../../../formation/index.js'
import { peerOf, PolicyOp } from '../../../wire/index.js'
import { bounded, timeLimit } from '../../../base/async/signals.js'
import { NEEDED_SETS } from '../../../base/command-set.js'
import { decodeKvCommand, takesSpace } from '../../../machine/index.js'
import { withoutResults } from '../../../machine/kv/definitions/dropped-results.js'
import { leasesEndedBy } from '../../../machine/kv/definitions/ended-leases.js'
import { claimsField, misclaimed } from '../../../base/lease-claim.js'
import { ArrivalOrder } from './arrival-order.js'
import { checkKnown, checkNeededVersion } from './command-gate.js'
import { ReserveAllowance } from './reserve-allowance.js'
import { append } from './shared-writes.js'
import { noteOf } from './write-notes.js'
import { encodeChanges } from '../../../protocol/member-changes.js'
import { applyEdit, deletedPolicy } from '../../../access/policy-edits.js'
import { isDeleted } from '../../../access/policy.js'
import { parseAddresses } from '../../../net/peers/addresses.js'
import { deletedError } from '../../../protocol/deletion.js'
import { allMembers, isVoter, memberList } from '../../../protocol/group-view.js'
import { givenUpError } from '../../../protocol/kv-results.js'
import { isFirstHop } from '../../../protocol/leader-call.js'
import { explainError, explainRefused, explainUnknown, outdatedError } from '../../../protocol/outdated.js'
import { withQuotaErrors } from '../../../protocol/quota-results.js'
import { bothRefused } from '../../../protocol/refused-items.js'
import { RepeatedWrite, WriteSender } from '../../../protocol/repeated-write.js'
import { QUEUED_PART, requireField } from '../../../protocol/requests.js'
import { checkSameGroup, CutOffError, NotMemberError, refusalOf, retryRequest } from '../../../protocol/retry.js'
import { verificationOf } from '../../../protocol/verification.js'
import type { LeaseClaim } from '../../../base/lease-claim.js'
import type { LoadCounters } from '../../../base/load/work-queue.js'
import type { LeaderRoute } from './leader-route.js'
import type { RecentWrites } from './recent-writes.js'
import type { EntryWrite, NewWrite } from './write-notes.js'
import type { Throttle } from './throttle.js'
import type { SharedReads } from './shared-reads.js'
import type { SharedEntries } from './shared-writes.js'
import type { ChangeRequestOptions } from '../../../protocol/member-changes.js'
import type { MemberView } from '../member-state.js'
import type { Membership } from '../membership/membership.js'
import type { Merger } from '../../merge/merger.js'
import type { MemberSource } from '../../../protocol/group-view.js'
import type { Scrubber } from '../damage/scrubber.js'
import type { Verification } from '../../../api/api.js'
import type { PolicyEdit } from '../../../access/policy-edits.js'
import type { ResolvedJoinOptions } from '../../../api/options.js'
import type { GuestClient, NodeContext } from '../../context/node-context.js'
import type { PendingWrite } from '../../../protocol/pending-write.js'
import type { Proposed } from '../../../protocol/proposed.js'
import type { LeaderCall, RequestOptions } from '../../../protocol/leader-call.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { KvCommand, KvState } from '../../../machine/index.js'
import type { ManualChange, Readiness } from '../../../formation/index.js'
import type { MemberChange, MemberId } from '../../../raft/types.js'
import type { Join, Joined, WriteId } from '../../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** The parts of `OpenGroup` that carry out calls. */
interface GroupParts {
  readonly throttle: Throttle, readonly entries: SharedEntries, readonly reads: SharedReads, readonly scrubber: Scrubber
  readonly membership: Membership, readonly writes: RecentWrites, readonly hang?: string | undefined
}

export interface MemberOperationsInit extends MemberSource {
  readonly member: MemberView
  readonly route: LeaderRoute
  /** See {@link Merger.checkGone}. */
  readonly checkGone: Merger['checkGone']
  readonly node: Pick<
    NodeContext, 'self' | 'addresses' | 'balancer' | 'clock' | 'deadlines' | 'health' | 'newId' | 'pools' | 'random' | 'space'
  >
  readonly options: Pick<ResolvedJoinOptions, 'isBookkeeping' | 'isTentative' | 'leaseReads'>
  /** Returns a client of the members, for use while this node is not one. */
  readonly guest: () => GuestClient
  readonly openGroup: () => GroupParts | undefined
  /** Returns the state that this member has applied. Undefined if it has no KV now. */
  readonly state: () => Pick<KvState, 'absorbedRevision' | 'leaseClaim' | 'leases'> | undefined
  /** Returns the last revision that this member has applied. Undefined if it has no KV now. */
  readonly revision: () => number | undefined
  /** Rejects if the group must not be destroyed. */
  readonly checkDestroy: (options: RequestOptions) => Promise<void>
  /** Returns what the result of an applied write of the KV must wait for, if anything. */
  readonly datesCheckedAfter: (write: PendingWrite) => Promise<void> | undefined
}

interface Latest { readonly index: number, readonly revision?: number | undefined }

/** How often an edit of the policy is tried, if another change commits first each time. */
const POLICY_TRIES = 10
/** The leader sets the pace of a flood. A slower follower sends its watches there, or its workers would learn of their runs too late. */
const MAX_WATCH_LAG_MS = 500

/**
 * Carries out the requests of this node's own program and of peers: here if this member leads, or else by forwarding them to the leader.
 */
export class MemberOperations {
  /** Counts the calls of this node's program, and on the leader the writes of all callers. */
  readonly counters: LoadCounters = { waitingCalls: 0, refusedCalls: 0 }
  /** Created for the first request that needs them, because a node may have thousands of groups that get none. */
  #arrivals: ArrivalOrder | undefined
  #sender: WriteSender | undefined
  /** Exists during a shortage of disk space, in the directory of a pool. */
  #allowance: ReserveAllowance | undefined

  constructor (private readonly init: MemberOperationsInit) {}

  get arrivals (): ArrivalOrder { return this.#arrivals ??= new ArrivalOrder() }

  /** An index that the group has committed. Undefined while it takes no writes with ids. */
  get committed (): number | undefined {
    const { group } = this.init.member
    return group && this.init.openGroup()?.writes.committedIn(group)
  }

  /** Use it only while this member leads. */
  get #open (): GroupParts { return this.init.openGroup() as GroupParts }

  /** Carries out a call here if this member leads, or else forwards it to the leader. Waits for a leader while there is none. */
  readonly callLeader = <T>(call: LeaderCall<T>, options: RequestOptions, elsewhere = options.elsewhere): Promise<T> => {
    const { member, route, node: { clock, deadlines, random, self } } = this.init
    const { signal, timeoutMs, attemptMs = Infinity, origin, forward = true, forwarded = false, asIntermediary = false } = options
    const { namespace } = member
    const { write, copies } = call
    const what = `${call.what} in ${namespace}`
    const endsAt = clock.now() + timeoutMs
    if (signal?.aborted === true) return Promise.reject(signal.reason)

    const attempt = async (ms: number): Promise<T> => {
      member.checkOpen()
      checkSameGroup(namespace, options.clusterId, member.clusterId)
      this.#checkMember(elsewhere, options.arrivedIn)
      const { group, leader } = member
      const isHere = member.leading && group !== undefined
      if (!isHere && (forwarded || (!forward && group !== undefined))) throw notLeader(namespace, leader)
      // An intermediary does not use another one.
      const peer = isHere ? self : asIntermediary ? leader : route.peer
      if (peer === undefined) {
        if (asIntermediary) throw new NoLeaderError(`This member of ${namespace} has no leader either: ask another`)
        await route.whenServed(ms, options)
      } else if (copies?.mustWait(peer.toString()) === true) {
        await copies.turn(ms, signal)
      } else {
        // A leader needs no id for a new write, because its own log tells it the outcome.
        const once = copies?.begin({ peer: peer.toString(), clusterId: member.clusterId, committed: isHere ? undefined : this.committed })
        if (isHere) {
          const late = (): Error => notSeenToCommit(what, member, options)
          return await bounded(call.here(group, ms), { deadlines, ms, signal, late, aborted: reason => givenUpError(what, reason) })
        }
        const limits = { timeoutMs: once === undefined ? Math.min(ms, attemptMs) : ms, signal, origin }
        const action = typeof call.action === 'function' ? call.action() : call.action
        return call.read(await route.send(peer, { action, write }, limits), peer)
      }
      const left = endsAt - clock.now()
      if (left <= 0) throw new NoLeaderError(`A leader of ${namespace} was found too late: try again`)
      return await attempt(left)
    }

    // Only the first member that gets a request repeats it. All others make one attempt, and report its outcome.
    if (forwarded || !forward) return attempt(timeoutMs)
    if (asIntermediary) return attempt(timeoutMs).catch((error: unknown) => { throw refusalOf(error, { what, write, signal }) })
    const copy = copies === undefined ? attempt : (ms: number) => attempt(ms).catch((error: unknown) => { throw copies.failed(error) })
    return retryRequest(copy, { clock, random, signal, timeoutMs, what, write, failsIfBusy: options.failsIfBusy })
  }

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
          const refuser = { namespace: member.namespace, peer: member.leader }
          throw options.needsVersion === undefined ? explainError(error, write, refuser) : explainUnknown(error, 'needsVersion', refuser)
        }
      }
    }
    // This node is not a member, or was removed before it had sent the write.
    const { signal, attemptMs, clusterId, claims, absorbed, needsVersion } = options
    const timeoutMs = Math.max(0, endsAt - clock.now())
    const passed = { signal, attemptMs, timeoutMs, clusterId, claims, absorbed, needsVersion }
    return write.settle(await guest().send('a write', write.bytes, kv, passed))
  }

  #callWith (write: PendingWrite, kv: boolean, options: RequestOptions, elsewhere: boolean): Promise<Proposed> {
    const { member: { namespace, leading }, node, openGroup } = this.init
    // A new write on the leader gets no id, so it needs no copies unless it must wait for earlier writes.
    const staysHere = leading && options.once === undefined && this.#sender?.order.isEmpty !== false
    const copies = elsewhere && isFirstHop(options) && !staysHere
      ? new RepeatedWrite(this.#sender ??= new WriteSender(node), `a write in ${namespace}`, options.once)
      : undefined
    const idOfCopy = (): WriteId | undefined => copies === undefined ? options.once : copies.id
    const recent = openGroup()?.writes
    const called = this.callLeader<Proposed>({
      what: 'a write',
      write: true,
      copies,
      here: (group, ms) => this.#proposeOnce(group, write, kv, options, ms * QUEUED_PART, idOfCopy()),
      action: () => {
        const id = idOfCopy()
        const once = id === undefined || write.refused.length === 0 ? id : { ...id, leftOut: bothRefused(id.leftOut, write.refused) }
        const { absorbed: absorbedRevision, claims, needsVersion } = options
        return { propose: { command: write.bytes, kv, once, absorbedRevision, needsVersion, ...claimsField(claims) } }
      },
      read: (response, peer) => {
        const done = requireField(response.proposed, 'the result of a proposal', peer, true)
        recent?.noteCommitted(done.index)
        return write.settle(explainRefused(done, write, { namespace, peer }))
      }
    }, options, elsewhere)
    return copies?.outcome(called, ({ index }) => index) ?? called
  }

  /** Makes one attempt on the leader. */
  async #proposeOnce (
    group: GroupHandle, write: PendingWrite, kv: boolean, options: RequestOptions, waitMs: number, once: WriteId | undefined
  ): Promise<Proposed> {
    const { member, node } = this.init
    const open = this.#open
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
    { origin, leaseOwner, claims, absorbed, needsVersion }: RequestOptions, waitMs: number
  ): Promise<Proposed> {
    const { member, node, options } = this.init
    // The founder sets the quota before the group is ready.
    if (options.isTentative?.() === true && !(kv && origin === undefined && write.commands.every(({ decoded }) => setsQuota(decoded)))) {
      throw new UnavailableError(`${member.namespace} takes no writes until its pool has created or restored it: try again. ` +
        'If this lasts, see "raftmesh pool status"')
    }
    const noSpace = node.space?.reports.refusal(group)
    if (!kv && noSpace !== undefined) throw noSpace
    const request = { origin, waitMs }
    if (!kv) {
      return await open.throttle.run(write, request, async ms => {
        // Check after the wait, because a change of leader may have undone a raise meanwhile.
        if (needsVersion !== undefined) checkNeededVersion(group, needsVersion)
        return await append(group, write.bytes, ms, noteOf([{ write, checked }]))
      })
    }

    if (absorbed !== undefined && absorbed < (this.init.state()?.absorbedRevision ?? 0)) {
      throw new LeaseNotFoundError(`${member.namespace} has absorbed another group, so the id of the lease may be another holder's`)
    }
    const fitting = this.#checkSpace(claims === undefined ? write : this.#checkClaims(write, claims), noSpace)
    const { commandSets } = open.membership
    const checking = commandSets === undefined || commandSets.isComplete ? fitting : checkKnown(fitting, commandSets)
    const known = isPromise(checking) ? await checking : checking
    if (known.commands.length === 0) return known.settle()
    return await open.throttle.run(known, request, ms => open.entries.append(known, leaseOwner, ms, checked))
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

  /** Resolves once this member has applied everything that was committed before the call. Waits for a leader while there is none. */
  async barrier (options: RequestOptions): Promise<number> {
    const { clock } = this.init.node
    const endsAt = clock.now() + options.timeoutMs
    for (;;) {
      try {
        return await this.#readIndex(false, { ...options, timeoutMs: endsAt - clock.now() }, false)
      } catch (error) {
        if (!(error instanceof CutOffError)) throw error
        await this.init.member.whenLeader(endsAt - clock.now(), options.signal)
      }
    }
  }

  /**
   * Returns an index and a revision that include everything committed before the call. The member that serves the next query has applied
   * them: this member, or another one while this one is cut off.
   */
  async latest (options: RequestOptions): Promise<Latest> {
    const { clock } = this.init.node
    const startedAt = clock.now()
    const revision = (): Pick<Latest, 'revision'> => this.init.revision() === undefined ? {} : { revision: this.init.revision() }
    try {
      return { index: await this.readIndex(false, options), ...revision() }
    } catch (error) {
      if (!(error instanceof CutOffError) || !isFirstHop(options)) throw error
      return await this.callLeader({
        what: 'a barrier',
        write: false,
        here: async group => ({ index: await group.readIndex(), ...revision() }),
        action: { barrier: {} },
        read: (response, peer) => requireField(response.index, 'an index', peer)
      }, { ...options, timeoutMs: startedAt + options.timeoutMs - clock.now() })
    }
  }

  /**
   * Resolves once this member has applied everything that was committed before the call. `lease`: the leader may confirm that by its lease.
   *
   * @throws CutOffError at once if this member has followed no leader for an election timeout, takes no entries or is catching up,
   * because another member can serve the read
   */
  readIndex (lease: boolean, options: RequestOptions): Promise<number> {
    const refusal = this.#refusal()
    return refusal === undefined ? this.#readIndex(lease, options, true) : Promise.reject(refusal)
  }

  /** @throws CutOffError if this member does not get the changes of the group now */
  readonly checkFollowing = (): void => {
    this.init.route.check()
    const refusal = this.#refusal()
    if (refusal !== undefined) throw refusal
    const { namespace, group, leading, leader } = this.init.member
    if (leading || leader === undefined || (group?.applyLagMs ?? 0) < MAX_WATCH_LAG_MS) return
    throw new CutOffError(`This member of ${namespace} is overloaded, and applies changes later than its leader: ask another`)
  }

  /** Says why this node's disk takes no log entries. Undefined if it takes them. */
  get diskFault (): 'full' | 'stalled' | undefined {
    const { space, health } = this.init.node
    if (space?.gauge.state === 'full') return 'full'
    return health?.isStalled === true ? 'stalled' : undefined
  }

  /** Whether this member follows a leader, but takes no entries or is still catching up. */
  get isBehind (): boolean { return this.#refusal() !== undefined }

  /** Whether this member is so far behind a working leader that the leader should serve its reads. */
  get #isFarBehind (): boolean {
    const { leader, leading, state } = this.init.member
    // A new member learns of its own admission last, after the snapshot and the log before it.
    return !leading && leader !== undefined && (state === 'joining' || this.init.openGroup()?.reads.isOverdue === true)
  }

  /** Returns the error for a read, if this member follows a leader but is too far behind it. */
  #refusal (): CutOffError | undefined {
    const { namespace, leading, leader } = this.init.member
    if (leading || leader === undefined) return undefined
    if (this.init.openGroup()?.hang !== undefined) return new CutOffError(`The state machine of ${namespace} hangs here: ask another`)
    const fault = this.diskFault
    if (fault !== undefined) return new CutOffError(`The disk of this member of ${namespace} is ${fault}, so it falls behind: ask another`)
    return this.#isFarBehind ? new CutOffError(`This member of ${namespace} is still catching up with its leader`) : undefined
  }

  #lateRead ({ timeoutMs, origin }: RequestOptions): UnavailableError {
    const { member } = this.init
    this.init.openGroup()?.reads.noteOverdue()
    const behind = this.diskFault === undefined
      ? 'this member is still catching up with its leader. Try again, or wait until it is ready'
      : `the disk of this member is ${this.diskFault}, so it falls behind. Mend the disk, or use another node`
    const why = this.init.openGroup()?.hang ?? (this.#isFarBehind ? behind : member.whyUnserved(origin))
    return new UnavailableError(`A read in ${member.namespace} was not confirmed within ${Math.round(timeoutMs)} ms: ${why}`)
  }

  /** `mayMove`: another member can serve the caller, so the wait ends when this one turns out to be behind. */
  #readIndex (lease: boolean, options: RequestOptions, mayMove: boolean): Promise<number> {
    const { member, route, node: { clock, random } } = this.init
    const startedAt = clock.now()
    const attempt = async (remainingMs: number): Promise<number> => {
      member.checkOpen()
      this.#checkMember(options.elsewhere, options.arrivedIn)
      route.check()
      const group = member.group ?? await member.whenGroup(remainingMs, options.signal)
      this.#checkMember(false, options.arrivedIn)
      const callAt = clock.now()
      const reads = this.init.openGroup()?.reads ?? group
      const confirmed = lease && this.init.options.leaseReads ? group.readIndex({ lease }) : reads.readIndex()
      const index = await route.whileHeard(confirmed, {
        ms: startedAt + options.timeoutMs - callAt,
        signal: options.signal,
        late: () => this.#lateRead(options),
        check: () => {
          this.init.openGroup()?.reads.noteOverdue()
          if (mayMove) this.checkFollowing()
        }
      })
      // Another group has taken over the state, or soon will, and may have changed it.
      if (group.closed) {
        if (isDeleted(group.status().configuration.policy)) throw new UnavailableError(`${member.namespace} is being deleted: try again`)
        throw new UnavailableError(`${member.namespace} is being taken over by another group of its name: try again in a moment`)
      }
      // A lease holds only if the clocks run alike, so it is no proof for later bounded reads.
      if (!lease) member.confirmUpToDate(group, callAt)
      return index
    }
    const { timeoutMs, signal } = options
    return retryRequest(attempt, { clock, random, signal, timeoutMs, what: `a read in ${member.namespace}`, write: false })
  }

  async changeMembers (changes: readonly ManualChange[], options: ChangeRequestOptions): Promise<number> {
    const { member, node: { clock, pools } } = this.init
    const startedAt = clock.now()
    // The member that has forwarded a request has done this already.
    if (pools?.contains(member.namespace) === true && options.force !== true && options.forwarded !== true) {
      const limits = { timeoutMs: options.timeoutMs * 0.8, signal: options.signal }
      const { configurationIndex = 0 } = member.group?.status() ?? {}
      for (const { peer } of changes.filter(({ op }) => op === 'remove')) {
        const hasLeft = await pools.beforeRemoval(member.namespace, peer, options.leaving === true, limits)
        if (hasLeft && changes.length === 1) return member.group?.status().configurationIndex ?? configurationIndex
      }
    }
    if (member.isGuest && options.leaving === true && options.origin === undefined) return await this.init.guest().withdraw(options)
    return await this.callLeader({
      what: 'a membership change',
      write: true,
      here: async () => await this.#open.membership.change(changes, {
        ...options, timeoutMs: Math.max(0, startedAt + options.timeoutMs - clock.now())
      }),
      action: { changeMembers: encodeChanges(changes, options) },
      read: (response, peer) => requireField(response.index, 'an index', peer, true).index
    }, options)
  }

  /** Takes in a node that asks, by its own signature, to become a member. */
  async admit (join: Join, options: RequestOptions): Promise<Joined> {
    const { member, node } = this.init
    const group = member.group ?? await member.whenGroup(options.timeoutMs, options.signal)
    const claim = await verifyJoin(join, { namespace: member.namespace, clusterId: group.clusterId })
    // The leader dials the new member at these addresses. That peer has signed the claim, so they are its own.
    await node.addresses.note(peerIdFromString(claim.peer), parseAddresses(claim.addresses))
    return await this.callLeader({
      what: 'a request to join',
      write: false,
      here: async () => {
        await this.#open.membership.takeIn(claim, timeLimit(node.clock, options.timeoutMs))
        return { clusterId: group.clusterId, leader: node.self.toString(), members: memberList(this.init, group) }
      },
      action: { join },
      // The leader's list is returned unchanged: this member may not know the new configuration yet.
      read: (response, peer) => requireField(response.joined, 'the outcome of joining', peer)
    }, options)
  }

  /** Returns whether the group is as safe as its members can make it, as its leader sees it now. */
  async readiness (options: RequestOptions): Promise<Readiness> {
    return await this.callLeader({
      what: 'a question',
      write: false,
      here: async () => await this.#open.membership.readiness(options.signal),
      action: { ready: { group: true } },
      read: (response, peer) => requireField(response.readiness, 'how the group stands', peer)
    }, options)
  }

  /** Has all members check their data and compare their states. */
  async verify (options: RequestOptions): Promise<Verification> {
    const { member, openGroup } = this.init
    return await this.callLeader({
      what: 'a check of all members',
      write: false,
      here: async () => {
        await this.#open.membership.commandSets?.require(NEEDED_SETS.marks, 'verify')
        const verifying = openGroup()?.scrubber.verify()
        if (verifying === undefined) throw new NotLeaderError(`This member does not lead ${member.namespace} any more`)
        return await verifying
      },
      action: { verify: {} },
      read: verificationOf
    }, options).catch((error: unknown) => {
      if (!(error instanceof InvalidArgumentError) || member.leader === undefined) throw error
      // The leader does not know this request.
      throw outdatedError('verify', member.namespace, [member.leader.toString()])
    })
  }

  async changePolicy (edit: PolicyEdit, expectedIndex: number | undefined, options: RequestOptions): Promise<number> {
    return await this.callLeader({
      what: 'a change of the policy',
      write: true,
      here: async group => await this.#changePolicyHere(group, edit, expectedIndex),
      action: { changePolicy: { ...edit, ...(expectedIndex === undefined ? {} : { expectedIndex }) } },
      read: (response, peer) => requireField(response.index, 'an index', peer, true).index
    }, options)
  }

  /** Resolves once the deletion of the namespace is committed. */
  async destroy (options: RequestOptions): Promise<void> {
    const { member } = this.init
    await this.callLeader({
      what: 'the deletion',
      write: true,
      here: async group => { await this.#destroyHere(group, options) },
      action: { destroy: {} },
      read: (response, peer) => { requireField(response.deleted, 'the outcome of the deletion', peer, true) }
    }, options).catch((error: unknown) => {
      // The commit closes the group, and that may end this call first.
      if (member.isDeleted) throw deletedError(member.namespace)
      if (!(error instanceof InvalidArgumentError) || member.leading || member.leader === undefined) throw error
      // The leader does not know this request.
      throw outdatedError('destroy', member.namespace, [member.leader.toString()])
    })
  }

  async #destroyHere (group: GroupHandle, options: RequestOptions): Promise<void> {
    const { member } = this.init
    await this.#open.membership.commandSets?.require(NEEDED_SETS.deletion, 'destroy')
    for (let tries = 1; ; tries++) {
      const { configuration, configurationIndex } = await member.configurationSettled()
      if (isDeleted(configuration.policy)) return
      const policy = deletedPolicy(configuration, member.namespace)
      await this.init.checkDestroy(options)
      try {
        await group.changeMembers([], { expectedIndex: configurationIndex, policy })
        return
      } catch (error) {
        if (!(error instanceof MembershipError) || tries === POLICY_TRIES) throw error
      }
    }
  }

  /** Hands leadership over to the peer `to`, or to a member that Raft chooses. */
  async transfer (to: string | undefined, options: RequestOptions): Promise<void> {
    await this.callLeader({
      what: 'a transfer of leadership',
      write: true,
      here: async group => {
        const target = to === undefined ? undefined : this.#memberOf(group, to)
        // This call fails for a learner, but a later one can succeed.
        if (target !== undefined && group.status().configuration.learners.includes(target)) this.#open.membership.awaitVote(target)
        await group.transfer(target)
        this.init.node.balancer?.chosen(group)
        return 0
      },
      action: { transfer: to === undefined ? {} : { peer: to } },
      read: (response, peer) => requireField(response.index, 'an index', peer, true).index
    }, options)
  }

  /** Without an expected index, the edit is made again if another change commits first. */
  async #changePolicyHere (group: GroupHandle, edit: PolicyEdit, expectedIndex: number | undefined): Promise<number> {
    if (edit.op === PolicyOp.CANCEL_MERGE) await this.init.checkGone(edit.clusterId ?? '')
    for (let tries = 1; ; tries++) {
      const status = expectedIndex === undefined ? await this.init.member.configurationSettled() : group.status()
      const { configuration, configurationIndex } = status
      const change = applyEdit(configuration, edit)
      if (change === undefined) return configurationIndex
      if (change.changes.length > 0) await this.#checkSafe(group, change.changes)
      try {
        return await group.changeMembers(change.changes, { expectedIndex: expectedIndex ?? configurationIndex, policy: change.policy })
      } catch (error) {
        if (!(error instanceof MembershipError) || expectedIndex !== undefined || tries === POLICY_TRIES) throw error
      }
    }
  }

  /** Refuses a change that could not commit. A peer that loses the right to be a member is removed even if that costs fault tolerance. */
  async #checkSafe (group: GroupHandle, changes: readonly MemberChange[]): Promise<void> {
    const liveMembers = await group.liveMembers()
    const { configuration } = group.status()
    const why = unsafeReason({
      before: configuration.voters, after: votersAfter(configuration, changes), answers: member => liveMembers.has(member), force: true
    })
    if (why !== undefined) {
      throw new MembershipError(`The change of the policy of ${this.init.member.namespace} would remove a member, and was refused: ${why}`)
    }
  }

  #memberOf (group: GroupHandle, peer: string): MemberId {
    const { configuration } = group.status()
    const found = allMembers(configuration).filter(member => peerOf(member) === peer)
    const member = found.find(each => isVoter(configuration, each)) ?? found[0]
    if (member === undefined) {
      throw new MembershipError(`Peer ${peer} is no member of ${this.init.member.namespace}: members() lists those that are`)
    }
    return member
  }

  #checkMember (elsewhere: boolean | undefined, arrivedIn: string | undefined): void {
    const { member } = this.init
    if (arrivedIn !== undefined && arrivedIn !== member.clusterId) {
      throw new NotMemberError(`This node has moved to another group of ${member.namespace} since the request arrived: ask again`)
    }
    if (elsewhere === true && member.isGuest) throw new NotMemberError(`This node is not a member of ${member.namespace} now: ask another`)
  }
}

function setsQuota (command: KvCommand): boolean {
  return command.type === 'session' ? setsQuota(decodeKvCommand(command.command)) : command.type === 'quota-set'
}

function notLeader (namespace: string, leader: PeerId | undefined): NotLeaderError {
  const who = leader === undefined ? ', and knows nobody who does' : `, ${leader.toString()} does`
  return new NotLeaderError(`This member does not lead ${namespace}${who}`, leader?.toString())
}

/** Returns the error for a call that the leader has begun, and that has not ended within its timeout. */
function notSeenToCommit (what: string, member: MemberView, { timeoutMs, origin }: RequestOptions): UnknownOutcomeError {
  return new UnknownOutcomeError(`${what} was not seen to commit within ${Math.round(timeoutMs)} ms: ` +
    `it may have happened or may still happen; ${member.whyUnserved(origin)}`)
}
