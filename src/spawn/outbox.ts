import { FairQueue } from '../scheduling/fair-queue.js'
import { isMap } from '../base/realms.js'
import { encode, headerOf } from './frames.js'
import { AHEAD, LaneGate } from './lanes.js'
import type { Route } from './frames.js'
import type { Lane } from './lanes.js'

/** Size of a batch. A larger message crosses in pieces. */
export const BATCH_BYTES = 64 << 10
/** A pipe is congested when this many bytes wait for the other side. */
export const CONGESTED_BYTES = 4 << 20
/** Counted for each value besides its content. */
const VALUE_BYTES = 8

interface Outgoing extends Route {
  readonly message: unknown
  /** The estimated size of each piece. */
  readonly bytes: number
  /** Number of pieces that still wait. The message is in the queue once for each of them. */
  pieces: number
  /** The encoded bytes of those pieces, once the first one has left. */
  rest: Buffer | undefined
}

/** The estimated bytes of a lane since it was last empty. */
interface Backlog { added: number, taken: number }

/** The messages that wait for the pipe. Namespaces take turns by bytes, and a message is encoded only when its turn has come. */
export class Outbox {
  readonly #ahead = new FairQueue<Lane, Outgoing>()
  readonly #turns = new FairQueue<Lane, Outgoing>()
  readonly #gate = new LaneGate<Outgoing>(item => { enqueue(this.#turns, item) })
  readonly #backlogs = new Map<Lane, Backlog>()
  #bytes = 0

  get isEmpty (): boolean { return this.#ahead.length + this.#turns.length === 0 }

  /** Returns whether the pipe is congested, and this lane has a part in that. */
  isCongested (lane: Lane): boolean {
    const backlog = this.#bytes > CONGESTED_BYTES ? this.#backlogs.get(lane) : undefined
    return backlog !== undefined && backlog.added - backlog.taken > BATCH_BYTES
  }

  /** Returns a function that tells whether the present messages of a lane have been taken. */
  mark (lane: Lane): () => boolean {
    const backlog = this.#backlogs.get(lane) ?? { added: 0, taken: 0 }
    const { added } = backlog
    return () => backlog.taken >= added
  }

  add (message: unknown, { lane, isUpkeep = false, isControl = false }: Route): void {
    const size = sizeOf(message)
    const pieces = Math.ceil(size / BATCH_BYTES)
    const item: Outgoing = { lane, isUpkeep, isControl, message, bytes: Math.ceil(size / pieces), pieces, rest: undefined }
    let backlog = this.#backlogs.get(lane)
    if (backlog === undefined) this.#backlogs.set(lane, backlog = { added: 0, taken: 0 })
    backlog.added += item.bytes * pieces
    this.#bytes += item.bytes * pieces
    if (lane === AHEAD) enqueue(this.#ahead, item)
    else this.#gate.push(item)
  }

  /** Removes the next batch, and returns its bytes. */
  take (): Buffer[] {
    const items = this.#ahead.take(BATCH_BYTES)
    const batch = this.#ahead.length > 0 ? items : items.concat(this.#turns.take(BATCH_BYTES))
    const chunks: Buffer[] = []
    let shared: unknown[] = []
    batch.forEach((item, at) => {
      if (isWhole(item)) {
        shared.push(item.message)
        const next = batch.at(at + 1)
        if (next?.lane !== item.lane || next.isUpkeep !== item.isUpkeep || next.isControl !== item.isControl || !isWhole(next)) {
          const body = encode(shared)
          chunks.push(headerOf(item, body.length, false), body)
          shared = []
        }
      } else chunks.push(...nextPiece(item))
      this.#noteTaken(item)
    })
    return chunks
  }

  #noteTaken (item: Outgoing): void {
    const backlog = this.#backlogs.get(item.lane) as Backlog
    backlog.taken += item.bytes
    this.#bytes -= item.bytes
    if (backlog.taken === backlog.added) this.#backlogs.delete(item.lane)
    if (--item.pieces === 0 && item.lane !== AHEAD) this.#gate.done()
  }
}

const isWhole = ({ pieces, rest }: Outgoing): boolean => pieces === 1 && rest === undefined

function enqueue (queue: FairQueue<Lane, Outgoing>, item: Outgoing): void {
  for (let i = 0; i < item.pieces; i++) queue.push(item.lane, item, item.bytes)
}

function nextPiece (item: Outgoing): [header: Buffer, body: Buffer] {
  const rest = item.rest ?? encode([item.message])
  const length = Math.floor(rest.length / item.pieces)
  item.rest = rest.subarray(length)
  return [headerOf(item, length, item.pieces > 1), rest.subarray(0, length)]
}

/** Estimates the encoded size of a value. */
function sizeOf (value: unknown): number {
  if (typeof value === 'string') return VALUE_BYTES + value.length
  if (typeof value !== 'object' || value === null) return VALUE_BYTES
  if (ArrayBuffer.isView(value)) return VALUE_BYTES + value.byteLength
  let bytes = VALUE_BYTES
  if (Array.isArray(value) || isMap(value)) for (const item of value.values()) bytes += sizeOf(item)
  else for (const name in value) bytes += name.length + sizeOf((value as Record<string, unknown>)[name])
  return bytes
}
