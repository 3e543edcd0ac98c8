import { DefaultDeserializer, deserialize, serialize } from 'node:v8'
import { copyData } from '../base/realms.js'
import type { Lane } from './lanes.js'

/** A piece begins with this mark. Without it, stray bytes would read as a length that is never reached. */
const MARK = 0xf7_72_6d_02
/** The mark is followed by the lengths of the body and of the lane, the flags, the lane and the body. */
const AT = { bodyBytes: 4, laneBytes: 8, flags: 12, lane: 13 }
const FLAGS = { upkeep: 1, more: 2, control: 4 }

/** Says in whose turn the other side handles a message. */
export interface Route {
  readonly lane: Lane
  /** The message begins upkeep, as the scheduler means it. */
  readonly isUpkeep?: boolean | undefined
  /** The message is a renewal or its response. It keeps the order of its lane, but waits for no turn among the other lanes. */
  readonly isControl?: boolean | undefined
}

/** Encoded messages of one route. A large frame crosses in pieces, so that other lanes can pass it. */
export interface Frame extends Route {
  readonly parts: Buffer[]
  bytes: number
}

interface Piece { readonly frame: Frame, readonly hasMore: boolean, missing: number }

/** Gives each array memory of its own. A view would keep its whole frame in memory, and show the rest of it through `buffer`. */
class CopyingDeserializer extends DefaultDeserializer {
  _readHostObject (): Uint8Array {
    const read = (DefaultDeserializer.prototype as CopyingDeserializer)._readHostObject
    return new Uint8Array(read.call(this))
  }
}

/** Bun has no class `Deserializer`, and serializes the whole buffer of a view. */
const IS_BUN = 'bun' in process.versions
/** Deno 2.8 reads arrays from the wrong place if a frame does not begin at the start of its buffer. */
const IS_DENO = 'deno' in process.versions
/** Under Jest, `node:v8` returns objects of another realm than that of the application. */
const IS_SAME_REALM = Object.is(Object.getPrototypeOf(deserialize(serialize([]))), Array.prototype)

export function encode (messages: unknown[]): Buffer { return serialize(IS_BUN ? copyData(messages) : messages) }

export function decode ({ parts }: Frame): unknown {
  const body = parts.length === 1 ? parts[0] : Buffer.concat(parts)
  if (IS_BUN) return deserialize(body)
  if (!IS_SAME_REALM) return copyData(deserialize(body))
  const reader = new CopyingDeserializer(IS_DENO ? new Uint8Array(body) : body)
  reader.readHeader()
  return reader.readValue()
}

/** `hasMore`: the next piece of the lane continues this frame. */
export function headerOf ({ lane, isUpkeep, isControl }: Route, bodyBytes: number, hasMore: boolean): Buffer {
  const laneBytes = Buffer.byteLength(lane)
  const header = Buffer.allocUnsafe(AT.lane + laneBytes)
  header.writeUInt32BE(MARK)
  header.writeUInt32BE(bodyBytes, AT.bodyBytes)
  header.writeUInt32BE(laneBytes, AT.laneBytes)
  header[AT.flags] = (isUpkeep === true ? FLAGS.upkeep : 0) | (isControl === true ? FLAGS.control : 0) | (hasMore ? FLAGS.more : 0)
  header.write(lane, AT.lane)
  return header
}

/** Finds the frames in the bytes of a pipe. It neither copies nor decodes their bodies. */
export class FrameReader {
  readonly #unfinished = new Map<Lane, Frame>()
  #partialHeader: Buffer | undefined
  #piece: Piece | undefined

  constructor (private readonly onFrame: (frame: Frame) => void) {}

  read (chunk: Buffer): void {
    const bytes = this.#partialHeader === undefined ? chunk : Buffer.concat([this.#partialHeader, chunk])
    this.#partialHeader = undefined
    for (let at = 0; at < bytes.length;) {
      at = this.#piece === undefined ? this.#readHeader(bytes, at) : this.#readBody(this.#piece, bytes, at)
    }
  }

  #readHeader (bytes: Buffer, at: number): number {
    const hasLengths = at + AT.lane <= bytes.length
    if (hasLengths && bytes.readUInt32BE(at) !== MARK) throw new Error('the pipe has bytes that are no frame of this version of raftmesh')
    const end = hasLengths ? at + AT.lane + bytes.readUInt32BE(at + AT.laneBytes) : Infinity
    if (end > bytes.length) {
      this.#partialHeader = bytes.subarray(at)
      return bytes.length
    }
    const [lane, flags] = [bytes.toString('utf8', at + AT.lane, end), bytes[at + AT.flags]]
    const frame = this.#unfinished.get(lane) ??
      { lane, isUpkeep: (flags & FLAGS.upkeep) !== 0, isControl: (flags & FLAGS.control) !== 0, parts: [], bytes: 0 }
    this.#piece = { frame, hasMore: (flags & FLAGS.more) !== 0, missing: bytes.readUInt32BE(at + AT.bodyBytes) }
    return end
  }

  #readBody (piece: Piece, bytes: Buffer, at: number): number {
    const [{ frame }, part] = [piece, bytes.subarray(at, at + piece.missing)]
    frame.parts.push(part)
    frame.bytes += part.length
    piece.missing -= part.length
    if (piece.missing > 0) return bytes.length
    this.#piece = undefined
    if (piece.hasMore) this.#unfinished.set(frame.lane, frame)
    else {
      this.#unfinished.delete(frame.lane)
      this.onFrame(frame)
    }
    return at + part.length
  }
}
