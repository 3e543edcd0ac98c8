import { isLargeAnswer } from '../requests/protocol/answer-size.js'
import { InvalidArgumentError, UnavailableError } from '../errors.js'
import { checkMachineVersion, machineVersionOf } from '../base/machine-version.js'
import { forCaller, traceCalls, traceStream } from '../base/caller-stack.js'
import { checkOptions, checkSignal } from '../base/arguments.js'
import { copyOf } from '../base/bytes.js'
import { backupStream } from '../backup/backup.js'
import { availabilityOf, knowsCutOff } from '../requests/member/availability.js'
import { checkLeave, memberChanges, requestVote } from '../requests/protocol/member-changes.js'
import { whenReady } from '../requests/member/when-ready.js'
import { HeldWrites } from '../requests/member/held-writes.js'
import { FirstLeaderWait } from '../requests/member/first-leader-wait.js'
import { raiseMachineVersion } from '../requests/member/machine-version.js'
import { emptyPolicy } from '../access/policy.js'
import { policyOf, viewPolicy } from '../access/policy-edits.js'
import { checkCommand, checkKey, checkKvCommand } from '../api/kv-limits.js'
import { SCHEDULED_BACKUPS } from '../api/backup-options.js'
import { MEMBER_POLL_MS, sessionAttemptMs } from '../requests/handle/waits.js'
import { INTERNALS } from './context/internals.js'
import { checkPeer } from '../api/options.js'
import { checkExpectedIndex } from '../api/validate.js'
import { LongPolls } from '../requests/handle/long-polls.js'
import { GatheredReads } from '../requests/handle/gathered-reads.js'
import { GatheredWrites } from '../requests/handle/gathered-writes.js'
import { AdminHandle } from '../requests/handle/admin-handle.js'
import { PIPE_END } from '../requests/handle/pipe-end.js'
import { ownAnswer, ownLargeAnswer } from '../kv/local/own-answer.js'
import { readQuota, toSetQuota } from '../requests/handle/quota.js'
import { openSession } from '../requests/handle/session.js'
import { connectionsTo, emptyStats, relayedLinks, viewMembers, viewStats } from '../requests/protocol/group-view.js'
import { GuardedEmitter } from '../base/guarded-emitter.js'
import { readResult } from '../requests/protocol/kv-results.js'
import { queryNames, withoutStaleness } from '../requests/protocol/queries.js'
import { quotaStatus } from '../requests/protocol/quota-results.js'
import { NotMemberError } from '../base/request-errors.js'
import { checkVerify } from '../requests/protocol/verification.js'
import { COMMAND_SET } from '../base/command-set.js'
import { damageIn } from '../storage/index.js'
import { CronScheduler } from '../recipes/cron/scheduler.js'
import { checkReady } from '../api/ready-options.js'
import { OutgoingWrite } from '../requests/protocol/outgoing-write.js'
import { PendingWrite } from '../requests/protocol/pending-write.js'
import { printAs } from '../base/print-as.js'
import { SIGNS, signsOf } from './change-signs.js'
import { successorIn } from '../recovery/restore/closing.js'
import { withConditions } from '../requests/protocol/health-conditions.js'
import type { PeerId } from '@libp2p/interface'
import type { EventHandler, TypedEventEmitter } from 'main-event'
import type { Share } from '../scheduling/scheduler.js'
import type { BackupSchedule } from '../backup/schedule/backup-schedule.js'
import type { MemberView } from './context/member-state.js'
import type { MemberChanges } from '../requests/protocol/member-changes.js'
import type { PolicyEdit } from '../access/policy-edits.js'
import type {
  ApplyOptions, ChangeOptions, Cluster as ClusterApi, ClusterEvents, ClusterState, ClusterStats, GroupPolicy, LeaveOptions, Member,
  ReadyOptions, Session, SessionOptions, Verification, VerifyOptions, VoteResult, WriteOptions
} from '../api/api.js'
import type { MemberInternals, WithInternals } from './context/internals.js'
import type { QuotaOptions, QuotaStatus } from '../api/quota.js'
import type { ChangedPolicy } from '../requests/handle/admin-handle.js'
import type { BacklogContext } from '../requests/handle/backlog.js'
import type { PipeEnd } from '../requests/handle/pipe-end.js'
import type { Proposed } from '../requests/protocol/proposed.js'
import type { SessionInit } from '../requests/handle/session.js'
import type { RequestOptions } from '../requests/protocol/leader-call.js'
import type { Answer, Query, QueryType } from '../requests/protocol/queries.js'
import type { NodePresence } from '../recipes/cron/scheduler.js'
import type { SnapshotReader } from '../backup/backup.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { AskOptions, CommandSource, HandleContext, ProposeOptions } from '../requests/handle/handle-context.js'
import type { ClusterHost } from './cluster-host.js'

