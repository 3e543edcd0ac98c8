import { commandSetOf } from '../base/command-set.js'
import { LEAST_COMMAND_SET } from '../base/old-releases.js'
import { logInfo } from '../base/log.js'
import { OUTAGE_NOTICE_MS, Stalls } from '../base/outage-notice.js'
import { KvMachine, quotaBudget } from '../kv/index.js'
import { isUpkeep } from '../kv/definitions/kv-command.js'
import { closesLog, isDeleted } from '../access/policy.js'
import { isMember, peerPart, viewMembers } from '../requests/protocol/group-view.js'
import { incarnationOf } from '../wire/index.js'
import { Stops } from '../base/async/stops.js'
import { GroupUptime } from '../recovery/merge/group-uptime.js'
import { MachineAlarm } from './damage/machine-alarm.js'
import { snapshotNotes } from './own-state.js'
import { HangWatch } from './hang-watch.js'
import { ProgressWatch } from './progress-watch.js'
import { readComparisonNotes } from './damage/comparison-notes.js'
import { Scrubber } from './damage/scrubber.js'
import { VoterReadiness } from './voter-readiness.js'
import { checkBuiltIn, checkStoredKind, recordBuiltIn } from './machine-kind.js'
import { foundedPolicy } from '../access/policy-edits.js'
import { oldSetText } from '../requests/member/old-members.js'
import { checkProgram } from '../requests/member/machine-version.js'
import { Membership } from './membership/membership.js'
import { LeaderQueue } from '../requests/member/leader-queue.js'
import { MovableRequests } from '../requests/member/movable-requests.js'
import { RecentWrites } from '../requests/member/recent-writes.js'
import { scheduleBackups } from '../backup/member/scheduled-backups.js'
import { defaultGroupLimits } from '../engine/index.js'
import { putClockOrigin, readClockOrigin } from '../recovery/restore/clock-origin.js'
import { MachineAdapter } from '../machine/machine-adapter.js'
import type { ClusterEvents } from '../api/api.js'
import type { CatchUpProgress } from '../base/catch-up-progress.js'
import type { Engine, GroupHandle, LeaderChange, Retention } from '../engine/index.js'
import type { ClockOrigin } from '../kv/leader/downtime.js'
import type { MachineCalls } from '../machine/machine-calls.js'
import type { Entry, MemberId } from '../raft/types.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../storage/index.js'
import type { BackupSchedule } from '../backup/schedule/backup-schedule.js'
import type { ComparisonNotes } from './damage/comparison-notes.js'
import { migrationProgress } from './migration-progress.js'
import type { MachineQueries } from '../kv/local/machine-queries.js'
import type { MachineKindGuard } from './machine-kind.js'
import type { MemberState } from './context/member-state.js'
import type { MembershipHost } from './membership/membership.js'
import type { MemberParts } from '../requests/member/member-parts.js'
import type { ResolvedJoinOptions } from '../api/options.js'
import type { QuotaRecord } from '../kv/commands/kv-types.js'

/** Number of election timeouts for which the first founder stands for election by itself. Later, Raft's own timeouts are enough. */
const HURRY_TIMEOUTS = 5

/** Least number of voters with which the others can outvote a wrong one. */
const WATCHING_VOTERS = 3

const isCommand = ({ kind }: Entry): boolean => kind === 'command'
const isWriteToKv = (entry: Entry): boolean => isCommand(entry) && !isUpkeep(entry.data)

/** The namespace that a group belongs to. Its parts outlive the group. */
export interface GroupHost extends MemberParts, MembershipHost {
  readonly member: MemberState
  readonly machineKind: MachineKindGuard | undefined
  readonly machineQueries: MachineQueries | undefined
  /** Exists if the program has a state machine of its own. */
  readonly machineCalls: MachineCalls | undefined
  /** Whether a state machine of the program's own may have got state. */
  isMachineUsed: boolean
  /** Called when the group is open, and before its first event. */
  onOpened: (open: OpenGroup) => void
  /** Called when the group has applied a command that was not in the log at its opening. */
  noteUse: () => void
  onGroupFailure: (error: Error) => void
  /** Called when the group has begun to wait for another one, or has stopped waiting. */
  onWait: () => void
  emit: <T>(type: keyof ClusterEvents, detail: T) => void
}

