import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from 'vitest'
import { InvalidArgumentError, LockLostError, NoResultError, TooLargeError } from '../../../src/errors.js'
import { MAX_RESULT_BYTES } from '../../../src/kv/commands/result-codec.js'
import { encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { encodeFinished } from '../../../src/kv/rules/queue-finished-rows.js'
import { encodeItem, queueKeys } from '../../../src/kv/rules/queue-rows.js'
import { FinalError } from '../../../src/recipes/queue/queue.js'
import { World } from '../support/world.js'
import type { Queue, QueueItem } from '../../../src/recipes/queue/queue.js'

let world: World
let q: Queue
beforeEach(async () => {
  world = new World()
  q = world.client().queue('q')
  await world.run(q.configure({ keep: { count: 10 } }))
})
afterEach(() => { world.close() })

const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : Buffer.from(value).toString()
const sleep = async (ms: number): Promise<void> => { await new Promise<void>(resolve => { world.clock.setTimer(ms, resolve) }) }
const reasonOf = async (waiting: Promise<unknown>): Promise<unknown> => await waiting.catch((error: unknown) => error instanceof NoResultError ? error.reason : error)
const closed = (error: Error): void => { expect(error.name).toBe('ClosedError') }

function start (handler: (item: QueueItem) => unknown, client = world.client()): void {
  client.queue('q').consume(handler, { worker: 'w', backoff: 0 }).catch(closed)
}

describe('the setting keep', () => {
  it('is replaced as a whole, and removed with null', async () => {
    await world.run(q.configure({ keep: { age: '7d' }, maxAttempts: 2 }))
    expect(await world.run(q.settings())).toEqual({ maxAttempts: 2, maxLength: 1_000_000, dedupe: 10_000, keep: { age: 604_800_000 } })
    await world.run(q.configure({ keep: null }))
    expect([await world.run(q.settings()), await world.run(q.counts())].map(Object.keys).flat()).not.toEqual(expect.arrayContaining([expect.stringMatching(/keep|done/)]))
  })

  it.each([3_600, '3600', 604_800])('refuses the age %j, which looks like seconds, unless it is stored already', async age => {
    const before = await world.run(q.settings())
    for (const changes of [{ keep: { age }, keepDead: { count: 1 } }, { keepDead: { age }, maxAttempts: 1 }]) {
      await expect(world.run(q.configure(changes))).rejects.toThrow(`write '${age}s' for seconds`)
    }
    expect(await world.run(q.settings())).toEqual(before)
    for (const meant of [60_000, 86_400_000, `${age}ms`, age]) await world.run(q.configure({ keep: { age: meant } }))
    await world.run(q.configure(await world.run(q.settings())))
  })

  it.each([5, {}, { count: 0 }, { count: -1 }, { count: 1_000_001 }, { age: 'soon' }, { size: 1 }])('refuses %j', async keep => {
    await expect(world.run(q.configure({ keep: keep as never }))).rejects.toBeInstanceOf(InvalidArgumentError)
  })
})

describe('a result', () => {
  it('is sent after a take whose response was lost', async () => {
    await world.run(q.push('a'))
    const worker = world.client()
    let takes = 0
    worker.fate = what => what === 'queue-take' && takes++ === 0 ? 'unanswered' : 'done'
    start(({ attempts }) => `attempt ${attempts}`, worker)
    expect(text(await world.run(q.result(1)))).toBe('attempt 1')
  })

  it('is removed by itself, and its id stays known', async () => {
    await world.run(q.pushMany([...'abc'].map(id => ({ id, value: id }))))
    for (const item of await world.run(q.pop({ limit: 2 }))) await world.run(item.ack({ result: 'secret' }))
    expect(await world.run(Promise.all(['a', 3, 'unknown'].map(async item => await q.finished.remove(item))))).toEqual([true, false, false])
    expect(await world.run(Promise.all([reasonOf(q.result('a')), q.counts(), q.push('a', { id: 'a' })]))).toMatchObject(['gone', { done: 1, ready: 1 }, { fresh: false }])
    expect([await world.run(q.finished.purge()), (await world.run(q.counts())).done]).toEqual([1, 0])
  })

  it('that fills the quota is named by the refusal of a push, and can be purged', async () => {
    await world.run(q.push('a'))
    await world.run((await world.run(q.pop()))[0].ack({ result: 'r'.repeat(5_000) }))
    world.group.apply(encodeKvCommand({ type: 'quota-set', limits: { bytes: 4_000 } }))
    for (const options of [{}, { priority: 1 }]) {
      await expect(world.run(q.push('b', options))).rejects.toMatchObject({ name: 'QuotaExceededError', message: expect.stringMatching(/keeps 1 finished item: .*finished\.purge/) })
    }
    expect([await world.run(q.finished.purge()), await world.run(q.push('b'))]).toMatchObject([1, { fresh: true }])
  })

  it('with a date is stored as JSON writes it, and has that type', async () => {
    const reports = world.client().json<number>().queue('q')
    const returned = [{ at: [new Date(0)] }, { at: new Date(NaN) }, { at: new Map() }]
    await world.run(reports.pushMany([3, 4, 0, 1, 2].map(value => ({ value }))))
    const [a, b] = await world.run(reports.pop({ limit: 2 }))
    await world.run(a.ack({ result: new Date(0) }))
    expect(await world.run(reports.result(1))).toBe('1970-01-01T00:00:00.000Z')
    await world.run(reports.taken.ack(b.token, [b.sequence], { result: { by: 'token' } }))
    reports.consume(({ value }) => returned[value]).catch(closed)
    expect(await world.run(Promise.all([2, 3, 4, 5].map(async sequence => await reasonOf(reports.result(sequence))))))
      .toEqual([{ by: 'token' }, { at: ['1970-01-01T00:00:00.000Z'] }, 'dropped', 'dropped'])
    expectTypeOf(world.client().json().queue<{ at: Date[], n?: number }>('q').result).returns.resolves.toEqualTypeOf<{ at: string[], n?: number }>()
  })

  it('that is invalid is refused by each kind of acknowledgement, and the item stays taken', async () => {
    const [json, result] = [world.client().json(), new Map()]
    await world.run(q.pushMany([...'1234'].map(value => ({ value }))))
    const [a, b, item, d] = await world.run(json.queue('q').pop({ limit: 4 }))
    const ends = await world.run(Promise.allSettled([
      a.ack({ result }), json.queue('q').taken.ack(b.token, [2], { result }), json.txn({ then: [{ type: 'ack', item, result }] }),
      q.taken.ack(d.token, [4], { result: result as never })
    ]))
    expect(ends).toMatchObject(Array(4).fill({ reason: { message: expect.stringMatching(/^The result /) } }))
    expect(await world.run(q.counts())).toMatchObject({ taken: 4 })
    await world.run(a.ack({ result: 1 }))
    expect(await world.run(json.queue('q').result(1))).toBe(1)
  })

  it('reaches another client after a failed attempt and a lost response', async () => {
    const { sequence } = await world.run(q.push('a', { id: 'first', delay: 100 }))
    const worker = world.client()
    let acks = 0
    worker.fate = what => what === 'queue-ack' && acks++ === 0 ? 'unanswered' : 'done'
    start(async ({ attempts }) => {
      await sleep(50)
      if (attempts === 1) throw new Error('again')
      return `attempt ${attempts}`
    }, worker)
    expect((await world.run(Promise.all([q.result(sequence), q.result('first')]))).map(text)).toEqual(['attempt 2', 'attempt 2'])
    expect(await world.run(q.get('first'))).toMatchObject({ sequence, state: 'done', attempts: 2, holder: 'w', id: 'first' })
    expect([await world.run(q.counts()), await world.run(q.finished.list())]).toMatchObject([{ taken: 0, done: 1 }, [{ sequence }]])
    expect([await world.run(q.finished.purge()), await world.run(q.get(sequence))]).toEqual([1, undefined])
  })

  it('is part of an ack, of an ack by token, and of a transaction', async () => {
    const client = world.client()
    await world.run(q.pushMany([...'abcd'].map(value => ({ value }))))
    const [a, b, c, d] = await world.run(q.pop({ limit: 4 }))
    await expect(world.run(q.taken.ack(a.token, [1, 2], { result: 'r' }))).rejects.toThrow(/one item/)
    await world.run(Promise.all([a.ack({ result: 'A' }), q.taken.ack(b.token, [2], { result: 'B' }), client.txn({ then: [{ type: 'ack', item: c, result: 'C' }] }), d.ack()]))
    expect((await world.run(Promise.all([1, 2, 3, 4].map(async sequence => await q.result(sequence))))).map(text)).toEqual(['A', 'B', 'C', undefined])
  })

  it('that cannot be stored is dropped, and the item is done', async () => {
    const returned = [42, new Uint8Array(MAX_RESULT_BYTES + 1)]
    await world.run(q.pushMany([{ value: 'a' }, { value: 'b' }]))
    start(({ sequence }) => returned[sequence - 1])
    expect(await world.run(Promise.all([reasonOf(q.result(1)), reasonOf(q.result(2))]))).toEqual(['dropped', 'dropped'])
    expect(await world.run(q.finished.list())).toMatchObject([{ dropped: 'invalid', attempts: 1 }, { dropped: 'too-large', attempts: 1 }])
  })

  it('is refused with the reason if the item dies, is removed or is not kept', async () => {
    await world.run(q.pushMany([{ value: 'dies' }, { value: 'removed', delay: '1h' }]))
    const reasons = Promise.all([q.result(1), q.result(2), q.result(9), q.result('unknown'), world.client().queue('plain').result(1)].map(reasonOf))
    await world.run(sleep(100))
    start(() => { throw new FinalError('no') })
    await world.run(q.remove(2))
    expect(await world.run(reasons)).toEqual(['dead', 'gone', 'gone', 'gone', 'not-kept'])
  })

  it('says why a name is not known while its item is there', async () => {
    await world.run(q.push('first', { pendingId: 'page' }))
    const { sequence } = await world.run(q.push('second', { id: 'b', pendingId: 'page' }))
    await expect(world.run(q.result('b'))).rejects.toThrow('an item with the same pending id took its place')
    start(() => 'made')
    expect(text(await world.run(q.result(sequence)))).toBe('made')
    await expect(world.run(q.result({ pendingId: 'page' }))).rejects.toThrow('it was taken, which frees its pending id')
  })

  it('is not that of another item which has got the sequence during the wait, as after a merge', async () => {
    const keys = queueKeys('q')
    await world.run(q.push('mine'))
    const reason = reasonOf(q.result(1))
    await world.run(sleep(500))
    const other = Buffer.from('other')
    const value = encodeFinished({ time: 0, worker: '', result: other, item: encodeItem({ attempts: 1, value: other }) })
    await world.run(world.client().txn({ then: [{ type: 'delete', key: keys.item('ready', 1) }, { type: 'set', key: keys.finished(1), value }] }))
    expect(await world.run(reason)).toBe('gone')
  })

  it('is no longer awaited after a signal or a wait', async () => {
    await world.run(q.push('a'))
    expect(await world.run(q.get(1, { wait: 300 }))).toMatchObject({ state: 'ready' })
    const [stop, reason] = [new AbortController(), new Error('enough')]
    world.clock.setTimer(300, () => { stop.abort(reason) })
    await expect(world.run(q.result(1, { signal: stop.signal }))).rejects.toBe(reason)
  })

  it('is not even looked at in a queue without keep', async () => {
    await world.run(q.configure({ keep: null }))
    await world.run(q.pushMany([...'abc'].map(value => ({ value }))))
    const worker = world.client()
    worker.queue('q').consume(() => 'ignored', { concurrency: 3 }).catch(closed)
    await world.run(sleep(1_000))
    expect([worker.sent.get('queue-ack'), await world.run(q.counts())]).toMatchObject([1, { ready: 0, taken: 0, dead: 0 }])
  })

  it('is typed JSON in a JSON view', async () => {
    const view = world.client().json<{ month: number }>()
    const reports = view.queue<{ pages: number }>('q')
    await world.run(reports.pushMany([1, 2, 3, 4].map(month => ({ value: { month } }))))
    reports.consume(async item => {
      if (item.value.month === 2) await item.ack({ result: { pages: 20 } })
      if (item.value.month === 4) await view.txn({ then: [{ type: 'ack', item, result: { pages: 40 } }] })
      return { pages: item.value.month === 3 ? NaN : 10 }
    }).catch(closed)
    expect(await world.run(Promise.all([reports.result(1), reports.result(2), reasonOf(reports.result(3)), reports.result(4)])))
      .toEqual([{ pages: 10 }, { pages: 20 }, 'dropped', { pages: 40 }])
    expect(await world.run(reports.get(1))).toMatchObject({ state: 'done', value: { month: 1 }, result: { pages: 10 } })
  })
})

it('progress is written at a limited rate, and only while the item is held', async () => {
  const client = world.client()
  await world.run(q.push('a'))
  const [item] = await world.run(client.queue('q').pop({ worker: 'w' }))
  for (let percent = 1; percent <= 100; percent++) item.progress({ percent })
  await world.run(sleep(2_000))
  expect([client.sent.get('queue-progress'), await world.run(q.get(1))]).toMatchObject([2, { state: 'taken', holder: 'w', progress: { percent: 100 } }])
  await expect(q.taken.progress(item.token, 1, 'x'.repeat(2_000))).rejects.toThrow(TooLargeError)
  await world.run(item.release())
  item.progress(1)
  await expect(world.run(q.taken.progress(item.token, 1, 1))).rejects.toBeInstanceOf(LockLostError)
  expect([client.sent.get('queue-progress'), (await world.run(q.get(1)))?.progress]).toEqual([2, undefined])
})

it('progress by token is written at a limited rate, and the newest value arrives', async () => {
  const client = world.client()
  await world.run(q.push('a'))
  const [{ token }] = await world.run(q.pop())
  const report = async (percent: number): Promise<void> => { await client.queue('q').taken.progress(token, 1, percent) }
  await world.run(Promise.all([report(1), report(2)]))
  for (let percent = 3; percent <= 100; percent++) await world.run(report(percent))
  await world.run(sleep(2_000))
  expect([client.sent.get('queue-progress'), (await world.run(q.get(1)))?.progress]).toEqual([2, 100])
  await world.run(report(101))
  await world.run(client.queue('q').taken.release(token, [1]))
  for (const outcome of await world.run(Promise.allSettled([report(102), report(103)]))) expect(outcome).toMatchObject({ reason: expect.any(LockLostError) })
})

describe('a lookup', () => {
  const keys = queueKeys('q')

  it('finds an item that has left each row just before its read, many times in a row', async () => {
    await world.run(q.push('a'))
    const client = world.client()
    const read = client.read.bind(client)
    let [moves, last] = [0, Promise.resolve<unknown>(undefined)]
    let held: QueueItem | undefined
    vi.spyOn(client, 'read').mockImplementation(async (key, options) => {
      const reading = last.then(async () => {
        if (moves < 20 && Buffer.from(key as Uint8Array).equals(keys.item(held === undefined ? 'ready' : 'taken', 1))) {
          moves++
          await held?.release({ untried: true })
          held = held === undefined ? (await q.pop())[0] : undefined
        }
        return await read(key, options)
      })
      last = reading
      return await reading
    })
    expect([await world.run(client.queue('q').get(1)), moves]).toMatchObject([{ state: 'ready' }, 20])
  })

  it('ends for a missing item in a queue that changes between all reads', async () => {
    const client = world.client()
    const read = client.read.bind(client)
    const reads = vi.spyOn(client, 'read').mockImplementation(async (key, options) => {
      await q.push('other')
      return await read(key, options)
    })
    expect([await world.run(client.queue('q').get(999)), reads.mock.calls.length < 10]).toEqual([undefined, true])
  })
})

it('a progress that cannot be stored fails no job, and later ones are stored', async () => {
  await world.run(q.push('a'))
  start(async item => {
    for (const progress of [NaN, undefined, new Map(), 'x'.repeat(2_000), { at: new Date(0) }]) item.progress(progress)
    await sleep(2_000)
  })
  await world.advance(1_000)
  expect(await world.run(q.get(1))).toMatchObject({ attempts: 1, progress: { at: '1970-01-01T00:00:00.000Z' } })
})
