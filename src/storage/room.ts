import type { Clock } from '../base/async/clock.js'
import type { DiskFullError } from '../errors.js'

/** The disk space that a store may still fill. */
export interface DiskRoom {
  /** Returns the room at the last measurement. Infinity if it is unknown, and negative if the disk is too full. */
  readonly bytes: () => number
  readonly measure: () => Promise<void>
  /** Returns the space of deleted data to the file system. On a running node, it never rejects. */
  readonly reclaim: () => Promise<void>
  /** Returns the check for an attempt that begins now. */
  readonly headroomCheck: () => HeadroomCheck
}

/**
 * Returns whether an attempt may go on without making the node short of space, or full if it was short before. `taken` is the space that
 * the attempt has taken, and `unmeasured` the size of its writes since the last measurement.
 */
export type HeadroomCheck = (taken: number, unmeasured: number) => boolean

/** The room of a running node, which also takes log entries. */
export interface NodeRoom extends DiskRoom {
  /** Returns whether the disk is `full`. It may have room for a state that is under way, but not for one that begins. */
  readonly isFull: () => boolean
  /** Returns whether the node may take log entries of this size from a leader. If so, they are counted. */
  readonly admit: (bytes: number) => boolean
}

export const UNLIMITED_ROOM: NodeRoom = {
  bytes: () => Infinity, measure: async () => {}, reclaim: async () => {}, headroomCheck: () => () => true,
  isFull: () => false, admit: () => true
}

/** One attempt to store a state. */
export interface RoomClaim {
  /**
   * Call it before each write, with an upper limit of its size.
   *
   * @throws DiskFullError
   */
  readonly take: (bytes: number) => Promise<void>
  /** Call it when a failed attempt has deleted its data. It does nothing unless `take` has refused a write. */
  readonly giveBack: () => Promise<void>
}

/** Room that a stored state must leave, because LevelDB needs up to 35 MiB to compact the last writes. */
export const WORKING_BYTES = 40 << 20
/** The disk is measured again after writes of this part of the room, or of these bytes. */
const UNMEASURED = { part: 1 / 16, bytes: 16 << 20 }
/** After an attempt that did not fit, the next one waits this many times as long as that one took. */
const PAUSE_FACTOR = 10

/**
 * Ends the attempts to store a received or restored state before they make the node short of space, and pauses between them.
 *
 * No size that is known in advance tells what a state takes, because that depends on sealing and on compression. So the guard
 * measures how much room has gone. It counts at most what the attempt has written, because other namespaces take room too.
 */
export class RoomGuard {
  /** Room that the next attempt needs, and the time until which that holds. */
  #lacked: { readonly bytes: number, until: number } | undefined

  constructor (
    private readonly room: DiskRoom, private readonly clock: Pick<Clock, 'now'>, private readonly refusal: () => DiskFullError
  ) {}

  /**
   * Begins an attempt that needs at least `leastBytes`. It must leave as much room as it has taken, but no more than `spareBytes`.
   *
   * @throws DiskFullError
   */
  begin (leastBytes: number, spareBytes = WORKING_BYTES): RoomClaim {
    const { room, clock } = this
    const startedAt = clock.now()
    const awaited = this.#lacked !== undefined && startedAt < this.#lacked.until ? this.#lacked.bytes : 0
    if (room.bytes() < Math.max(leastBytes, awaited)) throw this.refusal()
    let [written, measuredAt, measured, most] = [0, 0, 0, 0]
    const hasHeadroom = room.headroomCheck()
    const isHarmless = (bytes: number): boolean => hasHeadroom(Math.min(written, most - measured), written + bytes - measuredAt)
    let failure: { readonly lacked: { until: number }, readonly until: number } | undefined
    return {
      take: async bytes => {
        if (written + bytes - measuredAt >= Math.min(measured * UNMEASURED.part, UNMEASURED.bytes) || !isHarmless(bytes)) {
          await room.measure()
          measuredAt = written
          measured = room.bytes()
          most = Math.max(most, measured)
        }
        written += bytes
        const left = Math.min(room.bytes(), measured - (written - measuredAt))
        if (left === Infinity || (left >= Math.min(written, most - left, spareBytes) && isHarmless(0))) return
        // The pause lasts until the space has returned. Otherwise each attempt would take half of what the one before has left.
        const lacked = this.#lacked = { bytes: 2 * most, until: Infinity }
        failure = { lacked, until: clock.now() + PAUSE_FACTOR * (clock.now() - startedAt) }
        throw this.refusal()
      },
      giveBack: async () => {
        if (failure === undefined) return
        await room.reclaim()
        failure.lacked.until = failure.until
      }
    }
  }
}
