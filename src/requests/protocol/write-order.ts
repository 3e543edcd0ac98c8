/** A write that has not ended. `wake` is set while it waits for its turn. */
export interface OrderedWrite { wake: (() => void) | undefined }

/**
 * Keeps the writes of one sender in their first order while they are repeated, or take another way.
 *
 * Usually, every write leaves at once. After a failure, all open writes are held, and only the oldest one is sent until a peer serves it.
 * The others then follow in order, without waiting for each other's responses.
 */
export class WriteOrder {
  readonly #open = new Set<OrderedWrite>()
  /** The open writes that must wait for their turn, oldest first. */
  #held = new Set<OrderedWrite>()
  /** The peer that has got the last copy, and the number of copies whose responses are awaited. */
  #peer: string | undefined
  #awaited = 0
  #failure: Error | undefined
  #round = 0

  /** The latest failure, until a peer serves a write again. */
  get failure (): Error | undefined { return this.#failure }

  /** See `Propose.round` in command.proto. */
  get round (): number { return this.#round }

  add (write: OrderedWrite): void {
    this.#open.add(write)
    if (this.#held.size > 0) this.#held.add(write)
  }

  /** Returns whether a copy of this write to that peer could overtake an earlier write. */
  mustWait (write: OrderedWrite, peer: string): boolean {
    if (peer !== this.#peer && this.#awaited > 0) this.#holdAll()
    return this.#held.has(write) && this.#first !== write
  }

  sent (write: OrderedWrite, peer: string): void {
    this.#peer = peer
    this.#awaited++
    if (this.#failure === undefined) this.#release(write)
  }

  /** The wait for a copy has ended. `failure`: its peer cannot serve writes now. */
  returned (write: OrderedWrite, failure?: Error): void {
    this.#awaited--
    if (failure !== undefined) {
      this.#round = (this.#round + 1) >>> 0
      this.#holdAll()
    } else if (this.#first === write) this.#release(write)
    else return
    this.#failure = failure
  }

  /** An attempt waits or has failed before its copy left. Later writes must not pass meanwhile. */
  delayed (write: OrderedWrite): void { if (this.#open.has(write)) this.#holdAll() }

  remove (write: OrderedWrite): void {
    this.#open.delete(write)
    this.#release(write)
    if (this.#held.size === 0) this.#failure = undefined
  }

  get #first (): OrderedWrite | undefined { return this.#held.size === 0 ? undefined : this.#held.values().next().value }

  #holdAll (): void { if (this.#held.size < this.#open.size) this.#held = new Set(this.#open) }

  #release (write: OrderedWrite): void { if (this.#held.delete(write)) this.#first?.wake?.() }
}
