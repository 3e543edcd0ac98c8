import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { UnavailableError } from '../../../src/errors.js'
import { WaitOverError } from '../../../src/recipes/lock/turns.js'
import { settled } from '../support/pending.js'
import { World } from '../support/world.js'
import type { SimClient } from '../support/client.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

it('tells a waiter that is cut off from its group that it has lost its place, and not the lock', async () => {
  const [holder, waiter] = [world.client(), world.client()]
  await world.run(holder.lock('x'))
  const waiting = waiter.lock('x')
  await world.until(() => world.group.keys().length === 2)
  await world.advance(1_000)
  waiter.fate = () => 'lost'
  waiter.failing = () => true
  await expect(world.run(waiting)).rejects.toMatchObject({ name: 'LockLostError', message: expect.stringContaining('the place in the line is lost') })
})

describe('the option wait', () => {
  it.each<[string, (client: SimClient) => Promise<{ token: number }>]>([
    ['a lock', async client => await client.lock('x', { wait: 0 })],
    ['a permit', async client => await client.semaphore('x', 2).acquire({ wait: 0 })],
    ['a leadership', async client => await client.election('x').campaign('me', { wait: 0 })]
  ])('with 0, gets %s that is free, even if the group is slow', async (_, acquire) => {
    world.slowness = 1_000
    expect((await world.run(acquire(world.client()))).token).toBeGreaterThan(0)
    world.close()
    world = new World()
    const late = world.client()
    late.failing = () => world.random.next() < 0.5
    expect((await world.run(acquire(late))).token).toBeGreaterThan(0)
  })

  describe.each<[string, (client: SimClient) => Promise<unknown>]>([
    ['a lock', async client => await client.lock('x', { wait: 2_000 })],
    ['a permit', async client => await client.semaphore('x', 1).acquire({ wait: 2_000 })],
    ['a leadership', async client => await client.election('x').campaign('me', { wait: 2_000 })]
  ])('for %s', (_, acquire) => {
    it.each([['NOT_FREE', 'done'], [undefined, 'refused'], [undefined, 'lost']] as const)('ends with the code %s if writes are %s by then', async (code, fate) => {
      await world.run(acquire(world.client()))
      const waiter = world.client()
      const failure = acquire(waiter).catch((error: unknown) => error)
      await world.advance(1_000)
      waiter.fate = () => fate
      const error = await world.run(failure) as UnavailableError
      expect(error).toBeInstanceOf(UnavailableError)
      expect([error.name, error.code]).toEqual(['UnavailableError', code])
    })
  })

  it('limits the wait for other clients', async () => {
    const [a, b] = [world.client(), world.client()]
    await world.run(a.lock('x'))
    const began = world.clock.now()
    await expect(world.run(b.lock('x', { wait: 2_000 }))).rejects.toBeInstanceOf(WaitOverError)
    expect(world.clock.now() - began).toBeLessThan(2_500)
    expect(world.group.keys()).toHaveLength(1)
  })

  it('does not report other clients if the group could not be reached', async () => {
    const client = world.client()
    client.propose = async () => { throw new UnavailableError('no reachable peer serves /raft/simulated') }
    const failure: unknown = await world.run(client.lock('x', { wait: 0 }).catch((error: unknown) => error))
    expect(failure).toBeInstanceOf(UnavailableError)
    expect(failure).not.toBeInstanceOf(WaitOverError)
    expect(world.group.keys()).toEqual([])
  })

  it.each([Number.MAX_SAFE_INTEGER, Infinity])('with %d, waits without a limit', async wait => {
    const [a, b] = [world.client(), world.client()]
    const holder = await world.run(a.lock('x'))
    const waiting = b.lock('x', { wait })
    await world.advance(60_000)
    expect(await settled(waiting)).toBe(false)
    await world.run(holder.release())
    expect((await world.run(waiting)).signal.aborted).toBe(false)
  })
})
