import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { BusyError, InvalidArgumentError, LockLostError, NoLeaderError, NotAuthorizedError } from '../../../src/errors.js'
import { FinalError } from '../../../src/recipes/queue/queue.js'
import { World } from '../support/world.js'
import type { ConsumeOptions, Queue, QueueItem } from '../../../src/recipes/queue/queue.js'

let world: World
let q: Queue
beforeEach(() => {
  world = new World()
  q = world.client().queue('q')
})
afterEach(() => { world.close() })

const text = ({ value }: { value: Uint8Array }): string => Buffer.from(value).toString()
const sleep = async (ms: number): Promise<void> => { await new Promise<void>(resolve => { world.clock.setTimer(ms, resolve) }) }
const pushAll = async (...values: string[]): Promise<unknown> => await world.run(q.pushMany(values.map(value => ({ value }))))
const EMPTY = { ready: 0, delayed: 0, taken: 0, dead: 0, paused: false }

/** Starts a consumer that runs until its client is closed. */
function start (handler: (item: QueueItem) => unknown, options: ConsumeOptions = {}, client = world.client()): void {
  client.queue('q').consume(handler, options).catch((error: Error) => { expect(error.name).toBe('ClosedError') })
}

describe('items with a key', () => {
  it('wait for the retries of the item before them, while other keys go on', async () => {
    await world.run(q.pushMany([{ value: 'a1', key: 'a' }, { value: 'a2', key: 'a', priority: 9 }, { value: 'b1', key: 'b' }]))
    await world.run(q.push('b2', { key: 'b' }))
    expect(await world.run(q.counts())).toEqual({ ...EMPTY, ready: 2, delayed: 2, blocked: 2 })
    expect(await world.run(q.list('delayed'))).toMatchObject([{ key: 'a', behind: 1, dueIn: undefined }, { key: 'b', behind: 3 }])
    const done: string[] = []
    start(item => {
      if (text(item) === 'a1' && item.attempts < 3) throw new Error('not yet')
      done.push(text(item))
    }, { concurrency: 4, retry: { delay: '1s' }, onError: () => {} })
    await world.until(() => done.length === 4)
    expect(done).toEqual(['b1', 'b2', 'a1', 'a2'])
  })

  it.each([
    ['wait for a dead letter', {}, ['1', '2', '3']],
    ['go on without a dead letter that had a pending id', { pendingId: 'p' }, ['2', '3', '1']]
  ])('%s', async (_, first, order) => {
    await world.run(q.pushMany(['1', '2', '3'].map((value, i) => ({ value, key: 'k', ...i === 0 && first }))))
    await world.run((await world.run(q.pop()))[0].fail('no', { final: true }))
    expect(await world.run(q.list('dead'))).toMatchObject([{ key: 'k' }])
    await world.run(q.deadLetters.redrive())
    const done: string[] = []
    start(item => done.push(text(item)), { concurrency: 4 })
    await world.until(() => done.length === 3)
    expect(done).toEqual(order)
  })

  it('can be looked up and waited for while they are blocked', async () => {
    await world.run(q.configure({ keep: { count: 10 } }))
    const [, { sequence }] = await world.run(q.pushMany(['1', '2'].map(value => ({ value, key: 'k' }))))
    expect(await world.run(q.get(sequence))).toMatchObject({ state: 'delayed', key: 'k', behind: 1 })
    const result = q.result(sequence)
    start(item => `after ${text(item)}`)
    expect(Buffer.from(await world.run(result) ?? []).toString()).toBe('after 2')
  })

  it('can be removed by their ids, purged and deleted', async () => {
    const fill = async (): Promise<unknown> => await world.run(q.pushMany(['1', '2', '3'].map(value => ({ value, key: 'k' }))))
    await fill()
    await world.run(q.push('4', { key: 'k', id: 'four' }))
    expect([await world.run(q.remove('four')), await world.run(q.purge())]).toEqual([true, 3])
    await fill()
    await world.run(q.pop())
    expect(await world.run(q.delete())).toBe(3)
    expect(await world.run(q.counts())).toEqual(EMPTY)
  })

  it.each([{ key: '' }, { key: 7 }, { key: 'k'.repeat(256) }, { pendingId: '' }, { pendingId: null }])('refuse %j', async options => {
    await expect(q.push('x', options as never)).rejects.toThrow(/The key of an item|The pending id/)
  })
})

describe('a pending id', () => {
  it('is free again once its item is taken or removed', async () => {
    const push = async (): Promise<unknown> => await world.run(q.push('x', { pendingId: 'page' }))
    expect([await push(), await push()]).toEqual([{ sequence: 1, fresh: true }, { sequence: 1, fresh: false }])
    const [item] = await world.run(q.pop())
    expect(await push()).toEqual({ sequence: 2, fresh: true })
    await world.run(item.ack())
    expect(await push()).toEqual({ sequence: 2, fresh: false })
    await world.run(q.remove(2))
    expect(await push()).toEqual({ sequence: 3, fresh: true })
  })
})

