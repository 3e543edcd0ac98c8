type Part = { stop: () => unknown } | { close: () => unknown }
type Stop = Part | (() => unknown)

async function call (stop: Stop): Promise<void> {
  await (typeof stop === 'function' ? stop() : 'stop' in stop ? stop.stop() : stop.close())
}

/** The stops of the parts that have started. They run in the reverse order, so a part outlives all that were built on it. */
export class Stops {
  readonly #stops: Stop[] = []
  #ending: Promise<unknown> | undefined
  #hasEnded = false

  get hasEnded (): boolean { return this.#hasEnded }

  /** After {@link end}, the stop runs at once. So a part that a late event makes needs no check of its own. */
  add (stop: Stop): void {
    if (this.#hasEnded) void call(stop)
    else this.#stops.push(stop)
  }

  /** Returns `part`, and records its `stop`, or else its `close`. */
  of<T extends Part | undefined> (part: T): T {
    if (part !== undefined) this.add(part)
    return part
  }

  /** Stops one part early, because its work is done, and forgets it. */
  drop (part: Stop | undefined): void {
    const at = this.#stops.findIndex(stop => stop === part)
    if (at >= 0) void call(this.#stops.splice(at, 1)[0])
  }

  /** Runs one stop after the other. One that fails does not keep the others from running, and the first failure is thrown at the end. */
  async run (): Promise<void> {
    const failures: unknown[] = []
    for (const stop of this.#stops.splice(0).reverse()) await call(stop).catch((error: unknown) => failures.push(error))
    if (failures.length > 0) throw failures[0]
  }

  /** Begins all stops before it returns, and resolves when they have finished. Later calls wait for the same stops. */
  async end (): Promise<void> {
    if (!this.#hasEnded) {
      this.#hasEnded = true
      this.#ending = Promise.all(this.#stops.splice(0).reverse().map(call))
    }
    await this.#ending
  }
}
