import { concatAll } from '../base/bytes.js'

/** Reads exact numbers of bytes from a stream of pieces of any size. */
export class StreamReader {
  readonly #source: AsyncIterator<Uint8Array>
  readonly #endsEarly: () => Error
  #piece: Uint8Array = new Uint8Array(0)

  /** @param endsEarly - returns the error to throw if the stream has fewer bytes than {@link take} needs */
  constructor (source: AsyncIterable<Uint8Array>, endsEarly: () => Error) {
    this.#source = source[Symbol.asyncIterator]()
    this.#endsEarly = endsEarly
  }

  /** The bytes that can be read without a wait. */
  get arrived (): Uint8Array { return this.#piece }

  /** Resolves when at least `length` bytes have arrived. */
  async gather (length: number): Promise<void> {
    // Joins the pieces at the end, so that a false length cannot make this allocate more than was really sent.
    const parts = [this.#piece]
    let missing = length - this.#piece.length
    while (missing > 0) {
      const { done, value } = await this.#source.next()
      if (done === true) throw this.#endsEarly()
      parts.push(value)
      missing -= value.length
    }
    if (parts.length > 1) this.#piece = parts[0].length === 0 && parts.length === 2 ? parts[1] : concatAll(parts)
  }

  skip (length: number): void { this.#piece = this.#piece.subarray(length) }

  /** Returns the next `length` bytes, which may be a view of a piece. */
  async take (length: number): Promise<Uint8Array> {
    await this.gather(length)
    const taken = this.#piece.subarray(0, length)
    this.skip(length)
    return taken
  }

  /**
   * Like {@link take}, but copies each byte once into new memory. So the source may fill the same buffer again for each piece. The caller
   * must limit `length`.
   */
  async takeCopy (length: number): Promise<Uint8Array> {
    const copy = new Uint8Array(length)
    for (let filled = 0; filled < length;) {
      if (await this.ended()) throw this.#endsEarly()
      const part = this.#piece.subarray(0, length - filled)
      copy.set(part, filled)
      this.skip(part.length)
      filled += part.length
    }
    return copy
  }

  /** Returns whether all bytes were read. */
  async ended (): Promise<boolean> {
    while (this.#piece.length === 0) {
      const { done, value } = await this.#source.next()
      if (done === true) return true
      this.#piece = value
    }
    return false
  }

  /** Returns the rest of the stream, in pieces. */
  async * rest (): AsyncGenerator<Uint8Array> {
    if (this.#piece.length > 0) yield this.#piece
    yield * { [Symbol.asyncIterator]: () => this.#source }
  }

  async close (): Promise<void> { await this.#source.return?.() }
}