describe('pushes', () => {
  it('add many items or none', async () => {
    await world.run(q.configure({ maxLength: 3 }))
    expect(await world.run(q.pushMany([{ value: 'a', id: 'a' }, { value: 'b' }, { value: 'again', id: 'a' }])))
      .toEqual([{ sequence: 1, fresh: true }, { sequence: 2, fresh: true }, { sequence: 1, fresh: false }])
    await expect(pushAll('c', 'd')).rejects.toBeInstanceOf(BusyError)
    expect((await world.run(q.peek())).map(text)).toEqual(['a', 'b'])
  })

  it('are handled by priority, and never before their time', async () => {
    const begin = world.clock.now()
    await world.run(q.push('at', { at: new Date(world.clock.wall() + 9_000) }))
    await world.run(q.push('delay', { delay: '5s', priority: 9 }))
    await world.run(q.push('plain'))
    await world.run(q.push('urgent', { priority: 1 }))
    expect(await world.run(q.list('delayed'))).toMatchObject([{ priority: 0 }, { priority: 9, state: 'delayed', dueIn: expect.closeTo(5_000, -3) }])
    const seen: Array<[string, number]> = []
    start(item => seen.push([text(item), Math.floor((world.clock.now() - begin) / 1_000)]))
    await world.until(() => seen.length === 4)
    expect(seen).toEqual([['urgent', 0], ['plain', 0], ['delay', 5], ['at', 9]])
  })

  it('refuse bad input', async () => {
    const calls = [
      q.push('x', { priority: -1 }), q.push('x', { delay: 1, at: 1 }), q.push('x', { at: new Date(NaN) }), q.push('x', { delay: Infinity }),
      q.pushMany(['x'] as never), q.pushMany([{}] as never), q.list('waiting' as never), q.purge({ states: 'ready' as never }),
      q.setLimits({ period: 0 }), q.remove(undefined as never), q.consume(() => {}, { retry: {}, backoff: 1 }),
      q.consume(() => {}, { retry: true as never }), world.client().txn({ then: [{ type: 'ack' } as never] })
    ]
    expect(await world.run(Promise.all(calls.map(async call => await call.catch((error: unknown) => error))))).toEqual(calls.map(() => expect.any(InvalidArgumentError)))
  })
})

describe('control of a queue', () => {
  it('pauses and resumes a waiting consumer, which does not poll meanwhile', async () => {
    const [client, seen] = [world.client(), [] as string[]]
    await world.run(q.pause())
    await pushAll('a')
    start(item => seen.push(text(item)), {}, client)
    await world.advance(60_000)
    expect([seen, client.sent.get('queue-take'), await world.run(q.counts())])
      .toEqual([[], 1, { ...EMPTY, ready: 1, paused: true, oldestReadyFor: expect.closeTo(60_000, -3) }])
    await world.run(q.resume())
    await world.until(() => seen.length === 1)
  })

  it('limits the items at a time and in a period for all consumers', async () => {
    await world.run(q.setLimits({ concurrency: 2, rate: 5, period: '10s' }))
    await pushAll(...'abcdefghijkl')
    const starts: number[] = []
    let [running, most] = [0, 0]
    for (let i = 0; i < 3; i++) {
      start(async () => {
        starts.push(world.clock.now())
        most = Math.max(most, ++running)
        await sleep(200)
        running--
      }, { concurrency: 4 })
    }
    await world.until(() => starts.length === 12)
    expect(most).toBe(2)
    expect(starts.map(time => Math.floor((time - starts[0]) / 9_900))).toEqual([0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 2, 2])
  })

  it.each([10, 0])('removes a waiting item by its id, with dedupe %d', async dedupe => {
    await world.run(q.configure({ dedupe }))
    await world.run(q.pushMany([{ value: 'a', id: 'taken' }, { value: 'b', id: 'ready' }, { value: 'c', id: 'later', delay: '1h' }]))
    await world.run(q.pop())
    expect(await world.run(Promise.all(['taken', 'ready', 'later', 'unknown'].map(async id => await q.remove(id))))).toEqual([false, true, true, false])
    expect(await world.run(q.push('d', { id: 'later' }))).toEqual({ sequence: 4, fresh: true })
  })

  it.each([0, 1])('is refused only if it has changed nothing, here after %d steps', async steps => {
    await pushAll(...Array.from({ length: 1_500 }, String))
    const client = world.client()
    let sent = 0
    client.fate = () => sent++ < 2 * steps ? 'done' : 'refused'
    const error = await world.run(client.queue('q').purge()).catch((error: unknown) => error)
    expect(error).toBeInstanceOf(NoLeaderError)
    expect(error).toMatchObject(steps === 0 ? { outcome: 'refused' } : { outcome: 'unknown', message: expect.stringContaining('after 1000 items') as string })
  })

  it('purges what waits, and deletes everything', async () => {
    await world.run(q.pushMany([{ value: 'a', id: 'a' }, { value: 'b', priority: 0 }, { value: 'c', delay: '1h' }]))
    const [item] = await world.run(q.pop())
    await world.run(q.pause())
    expect(await world.run(q.purge())).toBe(2)
    expect(await world.run(q.delete())).toBe(1)
    await expect(world.run(item.ack())).rejects.toBeInstanceOf(LockLostError)
    expect((await world.run(world.client().scan({ prefix: '\0queue/' }))).rows).toEqual([])
  })
})

