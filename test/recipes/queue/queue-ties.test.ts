import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { queueKeys } from '../../../src/kv/rules/queue-rows.js'
import { World } from '../support/world.js'
import type { KvCommand } from '../../../src/kv/index.js'
import type { Queue } from '../../../src/recipes/queue/queue.js'

const keys = queueKeys('q')
let world: World
let q: Queue
beforeEach(() => {
  world = new World()
  q = world.client().queue('q')
})
afterEach(() => { world.close() })

const rowsOfQueue = async (): Promise<readonly unknown[]> => (await world.run(world.client().scan({ prefix: keys.prefix }))).rows

it('an item shows its key when it is taken, also by a repeated take, and when it is done', async () => {
  await world.run(q.configure({ keep: { count: 5 } }))
  await world.run(q.pushMany([{ value: 'a', key: 'k', id: 'i' }, { value: 'b' }, { value: 'c', key: 'k' }]))
  const items = await world.run(q.pop({ limit: 3 }))
  expect(items.map(({ id, key }) => [id, key])).toEqual([['i', 'k'], [undefined, undefined]])
  await world.run(Promise.all(items.map(async item => { await item.ack() })))
  expect((await world.run(q.finished.list())).map(({ key }) => key)).toEqual(['k', undefined])
  const client = world.client()
  client.fate = what => what === 'queue-take' && client.sent.get(what) === 1 ? 'unanswered' : 'done'
  expect(await world.run(client.queue('q').pop())).toMatchObject([{ sequence: 3, key: 'k' }])
})

it('a pending id names its item until that is taken or removed', async () => {
  const name = { pendingId: 'p' }
  await world.run(q.push('a', name))
  expect(await world.run(q.get(name))).toMatchObject({ sequence: 1, pendingId: 'p' })
  const ended = q.get(name, { wait: 10_000 })
  await world.advance(500)
  const [item] = await world.run(q.pop())
  expect([await world.run(q.get(name)), await world.run(q.remove(name))]).toEqual([undefined, false])
  await world.run(item.fail('no', { final: true }))
  expect(await world.run(ended)).toMatchObject({ sequence: 1, state: 'dead' })
  await world.run(q.push('b', name))
  expect([await world.run(q.remove(name)), await world.run(q.push('c', name))]).toEqual([true, { sequence: 3, fresh: true }])
  await expect(q.get({ id: 'p' } as never)).rejects.toThrow('or by { pendingId }')
})

it('a list of ordinary items reads no row for each item', async () => {
  await world.run(q.pushMany(Array.from({ length: 10 }, () => ({ value: 'x' }))))
  const client = world.client()
  const get = vi.spyOn(client, 'get')
  expect(await world.run(client.queue('q').list('ready'))).toHaveLength(10)
  expect(get.mock.calls.map(([key]) => key)).toEqual([keys.extras, keys.linkCounts])
})

describe('an item whose row a program has deleted', () => {
  beforeEach(async () => {
    await world.run(q.pushMany([{ value: 'a', key: 'k', pendingId: 'p' }, { value: 'b', key: 'k' }, { value: 'c', key: 'k' }]))
    await world.run(world.client().delete(keys.item('ready', 1)))
  })

  it('frees its key when it is removed', async () => {
    expect(await world.run(q.list('delayed'))).toMatchObject([{ behind: 1 }, { behind: 2 }])
    expect(await world.run(q.remove(1))).toBe(true)
    expect(await world.run(q.pop({ limit: 3 }))).toMatchObject([{ sequence: 2 }])
  })

  it('frees its key when the next item is removed, if its link is deleted too', async () => {
    await world.run(world.client().delete(keys.link(1)))
    await world.run(q.remove(2))
    expect(await world.run(q.pop({ limit: 3 }))).toMatchObject([{ sequence: 3 }])
  })

  it('does not hold its pending id', async () => {
    expect(await world.run(q.push('d', { pendingId: 'p' }))).toEqual({ sequence: 4, fresh: true })
  })

  it('leaves no link when the queue is deleted', async () => {
    await world.run(q.delete())
    // The counters still count the item.
    expect(await rowsOfQueue()).toMatchObject([{ key: keys.counters }])
  })
})

describe('after a merge', () => {
  const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
  const txn = { type: 'txn', compare: [], then: [], else: [] } as const
  const apply = (command: KvCommand): void => { world.group.apply(encodeKvCommand(command)) }
  const merge = (): void => { apply({ type: 'import', txn, pushes: [], sequences: [{ queue: 'q', next: 3 }] }) }
  const finishAll = async (): Promise<void> => {
    for (const item of await world.run(q.pop({ limit: 10 }))) await world.run(item.ack({ result: `result ${item.sequence}` }))
  }
  beforeEach(async () => { await world.run(q.configure({ keep: { count: 5 } })) })

  it('a sequence that both groups may have used is an error, and ids and later sequences work', async () => {
    await world.run(q.pushMany([{ value: 'a', id: 'a' }, { value: 'b', pendingId: 'b' }]))
    const waiting = [q.result(1), q.result({ pendingId: 'b' })].map(async result => await result.catch((error: unknown) => error))
    await world.advance(500)
    merge()
    expect(await world.run(q.get({ pendingId: 'b' }))).toMatchObject({ sequence: 2 })
    const { sequence } = await world.run(q.push('c'))
    await finishAll()
    const ambiguous = { name: 'NoResultError', reason: 'ambiguous' }
    expect(await world.run(Promise.all(waiting))).toMatchObject([ambiguous, ambiguous])
    await expect(world.run(q.result(2))).rejects.toMatchObject(ambiguous)
    await expect(world.run(q.get(2))).rejects.toMatchObject(ambiguous)
    expect(await world.run(Promise.all([q.result('a'), q.result(sequence)]))).toEqual([bytes('result 1'), bytes('result 3')])
  })

  it('such a sequence changes an item only if it is confirmed as listed', async () => {
    await world.run(q.push('done'))
    await finishAll()
    await world.run(q.push('delayed', { delay: 60_000 }))
    merge()
    const changes = [[q.finished.remove, 1], [q.promote.bind(q), 2], [q.remove.bind(q), 2]] as const
    for (const [change, sequence] of changes) {
      await expect(world.run(change(sequence))).rejects.toMatchObject({ name: 'NoResultError', reason: 'ambiguous' })
      expect(await world.run(change(sequence, { listed: true }))).toBe(true)
    }
    expect(await world.run(q.remove((await world.run(q.push('later'))).sequence))).toBe(true)
  })

  it('a call that waits for an id follows its item to the new sequence', async () => {
    await world.run(q.push('mine', { id: 'mine' }))
    const result = q.result('mine')
    await world.advance(500)
    apply({ type: 'queue-remove', queue: 'q', items: [1] })
    merge()
    apply({ type: 'queue-push', queue: 'q', id: bytes('mine'), value: bytes('mine') })
    await finishAll()
    expect(await world.run(result)).toEqual(bytes('result 3'))
  })
})
