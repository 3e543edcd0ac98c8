import { UnavailableError } from '../../errors.js'
import { MAX_CHUNK_WINDOW } from '../../storage/group/chunks.js'
import { MAX_KEEPING } from './outgoing-stream.js'
import type { MachineSnapshot } from '../../machine/types.js'
import type { SnapshotMeta } from '../../raft/types.js'
import type { SnapshotChunk, SnapshotManifest } from '../../storage/types.js'
import type { OutgoingStream } from './outgoing-stream.js'

/** A node opens no stream for a backup while it has this many streams. The rest is for members, so that they do not displace a backup. */
export const MAX_BACKUP_STREAMS = MAX_KEEPING / 2

/** Gives a backup the chunks of a view by their positions. A client requests several at a time, so its requests arrive in any order. */
export class BackupStream {
  readonly #stream: OutgoingStream
  readonly #view: MachineSnapshot
  readonly #source: AsyncGenerator<SnapshotChunk>
  readonly #read = { chunks: 0, bytes: 0, storedBytes: 0 }
  #reading: Promise<void> | undefined
  #whole: SnapshotManifest | undefined

  /** @param open - opens the stream of a view */
  constructor (view: MachineSnapshot, open: (view: MachineSnapshot) => OutgoingStream) {
    this.#view = view
    this.#stream = open({ ...view, source: this.#counted(view.source) })
    this.#source = this.#stream.chunks(0)
  }

  get id (): string { return this.#stream.manifest.id }
  get meta (): SnapshotMeta { return this.#stream.manifest.meta }

  /** Estimates the size of all chunks before compression. It needs the first chunk to have been read. */
  get estimatedBytes (): number { return Math.ceil(this.#view.estimateBytes?.() ?? 0) }

  /** Returns a chunk. For a position after the last one, it returns the manifest of the whole snapshot. */
  async chunk (position: number): Promise<Uint8Array | SnapshotManifest> {
    // Such a request is a late copy of an earlier one, or wrong. It must not end the stream.
    if (Math.abs(position - this.#read.chunks) > MAX_CHUNK_WINDOW) {
      throw new UnavailableError(`Chunk ${position} of snapshot ${this.id} is out of turn: begin the backup again`)
    }
    while (position >= this.#read.chunks && this.#whole === undefined) await (this.#reading ??= this.#readNext())
    if (position >= this.#read.chunks) return this.#whole as SnapshotManifest
    return ((await this.#stream.chunks(position).next()).value as SnapshotChunk).data
  }

  close (): void { this.#stream.close() }

  /** A read that has failed stays in place, so all later requests get its error. */
  async #readNext (): Promise<void> {
    const { hash, data, end } = (await this.#source.next()).value as SnapshotChunk
    if (end === undefined) {
      this.#read.chunks++
      this.#read.storedBytes += data.length
    } else this.#whole = { ...this.#stream.manifest, ...this.#read, digest: hash }
    this.#reading = undefined
  }

  async * #counted (source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const piece of source) {
      this.#read.bytes += piece.length
      yield piece
    }
  }
}
