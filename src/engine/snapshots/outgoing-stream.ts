import { readAhead } from '../../base/async/read-ahead.js'
import { free } from '../../base/memory/free.js'
import { asError, BusyError, DiskFullError, MalformedFrameError, UnavailableError } from '../../errors.js'
import { CHUNK_BYTES, ChunkTally, compressChunks, MAX_CHUNK_WINDOW, rechunk } from '../../storage/group/chunks.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { MachineSnapshot } from '../../machine/types.js'
import type { SnapshotMeta } from '../../raft/types.js'
import type { CompressedChunk } from '../../storage/group/chunks.js'
import type { SnapshotChunk, SnapshotManifest } from '../../storage/types.js'
import type { OutgoingSnapshot } from './snapshot-send-queue.js'

/** Both sides give up a stream that has had no new chunk for this long, in ms. It keeps files, log entries and rows on their disks. */
export const STREAM_IDLE_MS = 60_000
/** The sender's window, and the chunk that waits for room in it. */
const KEPT_CHUNKS = MAX_CHUNK_WINDOW + 1
/** Most streams of a node that keep chunks. Only a few run at a time, but any number may be broken. */
export const MAX_KEEPING = 16
const NOTHING = new Uint8Array(0)

export interface OutgoingStreamInit {
  readonly clock: Clock
  /** The streams of the node that keep chunks. The one whose last read is the oldest comes first. */
  readonly keeping: Set<OutgoingStream>
  readonly id: string
  readonly meta: SnapshotMeta
  /** The stream closes this view. */
  readonly view: MachineSnapshot
  /** Throws if the view must not be sent any more. */
  readonly check: () => void
  /** Called once when the stream ends, with the closing of the view. */
  readonly onEnd: (closing: Promise<void>) => void
}

/**
 * Sends a view of the state to one member, without storing a snapshot. A view can be read only once, so the stream keeps the chunks that
 * may be unacknowledged. A transfer resumes from those after a broken connection.
 */
export class OutgoingStream implements OutgoingSnapshot {
  readonly isStreamed = true
  readonly manifest: SnapshotManifest
  readonly openedAt: number
  readonly #init: OutgoingStreamInit
  readonly #source: AsyncGenerator<CompressedChunk>
  readonly #tally = new ChunkTally()
  #kept: SnapshotChunk[] = []
  /** The read of the next chunk. A resumed transfer shares it with the broken one. */
  #reading: Promise<void> | undefined
  #idleTimer: Timer | undefined
  #endedBy: Error | undefined
  #closing: Promise<void> | undefined

  constructor (init: OutgoingStreamInit) {
    this.#init = init
    this.openedAt = init.clock.now()
    this.manifest = { meta: init.meta, id: init.id, chunks: 0, storedBytes: 0, bytes: 0, digest: this.#tally.digest() }
    this.#source = readAhead(compressChunks(rechunk(init.view.source)))
    this.#restartIdleTimer()
  }

  /** A chunk is freed when a whole window of later ones has been read. A caller that needs it for longer must copy it. */
  async * chunks (from: number): AsyncGenerator<SnapshotChunk> {
    for (let seq = from; ; seq++) {
      const chunk = await this.#chunk(seq).catch((thrown: unknown) => {
        this.close(asError(thrown))
        throw thrown
      })
      if (chunk === undefined) return
      yield chunk
    }
  }

  /** Stays open only if the member may resume. An open view keeps old files of all namespaces, and delays their erasure. */
  interrupted (cause: unknown): void {
    const isRefused = [BusyError, DiskFullError, MalformedFrameError].some(kind => cause instanceof kind)
    if (isRefused || this.#kept.length === 0) this.close()
  }

  close (reason: Error = new UnavailableError(`snapshot ${this.manifest.id} is closed`)): void {
    if (this.#endedBy !== undefined) return
    this.#endedBy = reason
    this.#idleTimer?.cancel()
    this.#kept = []
    this.#init.keeping.delete(this)
    this.#closing = this.#source.return(undefined).then(() => {}).finally(this.#init.view.close)
    this.#init.onEnd(this.#closing)
  }

  /** Closes the stream, and resolves when its view keeps no files any more. `onEnd` gets the error of that. */
  async release (reason: Error): Promise<void> {
    this.close(reason)
    await Promise.allSettled([this.#closing])
  }

  /** Returns undefined after the last chunk. */
  async #chunk (seq: number): Promise<SnapshotChunk | undefined> {
    this.#check()
    const newest = this.#kept.at(-1)
    if (seq === (newest?.seq ?? -1) + 1) {
      if (newest?.end !== undefined) return undefined
      await (this.#reading ??= this.#readNext().finally(() => { this.#reading = undefined }))
    }
    const chunk = this.#kept.find(kept => kept.seq === seq)
    if (chunk === undefined) throw new UnavailableError(`chunk ${seq} of snapshot ${this.manifest.id} is no longer in memory`)
    return chunk
  }

  async #readNext (): Promise<void> {
    const { view, keeping } = this.#init
    // The check also replaces the error of a failed read. A view whose log was replaced meanwhile would look damaged.
    const next = await this.#source.next().finally(() => { this.#check() })
    this.#check()
    const seq = this.#tally.chunks
    if (next.done === true) {
      const { count = 0, sum = 0 } = view.tally ?? {}
      this.#kept.push({ seq, hash: this.#tally.digest(), data: NOTHING, total: seq + 1, end: { count, sum } })
    } else {
      const { hash, data } = next.value
      this.#tally.add(next.value)
      this.#kept.push({ seq, hash, data, total: Math.max(seq + 1, Math.ceil((view.estimateBytes?.() ?? 0) / CHUNK_BYTES)) + 1 })
    }
    if (this.#kept.length > KEPT_CHUNKS) free((this.#kept.shift() as SnapshotChunk).data)
    keeping.delete(this)
    const [stalest] = keeping.add(this)
    if (keeping.size > MAX_KEEPING) stalest.close()
    this.#restartIdleTimer()
  }

  #check (): void {
    if (this.#endedBy !== undefined) throw this.#endedBy
    this.#init.check()
  }

  #restartIdleTimer (): void {
    this.#idleTimer?.cancel()
    this.#idleTimer = this.#init.clock.setTimer(STREAM_IDLE_MS, () => {
      this.close(new UnavailableError(`the member has taken no chunk of snapshot ${this.manifest.id} for ${STREAM_IDLE_MS} ms`))
    })
  }
}