/** The log gets a checkpoint when it has grown by this many budgets, which is the ratio of the usual limits. */
const LOG_BUDGETS = 4
/** The log keeps more than the history, whose values would otherwise be copied out of it at each checkpoint. */
const TRAILING_BUDGETS = 3
/** With one, the snapshot of a backup would replace the one that a member is still receiving. */
const KEPT_SNAPSHOTS = 2

/** Returns the limits of log and snapshots that follow from a quota, except those that the program has set. */
function retentionFor (
  quota: QuotaRecord | undefined, { fixedLimits }: Pick<ResolvedJoinOptions, 'fixedLimits'>
): Partial<Retention> | undefined {
  const budget = quotaBudget(quota)
  if (budget === undefined) return undefined
  const maxTrailingBytes = Math.min(TRAILING_BUDGETS * budget, defaultGroupLimits.maxTrailingBytes)
  return {
    maxLogBytes: LOG_BUDGETS * budget,
    ...fixedLimits?.trailing === true ? {} : { maxTrailingBytes },
    ...fixedLimits?.retain === true ? {} : { retain: KEPT_SNAPSHOTS }
  }
}

/**
 * The Raft group of one membership, and everything that lives only as long as it does. A node that is removed or repaired closes this
 * object, and opens another one. Most parts are made on first use, because a node may have thousands of idle groups. Each part that runs
 * by itself records its stop in `#stops` when it is made.
 */
export class OpenGroup {
  readonly membership: Membership
  readonly scrubber: Scrubber
  /** Exists once a snapshot of the program's state machine has failed. */
  snapshotAlarm: MachineAlarm | undefined
  readonly #stops = new Stops()
  #backups: BackupSchedule | undefined
  /** Exists until this member has caught up. Copies in a pool have none, because no probe covers them. */
  #readiness: VoterReadiness | undefined
  /** Reports the progress until this member has caught up. For a copy in a pool, it ends when the configuration contains the copy. */
  #progressWatch: ProgressWatch | undefined
  /** Exists if the program has a state machine of its own. */
  #hangWatch: HangWatch | undefined
  #queue: LeaderQueue | undefined
  #movable: MovableRequests | undefined
  /** Whether the log was closed at the last change of leader or configuration. */
  #wasLogClosed = false
  #isRecordingKind = false
  #notesStored: Promise<void> | undefined
  /** Cluster id of the group that this one waited for at the last change of the configuration. */
  #waitedFor: string | undefined
  /** Exists while this member has no leader. */
  #outage: (() => void) | undefined
  readonly #stalls = new Stalls()
  /** The term of the last change of leader or role. */
  #term = 0
  /** Time (monotonic, ms) at which `isChangingLeader` turns false. */
  #changeEndsAt: number | undefined

