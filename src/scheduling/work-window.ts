/** Sizes are in units of work. One unit is about a small `set`. */
export interface WindowLimits {
  readonly least: number
  readonly first: number
  readonly most: number
  /** How long work may wait for earlier work once it is in flight, in ms. */
  readonly delayMs: number
  /** How much longer than usual the path may take without counting as a queue, in ms. Default 0. */
  readonly jitterMs?: number
}

/** Work that has started and not ended. */
export interface Flight {
  readonly work: number
  /** Work that was in flight before it. */
  readonly ahead: number
  readonly startedAt: number
  /** The window had its least size and still had room, so it cannot be the cause of a long latency. */
  readonly measuresPath: boolean
}

/** Longest latency that is put down to the network and the disks, in ms. */
const MAX_PATH_MS = 1_500
/** Work may have to wait for one round that is under way, such as a sync, before its own begins. */
const PATH_ROUNDS = 2
/** A flight adds at most this multiple of its own work, because the work ahead of it may have been nearly done. */
const MAX_GROWTH = 3
/** A window that was not needed for this long returns to its first size, because the next commands may cost more. */
const UNUSED_MS = 3_000
/** If the path takes more than this part of a flight's time, the next flight must travel while the one before it is worked on. */
const OVERLAP_PART = 1 / 10

/**
 * Limits the work in flight to what ends soon. The cost of a unit depends on the commands and on how busy the machines are, so it is
 * measured. By Little's law, a flight and the work ahead of it, divided by its latency, give the rate. The window is that rate times the
 * latency of the empty path plus `delayMs`. So it follows the distance, too.
 */
export class WorkWindow {
  #size: number
  #used = 0
  #flights = 0
  #overlaps = false
  #shortestMs = Infinity
  #latencyMs = 0
  /** Latest time at which more work than the first size was in flight. */
  #neededAt = 0

  constructor (private readonly limits: WindowLimits) { this.#size = limits.first }

  get size (): number { return this.#size }
  get isEmpty (): boolean { return this.#used === 0 }
  /** The size of the next work does not count, so the largest command gets in. */
  get hasRoom (): boolean { return this.#used < this.#size || (this.#overlaps && this.#flights === 1 && this.#used < this.limits.first) }
  /** Latency of the last flight that was served. */
  get latencyMs (): number { return this.#latencyMs }

  enter (work: number, now: number): Flight {
    if (this.#used < this.limits.first && now - this.#neededAt > UNUSED_MS) this.#size = Math.min(this.#size, this.limits.first)
    const flight = { work, ahead: this.#used, startedAt: now, measuresPath: this.#size === this.limits.least && this.#used < this.#size }
    this.#flights++
    this.#used += work
    if (this.#used >= this.limits.first) this.#neededAt = now
    return flight
  }

  leave ({ work }: Flight): void {
    this.#flights--
    this.#used -= work
  }

  /** Learns from a flight that was served. `lagMs`: a part of its latency that is known to come from load. `mayGrow`: work waits. */
  adapt ({ work, ahead, startedAt, measuresPath }: Flight, now: number, lagMs: number, mayGrow: boolean): void {
    const { least, most, delayMs, jitterMs = 0 } = this.limits
    const latencyMs = this.#latencyMs = now - startedAt
    const restMs = Math.max(0, latencyMs - lagMs)
    if (measuresPath || restMs < this.#shortestMs) this.#shortestMs = restMs
    this.#overlaps = restMs > OVERLAP_PART * latencyMs * work / (ahead + work)
    const wantedMs = Math.min(PATH_ROUNDS * this.#shortestMs + jitterMs, restMs, MAX_PATH_MS) + delayMs
    const fitting = (ahead + work) * Math.min(wantedMs / latencyMs, 1 + MAX_GROWTH)
    if (latencyMs <= wantedMs && !mayGrow) return
    // A fast flight says nothing against a larger window, and one slow flight may have met a pause.
    const size = latencyMs <= wantedMs
      ? Math.max(this.#size, Math.min(fitting, Math.max(this.#size, ahead) + MAX_GROWTH * work))
      : Math.min(this.#size, Math.max(fitting, this.#size / 2))
    this.#size = Math.min(Math.max(size, least), most)
  }
}
