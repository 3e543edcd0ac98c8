import { setMaxListeners } from 'node:events'
import { ClosedError, InvalidArgumentError, MembershipError, StoreCorruptError } from '../errors.js'
import { hex } from '../base/bytes.js'
import { logFailure, logInfo, rareLog } from '../base/log.js'
import { GREETING_MS } from '../formation/index.js'
import { MachineCalls } from '../machine/machine-calls.js'
import { damageIn, openGroupStorage, preloadGroup } from '../storage/index.js'
import { incarnationOf, peerIdOf } from '../wire/index.js'
import { bounded, LinkedSignal, timeLimit } from '../base/async/signals.js'
import { Access } from '../access/access.js'
import { editAsLeader } from './leader/leader-edits.js'
import { Merger } from '../recovery/merge/merger.js'
import { isOfPool, noteOutdatedChoice, storageOfChosenGroup } from './membership/chosen-group.js'
import { checkNotDeleted, restBeforeOpening, restOfDeleted, waitOutRest } from './membership/deleted-name.js'
import { Cluster } from './cluster.js'
import { readDamageMark, writeDamageMark } from './damage/damage-mark.js'
import { MachineKindGuard } from './machine-kind.js'
import { migrateSlot } from '../kv/index.js'
import { migrationProgress } from './migration-progress.js'
import { OpenGroup } from './open-group.js'
import { checkOwnState, ForeignStateError } from './own-state.js'
import { foundersWarning } from './membership/founders-warning.js'
import { LeaderRoute } from '../requests/member/leader-route.js'
import { requestRemoval } from '../requests/member/leaving.js'
import { inTurn } from '../requests/member/procedures.js'
import { announceStop, mayMoveVote } from '../requests/member/stopping.js'
import { callLeader as callLeaderWith } from '../requests/member/leader-calls.js'
import { MemberAdmin } from '../requests/member/member-admin.js'
import { MemberReads } from '../requests/member/member-reads.js'
import { MemberWrites } from '../requests/member/member-writes.js'
import { whyUnserved } from '../requests/member/missing-voters.js'
import { MemberState } from './context/member-state.js'
import { NamespaceFormation } from './membership/namespace-formation.js'
import { NamespacePeers } from './membership/namespace-peers.js'
import { checkRecovery } from './membership/recovery-check.js'
import { readRecoveryMark } from '../recovery/restore/recovery-mark.js'
import { Repair } from './damage/repair.js'
import { Salvage } from '../backup/member/salvage.js'
import { SnapshotReads } from '../requests/member/snapshot-reads.js'
import { refuseWeakFounding } from './membership/weak-key.js'
import { splitWarning } from './membership/split-warning.js'
import { policyOf } from '../access/policy-edits.js'
import { LocalKv, presentRow } from '../kv/local/local-kv.js'
import { MachineQueries } from '../kv/local/machine-queries.js'
import { MemberQueries } from '../kv/local/member-queries.js'
import { CronWorkerPresence } from '../kv/leader/cron-worker-presence.js'
import { deletedError, untilDeleted } from '../requests/protocol/deletion.js'
import { waitText } from '../requests/protocol/given-way.js'
import { requireField } from '../requests/protocol/requests.js'
import { PendingWrite } from '../requests/protocol/pending-write.js'
import type { PeerId } from '@libp2p/interface'
import type { MemberAdminInit } from '../requests/member/member-admin.js'
import type { MemberReadsInit } from '../requests/member/member-reads.js'
import type { MemberWritesInit } from '../requests/member/member-writes.js'
import type { CallLeader } from '../requests/protocol/leader-call.js'
import type { Share } from '../scheduling/scheduler.js'
import type { CatchUpProgress } from '../base/catch-up-progress.js'
import type { Log } from '../base/log.js'
import type { ChosenGroupPorts } from './membership/chosen-group.js'
import type { Membership } from './membership/membership.js'
import type { EditPolicy } from './leader/leader-edits.js'
import type { GroupHost } from './open-group.js'
import type { RequestHost } from '../requests/member/command-handlers.js'
import type { LeaveOptions } from '../requests/member/leaving.js'
import type { ProcedureOptions } from '../requests/member/procedures.js'
import type { ClusterEvents, ClusterState } from '../api/api.js'
import type { ResolvedJoinOptions } from '../api/options.js'
import type { GuestClient, NodeContext } from './context/node-context.js'
import type { GroupHandle } from '../engine/index.js'
import type { MemberId } from '../raft/types.js'
import type { AtRest, DamagedStorage, GroupStorage, GroupStorageOptions, OrderedStore, Rest, SetAside } from '../storage/index.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { ClusterHost } from './cluster-host.js'

const CLOSE_TIMEOUT_MS = 5_000
/** Longest wait for a read of this member's own state, in ms, while it imports the state of another group. */
const OWN_ROW_MS = 3_000
/** Longest wait for the clocks of another member, in ms. */
const CLOCKS_MS = 3_000

