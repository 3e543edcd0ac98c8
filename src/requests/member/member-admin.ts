import { peerIdFromString } from '@libp2p/peer-id'
import { MembershipError, NotLeaderError } from '../../errors.js'
import { applyEdit, deletedPolicy } from '../../access/policy-edits.js'
import { isDeleted } from '../../access/policy.js'
import { timeLimit } from '../../base/async/signals.js'
import { unsafeReason, verifyJoin, votersAfter } from '../../formation/index.js'
import { parseAddresses } from '../../mesh/peers/addresses.js'
import { deletedError } from '../protocol/deletion.js'
import { allMembers, isVoter, memberList } from '../protocol/group-view.js'
import { encodeChanges } from '../protocol/member-changes.js'
import { requireField } from '../protocol/requests.js'
import { verificationOf } from '../protocol/verification.js'
import { peerOf, PolicyOp } from '../../wire/index.js'
import { callLeader } from './leader-calls.js'
import type { LeaderCallsInit } from './leader-calls.js'
import type { RecentWrites } from './recent-writes.js'
import type { Scrubber } from '../../member/damage/scrubber.js'
import type { Membership } from '../../member/membership/membership.js'
import type { GuestClient, NodeContext } from '../../member/context/node-context.js'
import type { Merger } from '../../recovery/merge/merger.js'
import type { Access } from '../../access/access.js'
import type { PolicyEdit } from '../../access/policy-edits.js'
import type { Verification } from '../../api/api.js'
import type { GroupHandle } from '../../engine/index.js'
import type { ManualChange, Readiness } from '../../formation/index.js'
import type { MemberSource } from '../protocol/group-view.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { ChangeRequestOptions } from '../protocol/member-changes.js'
import type { MemberChange, MemberId } from '../../raft/types.js'
import type { Join, Joined } from '../../wire/index.js'

/** The parts of `OpenGroup` that administer it. */
interface GroupParts { readonly scrubber: Scrubber, readonly membership: Membership, readonly writes: RecentWrites }

export interface MemberAdminInit extends MemberSource, LeaderCallsInit {
  readonly member: LeaderCallsInit['member']
  readonly node: LeaderCallsInit['node'] & Pick<NodeContext, 'addresses' | 'balancer' | 'pools'>
  readonly access: Pick<Access, 'checkRoleHolds' | 'isProvisional'>
  /** See {@link Merger.checkGone}. */
  readonly checkGone: Merger['checkGone']
  /** Returns a client of the members, for use while this node is not one. */
  readonly guest: () => GuestClient
  readonly openGroup: () => GroupParts | undefined
  /** Rejects if the group must not be destroyed. */
  readonly checkDestroy: (options: RequestOptions) => Promise<void>
}

/** How often an edit of the policy is tried, if another change commits first each time. */
const POLICY_TRIES = 10

/** Carries out the calls that change or check the group itself: its members, its leader and its policy. */
export class MemberAdmin {
  constructor (private readonly init: MemberAdminInit) {}

  /** Use it only while this member leads. */
  get #open (): GroupParts { return this.init.openGroup() as GroupParts }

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
    return await callLeader(this.init, {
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
    return await callLeader(this.init, {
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
    return await callLeader(this.init, {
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
    return await callLeader(this.init, {
      what: 'a check of all members',
      write: false,
      here: async () => {
        const verifying = openGroup()?.scrubber.verify()
        if (verifying === undefined) throw new NotLeaderError(`This member does not lead ${member.namespace} any more`)
        return await verifying
      },
      action: { verify: {} },
      read: verificationOf
    }, options)
  }

  async changePolicy (edit: PolicyEdit, expectedIndex: number | undefined, options: RequestOptions): Promise<number> {
    return await callLeader(this.init, {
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
    await callLeader(this.init, {
      what: 'the deletion',
      write: true,
      here: async group => { await this.#destroyHere(group, options) },
      action: { destroy: {} },
      read: (response, peer) => { requireField(response.deleted, 'the outcome of the deletion', peer, true) }
    }, options).catch((error: unknown) => {
      // The commit closes the group, and that may end this call first.
      if (member.isDeleted) throw deletedError(member.namespace)
      throw error
    })
  }

  async #destroyHere (group: GroupHandle, options: RequestOptions): Promise<void> {
    const { member } = this.init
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
    await callLeader(this.init, {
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
      this.init.access.checkRoleHolds(configuration, edit)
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
      throw new MembershipError(`Peer ${peer} is no member of ${this.init.member.namespace}: ` +
        'members(), "raftmesh members" or GET /v1/members lists those that are')
    }
    return member
  }
}
