import { NEEDED_SETS } from '../../base/command-set.js'
import { listNames } from '../../recipes/shared/list-names.js'
import { QueueActivity, queueChanges } from './queue-activity.js'
import { readBacklog, unattendedFor } from './queue-backlog.js'
import type { QueueChange } from './queue-activity.js'
import type { Backlog } from './queue-backlog.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvState } from '../../machine/types.js'

/** Maximum number of queues of a namespace that the monitor keeps in memory. */
export const MAX_MONITORED = 1_000

/** The state of a queue, and what its consumers have done while this member leads. */
export interface QueueReading extends Pick<Backlog, 'items' | 'isPaused'>, Pick<QueueActivity, 'outcomes' | 'waiting' | 'handling'> {
  readonly name: string
  readonly oldestReadyMs: number
  readonly unattendedMs: number
}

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
  /** The listed queues, with their backlogs if those are up to date. Undefined if the queues must be listed again. */
  #backlogs: Map<string, Backlog | undefined> | undefined
  /** The queues that have changed during the running reading. */
  #changed: Set<string> | undefined
  #reading: Promise<QueueReading[]> | undefined
  #hasItemTimes = false

  constructor (
    private readonly state: Pick<KvState, 'row' | 'rows' | 'observe'>, private readonly clock: Pick<Clock, 'wall'>,
    private readonly commandSet: () => number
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

  /** Returns for how many ms nobody has taken the ready items of a queue, or 0 if it is not unattended. */
  async unattendedFor (name: string): Promise<number> {
    return this.#view(name, await readBacklog(this.state, name, this.#startedAt)).unattendedMs
  }

  /** Returns the first {@link MAX_MONITORED} queues. Concurrent calls share one reading. */
  async read (): Promise<QueueReading[]> {
    return await (this.#reading ??= this.#read().finally(() => { this.#reading = this.#changed = undefined }))
  }

  async #read (): Promise<QueueReading[]> {
    const changed = this.#changed = new Set<string>()
    const backlogs = this.#backlogs ?? await this.#list(changed)
    const readings: QueueReading[] = []
    for (const [name, known] of [...backlogs]) {
      const backlog = known ?? await readBacklog(this.state, name, this.#startedAt)
      if (!changed.has(name)) backlogs.set(name, backlog)
      readings.push(this.#view(name, backlog))
    }
    return readings
  }

  async #list (changed: ReadonlySet<string>): Promise<Map<string, Backlog | undefined>> {
    const names = await listNames({ scan: async range => await this.state.rows(range) }, 'queue', { limit: MAX_MONITORED })
    // The list may have missed a queue that was created meanwhile.
    const all = [...new Set([...names, ...changed])].slice(0, MAX_MONITORED)
    return this.#backlogs = new Map(all.map(name => [name, undefined]))
  }

  #view (name: string, backlog: Backlog): QueueReading {
    const now = this.clock.wall()
    const { items, isPaused, readyAt = now } = backlog
    const activity = this.#activities.get(name)
    const { outcomes, waiting, handling } = activity ?? NO_ACTIVITY
    const unattendedMs = unattendedFor(backlog, activity?.activeAt ?? this.#knownSince, now)
    return { name, items, isPaused, outcomes, waiting, handling, unattendedMs, oldestReadyMs: Math.max(0, now - readyAt) }
  }

  #note (change: QueueChange): void {
    const { name } = change
    const backlogs = this.#backlogs
    this.#changed?.add(name)
    if (change.isDeleted) {
      this.#activities.delete(name)
      // Another queue may get its place.
      if (backlogs?.size === MAX_MONITORED) this.#backlogs = undefined
      else backlogs?.delete(name)
      return
    }
    if (backlogs !== undefined && (backlogs.size < MAX_MONITORED || backlogs.has(name))) backlogs.set(name, undefined)
    if (change.taken.length + change.ended.length === 0) return
    this.#hasItemTimes ||= this.commandSet() >= NEEDED_SETS.itemTimes
    this.#activityOf(name).add(change, this.clock.wall(), this.#hasItemTimes)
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
