import { describe, expect, it } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { ROUND_MS, Scheduler, STEP_MS } from '../../src/scheduling/scheduler.js'
import { MAX_WEIGHT } from '../../src/scheduling/step-queue.js'
import type { Share } from '../../src/scheduling/scheduler.js'

/** A scheduler on the real event loop, whose time passes only by the work of the test. */
class Node {
  time = 0
  /** The time at which each round began. */
  readonly rounds: number[] = []
  readonly used: Record<string, number> = {}
  readonly scheduler = new Scheduler({
    now: () => this.time,
    afterReactions: systemClock.afterReactions,
    setImmediate: fire => systemClock.setImmediate(() => {
      this.rounds.push(this.time)
      fire()
    })
  })

  work (name: string, ms: number): void {
    this.time += ms
    this.used[name] = (this.used[name] ?? 0) + ms
  }

  /** Works in pieces of `ms` until the time is `until`. */
  async flood (name: string, share: Share, until: number, ms = 0.125): Promise<void> {
    while (this.time < until) {
      if (share.isOver) await share.turn()
      this.work(name, ms)
    }
  }

  get longestRound (): number { return Math.max(...this.rounds.slice(1).map((at, i) => at - this.rounds[i])) }
}

describe('Scheduler', () => {
  it('lets short work run at once while no step waits', () => {
    const node = new Node()
    for (const name of ['a', 'b']) {
      expect(node.scheduler.serving(`/${name}`).isOver).toBe(false)
      node.work(name, ROUND_MS / 2)
    }
    expect(node.scheduler.serving('/c').isOver).toBe(true)
  })

  it('gives a namespace one share, however many calls it has and however long their steps are', async () => {
    const node = new Node()
    const { scheduler } = node
    await Promise.all([
      ...Array.from({ length: 16 }, async () => { await node.flood('many', scheduler.serving('/many'), 900) }),
      node.flood('long', scheduler.serving('/long'), 900, 5),
      node.flood('one', scheduler.serving('/one'), 900)
    ])
    for (const name of ['many', 'long', 'one']) expect(Math.abs(node.used[name] - 300), name).toBeLessThan(15)
  })

  it('lets the last turns of calls pass the other steps of their namespace, and still runs these', async () => {
    const { scheduler } = new Node()
    const order: string[] = []
    await Promise.all([
      ...['a', 'b', 'c'].map(async name => { await scheduler.serving('/n').turn().then(() => order.push(name)) }),
      ...['1', '2', '3', '4', '5'].map(async name => { await scheduler.lastTurn('/n').then(() => order.push(name)) })
    ])
    expect(order.join('')).toBe('1a2b3c45')
  })

  it('keeps rounds short, and gives work that is alone all of each', async () => {
    const node = new Node()
    await node.flood('a', node.scheduler.upkeep('/a'), 300)
    expect(node.longestRound).toBeLessThanOrEqual(ROUND_MS + STEP_MS)
    expect(node.rounds.length).toBeLessThanOrEqual(300 / ROUND_MS + 1)
  })

  it.each([[10, ROUND_MS], [80, 10], [1_000, 16]])('follows other work of %i ms with %i ms of steps', async (taskMs, stepsMs) => {
    let [time, rounds] = [0, 0]
    const share = new Scheduler({
      now: () => time,
      afterReactions: systemClock.afterReactions,
      setImmediate: fire => systemClock.setImmediate(() => {
        time += taskMs
        rounds++
        fire()
      })
    }).serving('/a')
    for (let used = 0; used < 100 * stepsMs; used++) {
      await share.turn()
      time++
    }
    expect(Math.abs(rounds - 100)).toBeLessThanOrEqual(1)
  })

  it('charges a step with its promise reactions', async () => {
    const node = new Node()
    const share = node.scheduler.serving('/late')
    const late = async (): Promise<void> => {
      while (node.time < 600) {
        await share.turn()
        node.work('late', 1)
        for (let hop = 0; hop < 20; hop++) await Promise.resolve()
        node.work('late', 3)
      }
    }
    await Promise.all([late(), node.flood('plain', node.scheduler.serving('/plain'), 600)])
    expect(Math.abs(node.used.late - node.used.plain)).toBeLessThan(15)
  })

  it('serves a quiet namespace before those that have waited behind their own work', async () => {
    const node = new Node()
    const floods = Array.from({ length: 8 }, async (_, i) => { await node.flood('busy', node.scheduler.serving(`/busy ${i}`), 600) })
    const waits: number[] = []
    while (node.time < 500) {
      const since = node.time
      await node.scheduler.serving('/quiet').turn()
      waits.push(node.time - since)
      node.work('quiet', 0.01)
      await new Promise(resolve => { setImmediate(resolve) })
    }
    await Promise.all(floods)
    expect(Math.max(...waits)).toBeLessThanOrEqual(8 * STEP_MS + ROUND_MS)
  })

  it('does not make a namespace wait for long after the process has stalled in its step', async () => {
    const node = new Node()
    const floods = Array.from({ length: 8 }, async (_, i) => { await node.flood('busy', node.scheduler.serving(`/busy ${i}`), 1_200) })
    const share = node.scheduler.serving('/quiet')
    await share.turn()
    node.work('stall', 100)
    const since = node.time
    await share.turn()
    const waited = node.time - since
    await Promise.all(floods)
    expect(waited).toBeLessThanOrEqual(8 * (2 * ROUND_MS + STEP_MS))
  })

  it.each([
    ['serving', 'applying'], ['serving', 'upkeep'], ['upkeep', 'serving'], ['applying', 'serving']
  ] as const)('does not make %s wait for long behind %s after the process was frozen in its step', async (frozen, other) => {
    const FROZEN_MS = 60_000
    const node = new Node()
    for (const name of ['/quiet', '/busy']) node.scheduler.setBehind(name, true)
    const flood = node.flood('busy', node.scheduler[other]('/busy'), FROZEN_MS + 1_000, 1)
    const share = node.scheduler[frozen]('/quiet')
    await share.turn()
    node.work('frozen', FROZEN_MS)
    const since = node.time
    await share.turn()
    const waited = node.time - since
    await flood
    expect(waited).toBeLessThan(250)
  })

  it('gives upkeep only its quarter although its steps are long', async () => {
    const node = new Node()
    const { scheduler } = node
    await Promise.all([node.flood('serving', scheduler.serving('/a'), 2_000, 1), node.flood('upkeep', scheduler.upkeep('/b'), 2_000, 25)])
    expect(Math.abs(node.used.upkeep - 500)).toBeLessThanOrEqual(25)
  })

  it('gives a namespace without weight half of an equal share, however much the others weigh', async () => {
    const node = new Node()
    node.scheduler.weightOf = name => name === '/new' ? 0 : MAX_WEIGHT
    const names = ['/new', ...Array.from({ length: 9 }, (_, i) => `/${i}`)]
    await Promise.all(names.map(async name => { await node.flood(name, node.scheduler.serving(name), 1_000) }))
    expect(node.used['/new']).toBeGreaterThan(48)
  })

  it.each([0, 1])('lets a namespace with weight pass a crowd with the weight %i that comes after a long step of its own', async weight => {
    const node = new Node()
    const { scheduler } = node
    scheduler.weightOf = name => name === '/quiet' ? MAX_WEIGHT : weight
    const share = scheduler.serving('/quiet')
    const crowd = new Promise(resolve => {
      share.run(() => { node.work('quiet', 2 * ROUND_MS) })
      scheduler.serving('/first').run(() => {
        resolve(Promise.all(Array.from({ length: 1_000 }, async (_, i) => {
          await scheduler.serving(`/${i}`).turn()
          node.work('crowd', STEP_MS)
        })))
      })
    })
    for (let i = 0; i < 10; i++) {
      await share.turn()
      node.work('quiet', STEP_MS)
    }
    expect(node.used.crowd ?? 0).toBeLessThanOrEqual(2 * node.used.quiet)
    await crowd
  })

  it('keeps the order of the steps of a namespace whose weight changes', async () => {
    const node = new Node()
    const share = node.scheduler.serving('/a')
    const order: number[] = []
    const flood = node.flood('b', node.scheduler.serving('/b'), 20)
    for (const [n, weight] of [0, 0, MAX_WEIGHT, MAX_WEIGHT, 0, 1].entries()) {
      node.scheduler.weightOf = () => weight
      share.run(() => {
        node.work('a', 1)
        order.push(n)
      })
    }
    await Promise.all([flood, share.turn()])
    expect(order).toEqual([0, 1, 2, 3, 4, 5])
  })

  it('gives no credit for idleness', async () => {
    const node = new Node()
    const early = ['/a', '/b'].map(async name => { await node.flood(name, node.scheduler.serving(name), 900) })
    while (node.time < 600) await new Promise(resolve => { setImmediate(resolve) })
    await Promise.all([...early, node.flood('late', node.scheduler.serving('/late'), 900)])
    expect(Math.abs(node.used.late - 100)).toBeLessThan(10)
  })

  it.each([[1, 8], [8, 1]])('gives %i namespaces with upkeep a quarter against %i that serve', async (upkeeps, servings) => {
    const node = new Node()
    const { scheduler } = node
    await Promise.all([
      ...Array.from({ length: servings }, async (_, i) => { await node.flood('serving', scheduler.serving(`/${i}`), 800) }),
      ...Array.from({ length: upkeeps }, async (_, i) => { await node.flood('upkeep', scheduler.upkeep(`/${i}`), 800) })
    ])
    expect(Math.abs(node.used.upkeep - 200)).toBeLessThan(15)
  })

  it('counts the upkeep of the promoted namespace as serving', async () => {
    const node = new Node()
    node.scheduler.promote('/0')
    await Promise.all(Array.from({ length: 8 }, async (_, i) => { await node.flood(`${i}`, node.scheduler.upkeep(`/${i}`), 800) }))
    expect(Math.abs(node.used[0] - 600)).toBeLessThan(15)
  })

  it('runs control first in each round, and the steps of a share in their order', async () => {
    const { scheduler } = new Node()
    const order: string[] = []
    const share = scheduler.serving('/a')
    share.run(() => order.push('first'))
    const second = share.turn().then(() => order.push('second'))
    share.run(() => order.push('third'))
    scheduler.control(() => order.push('control'))
    expect(share.isOver).toBe(true)
    await second
    await share.turn()
    expect(order).toEqual(['control', 'first', 'second', 'third'])
  })

  it('runs steps although control never ends', async () => {
    const node = new Node()
    let isDone = false
    const control = (): void => {
      while (!node.scheduler.isRoundOver) node.work('control', 0.5)
      if (!isDone) node.scheduler.control(control)
    }
    node.scheduler.control(control)
    await node.flood('a', node.scheduler.serving('/a'), 300)
    isDone = true
    expect(node.used.a).toBeGreaterThan(120)
  })
})
