import { withCatchUp } from '../../../base/catch-up-progress.js'
import {
  changeByHand, Formation, isDeletionProven, Joiner, Seniority, signJoin, Steward, takeStopNotice, UnknownSenders
} from '../../../formation/index.js'
import { NotAuthorizedError, UnknownNamespaceError } from '../../../errors.js'
import { nextLeader } from '../../../engine/index.js'
import { pause } from '../../../base/async/signals.js'
import { COMMAND_SET, commandSetOf, NEEDED_SETS } from '../../../base/command-set.js'
import { isOfPool } from './chosen-group.js'
import { CommandSets } from './command-sets.js'
import { Departures } from './departures.js'
import { callFormerMembers } from './former-members.js'
import { GroupHealth, safetyFromWire, safetyOnWire } from './group-health.js'
import { MissingPaths } from './missing-paths.js'
import { memberPeers, NamespacePeers } from './namespace-peers.js'
import { Access } from '../../../access/access.js'
import { membershipRecords } from '../../../access/membership-records.js'
import { allowListOf, policyOf } from '../../../access/policy-edits.js'
import { encodePolicy, isDeleted, provisionalPolicy } from '../../../access/policy.js'
import { editAsLeader } from '../../leader/leader-edits.js'
import { Merger } from '../../merge/merger.js'
import { NEAREST } from '../../../net/dht/distance.js'
import { ProvisionalTimer } from '../../merge/provisional-timer.js'
import { allMembers, isMember, peerPart } from '../../../protocol/group-view.js'
import { requireField } from '../../../protocol/requests.js'
import { incarnationOf, peerIdOf } from '../../../wire/index.js'
import type { Repeater } from '../../../base/async/repeater.js'
import type { Log } from '../../../base/log.js'
import type { FormationProgress } from './formation-events.js'
import type { ChangeRequestOptions } from '../../../protocol/member-changes.js'
import type { MemberState } from '../member-state.js'
import type { ResolvedJoinOptions } from '../../../api/options.js'
import type { EditPolicy } from '../../leader/leader-edits.js'
import type { GroupSafety } from '../../../base/group-safety.js'
import type { GroupUptime } from '../../merge/group-uptime.js'
import type { MergerInit } from '../../merge/merger.js'
import type { NodeContext } from '../../context/node-context.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { FormationOptions, FormationOutcome, JoinClaim, ManualChange, Readiness, SignedJoin } from '../../../formation/index.js'
import type { MemberId } from '../../../raft/types.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../../storage/index.js'
import type { Join } from '../../../wire/index.js'
import type { Multiaddr } from '@multiformats/multiaddr'

const FORMATION_RECORD = 'formation'
const RETRY_REMOVED_MS = 1_000
const REMOVED_TRIES = 3

type MembershipStorage = Pick<GroupStorage, 'getStable' | 'identity' | 'putStable'>

export interface MembershipInit {
  readonly member: MemberState
  readonly node: NodeContext
  readonly options: ResolvedJoinOptions
  readonly log: Log
  readonly hasQuota: MergerInit['hasQuota']
  readonly ownRow: MergerInit['ownRow']
  readonly stamp: MergerInit['stamp']
  readonly onProgress: (progress: FormationProgress) => void
  /** Called when another group of the same name comes into sight, or is gone. */
  readonly onOtherGroups: () => void
  /** Called when other members have proven that the group was deleted. */
  readonly onDeleted: () => void
}

/** The state of one membership. A node that is removed and joins again begins a new one, while late events of the old one still arrive. */
interface Incarnation {
  readonly group: GroupHandle
  /** Undefined if the group had the newest command set when it was opened. */
  readonly commandSets: CommandSets | undefined
  readonly provisionalTimer: ProvisionalTimer
  readonly departures: Departures
  /** Exists only while there is something to do. */
  joiner?: Joiner | undefined
  /** Created when they are first needed. Most members never lead, and get no message from an unknown sender. */
  steward?: Steward
  unknownSenders?: UnknownSenders
  /** Exists only on the node that was recovered. */
  formerMembers?: Repeater
  /** Peers that have reported that the group was deleted. */
  deletionWitnesses?: Set<string>
  isEnforcing: boolean
  /** Whether this node asks to become a member whenever it is none. */
  isStarted: boolean
  wasSettled: boolean
  /** Whether a leader has confirmed a request to join, which also says whether this node wants a vote. */
  hasAsked: boolean
  readonly seniority: Seniority
  readonly uptime: GroupUptime
}

