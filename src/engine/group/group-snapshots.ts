import { commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { DiskFullError, messageOf, StoreCorruptError, UnavailableError } from '../../errors.js'
import { isMember, isVoter } from '../../raft/configuration.js'
import { isQuorum } from '../../raft/quorum.js'
import { BackupStream, MAX_BACKUP_STREAMS } from '../snapshots/backup-stream.js'
import { MemberStreams } from '../snapshots/member-streams.js'
import { noRoomError, SnapshotInstalls } from '../snapshots/snapshot-install.js'
import { MemorySnapshot } from '../../storage/group/memory-snapshot.js'
import type { SharedBudget } from '../../base/memory/shared-budget.js'
import type { MachineSnapshot, SnapshotOptions } from '../../machine/types.js'
import type { Core, MemberId, SnapshotMeta } from '../../raft/types.js'
import type { NodeRoom } from '../../storage/room.js'
import type { GroupStorage, SnapshotManifest } from '../../storage/types.js'
import type { GroupInit, GroupLimits, Retention } from '../loop/options.js'
import type { GroupCounters } from '../loop/types.js'
import type { WriteQueue, Writer } from '../loop/write-queue.js'
import type { StreamHost } from '../snapshots/member-streams.js'
import type { OutgoingStream } from '../snapshots/outgoing-stream.js'
import type { Buildable, Purpose, SnapshotBuilder } from '../snapshots/snapshot-builder.js'
import type { OutgoingSnapshot, SendingGroup } from '../snapshots/snapshot-send-queue.js'
import type { ApplyQueue } from './apply-queue.js'
import type { ShrinkOptions } from './group-handle.js'

/** A group that the node's log budget can ask to remove its spare entries. */
export interface Trimmable { trimLog: () => void }

/** The parts of the engine that {@link GroupSnapshots} uses. */
export interface SnapshotHost extends StreamHost {
  readonly writes: WriteQueue
  /** See `EngineInit.room`. */
  readonly room: NodeRoom
  readonly builder: SnapshotBuilder<GroupSnapshots>
  /** Limits the logs of all groups together; see `EngineOptions.spareEntries`. */
  readonly logBudget: SharedBudget<Trimmable>
}

/** The parts of its group that {@link GroupSnapshots} uses. */
export interface SnapshotParts {
  readonly group: Writer & { readonly ended: boolean, run: (work: (core: Core) => void) => void, requestTurn: () => void }
  readonly owner: Trimmable
  readonly init: GroupInit
  readonly limits: GroupLimits
  readonly clusterId: Uint8Array
  /** Only for reading. Changes go through `group.run`, which carries out their effects. */
  readonly core: Core
  readonly applies: ApplyQueue
  readonly counters: Pick<GroupCounters, 'snapshotProgress' | 'snapshotsTaken' | 'snapshotsInstalled'>
}

/**
 * Shortest time between two snapshots that are taken because the log is too long. Without it, a failing build would
 * start again after every apply.
 */
const RETRY_MS = 5_000
/** The log may grow to this many times `maxLogBytes` if the state is large. */
const LARGE_STATE = 4
/** Number of entries that a trimmed log keeps at least. A follower needs them if it becomes leader while another one is a little behind. */
const MIN_KEPT = 8
/** Part of its spare entries that a trimmed log keeps too, because the members of a busy group are further apart. */
const KEPT_PART = 1 / 4
/** Size of log data that costs as much as one more entry when the node starts. */
const ENTRY_BYTES = 4096
/** Part of `maxTrailingBytes` that a log keeps for absent members if space is needed urgently. */
const URGENT_PART = 1 / 16

interface OpenSnapshot extends MachineSnapshot { readonly meta: SnapshotMeta }

/**
 * Builds the snapshots of one group, compacts the log afterwards, and provides snapshots for members that are too
 * far behind to use the log.
 *
 * A state that is in the store needs a stored snapshot only for older peers, or on request. Other members and backups get a stream,
 * and a checkpoint is enough to compact the log.
 */
export class GroupSnapshots implements Buildable, SendingGroup {
  readonly installs: SnapshotInstalls
  readonly snapshotPhase: number
  /** Bytes that the running build has read from the state machine. Undefined while none runs. */
  builtBytes: number | undefined
  needsRetry = false
  readonly #host: SnapshotHost
  readonly #parts: SnapshotParts
  /** Index of the newest snapshot or checkpoint. */
  #newest = 0
  /** Size of that snapshot before compression. 0 for a checkpoint. */
  #newestBytes = 0
  #lastBuildAt = -Infinity
  /** Lowest index of the snapshots that are being sent. */
  #sending = Infinity
  /** The snapshot that was last offered, and the members that may have a part of it. */
  #offered: { readonly id: string, readonly to: Set<MemberId> } | undefined
  /** Created for the first stream, because most groups never send one. */
  #streams: MemberStreams | undefined
  /** The streams of backups, by their serial numbers. */
  #backups: MemberStreams | undefined
  #backupSerial = 0
  /** Number of members that wait for a build. */
  #waitingSends = 0
  /** The request to shrink the log that has not been carried out yet. */
  #shrinking: ShrinkOptions | undefined

  constructor (host: SnapshotHost, parts: SnapshotParts) {
    const { group, init, core } = parts
    this.#host = host
    this.#parts = parts
    this.snapshotPhase = host.random()
    this.#updateNewest()
    this.installs = new SnapshotInstalls(host, init, core.id, parts.counters, () => { group.requestTurn() })
  }

  get namespace (): string { return this.#parts.init.namespace }
  get clusterId (): Uint8Array { return this.#parts.clusterId }
  get self (): MemberId { return this.#parts.core.id }
  get storage (): GroupStorage { return this.#parts.init.storage }
  get term (): number { return this.#parts.core.term }
  get snapshotIntervalMs (): number { return this.#parts.init.snapshots.intervalMs }
  get retryMs (): number { return this.#parts.init.timings.heartbeatMs }
  get isDisputed (): boolean { return this.#parts.init.copies?.isDisputed() === true }

  get #retention (): Retention {
    const { limits: { maxLogBytes, maxTrailingBytes }, init } = this.#parts
    return { maxLogBytes, maxTrailingBytes, retain: init.snapshots.retain, ...init.retention?.() }
  }

  /**
   * Checks after each apply whether a snapshot is due. A group that applies nothing costs nothing.
   *
   * The log must have grown by the size of the newest snapshot, up to a limit. Otherwise, a large state would be written again and again
   * for a few changes, or for a member whose transfer was interrupted. A state machine that is restored from snapshots replays the rest of
   * the log at each start, so that part stays shorter.
   */
  considerBuild (): void {
    const { applies, init: { snapshots, storage, machine } } = this.#parts
    if (this.#hasPassedStaged) this.#host.builder.requestInBackground(this, 'shrink')
    const limits = this.#retention
    const isWorthwhile = applies.applied - this.#newest >= snapshots.threshold
    if (!isWorthwhile && storage.logBytes <= limits.maxLogBytes / 2) return
    const grown = storage.logBytesAfter(this.#newest)
    const isDurable = machine.durableIndex > this.#newest
    if (grown < Math.min(this.#newestBytes, limits.maxLogBytes * (isDurable ? LARGE_STATE : 1))) return
    // All members have the same log, and should not be busy at the same time.
    const isTooLong = grown > limits.maxLogBytes * (0.75 + this.snapshotPhase / 2)
    if (isTooLong && this.#host.clock.now() - this.#lastBuildAt >= RETRY_MS) this.#host.builder.requestInBackground(this)
    else if (isWorthwhile) this.#host.builder.watch(this)
  }

  /** Whether this member has an incomplete snapshot that it no longer needs, because it has applied the log up to its index. */
  get #hasPassedStaged (): boolean { return (this.storage.stagedIndex ?? Infinity) <= this.#parts.applies.applied && !this.installs.isBusy }

  /** Reports to the node's budget how much a trim could remove from the log. */
  reportSpareEntries (): void {
    const { core, owner, group: { ended }, init: { storage } } = this.#parts
    const spare = ended ? 0 : this.#spareEntries
    const bytes = spare === 0 ? 0 : storage.logBytes * spare / (core.lastIndex - core.firstIndex + 1)
    this.#host.logBudget.set(owner, spare + Math.floor(bytes / ENTRY_BYTES))
  }

  /**
   * Number of entries that no member needs. A trim leaves the others, because a member that is away would need a snapshot without them. A
   * state machine that is not in the store has no spare entries, because its snapshots are expensive.
   */
  get #spareEntries (): number {
    const { core, applies, init: { machine } } = this.#parts
    if (machine.isInStore !== true) return 0
    return Math.max(0, Math.min(core.replicated, applies.applied) - core.firstIndex + 1 - MIN_KEPT)
  }

  installed (): void {
    this.#updateNewest()
    this.#parts.counters.snapshotsInstalled++
  }

  async buildSnapshot (signal: AbortSignal, purpose: Purpose): Promise<void> {
    try {
      await this.#build(signal, purpose)
      this.#report(purpose, undefined)
    } catch (error) {
      this.stopIfDamaged(error)
      // A stop and an install are no faults, and a full disk has an alarm of its own.
      const isExplained = signal.aborted || this.#parts.group.ended || this.installs.inProgress || error instanceof DiskFullError
      if (!isExplained) this.#report(purpose, messageOf(error))
      throw error
    }
  }

  #report (purpose: Purpose, failure: string | undefined): void {
    const { machine, onSnapshot } = this.#parts.init
    if (machine.isInStore === true || purpose === 'trim' || purpose === 'shrink') return
    this.needsRetry = failure !== undefined
    onSnapshot?.(failure)
  }

  /** Stops the group if a snapshot could not be built or read because of damage. Every further attempt would fail in the same way. */
  stopIfDamaged (error: unknown): void { if (error instanceof StoreCorruptError) this.#parts.group.fail(error) }

  async #build (signal: AbortSignal, purpose: Purpose): Promise<void> {
    if (this.#hasPassedStaged) await this.storage.discardStaged()
    if (purpose === 'trim') return await this.#trim()
    if (purpose === 'shrink') return await this.#shrink()
    this.#lastBuildAt = this.#host.clock.now()
    const needsCopy = purpose === 'copy' || this.#parts.init.machine.isInStore !== true
    const meta = needsCopy ? await this.#saveSnapshot(signal) : await this.#saveCheckpoint()
    if (meta === undefined) return
    this.#updateNewest()
    this.#parts.counters.snapshotsTaken++
    // A compaction may rewrite the whole history, and a member should not wait for that. The next shrink or checkpoint does it.
    if (purpose === 'copy' && this.#waitingSends > 0 && this.#parts.init.machine.isInStore === true) return
    await this.#compact(meta, this.#beforeTrailing(meta.index, this.#retention.maxTrailingBytes))
    // A small log may be too long again well before the pause has ended.
    if (this.#retention.maxLogBytes < this.#parts.limits.maxLogBytes) this.#lastBuildAt = -Infinity
  }

  /** Returns the last entry before those that the log keeps behind a snapshot of `index`. */
  #beforeTrailing (index: number, maxBytes: number): number {
    return Math.max(index - this.#parts.init.snapshots.trailing, this.storage.logTailStart(index, maxBytes) - 1)
  }

  /** See `GroupHandle.shrinkLog`. */
  async shrinkLog (options: ShrinkOptions): Promise<void> {
    const { group, limits, init: { machine } } = this.#parts
    const { builder, writes } = this.#host
    // A program's own state must be copied first, which is worth it only if the log is larger.
    const worth = Math.max(this.#newestBytes, limits.maxTrailingBytes * (options.urgent ? URGENT_PART : 1))
    if (machine.isInStore !== true && this.storage.logBytesAfter(this.#newest) >= worth) {
      await builder.requestWhenIdle(this, 'compaction')
    }
    this.#shrinking = options
    while (this.#shrinking === options && !group.ended) await builder.requestWhenIdle(this, 'shrink')
    await writes.written(group)
  }

  async #shrink (): Promise<void> {
    const { core, group, limits, init: { machine } } = this.#parts
    const { upTo = 0, urgent = false } = this.#shrinking ?? {}
    this.#shrinking = undefined
    if (upTo === 0 || group.ended || this.installs.isBusy) return
    // The checkpoint would delete the snapshot, and a member that lacks it may resume its transfer.
    const keepsSnapshot = !urgent && this.#newestBytes > 0 && core.replicated < this.#newest
    const trailingBytes = Math.min(this.#retention.maxTrailingBytes, limits.maxTrailingBytes * (urgent ? URGENT_PART : 1))
    const last = Math.min(upTo, Math.max(core.replicated, this.#beforeTrailing(machine.appliedIndex, trailingBytes)))
    const hasOldSnapshot = this.storage.snapshots().some(({ meta }) => meta.index < upTo)
    if (machine.isInStore === true && !keepsSnapshot && (urgent || hasOldSnapshot || this.#newest < last)) await this.#saveCheckpoint()
    this.#updateNewest()
    const { base } = this.storage
    if (base !== undefined) await this.#compact(base, Math.min(last, base.index))
  }

  /** Removes most of the spare entries, whatever the snapshot policy says. */
  async #trim (): Promise<void> {
    const count = Math.ceil(this.#spareEntries * (1 - KEPT_PART))
    if (count === 0 || this.installs.isBusy) return
    const last = this.#parts.core.firstIndex - 1 + count
    if (this.#newest < last) await this.#saveCheckpoint()
    this.#updateNewest()
    const { base } = this.storage
    if (base !== undefined) await this.#compact(base, Math.min(last, base.index))
  }

  async snapshotToSend (member: MemberId): Promise<OutgoingSnapshot> {
    const { core, init: { machine } } = this.#parts
    this.#checkNoDoubt()
    const canStream = machine.isInStore === true && commandSetOf(core.status().configuration) >= NEEDED_SETS.streamedSnapshots
    const snapshot = canStream ? await this.#streamFor(member) : await this.#storedFor(member)
    this.#sending = Math.min(this.#sending, snapshot.manifest.meta.index)
    return snapshot
  }

  get hasStreams (): boolean { return this.#streams?.isEmpty === false || this.#backups?.isEmpty === false || this.installs.hasStream }

  /** Ends the outgoing streams, because the group has ended. Resolves when no stream uses the store any more. */
  async closeStreams (): Promise<void> {
    await Promise.all([this.#streams?.close(), this.#backups?.close()])
    await this.installs.streamSettled()
  }

  async #streamFor (member: MemberId): Promise<OutgoingSnapshot> {
    const broken = this.#streams?.get(member)
    if (broken !== undefined && broken.manifest.meta.index >= this.#parts.core.firstIndex - 1) return broken
    const view = await this.#openView()
    return this.#openStream(this.#streams ??= new MemberStreams(this.#host, this.namespace), member, view, () => {
      this.#checkNoDoubt()
      return this.#canKeepLogAfter(view.meta.index)
    })
  }

  /** See `GroupHandle.streamBackup`. */
  async streamBackup (): Promise<BackupStream | undefined> {
    if (this.#parts.init.machine.isInStore !== true) return undefined
    const view = await this.#openView()
    const { meta } = view
    const { keepingStreams } = this.#host
    if (commandSetOf(meta.configuration) < NEEDED_SETS.streamedBackups || keepingStreams.size >= MAX_BACKUP_STREAMS) {
      await view.close()
      return undefined
    }
    const backups = this.#backups ??= new MemberStreams(this.#host, this.namespace)
    return new BackupStream(view, counted => {
      const name = String(this.#backupSerial++)
      const stream = this.#openStream(backups, name, { ...counted, meta }, () => this.#canKeepLogForBackup(meta.index))
      // It counts before its first chunk, because many backups may begin at once.
      if (!this.#parts.group.ended) keepingStreams.add(stream)
      return stream
    })
  }

  /** `canKeepLog` is called before and after each read of the view. */
  #openStream (streams: MemberStreams, name: string, view: OpenSnapshot, canKeepLog: () => boolean): OutgoingStream {
    const { counters, group } = this.#parts
    const { snapshotsInstalled } = counters
    const check = (): void => {
      const isLogKept = canKeepLog()
      // The view reads values from the log, so it needs that log, and keeps it from being compacted.
      if (this.installs.inProgress || counters.snapshotsInstalled !== snapshotsInstalled) {
        throw new UnavailableError(`${this.namespace} has got a snapshot of a later leader on this node`)
      }
      if (!isLogKept) throw this.#outrunError()
    }
    const stream = streams.open(name, { meta: view.meta, view, check })
    if (group.ended) stream.close()
    return stream
  }

  async #storedFor (member: MemberId): Promise<OutgoingSnapshot> {
    this.#waitingSends++
    await this.#host.builder.requestUnless(this, () => this.#hasSnapshotFor(member)).finally(() => { this.#waitingSends-- })
    this.#checkNoDoubt()
    const manifest = this.#newestUsable()
    if (manifest === undefined) throw new UnavailableError(`${this.namespace} has applied nothing yet that a snapshot could hold`)
    if (this.#offered?.id !== manifest.id) this.#offered = { id: manifest.id, to: new Set() }
    this.#offered.to.add(member)
    return { manifest, chunks: from => this.storage.chunks(manifest, from) }
  }

  #checkNoDoubt (): void {
    if (this.#parts.init.fingerprints?.isInDoubt() !== true) return
    throw new UnavailableError(`A voter of ${this.namespace} contradicts the state of this member: run "raftmesh status" on this node`)
  }

  leads (member: MemberId, term: number): boolean {
    const { core, group: { ended } } = this.#parts
    return !ended && core.role === 'leader' && core.term === term && core.status().progress.some(each => each.member === member)
  }

  hasMember (member: MemberId): boolean { return isMember(this.#parts.core.status().configuration, member) }

  waitsFor (member: MemberId): boolean {
    const { configuration, progress } = this.#parts.core.status()
    const following = progress.filter(({ recentlyActive, state }) => recentlyActive && state !== 'snapshot').map(each => each.member)
    return isVoter(configuration, member) && !isQuorum(configuration, id => id === this.self || following.includes(id))
  }

  snapshotSent (member: MemberId, index: number): void { this.#parts.group.run(core => { core.snapshotSent(member, index) }) }

  snapshotFailed (member: MemberId): void { this.#parts.group.run(core => { core.snapshotFailed(member) }) }

  /**
   * Returns the index after which members still need the log. A member that takes long to install a snapshot would otherwise find the
   * entries after it deleted, get another snapshot, and never catch up. But a member that is too slow must not make the log grow for ever.
   */
  #neededAfter (): number {
    const { core, limits, init: { fingerprints } } = this.#parts
    // A snapshot would replace a state that may be the only right one. Followers keep their logs too, because they may lead next.
    if (this.isDisputed && this.storage.logBytes <= Math.min(limits.maxLogBytes, this.#host.room.bytes())) return 0
    // A member in doubt sends no snapshot, and an absent voter can decide the doubt only with the log.
    const isInDoubt = fingerprints?.isInDoubt() === true
    const active = core.status().progress.filter(({ recentlyActive, state }) => isInDoubt || recentlyActive || state === 'snapshot')
    if (!active.some(({ state }) => state === 'snapshot')) this.#sending = Infinity
    const needed = active.map(({ state, match, next }) => state === 'snapshot' ? this.#sending : state === 'replicate' ? match : next - 1)
    const index = Math.min(...needed)
    return this.#canKeepLogAfter(index) ? index : Infinity
  }

  /** However small the log is meant to be, it must outlast the transfer of a snapshot under heavy writes. */
  #canKeepLogAfter (index: number): boolean {
    return this.storage.logBytesAfter(index) <= Math.max(this.#parts.limits.maxLogBytes, 2 * LARGE_STATE * this.#retention.maxLogBytes)
  }

  /** A backup cannot begin again by itself. So its log may also take as much as the room that is left, unless a quota limits the log. */
  #canKeepLogForBackup (index: number): boolean {
    if (this.#canKeepLogAfter(index)) return true
    return this.#parts.init.retention?.() === undefined && this.storage.logBytesAfter(index) <= this.#host.room.bytes()
  }

  #outrunError (): Error { return new UnavailableError(`The log of ${this.namespace} grows too fast for the transfer of a snapshot`) }

  #updateNewest (): void {
    this.#newest = this.storage.base?.index ?? 0
    this.#newestBytes = this.storage.snapshots().find(({ meta }) => meta.index === this.#newest)?.bytes ?? 0
  }

  /** Returns the newest snapshot, if the log continues from it without a gap. */
  #newestUsable (): SnapshotManifest | undefined {
    const newest = this.storage.snapshots()[0]
    return newest !== undefined && newest.meta.index >= this.#parts.core.firstIndex - 1 ? newest : undefined
  }

  /** Returns whether a member can resume the newest snapshot, or the entries after that are less work for it than a new one. */
  #hasSnapshotFor (member: MemberId): boolean {
    const newest = this.#newestUsable()
    if (newest === undefined) return false
    if (this.#offered?.id === newest.id && this.#offered.to.has(member)) return true
    const { meta: { index: after }, bytes: baseBytes } = newest
    return this.#parts.init.machine.isLogMoreWork?.({ after, baseBytes, bytes: this.storage.logBytesAfter(after) }) !== true
  }

  async #saveSnapshot (signal: AbortSignal): Promise<SnapshotMeta | undefined> {
    const view = await this.#betweenApplies(async () => await this.#capture(this.storage.snapshots()[0]?.meta.index ?? 0))
    if (view === undefined) return undefined
    const { machine } = this.#parts.init
    try {
      // A restart knows no configuration from before the snapshot's, and the machine's rules depend on the command set in it.
      if (machine.isInStore === true && machine.durableIndex < view.meta.configurationIndex) await machine.flush()
      await this.storage.saveSnapshot(view.meta, this.#whileRoom(view.source), { retain: this.#retention.retain, signal })
    } finally {
      await view.close()
    }
    return view.meta
  }

  /** See `GroupHandle.salvage`. */
  async salvage (id: string): Promise<MemorySnapshot> {
    const { core, applies, init: { machine } } = this.#parts
    await applies.applySettled()
    const { index, source, close } = await machine.snapshot()
    try {
      return await MemorySnapshot.of(id, core.snapshotMeta(index), source)
    } finally {
      await close()
    }
  }

  async #openView (): Promise<OpenSnapshot> {
    const view = await this.#betweenApplies(async () => await this.#capture(0, { isStreamed: true }))
    if (view === undefined) throw new UnavailableError(`${this.namespace} has applied nothing yet that a snapshot could hold`)
    return view
  }

  /** Ends a snapshot before it fills the disk. Its size is not known in advance. */
  async * #whileRoom (source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    this.builtBytes = 0
    try {
      for await (const part of source) {
        const { room } = this.#host
        if (room.bytes() < part.length || (this.builtBytes === 0 && room.isFull())) throw noRoomError(this.namespace)
        this.builtBytes += part.length
        yield part
      }
    } finally {
      this.builtBytes = undefined
    }
  }

  async #saveCheckpoint (): Promise<SnapshotMeta | undefined> {
    const meta = await this.#betweenApplies(async () => this.#appliedAfter(this.#newest))
    if (meta === undefined) return undefined
    // A restart knows no configuration from before the checkpoint, so it must not find an earlier state.
    await this.#parts.init.machine.flush()
    await this.storage.saveCheckpoint(meta, { keepFrom: this.#neededAfter() })
    return meta
  }

  async #betweenApplies<T> (run: () => Promise<T>): Promise<T> {
    return await new Promise((resolve, reject) => {
      this.#parts.applies.betweenPages(() => { run().then(resolve, reject) })
    })
  }

  /** Describes the last applied entry. Undefined unless it comes after `index`. */
  #appliedAfter (index: number): SnapshotMeta | undefined {
    const { core, group: { ended }, init: { machine } } = this.#parts
    if (ended) throw new UnavailableError(`${this.namespace} has stopped on this node: no snapshot is taken`)
    if (this.installs.inProgress) throw new UnavailableError(`${this.namespace} is installing a snapshot of its leader: try again later`)
    return machine.appliedIndex > index ? core.snapshotMeta(machine.appliedIndex) : undefined
  }

  /** Gets a view of the state. Undefined if nothing was applied after the entry `after`. */
  async #capture (after: number, options?: SnapshotOptions): Promise<OpenSnapshot | undefined> {
    const { applies, init: { machine } } = this.#parts
    const meta = this.#appliedAfter(after)
    if (meta === undefined) return undefined
    const { index } = meta
    // The machine may need some time to create the view, and must not apply entries meanwhile.
    applies.pause()
    try {
      const view = await machine.snapshot(options)
      if (view.index === index) return { ...view, meta }
      await view.close()
      throw new Error(`the state machine of ${this.namespace} returned a snapshot of index ${view.index}, but has applied index ${index}`)
    } finally {
      applies.resume()
    }
  }

  /**
   * Removes the log entries up to `last`, now that the snapshot is durable. Entries that the machine would have to replay after a restart
   * must stay.
   */
  async #compact (meta: SnapshotMeta, last: number): Promise<void> {
    const { core, group, init: { machine } } = this.#parts
    if (group.ended || this.installs.inProgress) return
    // A stream that nobody reads would keep the log until its idle limit, however long the log grows.
    if (this.#streams !== undefined) await this.#streams.close(index => !this.#canKeepLogAfter(index), this.#outrunError())
    if (this.#backups !== undefined) await this.#backups.close(index => !this.#canKeepLogForBackup(index), this.#outrunError())
    if (machine.durableIndex < meta.index) await machine.flush()
    if (group.ended || this.installs.inProgress) return
    const unneeded = Math.min(last, machine.durableIndex, this.#neededAfter())
    if (unneeded < core.firstIndex) return
    const released = machine.releaseLog === undefined ? unneeded : await machine.releaseLog(unneeded)
    const to = Math.min(released, this.#neededAfter())
    if (group.ended || this.installs.inProgress || to < core.firstIndex) return
    group.run(core => {
      const { term } = core.snapshotMeta(to)
      const prevIndex = core.compact(meta, meta.index - to)
      if (prevIndex !== to) throw new Error(`the core compacted ${this.namespace} to index ${prevIndex} in place of index ${to}`)
      group.writes.compact(prevIndex, term)
      this.#host.writes.add(group)
    })
    this.reportSpareEntries()
  }
}