describe('failures', () => {
  it('wait in the group while other items go on, and stay on the dead letter', async () => {
    await world.run(q.configure({ maxAttempts: 3 }))
    await pushAll('bad', 'good')
    const [tries, errors]: [Array<[string, number, number]>, unknown[]] = [[], []]
    start(item => {
      tries.push([text(item), item.errors.length, Math.floor(world.clock.now() / 10_000)])
      if (text(item) === 'bad') throw new Error(`no ${item.attempts}`)
    }, { retry: { delay: '10s', jitter: 0 }, worker: 'mailer', onError: error => { errors.push(error); throw new Error('ignored') } })
    await world.advance(60_000)
    expect(tries.map(([value, count, time]) => [value, count, time - tries[0][2]])).toEqual([['bad', 0, 0], ['good', 0, 0], ['bad', 1, 1], ['bad', 2, 3]])
    expect(errors).toHaveLength(3)
    const [dead] = await world.run(q.list('dead'))
    expect(dead.errors).toMatchObject([1, 2, 3].map(attempt => ({ attempt, message: `no ${attempt}`, worker: 'mailer', expired: false })))
  })

  it('can be final, and a single dead letter can be retried', async () => {
    await pushAll('a', 'b')
    const seen: string[] = []
    start(item => { if (seen.push(text(item)) <= 2) throw new FinalError('é'.repeat(600)) })
    await world.advance(500)
    expect(await world.run(q.list('dead'))).toMatchObject([1, 2].map(() => ({ attempts: 1, errors: [{ message: 'é'.repeat(512), worker: 'node 2' }] })))
    expect(await world.run(q.deadLetters.retry([2, 7]))).toBe(1)
    await world.advance(500)
    expect([seen, await world.run(q.counts())]).toEqual([['a', 'b', 'b'], { ...EMPTY, dead: 1 }])
  })

  it('are released by a consumer that may not report them', async () => {
    const client = world.client()
    client.fate = what => {
      if (what === 'queue-fail') throw new NotAuthorizedError('no role')
      return 'done'
    }
    await pushAll('a')
    let tries = 0
    start(() => { if (++tries === 1) throw new Error('no') }, { retry: { delay: '5s', jitter: 0 } }, client)
    await world.advance(2_000)
    expect([tries, await world.run(q.counts())]).toEqual([2, EMPTY])
  })

  it('are reported again after a lost request, while a neighbour keeps the lease', async () => {
    const client = world.client()
    client.fate = what => what === 'queue-fail' && client.sent.get(what) === 1 ? 'lost' : 'done'
    await pushAll('slow', 'bad')
    start(async item => { await (text(item) === 'slow' ? sleep(600_000) : Promise.reject(new FinalError('no'))) }, { concurrency: 2 }, client)
    await world.advance(60_000)
    expect(await world.run(q.counts())).toEqual({ ...EMPTY, taken: 1, dead: 1 })
  })

  it('of an item that kills its worker do not take its neighbours to the dead letters', async () => {
    await pushAll('a', 'poison', 'b', 'c', 'd', 'e')
    const done = new Set<string>()
    const spawn = (): void => {
      const client = world.client()
      let isDead = false
      start(async item => {
        if (text(item) === 'poison') {
          isDead = true
          client.close()
          world.clock.setTimer(100, spawn)
        }
        await sleep(500)
        if (!isDead) done.add(text(item))
      }, { concurrency: 4, visibility: 1_000 }, client)
    }
    spawn()
    await world.advance(60_000)
    expect([...done].sort()).toEqual([...'abcde'])
    const dead = await world.run(q.list('dead'))
    expect(dead.map(item => [text(item), item.errors.map(({ expired }) => expired)])).toEqual([['poison', [true, true, true, true, true]]])
  })
})

describe('an acknowledgement in a transaction', () => {
  it('happens with its writes, and the consumer sends no other', async () => {
    const client = world.client()
    await pushAll('a')
    start(async item => await client.txn({ then: [{ type: 'set', key: 'result', value: 'ok' }, { type: 'push', queue: 'next', value: 'b' }, { type: 'ack', item }] }), {}, client)
    await world.advance(1_000)
    expect(await world.run(Promise.all([client.getText('result'), q.counts(), client.queue('next').counts()]))).toEqual(['ok', EMPTY, { ...EMPTY, ready: 1 }])
    expect(client.sent.get('queue-ack')).toBeUndefined()
  })

  it('writes nothing if the item is lost, and is no failure of the handler', async () => {
    const [client, errors] = [world.client(), [] as unknown[]]
    await pushAll('a')
    start(async item => {
      await q.purge({ states: ['taken'] })
      await client.txn({ then: [{ type: 'set', key: 'result', value: 'ok' }, { type: 'ack', item }] })
    }, { onError: error => errors.push(error) }, client)
    await world.advance(10_000)
    expect([await world.run(client.get('result')), errors, client.sent.get('txn'), client.sent.get('queue-fail')]).toEqual([undefined, [], 1, undefined])
  })
})