/**
 * How this node becomes a member of the namespace's group and stays one: formation, joining, and merging with another group of the same
 * name. On the leader, it also takes care of the other members.
 */
export class Membership {
  readonly access: Access
  readonly health: GroupHealth
  readonly peers: NamespacePeers
  /** A decision that only a person can make. Undefined: there is none. */
  stranded: string | undefined
  /** Exists only until the group has a leader, and while a peer gets an answer. */
  #formation: Formation | undefined
  /** Exists only while this node follows no leader. */
  #missingPaths: MissingPaths | undefined
  /** Cluster id of the group that this node is in, or was in last. Peers get it from a node that was just removed, too. */
  #clusterId: Uint8Array | undefined
  #storage!: MembershipStorage
  #current: Incarnation | undefined
  #startedAt = 0
  #phase = 'discovering'
  #isReady = false
  /** Call it when the group has its first leader. */
  #leaveSlot: () => void = () => {}
  #onEnded: (winner: Uint8Array | undefined) => void = () => {}
  #winner: Uint8Array | undefined
  #isKept = false
  /** The time at which this process founded the group. Undefined if it did not. */
  #foundedAt: number | undefined
  /** Exists once another group of the same name was in sight, or a peer has asked for the facts of this one. */
  #madeMerger: Merger | undefined

