import { Fifo } from '../../base/async/fifo.js'
import { asError, DiskFullError } from '../../errors.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { CatchUpProgress } from '../../base/catch-up-progress.js'
import type { MemberId } from '../../raft/types.js'
import type { SnapshotChunk, SnapshotManifest } from '../../storage/types.js'
import type { Network } from '../../wire/link/types.js'
import type { Log } from '../../base/log.js'

/** A stored or streamed snapshot that is ready to be offered. */
export interface OutgoingSnapshot {
  readonly manifest: SnapshotManifest
  /** See `SnapshotOffer.isStreamed`. */
  readonly isStreamed?: boolean
  chunks: (from: number) => AsyncIterable<SnapshotChunk>
  /** Called when the member has the snapshot, or was removed. */
  close?: () => void
  /** Called when an attempt has failed, or was not made. */
  interrupted?: (cause: unknown) => void
}

/** The part of a group that {@link SnapshotSendQueue} uses. */
export interface SendingGroup {
  readonly namespace: string
  readonly clusterId: Uint8Array
  readonly self: MemberId
  readonly term: number
  /** Pause before a failed transfer is tried again. */
  readonly retryMs: number
  /** See `CopyPorts.isDisputed`. */
  readonly isDisputed: boolean
  /** Whether this member still leads the group in `term`, and `member` still belongs to it. */
  leads: (member: MemberId, term: number) => boolean
  hasMember: (member: MemberId) => boolean
  /** Whether the group can commit nothing until voters such as this one have their snapshots. */
  waitsFor: (member: MemberId) => boolean
  /** Returns a snapshot from which the log continues without a gap. Takes one if none will do for this member. */
  snapshotToSend: (member: MemberId) => Promise<OutgoingSnapshot>
  snapshotSent: (member: MemberId, index: number) => void
  snapshotFailed: (member: MemberId) => void
  stopIfDamaged: (error: unknown) => void
}

interface Job<G> {
  readonly group: G
  readonly member: MemberId
  readonly term: number
  readonly abort: AbortController
  hasStarted?: boolean
  progress?: CatchUpProgress
  stallTimer?: Timer
}

/** A transfer that sends nothing for this long, in ms, no longer keeps others waiting. Its receiver is stalled, or reads a large state. */
const STALL_MS = 10_000
/** Time between two searches for a waiting transfer that its group needs to commit, in ms. */
const URGENCY_CHECK_MS = 500
/** Pause before a member without room gets the next offer of a stream, in ms. Each offer costs a new view of the state. */
const NO_ROOM_MS = 1_000

/**
 * Sends snapshots to members that are too far behind to catch up from the log: one at a time for each member, and a few at a time for the
 * node. Nothing else waits for them. (In openraft, one unreachable peer blocked all replication.)
 *
 * One further transfer may run if its group cannot commit without it. So slow transfers of other namespaces cost no group its writes.
 *
 * A transfer that has begun goes on after the end of the leadership, because the next leader would have to start over.
 */
export class SnapshotSendQueue<G extends SendingGroup> {
  readonly #network: Network
  readonly #clock: Clock
  readonly #atOnce: number
  readonly #log: Log
  readonly #jobs = new Map<G, Map<MemberId, Job<G>>>()
  readonly #queue = new Fifo<Job<G>>()
  /** The jobs that count towards the limit, with the times of their starts. */
  readonly #running = new Map<Job<G>, number>()
  #urgencyCheckedAt = -Infinity

  constructor (network: Network, clock: Clock, atOnce: number, log: Log) {
    this.#network = network
    this.#clock = clock
    this.#atOnce = atOnce
    this.#log = log
  }

  send (group: G, member: MemberId): void {
    const jobs = this.#jobs.get(group) ?? new Map<MemberId, Job<G>>()
    const before = jobs.get(member)
    if (before?.term === group.term) return
    before?.abort.abort(new Error(`the term of ${group.namespace} has moved on`))
    const job = { group, member, term: group.term, abort: new AbortController() }
    jobs.set(member, job)
    this.#jobs.set(group, jobs)
    this.#queue.push(job)
    this.#pump()
  }

