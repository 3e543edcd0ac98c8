import { withCatchUp } from '../../base/catch-up-progress.js'
import {
  changeByHand, isDeletionProven, Joiner, Seniority, signJoin, Steward, takeStopNotice, UnknownSenders
} from '../../formation/index.js'
import { MembershipError, NotAuthorizedError, UnknownNamespaceError } from '../../errors.js'
import { nextLeader } from '../../engine/index.js'
import { pause } from '../../base/async/signals.js'
import { COMMAND_SET, commandSetOf } from '../../base/command-set.js'
import { logInfo } from '../../base/log.js'
import { CommandSets } from './command-sets.js'
import { Departures } from './departures.js'
import { callFormerMembers } from './former-members.js'
import { GroupHealth, safetyFromWire, safetyOnWire } from './group-health.js'
import { memberPeers } from './namespace-peers.js'
import { membershipRecords } from '../../access/membership-records.js'
import { allowListOf, foundedPolicy, policyOf } from '../../access/policy-edits.js'
import { isDeleted } from '../../access/policy.js'
import { ProvisionalTimer } from '../../recovery/merge/provisional-timer.js'
import { addressesForJoin, machineOf } from '../../mesh/peers/own-join.js'
import { allMembers, isMember, peerPart } from '../../requests/protocol/group-view.js'
import { requireField } from '../../requests/protocol/requests.js'
import { incarnationOf, peerIdOf } from '../../wire/index.js'
import type { Access } from '../../access/access.js'
import type { NamespaceFormation, NamespaceFormationInit } from './namespace-formation.js'
import type { ChangeRequestOptions } from '../../requests/protocol/member-changes.js'
import type { EditPolicy } from '../leader/leader-edits.js'
import type { GroupSafety } from '../../base/group-safety.js'
import type { GroupUptime } from '../../recovery/merge/group-uptime.js'
import type { Stops } from '../../base/async/stops.js'
import type { GroupHandle } from '../../engine/index.js'
import type { JoinClaim, ManualChange, Readiness, SignedJoin } from '../../formation/index.js'
import type { MemberId } from '../../raft/types.js'
import type { Join } from '../../wire/index.js'

const RETRY_REMOVED_MS = 1_000
const REMOVED_TRIES = 3

/** The parts of the namespace, which outlive a membership. */
export interface MembershipHost extends Omit<NamespaceFormationInit, 'emit'> {
  readonly access: Access
  readonly formation: NamespaceFormation
  readonly editPolicy: EditPolicy
  /** Whether a call of `leave` is in progress. */
  readonly isLeaving: boolean
  /** See `JoinerPorts.wish`. */
  isWanted: boolean
  /** See `MemberState.setBarred`. */
  onBarred: (barred: boolean) => void
  /** Called when this node is a member no more. `winner`: cluster id of the group that has taken over the state. */
  onEnded: (winner: Uint8Array | undefined) => void
  /** Called when the deletion of the group is committed, or other members have proven that. */
  onDeleted: () => void
}

/**
 * Makes this node a member of an open group, and keeps it one. On the leader, it also takes care of the other members. `OpenGroup`
 * owns it, and stops its parts through the `stops` that it passes in.
 */
export class Membership {
  readonly health: GroupHealth
  /** Undefined if the group had the newest command set when it was opened. */
  readonly commandSets: CommandSets | undefined
  readonly #departures = new Departures()
  readonly #seniority: Seniority
  readonly #openedAt: number
  /** Exists only while there is something to do. */
  #madeJoiner: Joiner | undefined
  /** Made when they are first needed. Most members never lead, and get no message from an unknown sender. */
  #madeSteward: Steward | undefined
  #madeUnknownSenders: UnknownSenders | undefined
  #provisionalTimer: ProvisionalTimer | undefined
  /** Peers that have reported that the group was deleted. */
  #deletionWitnesses: Set<string> | undefined
  #joinRequest: Promise<unknown> | undefined
  #stranded: string | undefined
  #joinRefusal: string | undefined
  #winner: Uint8Array | undefined
  #isKept = false
  #isEnforcing = false
  #wasSettled = false
  #hasAskedToJoin = false

