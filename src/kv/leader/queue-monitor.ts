import { isDeepStrictEqual } from 'node:util'
import { decodeLimits } from '../rules/queue-extras.js'
import { longestWaiting } from '../../requests/protocol/backlog-order.js'
import { listNames } from '../../recipes/shared/list-names.js'
import { QueueActivity, queueChanges } from './queue-activity.js'
import { ifNotable, readBacklog, unattendedFor } from './queue-backlog.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { QueueChange } from './queue-activity.js'
import type { Backlog } from './queue-backlog.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvRow } from '../commands/kv-types.js'
import type { StoredLimits } from '../commands/queue-options.js'
import type { KvState } from '../../machine/types.js'
import type { Answer } from '../../requests/protocol/queries.js'
import type { QueueWaits } from '../../recipes/shared/context.js'

/** Maximum number of queues of a namespace that the monitor keeps in memory. */
export const MAX_MONITORED = 1_000

/** The state of a queue, and what its consumers have done while this member leads. */
export interface QueueReading extends
  Pick<Backlog, 'items' | 'isPaused' | 'heldKeys'>, Pick<QueueActivity, 'outcomes' | 'waiting' | 'handling'> {
  readonly name: string
  readonly oldestReadyMs: number
  readonly oldestTakenMs: number
  readonly unattendedMs: number
}

interface KnownLimits { readonly limits: StoredLimits, readonly revision: number, readonly changedAt: number }

const NO_LIMITS: KnownLimits = { limits: decodeLimits(undefined), revision: 0, changedAt: 0 }
const NO_ACTIVITY = new QueueActivity()

/**
 * Follows the queues of a namespace while this member leads. It sees the applied changes, so it covers consumers of every kind and
 * version. It sends nothing, and a reading of an unchanged queue needs no store.
 */
export class QueueMonitor {
  readonly close: () => void
  /** The queue that was active last comes last. */
  readonly #activities = new Map<string, QueueActivity>()
  /** A queue that is not in `#activities` was not active after this time of day. */
  #knownSince: number
  readonly #startedAt: number
  /** The monitored queues, with their backlogs if those are up to date. A queue keeps its slot until it is deleted. */
  readonly #backlogs = new Map<string, Promise<Backlog> | undefined>()
  #mustList = true
  /** Whether the namespace has more queues than the monitor follows. */
  #hasOthers = false
  readonly #limits = new Map<string, KnownLimits>()
  /** The queues that have changed during the running reading. */
  #changed: Set<string> | undefined
  #reading: Promise<QueueReading[]> | undefined

  constructor (
    private readonly state: Pick<KvState, 'rowNow' | 'rows' | 'observe'>, private readonly clock: Pick<Clock, 'wall'>,
    private readonly share: Share
  ) {
    this.#knownSince = this.#startedAt = clock.wall()
    this.close = state.observe({
      changed: changes => {
        for (const change of changes) {
          const ofQueues = queueChanges(change)
          if (ofQueues !== undefined) for (const one of ofQueues) this.#note(one)
        }
      }
    })
  }

  async waitsOf (name: string): Promise<QueueWaits> {
    const { unattendedMs, oldestReadyMs } = this.#view(name, await this.#backlogOf(name))
    return { unattendedFor: unattendedMs, oldestReadyFor: ifNotable(oldestReadyMs) }
  }

