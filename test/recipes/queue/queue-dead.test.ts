import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ConflictError, InvalidArgumentError, MembershipError } from '../../../src/errors.js'
import { Queue } from '../../../src/recipes/queue/queue.js'
import { World } from '../support/world.js'
import type { QueueItem } from '../../../src/recipes/queue/queue.js'
import type { SimClient } from '../support/client.js'

let world: World
let q: Queue
beforeEach(() => {
  world = new World()
  q = world.client().queue('q')
})
afterEach(() => { world.close() })

const text = ({ value }: { value: Uint8Array }): string => Buffer.from(value).toString()
const dead = async (): Promise<string[]> => (await world.run(q.deadLetters.list({ limit: 1_000 }))).map(text)
const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => String(i))
const pushAll = async (values: string[]): Promise<unknown> => await world.run(q.pushMany(values.map(value => ({ value }))))
const kill = async (items: QueueItem[]): Promise<unknown> => await world.run(Promise.all(items.map(async item => { await item.fail('no', { final: true }) })))
const take = async (): Promise<QueueItem[]> => await world.run(q.pop({ limit: 100, visibility: '1h' }))
const rows = async (): Promise<number> => (await world.run(world.client().scan({ prefix: '\0queue/', limit: 10_000 }))).rows.length

async function expire (): Promise<void> {
  await world.run(q.pop({ visibility: 1_000 }))
  await world.advance(3_000)
}

/** Starts a worker, and another one whenever its handler has killed it. */
function work (handler: (item: QueueItem, crash: () => void) => unknown): void {
  const client: SimClient = world.client()
  let isDead = false
  const crash = (): void => {
    if (isDead) return
    isDead = true
    client.fate = () => 'lost'
    client.close()
    work(handler)
  }
  client.queue('q').consume(item => isDead ? undefined : handler(item, crash), { concurrency: 16, visibility: 1_000, retry: {} })
    .catch((error: Error) => { expect(error.name).toBe('ClosedError') })
}

describe('the setting maxExpiries', () => {
  it.each([[undefined, 16], [2, 0], [3, 0]])('of %s leaves %i dead letters after one crash, with a single attempt', async (maxExpiries, count) => {
    await world.run(q.configure({ maxAttempts: 1, maxExpiries }))
    await pushAll(numbers(40))
    let calls = 0
    work((_, crash) => { if (++calls === 5) crash() })
    await world.advance(20_000)
    expect(await world.run(q.counts())).toMatchObject({ ready: 0, taken: 0, dead: count })
  })

  it.each([2, 3, 8])('of %i ends an item that kills its workers, and none of its neighbours', async maxExpiries => {
    await world.run(q.configure({ maxAttempts: 1, maxExpiries }))
    await pushAll(numbers(40))
    let crashes = 0
    work((item, crash) => {
      if (text(item) !== '7') return
      crashes++
      crash()
    })
    await world.advance(60_000)
    expect([await dead(), crashes, await world.run(q.counts())]).toMatchObject([['7'], maxExpiries, { ready: 0, taken: 0, dead: 1 }])
  })

  it.each([[undefined, 'dead'], [3, 'ready']])('of %s leaves an item %s whose handler gives up in an outage', async (maxExpiries, state) => {
    await world.run(q.configure({ maxAttempts: 1, maxExpiries }))
    await pushAll(['a'])
    const [client, stop] = [world.client(), new AbortController()]
    await world.run(client.queue('q').consume(async ({ signal }) => {
      // The group keeps the item, as a new leader does, while the consumer must take it for lost.
      client.failing = () => true
      const renewing = world.client().leases
      const token = (await world.client().scan({ prefix: '\0queue/q/\0t' })).rows[0].lease
      while (!signal.aborted) await renewing.keepAlive(token)
      client.failing = () => false
      stop.abort()
      signal.throwIfAborted()
    }, { visibility: 2_000, onError: () => {}, signal: stop.signal }))
    expect(await world.run(q.get(1))).toMatchObject({ state, errors: [{ expired: state === 'ready', message: expect.stringContaining('may be lost') }] })
  })

  it.each([[undefined, 240_000], [5, 60_000]])('of %s makes the first failure after two expiries wait %i ms', async (maxExpiries, ms) => {
    await world.run(q.configure({ maxExpiries }))
    await pushAll(['a'])
    await expire()
    await expire()
    const stop = new AbortController()
    const working = q.consume(() => { throw new Error('no') }, { retry: { delay: '1m', jitter: 0 }, onError: () => {}, signal: stop.signal })
    await world.advance(1_000)
    stop.abort()
    await world.run(working)
    expect((await world.run(q.get(1)))?.dueIn).toBeCloseTo(ms, -4)
  })

  it('still counts failures, and begins anew after a redrive', async () => {
    await world.run(q.configure({ maxAttempts: 2, maxExpiries: 2 }))
    await pushAll(['a'])
    for (let round = 0; round < 2; round++) {
      await expire()
      await world.run((await take())[0].fail('no'))
      expect(await dead()).toEqual([])
      await world.run((await take())[0].fail('no'))
      expect(await world.run(q.deadLetters.redrive())).toBe(1)
    }
  })

  it('does not turn earlier expiries into attempts when it is removed, and leaves no row', async () => {
    await world.run(q.configure({ maxAttempts: 1, maxExpiries: 5 }))
    await pushAll(['a'])
    await expire()
    await world.run(q.configure({ maxExpiries: null }))
    await world.run((await take())[0].release({ untried: true }))
    await world.run((await take())[0].ack())
    expect(await world.run(q.settings())).toEqual({ maxAttempts: 1, maxLength: 1_000_000, dedupe: 10_000 })
    expect(await rows()).toBe(2)
  })
})

