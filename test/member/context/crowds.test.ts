import { describe, expect, it } from 'vitest'
import { Scheduler, UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { silentLog } from '../../../src/base/log.js'
import { ActiveNamespaces } from '../../../src/member/context/active-namespaces.js'
import { ManualClock } from '../../formation/clock.js'

const CROWD = Array.from({ length: 300 }, (_, n) => `/busy/${n}`)
/** Number of steps of a call. Each waits for the next round of the event loop, as after I/O. */
const STEPS = 5

/** The scheduler and the record of use of a node. Time passes only by work, and by 0.1 ms in each round of the event loop. */
class Node {
  time = 0
  readonly calls = new Map<string, number>()
  #next: Array<() => void> = []
  readonly #scheduler = new Scheduler({
    now: () => this.time,
    setImmediate: fire => {
      this.#next.push(fire)
      return { cancel: () => {} }
    }
  })

  readonly #active = new ActiveNamespaces({
    store: undefined, clock: Object.assign(new ManualClock(), { wall: () => this.time }), share: UNLIMITED_SHARE, log: silentLog
  })

  constructor () { this.#scheduler.weightOf = namespace => this.#active.weightOf(namespace) }

  call (namespace: string, { stepMs = 0.25, hasLeases = false }, done: () => void = () => {}, left = STEPS): void {
    this.#scheduler.serving(namespace).run(() => {
      this.time += stepMs
      this.#next.push(() => {
        if (left > 1) return this.call(namespace, { stepMs, hasLeases }, done, left - 1)
        this.#active.noteUse(namespace, { hasLeases, hasCronJobs: async () => false })
        this.calls.set(namespace, (this.calls.get(namespace) ?? 0) + 1)
        done()
      })
    })
  }

  /** Gives each namespace of the crowd one call after the other. */
  flood (options: { stepMs: number, hasLeases?: boolean }): void {
    const call = (namespace: string): void => { this.call(namespace, options, () => { call(namespace) }) }
    CROWD.forEach(call)
  }

  /** Makes a call in every `everyMs`, and returns the time of the longest. */
  async quietCalls (namespace: string, count: number, { everyMs = 100, hasLeases = false } = {}): Promise<number> {
    const times: number[] = []
    for (let n = 0; n < count; n++) {
      const since = this.time
      this.call(namespace, { hasLeases }, () => times.push(this.time - since))
      await this.#runUntil(() => this.time >= since + everyMs, since + everyMs)
    }
    await this.#runUntil(() => times.length === count, this.time)
    return Math.max(...times)
  }

  async #runUntil (isDone: () => boolean, idleUntil: number): Promise<void> {
    while (!isDone()) {
      const round = this.#next.splice(0)
      this.time = round.length === 0 ? Math.max(this.time, idleUntil) : this.time + 0.1
      for (const fire of round) fire()
      await new Promise(resolve => { setImmediate(resolve) })
    }
  }
}

describe.each([0.25, 5])('beside 300 busy namespaces with steps of %d ms', stepMs => {
  /** The time of a call with an equal share. */
  const equalMs = STEPS * CROWD.length * stepMs

  it.each([
    ['has had calls for a second', { calls: 12 }, false],
    ['has just got a lease', { calls: 1, hasLeases: true }, false],
    ['has just got a lease, as they all do', { calls: 1, hasLeases: true }, true],
    ['runs a job every minute', { calls: 2, everyMs: 60_000 }, false]
  ])('a quiet one that %s passes them', async (_, { calls, ...before }, hasLeases) => {
    const node = new Node()
    await node.quietCalls('/quiet', calls, before)
    node.flood({ stepMs, hasLeases })
    // Long enough for the crowd to get its weights.
    const longestMs = await node.quietCalls('/quiet', Math.max(40, 3 * equalMs / 100))
    expect(longestMs).toBeLessThan(equalMs / 10)
    expect(Math.min(...CROWD.map(name => node.calls.get(name) ?? 0))).toBeGreaterThan(0)
  })
})

it('a namespace loses its weight after a long pause, and one burst gives it none', async () => {
  const node = new Node()
  await node.quietCalls('/paused', 12)
  await node.quietCalls('/burst', 1, { everyMs: 600_000 })
  await node.quietCalls('/burst', 50, { everyMs: 2 })
  node.flood({ stepMs: 0.25 })
  for (const name of ['/burst', '/paused']) expect(await node.quietCalls(name, 1)).toBeGreaterThan(CROWD.length * 0.25)
})