/**
 * The phases of a namespace on this node. A failure or a close can come in any of them, and `MemberState` records these two.
 *
 * - `loading`: the storage is being opened: after `join`, and before the node comes back as a new member. Then `forming` or `open`.
 * - `forming`: the node has no group yet, and founds or finds one. Then `open`.
 * - `open`: the group runs. The node is a member, or asks to become one. Then `retired`.
 * - `retired`: a removal, a merge or damage has ended the membership, and the group closes. Then `loading` or `repairing`.
 * - `repairing`: the data is damaged, and waits until the other members can do without it. Then `loading`.
 */
type Phase =
  | { readonly name: 'loading' | 'retired' }
  | { readonly name: 'forming', readonly abort: AbortController }
  | { readonly name: 'open', readonly open: OpenGroup }
  | { readonly name: 'repairing', readonly repair: Repair }

/**
 * One namespace on this node, from `join` to the end: opens its storage, forms or joins its group, opens that, and comes back as a new
 * member after a removal or after damage. It also makes the parts that serve callers, and connects them.
 */
export class NamespaceHost implements ClusterHost, GroupHost, RequestHost {
  readonly log: Log
  readonly member: MemberState
  readonly route: LeaderRoute
  readonly access: Access
  readonly peers: NamespacePeers
  readonly formation: NamespaceFormation
  readonly callLeader: CallLeader
  readonly writes: MemberWrites
  readonly reads: MemberReads
  readonly admin: MemberAdmin
  readonly kv: LocalKv
  readonly workers: CronWorkerPresence
  readonly snapshots: SnapshotReads
  readonly cluster: Cluster
  readonly machineQueries: MachineQueries | undefined
  readonly machineKind: MachineKindGuard | undefined
  readonly machineCalls: MachineCalls | undefined
  repairs = 0
  #phase: Phase = { name: 'loading' }
  /** Undefined until it is loaded, and during a repair. */
  #storage: GroupStorage | undefined
  isMachineUsed = false
  /** Whether `join` has succeeded. */
  #isJoined = false
  /** Resolves once this member has learned the rest of its deleted group, and has begun to close. */
  #ending: Promise<void> | undefined
  #rest: Rest | undefined
  #isMachineClosed = false
  isWanted = false
  /** The guest clients by cluster id. The client of a former group stays open, because it may still have calls. */
  #guests: Map<string | undefined, GuestClient> | undefined
  #queries: MemberQueries | undefined
  /** Exists once another group of the same name was in sight, or a peer has asked for the facts of this one. */
  #merger: Merger | undefined
  /** Exists from the first query on, because a node may have thousands of groups that get none. */
  #onNodeFacts: (() => void) | undefined
  #closing: Promise<void> | undefined
  /** Set while this node leaves the group. Called when its membership has ended. */
  #onLeft: (() => void) | undefined
  /** The outcome of the `leave` that is under way or has succeeded. */
  #hasLeft: Promise<boolean> | undefined
  #running: Promise<void> = Promise.resolve()

