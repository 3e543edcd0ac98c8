import { binarySearch } from '../../base/binary-search.js'
import { isBefore } from '../../base/bytes.js'
import { NO_BYTES } from './segment.js'
import type { Segment } from './segment.js'

/** Segments whose ranges ascend and do not overlap. A run never changes, and has at least one segment. */
export class Run {
  /** Sums of the facts of its segments. */
  readonly bytes: number = 0
  readonly rowBytes: number = 0
  readonly rows: number = 0
  readonly deletions: number = 0

  /** @param from - rows before this key do not count, because a fold has moved them into another run */
  constructor (readonly segments: readonly Segment[], readonly from: Uint8Array = NO_BYTES) {
    for (const { facts } of segments) {
      this.bytes += facts.bytes
      this.rowBytes += facts.rowBytes
      this.rows += facts.rows
      this.deletions += facts.deletions
    }
  }

  /** Returns a list with the run of these segments, or an empty one if there are none. */
  static of (segments: readonly Segment[], from?: Uint8Array): Run[] { return segments.length === 0 ? [] : [new Run(segments, from)] }

  /** Returns the position of the first segment that has a key at or after `key`, or the number of segments. */
  positionOf (key: Uint8Array): number {
    const { segments } = this
    return binarySearch(0, segments.length, at => isBefore(segments[at].facts.last, key))
  }

  /** Returns the only segment that may have this key. */
  segmentOf (key: Uint8Array): Segment | undefined {
    const segment = this.segments.at(this.positionOf(key))
    return segment === undefined || isBefore(key, segment.facts.first) || isBefore(key, this.from) ? undefined : segment
  }

  /** Returns what is left of it without the rows before `key`. */
  restFrom (key: Uint8Array): Run[] {
    return isBefore(this.from, key) ? Run.of(this.segments.slice(this.positionOf(key)), key) : [this]
  }
}

export const segmentsOf = (runs: readonly Run[]): Segment[] => runs.flatMap(({ segments }) => segments)
