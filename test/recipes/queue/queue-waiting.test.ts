import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { WATCH_AFTER_MS } from '../../../src/recipes/queue/queue-waiting.js'
import { World } from '../support/world.js'
import type { Queue } from '../../../src/recipes/queue/queue.js'
import type { SimClient } from '../support/client.js'

let world: World
let q: Queue
/** The worker and the attempt of each item that was handled. */
let seen: string[]
beforeEach(() => {
  world = new World()
  q = world.client().queue('q')
  seen = []
})
afterEach(() => { world.close() })

async function idleWorker (name: string): Promise<SimClient> {
  const client = world.client()
  void client.queue('q').consume(({ attempts }) => { seen.push(`${name}${attempts}`) }).catch(() => {})
  await world.advance(100)
  return client
}

describe('idle workers', () => {
  it('get items in turn, and send no take in vain', async () => {
    const workers = [await idleWorker('a'), await idleWorker('b'), await idleWorker('c')]
    for (let i = 0; i < 6; i++) {
      await world.run(q.push('x'))
      await world.advance(2 * WATCH_AFTER_MS)
    }
    await world.advance(60_000)
    expect(seen).toEqual(['a1', 'b1', 'c1', 'a1', 'b1', 'c1'])
    // One take at the start, one for each item, and one after it.
    expect(workers.map(({ sent }) => sent.get('queue-take'))).toEqual([5, 5, 5])
  })

  it.each(['pause', 'kill'] as const)('get the item that was meant for a worker which is gone: %s', async fault => {
    const gone = await idleWorker('a')
    await idleWorker('b')
    gone.process[fault]()
    await world.run(q.push('x'))
    await world.advance(WATCH_AFTER_MS / 2)
    expect(seen).toEqual(['b1'])
  })

  it.each(['declined', 'frozen'] as const)('watch the queue if their request to the leader is %s', async calls => {
    world.group.calls = calls
    const { sent } = await idleWorker('a')
    for (let i = 1; i <= 2; i++) {
      await world.run(q.push('x'))
      await world.advance(calls === 'frozen' ? 2 * WATCH_AFTER_MS : 200)
      expect(seen).toHaveLength(i)
    }
    expect(sent.get('items')).toBe(calls === 'frozen' ? 3 : 1)
  })

  it.each(['declined', 'frozen'] as const)('watch a queue a few at a time, and all get items if the leader is %s', async calls => {
    world.group.calls = calls
    const client = world.client()
    const pops = Promise.all(Array.from({ length: 40 }, () => client.queue('q').pop({ wait: Infinity })))
    await world.advance(WATCH_AFTER_MS + 200)
    expect(client.sent.get('changes')).toBeLessThan(20)
    await world.run(q.pushMany(Array.from({ length: 40 }, () => ({ value: 'x' }))))
    expect((await world.run(pops)).flat()).toHaveLength(40)
  })

  it('do not each read all changes since they began to wait', async () => {
    const client = world.client()
    const pops = Promise.all(Array.from({ length: 80 }, () => client.queue('q').pop({ wait: Infinity, visibility: '1h' })))
    await world.advance(2 * WATCH_AFTER_MS)
    const answers = vi.spyOn(world.group, 'answer')
    for (let i = 0; i < 80; i++) {
      await world.run(q.push('x'))
      await world.advance(50)
    }
    await world.run(pops)
    const changes = answers.mock.settledResults.flatMap(({ value }) => (value as { changes?: unknown[] }).changes ?? [])
    expect(changes.length).toBeLessThan(10 * 80)
  })

  it.each(['pause', 'concurrency'])('that watch the queue send no take which its %s would refuse, and one when it allows that', async limit => {
    world.group.calls = 'frozen'
    await world.run(q.push('held'))
    const [held] = await world.run(q.pop())
    await world.run(limit === 'pause' ? q.pause() : q.setLimits({ concurrency: 1 }))
    const { sent } = await idleWorker('a')
    await world.run(q.push('x'))
    await world.advance(3 * WATCH_AFTER_MS)
    expect(sent.get('queue-take')).toBe(1)
    await world.run(limit === 'pause' ? q.resume() : held.ack())
    await world.advance(WATCH_AFTER_MS)
    expect(seen).toEqual(['a1'])
  })

  it('are called for an item whose delay or visibility has ended, and for one that was released', async () => {
    await world.run(q.pushMany([{ value: 'x' }, { value: 'y' }, { value: 'z', delay: 500 }]))
    const [item] = await world.run(q.pop())
    await world.run(q.pop({ visibility: 300 }))
    const { sent } = await idleWorker('a')
    await world.run(item.release())
    await world.advance(WATCH_AFTER_MS / 2)
    expect(seen).toEqual(['a2', 'a2', 'a1'])
    expect(sent.get('changes')).toBeUndefined()
  })
})
