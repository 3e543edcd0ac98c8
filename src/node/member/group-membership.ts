import { changeByHand, Joiner, signJoin, Steward, Strangers } from '../../formation/index.js'
import { incarnationOf, peerIdOf } from '../../wire/index.js'
import { pause } from '../../base/async/signals.js'
import { COMMAND_SET, commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { CommandSets } from './command-sets.js'
import { Departures } from './departures.js'
import { memberPeers } from './namespace-peers.js'
import { membershipRecords } from '../access/membership-records.js'
import { allowListOf, policyOf } from '../access/policy-edits.js'
import { ProvisionalTimer } from '../merge/provisional-timer.js'
import { allMembers, isMember, peerPart } from '../protocol/group-view.js'
import { requireField } from '../protocol/requests.js'
import type { Visited } from '../../base/async/rounds.js'
import type { Log } from '../protocol/log.js'
import type { GroupHealth } from './group-health.js'
import type { ChangeRequestOptions } from './member-changes.js'
import type { MemberState } from './member-state.js'
import type { NamespacePeers } from './namespace-peers.js'
import type { Access } from '../access/access.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { EditPolicy } from '../leader/leader-edits.js'
import type { NodeContext } from '../peers/node-context.js'
import type { GroupHandle } from '../../engine/index.js'
import type { JoinClaim, ManualChange, Readiness, SignedJoin } from '../../formation/index.js'
import type { Join } from '../../wire/index.js'

const RETRY_REMOVED_MS = 1_000
const REMOVED_TRIES = 3

export interface GroupMembershipInit {
  readonly group: GroupHandle
  readonly member: MemberState
  readonly node: Pick<NodeContext, 'clock' | 'components' | 'inquiries' | 'memberChecks' | 'policyTurns' | 'random'>
  readonly options: Pick<ResolvedJoinOptions, 'admission' | 'bootstrap' | 'maxVoters' | 'removeMs' | 'replaceMs' | 'role'>
  readonly peers: NamespacePeers
  readonly access: Access
  readonly health: GroupHealth
  readonly editPolicy: EditPolicy
  readonly onProgress: (phase: string, detail: string) => void
  /** Reports a decision that only a person can make. Undefined: nothing is left to decide. */
  readonly onStranded: (why: string | undefined) => void
  /** This node is not a member any more, or leaves the group for another one. */
  readonly onEnded: () => void
  readonly log: Log
}

/** Keeps this node a member of one open group. On the leader, also takes care of the other members. */
export class GroupMembership implements Visited {
  /** Exists only while there is something to do. */
  #madeJoiner: Joiner | undefined
  /** Created when they are needed first. Most members never lead, and meet no strangers. */
  #madeSteward: Steward | undefined
  #madeStrangers: Strangers | undefined
  /** Undefined if the group had the newest command set when it was opened. */
  readonly commandSets: CommandSets | undefined
  readonly #provisionalTimer: ProvisionalTimer
  readonly #departures = new Departures()
  #isEnforcing = false
  #isStarted = false
  #wasSettled = false

  constructor (private readonly init: GroupMembershipInit) {
    const { group, member, node: { clock, policyTurns, random }, options: { bootstrap }, access, peers, editPolicy, log } = init
    this.#provisionalTimer = new ProvisionalTimer({
      clock, editPolicy,
      phaseMs: bootstrap.timeout,
      takeTurn: () => policyTurns.take(),
      isProvisional: () => access.policy?.provisional === true,
      hasRival: () => peers.otherGroups.list.length > 0
    })
    if (commandSetOf(group.status().committedConfiguration) < COMMAND_SET) {
      this.commandSets = new CommandSets({
        group, member, clock, random, log,
        tell: async (leader, knownCommands) => await peers.request(leader, { knownCommands }),
        takeTurn: () => policyTurns.take()
      })
    }
    group.addEventListener('liveness', () => { this.#madeSteward?.changed() })
    group.addEventListener('stranger', ({ detail }) => { this.#strangers.met(detail) })
    this.onConfiguration()
  }

  /** Keeps this node a member: from now on, it asks to become one whenever it is none. */
  start (): void {
    this.#isStarted = true
    this.#madeJoiner?.start()
    this.init.node.memberChecks.add(this)
  }

  /** Checks whether this node was removed without noticing it. */
  visit (): void { if (!this.init.member.leading) this.#joiner.verify() }

  /** Ends the membership, because this node leaves the group for another one. */
  leave (): void { this.#joiner.leave() }

  async close (): Promise<void> {
    this.init.node.memberChecks.delete(this)
    this.#isStarted = false
    await this.#madeJoiner?.stop()
    this.#provisionalTimer.stop()
    this.commandSets?.close()
    // Both are made here if there are none yet, so that later events find closed ones.
    this.#strangers.close()
    await this.#steward.close()
  }

  onConfiguration (): void {
    const { group, member, access, peers } = this.init
    const { configuration, configurationIndex, configurationPending } = group.status()
    access.update(configuration)
    peers.setMembers(group)
    this.commandSets?.changed()
    this.#joiner.changed()
    // The event may be of an earlier configuration than the status.
    const gone = this.#departures.note(allMembers(configuration), configurationPending)
    if (member.leading) for (const member of gone) this.#tellRemoved(peerPart(member), configurationIndex)
  }

  onLeader (leading: boolean): void {
    const { group, health, peers, onStranded } = this.init
    const { configuration, leader } = group.status()
    // Before the steward starts, because it measures the number at once.
    health.follow(leading || leader === undefined ? undefined : peerPart(leader), leading)
    if (leading) void this.#enforceAllowList()
    this.#provisionalTimer.lead(group, leading)
    this.commandSets?.changed()
    if (leading) this.#steward.setLeading(true)
    else this.#madeSteward?.setLeading(false)
    this.#joiner.changed()
    if (leader !== undefined) onStranded(undefined)
    peers.setSettled(leader !== undefined && isMember(configuration, group.self))
  }

  /** A person wants this node to be a member again. This ends a removal by an operator. */
  insist (): void { this.#joiner.insist() }

  /** A peer says that this node was removed. Only members are believed to know, and the joiner asks others before it acts. */
  suspect (from: string): void { if (memberPeers(this.init.group).includes(from)) this.#joiner.suspect() }

  /** Changes the members because a person wants it. This member must lead. */
  async change (changes: readonly ManualChange[], options: ChangeRequestOptions): Promise<number> {
    const { group, member: { namespace }, access, node: { clock } } = this.init
    const { force = false, leaving = false, expectedIndex, timeoutMs } = options
    for (const { op, peer } of changes) if (op === 'add-voter' || op === 'add-learner') access.checkAdd(peer)
    const ports = {
      clock, namespace, group,
      steward: this.#steward,
      requireAppointments: async () => { await this.commandSets?.require(NEEDED_SETS.appointedVoters, 'An even number of voters') },
      pause: async (ms: number) => { await pause(clock, ms) }
    }
    // Gives up a little before the caller does, so that the caller learns the reason.
    return await changeByHand(ports, changes, { force, leaving, expectedIndex, timeoutMs: timeoutMs * 0.8 })
  }

  /** Resolves once the node that makes this claim is a member. This member must lead. */
  async takeIn (claim: JoinClaim, signal: AbortSignal): Promise<void> { await this.#steward.join(claim, { signal }) }

  /** Returns how safe the group is. This member must lead. */
  async readiness (): Promise<Readiness> { return await this.#steward.readiness() }

  get #joiner (): Joiner {
    if (this.#madeJoiner === undefined) {
      this.#madeJoiner = this.#makeJoiner()
      if (this.#isStarted) this.#madeJoiner.start()
    }
    return this.#madeJoiner
  }

  get #steward (): Steward { return this.#madeSteward ??= this.#makeSteward() }
  get #strangers (): Strangers { return this.#madeStrangers ??= this.#makeStrangers() }

  #makeStrangers (): Strangers {
    const { group, access, peers, node: { clock }, onProgress } = this.init
    return new Strangers({
      clock,
      group,
      clusterId: group.clusterId,
      others: () => peers.candidates.candidates().filter(peer => access.mayVouch(peer)),
      members: async (peer, { signal }) => await peers.membersOf(peer, signal),
      onProgress: detail => { onProgress('membership', detail) }
    })
  }

  #makeSteward (): Steward {
    const { group, access, health, node: { clock, random }, options: { maxVoters, replaceMs, removeMs }, onProgress } = this.init
    return new Steward({
      clock,
      random,
      group,
      records: membershipRecords,
      admit: async (claim, { signal }) => { await access.checkJoin(claim, signal) },
      onFaultTolerance: faultTolerance => { health.measured(faultTolerance, activePeers(group)) },
      onProgress: detail => { onProgress('membership', detail) }
    }, { maxVoters, replaceMs, removeMs })
  }

  #makeJoiner (): Joiner {
    const { group, member, access, peers, node: { clock, inquiries, random }, options: { role } } = this.init
    const { onProgress, onStranded, onEnded } = this.init
    return new Joiner({
      clock,
      random,
      group,
      clusterId: group.clusterId,
      inquiries,
      role,
      wasMember: this.#wasSettled,
      peers: () => [...new Set([...memberPeers(group), ...peers.candidates.candidates()])],
      sign: async (configurationIndex, byHand) => await this.#sign(configurationIndex, byHand),
      request: async (peer, join, { signal }) => {
        const response = await peers.request(peer, { join: join as Join }, signal)
        const joined = requireField(response.joined, 'the outcome of joining', peerIdOf(peer))
        this.#strangers.introduced(peer, joined.members)
        return joined
      },
      isTrusted: peer => access.mayVouch(peer),
      onRemoved: onEnded,
      onSettled: () => {
        this.#madeJoiner = undefined
        this.#wasSettled = true
      },
      onBarred: barred => { member.setBarred(barred) },
      onStranded,
      members: async (peer, { signal }) => await peers.membersOf(peer, signal),
      onProgress: detail => { onProgress('joining', detail) }
    })
  }

  /** Signs this node's own request to join. */
  async #sign (configurationIndex: number, byHand: boolean): Promise<SignedJoin> {
    const { group, member: { namespace }, node: { components }, options: { role } } = this.init
    return await signJoin(components.privateKey, {
      namespace,
      clusterId: group.clusterId,
      incarnation: incarnationOf(group.self),
      voter: role === 'voter',
      addresses: components.addressManager.getAddresses().map(String),
      configurationIndex,
      byHand
    })
  }

  /**
   * Gives the group its allow-list: the founders, or the members of the moment. The first leader that was started with `admission:
   * 'allow-list'` does this. The list cannot be in the first log entry, because all founders must write the same one, and each may have
   * been started with other options.
   */
  async #enforceAllowList (): Promise<void> {
    const { group, options: { admission }, editPolicy } = this.init
    if (admission !== 'allow-list' || this.#isEnforcing) return
    this.#isEnforcing = true
    await editPolicy(group, configuration => policyOf(configuration).admission === 'allow-list' ? undefined : allowListOf(configuration))
    this.#isEnforcing = false
  }

  /**
   * Tells a former member that it was removed. The group sends it nothing any more, and a learner may never notice that. It is enough if
   * one request arrives, because the peer also asks by itself now and then.
   */
  #tellRemoved (peer: string, configurationIndex: number, tries = REMOVED_TRIES): void {
    const { peers, member, node: { clock }, log } = this.init
    peers.request(peer, { removed: { configurationIndex } }).catch((error: Error) => {
      log('%s could not be told that it was removed: %s', peer, error.message)
      // Its connection may have been closing at that moment.
      if (tries > 1) clock.setTimer(RETRY_REMOVED_MS, () => { if (member.leading) this.#tellRemoved(peer, configurationIndex, tries - 1) })
    })
  }
}

/** Returns the peers of the members that answer this leader, without its own. */
function activePeers (group: GroupHandle): string[] {
  const { id, progress } = group.status()
  const others = progress.filter(({ member, recentlyActive }) => member !== id && recentlyActive)
  return others.map(({ member }) => peerPart(member))
}
