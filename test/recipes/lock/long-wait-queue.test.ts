import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { ConflictError } from '../../../src/errors.js'
import { World } from '../support/world.js'
import type { SimClient } from '../support/client.js'

const LONG = { ttl: 3_600_000 }
let world: World
/** Number of rows and events that the group has sent. */
let sent: number
beforeEach(() => {
  world = new World()
  sent = 0
  const answer = world.group.answer.bind(world.group)
  vi.spyOn(world.group, 'answer').mockImplementation(async (query, signal) => {
    const found = await answer(query, signal)
    const { rows = [], changes = [] } = found as { rows?: unknown[], changes?: Array<{ events: unknown[] }> }
    sent += rows.length + changes.flatMap(({ events }) => events).length
    return found
  })
})
afterEach(() => { world.close() })

const sleep = async (ms: number): Promise<void> => { await new Promise<void>(resolve => { world.clock.setTimer(ms, resolve) }) }

/** Runs participants that arrive one after the other. */
async function arrive (count: number, run: (client: SimClient) => Promise<void>): Promise<void> {
  await world.run(Promise.all(Array.from({ length: count }, async (_, i) => {
    const client = world.client()
    await sleep(i)
    await run(client)
  })))
}

describe('a participant of a long line gets only a few rows and events', () => {
  it.each<[string, number, (client: SimClient) => Promise<{ token: number } & AsyncDisposable>]>([
    ['lock', 1, async client => await client.lock('x', LONG)],
    ['semaphore', 3, async client => await client.semaphore('x', 3).acquire(LONG)],
    ['election', 1, async client => await client.election('x').campaign('me', LONG)]
  ])('%s', async (_, permits, acquire) => {
    const tokens: number[] = []
    let [holders, most] = [0, 0]
    await arrive(80, async client => {
      await using held = await acquire(client)
      tokens.push(held.token)
      most = Math.max(most, ++holders)
      await sleep(50)
      holders--
    })
    expect(most).toBe(permits)
    if (permits === 1) expect(tokens).toEqual(tokens.toSorted((a, b) => a - b))
    expect(sent / 80).toBeLessThan(permits === 1 ? 25 : 35)
  })

  /** Returns the number of rows and events for each participant of a double barrier. */
  async function meet (participants: number, count: number): Promise<number> {
    sent = 0
    await arrive(participants, async client => {
      const barrier = client.doubleBarrier('x', count)
      await barrier.enter(LONG)
      await barrier.leave()
    })
    expect(world.group.keys('\0barrier')).toEqual([])
    return sent / participants
  }

  it('double barrier of 2', async () => { expect(await meet(100, 2)).toBeLessThan(1.5 * await meet(40, 2)) })

  it('double barrier of 30', async () => { expect(await meet(60, 30)).toBeLessThan(10 * 30) })

  it('leader of an election', async () => {
    await world.run(world.client().election('x').campaign('first', LONG))
    for (let i = 0; i < 100; i++) world.client().election('x').campaign('later', LONG).catch(() => {})
    await world.advance(1_000)
    sent = 0
    expect(Buffer.from((await world.run(world.client().election('x').leader()))?.value ?? []).toString()).toBe('first')
    expect(sent).toBeLessThan(20)
  })
})

it('a participant whose key was created long after its lease counts those that came in between', async () => {
  const slow = world.client()
  slow.fate = what => what === 'txn' ? 'refused' : 'done'
  const late = slow.doubleBarrier('x', 2).enter(LONG)
  await world.advance(200)
  const first = world.client().doubleBarrier('x', 2).enter(LONG)
  for (let i = 0; i < 70; i++) await world.run(world.client().set('k', 'v'))
  slow.fate = () => 'done'
  expect(await world.run(Promise.all([first, late]))).toHaveLength(2)
})

it('gives no permit to a crowd with another number of permits', async () => {
  for (let i = 0; i < 70; i++) await world.run(world.client().semaphore('x', 100).acquire(LONG))
  const crowd = await world.run(Promise.allSettled(Array.from({ length: 40 }, async () => await world.client().semaphore('x', 2).acquire(LONG))))
  for (const one of crowd) expect(one).toMatchObject({ reason: expect.any(ConflictError) as unknown })
})
