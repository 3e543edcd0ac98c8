import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { job, led, takes } from './support.js'
import type { NewJob, RunHandler, RunState } from '../../../src/recipes/cron/types.js'
import type { SimClient } from '../support/client.js'
import type { Led } from './support.js'

/** So long that no lease ends during a test. */
const TTL = 24 * 3_600_000

let { world, leader, scheduler } = {} as Led
let start = 0
beforeEach(() => { ({ world, leader, scheduler } = led()) })
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

const states = async (): Promise<RunState[]> => (await world.run(leader.cron.history('j'))).map(({ state }) => state).reverse()
const steps = (): number[] => world.ticks().map(tick => (tick - start) / 1_000)
const nodeOf = (client: SimClient): string => client['context'].self as string

async function add (changes: Partial<NewJob> = {}): Promise<void> {
  await world.run(leader.cron.add(job({ schedule: { every: 2_000 }, ...changes })))
  start = await world.start('j')
}

async function work (handler?: RunHandler, ttl = TTL): Promise<SimClient> {
  const client = world.client()
  await world.run(world.work(client, 'j', handler, { ttl }))
  return client
}

/** Returns a worker that has a claimed run but cannot start it, because its writes fail. */
async function claimed (): Promise<SimClient> {
  const client = await work()
  client.fate = what => what === 'txn' ? 'refused' : 'done'
  await world.until(() => world.group.keys('\0cron/run/').length === 1)
  await world.advance(100)
  expect(await states()).toEqual(['claimed'])
  return client
}

describe('a worker whose node has disconnected', () => {
  it('loses a run that it has not started, and another worker takes over', async () => {
    await add()
    const dead = await claimed()
    dead.process.kill()
    await work()
    scheduler.onNodeLost(nodeOf(dead))
    await world.advance(10_000)
    expect(steps()).toEqual([2, 4, 6, 8, 10, 12])
    expect(world.calls.every(({ attempt }) => attempt === 1)).toBe(true)
    expect((await world.run(leader.cron.get('j')))?.skips).toEqual([])
  })

  it('keeps a started run until its lease ends, and the job reports the skipped ticks', async () => {
    await add()
    const dead = await work(async () => { await takes(dead, TTL) }, 5_000)
    await world.until(() => world.calls.length === 1)
    dead.process.kill()
    await work()
    scheduler.onNodeLost(nodeOf(dead))
    await world.advance(2_000)
    expect(await states()).toEqual(['running'])
    await world.advance(8_000)
    expect((await states())[0]).toBe('lost')
    const [skip, ...more] = (await world.run(leader.cron.get('j')))?.skips ?? []
    expect(more).toEqual([])
    expect(skip?.reason).toBe('busy')
    // From 2 to 12, each tick was run or skipped.
    expect(steps().length + (skip?.count ?? 0)).toBe(6)
  })

  it('is noticed by a scheduler that starts later', async () => {
    await add()
    const dead = await claimed()
    dead.process.kill()
    await work()
    await scheduler.stop()
    const next = world.scheduler(world.client(), { isPresent: peer => peer !== nodeOf(dead) })
    next.start()
    await world.advance(1_000)
    expect(steps()).toEqual([2])
    await next.stop()
  })
})

describe('a worker from before the start of the scheduler', () => {
  /** Returns a new process with the peer id of an earlier one. */
  async function restart (dead: SimClient): Promise<void> {
    const client = world.client()
    Object.assign(client['context'], { self: nodeOf(dead) })
    await world.run(world.work(client, 'j', undefined, { ttl: TTL }))
  }

  it.each(['before', 'after'])('loses its claim to its restarted node, which subscribes %s the scheduler starts', async when => {
    await add()
    const dead = await claimed()
    dead.process.kill()
    await world.run(scheduler.stop())
    if (when === 'before') await restart(dead)
    scheduler.start()
    await world.advance(200)
    if (when === 'after') await restart(dead)
    await world.advance(10_000)
    expect(steps()).toEqual([2, 4, 6, 8, 10, 12])
    expect((await world.run(leader.cron.get('j')))?.skips).toEqual([])
  })

  it('keeps a run that it has started', async () => {
    await add()
    const dead = await work(async () => { await takes(dead, TTL) })
    await world.until(() => world.calls.length === 1)
    dead.process.kill()
    await world.run(scheduler.stop())
    scheduler.start()
    await restart(dead)
    await world.advance(10_000)
    expect(await states()).toEqual(['running'])
    expect(steps()).toEqual([2])
  })

  it('gets runs without a keep-alive while the newer workers are busy', async () => {
    await add({ overlap: 'allow' })
    await work()
    await world.run(scheduler.stop())
    scheduler.start()
    await world.advance(200)
    const busy = await work(async () => { await takes(busy, TTL) })
    await world.advance(6_500)
    expect(steps()).toEqual([2, 4, 6])
  })
})

describe('a worker that was only disconnected', () => {
  it('does not start a run that it has lost, and gets new runs after its next keep-alive', async () => {
    await add()
    const client = await claimed()
    const other = await work()
    scheduler.onNodeLost(nodeOf(client))
    client.fate = () => 'done'
    await world.advance(1_000)
    expect(steps()).toEqual([2])
    other.process.kill()
    scheduler.onNodeLost(nodeOf(other))
    await world.advance(4_000)
    expect(steps()).toEqual([2])
    const [lease] = (await world.run(leader.leases.list()))
    await world.run(client.leases.keepAlive(lease?.id ?? 0))
    await world.advance(2_000)
    expect(steps().length).toBeGreaterThan(1)
    expect(new Set(steps()).size).toBe(steps().length)
  })

  it('gets no runs because of a keep-alive from before the disconnection', async () => {
    await add()
    const dead = await claimed()
    const [lease] = (await world.run(leader.leases.list()))
    const before = world.clock.now()
    await world.advance(10)
    dead.process.kill()
    scheduler.onNodeLost(nodeOf(dead))
    scheduler.onLeasesRenewed([lease?.id ?? 0], before)
    await world.advance(1_000)
    expect(await states()).toEqual(['waiting'])
  })
})

describe('ticks that are not run', () => {
  it('are reported with their reason', async () => {
    await add({ grace: 3_000 })
    await world.advance(9_000)
    const slow = await work(async () => { await takes(slow, 7_000) })
    await world.advance(9_000)
    const skips = (await world.run(leader.cron.get('j')))?.skips ?? []
    expect(skips.map(({ reason, from, to, count }) => [reason, (from.getTime() - start) / 1_000, (to.getTime() - start) / 1_000, count])).toEqual([['missed', 2, 6, 3], ['busy', 10, 16, 4]])
    expect(steps()).toEqual([8, 18])
  })
})
