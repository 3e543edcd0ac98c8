import { raceSignal } from 'race-signal'
import { backoffMs } from '../../base/async/backoff.js'
import { Repeater } from '../../base/async/repeater.js'
import { messageOf } from '../../errors.js'
import { peerOf } from '../../wire/index.js'
import { completeReport, contains, hashOf, isNewer, UNPRUNED } from './backup-record.js'
import { TargetAlarms } from './target-alarms.js'
import type { BackupRecord, BackupReport, DatedRecord, StateVersion } from './backup-record.js'
import type { BackupStats } from '../../api/api.js'
import type { BackupOutcome, ScheduledBackups } from '../../api/backup-options.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'

/** The first turn comes between these times after the start, in ms. The other members can start meanwhile. */
const START = { minMs: 1_000, maxMs: 5_000 }
/** Longest pause of a member that waits for another one's backup, in ms. */
const WAIT_MS = 30_000
/** The same while an operator waits too. */
const REQUEST_WAIT_MS = 3_000
const RETRY = { minMs: 5_000, maxMs: 5 * 60_000 }
/** Longest time between two checks that the last backup is still in the target, in ms. */
const AUDIT_MS = 24 * 60 * 60_000
/** A backup is overdue after two periods and this time, in ms. */
const GRACE_MS = 30_000
const MAX_MESSAGE = 500

/** A backup that was written and read back. `at`: when its snapshot was taken, in ms since 1970. */
export type MadeBackup = Pick<DatedRecord, 'index' | 'revision' | 'settings' | 'path' | 'bytes' | 'at'>

/** The work of a member that has the option `backups`. */
export interface BackupMaker {
  readonly everyMs: number
  /** Returns false while the group may still be given up for another one. */
  readonly isWanted: () => boolean
  /** See `BackupRecord.basis`. */
  readonly basis: () => string
  /** Calls `listener` when the basis may have changed. Returns a function that ends that. */
  readonly onBasis?: ((listener: () => void) => () => void) | undefined
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly barrier: (signal: AbortSignal) => Promise<unknown>
  readonly make: (signal: AbortSignal) => Promise<MadeBackup>
  readonly prune: (signal: AbortSignal) => Promise<void>
  /** Returns whether a pruning is left from before this member's start. An unchanged group would never get to it. */
  readonly hasBacklog?: () => boolean
  /** `isThorough`: the file is also read and checked. */
  readonly exists: (file: Pick<BackupRecord, 'path' | 'bytes'>, signal: AbortSignal, isThorough?: boolean) => Promise<boolean>
  /**
   * Stores this member's rule of retention, and answers the claims against the group in its target. Resolves with the reason if a restore
   * would not take its backups.
   */
  readonly checkStanding?: (signal: AbortSignal) => Promise<string | undefined>
  readonly load: () => Promise<DatedRecord | undefined>
  readonly save: (record: DatedRecord) => Promise<void>
  readonly warn: (message: string) => void
}

export interface BackupScheduleInit {
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  /** This member's id. */
  readonly self: string
  readonly clusterId: string
  /** Returns the ids of all members. */
  readonly members: () => readonly string[]
  readonly hasLeader: () => boolean
  /** Returns false until this member has caught up after its start. It leaves the backups to others meanwhile. */
  readonly isCaughtUp: () => boolean
  readonly version: () => StateVersion
  readonly exchange: (peer: string, report: BackupReport, signal: AbortSignal) => Promise<BackupReport>
  /** Undefined on a member without the option. It only keeps track of the others' backups. */
  readonly maker: BackupMaker | undefined
}

/**
 * Decides on one member when its group needs a backup, and whether this member makes it.
 *
 * The members have a fixed order, which depends on the cluster id. The first one that responds and is able makes the backup, so elections
 * change nothing, and a group's backups stay on one disk. Members exchange reports when they start and when a backup is due or done.
 * Nothing enters the log, and an unchanged group sends nothing. Members that do not reach each other may both make a backup, which is
 * harmless.
 */
