import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { ConflictError, InvalidArgumentError, LockLostError } from '../../../src/errors.js'
import { settled } from '../support/pending.js'
import { World } from '../support/world.js'
import type { Permit } from '../../../src/recipes/lock/semaphore.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

const take = async (permits: number): Promise<Permit> => await world.run(world.client().semaphore('s', permits).acquire())

describe('semaphore', () => {
  it('has as many holders as permits, and passes a released permit on', async () => {
    const held = [await take(3), await take(3), await take(3)]
    const fourth = world.client().semaphore('s', 3).acquire()
    await world.until(() => world.group.keys().length === 4)
    const fifth = world.client().semaphore('s', 3).acquire()
    await world.until(() => world.group.keys().length === 5)
    await world.advance(30_000)
    expect(await settled(fourth)).toBe(false)
    await world.run((held[1] as Permit).release())
    await world.run(fourth)
    await world.advance(5_000)
    expect(await settled(fifth)).toBe(false)
    await world.run((held[0] as Permit).release())
    await world.run(fifth)
  })

  it('tryAcquire gets a free permit, and writes nothing if there is none', async () => {
    const semaphore = world.client().semaphore('s', 2)
    const first = await world.run(semaphore.tryAcquire())
    expect(await world.run(semaphore.tryAcquire())).toBeDefined()
    const { revision } = world.group.kv
    expect(await world.run(semaphore.tryAcquire())).toBeUndefined()
    expect(world.group.kv.revision).toBe(revision)
    await world.run((first as Permit).release())
    expect(await world.run(semaphore.tryAcquire())).toBeDefined()
  })

  it('refuses a different number of permits until nobody uses the semaphore', async () => {
    const held = await take(2)
    const other = world.client().semaphore('s', 3)
    await expect(world.run(other.acquire())).rejects.toThrow(ConflictError)
    await expect(world.run(other.acquire())).rejects.toThrow('The semaphore "s" is in use with 2 permits, not 3: all users must pass the same number')
    await expect(world.run(other.tryAcquire())).rejects.toThrow(ConflictError)
    await world.advance(2_000)
    expect(world.group.keys()).toHaveLength(1)
    await world.run(held.release())
    expect(world.group.keys()).toEqual([])
    expect((await world.run(other.acquire())).signal.aborted).toBe(false)
  })

  it.each([3, 70])('refuses only the caller with another number (%i users)', async users => {
    await take(5)
    const results = { right: new Set<string>(), wrong: new Set<string>() }
    const use = async (permits: number, times: number, outcomes: Set<string>): Promise<void> => {
      const semaphore = world.client().semaphore('s', permits)
      for (let i = 0; i < times; i++) {
        outcomes.add(await semaphore.acquire().then(async permit => { await permit.release(); return 'held' }, (error: Error) => error.name))
      }
    }
    await world.run(Promise.all([use(8, 60, results.wrong), ...Array.from({ length: users }, async () => { await use(5, 120 / users, results.right) })]))
    expect(results).toEqual({ right: new Set(['held']), wrong: new Set(['ConflictError']) })
  })

  it('writes nothing for a caller that it refuses', async () => {
    await take(2)
    const { revision } = world.group.kv
    await expect(take(3)).rejects.toThrow(ConflictError)
    await world.advance(1_000)
    expect(world.group.kv.revision).toBe(revision)
  })

  it('gives no ticket to a late copy of a refused call', async () => {
    const held = await take(2)
    const other = world.client()
    const fates = ['late' as const]
    other.fate = () => fates.pop() ?? 'done'
    await expect(world.run(other.semaphore('s', 3).acquire())).rejects.toThrow(ConflictError)
    await world.run(held.release())
    await world.advance(1_000)
    expect(world.group.keys()).toEqual([])
  })

  it('passes a permit on when its holder dies', async () => {
    const dying = world.client()
    await world.run(dying.semaphore('s', 1).acquire({ ttl: 2_000 }))
    const next = world.client().semaphore('s', 1).acquire()
    dying.process.kill()
    await world.run(next)
  })

  it('refuses invalid numbers of permits', () => {
    const client = world.client()
    for (const permits of [0, -1, 1.5, NaN, 10_001, '2' as never]) expect(() => client.semaphore('s', permits)).toThrow(InvalidArgumentError)
    expect(() => client.semaphore('', 1)).toThrow(InvalidArgumentError)
  })

  it('prevents writes of a holder that lost its permit', async () => {
    const [a, b] = [world.client(), world.client()]
    const old = await world.run(a.semaphore('s', 1).acquire({ ttl: 1_000 }))
    a.process.pause()
    const next = await world.run(b.semaphore('s', 1).acquire())
    a.process.resume()
    expect(old.signal.reason).toBeInstanceOf(LockLostError)
    expect(await world.run(a.txn({ compare: [old.fence()], then: [{ type: 'set', key: 'k', value: '' }] }))).toMatchObject({ succeeded: false })
    expect(await world.run(b.txn({ compare: [next.fence()], then: [{ type: 'set', key: 'k', value: '' }] }))).toMatchObject({ succeeded: true })
  })
})

describe('a semaphore with many permits', () => {
  const PERMITS = 70

  it('admits the first callers and no others', async () => {
    const clients = [0, 1, 2].map(() => world.client())
    const held: Permit[] = []
    const all = Array.from({ length: 100 }, async (_, i) => held.push(await clients[i % 3].semaphore('s', PERMITS).acquire()))
    await world.advance(20_000)
    const tokens = world.group.kv.rows().map(({ createRevision }) => createRevision).sort((a, b) => a - b)
    expect(held.map(({ token }) => token).sort((a, b) => a - b)).toEqual(tokens.slice(0, PERMITS))
    expect(await world.run(clients[0].semaphore('s', PERMITS).tryAcquire())).toBeUndefined()
    await expect(world.run(clients[0].semaphore('s', 200).acquire())).rejects.toThrow(ConflictError)
    await expect(world.run(clients[0].semaphore('s', 200).tryAcquire())).rejects.toThrow(ConflictError)
    await world.run(Promise.all(held.splice(0, 31).map(async permit => { await permit.release() })))
    await world.run(Promise.all(all))
    expect(await world.run(clients[0].semaphore('s', PERMITS).tryAcquire())).toBeDefined()
    expect(await world.run(clients[0].semaphore('s', PERMITS).tryAcquire())).toBeUndefined()
  })

  it('gives free permits without a read of the tickets, and callers of one handle share a count', async () => {
    const client = world.client()
    const ask = vi.spyOn(client, 'ask')
    await world.run(Promise.all(Array.from({ length: 600 }, async () => await client.semaphore('s', 600).acquire({ ttl: 60_000 }))))
    const asked = ask.mock.calls.map(([{ type }]) => type)
    expect(new Set(asked)).toEqual(new Set(['tickets']))
    expect(asked.length).toBeLessThan(10)
  })
})
