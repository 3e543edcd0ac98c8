import { setTimeout as pause } from 'node:timers/promises'
import { LEASE_MS } from './app/types.js'
import type { Order } from './app/types.js'
import type { Platform } from './platform.js'
import type { Replica } from './replica.js'
import type { Timeline } from './timeline.js'
import type { Random } from '../../../test/simulation/random.js'

const CUSTOMERS = 6
const EARLY_CUSTOMERS = 32

/** An order that the shop has acknowledged. */
export interface Receipt { readonly id: string, readonly at: number, readonly sequence: number | undefined }

/** Place orders at the replicas that are ready. Each customer repeats an order until it is acknowledged, and only then places the next one. */
export class Customers {
  readonly receipts: Receipt[] = []
  /** Number of results that were read. */
  results = 0
  readonly #numbers = new Map<string, number>()
  #isOpen = false
  #shopping: Promise<unknown> = Promise.resolve()

  constructor (private readonly platform: Platform, private readonly timeline: Timeline, private readonly random: Random) {}

  start (): void {
    this.#isOpen = true
    this.#shopping = Promise.all([
      ...Array.from({ length: CUSTOMERS }, async (_, i) => { await this.#shop(`customer-${i}`, () => this.random.int(0, 60), 0.1) }),
      // These jobs depend on their renewals.
      this.#shop('wholesaler', () => 1.2 * LEASE_MS, 1)
    ])
  }

  async stop (): Promise<void> {
    this.#isOpen = false
    await this.#shopping
  }

  /** Gives the shop a past: places about `count` orders without pauses, and waits for their results. */
  async placeMany (count: number): Promise<void> {
    await Promise.all(Array.from({ length: EARLY_CUSTOMERS }, async (_, i) => {
      let receipt: Receipt | undefined
      while (this.#isOpen && this.receipts.length < count) receipt = await this.#place(this.next(`early-${i}`))
      // The jobs of one customer end in their order.
      if (receipt !== undefined) await this.#awaitResult(receipt)
    }))
  }

  /** Places one order at this replica. */
  async order (replica: Replica, order: Order): Promise<Receipt> {
    const { sequence } = await replica.call('order', order)
    const receipt = { id: order.id, at: Date.now(), sequence }
    this.receipts.push(receipt)
    return receipt
  }

  /** Returns the next order of a customer. */
  next (customer: string, workMs = 0): Order {
    const number = (this.#numbers.get(customer) ?? 0) + 1
    this.#numbers.set(customer, number)
    return { id: `${customer}/${number}`, customer, workMs }
  }

  /** Waits a few seconds for the result of an order, and returns whether it is there. The result must be that order's own. */
  async hasResult (replica: Replica, { id, sequence }: Receipt): Promise<boolean> {
    const { order } = await replica.call('result', { job: sequence ?? id })
    if (order === undefined) return false
    this.results++
    if (order !== id) this.timeline.violation(`the result of the order ${id}, with the sequence ${sequence}, is that of ${order}`)
    return true
  }

  async #shop (customer: string, workMs: () => number, waitsForResult: number): Promise<void> {
    while (this.#isOpen) {
      const receipt = await this.#place(this.next(customer, workMs()))
      if (receipt !== undefined && this.random.chance(waitsForResult)) await this.#awaitResult(receipt)
      // Orders in quick succession meet in the queue, where their key must keep their order.
      if (this.random.chance(0.5)) await pause(this.random.int(0, 2_000))
    }
  }

  async #place (order: Order): Promise<Receipt | undefined> {
    while (this.#isOpen) {
      const at = Date.now()
      try {
        const receipt = await this.order(this.#replica(), order)
        this.timeline.requests.push({ at, ms: Date.now() - at, outcome: 'ok' })
        return receipt
      } catch (error) {
        const { outcome, syscall } = error as { outcome?: string, syscall?: string }
        this.timeline.requests.push({ at, ms: Date.now() - at, outcome: outcome === 'refused' || syscall === 'connect' ? 'refused' : 'unknown' })
        this.timeline.journal.note('customers', `${order.id}: ${String(error)}`)
        await pause(500)
      }
    }
    return undefined
  }

  async #awaitResult (receipt: Receipt): Promise<void> {
    while (this.#isOpen) {
      try {
        if (await this.hasResult(this.#replica(), receipt)) return
      } catch (error) {
        if ((error as Error).name === 'NoResultError') { this.timeline.violation(`the order ${receipt.id} has no result: ${String(error)}`); return }
        this.timeline.journal.note('customers', `result of ${receipt.id}: ${String(error)}`)
        await pause(500)
      }
    }
  }

  #replica (): Replica {
    const { ready } = this.platform
    if (ready.length === 0) throw Object.assign(new Error('no replica is ready'), { outcome: 'refused' })
    return this.random.pick(ready)
  }
}