  /** Returns the queues whose ready items have waited longest. */
  async backlogs (limit: number): Promise<Answer<'backlogs'>> {
    const readings = await this.read()
    const waiting = readings.filter(({ oldestReadyMs }) => ifNotable(oldestReadyMs) > 0)
      .map(({ name, isPaused, oldestReadyMs }) => ({ name, paused: isPaused, oldestReadyFor: oldestReadyMs }))
    return { queues: longestWaiting(waiting, limit).map(({ name }) => name), more: this.#hasOthers }
  }

  /** Returns up to {@link MAX_MONITORED} queues. Concurrent calls share one reading. */
  async read (): Promise<QueueReading[]> {
    return await (this.#reading ??= this.#read().finally(() => { this.#reading = this.#changed = undefined }))
  }

  async #read (): Promise<QueueReading[]> {
    const changed = this.#changed = new Set<string>()
    if (this.#mustList) await this.#list(changed)
    const readings: QueueReading[] = []
    for (const [name, known] of [...this.#backlogs]) {
      if (known === undefined && this.share.isOver) await this.share.turn()
      readings.push(this.#view(name, await (known ?? this.#backlogOf(name))))
    }
    return readings
  }

  /** All callers share one reading until the queue changes, because it takes a scan for each priority. */
  async #backlogOf (name: string): Promise<Backlog> {
    const backlogs = this.#backlogs
    const reading = backlogs.get(name) ?? readBacklog(this.state, name, this.#startedAt)
    if (backlogs.has(name)) backlogs.set(name, reading)
    try {
      return await reading
    } catch (error) {
      if (backlogs.get(name) === reading) backlogs.set(name, undefined)
      throw error
    }
  }

  async #list (changed: ReadonlySet<string>): Promise<void> {
    const names = await listNames({ scan: async range => await this.state.rows(range) }, 'queue', { limit: MAX_MONITORED + 1 })
    this.#hasOthers = false
    // A queue that has changed meanwhile has its slot already, or was deleted.
    for (const name of names) if (!changed.has(name) && !this.#backlogs.has(name)) this.#markStale(name)
    this.#mustList = names.length > MAX_MONITORED && this.#backlogs.size < MAX_MONITORED
  }

  #markStale (name: string): void {
    if (this.#backlogs.size < MAX_MONITORED || this.#backlogs.has(name)) this.#backlogs.set(name, undefined)
    else this.#hasOthers = true
  }

  /** Returns when the limits last changed. The time of their row does not tell, because a call that changes nothing writes it too. */
  #noteLimits (name: string, row: KvRow | undefined): number {
    if (row === undefined) return 0
    const known = this.#limits.get(name) ?? (row.version === 1 ? NO_LIMITS : undefined)
    if (known !== undefined && known.revision >= row.modRevision) return known.changedAt
    const limits = decodeLimits(row.value)
    const changedAt = known !== undefined && isDeepStrictEqual(known.limits, limits) ? known.changedAt : row.modTime ?? 0
    if (this.#backlogs.has(name)) this.#limits.set(name, { limits, revision: row.modRevision, changedAt })
    return changedAt
  }

  #view (name: string, backlog: Backlog): QueueReading {
    const now = this.clock.wall()
    const { items, isPaused, heldKeys, readyAt = now } = backlog
    const activity = this.#activities.get(name)
    const { outcomes, waiting, handling } = activity ?? NO_ACTIVITY
    const unattendedMs = unattendedFor(backlog, activity?.activeAt ?? this.#knownSince, this.#noteLimits(name, backlog.limits), now)
    const heldSince = activity === undefined && items.taken > 0 ? this.#knownSince : activity?.heldSince(this.#knownSince)
    const oldestTakenMs = Math.max(0, now - (heldSince ?? now))
    const oldestReadyMs = Math.max(0, now - readyAt)
    return { name, items, isPaused, heldKeys, outcomes, waiting, handling, unattendedMs, oldestTakenMs, oldestReadyMs }
  }

  #note (change: QueueChange): void {
    const { name } = change
    this.#changed?.add(name)
    if (change.isDeleted) {
      this.#activities.delete(name)
      this.#limits.delete(name)
      // Another queue may get its slot.
      if (this.#backlogs.delete(name) && this.#backlogs.size === MAX_MONITORED - 1) this.#mustList = true
      return
    }
    this.#markStale(name)
    this.#noteLimits(name, change.limits)
    if (change.taken.length + change.ended.length === 0) return
    this.#activityOf(name).add(change, this.clock.wall())
  }

  #activityOf (name: string): QueueActivity {
    const activities = this.#activities
    const activity = activities.get(name) ?? new QueueActivity()
    activities.delete(name)
    activities.set(name, activity)
    if (activities.size > MAX_MONITORED) {
      const [[oldest, { activeAt }]] = activities
      activities.delete(oldest)
      this.#knownSince = activeAt
    }
    return activity
  }
}