type ListenerOptions = Parameters<TypedEventEmitter<ClusterEvents>['addEventListener']>[2]

/** Longest time in which a member takes a snapshot for a backup, in ms. */
const SNAPSHOT_MS = 5 * 60_000

const EVENTS = Object.keys({
  deleted: true, failed: true, formation: true, leader: true, members: true, split: true, state: true
} satisfies Record<keyof ClusterEvents, true>)

/** A member's handle on a namespace; see {@link ClusterApi}. */
export class Cluster extends AdminHandle implements ClusterApi, WithInternals<MemberInternals> {
  static { printAs(this, 'Cluster', ['namespace', 'state'], ['isEncrypted']) }
  static { traceCalls(this.prototype, { except: ['apply', 'ask', 'barrier'] }) }

  readonly namespace: string
  protected readonly pollMs = MEMBER_POLL_MS
  readonly #member: MemberView
  #madeWrites: GatheredWrites | undefined
  #madeReads: GatheredReads | undefined
  #madePolls: LongPolls | undefined
  #leaderWait: FirstLeaderWait | undefined
  #heldWrites: HeldWrites | undefined
  /** Exists while there are listeners, because it takes 2 KB. */
  #events: TypedEventEmitter<ClusterEvents> | undefined

  constructor (private readonly host: ClusterHost) {
    super()
    this.#member = host.member
    this.namespace = host.member.namespace
  }

  protected get context (): HandleContext {
    const { member: { signal }, node: { clock, random, newId, self, work }, log, options: { limits, requestMs } } = this.host
    const whyUnserved = (): string => this.#whyLeaderless()
    const clusterId = (): string | undefined => this.host.servingGroup
    const isCutOff = async (): Promise<boolean> => knowsCutOff(this.host)
    const maxOperations = limits.batch
    return { self: self.toString(), clock, random, newId, log, work, signal, maxOperations, requestMs, whyUnserved, isCutOff, clusterId }
  }

