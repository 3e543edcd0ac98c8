/**
 * Splits messages into pieces that a topic accepts, because the response to `fetchSockets` grows with the number of sockets. A piece has a
 * header: the format (1 byte), its sender (8), the number of its message (4), its index (2) and the number of pieces (2).
 */
import { randomBytes } from 'node:crypto'
import { InvalidValueError } from '../../errors.js'

const FORMAT = 1
const AT = { sender: 1, number: 9, index: 13, count: 15, data: 17 }
const PIECE_BYTES = 256 << 10
/** Maximum number of pieces of all incomplete messages together. */
const MAX_HELD = 256

/** The pieces that one replica sends and receives. */
export class Pieces {
  readonly #sender = randomBytes(AT.number - AT.sender)
  #number = 0
  /** By sender. The pieces of one sender arrive in order, so it has one incomplete message at most. */
  readonly #incomplete = new Map<bigint, { readonly number: number, readonly parts: Buffer[] }>()
  #held = 0

  split (message: Buffer): Buffer[] {
    const count = Math.ceil(message.length / PIECE_BYTES)
    this.#number = (this.#number + 1) >>> 0
    return Array.from({ length: count }, (_, index) => {
      const part = message.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES)
      const piece = Buffer.allocUnsafe(AT.data + part.length)
      piece[0] = FORMAT
      piece.set(this.#sender, AT.sender)
      piece.writeUInt32BE(this.#number, AT.number)
      piece.writeUInt16BE(index, AT.index)
      piece.writeUInt16BE(count, AT.count)
      piece.set(part, AT.data)
      return piece
    })
  }

  /**
   * Returns the message that a piece completes, unless this replica has sent it. A message that lacks a piece is dropped. Its sender or the
   * subscription reports that loss.
   *
   * @throws InvalidValueError if the bytes are no piece, or too many pieces wait for their rest
   */
  join (bytes: Uint8Array): Buffer | undefined {
    const piece = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    if (piece.length < AT.data || piece[0] !== FORMAT) throw new InvalidValueError('it has another format')
    if (this.#sender.compare(piece, AT.sender, AT.number) === 0) return undefined
    if (piece.length > AT.data + PIECE_BYTES) throw new InvalidValueError('it is too long')
    const [sender, number] = [piece.readBigUInt64BE(AT.sender), piece.readUInt32BE(AT.number)]
    const [index, count] = [piece.readUInt16BE(AT.index), piece.readUInt16BE(AT.count)]
    const begun = this.#take(sender)
    const parts = begun?.number === number ? begun.parts : []
    if (index !== parts.length) return undefined
    // A copy, because the piece may be a view of a whole response.
    parts.push(Buffer.from(piece.subarray(AT.data)))
    if (parts.length >= count) return count === 1 ? parts[0] : Buffer.concat(parts)
    this.#incomplete.set(sender, { number, parts })
    this.#held += parts.length
    if (this.#held <= MAX_HELD) return undefined
    this.#take(this.#incomplete.keys().next().value as bigint)
    throw new InvalidValueError('too many large messages are incomplete, so the oldest one is dropped')
  }

  #take (sender: bigint): { readonly number: number, readonly parts: Buffer[] } | undefined {
    const begun = this.#incomplete.get(sender)
    this.#incomplete.delete(sender)
    this.#held -= begun?.parts.length ?? 0
    return begun
  }
}
