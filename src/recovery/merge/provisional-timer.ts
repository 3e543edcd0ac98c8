import { establishedPolicy } from '../../access/policy-edits.js'
import type { EditPolicy } from '../../member/leader/leader-edits.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { GroupHandle } from '../../engine/index.js'

/** A group is established once it has had one leader for this many formation phases, and for at least `MIN_MS`. */
const PHASES = 6
const MIN_MS = 60_000
const LOOK_AGAIN_MS = 5_000
/** Longest time for which a missing search keeps a group provisional. Such a group gives way to any other. */
const MAX_UNSEARCHED_MS = 10 * 60_000

export interface ProvisionalTimerInit {
  readonly clock: Clock
  /** The time at which this member opened the group. */
  readonly openedAt: number
  /** Duration of a formation phase, in ms. */
  readonly phaseMs: number
  readonly isProvisional: () => boolean
  /** Whether another group with the same name is in sight. */
  readonly hasRival: () => boolean
  /** Whether this node has tried in vain to search the DHT for such a group. */
  readonly lacksSearch: () => boolean
  readonly editPolicy: EditPolicy
  /** Returns how long to wait before the change, in ms. Most groups of a node become established at the same time. */
  readonly takeTurn: () => number
}

/**
 * Ends the time in which a group is provisional. The leader does this with a committed change of the policy, so that all members agree on
 * it. The group stays provisional while another group of the same name is in sight, and for a while if it cannot search for one.
 */
export class ProvisionalTimer {
  #timer: Timer | undefined
  #lackedSearch = false

  constructor (private readonly init: ProvisionalTimerInit) {}

  /** `leading`: whether this member leads the group now. */
  lead (group: GroupHandle, leading: boolean): void {
    if (leading && this.#timer === undefined) this.#wait(group, Math.max(MIN_MS, this.init.phaseMs * PHASES))
    else if (!leading) this.stop()
  }

  stop (): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #wait (group: GroupHandle, ms: number): void {
    if (this.init.isProvisional()) this.#timer = this.init.clock.setTimer(ms, () => { this.#end(group) })
  }

  #end (group: GroupHandle): void {
    this.#timer = undefined
    const lacksSearch = this.init.lacksSearch()
    // The nodes that a search has just found need a moment to report their group.
    const awaitsSearch = (lacksSearch || this.#lackedSearch) && this.init.clock.now() - this.init.openedAt < MAX_UNSEARCHED_MS
    this.#lackedSearch = lacksSearch
    if (awaitsSearch || this.init.hasRival()) this.#wait(group, LOOK_AGAIN_MS)
    else {
      this.#timer = this.init.clock.setTimer(this.init.takeTurn(), () => {
        this.#timer = undefined
        void this.init.editPolicy(group, establishedPolicy)
      })
    }
  }
}
