import { FairQueue } from '../../scheduling/fair-queue.js'
import type { Clock, Timer } from '../../base/async/clock.js'

/** Maximum bytes of all responses of a gateway that are being built, or that their sockets have not taken yet. */
export const SEND_BYTES = 64 << 20
/** Time is counted in ticks of this many ms. A busy or paused process ticks less often, so it does not blame its clients for the delay. */
export const TICK_MS = 25
/** Part of the budget that the callers divide among them, and may use even if others have filled the budget. */
const GUARANTEED_PART = 1 / 8

/** A response, as the budget sees it. */
export interface Holder {
  /** Responses with the same name share fairly with those of other names. */
  readonly caller: string
  readonly route: RouteUse
  /** Called at each tick while the response holds room or waits for it. */
  readonly check: () => void
}

/** The bytes that the responses of one route hold now, and the bytes that its next response is expected to need. */
export interface RouteUse { held: number, expected: number }

interface Waiter { readonly holder: Holder, readonly bytes: number, readonly wake: (hasRoom: boolean) => void }

/** Counts the bytes that the responses of a gateway hold. If there is no room for a response, the callers take turns by bytes. */
export class SendBudget {
  ticks = 0
  /** The part of all ticks in which the event loop had nothing to do, in ms. */
  idleMs = 0
  #total = 0
  readonly #held = new Map<Holder, number>()
  readonly #heldByCaller = new Map<string, number>()
  readonly #waiters = new Map<Holder, Waiter>()
  readonly #queue = new FairQueue<string, Waiter>()
  #timer: Timer | undefined

  constructor (private readonly clock: Clock, private readonly limit = SEND_BYTES) {}

  get total (): number { return this.#total }
  get waiting (): number { return this.#waiters.size }
  get isFull (): boolean { return this.#waiters.size > 0 || this.#total > this.limit }

  hasRoom (holder: Holder, bytes: number): boolean {
    return (this.#waiters.size === 0 && this.#total + bytes <= this.limit) || this.#isGuaranteed(holder)
  }

  /** Returns whether a response must give way if it stalls: the budget is full, and its caller holds at least the average. */
  mustGiveWay ({ caller }: Holder): boolean { return this.isFull && this.#heldBy(caller) * this.#heldByCaller.size >= this.#total }

  /** Sets the bytes that a response holds, whether they fit or not. */
  set (holder: Holder, bytes: number): void {
    this.#count(holder, bytes)
    while (this.#queue.length > 0 && this.#total + this.#queue.nextBytes <= this.limit) this.#admit(this.#queue.take(0)[0])
  }

  /** Queues a response that holds nothing. Calls `wake` when it holds `bytes`, or when it is withdrawn. */
  wait (holder: Holder, bytes: number, wake: Waiter['wake']): void {
    const waiter = { holder, bytes, wake }
    this.#waiters.set(holder, waiter)
    this.#queue.push(holder.caller, waiter, bytes)
    this.#tickLater()
  }

  /** Gives back the room of a response, and ends its wait. */
  withdraw (holder: Holder): void {
    const waiter = this.#waiters.get(holder)
    if (waiter !== undefined) {
      this.#waiters.delete(holder)
      this.#queue.delete(holder.caller, waiter)
      waiter.wake(false)
    }
    this.set(holder, 0)
  }

  /** A flood of one caller or of one route must not stop the others. So a response of any size gets into an empty budget, too. */
  #isGuaranteed ({ caller, route }: Holder): boolean {
    return route.held === 0 || this.#heldBy(caller) * this.#heldByCaller.size <= this.limit * GUARANTEED_PART
  }

  #heldBy (caller: string): number { return this.#heldByCaller.get(caller) ?? 0 }

  #admit ({ holder, bytes, wake }: Waiter): void {
    this.#waiters.delete(holder)
    this.#count(holder, bytes)
    wake(true)
  }

  #count (holder: Holder, bytes: number): void {
    const change = bytes - (this.#held.get(holder) ?? 0)
    if (change === 0) return
    this.#total += change
    holder.route.held += change
    setOrDelete(this.#heldByCaller, holder.caller, this.#heldBy(holder.caller) + change)
    setOrDelete(this.#held, holder, bytes)
    this.#tickLater()
  }

  #tickLater (): void {
    if (this.#timer !== undefined) return
    const idleTime = (): number => this.clock.now() - (this.clock.busyMs?.() ?? 0)
    const idleBefore = idleTime()
    this.#timer = this.clock.setTimer(TICK_MS, () => {
      this.#timer = undefined
      this.ticks++
      this.idleMs += Math.min(TICK_MS, idleTime() - idleBefore)
      for (const holder of [...this.#held.keys(), ...this.#waiters.keys()]) holder.check()
      for (const waiter of this.#waiters.values()) {
        if (!this.#isGuaranteed(waiter.holder)) continue
        this.#queue.delete(waiter.holder.caller, waiter)
        this.#admit(waiter)
      }
      if (this.#held.size > 0) this.#tickLater()
    })
  }
}

function setOrDelete<K> (amounts: Map<K, number>, key: K, amount: number): void {
  if (amount === 0) amounts.delete(key)
  else amounts.set(key, amount)
}