  constructor (private readonly init: MembershipInit) {
    const { member, options, log, node, onOtherGroups } = init
    const { namespace } = member
    const { clock, random } = node
    const self = node.self.toString()
    this.access = new Access({ namespace, self, options, clock, log })
    this.peers = new NamespacePeers({
      member, node, options,
      onDeletion: peer => { this.heardOfDeletion(peer) },
      isFounder: () => member.groupId === undefined ? options.bootstrap.mode !== 'join' : this.#foundedAt !== undefined,
      onOwnGroup: peer => { this.#current?.joiner?.noteHosts([peer]) },
      onOtherGroups: () => {
        onOtherGroups()
        this.merger.changed()
      }
    })
    this.health = new GroupHealth({
      clock,
      random,
      tell: async (peer, safety) => { await this.#exchangeHealth(peer, safety) },
      mustAsk: () => this.#open.uptime.lacksPast,
      ask: async leader => await this.#exchangeHealth(leader, undefined)
    })
    node.health?.noteElectionTimeout(options.timings.electionMs)
  }

  /** Whether `start` has loaded what is needed to answer peers. */
  get isReady (): boolean { return this.#isReady }

  /** Whether formation runs, and has neither promised to found a group nor learned of one. */
  get isUncommitted (): boolean { return this.#formation?.isUncommitted === true }

  /** Whether the group's policy says that it is provisional. */
  get provisional (): boolean { return this.access.policy?.provisional === true }

  readonly addressesOf = (peer: string): Multiaddr[] => this.peers.addressesOf(peer)

  get hasAskedToJoin (): boolean { return this.#current?.hasAsked === true }

  /** Undefined if no group was opened yet, or if it had the newest command set by then. */
  get commandSets (): CommandSets | undefined { return this.#current?.commandSets }

  /** Undefined while no group is open. */
  get uptime (): GroupUptime | undefined { return this.init.member.group === this.#current?.group ? this.#current?.uptime : undefined }

  /** Call this with the storage loaded, before the group is opened. Peers get answers from here on. */
  async start (storage: MembershipStorage): Promise<void> {
    this.#storage = storage
    if (this.#isReady) return
    this.#clusterId = storage.identity?.clusterId
    this.#startedAt = this.init.node.clock.now()
    this.#isReady = true
    this.peers.start()
  }

  async stop (): Promise<void> {
    this.#leaveSlot()
    this.health.close()
    // Made here if there is none yet, so that a group that comes into sight later finds a closed one.
    await this.merger.close()
    await this.#endIncarnation()
    if (this.#isReady) await this.#started.close()
    this.#dropMissingPaths()
    this.peers.close()
  }

  /** Ends all work for the group, because its data on this node is damaged. Peers still learn that the group exists. */
  async suspend (): Promise<void> {
    this.#leaveSlot()
    this.health.follow(undefined)
    this.peers.setSettled(false)
    await this.#endIncarnation()
  }

  /** Goes on with an empty storage, after the data of the old membership was set aside. */
  async restart (storage: MembershipStorage): Promise<void> {
    await this.#endIncarnation()
    this.#storage = storage
    if (storage.identity === undefined) return
    this.#clusterId = storage.identity.clusterId
    this.#formation?.setFormed(this.#clusterId)
  }

  /** Resolves once this node has looked for peers for the first time. Rejects if every host that it reached refuses it. */
  get greeted (): Promise<void> { return this.#started.greeted }

  /** Says, for errors, why there is no group yet: the phase of formation, and what it waits for. */
  get notFormed (): string {
    if (this.init.member.damage !== undefined) return this.init.member.damage
    const waitingFor = this.#formation?.waitingFor ?? 'it looks for other nodes of the namespace'
    return `${this.init.member.namespace} has not formed yet on this node (${this.#phase}): ${this.withMissingPath(waitingFor)}`
  }

  /** Says which running nodes this one cannot reach while it has no leader, and what helps. Undefined if it knows of none. */
  get missingPath (): string | undefined { return this.#missingPaths?.description }

  /** The peers that {@link missingPath} names. */
  get runningPeersApart (): readonly string[] { return this.#missingPaths?.unreached ?? [] }

  /** Adds {@link missingPath} to the reason for a wait. */
  withMissingPath (reason: string): string {
    const { missingPath } = this
    return missingPath === undefined ? reason : `${reason}, but ${missingPath}`
  }

  async form (signal: AbortSignal): Promise<FormationOutcome> {
    const { member, node, options } = this.init
    this.#leaveSlot = await node.forming.enter(member.namespace, signal)
    // Only groups with the built-in KV can merge, should another group turn up after all.
    const mayHurry = options.machine === undefined && options.hasBootstrapTimeout !== true && node.isUnknown !== undefined
    const isUnknown = mayHurry && await node.isUnknown()
    const waiting = node.formingNotice.begin(() => this.notFormed)
    const outcome = await this.#started.run({ signal, isUnknown }).finally(() => { waiting?.cancel() })
    if (outcome.kind === 'founded') {
      this.#foundedAt = node.clock.now()
      this.#warnOfUnseenGroups()
    }
    if (outcome.kind === 'join') {
      for (const peer of outcome.via) this.peers.candidates.add(peer)
      // Set before the state changes, because from then on members of that group serve this node's callers.
      member.groupId = outcome.clusterId
      member.setState('joining')
    }
    return outcome
  }

  /** The storage has an identity now. Peers learn the cluster id from here on. */
  formed (clusterId: Uint8Array): void {
    this.#clusterId = clusterId
    this.#started.setFormed(clusterId)
  }

  opened (group: GroupHandle, uptime: GroupUptime): void {
    const { member, node: { clock, policyStaggerer, random }, options: { bootstrap }, log } = this.init
    const takeTurn = (): number => policyStaggerer.take()
    const provisionalTimer = new ProvisionalTimer({
      clock, takeTurn,
      editPolicy: this.editPolicy,
      phaseMs: bootstrap.timeout,
      isProvisional: () => this.provisional,
      hasRival: () => this.peers.otherGroups.list.length > 0,
      lacksSearch: () => this.peers.lacksSearch
    })
    const commandSets = commandSetOf(group.status().committedConfiguration) >= COMMAND_SET
      ? undefined
      : new CommandSets({
        group, member, clock, random, log, takeTurn,
        commandSet: this.init.node.commandSet,
        tell: async (leader, knownCommands) => await this.peers.request(leader, { knownCommands })
      })
    const own: Incarnation = this.#current = {
      group, commandSets, provisionalTimer, departures: new Departures(), isEnforcing: false, isStarted: false, wasSettled: false,
      hasAsked: false, seniority: new Seniority(group.self, this.#foundedAt), uptime
    }
    group.addEventListener('liveness', () => { own.steward?.changed() })
    group.addEventListener('unknown-sender', ({ detail }) => { this.#unknownSenders(own).met(peerPart(detail)) })
    this.onConfiguration()
    const { origin } = this.access.policy ?? {}
    if (origin?.founder === peerPart(group.self)) {
      uptime.noteRecovery(origin.at)
      own.formerMembers = callFormerMembers(this.init.node, this.peers, log)
    }
    this.#watchPaths()
    const { candidates } = this.peers
    own.joiner?.noteHosts(candidates.candidates().filter(peer => candidates.isNamed(peer)))
  }

  /**
   * Keeps this node a member. Calls `ended` once it is one no more. If another group has taken over the state of this node's group,
   * `winner` is the cluster id of that group, which this node joins next.
   */
  keep (ended: (winner: Uint8Array | undefined) => void): void {
    this.#onEnded = ended
    this.#winner = undefined
    this.#isKept = true
    if (this.#madeMerger !== undefined) this.#leaveIfAbsorbed(this.#madeMerger)
    const own = this.#open
    own.isStarted = true
    own.joiner?.start()
    this.init.node.memberChecks.add(this)
  }

  /** Checks whether this node was removed without noticing it. The node calls this now and then. */
  visit (): void { if (!this.init.member.leading) this.#joiner(this.#open).verify() }

  onConfiguration (): void {
    const own = this.#current
    if (own === undefined) return
    const { configuration, configurationIndex, configurationPending } = own.group.status()
    this.access.update(configuration)
    own.seniority.note(this.init.node.clock.now(), configuration)
    this.peers.setMembers(own.group)
    // A node that joins hears the leader before it is in the configuration.
    this.#noteSettled(own.group)
    own.commandSets?.changed()
    this.#joiner(own).changed()
    // The event may be of an earlier configuration than the status.
    const gone = own.departures.note(allMembers(configuration), configurationPending)
    if (!this.init.member.leading) return
    for (const peer of gone.map(peerPart)) {
      // A follower may learn of a removal long afterwards, so only the leader notes its time. Older versions have recorded no uptime,
      // so their group would seem to have been down before the removal.
      if (commandSetOf(configuration) >= NEEDED_SETS.recoveryVerdicts) own.uptime.noteRemoval(peer)
      this.#tellRemoved(peer, configurationIndex)
    }
  }

  onLeader (leading: boolean): void {
    if (this.#current !== undefined) this.#followLeader(this.#current, leading)
    if (this.init.member.leader === undefined) {
      this.#watchPaths()
      return
    }
    this.#dropMissingPaths()
    this.#leaveSlot()
    this.#dropFormation()
  }

  #followLeader (own: Incarnation, leading: boolean): void {
    const { group } = own
    const { leader } = group.status()
    own.uptime.follow(leader !== undefined)
    // Before the steward starts, because it measures the number at once.
    this.health.follow(leading || leader === undefined ? undefined : peerPart(leader), leading)
    if (leading) void this.#enforceAllowList(own)
    own.provisionalTimer.lead(group, leading)
    own.commandSets?.changed()
    if (leading) this.#steward(own).setLeading(true)
    else own.steward?.setLeading(false)
    if (leading) this.init.node.health?.watch(this.#onNodeFacts)
    else this.init.node.health?.unwatch(this.#onNodeFacts)
    this.#joiner(own).changed()
    if (leader !== undefined) this.#strand(undefined)
    this.#noteSettled(group)
  }

  /** The response has the peer's record of the uptime. So each new leader collects those of all members. */
  async #exchangeHealth (peer: string, safety: GroupSafety | undefined): Promise<GroupSafety | undefined> {
    const [{ uptime }, askedAt] = [this.#open, this.init.node.clock.now()]
    const { groupHealth } = await this.peers.request(peer, { groupHealth: safetyOnWire(safety) })
    uptime.addResponse(groupHealth?.uptime, askedAt)
    return safetyFromWire(groupHealth)
  }

  #noteSettled (group: GroupHandle): void {
    const { configuration, leader } = group.status()
    this.peers.setSettled(leader !== undefined && isMember(configuration, group.self))
  }

  /** A person wants this node to be a member again. This ends a removal by an operator. */
  insist (): void { if (this.#current !== undefined) this.#joiner(this.#current).insist() }

  /** The peer `from` says that this node was removed. Only members are believed to know, and the joiner asks others before it acts. */
  suspect (from: string): void {
    const own = this.#current
    if (own !== undefined && this.init.member.group !== undefined && memberPeers(own.group).includes(from)) this.#joiner(own).suspect()
  }

  /** The peer `from` says that the group was deleted. */
  heardOfDeletion (from: string): void {
    const own = this.#current
    if (own === undefined || this.init.member.group !== own.group || this.init.member.isStopping) return
    const isTrusted = (peer: string): boolean => this.access.mayVouch(peer)
    // Strangers are not remembered, because anybody can generate any number of peer ids.
    if (!this.access.isMember(from) && !isTrusted(from)) return
    const witnesses = (own.deletionWitnesses ??= new Set()).add(from)
    const { configuration } = own.group.status()
    const isInLog = isDeleted(configuration.policy)
    if (isDeletionProven({ self: own.group.self, configuration, isInLog, witnesses, isTrusted })) this.init.onDeleted()
  }

  /** Tells the other members that the deletion is committed. A member that misses this finds no leader, and then asks. */
  announceDeletion (): void {
    for (const peer of this.peers.members()) {
      this.peers.request(peer, { deleted: {} }).catch((error: Error) => {
        this.init.log('%s has not confirmed the deletion: %s', peer, error.message)
      })
    }
  }

  /** Changes the members because a person wants it. This member must lead. */
  async change (changes: readonly ManualChange[], options: ChangeRequestOptions): Promise<number> {
    const { member: { namespace }, node: { clock } } = this.init
    const own = this.#open
    const { force = false, leaving = false, expectedIndex, timeoutMs } = options
    for (const { op, peer } of changes) if (op === 'add-voter' || op === 'add-learner') this.access.checkAdd(peer)
    const ports = {
      clock, namespace,
      group: own.group,
      steward: this.#steward(own),
      requireAppointments: async () => { await own.commandSets?.require(NEEDED_SETS.appointedVoters, 'An even number of voters') },
      pause: async (ms: number) => { await pause(clock, ms) }
    }
    // Gives up a little before the caller does, so that the caller learns the reason.
    return await changeByHand(ports, changes, { force, leaving, expectedIndex, timeoutMs: timeoutMs * 0.8 })
  }

  /** Resolves once the node that makes this claim is a member. This member must lead. */
  async takeIn (claim: JoinClaim, signal: AbortSignal): Promise<void> { await this.#steward(this.#open).join(claim, { signal }) }

  /** Resolves once the group can go on without a member that stops, or nothing helps. This member must lead. */
  async takeStopNotice (stopping: MemberId, timeoutMs: number): Promise<void> {
    const own = this.#open
    const { group } = own
    if (!isMember(group.status().configuration, stopping)) throw new NotAuthorizedError(`${stopping} is no member of ${group.namespace}`)
    if (stopping !== group.self) this.init.node.stopWindow.otherStops()
    const { clock, components: { connectionManager } } = this.init.node
    const isConnected = (member: MemberId): boolean => connectionManager.getConnections(peerIdOf(peerPart(member))).length > 0
    const hasClosed = async (member: MemberId): Promise<boolean> => {
      return await this.peers.request(peerPart(member), { members: {} }).then(() => false, error => error instanceof UnknownNamespaceError)
    }
    await takeStopNotice({ clock, group, steward: this.#steward(own), isConnected, hasClosed }, stopping, timeoutMs)
  }

  /** See {@link Steward.awaitVote}. This member must lead. */
  awaitVote (member: MemberId): void { this.#steward(this.#open).awaitVote(member) }

  /** Returns whether a member has announced its stop. Only the leader knows that. */
  isStopping (member: MemberId): boolean { return this.#current?.steward?.isStopping(member) === true }

  /** Returns the voter that should lead after this member, unless all others stop too. This member must lead. */
  nextLeader (): MemberId | undefined {
    const { status, health } = this.#steward(this.#open).view()
    const progress = status.progress.filter(({ member }) => health.isActive(member) && !health.isSilent(member))
    return nextLeader(this.#open.group.clusterId, { ...status, progress }, this.init.node.health?.facts)
  }

  /** Returns how safe the group is. This member must lead. */
  async readiness (signal?: AbortSignal): Promise<Readiness> {
    const { group } = this.#open
    const { awaitsLearner, ...readiness } = await this.#steward(this.#open).readiness(signal)
    if (awaitsLearner !== true) return readiness
    const { configuration: { learners }, progress } = group.status()
    const behind = progress.find(({ member, state }) => state === 'snapshot' && learners.includes(member))
    return { ...readiness, why: withCatchUp(readiness.why, behind && group.snapshotProgressOf(behind.member)) }
  }

  async formationMessage (from: string, message: Uint8Array): Promise<Uint8Array> {
    const { member, node } = this.init
    this.peers.candidates.note(from)
    node.forming.call(member.namespace)
    try {
      return await this.#started.handle(from, message)
    } finally {
      if (member.leader !== undefined) this.#dropFormation()
    }
  }

  get merger (): Merger {
    if (this.#madeMerger === undefined) {
      this.#madeMerger = this.#makeMerger()
      if (this.#isKept) this.#leaveIfAbsorbed(this.#madeMerger)
    }
    return this.#madeMerger
  }

  /** Use it only between `start` and `stop`. */
  get #started (): Formation { return this.#formation ??= this.#makeFormation() }

  /** Set once the first group is open. */
  get #open (): Incarnation { return this.#current as Incarnation }

  #joiner (own: Incarnation): Joiner {
    if (own.joiner === undefined) {
      own.joiner = this.#makeJoiner(own)
      if (own.isStarted) own.joiner.start()
    }
    return own.joiner
  }

  #steward (own: Incarnation): Steward { return own.steward ??= this.#makeSteward(own) }
  #unknownSenders (own: Incarnation): UnknownSenders { return own.unknownSenders ??= this.#makeUnknownSenders(own.group) }

  async #endIncarnation (): Promise<void> {
    const own = this.#current
    if (own === undefined) return
    this.#dropMissingPaths()
    this.init.node.memberChecks.delete(this)
    this.init.node.health?.unwatch(this.#onNodeFacts)
    own.isStarted = false
    await own.joiner?.stop()
    await own.formerMembers?.stop()
    this.#strand(undefined)
    own.provisionalTimer.stop()
    own.commandSets?.close()
    // Both are made here if there are none yet, so that later events find closed ones.
    this.#unknownSenders(own).close()
    await this.#steward(own).close()
  }

  /** A node may have thousands of groups. So it keeps no state of formation that is on disk, and that nobody needs now. */
  #dropFormation (): void {
    const formation = this.#formation
    formation?.rest(() => { if (this.#formation === formation) this.#formation = undefined })
  }

  get #paths (): MissingPaths {
    const { member, node, log } = this.init
    return this.#missingPaths ??= new MissingPaths({
      node, log,
      peers: this.peers,
      onChange: description => {
        this.#report('waiting', description)
        node.formingNotice.lasts('path', member.isForming ? this.notFormed : `${member.namespace} has no leader here: ${description}`)
      }
    })
  }

  /** Call it when this node founds a group. Warns of peers that may have one, and could not prevent that. */
  #warnOfUnseenGroups (): void {
    const { member: { namespace }, node, options: { bootstrap, useDht } } = this.init
    const { givenUp, missedEntries, signsOfGroups } = this.#started
    // The few peers may all be new, and the mesh behind that address. A group of `auto` gives way when it meets another one.
    if (missedEntries.length > 0 && useDht && bootstrap.mode !== 'auto' && node.exchange.peers().length < NEAREST) {
      node.warn(`This node founds a group of ${namespace} without an answer from the bootstrap address ${missedEntries.join(', ')}. ` +
        'Its search has missed any group that only that node knows: start it, or remove its address', 'dht')
    }
    const hosts = givenUp.filter(peer => this.peers.candidates.isNamed(peer))
    if (hosts.length > 0) this.#paths.warnOfFounding(hosts)
    if (signsOfGroups.length === 0) return
    const [[peer, refusal]] = signsOfGroups
    node.warn(`This node founds a group of ${namespace}, although ${peer} may have one and refuses it: ${refusal}. ` +
      'If they belong together, stop the new nodes, delete their data, and start them with the right settings', 'split')
  }

  #watchPaths (): void { if (!this.init.member.isStopping && this.init.member.leader === undefined) this.#paths.watch() }

  #dropMissingPaths (): void {
    this.#missingPaths?.close()
    this.#missingPaths = undefined
  }

  readonly #onNodeFacts = (): void => { this.#current?.steward?.changed() }

  readonly editPolicy: EditPolicy = async (group, edit) => {
    const { member, node: { clock }, log } = this.init
    await editAsLeader({
      namespace: member.namespace, clock, log,
      leads: group => member.leads(group),
      configurationSettled: async () => await member.configurationSettled()
    }, group, edit)
  }

  #makeMerger (): Merger {
    const { member, node: { clock, port, self }, options, log, hasQuota, ownRow, stamp } = this.init
    return new Merger({
      namespace: member.namespace, self: self.toString(), clock, port, options, log, hasQuota, ownRow, stamp,
      access: this.access,
      group: () => member.group,
      groupId: () => member.groupId,
      uptime: () => this.#open.uptime,
      isLeading: () => member.leading,
      chosen: isOfPool(options) ? undefined : options.clusterId,
      otherGroups: () => this.peers.otherGroups.list,
      candidates: () => this.peers.candidates.candidates(),
      editPolicy: this.editPolicy,
      onProgress: detail => { this.#report('merging', detail) }
    })
  }

  #leaveIfAbsorbed (merger: Merger): void {
    merger.onAbsorbed(clusterId => {
      this.#winner = clusterId
      this.#joiner(this.#open).leave()
    })
  }

  #makeFormation (): Formation {
    const { member: { namespace }, node, options } = this.init
    const { clock, random } = node
    const formation = new Formation({
      self: { peer: node.self.toString(), incarnation: this.#storage.identity?.incarnation ?? node.newId() },
      namespace,
      clock,
      random,
      request: async (peer, message, { timeoutMs }) => {
        const formation = { message: message as Uint8Array<ArrayBuffer> }
        const response = await this.peers.request(peer, { formation }, undefined, timeoutMs)
        return requireField(response.formation, 'its view of the formation', peerIdOf(peer)).message
      },
      meet: async (peer, limits) => await node.exchange.meet(peer, { namespace, keys: options.keys }, limits),
      witness: async (peer, limits) => await node.exchange.witness(peer, this.peers, limits),
      search: options.useDht && options.bootstrap.waitForAddresses !== false ? this.peers.search : undefined,
      onGap: gap => { (gap === undefined ? this.#missingPaths : this.#paths)?.set(gap) },
      onRefusingEntry: () => { node.formingNotice.lasts('refusal', this.notFormed) },
      entryPoints: () => options.bootstrap.waitForAddresses === false ? [] : node.entryPoints?.() ?? [],
      slots: node.forming,
      promises: { load: async () => await this.#storage.getStable(FORMATION_RECORD), save: async record => { await this.#save(record) } },
      discovery: this.peers.candidates,
      onProgress: (phase, detail) => { this.#report(phase, detail) }
    }, { ...formationOptions(options), commandSet: node.commandSet, known: options.binding })
    if (this.#clusterId !== undefined) formation.setFormed(this.#clusterId)
    return formation
  }

  #makeUnknownSenders (group: GroupHandle): UnknownSenders {
    const { access, peers, init: { node: { clock } } } = this
    return new UnknownSenders({
      clock,
      group,
      clusterId: group.clusterId,
      others: () => peers.candidates.candidates().filter(peer => access.mayVouch(peer)),
      members: async (peer, { signal }) => await peers.membersOf(peer, signal),
      onProgress: detail => { this.#report('membership', detail) }
    })
  }

  #makeSteward ({ group, seniority }: Incarnation): Steward {
    const { access, health, init: { node: { clock, random }, options } } = this
    const { maxVoters, minVoters, replaceMs, removeMs, keepsVotes, isBookkeeping } = options
    // The votes in a pool's namespaces follow their placements. Those in its directory do not.
    const space = { needsRoom: keepsVotes, relieves: isBookkeeping !== undefined }
    return new Steward({
      clock,
      random,
      group,
      records: membershipRecords,
      admit: async (claim, { signal }) => { await access.checkJoin(claim, signal) },
      nodes: () => this.init.node.health?.facts,
      newVoters: () => keepsVotes === true ? undefined : seniority.newVoters(clock.now()),
      onFaultTolerance: safety => { health.measured(safety, activePeers(group)) },
      onProgress: detail => { this.#report('membership', detail) }
    }, { maxVoters, minVoters, replaceMs, removeMs, ...space })
  }

  #makeJoiner (own: Incarnation): Joiner {
    const { access, peers, init: { member, node: { clock, inquiries, joinings, random }, options: { role } } } = this
    const { group } = own
    return new Joiner({
      clock,
      random,
      group,
      clusterId: group.clusterId,
      inquiries,
      joinings,
      role,
      wasMember: own.wasSettled,
      peers: () => [...new Set([...memberPeers(group), ...peers.candidates.candidates()])],
      sign: async (configurationIndex, byHand) => await this.#sign(group, configurationIndex, byHand),
      request: async (peer, join, { signal }) => {
        const response = await peers.request(peer, { join: join as Join }, signal)
        const joined = requireField(response.joined, 'the outcome of joining', peerIdOf(peer))
        own.hasAsked = true
        this.#unknownSenders(own).introduced(peer, joined.members)
        return joined
      },
      isTrusted: peer => access.mayVouch(peer),
      unknownSenders: () => this.#unknownSenders(own),
      onRemoved: () => { this.#onEnded(this.#winner) },
      onSettled: () => {
        own.joiner = undefined
        own.wasSettled = true
      },
      onBarred: barred => { member.setBarred(barred) },
      onStranded: why => { this.#strand(why) },
      members: async (peer, { signal }) => await peers.membersOf(peer, signal),
      onProgress: detail => { this.#report('joining', detail) }
    })
  }

  /** Signs this node's own request to join. */
  async #sign (group: GroupHandle, configurationIndex: number, byHand: boolean): Promise<SignedJoin> {
    const { member: { namespace }, node: { components, commandSet }, options: { role } } = this.init
    return await signJoin(components.privateKey, {
      namespace,
      clusterId: group.clusterId,
      incarnation: incarnationOf(group.self),
      voter: role === 'voter',
      addresses: components.addressManager.getAddresses().map(String),
      configurationIndex,
      byHand,
      commandSet
    })
  }

  /**
   * Gives the group its allow-list: the founders, or the members of the moment. The first leader that was started with `admission:
   * 'allow-list'` does this. The list cannot be in the first log entry, because all founders must write the same one, and each may have
   * been started with other options.
   */
  async #enforceAllowList (own: Incarnation): Promise<void> {
    if (this.init.options.admission !== 'allow-list' || own.isEnforcing) return
    own.isEnforcing = true
    await this.editPolicy(own.group, configuration => {
      return policyOf(configuration).admission === 'allow-list' ? undefined : allowListOf(configuration)
    })
    own.isEnforcing = false
  }

  /**
   * Tells a former member that it was removed. The group sends it nothing any more, and a learner may never notice that. It is enough if
   * one request arrives, because the peer also asks by itself now and then.
   */
  #tellRemoved (peer: string, configurationIndex: number, tries = REMOVED_TRIES): void {
    const { member, node: { clock }, log } = this.init
    this.peers.request(peer, { removed: { configurationIndex } }).catch((error: Error) => {
      log('%s could not be told that it was removed: %s', peer, error.message)
      // Its connection may have been closing at that moment.
      if (tries > 1) clock.setTimer(RETRY_REMOVED_MS, () => { if (member.leading) this.#tellRemoved(peer, configurationIndex, tries - 1) })
    })
  }

  /** Logged as an error, because this member makes no progress until a person decides. */
  #strand (why: string | undefined): void {
    if (why === this.stranded) return
    this.stranded = why
    if (why !== undefined) this.init.log.error('%s needs a decision: %s', this.init.member.namespace, why)
  }

  #report (phase: string, detail: string): void {
    this.#phase = phase
    this.init.onProgress({ phase, detail, elapsedMs: this.init.node.clock.now() - this.#startedAt })
  }

  async #save (record: Uint8Array | undefined): Promise<void> {
    const ops: StoreOp[] = []
    this.#storage.putStable(ops, FORMATION_RECORD, record)
    await (this.init.node.store as OrderedStore).batch(ops, { sync: true })
  }
}

// A node that founds nothing now needs the policy too, because it may have promised to found a group when it ran with other options.
const COMMON = { provisionalPolicy: encodePolicy(provisionalPolicy) }

/**
 * All founders are voters. So a node that wants to be a learner founds nothing, and if many nodes start at the same time, only as many of
 * them found the group as it may have voters. The others join.
 */
function formationOptions ({ bootstrap, role, maxVoters }: ResolvedJoinOptions): FormationOptions {
  if (role === 'learner') return { mode: 'join', timeout: bootstrap.timeout, threshold: bootstrap.threshold, ...COMMON }
  return { ...bootstrap, maxFounders: maxVoters, ...COMMON }
}

/** Returns the peers of the members that answer this leader, without its own. */
function activePeers (group: GroupHandle): string[] {
  const { id, progress } = group.status()
  const others = progress.filter(({ member, recentlyActive }) => member !== id && recentlyActive)
  return others.map(({ member }) => peerPart(member))
}
