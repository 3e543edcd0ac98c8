import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ConflictError } from '../../../src/errors.js'
import { numberedKey, ownPrefix } from '../../../src/recipes/shared/names.js'
import { settled } from '../support/pending.js'
import { World } from '../support/world.js'
import type { SimClient } from '../support/client.js'

const LONG = { ttl: 3_600_000 }
let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

interface Worker { readonly client: SimClient, readonly entering: Promise<unknown> }

/** Starts a participant, and lets `ms` pass. */
async function arrive (count: number, ms = 2_000): Promise<Worker> {
  const client = world.client()
  const entering = client.doubleBarrier('d', count).enter(LONG)
  entering.catch(() => {})
  await world.advance(ms)
  return { client, entering }
}

const areIn = async (...workers: Worker[]): Promise<boolean[]> => await Promise.all(workers.map(async ({ entering }) => await settled(entering)))

describe('a double barrier opens for participants that are there', () => {
  it.each([1, 2, 5])('if one has crashed %i times, and without waiting for its leases', async crashes => {
    const first = await arrive(3)
    let second = await arrive(3)
    for (let i = 0; i < crashes; i++) {
      second.client.process.kill()
      second = await arrive(3)
    }
    await world.advance(60_000)
    expect(await areIn(first, second)).toEqual([false, false])
    const third = await arrive(3, 400)
    expect(await areIn(first, second, third)).toEqual([true, true, true])
    await Promise.all([first, second, third].map(async ({ entering }) => await entering))
  })

  it('if the third comes while the dead one is still called', async () => {
    const [first, dead] = [await arrive(3), await arrive(3)]
    dead.client.process.kill()
    const later = [await arrive(3, 50), await arrive(3)]
    expect(await areIn(first, ...later)).toEqual([true, true, true])
  })

  it('if those that call die, too', async () => {
    const [first, dead] = [await arrive(3), await arrive(3)]
    dead.client.process.kill()
    ;(await arrive(3, 100)).client.process.kill()
    ;(await arrive(3, 100)).client.process.kill()
    const later = [await arrive(3, 100), await arrive(3, 2_500)]
    expect(await areIn(first, ...later)).toEqual([true, true, true])
  })

  it('when a paused one goes on, but not with one that has died meanwhile', async () => {
    const [dying, paused] = [await arrive(3), await arrive(3)]
    paused.client.process.pause()
    const third = await arrive(3)
    dying.client.process.kill()
    paused.client.process.resume()
    await world.advance(10_000)
    expect(await areIn(paused, third)).toEqual([false, false])
    expect(await areIn(paused, third, await arrive(3))).toEqual([true, true, true])
  })

  it('if all are slower than the first roll call allows', async () => {
    world.slowness = 2_000
    const all = [await arrive(3), await arrive(3), await arrive(3)]
    await world.run(Promise.all(all.map(async ({ entering }) => await entering)))
    expect(world.clock.now()).toBeLessThan(LONG.ttl / 10)
  })

  it('and counts the ticket of an older version, which cannot confirm', async () => {
    const old = world.client()
    const { id } = await world.run(old.lease(LONG))
    const key = numberedKey(ownPrefix('barrier/all', 'd'), id)
    await world.run(old.set(key, '2', { lease: id }))
    expect(await areIn(await arrive(2))).toEqual([true])
    expect(await world.run(old.getText(key))).toMatch(/^round \d+$/)
  })

  it.each([1, 2, 3, 4, 5, 6, 7, 8])('in whole rounds, among random crashes and pauses (seed %i)', async seed => {
    world = new World(seed)
    const random = (limit: number): number => Math.floor(world.random.next() * limit)
    const live: Worker[] = []
    const dead: number[] = []
    for (let i = 0; i < 20; i++) {
      const worker = await arrive(4, 1_500 + random(500))
      const fate = await settled(worker.entering) ? 'in' : random(3)
      if (fate === 0) {
        worker.client.process.kill()
        dead.push(i)
      } else live.push(worker)
      if (fate === 1) {
        worker.client.process.pause()
        world.clock.setTimer(random(6_000), () => { worker.client.process.resume() })
      }
    }
    await world.advance(120_000)
    expect((await areIn(...live)).filter(isIn => !isIn).length).toBeLessThan(4)
    // Each has died before the next one came. So it can only be in a round that it has started itself.
    const tickets = world.group.kv.rows().filter(({ lease, key }) => Buffer.from(key).readUInt32BE(key.length - 4) === lease)
    for (const i of dead) expect(['4', `round ${tickets[i].createRevision}`]).toContain(Buffer.from(tickets[i].value).toString())
  })
})

describe('a participant with another count', () => {
  it('makes nobody fail who comes before its ticket is gone', async () => {
    const first = await arrive(3)
    const wrong = world.client()
    wrong.fate = what => what === 'revoke' ? 'lost' : 'done'
    await expect(world.run(wrong.doubleBarrier('d', 2).enter(LONG))).rejects.toThrow(ConflictError)
    const all = [first, await arrive(3), await arrive(3)]
    await expect(world.run(Promise.all(all.map(async ({ entering }) => await entering)))).resolves.toHaveLength(3)
  })

  it('is refused while the first one is paused', async () => {
    const first = await arrive(3)
    first.client.process.pause()
    await expect(world.run((await arrive(5, 0)).entering)).rejects.toThrow('waits for 3 participants, not 5')
    const all = [first, await arrive(3), await arrive(3)]
    await expect(world.run((await arrive(5, 0)).entering)).rejects.toThrow(ConflictError)
    first.client.process.resume()
    await world.advance(2_000)
    expect(await areIn(...all)).toEqual([true, true, true])
    await Promise.all(all.map(async ({ entering }) => await entering))
  })
})
