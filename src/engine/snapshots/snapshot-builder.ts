import { ClosedError, asError } from '../../errors.js'
import { Fifo } from '../../base/async/fifo.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'

/**
 * Why a snapshot is built. If a group has several reasons, the last one in this list counts.
 *
 * - `trim`: the logs of all groups together are too long
 * - `shrink`: the log of this group takes disk space, and its entries are old
 * - `compaction`: the log of this group has grown
 * - `copy`: a caller needs the state, for a member or a backup
 */
const PURPOSES = ['trim', 'shrink', 'compaction', 'copy'] as const
export type Purpose = typeof PURPOSES[number]

const outranks = (purpose: Purpose, other: Purpose): boolean => PURPOSES.indexOf(purpose) > PURPOSES.indexOf(other)

/** Number of trims that run at the same time. They copy no state, and share their syncs. */
const TRIMS_AT_ONCE = 64

/** The groups that wait for one kind of build, and the number of such builds that may still start. */
interface Lane<G> { readonly order: Fifo<G>, free: number }

/** The part of a group that {@link SnapshotBuilder} uses. */
export interface Buildable {
  readonly namespace: string
  readonly snapshotIntervalMs: number
  /**
   * Random part of the interval, in [0, 1), by which this group's checks are shifted, so that groups don't all build at the same moment.
   */
  readonly snapshotPhase: number
  /** Whether the last snapshot has failed. The next interval then has another one, also in an idle group. */
  readonly needsRetry?: boolean
  buildSnapshot: (signal: AbortSignal, purpose: Purpose) => Promise<void>
}

interface State {
  /** Purpose of the queued build. */
  purpose: Purpose
  queued?: PromiseWithResolvers<void>
  running?: { readonly abort: AbortController, readonly ended: Promise<void>, readonly startedAt: number }
}

/** Returns a promise for the end of the running build, or else of the queued one. Undefined if there is neither. */
const endOfBuild = (state: State | undefined): Promise<void> | undefined => state?.running?.ended ?? state?.queued?.promise

/**
 * Schedules the building of snapshots: one at a time for each group, and a few at a time for the node.
 *
 * A request that arrives during a build gets another build afterwards. Its caller wants the present state, not the state at the time when
 * the first build began. (openraft lost such requests.)
 */
export class SnapshotBuilder<G extends Buildable> {
  readonly #clock: Clock
  readonly #log: Log
  readonly #states = new Map<G, State>()
  readonly #builds: Lane<G>
  /** Trims have a lane of their own, so that thousands of them and a long build do not wait for each other. */
  readonly #trims: Lane<G> = { order: new Fifo(), free: TRIMS_AT_ONCE }
  /** Groups that have applied enough entries for a snapshot, with the time when their interval ends. */
  readonly #watched = new Map<G, number>()
  #timer: Timer | undefined
  #timerAt = Infinity

  constructor (clock: Clock, atOnce: number, log: Log) {
    this.#clock = clock
    this.#builds = { order: new Fifo(), free: atOnce }
    this.#log = log
  }

  /** Resolves when a snapshot that was begun after this call is durable, or when the last one contains everything that is applied. */
  async request (group: G): Promise<void> { await this.#request(group, 'copy') }

  /** Waits for builds in progress, and requests another only if `hasOne` is still false. Members that join together share one build. */
  async requestUnless (group: G, hasOne: () => boolean): Promise<void> {
    while (!hasOne()) {
      const state = this.#states.get(group)
      const busy = state?.purpose === 'copy' ? endOfBuild(state) : undefined
      if (busy === undefined) return await this.request(group)
      // The error of that build goes to its own callers.
      await Promise.allSettled([busy])
    }
  }

  /** Requests a build after the group's present ones, whose purpose it would get otherwise. A later request may still outrank it. */
  async requestWhenIdle (group: G, purpose: Purpose): Promise<void> {
    for (;;) {
      const busy = endOfBuild(this.#states.get(group))
      if (busy === undefined) return await this.#request(group, purpose)
      // The error of that build goes to its own callers.
      await Promise.allSettled([busy])
    }
  }

  async #request (group: G, purpose: Purpose): Promise<void> {
    const state = this.#states.get(group) ?? { purpose }
    const queuedIn = state.queued === undefined ? undefined : this.#laneOf(state)
    if (outranks(purpose, state.purpose)) state.purpose = purpose
    this.#states.set(group, state)
    state.queued ??= Promise.withResolvers<void>()
    if (state.running === undefined && this.#laneOf(state) !== queuedIn) this.#laneOf(state).order.push(group)
    const { promise } = state.queued
    this.#pump()
    await promise
  }

  /** Requests a snapshot that no caller waits for. Logs an error if it fails. */
  requestInBackground (group: G, purpose: Exclude<Purpose, 'copy'> = 'compaction'): void {
    const known = this.#states.get(group)?.purpose
    if (known !== undefined && !outranks(purpose, known)) return
    this.#request(group, purpose).catch((error: Error) => {
      if (error instanceof ClosedError) return
      this.#log.error('cannot take a snapshot of %s, will try again after the next interval: %s', group.namespace, error.message)
    })
  }

