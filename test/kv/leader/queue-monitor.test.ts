import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { listQueues } from '../../../src/cli/commands/listings.js'
import { queueLength } from '../../../src/cli/commands/queue.js'
import { printed } from '../../cli/commands/printed.js'
import { World } from '../../recipes/support/world.js'
import type { Queue } from '../../../src/recipes/queue/queue.js'

let world: World
let queue: Queue
beforeEach(async () => {
  world = new World()
  queue = world.client().queue('q')
  await world.run(queue.pushMany(['a', 'b', 'c', 'd'].map(value => ({ value }))))
})
afterEach(() => { world.close() })

const about = (seconds: number): unknown => expect.closeTo(seconds * 1_000, -3)

async function unattendedAfter (seconds: number): Promise<number | undefined> {
  await world.advance(seconds * 1_000)
  return (await world.run(queue.counts())).unattendedFor
}

describe('a queue', () => {
  it('is unattended while nobody takes, although pushes go on', async () => {
    expect(await unattendedAfter(9)).toBeUndefined()
    await world.run(queue.push('e'))
    expect(await unattendedAfter(3)).toEqual(about(12))
    const err = expect.stringMatching(/q is unattended.* 12 s/)
    expect(await world.run(printed(listQueues, world.client(), 'queue ls /raft/a'))).toEqual({ out: expect.stringMatching(/active\n$/), err })
    expect(await world.run(printed(queueLength, world.client(), 'queue length /raft/a q'))).toEqual({ out: '5 ready, 0 taken, 0 dead\n', err })
  })

  it('is not unattended during a long job or right after it, even for a new leader', async () => {
    const [item] = await world.run(queue.pop({ visibility: '5m' }))
    expect(await unattendedAfter(60)).toBeUndefined()
    await world.run(item.ack())
    expect(await unattendedAfter(1)).toBeUndefined()
    world.group.changeLeader()
    expect(await unattendedAfter(1)).toBeUndefined()
    expect(await unattendedAfter(19)).toEqual(about(20))
  })

  it('is not unattended for the time of a pause', async () => {
    await world.run(queue.pause())
    expect(await unattendedAfter(60)).toBeUndefined()
    expect(await world.group.queues.read()).toMatchObject([{ isPaused: true, unattendedMs: 0 }])
    await world.run(queue.resume())
    expect(await unattendedAfter(20)).toEqual(about(20))
  })

  it('is not unattended while its rate is used up', async () => {
    await world.run(queue.setLimits({ rate: 1, period: '1m' }))
    await world.run((await world.run(queue.pop()))[0].ack())
    expect(await unattendedAfter(60)).toBeUndefined()
    expect(await unattendedAfter(20)).toEqual(about(20))
  })

  it.each([0, 3])('is not unattended for the delay of an item with priority %i', async priority => {
    await world.run(queue.purge())
    await world.run(queue.push('later', { delay: '1m', priority }))
    expect(await unattendedAfter(80)).toEqual(about(20))
  })
})

describe('the monitor of queues', () => {
  it('counts the outcomes and times of attempts', async () => {
    await world.advance(20_000)
    const [done, failed, dead] = await world.run(queue.pop({ limit: 3 }))
    await world.advance(2_000)
    await world.run(Promise.all([done.ack(), failed.fail('again'), dead.fail('never', { final: true })]))
    expect(await world.group.queues.read()).toMatchObject([{
      items: { ready: 2, delayed: 0, taken: 0, dead: 1 },
      outcomes: { done: 1, returned: 1, dead: 1 },
      oldestReadyMs: about(22),
      waiting: { sum: about(60) },
      handling: { sum: about(6), counts: [0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0] }
    }])
  })

  it('has the age of the oldest taken item, also under a new leader', async () => {
    const [hung] = await world.run(queue.pop({ visibility: '5m' }))
    for (let leader = 0; leader < 2; leader++) {
      await world.advance(20_000)
      expect(await world.group.queues.read()).toMatchObject([{ oldestTakenMs: about(20) }])
      await world.run((await world.run(queue.pop()))[0].ack())
      expect(await world.group.queues.read()).toMatchObject([{ oldestTakenMs: about(20) }])
      world.group.changeLeader()
    }
    await world.run(hung.ack())
    await world.advance(5_000)
    expect(await world.group.queues.read()).toMatchObject([{ oldestTakenMs: 0 }])
  })

  it.each([0, 1])('sees old items behind failing ones of priority %i', async priority => {
    await world.run(queue.purge())
    await world.run(queue.pushMany(Array.from({ length: 60 }, () => ({ value: 'a', priority }))))
    await world.advance(36_000)
    for (const item of await world.run(queue.pop({ limit: 20 }))) await world.run(item.fail('again'))
    expect(await world.group.queues.read()).toMatchObject([{ oldestReadyMs: about(36) }])
  })

  it('ignores calls that leave the limits as they are', async () => {
    await world.advance(20_000)
    await world.run(queue.resume())
    expect(await unattendedAfter(0)).toEqual(about(20))
    for (const seconds of [20, 40]) {
      await world.run(queue.setLimits({ concurrency: 5 }))
      expect(await unattendedAfter(20)).toEqual(about(seconds))
    }
  })

  it('does not count an item that is given back untried', async () => {
    for (const untried of [true, false, true]) await world.run((await world.run(queue.pop()))[0].release({ untried }))
    const [{ outcomes, waiting, handling }] = await world.group.queues.read()
    for (const counts of [Object.values(outcomes), waiting.counts, handling.counts]) expect(counts.filter(Boolean)).toEqual([1])
  })

  it('keeps its queues when it is full and another is deleted', async () => {
    const client = world.client()
    await world.group.queues.read()
    await world.run(Promise.all(Array.from({ length: 1_001 }, async (_, i) => await client.queue(`a${i}`).configure({ maxAttempts: 1 }))))
    await world.run(client.queue('a0').delete())
    const names = (await world.run(world.group.queues.read())).map(({ name }) => name)
    expect([names.length, names.includes('q'), names.includes('a0')]).toEqual([1_000, true, false])
  })

  it('scans the priorities once for all counts of an unchanged queue, and again after a change', async () => {
    await world.run(queue.pushMany(Array.from({ length: 20 }, (_, i) => ({ value: '', priority: i + 1 }))))
    const scans = vi.spyOn(world.group.kv, 'rows')
    await world.advance(30_000)
    scans.mockClear()
    const all = await world.run(Promise.all(Array.from({ length: 10 }, async () => await queue.counts())))
    expect(all.map(({ oldestReadyFor }) => oldestReadyFor)).toEqual(Array(10).fill(about(30)))
    expect(scans.mock.calls.length).toBeLessThan(2 * 20)
    await world.run(queue.purge())
    await world.run(queue.push('new'))
    expect((await world.run(queue.counts())).oldestReadyFor).toBeUndefined()
  })

  it('reads no row of an unchanged queue, and follows queues that come and go', async () => {
    const { queues, kv } = world.group
    await queues.read()
    await world.advance(30_000)
    const reads = [vi.spyOn(kv, 'row'), vi.spyOn(kv, 'rows')]
    expect(await queues.read()).toMatchObject([{ oldestReadyMs: about(30), unattendedMs: about(30) }])
    for (const read of reads) expect(read).not.toHaveBeenCalled()
    await world.run(queue.delete())
    await world.run(world.client().queue('new').push('a'))
    await world.run(world.client().queue('unused').configure({ maxAttempts: 1 }))
    await world.run(world.client().queue('unused').delete())
    expect(await queues.read()).toMatchObject([{ name: 'new', items: { ready: 1 } }])
  })
})
