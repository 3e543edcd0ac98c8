/** The stops of the parts that have started. They run in the reverse order, so a part outlives all that were built on it. */
export class Stops {
  readonly #stops: Array<() => unknown> = []

  add (stop: () => unknown): void { this.#stops.push(stop) }

  /** Returns `part`, and records its stop. */
  of<T extends { stop: () => unknown } | undefined> (part: T): T {
    if (part !== undefined) this.add(() => part.stop())
    return part
  }

  /** Runs each stop once. One that fails does not keep the others from running, and the first failure is thrown at the end. */
  async run (): Promise<void> {
    const failures: unknown[] = []
    for (const stop of this.#stops.splice(0).reverse()) {
      try {
        await stop()
      } catch (error) {
        failures.push(error)
      }
    }
    if (failures.length > 0) throw failures[0]
  }
}
