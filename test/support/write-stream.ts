import { setTimeout as pause } from 'node:timers/promises'
import { now } from './rpc.js'

export interface Acknowledged { readonly key: string, readonly value: string, readonly began: number, readonly at: number }

export interface WriteStreamOptions {
  /** Prefix of the keys. Each key is written only once, so that lost and repeated writes are noticed. */
  readonly prefix: string
  /** Number of concurrent writes. */
  readonly concurrency: number
  /** How long each writer waits between two writes, in ms. Default: 0, which keeps all cores busy. */
  readonly pauseMs?: number
  readonly value?: (n: number) => string
  /** Number of writes to start. Default: no limit. */
  readonly limit?: number
}

/**
 * Writes continuously, and remembers which writes were acknowledged, refused, or have an unknown outcome. `compare` checks a state against
 * that.
 */
export class WriteStream {
  readonly acknowledged: Acknowledged[] = []
  readonly unknown = new Map<string, string>()
  readonly refused = new Map<string, string>()
  readonly errors = new Map<string, number>()
  readonly #workers: Array<Promise<void>>
  readonly #watchers = new Set<() => void>()
  #begun = 0
  #stopped = false

  constructor (readonly write: (key: string, value: string) => Promise<unknown>, readonly options: WriteStreamOptions) {
    this.#workers = Array.from({ length: options.concurrency }, async () => { await this.#work() })
  }

  get begun (): number { return this.#begun }

  async untilAcknowledged (count: number): Promise<void> {
    await this.#until(() => this.acknowledged.length >= count ? true : undefined)
  }

  /** Resolves with the first acknowledged write that started after the given time. */
  async firstBegunAfter (time: number): Promise<Acknowledged> {
    let seen = 0
    return await this.#until(() => {
      for (; seen < this.acknowledged.length; seen++) {
        const write = this.acknowledged[seen]
        if (write !== undefined && write.began > time) return write
      }
      return undefined
    })
  }

  /** Starts no more writes. Resolves when the current ones have an outcome. */
  async stop (): Promise<void> {
    this.#stopped = true
    await Promise.all(this.#workers)
  }

  /** Resolves when `limit` writes have an outcome. */
  async finished (): Promise<void> { await Promise.all(this.#workers) }

  /** Latencies of the acknowledged writes in ms, sorted. */
  latencies (): number[] { return this.acknowledged.map(write => write.at - write.began).sort((a, b) => a - b) }

  /** Returns errors for acknowledged writes that the state lacks, and for values that nobody wrote. Empty if all is well. */
  compare (state: ReadonlyArray<readonly [key: string, value: string]>): string[] {
    const held = new Map(state)
    const faults: string[] = []
    for (const { key, value } of this.acknowledged) {
      const found = held.get(key)
      if (found === undefined) faults.push(`${key} was acknowledged, but is missing`)
      else if (found !== value) faults.push(`${key} was acknowledged as ${value}, but is ${found}`)
      held.delete(key)
    }
    for (const [key, value] of held) {
      if (this.refused.has(key)) faults.push(`${key} was refused, but exists`)
      else if (this.unknown.get(key) !== value) faults.push(`${key} = ${value} was never written`)
    }
    return faults
  }

  async #work (): Promise<void> {
    while (!this.#stopped && this.#begun < (this.options.limit ?? Infinity)) {
      const n = this.#begun++
      const key = `${this.options.prefix}${String(n).padStart(7, '0')}`
      const value = this.options.value?.(n) ?? `value ${n}`
      const began = now()
      try {
        await this.write(key, value)
        this.acknowledged.push({ key, value, began, at: now() })
      } catch (error) {
        const { name, outcome } = error as { name: string, outcome?: string }
        this.errors.set(name, (this.errors.get(name) ?? 0) + 1)
        // A write that was not clearly refused may have happened.
        if (outcome === 'refused') this.refused.set(key, value)
        else this.unknown.set(key, value)
        await pause(5)
      }
      if (this.options.pauseMs !== undefined) await pause(this.options.pauseMs)
      for (const watch of [...this.#watchers]) watch()
    }
  }

  async #until<T> (look: () => T | undefined): Promise<T> {
    const first = look()
    if (first !== undefined) return first
    return await new Promise(resolve => {
      const watch = (): void => {
        const found = look()
        if (found === undefined) return
        this.#watchers.delete(watch)
        resolve(found)
      }
      this.#watchers.add(watch)
    })
  }
}