  get clusterId (): string | undefined { return this.#member.clusterId }
  get isEncrypted (): boolean { return this.host.options.keys !== undefined }
  get limits (): ClusterApi['limits'] { return { ...this.host.options.limits } }

  get [SCHEDULED_BACKUPS] (): BackupSchedule | undefined { return this.host.openGroup?.backups }

  get [INTERNALS] (): MemberInternals {
    const { host } = this
    return {
      rollout: () => host.formation.rollout, whyBehind: () => host.whyBehind, readWork: async () => await host.kv.readWork(),
      isChangingLeader: () => host.openGroup?.isChangingLeader === true,
      isWaiting: () => this.#waitsFor !== undefined
    }
  }

  get [SIGNS] (): unknown[] | undefined { return signsOf(this.host) }

  get [PIPE_END] (): PipeEnd {
    const { signal, isForming, awaitsFirstLeader } = this.#member
    const waitsForLeader = awaitsFirstLeader && this.host.options.hasRequestTimeout !== true
    const starting = isForming ? 'forming' : waitsForLeader ? 'resuming' : undefined
    const { writes: { counters }, options: { requestMs }, servingGroup } = this.host
    return {
      signal, starting, servingGroup, counters, requestMs,
      whyUnserved: () => this.#whyLeaderless(),
      write: async (_what, bytes, kv, options) => await this.#writeWhenStarted(options, () => this.#write(bytes, kv, options)),
      ask: async (query, options) => {
        if (this.#mustWaitToAsk(query)) await this.#whenStarted(options)
        return await this.#ask(query, options)
      },
      barrier: async options => {
        if (this.#isStarting) await this.#whenStarted(options)
        return await this.#barrier(options)
      }
    }
  }

  /** Returns a scheduler for the cron jobs of the namespace. It runs while this member leads. */
  makeScheduler (presence: NodePresence): CronScheduler { return new CronScheduler(this.recipes, presence, this.#share) }

  get #share (): Share { return this.host.node.scheduler.serving(this.namespace) }

  async apply (command: Uint8Array, options?: WriteOptions & ApplyOptions): Promise<Proposed> {
    checkOptions(options, ['signal', 'forward', 'needsVersion', 'timeoutMs'], 'the options of apply')
    checkCommand(command, this.host.options.limits)
    if (this.host.options.machine === undefined) {
      throw new InvalidArgumentError(`${this.namespace} has the built-in KV: use set, delete or batch; ` +
        'apply is for a namespace that was joined with a machine of your own')
    }
    // Copied before the first wait, because the caller may reuse its buffer as soon as this call returns.
    const own = copyOf(command)
    try {
      return await this.#writeWhenStarted(options, () => {
        this.host.machineKind?.checkCommand(own)
        return this.#writes.apply(own, options)
      })
    } catch (error) {
      throw forCaller(error, options)
    }
  }

  /** Not `async`, because each waiting function takes about 400 bytes, and a burst has hundreds of thousands of calls. */
  propose (what: string, command: Uint8Array, options?: ProposeOptions, source?: CommandSource): Promise<Proposed> {
    try {
      this.host.kv.checkBuiltIn(what)
      const checked = checkKvCommand(command, this.host.options.limits, source)
      // The caller may change the objects in `checked` while the write waits.
      const decoded = this.#isStarting ? undefined : checked
      return this.#writeWhenStarted(options, () => this.#writes.propose(what, command, options, decoded))
    } catch (error) {
      return Promise.reject(error)
    }
  }

  async ask<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    if (query.type !== 'machine') this.host.kv.checkBuiltIn(queryNames[query.type])
    if ('key' in query) checkKey(query.key, this.host.options.limits)
    try {
      if (this.#mustWaitToAsk(query)) await this.#whenStarted(options)
      return await ('waitMs' in query && query.waitMs > 0 ? this.#polls : this.#reads).ask(query, options)
    } catch (error) {
      throw forCaller(error, options)
    }
  }

  #mustWaitToAsk<K extends QueryType> (query: Query<K>): boolean {
    // A member serves these from its own disk, without a leader.
    const isLocal = query.type === 'changes' || ('consistency' in query && query.consistency === 'stale')
    return isLocal ? this.#member.isForming : this.#isStarting
  }

  get #polls (): LongPolls {
    const { namespace, pollMs } = this
    return this.#madePolls ??= new LongPolls({ ...this.context, namespace, pollMs, ask: (query, options) => this.#ask(query, options) })
  }

  async #ask<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    // A node outside the group has no state, or one that gets no more changes. It does not answer even stale reads.
    if (this.#member.isGuest) return await this.#askMembers(query, options)
    const limits = this.#requestOptions(options)
    const timeoutMs = limits.timeoutMs + ('waitMs' in query ? query.waitMs : 0)
    try {
      const answer = await this.host.queries.ask(query, { ...limits, timeoutMs, elsewhere: true, failsIfBusy: options?.failsIfBusy })
      return isLargeAnswer(query.type, answer) ? await ownLargeAnswer(query.type, answer, this.#share) : ownAnswer(query.type, answer)
    } catch (error) {
      // This node was removed while the query waited, or the query has found damage.
      const isOut = error instanceof NotMemberError || (this.#member.isGuest && damageIn(error) !== undefined)
      if (isOut) return await this.#askMembers(query, options)
      throw error
    }
  }

  async #askMembers<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    try {
      return await this.host.guest.ask(withoutStaleness(query), options)
    } catch (error) {
      // The reason for the failure says more than that the client was closed.
      if (this.#member.state === 'failed') this.#member.checkOpen()
      throw error
    }
  }

  async setQuota (limits: QuotaOptions, options?: AbortOptions): Promise<void> {
    readResult((await this.propose('setQuota', toSetQuota(limits, options), options)).result)
  }

  async quota (options?: AbortOptions): Promise<QuotaStatus> { return await readQuota(this, options) }
  localQuota (): QuotaStatus { return quotaStatus(this.host.kv.state?.quota) }

  async session (options?: SessionOptions): Promise<Session> {
    const { requestMs } = this.host.options
    const propose: SessionInit['propose'] = async (what, command, options) => await this.propose(what, command, options)
    return await openSession({
      handle: this, context: this.context, pollMs: this.pollMs, requestMs, propose,
      attemptMs: sessionAttemptMs(requestMs)
    }, options)
  }

  async barrier (options?: AbortOptions): Promise<number> {
    checkSignal(options, 'barrier')
    try {
      if (this.#isStarting) await this.#whenStarted(options)
      return await this.withMirrors(await this.#reads.barrier(options ?? undefined), options)
    } catch (error) {
      throw forCaller(error, options)
    }
  }

  async #barrier (options: AskOptions): Promise<number> {
    const index = await this.host.reads.barrier(this.#requestOptions(options))
    // The program reads its own state machine next, and that is about to be closed and reset.
    if (this.#member.group === undefined) {
      throw new UnavailableError(`The membership of this node in ${this.namespace} ended during a barrier: try again`)
    }
    return index
  }

  async latestRevision (options?: AbortOptions): Promise<number> {
    this.host.kv.checkBuiltIn('watch')
    if (this.#isStarting) await this.#whenStarted(options)
    const { revision } = await this.host.reads.latest(this.#requestOptions(options))
    if (revision === undefined) throw new UnavailableError(`${this.namespace} is being loaded on this node: try again`)
    return revision
  }

  backup (options?: AbortOptions): AsyncIterable<Uint8Array> {
    checkSignal(options, 'backup')
    const { namespace, host: { snapshots, options: { keys, poolSettings } } } = this
    const takeSnapshot = async (): Promise<SnapshotReader> => {
      if (this.#isStarting && !this.#member.isDirectoryLost) await this.#whenStarted(options)
      const limits = this.#member.isDirectoryLost ? { signal: options?.signal } : this.#requestOptions(options)
      return { ...await snapshots.take({ ...limits, timeoutMs: SNAPSHOT_MS }), poolSettings: poolSettings?.() }
    }
    return traceStream(backupStream({ namespace, keys, takeSnapshot, signal: options?.signal }), options)
  }

  isLeader (): boolean { return this.#member.state === 'leader' }
  leader (): PeerId | undefined { return this.#member.leader }
  state (): ClusterState { return this.#member.state }

  async waitForLeader (options?: AbortOptions): Promise<PeerId> {
    checkSignal(options, 'waitForLeader')
    // No timeout: a group that is forming may take longer than any one request should.
    return await this.#member.whenLeader(Infinity, options?.signal)
  }

  members (): Member[] {
    const { member: { group }, peers } = this.host
    return group === undefined ? [] : viewMembers(group, peers.addressesOf, this.host.node.names)
  }

  async joinVoter (options?: AbortOptions): Promise<VoteResult> {
    checkSignal(options, 'joinVoter')
    if (this.#isStarting) await this.#whenStarted(options)
    const { timeoutMs, signal } = this.#requestOptions(options)
    const { host, namespace } = this
    signal?.throwIfAborted()
    host.isWanted = true
    host.membership?.onWanted()
    if (await host.member.whenMember(() => !host.isWanted, timeoutMs, signal)) {
      return await requestVote(this.memberChanges(), host.node.self, { signal })
    }
    return { voter: false, reason: `No leader of ${namespace} has confirmed yet that this node is still a member: it goes on asking` }
  }

  async leave (options?: LeaveOptions): Promise<void> {
    this.host.member.checkOpen()
    await this.host.leave({ ...checkLeave(options), hasDefaultTimeout: options?.timeout === undefined })
  }

  async destroy (options?: AbortOptions): Promise<void> {
    checkSignal(options, 'destroy')
    const { clusterId } = this
    if (this.#isStarting) await this.#whenStarted(options)
    await this.host.destroy({ timeoutMs: this.host.options.requestMs, hasDefaultTimeout: true, signal: options?.signal, clusterId })
  }

  async ready (options?: ReadyOptions): Promise<void> { await whenReady(this.host, this, checkReady(options)) }

  async verify (options?: VerifyOptions): Promise<Verification> {
    const limits = checkVerify(options)
    if (this.#member.awaitsFirstLeader && options?.timeout === undefined) await this.#whenStarted({ signal: limits.signal })
    if (!this.#member.isForming) return await this.host.admin.verify(limits)
    // Only the caller's own timeout includes the wait for the group.
    const { clock } = this.host.node
    const endsAt = options?.timeout === undefined ? Infinity : clock.now() + limits.timeoutMs
    await this.#member.whenFormed(limits.signal, endsAt - clock.now())
    return await this.host.admin.verify({ ...limits, timeoutMs: Math.min(limits.timeoutMs, endsAt - clock.now()) })
  }

  async raiseMachineVersion (version: number, options?: AbortOptions): Promise<void> {
    checkSignal(options, 'raiseMachineVersion')
    const { reads, log, options: { machine, machineVersion: known = 0 } } = this.host
    if (machine === undefined) throw new InvalidArgumentError(`${this.namespace} has the built-in KV, which has no version to raise`)
    if (checkMachineVersion(version, 'version') > known) {
      throw new InvalidArgumentError(`Cannot raise ${this.namespace} to version ${version}: this program knows only version ${known}`)
    }
    if (this.#isStarting) await this.#whenStarted(options)
    const limits = this.#requestOptions({ signal: options?.signal })
    await raiseMachineVersion(this.host, version, limits)
    // The barrier lets `stats()` show the version. Its error is only logged, because the raise itself has succeeded.
    await reads.barrier(limits).catch((error: unknown) => { log('this member has not applied the raise yet: %e', error) })
  }

  async transferLeadership (to?: PeerId | string, options?: AbortOptions): Promise<void> {
    checkSignal(options, 'transferLeadership')
    const peer = to === undefined ? undefined : checkPeer(to, 'to').toString()
    if (this.#isStarting) await this.#whenStarted(options)
    await this.host.transfer(peer, { ...this.#requestOptions(options), hasDefaultTimeout: true })
  }

  policy (): GroupPolicy {
    const { group } = this.#member
    return viewPolicy(group === undefined ? emptyPolicy : policyOf(group.status().configuration))
  }

  get #waitsFor (): string | undefined {
    const { member, access } = this.host
    return member.group && (access.waitsFor ?? successorIn(access.policy))
  }

  /** A field that can change while the group rests also needs a value in {@link signsOf}. */
  stats (): ClusterStats {
    const { member: { group, state }, access, formation, membership, peers, route, node, atRest, setAside } = this.host
    const availability = { ...availabilityOf(this.host) }
    delete availability.uncounted
    const stats = group === undefined
      ? emptyStats(this.namespace, state)
      : viewStats(group, {
        state,
        provisional: access.isProvisional,
        otherGroups: peers.otherGroups.list,
        refused: access.refused,
        ...availability,
        needsDecision: membership?.stranded,
        connections: connectionsTo(group.status().configuration, node.self.toString(), node.components.connectionManager)
      })
    const lost = (stats.unreachable ?? []).map(peer => [peer, node.engine?.network.downSince?.(peer)]).filter(([, at]) => at !== undefined)
    if (lost.length > 0) Object.assign(stats, { unreachableSince: Object.fromEntries(lost) })
    if (knowsCutOff(this.host)) Object.assign(stats, { cutOff: true })
    const waitsFor = this.#waitsFor
    if (waitsFor !== undefined) Object.assign(stats, { waitsFor }, access.waitsFor === undefined ? { hasGivenWay: true } : {})
    if (formation.missingPath !== undefined) Object.assign(stats, { missingPath: formation.missingPath })
    if (membership?.joinRefusal !== undefined) Object.assign(stats, { joinRefusal: membership.joinRefusal })
    if (this.host.options.isOptional || node.pools.hasOptional(this.namespace)) Object.assign(stats, { optional: true })
    const { catchUp, machineKind } = this.host
    if (machineKind?.kind !== undefined) Object.assign(stats, { machineKind: machineKind.kind })
    if (catchUp !== undefined) Object.assign(stats, { catchUp })
    if (group !== undefined && this.host.options.machine !== undefined) {
      const machineVersion = machineVersionOf(group.status().committedConfiguration)
      Object.assign(stats, { machineVersion, knownMachineVersion: this.host.options.machineVersion ?? 0 })
    }
    if (node.space !== undefined) Object.assign(stats, { disk: node.space.stats() })
    if (node.health?.isStalled === true) Object.assign(stats, { diskStalled: true })
    const machineHang = this.host.openGroup?.hang
    if (machineHang !== undefined) Object.assign(stats, { machineHang })
    const late = node.health?.lateness
    if (late !== undefined) Object.assign(stats, { late })
    const relayed = group === undefined ? [] : relayedLinks(stats.configuration, node.health?.facts.paths ?? [])
    if (relayed.length > 0) Object.assign(stats, { relayed })
    const cronJobsAhead = this.host.kv.scheduler?.jobsAhead ?? 0
    if (cronJobsAhead > 0) Object.assign(stats, { cronJobsAhead })
    const snapshotFailure = this.host.openGroup?.snapshotAlarm?.message
    if (snapshotFailure !== undefined) Object.assign(stats, { snapshotFailure })
    const digestFailure = this.host.openGroup?.scrubber.digestAlarm?.message
    if (digestFailure !== undefined) Object.assign(stats, { digestFailure })
    const backups = this.host.openGroup?.backups?.stats()
    if (backups !== undefined) Object.assign(stats, { backups })
    const accepts = access.policy?.merge?.accepts ?? []
    const pendingMerges = accepts.length === 0 ? {} : { pendingMerges: accepts }
    const quota = this.localQuota()
    const optional = { ...pendingMerges, ...quota.usage === undefined ? {} : { quota }, ...this.#soundness() }
    const all = { ...stats, ...optional, ...this.host.writes.counters, atRest, setAside, servedThrough: route.servedThrough?.toString() }
    return withConditions(all, { whyBehind: this.host.whyBehind, isChangingLeader: this.host.openGroup?.isChangingLeader })
  }

  async dropSetAside (incarnation?: string): Promise<void> {
    await this.host.dropSetAside(incarnation)
  }

  async close (options?: AbortOptions): Promise<void> {
    checkSignal(options, 'close')
    await this.host.close(options)
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  addEventListener<T extends keyof ClusterEvents> (
    type: T, listener: EventHandler<ClusterEvents[T]> | null, options?: ListenerOptions
  ): void {
    this.#events ??= new GuardedEmitter<ClusterEvents>(this.host.log)
    this.#events.addEventListener(type, listener, options)
  }

  removeEventListener<T extends keyof ClusterEvents> (
    type: T, listener?: EventHandler<ClusterEvents[T]> | null, options?: ListenerOptions
  ): void {
    const events = this.#events
    events?.removeEventListener(type, listener, options)
    if (events !== undefined && EVENTS.every(type => events.listenerCount(type) === 0)) this.#events = undefined
  }

  listenerCount (type: string): number { return this.#events?.listenerCount(type) ?? 0 }
  dispatchEvent (event: Event): boolean { return this.#events?.dispatchEvent(event) ?? true }
  safeDispatchEvent<Detail> (type: keyof ClusterEvents, detail?: { detail?: Detail }): boolean {
    return this.#events?.safeDispatchEvent(type, detail) ?? true
  }

  /** Returns the statistics about damage and versions that there are. */
  #soundness (): Pick<ClusterStats, 'comparedAt' | 'damage' | 'dispute' | 'outdated' | 'repairs'> {
    const { member: { damage, leading }, membership, repairs, openGroup } = this.host
    const { dispute, comparedAt } = openGroup?.scrubber ?? {}
    const outdated = leading ? membership?.commandSets?.lacking(COMMAND_SET) ?? [] : []
    return {
      ...(damage === undefined ? {} : { damage }),
      ...(dispute === undefined ? {} : { dispute }),
      ...(comparedAt === undefined ? {} : { comparedAt }),
      ...(repairs === 0 ? {} : { repairs }),
      ...(outdated.length === 0 ? {} : { outdated })
    }
  }

  protected memberChanges (): MemberChanges {
    return memberChanges(async (changes, { signal, ...options }) => {
      if (this.#isStarting) await this.#whenStarted({ signal })
      await this.host.admin.changeMembers(changes, { ...this.#requestOptions({ signal }), ...options })
    })
  }

  get #writes (): GatheredWrites {
    return this.#madeWrites ??= new GatheredWrites({
      ...this.#backlogContext,
      slowPathBytes: () => this.host.route.slowPathBytes,
      sendWrite: (_what, bytes, kv, options) => this.#write(bytes, kv, options)
    })
  }

  #write (bytes: Uint8Array, kv: boolean, options: ProposeOptions): Promise<Proposed> {
    const { outgoing = new OutgoingWrite(), signal } = options
    return this.host.writes.propose(PendingWrite.of(bytes), kv, { ...this.#requestOptions(options), outgoing }).catch((error: unknown) => {
      throw outgoing.giveUp(error, this.namespace, signal, () => this.#member.whyUnserved())
    })
  }

  get #reads (): GatheredReads {
    return this.#madeReads ??= new GatheredReads(this.#backlogContext, (query, options) => this.#ask(query, options),
      options => this.#barrier(options))
  }

  get #backlogContext (): BacklogContext {
    const { namespace, host: { member, route, node: { clock, engine, work }, writes: { counters }, options: { requestMs } } } = this
    const whyUnserved = (): string => this.#whyLeaderless()
    const hasLeader = (): boolean => member.leader !== undefined
    // A guest and a member with an intermediary are served by other members, like a client.
    const leaderless = (): Error | undefined => member.isGuest || route.servedThrough !== undefined ? undefined : member.leaderless()
    return { namespace, clock, engine, work, requestMs, counters, whyUnserved, hasLeader, leaderless, isClosed: () => member.isStopping }
  }

  #whyLeaderless (): string { return this.#member.leader === undefined ? this.#member.whyLeaderless() : '' }

  protected async changePolicy (_what: string, edit: PolicyEdit, options: ChangeOptions | undefined): Promise<ChangedPolicy> {
    const expectedIndex = checkExpectedIndex(options)
    if (this.#isStarting) await this.#whenStarted(options)
    await this.host.admin.changePolicy(edit, expectedIndex, this.#requestOptions(options))
    const { access } = this.host
    return { admitsAll: access.admitsAll, bypassesRole: access.bypassesRole(edit) }
  }

  get #isStarting (): boolean { return this.#member.isForming || this.#member.awaitsFirstLeader }

  /** Waits for a group that is forming, and for its first leader, also after a restart. The timeout of the call starts afterwards. */
  async #whenStarted (options: ProposeOptions = {}): Promise<void> {
    const { signal, timeoutMs } = options
    if (this.#member.isForming) await this.#member.whenFormed(signal, timeoutMs)
    if (!this.#member.awaitsFirstLeader || !this.#waitsForLeader(options)) return
    await (this.#leaderWait ??= new FirstLeaderWait(this.host)).wait(signal)
  }

  #waitsForLeader ({ timeoutMs, forward, isLimited }: ProposeOptions = {}): boolean {
    return this.host.options.hasRequestTimeout !== true && timeoutMs === undefined && forward !== false && isLimited !== true
  }

  /** Calls `send` after {@link #whenStarted}, and after the earlier writes that have waited. */
  #writeWhenStarted (options: ProposeOptions | undefined, send: () => Promise<Proposed>): Promise<Proposed> {
    const { isForming, awaitsFirstLeader } = this.#member
    if (isForming || (awaitsFirstLeader && this.#waitsForLeader(options))) {
      return (this.#heldWrites ??= new HeldWrites()).hold(this.#whenStarted(options), send)
    }
    // Before the first leader, a write with a time limit must not end the wait of the others.
    if (!awaitsFirstLeader || this.host.options.hasRequestTimeout === true) this.#heldWrites?.release()
    return send()
  }

  #requestOptions (options: ProposeOptions | undefined): RequestOptions {
    this.#member.checkOpen()
    const timeoutMs = options?.timeoutMs ?? this.host.options.requestMs
    const { attemptMs, signal, forward, clusterId, claims, absorbed, needsVersion } = options ?? {}
    return { timeoutMs, attemptMs, signal, forward, clusterId, claims, absorbed, needsVersion }
  }
}
