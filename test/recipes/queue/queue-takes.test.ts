import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { UnknownOutcomeError } from '../../../src/errors.js'
import { LATE_MS } from '../support/client.js'
import { World } from '../support/world.js'
import type { Queue } from '../../../src/recipes/queue/queue.js'
import type { Fate, SimClient } from '../support/client.js'

let world: World
let q: Queue
beforeEach(() => {
  world = new World()
  q = world.client().queue('q')
})
afterEach(() => { world.close() })

const push = async (count: number): Promise<unknown> => await world.run(q.pushMany(Array.from({ length: count }, () => ({ value: 'x' }))))

/** Returns a client whose first takes have these fates. */
function clientWith (...fates: Fate[]): SimClient {
  const client = world.client()
  client.fate = what => what === 'queue-take' ? fates.shift() ?? 'done' : 'done'
  return client
}

describe('a take whose response is lost', () => {
  it.each<Fate[]>([
    ['unanswered'], ['late'], ['lost', 'unanswered'], ['unanswered', 'late'], ['done', 'unanswered', ...Array<Fate>(20).fill('refused')]
  ])('keeps the order, and costs no attempt: %s, %s', async (...fates) => {
    await push(60)
    const seen: number[][] = []
    void clientWith(...fates).queue('q').consume(item => { seen.push([item.sequence, item.attempts]) }).catch(() => {})
    await world.advance(60_000)
    expect(seen).toEqual(Array.from({ length: 60 }, (_, i) => [i + 1, 1]))
    expect([world.group.keys('\0queue/q/\0h'), world.group.kv.leases().size]).toEqual([[], 0])
  })

  it('returns the same items in the same order, with a token that holds them', async () => {
    await world.run(q.pushMany([{ value: 'a' }, { value: 'b', priority: 1 }, { value: 'c' }]))
    const items = await world.run(clientWith('unanswered').queue('q').pop({ limit: 2 }))
    expect(items.map(({ sequence }) => sequence)).toEqual([2, 1])
    expect(await world.run(q.taken.ack(items[0].token, [1, 2]))).toBe(2)
    expect(await world.run(q.counts())).toMatchObject({ ready: 1, taken: 0, dead: 0 })
  })

  it('takes nothing when it arrives after its repetition has found the queue empty', async () => {
    expect(await world.run(clientWith('late').queue('q').pop())).toEqual([])
    await push(1)
    await world.advance(2 * LATE_MS)
    expect(await world.run(q.counts())).toMatchObject({ ready: 1, taken: 0, dead: 0 })
  })

  it('does not hide an item that was pushed between two repetitions', async () => {
    const client = clientWith('lost', 'unanswered')
    const popping = client.queue('q').pop({ wait: Infinity })
    await world.until(() => world.group.kv.leases().size === 1)
    world.group.kv.apply({ type: 'queue-push', queue: 'q', value: Uint8Array.of(1) })
    expect(await world.run(popping)).toHaveLength(1)
  })

  it('is given back by a consumer that stops meanwhile', async () => {
    await push(1)
    const [client, stop] = [clientWith('unanswered', 'refused', 'refused', 'refused'), new AbortController()]
    const working = client.queue('q').consume(() => {}, { signal: stop.signal })
    stop.abort()
    await world.run(working.finally(() => { client.close() }))
    expect(await world.run(q.peek())).toMatchObject([{ attempts: 0 }])
  })

  it('is reported as unknown by a pop that gets no response', async () => {
    await expect(world.run(clientWith('lost', 'refused', 'refused').queue('q').pop())).rejects.toBeInstanceOf(UnknownOutcomeError)
  })
})

describe('taken items', () => {
  it('show their holder and their age, which a renewal does not reset', async () => {
    await push(3)
    await world.run(q.pop({ limit: 2, visibility: '1h' }))
    await world.advance(20_000)
    void world.client().json().queue('q').pop({ worker: 'mailer' }).then(async ([item]) => {
      await new Promise<void>(resolve => { world.clock.setTimer(5_000, resolve) })
      await item.extend()
    })
    await world.advance(10_000)
    const first = { holder: 'node 1', age: expect.closeTo(30_000, -3) }
    expect(await world.run(q.list('taken'))).toMatchObject([first, first, { holder: 'mailer', age: expect.closeTo(10_000, -3) }])
  })

  it.each<[string, () => Promise<unknown>]>([
    ['expire', async () => { await world.advance(31_000) }],
    ['are purged', async () => await world.run(q.purge({ states: ['taken'] }))]
  ])('leave no holder and no lease when they %s', async (_, end) => {
    await push(2)
    await world.run(q.pop({ limit: 2 }))
    await end()
    expect([world.group.keys('\0queue/q/\0h'), world.group.kv.leases().size]).toEqual([[], 0])
  })
})

it('an expired attempt names the worker that held the item', async () => {
  await push(2)
  await world.run(q.pop({ limit: 2, worker: 'mailer' }))
  await world.advance(31_000)
  const item = { errors: [{ expired: true, worker: 'mailer' }] }
  expect(await world.run(q.list('ready'))).toMatchObject([item, item])
})

it.each([1, new Set([1]), { sequence: 1 }])('deadLetters.remove refuses %o', async given => {
  await expect(world.run(q.deadLetters.remove(given as never))).rejects.toThrow('must be an array')
})

it('push refuses a time in seconds, but not the same Date', async () => {
  await expect(world.run(q.push('x', { at: 1_800_000_000 }))).rejects.toThrow('looks like seconds')
  expect(await world.run(q.push('x', { at: new Date(1_800_000_000) }))).toMatchObject({ sequence: 1 })
})
