import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { InvalidArgumentError, LockLostError, MembershipError, NoResultError, TooLargeError } from '../../../src/errors.js'
import { MAX_RESULT_BYTES } from '../../../src/machine/kv/commands/result-codec.js'
import { encodeFinished } from '../../../src/machine/kv/rules/queue-finished-rows.js'
import { encodeItem, queueKeys } from '../../../src/machine/kv/rules/queue-rows.js'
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

  it.each([5, {}, { count: 0 }, { count: -1 }, { count: 1_000_001 }, { age: 'soon' }, { size: 1 }])('refuses %j', async keep => {
    await expect(world.run(q.configure({ keep: keep as never }))).rejects.toBeInstanceOf(InvalidArgumentError)
  })
})

describe('a result', () => {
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
    expect([worker.sent.get('queue-ack'), await world.run(q.length())]).toEqual([1, { ready: 0, taken: 0, dead: 0 }])
  })

  it('is left out of an ack that an older group refuses', async () => {
    const client = world.client()
    await world.run(q.push('a'))
    const [item] = await world.run(client.queue('q').pop())
    let acks = 0
    client.fate = what => {
      if (what === 'queue-ack' && acks++ === 0) throw new MembershipError('too old')
      return 'done'
    }
    await world.run(item.ack({ result: 'r' }))
    expect([acks, await world.run(q.result(1))]).toEqual([2, undefined])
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
  expect(() => { item.progress('x'.repeat(2_000)) }).toThrow(TooLargeError)
  await world.run(item.release())
  item.progress(1)
  await expect(world.run(q.taken.progress(item.token, 1, 1))).rejects.toBeInstanceOf(LockLostError)
  expect([client.sent.get('queue-progress'), (await world.run(q.get(1)))?.progress]).toEqual([2, undefined])
})
