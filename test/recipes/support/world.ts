import { SimClock } from '../../engine/support/sim-clock.js'
import { Random } from '../../simulation/random.js'
import { SimClient } from './client.js'
import { SimGroup } from './group.js'
import type { Log } from '../../../src/base/log.js'
import type { RunningWork } from '../../../src/recipes/shared/running-work.js'

/** Maximum simulated time in ms that a test waits for a condition. */
const PATIENCE_MS = 30 * 60_000

/**
 * Several processes that use one namespace, with a simulated clock. Time passes only in `run`, `until` and `advance`. They let all pending
 * promises continue, and then move the clock to the next timer.
 */
export class World {
  readonly clock = new SimClock()
  readonly group = new SimGroup(this.clock)
  readonly random: Random
  /** Longest delay of a message in ms. */
  slowness = 10
  private readonly clients: SimClient[] = []

  constructor (readonly seed = 1) { this.random = new Random(seed) }

  client (work?: RunningWork, log?: Log): SimClient {
    const client = new SimClient({
      clock: this.clock, group: this.group, random: () => this.random.next(), delay: () => 1 + Math.floor(this.random.next() * this.slowness),
      self: `node ${this.clients.length + 1}`, work, log
    })
    this.clients.push(client)
    return client
  }

  /** Advances the clock until the promise settles, and returns its result. */
  async run<T> (promise: Promise<T>): Promise<T> {
    let settled = false
    promise.then(() => { settled = true }, () => { settled = true })
    await this.until(() => settled)
    return await promise
  }

  async until (condition: () => boolean): Promise<void> {
    const end = this.clock.now() + PATIENCE_MS
    for (;;) {
      await ready()
      if (condition()) return
      if (this.clock.now() > end || !this.step()) throw new Error(`seed ${this.seed}: this condition never became true: ${condition.toString()}`)
    }
  }

  async advance (ms: number): Promise<void> {
    const end = this.clock.now() + ms
    for (;;) {
      await ready()
      if (this.clock.immediates === 0 && (this.clock.nextTimer ?? Infinity) > end) break
      this.step()
    }
    this.clock.advanceTo(end)
    await ready()
  }

  /** Closes all clients. */
  close (): void { for (const client of this.clients.splice(0)) client.close() }

  /** Fires the next timers. Returns false if there are none. */
  private step (): boolean {
    if (this.clock.immediates > 0) {
      this.clock.runImmediates()
      return true
    }
    const { nextTimer } = this.clock
    if (nextTimer === undefined) return false
    this.clock.advanceTo(nextTimer)
    return true
  }
}

/** Waits for a turn of the event loop, so that all pending reactions run. */
async function ready (): Promise<void> {
  await new Promise<void>(resolve => { setImmediate(resolve) })
}
