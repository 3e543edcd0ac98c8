import type { Clock, Timer } from '../../base/async/clock.js'

/** Called when a tick is due. */
export interface Tickable { tickDue: () => void }

/** `item` is undefined once it was removed. Its slot stays in the grid until a later tick, and must not keep it in memory. */
interface Slot<T> { item: T | undefined, readonly everyMs: number, due: number }

/**
 * Serves the ticks of all groups of a node with one timer.
 *
 * Each group ticks at its own phase. Its ticks are counted from the clock's origin, so that delays do not add up. They are rounded up to a
 * grid, so that groups that tick at nearly the same time send their messages together.
 */
export class Ticker<T extends Tickable> {
  readonly #clock: Clock
  readonly #grainMs: number
  readonly #slots = new Map<T, Slot<T>>()
  /** The slots that are due at each point of the grid. Slots that have been removed are skipped. */
  readonly #grid = new Map<number, Array<Slot<T>>>()
  #timer: Timer | undefined
  #timerAt = Infinity

  constructor (clock: Clock, grainMs: number) {
    this.#clock = clock
    this.#grainMs = grainMs
  }

  get active (): number { return this.#slots.size }

  /** Ticks `item` every `everyMs`, shifted by `phase`, a part of the interval in [0, 1). The first tick comes after `delayMs` at least. */
  add (item: T, everyMs: number, phase: number, delayMs = 0): void {
    if (this.#slots.has(item)) return
    const now = this.#clock.now()
    const slot = { item, everyMs, due: Math.floor(now / everyMs) * everyMs + phase * everyMs }
    this.#slots.set(item, slot)
    this.#plan(slot, now + delayMs)
    this.#arm()
  }

  remove (item: T): void {
    const slot = this.#slots.get(item)
    if (slot !== undefined) slot.item = undefined
    this.#slots.delete(item)
  }

  stop (): void {
    for (const item of this.#slots.keys()) this.remove(item)
    this.#grid.clear()
    this.#timer?.cancel()
    this.#timer = undefined
    this.#timerAt = Infinity
  }

  /**
   * Schedules the first tick after `now`. Ticks that were missed while this process was stopped (garbage collection, suspend, SIGSTOP) are
   * not made up for. They would only make this node's timeouts run out early.
   */
  #plan (slot: Slot<T>, now: number): void {
    if (slot.due <= now) slot.due += (Math.floor((now - slot.due) / slot.everyMs) + 1) * slot.everyMs
    const cell = Math.ceil(slot.due / this.#grainMs)
    const there = this.#grid.get(cell)
    if (there === undefined) this.#grid.set(cell, [slot])
    else there.push(slot)
  }

  #arm (): void {
    let next = Infinity
    for (const cell of this.#grid.keys()) next = Math.min(next, cell)
    if (next === Infinity || this.#slots.size === 0) return
    const at = next * this.#grainMs
    if (this.#timer !== undefined && this.#timerAt <= at) return
    this.#timer?.cancel()
    this.#timerAt = at
    this.#timer = this.#clock.setTimer(Math.max(at - this.#clock.now(), 0), () => { this.#fire() })
  }

  #fire (): void {
    this.#timer = undefined
    this.#timerAt = Infinity
    const now = this.#clock.now()
    const cells = [...this.#grid.keys()].filter(cell => cell * this.#grainMs <= now).sort((a, b) => a - b)
    const due = cells.flatMap(cell => this.#grid.get(cell) ?? [])
    for (const cell of cells) this.#grid.delete(cell)
    for (const slot of due) {
      if (slot.item === undefined) continue
      this.#plan(slot, now)
      slot.item.tickDue()
    }
    this.#arm()
  }
}