export class BackupSchedule implements ScheduledBackups {
  readonly #turns: Repeater
  readonly #alarms: TargetAlarms
  readonly #peer: string
  #startTimer: Timer | undefined
  #record: DatedRecord | undefined
  #saved: DatedRecord | undefined
  /** Whether this member has asked the others since it started. */
  #isInformed = false
  #isBusy = false
  #needsLeader = false
  /** Whether a later member needs a backup. This one may be behind, and not know of the change. */
  #isAsked = false
  #request = 0
  /** This member's failures since the last good backup. `retryAt` is monotonic. */
  #failure: { readonly message: string, readonly count: number, readonly retryAt: number, readonly request: number } | undefined
  #lastFailure: BackupStats['lastFailure']
  /** This member's last failure of any kind. `at` is monotonic. */
  #ownFailure: { readonly message: string, readonly id: number, readonly at: number } | undefined
  /** The last failure that each other member has reported, by its peer id. */
  readonly #heardFailures = new Map<string, string>()
  #failingPeers: readonly string[] = []
  /** The last monotonic time at which no change was without a backup. Undefined if this member has not seen that yet. */
  #currentAt: number | undefined
  readonly #startedAt: number
  #auditAt = -Infinity
  readonly #endListening: (() => void) | undefined

  constructor (private readonly init: BackupScheduleInit) {
    const { clock, random, log, self } = init
    this.#peer = peerOf(self)
    this.#startedAt = clock.now()
    this.#alarms = new TargetAlarms(clock)
    this.#turns = new Repeater(clock, async ({ signal }) => await this.#turn(signal), error => {
      log.error('the schedule of backups has failed, and is tried again: %e', error)
    }, WAIT_MS)
    const startMs = START.minMs + random() * (Math.min(START.maxMs, this.#everyMs) - START.minMs)
    this.#startTimer = clock.setTimer(startMs, () => { this.#kick() })
    this.#endListening = init.maker?.onBasis?.(() => { if (this.#isInformed) this.#kick() })
  }

  /** Does not wait for a running backup, because its target may hang. */
  stop (): void {
    this.#startTimer?.cancel()
    this.#endListening?.()
    void this.#turns.stop()
  }

  onLeader (): void { if (this.#needsLeader) this.#kick() }

  /** A backup of a member that has left is replaced at once. */
  onMembers (): void { if (this.#record?.isWithdrawn === false && this.#validRecord === undefined) this.#kick() }

  request (request: number): BackupOutcome {
    this.#noteRequest(request)
    if ((this.#validRecord?.request ?? 0) >= request) return { isDone: true }
    return { isDone: false, failure: this.#failure !== undefined && this.#failure.request >= request ? this.#failure.message : undefined }
  }

  /** Takes the report of another member, and returns this one's. */
  answer (peer: string, received: BackupReport): BackupReport {
    const report = completeReport(received)
    this.#hearFailure(peer, report)
    const wasFailing = this.#failingPeers.includes(peer)
    const wasAlarmed = this.#alarms.isRaised
    this.#hear(peer, report)
    if (!wasAlarmed && this.#alarms.isRaised) this.#kick()
    if (this.init.maker !== undefined) {
      // Only a later member wakes an earlier one, or two would wake each other for ever.
      const isAsked = report.isDue && this.#precedes(this.#peer, peer) && !this.#isBusy && this.#dueInMs() === 0
      this.#isAsked ||= isAsked
      if (isAsked || (!wasFailing && report.failure !== undefined)) this.#kick()
    }
    return this.#report(false)
  }

  stats (): BackupStats {
    const record = this.#record
    const now = this.init.clock.wall()
    const isCurrent = this.#checkCurrent()
    const lagMs = isCurrent ? 0 : this.#lagMs()
    const { rivalry } = this.#alarms
    const stats = { state: this.#stateOf(isCurrent, lagMs), lagMs, lastFailure: this.#lastFailure, rivalry }
    if (record === undefined || record.isWithdrawn) return stats
    const { at, maker, path, bytes, revision } = record
    return { ...stats, last: { at, ageMs: Math.max(0, now - at), peer: peerOf(maker), path, bytes, revision } }
  }

  /** The values that can change `stats()` of a resting group, apart from its ages. They are much cheaper to read. */
  get signs (): unknown[] {
    const { isRaised, rivalry } = this.#alarms
    return [this.#record, this.#lastFailure, this.#stateOf(false, this.#lagMs()), isRaised, rivalry]
  }

  #lagMs (): number {
    const { clock } = this.init
    const ageMs = Math.max(0, clock.wall() - (this.#record?.at ?? -Infinity))
    const since = this.#currentAt ?? (this.#record === undefined ? this.#startedAt : -Infinity)
    return Math.round(Math.min(ageMs, clock.now() - since))
  }

  #stateOf (isCurrent: boolean, lagMs: number): BackupStats['state'] {
    if (!this.#isInformed || !this.init.hasLeader()) return 'unknown'
    if (isCurrent) return this.#alarms.isRaised ? 'failing' : 'current'
    if (lagMs > 2 * this.#everyMs + GRACE_MS) return 'overdue'
    return this.#failure !== undefined || this.#alarms.isRaised || this.#failingPeers.length > 0 ? 'failing' : 'pending'
  }

  get #everyMs (): number { return this.init.maker?.everyMs ?? Math.max(START.minMs, this.#record?.everyMs ?? WAIT_MS) }

  /** Shorter than a period, so that each turn of an unchanged group has a check. */
  get #auditMs (): number { return Math.min(AUDIT_MS, this.#everyMs / 2) }

  /** The backup of a former member does not count, because it may have been on that member's disk. */
  get #validRecord (): DatedRecord | undefined {
    const record = this.#record
    return record !== undefined && !record.isWithdrawn && this.init.members().includes(record.maker) ? record : undefined
  }

  get #isRequested (): boolean { return this.#request > (this.#validRecord?.request ?? 0) }

  /** Returns whether the last backup has this member's state. */
  #checkCurrent (): boolean {
    const record = this.#record
    if (record === undefined || record.isWithdrawn || !contains(record, this.init.version())) return false
    const { self, maker } = this.init
    const isValid = this.#validRecord !== undefined && (record.maker !== self || record.basis === (maker?.basis() ?? record.basis))
    if (isValid) this.#currentAt = this.init.clock.now()
    return isValid
  }

  /** Returns the time until a change gets its backup. */
  #dueInMs (): number {
    const record = this.#validRecord
    if (record === undefined || this.#isRequested) return 0
    const now = this.init.clock.wall()
    // A clock that was set back must not postpone backups.
    if (record.at > now) this.#record = { ...record, at: now }
    return Math.max(0, Math.min(record.at, now) + this.#everyMs - now)
  }

  /** Returns 0 if the group needs a backup now, or else the time until the next look. */
  #idleMs (): number {
    const isCurrent = this.#checkCurrent()
    return this.#dueInMs() || (isCurrent && !this.#isAsked && !this.#isRequested ? this.#everyMs : 0)
  }

  #kick (): void {
    this.#startTimer?.cancel()
    this.#startTimer = undefined
    this.#turns.kick()
  }

  async #turn (signal: AbortSignal): Promise<number> {
    const { maker, hasLeader } = this.init
    this.#needsLeader = !hasLeader()
    // An operator's request gets the error of the barrier.
    if (this.#needsLeader && !this.#isRequested) return Infinity
    if (!this.#isInformed) {
      const loaded = await maker?.load()
      if (loaded !== undefined && isNewer(loaded, this.#record)) this.#record = this.#saved = loaded
      await this.#exchange(false, signal)
      this.#isInformed = true
    }
    if (maker !== undefined && !this.#mayMake) return START.minMs
    if (this.#alarms.dueInMs(this.#everyMs) === 0) await this.#look(signal)
    const pauseMs = await (maker === undefined ? this.#observe(signal) : this.#work(maker, signal))
    if (this.#alarms.needsExchange) await this.#exchange(false, signal)
    return Math.min(pauseMs, this.#alarms.dueInMs(this.#everyMs))
  }

  /** Each member looks at the standing, because the maker of the last backup may be down. A failure does not hold up a backup. */
  async #look (signal: AbortSignal): Promise<void> {
    const { maker } = this.init
    await this.#alarms.look(async () => await maker?.checkStanding?.(signal)).catch((error: unknown) => {
      signal.throwIfAborted()
      this.#warn(maker as BackupMaker, messageOf(error))
    })
  }

  /** The turn of a member with the option. */
  async #work (maker: BackupMaker, signal: AbortSignal): Promise<number> {
    await this.#save(maker)
    const retryMs = (this.#failure?.retryAt ?? 0) - this.init.clock.now()
    if (this.#failure !== undefined && retryMs > 0) return retryMs
    const request = this.#request
    try {
      await this.#audit(maker, signal)
      const hasBacklog = this.#validRecord?.maker === this.init.self && maker.hasBacklog?.() === true
      if ((hasBacklog || this.#alarms.unpruned !== undefined) && this.#idleMs() > 0) await this.#prune(maker, signal)
      if (this.#idleMs() > 0) return this.#idleMs()
      const reports = await this.#exchange(true, signal)
      if (this.#idleMs() > 0) return 0
      const defers = [...reports].some(([peer, { isBusy, isAble }]) => {
        return isBusy || (isAble && (!this.#isAble || this.#precedes(peer, this.#peer)))
      })
      this.#isAsked = false
      if (defers) return Math.min(this.#everyMs, this.#isRequested ? REQUEST_WAIT_MS : WAIT_MS)
      await this.#backUp(maker, signal)
    } catch (error) {
      signal.throwIfAborted()
      this.#fail(maker, error, request)
      await this.#exchange(false, signal)
    }
    return 0
  }

  /** The turn of a member without the option. It asks only if it may have missed a report. */
  async #observe (signal: AbortSignal): Promise<number> {
    if (!this.#checkCurrent() && this.#dueInMs() === 0) await this.#exchange(false, signal)
    return this.#everyMs
  }

  /** Withdraws a backup of this member that a restore would not find, or could not open with the present key. */
  async #audit (maker: BackupMaker, signal: AbortSignal): Promise<void> {
    const { clock, self } = this.init
    const record = this.#validRecord
    if (record?.maker !== self) return
    const isSame = record.basis === maker.basis()
    if (isSame && clock.now() < this.#auditAt) return
    const exists = isSame && await maker.exists(record, signal).catch((error: unknown) => {
      this.#alarms.unreachable = messageOf(error)
      throw error
    })
    this.#alarms.unreachable = undefined
    this.#auditAt = clock.now() + this.#auditMs
    if (isSame && !exists) {
      const message = `its last backup, ${record.path}, is gone, and is made again. Check the place and its mount`
      this.#alarms.loss = { message, until: clock.now() + this.#everyMs }
      this.#warn(maker, message)
    }
    const newest = this.#record ?? record
    if (!exists && newest.path === record.path) this.#record = { ...newest, serial: newest.serial + 1, isWithdrawn: true }
    else if (this.#checkCurrent()) this.#failure = undefined
  }

  async #backUp (maker: BackupMaker, signal: AbortSignal): Promise<void> {
    const { self, version, clock } = this.init
    const [request, isRequested, basis] = [this.#request, this.#isRequested, maker.basis()]
    let made: MadeBackup | undefined
    this.#isBusy = true
    try {
      await maker.barrier(signal)
      const state = version()
      const old = this.#validRecord
      // Only the maker of a backup can promise an operator that the file is still there.
      const isKept = old !== undefined && contains(old, state) &&
        (!isRequested || (old.maker === self && old.basis === basis && await maker.exists(old, signal, true)))
      made = isKept ? undefined : await maker.make(signal)
      // Before the record, so that a group with a rival does not show `current` in between.
      await this.#look(signal)
      const next = { serial: (this.#record?.serial ?? 0) + 1, request: Math.max(request, this.#record?.request ?? 0) }
      if (made !== undefined) {
        this.#accept({ ...made, ...next, maker: self, basis, everyMs: maker.everyMs, isWithdrawn: false })
        this.#auditAt = clock.now() + this.#auditMs
      } else if (old !== undefined) this.#accept({ ...old, ...next, index: Math.max(old.index, state.index) })
    } finally {
      this.#isBusy = false
    }
    await this.#save(maker)
    await this.#exchange(false, signal)
    if (made !== undefined) await this.#prune(maker, signal)
  }

  async #prune (maker: BackupMaker, signal: AbortSignal): Promise<void> {
    this.#alarms.unpruned = await maker.prune(signal).then(() => undefined, (error: unknown) => {
      signal.throwIfAborted()
      const message = `${UNPRUNED}: ${messageOf(error)}`
      this.#warn(maker, message)
      return message
    })
  }

  #fail (maker: BackupMaker, error: unknown, request: number): void {
    const { clock, random } = this.init
    const count = this.#failure?.count ?? 0
    const pauseMs = request < this.#request ? 0 : Math.min(this.#everyMs, backoffMs(count, RETRY, random))
    const message = messageOf(error).slice(0, MAX_MESSAGE)
    this.#failure = { message, count: count + 1, retryAt: clock.now() + pauseMs, request }
    this.#warn(maker, message)
  }

  #warn (maker: BackupMaker, message: string): void {
    const { clock } = this.init
    this.#lastFailure = { at: clock.wall(), peer: this.#peer, message }
    this.#ownFailure = { message: message.slice(0, MAX_MESSAGE), id: Math.round(clock.wall()), at: clock.now() }
    maker.warn(message)
  }

  /** A failure only costs one more backup after a restart. */
  async #save (maker: BackupMaker): Promise<void> {
    const record = this.#record
    if (record === undefined || record === this.#saved || this.#turns.signal.aborted) return
    this.#saved = record
    await maker.save(record).catch((error: unknown) => { this.init.log('the record of the last backup was not stored: %e', error) })
  }

  #accept (record: DatedRecord): void {
    if (!isNewer(record, this.#record)) return
    this.#record = record
    if (record.isWithdrawn) return
    this.#failure = undefined
    this.#alarms.unreachable = undefined
    this.#failingPeers = []
    this.#isAsked = false
  }

  #noteRequest (request: number): void {
    if (request <= this.#request || this.init.maker === undefined) return
    this.#request = request
    this.#failure = undefined
    this.#kick()
  }

  #hear (peer: string, { record, ageMs, failure, request, ...findings }: BackupReport): void {
    const now = this.init.clock.wall()
    this.#alarms.hear(peer, findings)
    if (record !== undefined && isNewer(record, this.#record)) {
      const isSameFile = record.path === this.#record?.path && record.maker === this.#record.maker
      this.#accept({ ...record, at: isSameFile ? (this.#record as DatedRecord).at : now - ageMs })
      if (record.maker === this.init.self) this.#auditAt = -Infinity
      // It is stored at once, because this member may be the only one that runs after a restart.
      if (this.init.maker !== undefined) void this.#save(this.init.maker)
    }
    const others = this.#failingPeers.filter(other => other !== peer)
    // A failure from before the newest backup is over, although its member does not know that yet.
    const isFailing = failure !== undefined && (this.#record === undefined || !isNewer(this.#record, record))
    this.#failingPeers = isFailing ? [...others, peer] : others
    this.#noteRequest(request)
  }

  /** Dates each failure once, because the delay of a later report would move it. */
  #hearFailure (peer: string, { lastFailure }: BackupReport): void {
    if (lastFailure === undefined) {
      this.#heardFailures.delete(peer)
      return
    }
    const message = lastFailure.message.slice(0, MAX_MESSAGE)
    const identity = `${lastFailure.id} ${message}`
    if (this.#heardFailures.get(peer) === identity) return
    this.#heardFailures.set(peer, identity)
    const now = this.init.clock.wall()
    const at = Math.max(0, now - lastFailure.ageMs)
    const knownAt = this.#lastFailure?.at ?? 0
    // A clock that was set back must not hide new failures.
    if (at >= knownAt || knownAt > now) this.#lastFailure = { at, peer, message }
  }

  get #mayMake (): boolean { return this.init.maker?.isWanted() === true && this.init.members().includes(this.init.self) }
  get #isAble (): boolean { return this.#mayMake && this.#failure === undefined && this.init.hasLeader() && this.init.isCaughtUp() }

  #report (isDue: boolean): BackupReport {
    const record: BackupRecord | undefined = this.#record
    const ageMs = Math.max(0, Math.round(this.init.clock.wall() - (this.#record?.at ?? Infinity)))
    const own = this.#ownFailure
    const lastFailure = own && { message: own.message, id: own.id, ageMs: Math.round(this.init.clock.now() - own.at) }
    const troubles = { failure: this.#failure?.message, lastFailure, ...this.#alarms.own }
    return { record, ageMs, isDue, ...troubles, isAble: this.#isAble, isBusy: this.#isBusy, request: this.#request }
  }

  /** Returns the reports of the members that respond. */
  async #exchange (isDue: boolean, signal: AbortSignal): Promise<Map<string, BackupReport>> {
    const { members, exchange, log } = this.init
    const reports = new Map<string, BackupReport>()
    const own = this.#report(isDue)
    const peers = new Set(members().map(peerOf).filter(peer => peer !== this.#peer))
    await raceSignal(Promise.all([...peers].map(async peer => {
      try {
        const report = completeReport(await exchange(peer, own, signal))
        // At once, because the wait for a silent member would add to its age.
        this.#hearFailure(peer, report)
        reports.set(peer, report)
      } catch (error) {
        log('%s has sent no report on backups: %s', peer, messageOf(error))
      }
    })), signal)
    if (this.#mayMake) this.#alarms.inheritPruning(peer => reports.has(peer))
    this.#alarms.onExchange(own)
    for (const [peer, report] of reports) this.#hear(peer, report)
    return reports
  }

  #precedes (peer: string, other: string): boolean { return hashOf(this.init.clusterId, peer) < hashOf(this.init.clusterId, other) }
}
