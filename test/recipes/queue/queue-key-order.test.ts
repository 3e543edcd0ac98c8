import { describe, expect, it, onTestFinished } from 'vitest'
import { World } from '../support/world.js'
import type { Queue, QueueItem, QueueState } from '../../../src/recipes/queue/queue.js'

const STATES = ['ready', 'delayed', 'taken', 'dead'] as const
const SEEDS = Array.from({ length: Number(process.env.KEY_ORDER_SEEDS ?? 4) }, (_, i) => i + 1)

interface Item { readonly sequence: number, readonly key: string, isDead?: boolean, isDelayed?: boolean, held?: QueueItem | undefined }

function open (seed: number): { world: World, q: Queue } {
  const world = new World(seed)
  onTestFinished(() => { world.close() })
  return { world, q: world.client().queue('q') }
}

describe.each(SEEDS)('the order of a key, with seed %d', seed => {
  it('holds through random calls of an operator', async () => {
    const { world, world: { random }, q } = open(seed)
    /** The model. The living items of a key are in the order in which they must be taken. */
    let line: Item[] = []
    let isPaused = false
    const stateOf = (item: Item): QueueState => {
      if (item.isDead === true) return 'dead'
      if (item.held !== undefined) return 'taken'
      return item.isDelayed !== true && line.find(({ key, isDead }) => key === item.key && isDead !== true) === item ? 'ready' : 'delayed'
    }
    const inState = (...states: QueueState[]): Item[] => line.filter(item => states.includes(stateOf(item))).sort((a, b) => a.sequence - b.sequence)
    const sequences = (items: ReadonlyArray<{ sequence: number }>): number[] => items.map(({ sequence }) => sequence)
    const some = <T>(all: readonly T[], share: number): T[] => all.filter(() => random.chance(share))
    const drop = (items: Item[]): Item[] => {
      line = line.filter(item => !items.includes(item))
      return items
    }
    const revive = (items: Item[]): Item[] => {
      for (const { sequence, key } of drop(items)) line.push({ sequence, key })
      return items
    }
    const push = async (): Promise<void> => {
      const [key, isDelayed] = [random.pick(['a', 'b', 'c']), random.chance(0.05)]
      line.push({ ...await q.push('v', { key, priority: random.int(0, 2), delay: isDelayed ? '1h' : 0 }), key, isDelayed })
    }
    const work = async (): Promise<void> => {
      for (const item of some(inState('taken'), 0.7)) {
        const [held, end] = [item.held as QueueItem, random.pick(['ack', 'release', 'die', 'die'])]
        Object.assign(item, { held: undefined, isDead: end === 'die' })
        if (end === 'ack') drop([item])
        await (end === 'ack' ? held.ack() : end === 'die' ? held.fail('no', { final: true }) : held.release({ untried: true }))
      }
      const ready = isPaused ? [] : inState('ready')
      const taken = (await q.pop({ limit: 100, visibility: '1h' })).sort((a, b) => a.sequence - b.sequence)
      expect(sequences(taken)).toEqual(sequences(ready))
      for (const [i, item] of ready.entries()) item.held = taken[i]
    }
    const calls: Array<() => Promise<unknown>> = [
      async () => await q.deadLetters.retry(random.shuffle(sequences(revive(some(inState('dead'), 0.8))))),
      async (limit = random.int(1, 5)) => { expect(await q.deadLetters.redrive({ limit })).toBe(revive(inState('dead').slice(0, limit)).length) },
      async () => await q.deadLetters.remove(sequences(drop(some(inState('dead'), 0.3)))),
      async () => { for (const { sequence } of random.shuffle(drop(some(inState('ready', 'delayed'), 0.3)))) expect(await q.remove(sequence)).toBe(true) },
      async (states = some(STATES, 0.4)) => {
        // An item that becomes ready through the purge of a taken one is purged as a ready one.
        const count = drop(inState(...states.filter(state => state !== 'ready'))).length + (states.includes('ready') ? drop(inState('ready')).length : 0)
        expect(await q.purge({ states })).toBe(count)
      },
      async () => {
        isPaused = random.chance(0.3)
        await (isPaused ? q.pause() : q.resume())
      },
      async () => { await q.configure({ keep: random.pick([null, { count: 2 }]) }) },
      async () => await q.finished.purge(),
      async () => {
        if (random.chance(0.7)) return
        isPaused = false
        expect(await q.delete()).toBe(drop(line).length)
      }
    ]
    for (let step = 0; step < 250; step++) await world.run(random.pick([push, push, work, random.pick(calls)])())
    for (const state of STATES) expect(sequences(await world.run(q.list(state, { limit: 100 })))).toEqual(sequences(inState(state)))
  })

  it.each(['purge', 'delete'])('holds while a consumer waits during %s: no item starts beside the running one', async call => {
    const { world, q } = open(seed)
    await world.run(q.pushMany([...'abc'].map(value => ({ value, key: 'k' }))))
    await world.run(q.pop())
    const waiting = world.client().queue('q').pop({ wait: 5_000 })
    await world.advance(100)
    expect(await world.run(call === 'purge' ? q.purge({ states: STATES }) : q.delete())).toBe(3)
    expect(await world.run(waiting)).toEqual([])
  })
})
