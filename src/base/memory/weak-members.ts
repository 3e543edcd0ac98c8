/** A set that does not keep its members from being collected as garbage. Unlike a WeakSet, it can list them. */
export class WeakMembers<T extends object> {
  readonly #references = new Set<WeakRef<T>>()
  readonly #referenceOf = new WeakMap<T, WeakRef<T>>()
  readonly #collected = new FinalizationRegistry<WeakRef<T>>(reference => { this.#references.delete(reference) })

  add (member: T): void {
    if (this.#referenceOf.has(member)) return
    const reference = new WeakRef(member)
    this.#referenceOf.set(member, reference)
    this.#references.add(reference)
    this.#collected.register(member, reference, reference)
  }

  delete (member: T): void {
    const reference = this.#referenceOf.get(member)
    if (reference === undefined) return
    this.#referenceOf.delete(member)
    this.#references.delete(reference)
    this.#collected.unregister(reference)
  }

  values (): T[] { return [...this.#references].map(reference => reference.deref()).filter(member => member !== undefined) }
}