  constructor (
    private readonly host: MembershipHost, private readonly group: GroupHandle, readonly uptime: GroupUptime, private readonly stops: Stops
  ) {
    const { member, node: { clock, commandSet, policyPacer, random }, peers, formation, log } = host
    this.#openedAt = clock.now()
    this.#seniority = new Seniority(group.self, formation.foundedAt)
    this.health = stops.of(new GroupHealth({
      clock,
      random,
      tell: async (peer, safety) => { await this.#exchangeHealth(peer, safety) },
      mustAsk: () => uptime.lacksPast,
      ask: async leader => await this.#exchangeHealth(leader, undefined)
    }))
    if (commandSetOf(group.status().committedConfiguration) >= COMMAND_SET) return
    this.commandSets = stops.of(new CommandSets({
      group, member, clock, random, log, commandSet,
      takeTurn: () => policyPacer.reserve(),
      tell: async (leader, knownCommands) => await peers.request(leader, { knownCommands })
    }))
  }

  /** A decision that only a person can make. Undefined: there is none. */
  get stranded (): string | undefined { return this.stops.hasEnded ? undefined : this.#stranded }

  /** Why peers do not admit this node, and what to do. Undefined unless it is joining, and they give a reason. */
  get joinRefusal (): string | undefined { return this.host.member.state === 'joining' ? this.#joinRefusal : undefined }

  /** Whether a leader has confirmed a request to join, which also says whether this node wants a vote. */
  get hasAskedToJoin (): boolean { return this.#hasAskedToJoin }

  /** Whether this node asks to become a member whenever it is none. */
  get isKept (): boolean { return this.#isKept }

  /** Resolves when this node's request to join has ended, with any outcome. Undefined if none is in progress. */
  get joinRequest (): Promise<unknown> | undefined { return this.#joinRequest && Promise.allSettled([this.#joinRequest]) }

  /** Begins to follow the group. */
  start (): void {
    const { group, host: { access, node, peers, log } } = this
    group.addEventListener('liveness', () => { this.#madeSteward?.changed() })
    group.addEventListener('unknown-sender', ({ detail }) => { this.#unknownSenders.met(peerPart(detail)) })
    this.onConfiguration()
    const { origin } = access.policy ?? {}
    if (origin?.founder === peerPart(group.self)) {
      this.uptime.noteRecovery(origin.at)
      this.stops.add(callFormerMembers(node, peers, log))
    }
    this.noteHosts(peers.candidates.candidates().filter(peer => peers.candidates.isNamed(peer)))
  }

  /** Keeps this node a member from now on. Calls the host's `onEnded` when the membership ends. */
  keep (): void {
    const { memberChecks } = this.host.node
    this.#isKept = true
    this.#startJoiner()
    memberChecks.add(this)
    this.stops.add(() => { memberChecks.delete(this) })
  }

  /** Ends this membership, because the group `winner` has taken over the state. This node joins that group next. */
  leaveFor (winner: Uint8Array): void {
    this.#winner = winner
    this.#joiner.leave()
    this.#isKept = false
  }

  /** Checks whether this node was removed without noticing it. The node calls this now and then. */
  visit (): void { if (!this.host.member.leading) this.#joiner.verify() }

  /** See {@link Joiner.noteHosts}. */
  noteHosts (hosts: readonly string[]): void { this.#madeJoiner?.noteHosts(hosts) }

  onConfiguration (): void {
    const { group, host: { access, member, node: { clock }, peers } } = this
    const { configuration, configurationIndex, configurationPending } = group.status()
    access.update(configuration)
    this.#seniority.note(clock.now(), configuration)
    peers.setMembers(group)
    // A node that joins hears the leader before it is in the configuration.
    this.#noteSettled()
    this.commandSets?.changed()
    this.#joiner.changed()
    // The event may be of an earlier configuration than the status.
    const gone = this.#departures.note(allMembers(configuration), configurationPending)
    if (!member.leading) return
    for (const peer of gone.map(peerPart)) {
      // A follower may learn of a removal long afterwards, so only the leader notes its time.
      this.uptime.noteRemoval(peer)
      this.#tellRemoved(peer, configurationIndex)
    }
  }

  onLeader (): void {
    const { member: { leading }, formation } = this.host
    const { leader } = this.group.status()
    this.uptime.follow(leader !== undefined)
    // Before the steward starts, because it measures the number at once.
    this.health.follow(leading || leader === undefined ? undefined : peerPart(leader), leading)
    if (this.stops.hasEnded) return
    if (leading) void this.#enforceAllowList()
    if (leading && this.host.access.isProvisional) this.#provisionalTimer ??= this.stops.of(this.#makeProvisionalTimer())
    this.#provisionalTimer?.lead(this.group, leading)
    this.commandSets?.changed()
    if (leading) this.#steward.setLeading(true)
    else this.#madeSteward?.setLeading(false)
    this.#joiner.changed()
    if (leader !== undefined) this.#strand(undefined)
    this.#noteSettled()
    formation.onLeader()
  }

  /** The response has the peer's record of the uptime. So each new leader collects those of all members. */
  async #exchangeHealth (peer: string, safety: GroupSafety | undefined): Promise<GroupSafety | undefined> {
    const askedAt = this.host.node.clock.now()
    const { groupHealth } = await this.host.peers.request(peer, { groupHealth: safetyOnWire(safety) })
    this.uptime.addResponse(groupHealth?.uptime, askedAt)
    return safetyFromWire(groupHealth)
  }

  #noteSettled (): void {
    const { configuration, leader, id } = this.group.status()
    this.host.peers.setSettled(leader !== undefined && isMember(configuration, id))
  }

  /** Call it when the host's `isWanted` was set. */
  onWanted (): void { this.#joiner.changed() }

  /** The peer `from` says that this node was removed. Only members are believed to know, and the joiner asks others before it acts. */
  suspect (from: string): void { if (memberPeers(this.group).includes(from)) this.#joiner.suspect() }

  /** The peer `from` says that the group was deleted. */
  heardOfDeletion (from: string): void {
    const { group, host, host: { access } } = this
    const isTrusted = (peer: string): boolean => access.mayVouch(peer)
    // Strangers are not remembered, because anybody can generate any number of peer ids.
    if (!access.isMember(from) && !isTrusted(from)) return
    const witnesses = (this.#deletionWitnesses ??= new Set()).add(from)
    const { configuration } = group.status()
    const isInLog = isDeleted(configuration.policy)
    if (isDeletionProven({ self: group.self, configuration, isInLog, witnesses, isTrusted })) host.onDeleted()
  }

  /** Tells the other members that the deletion is committed. A member that misses this finds no leader, and then asks. */
  announceDeletion (): void {
    const { peers, log } = this.host
    for (const peer of peers.members()) {
      peers.request(peer, { deleted: {} }).catch((error: Error) => { log('%s has not confirmed the deletion: %s', peer, error.message) })
    }
  }

  /** Changes the members because a person wants it. This member must lead. */
  async change (changes: readonly ManualChange[], options: ChangeRequestOptions): Promise<number> {
    const { group, host: { access, member: { namespace }, node: { clock } } } = this
    const { force = false, leaving = false, expectedIndex, timeoutMs } = options
    for (const { op, peer } of changes) if (op === 'add-voter' || op === 'add-learner') access.checkAdd(peer)
    const ports = {
      clock, namespace, group,
      steward: this.#steward,
      pause: async (ms: number) => { await pause(clock, ms) }
    }
    // Gives up a little before the caller does, so that the caller learns the reason.
    return await changeByHand(ports, changes, { force, leaving, expectedIndex, timeoutMs: timeoutMs * 0.8 })
  }

  /** Resolves once the node that makes this claim is a member. This member must lead. */
  async takeIn (claim: JoinClaim, signal: AbortSignal): Promise<void> { await this.#steward.join(claim, { signal }) }

  /** Resolves once the group can go on without a member that stops, or nothing helps. This member must lead. */
  async takeStopNotice (stopping: MemberId, timeoutMs: number): Promise<void> {
    const { group, host: { node, peers } } = this
    if (!isMember(group.status().configuration, stopping)) throw new NotAuthorizedError(`${stopping} is no member of ${group.namespace}`)
    if (stopping !== group.self) node.stopWindow.otherStops()
    const { clock, components: { connectionManager } } = node
    const isConnected = (member: MemberId): boolean => connectionManager.getConnections(peerIdOf(peerPart(member))).length > 0
    const hasClosed = async (member: MemberId): Promise<boolean> => {
      return await peers.request(peerPart(member), { members: {} }).then(() => false, error => error instanceof UnknownNamespaceError)
    }
    await takeStopNotice({ clock, group, steward: this.#steward, isConnected, hasClosed }, stopping, timeoutMs)
  }

  /** See {@link Steward.awaitVote}. This member must lead. */
  awaitVote (member: MemberId): void { this.#steward.awaitVote(member) }

  /** Returns whether a member has announced its stop. Only the leader knows that. */
  isStopping (member: MemberId): boolean { return this.#madeSteward?.isStopping(member) === true }

  /** Returns the voter that should lead after this member, unless all others stop too. This member must lead. */
  nextLeader (): MemberId | undefined {
    const { status, health } = this.#steward.view()
    const progress = status.progress.filter(({ member }) => health.isActive(member) && !health.isSilent(member))
    return nextLeader(this.group.clusterId, { ...status, progress }, this.host.node.health?.facts)
  }

  /** Returns how safe the group is. This member must lead. */
  async readiness (signal?: AbortSignal): Promise<Readiness> {
    const { group } = this
    const { awaitsLearner, ...readiness } = await this.#steward.readiness(signal)
    if (awaitsLearner !== true) return readiness
    const { configuration: { learners }, progress } = group.status()
    const behind = progress.find(({ member, state }) => state === 'snapshot' && learners.includes(member))
    return { ...readiness, why: withCatchUp(readiness.why, behind && group.snapshotProgressOf(behind.member)) }
  }

  get #joiner (): Joiner {
    if (this.#madeJoiner === undefined) {
      this.#madeJoiner = this.stops.of(this.#makeJoiner())
      this.#startJoiner()
    }
    return this.#madeJoiner
  }

  #startJoiner (): void { if (this.#isKept && !this.stops.hasEnded) this.#madeJoiner?.start() }

  get #steward (): Steward { return this.#madeSteward ??= this.stops.of(this.#makeSteward()) }
  get #unknownSenders (): UnknownSenders { return this.#madeUnknownSenders ??= this.stops.of(this.#makeUnknownSenders()) }

  #makeProvisionalTimer (): ProvisionalTimer {
    const { access, editPolicy, node: { clock, policyPacer }, options, peers } = this.host
    return new ProvisionalTimer({
      clock, editPolicy,
      openedAt: this.#openedAt,
      phaseMs: options.bootstrap.timeout,
      takeTurn: () => policyPacer.reserve(),
      isProvisional: () => access.isProvisional,
      hasRival: () => peers.otherGroups.list.length > 0 || access.waitsFor !== undefined,
      lacksSearch: () => peers.lacksSearch
    })
  }

  #makeUnknownSenders (): UnknownSenders {
    const { group, host: { access, formation, node: { clock }, peers } } = this
    return new UnknownSenders({
      clock,
      group,
      clusterId: group.clusterId,
      others: () => peers.candidates.candidates().filter(peer => access.mayVouch(peer)),
      members: async (peer, { signal }) => await peers.membersOf(peer, signal),
      onProgress: detail => { formation.report('membership', detail) }
    })
  }

  #makeSteward (): Steward {
    const { group, health, host: { access, formation, node, node: { clock, random }, options } } = this
    const { maxVoters, minVoters, replaceMs, removeMs, keepsVotes, isBookkeeping } = options
    // The votes in a pool's namespaces follow their placements. Those in its directory do not.
    const isDirectory = isBookkeeping !== undefined
    const inPool = { needsRoom: keepsVotes, relieves: isDirectory, isPlaced: keepsVotes === true && !isDirectory }
    const onNodeFacts = (): void => { this.#madeSteward?.changed() }
    node.health?.watch(onNodeFacts)
    this.stops.add(() => node.health?.unwatch(onNodeFacts))
    return new Steward({
      clock,
      random,
      group,
      records: membershipRecords,
      admit: async (claim, { signal }) => { await access.checkJoin(claim, signal) },
      nodes: () => node.health?.facts,
      isLinked: member => node.engine?.network.isUp(peerPart(member)) === true,
      newVoters: () => keepsVotes === true ? undefined : this.#seniority.newVoters(clock.now()),
      onFaultTolerance: safety => { health.measured(safety, activePeers(group)) },
      onProgress: detail => { formation.report('membership', detail) }
    }, { maxVoters, minVoters, replaceMs, removeMs, ...inPool, isBuiltIn: options.machine === undefined })
  }

  #makeJoiner (): Joiner {
    const { group, host, host: { access, formation, node: { clock, inquiries, joinings, random }, options: { role }, peers } } = this
    const joiner: Joiner = new Joiner({
      clock,
      random,
      group,
      namespace: group.namespace,
      clusterId: group.clusterId,
      inquiries,
      joinings,
      openings: host.node.openings,
      role,
      wasMember: this.#wasSettled,
      wish: host,
      peers: () => [...new Set([...memberPeers(group), ...peers.candidates.candidates()])],
      sign: async (configurationIndex, byHand) => await this.#sign(configurationIndex, byHand),
      request: async (peer, join, { signal }) => {
        if (host.isLeaving) throw new MembershipError('this node is leaving the group')
        const response = await (this.#joinRequest = peers.request(peer, { join: join as Join }, signal))
          .finally(() => { this.#joinRequest = undefined })
        const joined = requireField(response.joined, 'the outcome of joining', peerIdOf(peer))
        this.#hasAskedToJoin = true
        this.#unknownSenders.introduced(peer, joined.members)
        return joined
      },
      isTrusted: peer => access.mayVouch(peer),
      unknownSenders: () => this.#unknownSenders,
      onRemoved: () => { host.onEnded(this.#winner) },
      onSettled: () => {
        this.stops.drop(joiner)
        this.#madeJoiner = undefined
        this.#wasSettled = true
      },
      onBarred: barred => { host.onBarred(barred) },
      onStranded: why => { this.#strand(why) },
      onRefusal: refusal => { this.#noteRefusal(refusal) },
      onMissingVoters: voters => { formation.noteMissingVoters(voters) },
      members: async (peer, { signal }) => await peers.membersOf(peer, signal),
      onProgress: detail => { formation.report('joining', detail) }
    })
    return joiner
  }

  /** Signs this node's own request to join. */
  async #sign (configurationIndex: number, byHand: boolean): Promise<SignedJoin> {
    const { group, host: { member: { namespace }, node: { components, commandSet }, options } } = this
    return await signJoin(components.privateKey, {
      namespace,
      clusterId: group.clusterId,
      incarnation: incarnationOf(group.self),
      voter: options.role === 'voter',
      addresses: addressesForJoin(components.addressManager),
      configurationIndex,
      byHand,
      commandSet,
      ...machineOf(options)
    })
  }

  /**
   * Gives the group its allow-list: the founders, or the members of the moment. The first leader that was started with `admission:
   * 'allow-list'` does this. The list cannot be in the first log entry, because all founders must write the same one, and each may have
   * been started with other options.
   */
  async #enforceAllowList (): Promise<void> {
    if (this.host.options.admission !== 'allow-list' || this.#isEnforcing) return
    this.#isEnforcing = true
    await this.host.editPolicy(this.group, configuration => {
      return policyOf(configuration).admission === 'allow-list' ? undefined : allowListOf(configuration)
    })
    this.#isEnforcing = false
  }

  /** Commits the founding time of a new group. It cannot be in the first log entry, because the clocks of the founders differ. */
  async recordFounding (): Promise<void> {
    const { group, host: { access, editPolicy, options, node: { clock } } } = this
    if (access.policy?.founded !== undefined || options.poolRights !== undefined) return
    const now = Math.round(clock.wall())
    await editPolicy(group, configuration => foundedPolicy(configuration, now))
  }

  /**
   * Tells a former member that it was removed. The group sends it nothing any more, and a learner may never notice that. It is enough if
   * one request arrives, because the peer also asks by itself now and then.
   */
  #tellRemoved (peer: string, configurationIndex: number, tries = REMOVED_TRIES): void {
    const { member, node: { clock }, peers, log } = this.host
    peers.request(peer, { removed: { configurationIndex } }).catch((error: Error) => {
      log('%s could not be told that it was removed: %s', peer, error.message)
      // Its connection may have been closing at that moment.
      if (tries > 1) clock.setTimer(RETRY_REMOVED_MS, () => { if (member.leading) this.#tellRemoved(peer, configurationIndex, tries - 1) })
    })
  }

  #noteRefusal (refusal: string | undefined): void {
    if (refusal === this.#joinRefusal) return
    this.#joinRefusal = refusal
    if (this.joinRefusal !== undefined) logInfo(this.host.log, 'not a member yet: %s', refusal)
  }

  /** Logged as an error, because this member makes no progress until a person decides. */
  #strand (why: string | undefined): void {
    if (why === this.#stranded) return
    this.#stranded = why
    if (why !== undefined) this.host.log.error('%s needs a decision: %s', this.host.member.namespace, why)
  }
}

/** Returns the peers of the members that answer this leader, without its own. */
function activePeers (group: GroupHandle): string[] {
  const { id, progress } = group.status()
  const others = progress.filter(({ member, recentlyActive }) => member !== id && recentlyActive)
  return others.map(({ member }) => peerPart(member))
}
