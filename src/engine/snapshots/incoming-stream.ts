import { readAhead } from '../../base/async/read-ahead.js'
import { equalBytes } from '../../base/bytes.js'
import { asError, MalformedFrameError, UnavailableError } from '../../errors.js'
import { checkChunk, ChunkTally, decompress, MAX_CHUNKS } from '../../storage/group/chunks.js'
import { STREAM_IDLE_MS } from './outgoing-stream.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { HostedMachine, PreparedRestore } from '../../machine/types.js'
import type { RoomClaim } from '../../storage/room.js'
import type { SnapshotChunk, SnapshotStaging } from '../../storage/types.js'
import type { SnapshotOffer } from '../../wire/link/types.js'

/** A stream counts as flowing for this long after a chunk, in ms. */
const FLOWING_MS = 2_000

export interface IncomingStreamInit {
  readonly clock: Clock
  readonly offer: SnapshotOffer
  readonly machine: Pick<HostedMachine, 'prepareRestore'>
  /** Throws if the stream must not go on. */
  readonly check: () => void
  readonly takeRoom: RoomClaim['take']
}

/**
 * Receives a streamed snapshot. The state machine writes a new generation of its rows while the chunks arrive, and deletes that generation
 * if the stream fails. The machine sees the end of the stream only in {@link complete}, because a prepared restore stops its other writes.
 */
export class IncomingStream {
  readonly offer: SnapshotOffer
  /** Resolves when the state machine no longer reads the stream. Never rejects. */
  readonly settled: Promise<void>
  readonly #init: IncomingStreamInit
  readonly #prepared: Promise<PreparedRestore>
  readonly #tally = new ChunkTally()
  /** Verified chunks that the machine has not taken yet. */
  readonly #waiting: Uint8Array[] = []
  #end: SnapshotChunk['end']
  #isComplete = false
  #failure: Error | undefined
  /** The only connection that may write. A broken one may still have chunks in its queue. */
  #writer: SnapshotStaging | undefined
  #changed = Promise.withResolvers<void>()
  #idleTimer: Timer | undefined
  #activeAt = 0

  constructor (init: IncomingStreamInit) {
    this.#init = init
    this.offer = init.offer
    this.#noteActivity()
    const checks = { stream: { tally: () => this.#end }, takeRoom: init.takeRoom }
    this.#prepared = init.machine.prepareRestore(readAhead(this.#pieces()), init.offer.manifest.meta, checks)
    this.settled = this.#prepared.then(() => {}, (thrown: unknown) => { this.abort(asError(thrown)) })
  }

  get hasFailed (): boolean { return this.#failure !== undefined }

  /** Whether the sender still delivers, or waits for this member. */
  get isFlowing (): boolean { return this.#waiting.length > 0 || this.#init.clock.now() - this.#activeAt < FLOWING_MS }

  /** Returns where a new connection writes its chunks. */
  resume (): SnapshotStaging {
    const next = (): number => this.#tally.chunks + (this.#end === undefined ? 0 : 1)
    const writer: SnapshotStaging = {
      get next () { return next() },
      write: async chunk => {
        if (this.#writer !== writer) throw new UnavailableError(`Snapshot ${this.offer.manifest.id} goes on over another connection`)
        await this.#write(chunk)
      },
      finish: async () => { this.#assertEnded() }
    }
    return this.#writer = writer
  }

  /** Lets the machine finish. The caller must commit or abort the result. */
  async complete (): Promise<PreparedRestore> {
    this.#assertEnded()
    this.#idleTimer?.cancel()
    this.#isComplete = true
    this.#notify()
    return await this.#prepared
  }

  abort (reason: Error): void {
    this.#failure ??= reason
    this.#idleTimer?.cancel()
    this.#waiting.length = 0
    this.#notify()
  }

  #assertEnded (): void {
    if (this.#end === undefined) this.abort(this.#malformed('ends without its digest'))
    if (this.#failure !== undefined) throw this.#failure
  }

  async #write (chunk: SnapshotChunk): Promise<void> {
    try {
      if (this.#failure === undefined) this.#accept(chunk)
    } catch (thrown) {
      this.abort(asError(thrown))
    }
    await this.#until(() => this.#waiting.length === 0)
  }

  #accept (chunk: SnapshotChunk): void {
    const { seq, hash, data, end } = chunk
    if (seq !== this.#tally.chunks || seq > MAX_CHUNKS || this.#end !== undefined) throw this.#malformed(`has chunk ${seq} out of order`)
    if (end === undefined) {
      checkChunk(this.offer.manifest.id, chunk)
      this.#tally.add(chunk)
      this.#init.check()
      this.#waiting.push(data)
    } else if (!equalBytes(hash, this.#tally.digest())) throw this.#malformed('does not match its digest')
    this.#end = end
    this.#noteActivity()
  }

  async * #pieces (): AsyncGenerator<Uint8Array> {
    for (;;) {
      await this.#until(() => this.#waiting.length > 0 || this.#isComplete)
      if (this.#failure !== undefined) throw this.#failure
      const data = this.#waiting.shift()
      if (data === undefined) return
      this.#noteActivity()
      yield await decompress(data)
    }
  }

  /** Waits for the condition. Throws if the stream has failed. */
  async #until (condition: () => boolean): Promise<void> {
    while (this.#failure === undefined && !condition()) await this.#changed.promise
    if (this.#failure !== undefined) throw this.#failure
  }

  #notify (): void {
    this.#changed.resolve()
    this.#changed = Promise.withResolvers<void>()
  }

  #noteActivity (): void {
    const { clock } = this.#init
    this.#activeAt = clock.now()
    this.#notify()
    this.#idleTimer?.cancel()
    if (this.#isComplete) return
    this.#idleTimer = clock.setTimer(STREAM_IDLE_MS, () => {
      this.abort(new UnavailableError(`Snapshot ${this.offer.manifest.id} has made no progress for ${STREAM_IDLE_MS} ms: send another one`))
    })
  }

  #malformed (what: string): Error { return new MalformedFrameError(`Snapshot ${this.offer.manifest.id} ${what}: send another one`) }
}