  /** Returns whether no build can start, because builds of other namespaces have been running since before `time`. */
  isTakenSince (time: number, namespace: string): boolean {
    return this.#builds.free === 0 && [...this.#states].every(([group, state]) => {
      const { running } = state
      return running === undefined || this.#laneOf(state) !== this.#builds || (group.namespace !== namespace && running.startedAt < time)
    })
  }

  /** Whether a snapshot of `group` is being built or is planned. */
  has (group: G): boolean { return this.#states.has(group) || this.#watched.has(group) }

  /** Takes a snapshot of `group` when its current interval ends. */
  watch (group: G): void {
    if (this.#watched.has(group) || this.#states.has(group)) return
    const every = group.snapshotIntervalMs
    const phase = group.snapshotPhase * every
    const due = (Math.floor((this.#clock.now() - phase) / every) + 1) * every + phase
    this.#watched.set(group, due)
    this.#arm()
  }

  /** Cancels the queued and running builds of `group`. Resolves when none is running any more. */
  async cancel (group: G): Promise<void> {
    this.#watched.delete(group)
    const state = this.#states.get(group)
    const closed = new ClosedError(`${group.namespace} was closed before its snapshot was taken`)
    state?.queued?.reject(closed)
    if (state !== undefined) state.queued = undefined
    state?.running?.abort.abort(closed)
    await state?.running?.ended
  }

  stop (): void {
    this.#timer?.cancel()
    this.#watched.clear()
  }

  #laneOf ({ purpose }: State): Lane<G> { return purpose === 'trim' || purpose === 'shrink' ? this.#trims : this.#builds }

  #pump (): void {
    for (const lane of [this.#builds, this.#trims]) {
      while (lane.free > 0 && lane.order.length > 0) {
        const group = lane.order.shift() as G
        const state = this.#states.get(group)
        if (state === undefined || state.running !== undefined || this.#laneOf(state) !== lane) continue
        if (state.queued === undefined) this.#states.delete(group)
        else this.#start(group, state, state.queued)
      }
    }
  }

  #start (group: G, state: State, waiting: PromiseWithResolvers<void>): void {
    const abort = new AbortController()
    const ended = Promise.withResolvers<void>()
    state.queued = undefined
    state.running = { abort, ended: ended.promise, startedAt: this.#clock.now() }
    const lane = this.#laneOf(state)
    if (lane === this.#builds) this.#watched.delete(group)
    lane.free--
    group.buildSnapshot(abort.signal, state.purpose).then(waiting.resolve, thrown => { waiting.reject(asError(thrown)) }).finally(() => {
      lane.free++
      state.running = undefined
      if (state.queued !== undefined) this.#laneOf(state).order.push(group)
      else this.#states.delete(group)
      if (group.needsRetry === true && !abort.signal.aborted) this.watch(group)
      ended.resolve()
      this.#pump()
    })
  }

  #arm (): void {
    let at = Infinity
    for (const due of this.#watched.values()) at = Math.min(at, due)
    if (at === Infinity || (this.#timer !== undefined && this.#timerAt <= at)) return
    this.#timer?.cancel()
    this.#timerAt = at
    this.#timer = this.#clock.setTimer(Math.max(at - this.#clock.now(), 0), () => {
      this.#timer = undefined
      const now = this.#clock.now()
      for (const [group, due] of [...this.#watched]) {
        if (due > now) continue
        this.#watched.delete(group)
        this.requestInBackground(group)
      }
      this.#arm()
    })
  }
}