describe('the setting keepDead', () => {
  it('deletes those that died first, also if they are older than the setting', async () => {
    await pushAll(numbers(600))
    const items: QueueItem[] = []
    while (items.length < 600) items.push(...await take())
    await kill(items.slice(3))
    await kill([items[1]])
    await world.run(q.configure({ keepDead: { count: 2 } }))
    await kill([items[0]])
    await world.advance(1_000)
    expect(await dead()).toEqual(['0', '1'])
    await kill([items[2]])
    await world.advance(1_000)
    expect([await dead(), (await world.run(q.settings())).keepDead]).toEqual([['0', '2'], { count: 2 }])
  })

  it('counts the age from the last death, and never deletes early', async () => {
    await world.run(q.configure({ keepDead: { age: '1h' } }))
    await pushAll(['again', 'once', 'retried'])
    await kill(await take())
    await world.advance(1_800_000)
    await world.run(q.deadLetters.retry([1, 3]))
    await kill(await world.run(q.pop()))
    await world.advance(1_790_000)
    expect(await dead()).toEqual(['again', 'once'])
    await world.advance(130_000)
    expect(await dead()).toEqual(['again'])
    await world.advance(1_800_000)
    expect([await dead(), (await world.run(q.peek())).map(text)]).toEqual([[], ['retried']])
  })

  it('deletes nothing after it is removed, and goes with its queue', async () => {
    await world.run(q.configure({ keepDead: { age: '1m' }, maxExpiries: 1 }))
    await pushAll(['a'])
    await expire()
    await world.run(q.configure({ keepDead: null }))
    await world.advance(600_000)
    expect([await dead(), (await world.run(q.settings())).maxExpiries]).toEqual([['a'], 1])
    await world.run(q.configure({ keepDead: { age: '1m' } }))
    await world.run(q.delete())
    expect([await rows(), (await world.run(world.client().scan({ prefix: '\0clock/due/' }))).rows]).toEqual([0, []])
  })

  it.each([{ keepDead: {} }, { keepDead: { count: 0 } }, { keepDead: true }, { maxExpiries: 0 }, { maxExpiries: '3' }])('refuses %j, and changes nothing', async wrong => {
    await expect(world.run(q.configure({ keep: { count: 1 }, ...wrong } as object))).rejects.toThrow(InvalidArgumentError)
    expect(await rows()).toBe(0)
  })
})

describe.each(['keep', 'keepDead'] as const)('a conditional change of %s', setting => {
  it.each([false, true])('changes only its options, and only from their values (with a member of 0.8.0: %s)', async isOld => {
    const client = world.client()
    client.fate = what => {
      if (isOld && what === 'queue-swap-keep') throw new MembershipError('A member is too old')
      return 'done'
    }
    const queue = client.queue('q')
    await world.run(q.configure({ maxExpiries: 2, [setting]: { count: 1_000 } }))
    await world.run(Queue.swapKeep(queue, setting, { age: { from: null, to: '1h' } }))
    const stale = Queue.swapKeep(queue, setting, { count: { from: 3, to: 4 }, age: { from: 3_600_000, to: null } })
    await expect(world.run(stale)).rejects.toThrow(ConflictError)
    expect(await world.run(q.settings())).toMatchObject({ maxExpiries: 2, [setting]: { count: 1_000, age: 3_600_000 } })
    expect(client.sent.has(setting === 'keep' ? 'queue-keep' : 'queue-dead-rules')).toBe(isOld)
  })
})

describe('a promotion', () => {
  it('ends a delay, the wait for a date and the wait for a retry, and nothing else', async () => {
    await pushAll(['retry'])
    await world.run((await take())[0].fail('no', { delay: '1h' }))
    await world.run(q.pushMany([{ value: 'delay', id: 'd', delay: '1d' }, { value: 'date', pendingId: 'p', at: world.clock.wall() + 86_400_000 }]))
    await world.run(q.pushMany([{ value: 'stays', delay: '1d' }, { value: 'ready' }]))
    const promoted = await world.run(Promise.all([1, 'd', { pendingId: 'p' }, 5, 99, 'unknown'].map(async item => await q.promote(item))))
    expect(promoted).toEqual([true, true, true, false, false, false])
    const items = await take()
    expect(items.map(text)).toEqual(['retry', 'delay', 'date', 'ready'])
    await world.run(Promise.all(items.map(async item => { await item.ack() })))
    await world.advance(2 * 86_400_000)
    expect((await take()).map(text)).toEqual(['stays'])
  })

  it('keeps the order of a key', async () => {
    await world.run(q.pushMany([{ value: 'a', key: 'k', delay: '1d' }, { value: 'b', key: 'k', delay: '1d' }, { value: 'c', key: 'k' }]))
    expect([await world.run(q.promote(2)), await world.run(q.promote(3)), await take()]).toEqual([true, false, []])
    expect(await world.run(q.promoteAll())).toBe(1)
    for (const value of ['a', 'b', 'c']) {
      const items = await take()
      expect(items.map(text)).toEqual([value])
      await world.run(items[0].ack())
    }
  })

  it('of all items takes as many steps as their number and size need', async () => {
    await world.run(q.pushMany([...numbers(600), ...numbers(4).map(() => 'x'.repeat(600_000))].map(value => ({ value, delay: '1d' }))))
    expect([await world.run(q.promoteAll()), await world.run(q.promoteAll())]).toEqual([604, 0])
    expect(await world.run(q.counts())).toMatchObject({ ready: 604, delayed: 0 })
  })
})
