import { mebibytes } from '../../base/values.js'
import { UnavailableError } from '../../errors.js'
import type { Compacted } from '../../api/api.js'
import type { Log } from '../../base/log.js'
import type { JournaledStore } from '../../storage/node/journaled-store.js'
import type { DiskGauge } from './disk-gauge.js'

export interface RewriteRoomInit {
  readonly log: Log
  readonly store: Pick<JournaledStore, 'heldFiles' | 'releaseFiles'>
  readonly gauge: Pick<DiskGauge, 'headroom' | 'measure' | 'missingBytes' | 'state'>
  /** See `Engine.endOldestStream`. */
  readonly endOldestStream: (reason: Error) => Promise<boolean>
}

/**
 * Keeps the old files that open views hold from filling the disk. A view holds every table and segment that a compaction or a fold
 * replaces, so these take space until it ends. Ending a stream is the last resort, because a slow member would never join otherwise.
 */
export class RewriteRoom {
  /** Bytes that were still held when no stream was left. Scrubs and stored snapshots hold them, so no further stream must end for them. */
  #heldByOthers = 0

  constructor (private readonly init: RewriteRoomInit) {}

  /** Deletes the old files that no read needs. Returns the others. */
  async release (signal: AbortSignal): Promise<Compacted['held']> {
    await this.init.store.releaseFiles({ slackBytes: 0, signal })
    return await this.init.store.heldFiles({ signal })
  }

  /**
   * Returns whether a compaction may rewrite this many bytes. On a disk that is short of space, it first ends streams if their files are
   * the cause, or leave no room for the compaction.
   */
  async make (bytes: number, signal: AbortSignal): Promise<boolean> {
    const { gauge, log, store, endOldestStream } = this.init
    let held = (await store.heldFiles({ signal }))?.bytes ?? 0
    this.#heldByOthers = Math.min(this.#heldByOthers, held)
    while (held > 0) {
      // The gauge's own rounds report a disk that cannot be measured.
      if (gauge.headroom < Infinity) await gauge.measure()
      const fits = bytes < gauge.headroom
      const ofStreams = held - this.#heldByOthers
      if (gauge.state === 'ok' || ofStreams <= 0 || (fits && ofStreams < gauge.missingBytes)) return fits
      const why = `the disk is short of space, and open reads keep ${mebibytes(held)} of old files`
      if (!await endOldestStream(new UnavailableError(`The transfer of a snapshot was ended, because ${why}`))) {
        this.#heldByOthers = held
        return fits
      }
      log.error('ended the transfer of a snapshot, which will begin again: %s', why)
      held = (await this.release(signal))?.bytes ?? 0
    }
    return true
  }
}