  has (group: G): boolean { return this.#jobs.has(group) }

  /** Returns whether no transfer can start, because transfers of other namespaces have been running since before `time`. */
  isTakenSince (time: number, namespace: string): boolean {
    return [...this.#running].filter(([{ group }, startedAt]) => group.namespace !== namespace && startedAt < time).length >= this.#atOnce
  }

  /** Returns how far the transfer to a member is. Undefined until it has begun. */
  progressOf (group: G, member: MemberId): CatchUpProgress | undefined { return this.#jobs.get(group)?.get(member)?.progress }

  /** Cancels all transfers of `group`, because it has ended on this node. */
  cancel (group: G): void {
    for (const job of this.#jobs.get(group)?.values() ?? []) job.abort.abort(new Error(`${group.namespace} has ended on this node`))
    this.#jobs.delete(group)
  }

  #pump (): void {
    while (this.#running.size < this.#atOnce) {
      const job = this.#queue.shift()
      if (job === undefined) return
      if (job.abort.signal.aborted || job.hasStarted === true) continue
      if (!job.group.leads(job.member, job.term)) {
        this.#end(job.group, job.member, job.term, () => {})
        continue
      }
      this.#start(job)
    }
  }

  #start (job: Job<G>): void {
    job.hasStarted = true
    this.#running.set(job, this.#clock.now())
    void this.#run(job).finally(() => {
      job.stallTimer?.cancel()
      this.#makeRoom(job)
    })
  }

  /** A transfer may become urgent while it waits, because another voter fails. */
  #startUrgent (): void {
    if (this.#running.size !== this.#atOnce || this.#clock.now() - this.#urgencyCheckedAt < URGENCY_CHECK_MS) return
    this.#urgencyCheckedAt = this.#clock.now()
    for (const job of this.#queue) {
      const { group, member, term, abort, hasStarted = false } = job
      if (!hasStarted && !abort.signal.aborted && group.waitsFor(member) && group.leads(member, term)) return this.#start(job)
    }
  }

  #makeRoom (job: Job<G>): void {
    this.#running.delete(job)
    this.#pump()
  }

  #noteActivity (job: Job<G>): void {
    job.stallTimer?.cancel()
    if (this.#running.has(job)) job.stallTimer = this.#clock.setTimer(STALL_MS, () => { this.#makeRoom(job) })
    this.#startUrgent()
  }

  async #run (job: Job<G>): Promise<void> {
    const { group, member, term, abort: { signal } } = job
    let offered: OutgoingSnapshot | undefined
    try {
      const snapshot = offered = await group.snapshotToSend(member)
      const { manifest, isStreamed } = snapshot
      signal.throwIfAborted()
      if (!group.leads(member, term)) {
        snapshot.interrupted?.(undefined)
        return this.#end(group, member, term, () => {})
      }
      const offer = { clusterId: group.clusterId, from: group.self, to: member, term, manifest, isStreamed, isDisputed: group.isDisputed }
      this.#noteActivity(job)
      await this.#network.sendSnapshot(offer, from => this.#chunks(job, snapshot, from), { signal })
      snapshot.close?.()
      this.#end(group, member, term, () => { group.snapshotSent(member, manifest.meta.index) })
    } catch (thrown) {
      if (signal.aborted) return
      offered?.interrupted?.(thrown)
      this.#log('cannot send a snapshot of %s to %s, will try again: %s', group.namespace, member, asError(thrown).message)
      // Report the failure after a pause. Otherwise a member that refuses at once would be offered the next snapshot at once, in an endless
      // loop.
      const pauseMs = Math.max(group.retryMs, offered?.isStreamed === true && thrown instanceof DiskFullError ? NO_ROOM_MS : 0)
      this.#clock.setTimer(pauseMs, () => { this.#end(group, member, term, () => { group.snapshotFailed(member) }) })
    }
  }

  #end (group: G, member: MemberId, term: number, report: () => void): void {
    const jobs = this.#jobs.get(group)
    if (jobs?.get(member)?.term !== term) return
    jobs.delete(member)
    if (jobs.size === 0) this.#jobs.delete(group)
    if (group.leads(member, term)) report()
  }

  /** Damage is told apart here, because the error of a transfer may also be one that the receiver has sent about its own disk. */
  async * #chunks (job: Job<G>, snapshot: OutgoingSnapshot, from: number): AsyncGenerator<SnapshotChunk> {
    const { group } = job
    try {
      for await (const chunk of snapshot.chunks(from)) {
        if (!group.hasMember(job.member)) {
          snapshot.close?.()
          throw new Error('the member was removed')
        }
        job.progress = { phase: 'receiving', done: chunk.seq, total: chunk.total ?? snapshot.manifest.chunks }
        this.#noteActivity(job)
        yield chunk
      }
      job.progress = { phase: 'reading', done: 0 }
    } catch (error) {
      group.stopIfDamaged(error)
      throw error
    }
  }
}