  constructor (
    readonly namespace: string, readonly options: ResolvedJoinOptions, readonly node: NodeContext, private readonly onClosed: () => void
  ) {
    const { clock, components } = node
    const log = this.log = rareLog(node.logger, `raft:${namespace}`)
    const member = this.member = new MemberState({
      namespace, options, node,
      notFormed: () => this.formation.notFormed,
      keyTrouble: () => this.peers.keyTrouble,
      joinRefusal: () => this.membership?.joinRefusal,
      whyUnserved: origin => whyUnserved(this, origin),
      onWait: () => { node.openings.hurry(namespace, 'caller') },
      onGroupId: () => { this.peers.groupChanged() },
      onState: change => { this.emit('state', change) }
    })
    this.machineKind = options.machine && new MachineKindGuard(namespace, options.machine, node)
    this.machineCalls = options.machine &&
      new MachineCalls(options.machine, clock, trouble => { node.warn(`The state machine of ${namespace} ${trouble}`, 'machine') })
    const route = this.route = new LeaderRoute({
      member, node, options, log,
      takesIds: () => this.writes.committed !== undefined,
      onLost: () => {
        this.kv.wakeWatches()
        member.wake()
      }
    })
    const access = this.access = new Access({
      namespace, self: node.self.toString(), options, clock, log, isElsewhere: peer => node.exchange.excludes(peer, { isLocalOnly: true })
    })
    const peers = this.peers = new NamespacePeers({
      member, node, options,
      onDeletion: peer => { this.membership?.heardOfDeletion(peer) },
      isFounder: () => member.groupId === undefined ? options.bootstrap.mode !== 'join' : this.formation.foundedAt !== undefined,
      onOwnGroup: peer => { this.membership?.noteHosts([peer]) },
      onOtherGroups: () => { this.#onOtherGroups() }
    })
    this.formation = new NamespaceFormation(this)
    node.health?.noteElectionTimeout(options.timings.electionMs)
    const calls: MemberWritesInit & MemberReadsInit & MemberAdminInit = {
      member, node, options, route, access, peers, guest: () => this.guest, revision: () => this.kv.revision, state: () => this.kv.state,
      checkGone: async clusterId => { await this.merger.checkGone(clusterId) },
      openGroup: () => this.openGroup,
      checkDestroy: async ({ signal }) => {
        const consistency = access.waitsFor === undefined ? 'linearizable' : 'stale'
        if (options.machine === undefined) await node.pools.beforeDestroy(this.cluster, { signal, consistency })
      },
      resuming: () => this.kv.resuming,
      datesCheckedAfter: write => this.kv.datesCheckedAfter(write)
    }
    this.callLeader = (call, limits) => callLeaderWith(calls, call, limits)
    this.writes = new MemberWrites(calls)
    this.reads = new MemberReads(calls)
    this.admin = new MemberAdmin(calls)
    const readIndex: MemberReads['readIndex'] = (lease, options) => this.reads.readIndex(lease, options)
    const share = node.scheduler.serving(member.namespace)
    this.machineQueries = options.query && new MachineQueries({ member, clock, options, readIndex, share, deadlines: node.deadlines })
    this.kv = new LocalKv({
      member, clock, options, log, readIndex, share,
      deadlines: node.deadlines,
      onRead: () => { this.noteUse() },
      makeScheduler: () => this.cluster.makeScheduler(this.workers),
      exchangeClocks: async (peer, memberClocks) => {
        const response = await peers.request(peer, { memberClocks }, undefined, CLOCKS_MS)
        return requireField(response.memberClocks, 'its clocks', peerIdOf(peer))
      }
    })
    this.workers = new CronWorkerPresence({
      log,
      self: node.self.toString(),
      connections: components.connectionManager,
      isLeading: () => member.leading,
      isMember: peer => access.isMember(peer),
      scheduler: () => this.kv.scheduler,
      publish: async (topic, data) => await this.queries.ask({ type: 'publish', topic, data }, { timeoutMs: options.requestMs })
    })
    this.snapshots = new SnapshotReads({
      member, clock, reads: this.reads, storage: () => this.#storage, isInDoubt: () => this.openGroup?.isDisputed === true,
      makeSalvage: group => new Salvage({ member, node, log, peers }, group)
    })
    this.cluster = new Cluster(this)
  }

  get group (): GroupHandle | undefined { return this.member.group }
  get leading (): boolean { return this.member.leading }
  get isLeaving (): boolean { return this.#onLeft !== undefined }
  get leader (): PeerId | undefined { return this.member.leader }
  get state (): ClusterState { return this.member.state }
  get clusterId (): string | undefined { return this.member.clusterId }
  get incarnation (): string | undefined { return this.group === undefined ? undefined : incarnationOf(this.group.self) }
  get damagedIncarnation (): string | undefined {
    return this.member.damage === undefined ? undefined : this.#anyStorage?.identity?.incarnation
  }

  get atRest (): AtRest | undefined { return this.#anyStorage?.atRest }
  get setAside (): readonly SetAside[] | undefined { return this.#anyStorage?.setAsideData }
  /** Whether this node has no group, promise or data of the namespace. False until its storage is loaded. */
  get isBlank (): boolean { return this.member.groupId === undefined && this.setAside?.length === 0 && this.formation.isUncommitted }
  get openGroup (): OpenGroup | undefined { return this.#phase.name === 'open' ? this.#phase.open : undefined }
  get membership (): Membership | undefined { return this.openGroup?.membership }
  get whyBehind (): string | undefined { return this.openGroup?.whyBehind }
  get catchUp (): CatchUpProgress | undefined { return this.openGroup?.catchUp }

  get rank (): number { return this.node.active.rankOf(this.namespace) }
  get movesVote (): boolean { return this.group !== undefined && mayMoveVote(this, this.group) }
  get #upkeep (): Share { return this.node.scheduler.upkeep(this.namespace) }

  noteUse (): void { this.node.active.noteUse(this.namespace, this.kv) }

  /** Resolves when the next step of opening or closing may run. */
  #nextStep (): Promise<void> | undefined {
    const share = this.#upkeep
    return share.isOver ? share.turn() : undefined
  }

  get #anyStorage (): GroupStorage | DamagedStorage | undefined {
    return this.#phase.name === 'repairing' ? this.#phase.repair.storage : this.#storage
  }

  get queries (): MemberQueries {
    if (this.#queries !== undefined) return this.#queries
    const { member, node, options, access, kv, machineQueries, workers, callLeader, reads: { checkFollowing: checkRoute } } = this
    // A follower whose disk takes no entries sees no changes, so its waiting watches must go to the leader.
    const moveWatches = (): void => { if (this.reads.diskFault !== undefined) kv.wakeWatches() }
    if (!member.isStopping) node.health?.watch(this.#onNodeFacts = moveWatches)
    const share = node.scheduler.serving(this.namespace)
    return this.#queries = new MemberQueries({ member, node, share, options, access, kv, machineQueries, workers, callLeader, checkRoute })
  }

  get merger (): Merger {
    if (this.#merger !== undefined) return this.#merger
    const { namespace, member, node: { clock, port, self }, options, log, access, peers, kv, editPolicy } = this
    return this.#merger = new Merger({
      namespace, self: self.toString(), clock, port, options, log, access, editPolicy,
      chosen: isOfPool(options) ? undefined : options.clusterId,
      group: () => member.group,
      groupId: () => member.groupId,
      uptime: () => this.#presentMembership.uptime,
      isLeading: () => member.leading,
      mayMove: () => this.membership?.isKept === true,
      otherGroups: () => peers.otherGroups.list,
      candidates: () => peers.candidates.candidates(),
      stamp: command => kv.stamp(PendingWrite.of(command)),
      hasQuota: () => kv.state?.quota !== undefined,
      ownRow: async (key, signal) => {
        return presentRow(await kv.readable({ consistency: 'stale', maxAge: 0 }, { timeoutMs: OWN_ROW_MS, signal }, [key]), key)
      },
      onAbsorbed: winner => { this.membership?.leaveFor(winner) },
      onProgress: detail => { this.formation.report('merging', detail) }
    })
  }

  get #presentMembership (): Membership {
    if (this.membership === undefined) throw new ClosedError(`The membership of this node in ${this.namespace} has ended`)
    return this.membership
  }

  readonly editPolicy: EditPolicy = async (group, edit) => {
    const { namespace, member, node: { clock }, log } = this
    await editAsLeader({
      namespace, clock, log, leads: group => member.leads(group), configurationSettled: async () => await member.configurationSettled()
    }, group, edit)
  }

  get guest (): GuestClient {
    const timeouts = { request: this.options.requestMs }
    const trusts = (peer: string): boolean => this.access.mayServe(peer)
    const known = (): string[] => [...this.peers.members(), ...this.peers.candidates.candidates()]
    const { groupId, clusterId } = this.member
    const guests = this.#guests ??= new Map<string | undefined, GuestClient>()
    const guest = guests.get(clusterId) ?? this.node.makeGuest(this.namespace, groupId as Uint8Array, { timeouts }, { trusts, known })
    guests.set(clusterId, guest)
    return guest
  }

  /** Cluster id of the group that serves the program's calls. The client of a guest may follow a merge before its node does. */
  get servingGroup (): string | undefined {
    const { clusterId, isGuest } = this.member
    return (isGuest ? this.#guests?.get(clusterId)?.clusterId : undefined) ?? clusterId
  }

  async #closeGuests (): Promise<void> { for (const guest of this.#guests?.values() ?? []) await guest.close() }

  /**
   * Loads the storage. Forming or joining a group goes on in the background, and reports by events.
   *
   * @throws StoreCorruptError if the data is damaged and cannot be repaired; also the reason why all peers refuse this node, such as a
   * wrong key, if that is known soon; ConflictError if the node was recovered, and another group is at work
   */
  async open (options: AbortOptions = {}): Promise<void> {
    await this.#open(options)
    this.#isJoined = true
  }

  async #open (options: AbortOptions): Promise<void> {
    const { store } = this.node
    if (store === undefined) {
      throw new InvalidArgumentError('This node has no dataDir, so it can host no namespace: create it with one, or use client()')
    }
    await this.node.deletions?.opening(this.namespace)
    if (this.node.checkTwins !== undefined) await this.node.checkTwins()
    const loading = this.#load(store, options).catch(async (error: unknown) => {
      if (!(error instanceof StoreCorruptError) || error instanceof ForeignStateError) throw error
      return await this.#prepareRepair(error)
    })
    // A close waits for this, and then closes what was opened.
    this.#running = loading.then(() => {}, () => {})
    const storage = await loading.catch((error: unknown) => {
      if (!(error instanceof StoreCorruptError) || this.options.keepsFailed !== true) throw error
      this.#fail(error)
    })
    if (storage === undefined) return
    this.member.checkOpen()
    if (storage instanceof Repair) {
      this.#run(async () => { await this.#runRepair(storage) })
      return
    }
    // The group has found damage at once, and its repair has begun.
    if (this.member.damage !== undefined) return
    const forming = this.group === undefined ? this.#form(storage) : undefined
    this.#run(async () => {
      if (forming !== undefined) await forming
      this.membership?.keep()
    })
    if (forming === undefined) return
    // A close ends the formation, which may still wait for its slot. If peers refuse this node later, the handle fails instead.
    const greeted = Promise.race([this.formation.greeted, forming])
    await Promise.all([
      bounded(greeted, { deadlines: this.node.deadlines, ms: GREETING_MS, signal: options.signal }),
      refuseWeakFounding(this, forming, options.signal)
    ])
  }

  /** Loads the storage, and the group if this node has one. */
  async #load (store: OrderedStore, options: AbortOptions): Promise<GroupStorage> {
    const { storage, recovery, restMs } = await this.#inTurn(store, options, async () => {
      const storage = await this.#loadStorage(store, options)
      await this.#nextStep()
      if (this.machineCalls !== undefined) await checkOwnState(this.machineCalls.machine, storage, store)
      const [recovery, restMs] = [await readRecoveryMark(storage), await restBeforeOpening(storage, this.options, this.node)]
      if (recovery === undefined && restMs === 0) await this.#resume(store, storage)
      return { storage, recovery, restMs }
    })
    if (recovery === undefined && restMs === 0) return storage
    // These waits take seconds, so other namespaces get their turns meanwhile.
    using linked = new LinkedSignal([this.member.signal, options.signal])
    const [{ node }, { signal }] = [this, linked]
    await waitOutRest(this.namespace, restMs, node, signal)
    if (recovery !== undefined) await checkRecovery(storage, recovery, { node, options: this.options, peers: this.peers, signal })
    await this.#inTurn(store, options, async () => { await this.#resume(store, storage) })
    return storage
  }

  /** Runs `load` when it is this namespace's turn to read from the disk. */
  async #inTurn<T> (store: OrderedStore, { signal }: AbortOptions, load: () => Promise<T>): Promise<T> {
    // A close releases only a namespace that waits already.
    this.member.checkOpen()
    return await this.node.openings.run(this.namespace, async () => {
      if (!this.member.isStopping) await this.#nextStep()
      // The node may have stopped while this namespace waited for its turn.
      this.member.checkOpen()
      const forget = await preloadGroup(store, this.namespace)
      try {
        await this.#nextStep()
        return await load()
      } finally {
        forget()
      }
    }, signal)
  }

  async #loadStorage (store: OrderedStore, options: AbortOptions): Promise<GroupStorage> {
    const [{ clock, keyRings, newId }, { clusterId }] = [this.node, this.options]
    if (clusterId !== undefined) keyRings?.checkFree(Buffer.from(clusterId, 'hex'), this.namespace)
    const stored = await this.#openStorage(store)
    this.#storage = stored
    options.signal?.throwIfAborted()
    await checkNotDeleted(stored, this.options, this.node.deletions)
    const reopen = async (): Promise<GroupStorage> => await this.#openStorage(store)
    return this.#storage = await storageOfChosenGroup(stored, { ...this.#choice(store), now: clock.wall(), newId, reopen })
  }

  #choice (store: OrderedStore): Pick<ChosenGroupPorts, 'options' | 'store' | 'warn'> {
    return { options: this.options, store, warn: message => { this.node.warn(message, 'chosenGroup') } }
  }

  /** Begins to answer peers, and opens the group if the storage has one. */
  async #resume (store: OrderedStore, storage: GroupStorage): Promise<void> {
    this.member.groupId = storage.identity?.clusterId
    this.formation.start(storage)
    // A node with an identity never forms again, or it could found a second group beside its own.
    if (storage.identity !== undefined) {
      const mark = await readDamageMark(storage)
      if (mark?.isFinal === true) throw mark.damage
      const data = storage.isEmpty ? 'without data so far' : 'with the data on this disk'
      const detail = `continues in cluster ${hex(storage.identity.clusterId).slice(0, 8)} ${data}`
      this.formation.emit({ phase: 'restored', detail, elapsedMs: 0 })
      this.member.isRestarted = true
      await OpenGroup.open(this, storage, { scrubsAll: mark !== undefined })
      if (mark !== undefined) await writeDamageMark(store, storage, undefined)
      const { voters, outgoing } = this.group?.status().configuration ?? { voters: [], outgoing: [] }
      const warning = foundersWarning(this.namespace, storage.identity.clusterId, voters, this.options.bootstrap.expect)
      if (warning !== undefined) this.node.warn(warning, 'founders')
      // The only voter need not wait for another leader.
      if (voters.length === 1 && outgoing.length === 0) this.openGroup?.hurryElection(voters[0])
    }
  }

  /** Does the next step of this node's life in the namespace. If it fails, so does the handle. */
  #run (step: () => Promise<void>): void {
    this.#running = step().catch((error: Error) => { if (!this.member.isStopping) this.#fail(error) })
  }

  /** Forms or joins a group. */
  async #form (storage: GroupStorage): Promise<void> {
    const { member, formation } = this
    const abort = new AbortController()
    // Each request to a peer adds a listener.
    setMaxListeners(0, abort.signal)
    this.#phase = { name: 'forming', abort }
    const outcome = await formation.form(abort.signal)
    if (outcome.kind === 'join') this.#setGroup('joining', outcome.clusterId)
    // A member that has missed the deletion may still offer its group.
    if (await this.node.deletions?.has(outcome.clusterId) === true) throw deletedError(this.namespace)
    const { incarnation } = outcome
    await this.node.forming.batcher.join()
    await storage.create({ clusterId: outcome.clusterId, incarnation }, outcome.kind === 'founded' ? outcome.genesis : undefined)
    await this.#nextStep()
    // Everything else uses the array of the storage, too. Another copy would take 200 bytes.
    const { clusterId } = storage.identity ?? outcome
    member.groupId = clusterId
    member.isJustFounded = outcome.kind === 'founded'
    formation.formed(clusterId)
    await OpenGroup.open(this, storage)
    if (outcome.kind === 'founded') this.openGroup?.hurryElection(firstLeader(clusterId, outcome.founders))
  }

  onOpened (open: OpenGroup): void {
    this.#phase = { name: 'open', open }
    this.member.group = open.group
    this.member.upToDateAt = -Infinity
  }

  /** The cluster id is set before the state changes, because from then on members of that group serve this node's callers. */
  #setGroup (state: ClusterState, clusterId: Uint8Array | undefined): void {
    if (clusterId !== undefined) this.member.groupId = clusterId
    this.member.setState(state)
  }

  onBarred (barred: boolean): void { this.member.setBarred(barred) }

  /** Comes back as a new member, unless this node is leaving or closing. Without a group, a repair has taken over. */
  onEnded (winner: Uint8Array | undefined): void {
    if (!this.member.isStopping && this.group !== undefined) this.#run(async () => { await this.#ended(winner) })
  }

  async #ended (winner: Uint8Array | undefined): Promise<void> {
    if (this.#onLeft !== undefined) {
      this.#onLeft()
      return
    }
    const { machine } = this.options
    // A state machine of the program's own still holds the state of the old membership, and only the program can clear it.
    const comesBack = machine === undefined || machine.reset !== undefined
    await this.#retire(comesBack ? 'joining' : 'removed', winner)
    await (comesBack ? this.#comeBack() : this.#closeMachine())
  }

  /** The group has stopped because of damage. From now on, the other members serve this node's callers. */
  #onDamage (damage: StoreCorruptError): void {
    const before = this.#running
    this.member.damage = damage.message
    const closing = this.#closeGroup('joining')
    this.#run(async () => {
      await Promise.all([before, closing])
      await this.#runRepair(await this.#prepareRepair(damage))
    })
  }

  /** Closes the storage, and finds out whether this member can repair itself. See {@link Repair.prepare}. */
  async #prepareRepair (damage: StoreCorruptError): Promise<Repair> {
    const { member, access, peers, node, options, log, formation } = this
    member.damage = damage.message
    await this.#storage?.close()
    this.#storage = undefined
    const onDamage = (text: string | undefined): void => { member.damage = text }
    const repair = new Repair({ member, access, peers, node, options, log, formation, onDamage }, damage)
    this.#phase = { name: 'repairing', repair }
    const storage = await repair.prepare(this.#storageOptions, this.isMachineUsed)
    member.groupId = storage.identity?.clusterId
    formation.start(storage)
    member.setState('joining')
    return repair
  }

  async #runRepair (repair: Repair): Promise<void> {
    this.member.groupId = await repair.run()
    this.repairs++
    await this.#comeBack()
  }

  /**
   * Leaves the group for good, and closes. Afterwards the disk may be deleted. A later `join` comes back as a new member. A second
   * call waits for the first, and tries by itself if that fails.
   *
   * @throws MembershipError or NoLeaderError: nothing has changed, and this node is still a member
   */
  async leave (options: LeaveOptions): Promise<void> {
    // Its signal may abort at any time, and it would then leave without having asked the group.
    if (options.force && options.signal !== undefined) await this.#leaveOnce(options)
    else await inTurn(this.node, options, async limits => { await this.#leaveOnce(limits) })
  }

  async #leaveOnce (options: LeaveOptions): Promise<void> {
    const { clock, deadlines } = this.node
    const endsAt = clock.now() + options.timeoutMs
    const limits = (): LeaveOptions => ({ ...options, timeoutMs: Math.max(1, Math.ceil(endsAt - clock.now())) })
    const late = (): Error => new MembershipError(`This node is leaving ${this.namespace} already`)
    while (this.#hasLeft !== undefined) {
      if (await bounded(this.#hasLeft, { deadlines, ms: limits().timeoutMs, signal: options.signal, late })) return
    }
    const leaving = this.#leave(limits())
    this.#hasLeft = leaving.then(() => true, () => {
      this.#hasLeft = undefined
      return false
    })
    await leaving
  }

  async #leave (options: LeaveOptions): Promise<void> {
    this.member.checkOpen()
    let isOut = false
    const removed = new Promise<void>(resolve => {
      this.#onLeft = () => {
        isOut = true
        resolve()
      }
    })
    try {
      await requestRemoval(this, removed, options)
    } catch (error) {
      // The removal may have been committed although the response was lost.
      if (!isOut && (!options.force || this.member.isStopping)) {
        this.#onLeft = undefined
        throw error
      }
      this.log('leaves although the group did not confirm it: %s', (error as Error).message)
    }
    // After a close, the storage may belong to the next handle. The next handle learns of the removal from the group.
    if (this.group !== undefined && !this.member.isStopping) {
      const retiring = this.#retire('removed')
      this.#running = Promise.allSettled([this.#running, retiring]).then(() => {})
      await retiring
    }
    await this.close()
  }

  /**
   * Closes the group after this node's membership has ended. The data is set aside, because a vote in it must not count for the next
   * incarnation.
   *
   * `winner`: cluster id of the group that has taken over the state.
   */
  async #retire (next: ClusterState, winner?: Uint8Array): Promise<void> {
    const group = this.group as GroupHandle
    const { clusterId } = group
    const { retired } = policyOf(group.status().committedConfiguration).merge ?? {}
    await this.#closeGroup(next, winner)
    // Otherwise a restore could not tell which of the two groups is meant.
    if (winner !== undefined) await this.#endBackupsOf(clusterId, retired)
    // Reset first, because a crash must not leave the machine's stored state without its log.
    if (next === 'joining') await this.machineCalls?.reset()
    const reason = winner === undefined ? 'removed from the group' : `merged into cluster ${hex(winner)}`
    await this.#storage?.setAside({ reason, at: this.node.clock.wall(), rejoin: winner ?? clusterId })
  }

  /** Stops serving from the group at once, and resolves when it is closed. */
  async #closeGroup (next: ClusterState, winner?: Uint8Array): Promise<void> {
    const { member } = this
    const closing = (this.openGroup as OpenGroup).close({ handOver: false })
    this.#phase = { name: 'retired' }
    member.group = undefined
    member.follow(undefined, false)
    this.route.reset()
    this.peers.setSettled(false)
    this.#setGroup(next, winner)
    await closing
  }

  /** Joins as a new member, after the data of the old one was set aside. */
  async #comeBack (): Promise<void> {
    if (this.member.isStopping) return
    const store = this.node.store as OrderedStore
    await this.#anyStorage?.close()
    this.#phase = { name: 'loading' }
    const storage = await this.#openStorage(store)
    this.#storage = storage
    if (this.machineCalls !== undefined) await checkOwnState(this.machineCalls.machine, storage, store)
    await noteOutdatedChoice(storage, this.#choice(store))
    this.formation.start(storage)
    this.log('joins again as a new incarnation')
    await OpenGroup.open(this, storage)
    this.membership?.keep()
  }

  async dropSetAside (incarnation?: string): Promise<void> { await this.#anyStorage?.dropSetAside(incarnation) }

  async #openStorage (store: OrderedStore): Promise<GroupStorage> {
    return await openGroupStorage(store, this.namespace, this.#storageOptions)
  }

  get #storageOptions (): GroupStorageOptions {
    const { snapshots, keys, encryptAtRest } = this.options
    const { newId: randomId, reseals } = this.node
    const share = this.#upkeep
    const migrateRows: GroupStorageOptions['migrateRows'] = async (slot, signal) => {
      await migrateSlot(slot, { share, onProgress: migrationProgress(this, 'the rows that it has set aside', signal) })
    }
    return { retain: snapshots.retain, randomId, log: this.log, share, reseals, migrateRows, ...(encryptAtRest ? { keys } : {}) }
  }

  /** Leaves the marker of a deleted group among the backups. `retiredInto`: the group to which it has committed to give way. */
  async #endBackupsOf (clusterId: Uint8Array, retiredInto?: string): Promise<void> {
    const { backups } = this.options
    if (backups !== undefined) await this.node.backups?.markDeleted(backups, this.namespace, hex(clusterId), retiredInto)
  }

  /** The node has stopped for good, so it must found no group. */
  endForming (failure: Error): void { if (this.#phase.name === 'forming') this.#phase.abort.abort(failure) }

  onGroupFailure (error: Error): void {
    const damage = damageIn(error)
    // A node that leaves or closes must not come back.
    if (damage === undefined || this.isLeaving || this.member.isStopping) this.#fail(error)
    else this.#onDamage(damage)
  }

  /**
   * Deletes the namespace. For the program, it resolves once this member is closed, and has the marker in the place of its data. A peer
   * does not wait for that, and repeats the request by itself.
   */
  async destroy (options: ProcedureOptions): Promise<void> {
    await inTurn(this.node, options, async limits => {
      const isOwn = limits.origin === undefined
      const request = async (timeoutMs: number): Promise<void> => { await this.admin.destroy({ ...limits, timeoutMs }) }
      await (isOwn ? untilDeleted(request, this.node.clock, limits.timeoutMs) : this.admin.destroy(limits))
      // Respond only once the rest is known. A member that has forwarded this request will ask for it.
      this.onDeleted()
      await this.#ending
      if (isOwn) await this.close()
    })
  }

  async transfer (to: string | undefined, options: ProcedureOptions): Promise<void> {
    await inTurn(this.node, options, async limits => { await this.admin.transfer(to, limits) })
  }

  /** The deletion of the group is committed. Members that do not know that yet learn it from this node's marker, so the log may go. */
  onDeleted (): void {
    this.#ending ??= this.#endDeleted().catch((error: Error) => { if (!this.member.isStopping) this.#fail(error) })
  }

  async #endDeleted (): Promise<void> {
    const { member, log, node: { clock, deletions } } = this
    const leaseMs = member.isStopping ? 0 : await restOfDeleted(this, member.signal)
    // If the handle is closing already, the next `join` finds the deletion again.
    if (member.isStopping) return
    member.isDeleted = true
    this.#rest = { at: clock.wall(), leaseMs }
    deletions?.note(member.groupId as Uint8Array, this.#rest)
    logInfo(log, 'the namespace is deleted, and this node erases its data')
    this.membership?.announceDeletion()
    this.close().catch((error: unknown) => { log.error('%s is deleted, but its data is still on this node: %e', this.namespace, error) })
  }

  /** Replaces the data by the marker. */
  async #recordDeletion (): Promise<void> {
    const clusterId = this.member.groupId as Uint8Array
    // First, because a node that has recorded the deletion never opens this group again.
    await this.#endBackupsOf(clusterId)
    await this.node.deletions?.record(this.namespace, clusterId, this.#rest)
    this.node.active.forget(this.namespace)
    await this.machineCalls?.reset()
  }

  /** A `join` that has failed before it used the machine leaves it open, because the program may try again with it. */
  async #closeMachine (): Promise<void> {
    if (this.#isMachineClosed || !(this.#isJoined || this.isMachineUsed)) return
    this.#isMachineClosed = true
    try {
      await this.machineCalls?.machine.close?.()
    } catch (error) {
      if (this.#isJoined && this.member.failure === undefined) throw error
      this.log.error('the state machine could not be closed after a failure: %e', error)
    }
  }

  #onOtherGroups (): void {
    const { list } = this.peers.otherGroups
    const clusterId = this.clusterId as string
    if (list.length > 0) this.node.warn(splitWarning(this.namespace, clusterId, list), 'split')
    this.emit('split', { clusterId, otherGroups: list })
    this.merger.changed()
  }

  onWait (): void {
    const wait = this.access.policy?.merge?.waitsFor
    if (wait === undefined) logInfo(this.log, 'this group waits for no other one any more')
    else if (wait.toMerge !== true) this.node.warn(waitText(this.namespace, wait.clusterId), 'split')
    this.merger.changed()
  }

  #fail (error: Error): void {
    const { member } = this
    if (member.state === 'failed' || member.state === 'closed') return
    member.setFailure(error)
    this.openGroup?.stopWork()
    // Ends the calls that wait for other members.
    void this.#closeGuests()
    logFailure(this.log, { kind: 'group', source: this.namespace, message: 'the group has failed on this node', error })
    member.setState('failed')
    this.emit('failed', error)
    member.wake()
  }

  emit<T> (type: keyof ClusterEvents, detail: T): void { this.cluster.dispatchEvent(new CustomEvent(type, { detail })) }

  /** See `Closable.handOver`. */
  async handOver (): Promise<void> {
    const { group, member, node, options: { timings } } = this
    if (group === undefined || !member.leads(group) || group.status().configuration.voters.length === 1) return
    await group.transfer(undefined, { signal: timeLimit(node.clock, Math.min(CLOSE_TIMEOUT_MS, timings.electionMs)) })
      .catch((error: unknown) => { this.log('the leadership stays here until the group closes: %e', error) })
  }

  /**
   * Closes, because the node stops. Within the node's `stopWindow`, it waits for the leader to move this member's vote, and to answer the
   * writes that this member has forwarded. Their outcome would be unknown once the connections close.
   */
  async stop (): Promise<void> {
    await announceStop(this)
    await this.close()
    const { electionMs, heartbeatMs } = this.options.timings
    // The namespaces in use close last, when the window may be over.
    await this.route.whenWritesAnswered(Math.max(heartbeatMs, Math.min(electionMs, this.node.stopWindow.leftMs())))
  }

  async close (options: AbortOptions = {}): Promise<void> {
    this.#closing ??= this.#closeOnce(options)
    await this.#closing
  }

  async #closeOnce ({ signal }: AbortOptions): Promise<void> {
    const { member, node: { clock } } = this
    // First, so that nothing new starts and all waits end.
    member.stop()
    this.machineCalls?.limitWaits()
    this.node.openings.release(this.namespace)
    if (this.#phase.name === 'forming') this.#phase.abort.abort(new ClosedError(`${this.namespace} is closing`))
    this.route.stop()
    this.machineKind?.close()
    if (this.#onNodeFacts !== undefined) this.node.health?.unwatch(this.#onNodeFacts)
    this.openGroup?.storeUptime()
    this.openGroup?.stopWork()
    await this.#running
    await this.#nextStep()
    // Made here if there is none yet, so that a group that comes into sight later finds a closed one.
    await this.merger.close()
    await this.formation.close()
    this.peers.close()
    const isUncontacted = this.group?.status().term === 0
    try {
      const limit = timeLimit(clock, Math.min(CLOSE_TIMEOUT_MS, this.options.timings.electionMs * 2))
      const handOver = !member.isDeleted
      await this.openGroup?.close({ handOver, signal: signal === undefined ? limit : AbortSignal.any([signal, limit]) })
    } finally {
      await this.#nextStep()
      await this.#anyStorage?.close()
      await this.#releaseKey(isUncontacted)
      await this.#closeGuests()
      await this.#end()
    }
  }

  /** See `FormationRecordStore.releaseKey`. `isUncontacted`: the group was open, and no member has sent it anything. */
  async #releaseKey (isUncontacted: boolean): Promise<void> {
    const [storage, { clusterId, poolSettings }] = [this.#storage, this.options]
    if (storage === undefined || this.node.store?.failure !== undefined) return
    const isChosen = clusterId !== undefined && poolSettings === undefined && storage.setAsideData.length === 0
    await this.formation.record.releaseKey(storage, isUncontacted && isChosen).catch((error: unknown) => {
      this.log.error('%s has no data on this node, but its next start needs the same key: %e', this.namespace, error)
    })
  }

  async #end (): Promise<void> {
    const { member } = this
    this.node.deletions?.closed(this.namespace)
    try {
      if (member.isDeleted) await this.#recordDeletion().finally(async () => { await this.#closeMachine() })
      else if (this.options.machine !== undefined) await this.#closeMachine()
    } finally {
      member.leading = false
      member.setState('closed')
      member.wake()
      this.onClosed()
    }
    if (member.isDeleted) this.emit('deleted', { clusterId: member.clusterId })
  }
}

/**
 * Returns the founder that leads a new group first. All founders agree on it. It depends on the cluster id, which is a hash, so that the
 * leaders of many groups are spread over their founders.
 */
function firstLeader (clusterId: Uint8Array, founders: readonly MemberId[]): MemberId {
  return founders[((clusterId[0] << 8) + clusterId[1]) % founders.length]
}
