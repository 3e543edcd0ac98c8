import type { Entry } from '../../raft/types.js'

/** Upper bounds of the classes in which latencies are counted, in ms. The last class has none. */
export const LATENCY_BOUNDS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000] as const

/** How long writes took from the leader's log until they were applied there. Counted only while this member leads. */
export interface LatencyStats {
  /** Number of writes in each class: up to 1, 2, 5, 10, 20, 50, 100, 200, 500, 1,000, 2,000 and 5,000 ms, and above. */
  readonly counts: readonly number[]
  /** Sum of all latencies, in ms. */
  readonly sum: number
}

const NONE: readonly number[] = new Array<number>(LATENCY_BOUNDS.length + 1).fill(0)

/** Counts the latencies of writes, by the times that the leader has put into its log entries. */
export class ApplyLatency implements LatencyStats {
  #counts: number[] | undefined
  sum = 0

  get counts (): readonly number[] { return this.#counts ?? NONE }

  /** `term`: the term of this leader. It appended the entries of earlier terms not itself, and they may have waited for an election. */
  add (entries: readonly Entry[], term: number, now: number): void {
    for (const entry of entries) {
      // The first entry of a group has no time, because all founders must write the same one.
      if (entry.term !== term || entry.time === 0) continue
      // The wall clock may have been set back.
      const ms = Math.max(0, now - entry.time)
      const found = LATENCY_BOUNDS.findIndex(bound => ms <= bound)
      this.#counts ??= [...NONE]
      this.#counts[found === -1 ? LATENCY_BOUNDS.length : found]++
      this.sum += ms
    }
  }
}