  private constructor (
    private readonly host: GroupHost, readonly group: GroupHandle, readonly machine: KvMachine | MachineAdapter,
    readonly storage: GroupStorage, private readonly uptime: GroupUptime, readonly writes: RecentWrites, notes: ComparisonNotes
  ) {
    const { member, node, peers, log } = host
    this.#stops.add(uptime)
    this.scrubber = this.#stops.of(new Scrubber({ group, machine, storage, notes, member, node, peers, log }))
    this.membership = new Membership(host, group, uptime, this.#stops)
  }

  /** `scrubsAll`: check the whole state before the group opens, however large it is. */
  static async open (host: GroupHost, storage: GroupStorage, { scrubsAll = false } = {}): Promise<void> {
    const { member: { namespace }, node, options, kv } = host
    const { keys, timings, snapshots, limits, leaseReads } = options
    let open: OpenGroup | undefined
    await checkStoredKind(storage, options.machine === undefined)
    const notes = await readComparisonNotes(storage)
    const share = node.scheduler.upkeep(namespace)
    if (share.isOver) await share.turn()
    const isSuspect = scrubsAll || notes.contradicting.length > 0 || node.store?.isSuspect === true
    const machine = options.machine !== undefined
      ? new MachineAdapter(options.machine, {
        calls: host.machineCalls,
        keepsOpen: true, notes: snapshotNotes(storage, node.store as OrderedStore, host.log),
        hasVersions: options.machineVersion !== undefined,
        clock: node.clock, warn: fault => { node.warn(`The state machine of ${namespace} ${fault}`, 'machine') }
      })
      : new KvMachine({
        namespace, store: node.store as OrderedStore, vault: storage.vault, slot: storage.slot, log: storage,
        scheduler: node.scheduler, clock: node.clock, random: node.random, budgets: node.kvBudgets,
        openingScrub: isSuspect ? undefined : node.scrubs,
        isWatched: !isSuspect && (storage.storedConfiguration?.voters.length ?? 0) >= WATCHING_VOTERS,
        onMigration: migrationProgress(host, 'its rows'),
        onDamage: damage => { if (open !== undefined && open.#isCurrent) open.group.stopDamaged(damage) }
      })
    const clockOrigin = machine instanceof KvMachine ? await readClockOrigin(storage) : undefined
    const uptime = new GroupUptime(node, timings.electionMs)
    await uptime.load(storage)
    const writes = new RecentWrites(node.writeMemory)
    host.isMachineUsed = true
    const clusterId = storage.identity?.clusterId as Uint8Array
    // Before the group is open, so that no unsealed frame of a peer reaches the engine.
    node.keyRings?.open(clusterId, { namespace, keys, isLocalOnly: host.options.isLocalOnly })
    try {
      open = new OpenGroup(host, await (node.engine as Engine).openGroup({
        namespace, storage, machine, timings, snapshots, leaseReads,
        peerId: node.self.toString(),
        closes: closesLog,
        // Without a founding time, the group would take the moment of the raise for it.
        least: { commandSet: LEAST_COMMAND_SET, policy: configuration => foundedPolicy(configuration, 0) },
        checkConfiguration: configuration => {
          if (host.machineKind === undefined) checkBuiltIn(namespace, configuration)
          else host.machineKind.check(configuration)
          checkProgram(namespace, configuration, options.machineVersion)
        },
        hasReaders: machine instanceof KvMachine ? () => kv.hasReaders : undefined,
        onSnapshot: failure => { if (open !== undefined) open.#noteSnapshot(failure) },
        onMark: index => open?.scrubber.onMark(index),
        fingerprints: machine instanceof KvMachine
          ? {
              own: () => machine.fingerprint?.last,
              heard: (member, fingerprint) => { open?.scrubber.fingerprints?.heard(member, fingerprint) },
              isInDoubt: () => open?.isInDoubt ?? notes.contradicting.length > 0
            }
          : undefined,
        copies: {
          isDisputed: () => open?.scrubber.isDisputed === true,
          onInstall: (ops, offer) => { open?.scrubber.onInstall(ops, offer) }
        },
        onApplied: (entries, liveTerm, results) => {
          writes.applied(entries, results)
          if (open !== undefined) open.#noteWork(entries, liveTerm)
        },
        retention: machine instanceof KvMachine ? () => retentionFor(machine.quota, options) : undefined,
        limits: { maxAppendBytes: limits.append }
      }), machine, storage, uptime, writes, notes)
    } finally {
      if (open === undefined) node.keyRings?.close(clusterId)
    }
    open.#start(clockOrigin)
  }

  #start (stored: ClockOrigin | undefined): void {
    const { group, machine, host, host: { formation, kv, member, options } } = this
    host.onOpened(this)
    if (machine instanceof KvMachine) kv.open(group, machine, { stored, store: origin => { this.#storeClock(origin) } })
    else if (host.machineQueries !== undefined) this.#stops.of(host.machineQueries).open(group, machine)
    this.#stops.add(kv)
    if (options.backups !== undefined) this.openBackups()
    let announced: LeaderChange | undefined
    group.addEventListener('leader', ({ detail }) => {
      announced = detail
      if (this.#isCurrent) this.#onLeader(detail)
    })
    group.addEventListener('configuration', ({ detail: { index } }) => { if (this.#isCurrent) this.#onConfiguration(index) })
    group.addEventListener('failed', ({ detail }) => {
      if (this.#isCurrent && host.machineCalls?.isAbandoned !== true) host.onGroupFailure(detail)
    })
    if (host.machineCalls !== undefined) this.#watchHangs(host.machineCalls)
    this.#stops.add(() => { formation.endWait() })
    this.membership.start()
    this.#beginCatchUp()
    // A leader that was announced before the membership was ready for it is announced again.
    const { leader, role, term } = group.status()
    this.#onLeader(announced ?? { leader, role: role === 'leader' ? 'candidate' : role, term })
    this.#noteWait()
    this.#checkDeleted()
    if (member.isStopping) this.stopWork()
  }

  /** Ends everything that runs for the group. A failed group is left like this, because it still serves backups of a lost directory. */
  stopWork (): void { this.#stops.end().catch((error: unknown) => { this.host.log.error('a part did not stop: %e', error) }) }

  /** Stops the work at once, and resolves when the node has nothing of the group left but its storage. */
  async close (options: { readonly handOver: boolean, readonly signal?: AbortSignal }): Promise<void> {
    // A member that comes back waits without a limit, because it uses the same machine again.
    if (this.host.isLeaving) this.host.machineCalls?.limitWaits()
    this.host.snapshots.close()
    try {
      await Promise.all([this.#stops.end(), this.group.close(options)])
      await this.#notesStored
    } finally {
      this.host.node.keyRings?.close(this.group.clusterId)
    }
  }

  /** Whether the namespace still uses this group. It does while the handle closes, because leadership may still be handed over. */
  get #isCurrent (): boolean { return this.host.member.group === this.group }

  /** Exists while the group works, if this member has the option, or has heard from a member that has it. */
  get backups (): BackupSchedule | undefined { return this.#stops.hasEnded ? undefined : this.#backups }

  /** See `FingerprintWatch.isInDoubt`. */
  get isInDoubt (): boolean { return this.scrubber.fingerprints?.isInDoubt === true }

  /** Whether this member knows that the members differ, so that its backups may be wrong. */
  get isDisputed (): boolean { return this.isInDoubt || this.scrubber.dispute !== undefined }

  /** See {@link HangWatch.hang}. */
  get hang (): string | undefined { return this.#hangWatch?.hang }

  get whyBehind (): string | undefined {
    return this.#stops.hasEnded ? undefined : this.hang ?? this.#readiness?.whyBehind() ?? this.#whyOldSet()
  }

  /** A leader of 0.8.0 keeps an old command set while a member is silent, and refuses many calls of this member then. */
  #whyOldSet (): string | undefined {
    if (this.membership.commandSets?.isComplete !== false || this.host.member.leader === undefined) return undefined
    const { configuration, id } = this.group.status()
    const commandSet = commandSetOf(configuration)
    return commandSet < LEAST_COMMAND_SET && isMember(configuration, id) ? oldSetText(this.host, commandSet) : undefined
  }

  /** See `MemberInternals.isChangingLeader`. */
  get isChangingLeader (): boolean { return this.host.node.clock.now() < (this.#changeEndsAt ?? -Infinity) }

  get catchUp (): CatchUpProgress | undefined {
    const { member, reads } = this.host
    // Without a leader or a working disk, nothing moves, and the last progress would be misleading.
    if (this.#stops.hasEnded || member.leader === undefined || reads.diskFault !== undefined) return undefined
    return this.#progressWatch?.progress ?? this.group.snapshotProgressOf(this.group.self)
  }

  get queue (): LeaderQueue {
    const { member, kv, node: { clock }, options: { limits, machine }, writes: { counters } } = this.host
    return this.#queue ??= new LeaderQueue(this.group, {
      clock, counters, maxBytes: limits.uncommitted,
      kv: machine === undefined ? kv : undefined,
      isLeading: () => member.leading && this.#isCurrent
    })
  }

  get movable (): MovableRequests { return this.#movable ??= this.#stops.of(new MovableRequests(this.host)) }

  /** Returns undefined once the work has stopped. */
  openBackups (): BackupSchedule | undefined {
    return this.#stops.hasEnded ? undefined : this.#backups ??= this.#stops.of(scheduleBackups(this.host, this))
  }

  /**
   * Makes the founder `first` stand for election at once, because a group that has just been founded has no leader to wait for. It tries
   * again, more and more rarely, until there is a leader: the others may not have opened their groups yet.
   */
  hurryElection (first: MemberId): void {
    const { group, host: { member, node: { clock, forming }, options: { timings: { heartbeatMs, electionMs } } } } = this
    if (group.self !== first) return
    const endsAt = clock.now() + HURRY_TIMEOUTS * electionMs
    let pause = heartbeatMs
    const stand = (): void => {
      // A failed group throws, and an error in a timer would end the process.
      if (group.failure !== undefined || member.leader !== undefined || clock.now() > endsAt) return this.#stops.drop(stop)
      // A new pre-vote would end an election that is in progress. On a busy node, that takes longer than a heartbeat.
      if (group.status().role !== 'candidate') group.campaign()
      pause = Math.min(2 * pause, electionMs)
      timer = clock.setTimer(pause, stand)
    }
    // Many new groups stand at the same moments, so that their votes and first entries share syncs and packets.
    const untilBeat = forming.isBusy ? 2 * heartbeatMs - (clock.now() + heartbeatMs) % (2 * heartbeatMs) : 0
    let timer = clock.setTimer(group.status().configuration.voters.length === 1 ? 0 : heartbeatMs + untilBeat, stand)
    const stop = (): void => { timer.cancel() }
    this.#stops.add(stop)
  }

  #noteWork (entries: readonly Entry[], liveTerm: number | undefined): void {
    if (this.#stops.hasEnded) return
    this.scrubber.onApplied(entries)
    const write = entries.findLast(this.machine instanceof KvMachine ? isWriteToKv : isCommand)
    if (entries.some(entry => entry.term === liveTerm && isCommand(entry))) this.host.noteUse()
    this.uptime.noteWork(write, write?.term === liveTerm, this.storeUptime)
  }

  #noteSnapshot (failure: string | undefined): void {
    if (failure === undefined) return this.snapshotAlarm?.clear()
    this.snapshotAlarm ??= new MachineAlarm(this.host.node)
    this.snapshotAlarm.raise(`A snapshot of ${this.group.namespace} has failed. Until one succeeds, the log of this member grows, and it ` +
      `cannot copy its state to backups or other members. Check snapshot() of the state machine: ${failure}`)
  }

  readonly storeUptime = (): void => { this.#storeNote('the uptime', ops => { this.uptime.store(ops, this.storage) }) }

  #storeClock (origin: ClockOrigin): void {
    this.#storeNote('the origin of the clock', ops => { putClockOrigin(ops, this.storage, origin) })
  }

  /** The write is not synced and may fail, because the group can do without the note. */
  #storeNote (what: string, put: (ops: StoreOp[]) => void): void {
    const { member, node, log } = this.host
    if (member.failure !== undefined || !this.#isCurrent) return
    const store = async (earlier: Promise<void> | undefined): Promise<void> => {
      try {
        const ops: StoreOp[] = []
        put(ops)
        if (ops.length > 0) await (node.store as OrderedStore).batch(ops, { sync: false })
      } catch (error) {
        log('%s was not stored: %e', what, error)
      }
      await earlier
    }
    this.#notesStored = store(this.#notesStored)
  }

  #beginCatchUp (): void {
    const { group, membership, host: { member, reads, options, log, node: { clock } } } = this
    if (options.keepsVotes !== true) {
      this.#readiness = this.#stops.of(new VoterReadiness({
        group, member, clock, log,
        isUnannounced: () => options.role === 'voter' && !membership.hasAskedToJoin,
        diskFault: () => reads.diskFault,
        progress: () => this.catchUp,
        onDone: () => { this.#endCatchUp() }
      }))
    } else if (isMember(group.status().configuration, group.self)) return
    this.#progressWatch = this.#stops.of(new ProgressWatch({
      group, clock, log,
      statsOf: async (leader, signal) => await this.host.peers.statsOf(leader, signal)
    }))
  }

  #watchHangs (calls: MachineCalls): void {
    const { group, host: { options: { timings: { electionMs } }, log, node: { clock, health } } } = this
    this.#hangWatch = this.#stops.of(new HangWatch({
      group, calls, clock, log, electionMs,
      appliedBy: async (voter, signal) => (await this.host.peers.statsOf(peerPart(voter), signal)).appliedIndex,
      onChange: hangs => health?.noteMachine('hung', incarnationOf(group.self), hangs)
    }))
    // A member stores neither votes nor entries during a restore, though it answers heartbeats.
    const noteRestore = (isRestoring = calls.isRestoring): void => health?.noteMachine('restoring', incarnationOf(group.self), isRestoring)
    calls.onRestore = noteRestore
    this.#stops.add(() => {
      calls.onRestore = undefined
      if (calls.isRestoring) noteRestore(false)
    })
  }

  #endCatchUp (): void {
    for (const part of [this.#readiness, this.#progressWatch]) this.#stops.drop(part)
    this.#readiness = this.#progressWatch = undefined
  }

  #onLeader ({ leader, role, term }: LeaderChange): void {
    const { group, host, host: { member, kv, log } } = this
    this.#watchOutage(leader !== undefined)
    this.#noteChange(leader !== undefined, term)
    if (leader !== undefined) logInfo(log, 'the leader is %s, in term %d', peerPart(leader), term)
    else if (member.leader !== undefined) logInfo(log, 'there is no leader, in term %d', term)
    member.follow(leader === undefined ? undefined : peerPart(leader), role === 'leader')
    host.route.follows(member.leader)
    this.#movable?.onLeader(term)
    member.updateRole(group)
    this.membership.onLeader()
    this.#progressWatch?.changed()
    this.#readiness?.changed()
    this.#recordMachineKind()
    // Last, because changes of the policy take turns, and the others protect the group.
    if (member.leading && !this.#stops.hasEnded) void this.membership.recordFounding()
    host.node.balancer?.changed()
    this.#wasLogClosed = group.closed
    kv.lead(member.leading && !group.closed ? term : undefined)
    if (leader !== undefined) this.backups?.onLeader()
    if (host.reads.diskFault !== undefined) kv.wakeWatches()
    host.emit('leader', { leader: member.leader, term })
    member.wake()
  }

  /**
   * Starts or ends the time in which `isChangingLeader` is true. Only a higher term starts it, because that shows a handover or a
   * successful pre-vote. A member that has only lost contact with its leader keeps its term.
   */
  #noteChange (hasLeader: boolean, term: number): void {
    const { member, node: { clock }, options: { timings } } = this.host
    if (hasLeader) this.#changeEndsAt = undefined
    else if (member.leader !== undefined && term > this.#term) this.#changeEndsAt = clock.now() + 2 * timings.electionMs
    this.#term = term
  }

  /** Warns once of a lasting loss of the leader, because consumers, cron workers and watches wait for the next one without an error. */
  #watchOutage (hasLeader: boolean): void {
    const { formation, member, route, options, node: { clock, deadlines, outages } } = this.host
    if (hasLeader) {
      this.#stops.drop(this.#outage)
      this.#outage = undefined
    }
    if (hasLeader || this.#outage !== undefined) return
    const since = clock.now()
    const warn = (): void => {
      // An optional namespace may wait for a rollout.
      if (route.servedThrough !== undefined || member.state === 'removed' || (options.isOptional && member.isResuming)) return
      const state = outages?.give(since, () => 'Consumers, cron workers and watches wait, and ' +
        `${Math.round((clock.now() - since) / 1_000)} s have passed${this.#stalls.describe(since)}. ${member.leaderless().message}`)
      if (state === 'later') timer = deadlines.add(OUTAGE_NOTICE_MS, warn)
      // The command line prints these events in place of the warning. For a member, it names the missing voters by itself.
      if (state === 'reported' && member.isGuest) formation.report('waiting', member.leaderless().message)
    }
    let timer = deadlines.add(this.#stalls.patienceMs(since), warn)
    this.#stops.add(this.#outage = () => {
      timer.cancel()
      this.#stalls.add(since, clock.now())
    })
  }

  #onConfiguration (index: number): void {
    const { group, host, host: { member, kv, node, peers } } = this
    member.updateRole(group)
    if (group.closed) kv.lead(undefined)
    // A pool opens the log again if an adoption is given up.
    else if (this.#wasLogClosed && member.leading) kv.lead(group.status().term)
    this.#wasLogClosed = group.closed
    this.membership.onConfiguration()
    const isOnlyWatched = this.#progressWatch !== undefined && this.#readiness === undefined
    if (isOnlyWatched && isMember(group.status().configuration, group.self)) this.#endCatchUp()
    this.#readiness?.changed()
    this.#recordMachineKind()
    this.backups?.onMembers()
    // A watch checks its rights when it wakes. A waiter that has lost them must leave its wait queue before its turn comes.
    kv.wakeWatches()
    node.balancer?.changed()
    host.emit('members', { members: viewMembers(group, peers.addressesOf, node.names), index })
    this.#noteWait()
    this.#checkDeleted()
  }

  #noteWait (): void {
    const { waitsFor } = this.host.access
    if (waitsFor === this.#waitedFor) return
    this.#waitedFor = waitsFor
    this.host.onWait()
  }

  #recordMachineKind (): void {
    const { member, editPolicy, machineKind } = this.host
    const record = machineKind?.record ?? recordBuiltIn
    if (!member.leading || this.#isRecordingKind || this.group.closed || record(this.group.status().configuration) === undefined) return
    this.#isRecordingKind = true
    void editPolicy(this.group, record).then(() => { this.#isRecordingKind = false })
  }

  #checkDeleted (): void { if (isDeleted(this.group.status().committedConfiguration.policy)) this.host.onDeleted() }
}
