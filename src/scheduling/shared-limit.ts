/** A namespace may use the reserve while it has at most this part of what is left of it. So something is always left for the next one. */
const RESERVE_PART = 1 / 8

interface Use { amount: number, inReserve: number }

/**
 * Limits the sum of what namespaces have in progress, such as requests. A full limit holds back only the namespaces that fill it.
 *
 * Work that has begun cannot be taken back. So the limit has a reserve of the same size, for namespaces that have little in progress.
 * One namespace alone gets exactly the limit.
 */
export class SharedLimit<K = string> {
  readonly #uses = new Map<K, Use>()
  #total = 0
  #inReserve = 0

  constructor (private readonly limit: number) {}

  get total (): number { return this.#total }

  /** Returns whether a namespace may add this amount. `factor` multiplies the limit for it, but not the reserve. */
  admits (namespace: K, amount: number, factor = 1): boolean {
    if (this.#fits(amount, factor)) return true
    const own = this.#uses.get(namespace)?.amount ?? 0
    const left = this.limit - this.#inReserve
    return own === 0 ? amount <= left : own + amount <= left * RESERVE_PART
  }

  add (namespace: K, amount: number, factor = 1): void {
    let use = this.#uses.get(namespace)
    if (use === undefined) this.#uses.set(namespace, use = { amount: 0, inReserve: 0 })
    if (this.#total > 0 && !this.#fits(amount, factor)) {
      use.inReserve += amount
      this.#inReserve += amount
    }
    use.amount += amount
    this.#total += amount
  }

  remove (namespace: K, amount: number): void {
    const use = this.#uses.get(namespace)
    if (use === undefined) return
    const fromReserve = Math.min(amount, use.inReserve)
    use.inReserve -= fromReserve
    this.#inReserve -= fromReserve
    use.amount -= amount
    this.#total -= amount
    if (use.amount === 0) this.#uses.delete(namespace)
  }

  #fits (amount: number, factor: number): boolean { return this.#total - this.#inReserve + amount <= Math.ceil(factor * this.limit) }
}
