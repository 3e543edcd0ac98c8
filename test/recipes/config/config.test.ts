import { getEventListeners } from 'node:events'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { ConflictError, InvalidArgumentError, NotFoundError, UnknownOutcomeError } from '../../../src/errors.js'
import { World } from '../support/world.js'
import type { Config } from '../../../src/recipes/config/config.js'

let world: World
let config: Config
beforeEach(() => {
  world = new World()
  config = world.client().config('shop')
})
afterEach(() => { world.close() })

const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : Buffer.from(value).toString()

describe('configuration', () => {
  it('creates a key once, and changes it only at the expected version', async () => {
    const { version } = await world.run(config.create('color', 'red'))
    expect(version).toBe(1)
    await expect(world.run(config.create('color', 'blue'))).rejects.toBeInstanceOf(ConflictError)
    expect((await world.run(config.update('color', 'blue', { expectedVersion: 1 }))).version).toBe(2)
    await expect(world.run(config.update('color', 'green', { expectedVersion: 1 }))).rejects.toThrow(/at version 2, not 1/)
    const entry = await world.run(config.get('color'))
    expect({ ...entry, value: text(entry?.value) }).toMatchObject({ key: 'color', value: 'blue', version: 2 })
  })

  it('refuses one of two simultaneous changes', async () => {
    const other = world.client().config('shop')
    await world.run(config.create('n', '0'))
    const both = await world.run(Promise.allSettled([config.update('n', 'a', { expectedVersion: 1 }), other.update('n', 'b', { expectedVersion: 1 })]))
    expect(both.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
    expect(both.find(result => result.status === 'rejected')).toMatchObject({ reason: expect.any(ConflictError) as unknown })
    const created = await world.run(Promise.allSettled([config.create('m', 'a'), other.create('m', 'b')]))
    expect(created.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
  })

  it('makes all changes of a batch or none', async () => {
    await world.run(config.create('a', '1'))
    await world.run(config.create('b', '1'))
    const batch = (expectedVersion: number): Parameters<Config['batch']>[0] => [
      { type: 'update', key: 'a', value: '2', expectedVersion }, { type: 'delete', key: 'b' }, { type: 'create', key: 'c', value: '1' }
    ]
    await expect(world.run(config.batch(batch(7)))).rejects.toThrow('a of project shop is at version 1, not 7')
    expect((await world.run(config.list())).entries.map(({ key, version }) => [key, version])).toEqual([['a', 1], ['b', 1]])

    const written = await world.run(config.batch(batch(1)))
    expect(written.map(({ version }) => version)).toEqual([2, 2, 1])
    expect(new Set(written.map(({ revision }) => revision)).size).toBe(1)
    expect((await world.run(config.list())).entries.map(({ key, version }) => [key, version])).toEqual([['a', 2], ['c', 1]])
    await expect(world.run(config.batch([{ type: 'delete', key: 'a' }, { type: 'delete', key: 'a' }]))).rejects.toThrow('each key only once')
    await expect(world.run(config.batch([]))).rejects.toBeInstanceOf(InvalidArgumentError)
  })

  it('checks a batch again when another writer was faster', async () => {
    await world.run(config.create('a', '1'))
    const other = world.client().config('shop')
    const changes = [{ type: 'delete', key: 'a' }, { type: 'create', key: 'b', value: '1' }] as const
    const both = await world.run(Promise.allSettled([config.batch(changes), other.batch(changes)]))
    expect(both.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
    expect((await world.run(config.history('a'))).map(({ version }) => version)).toEqual([2, 1])
  })

  it('stores metadata with each version, also with a deletion', async () => {
    const watch = await world.run(config.watch())
    await world.run(config.create('k', 'v', { metadata: { author: 'ann' } }))
    await world.run(config.update('k', 'w', { expectedVersion: 1 }))
    await world.run(config.delete('k', { metadata: { author: 'bob', reason: 'ünused' } }))
    await world.run(config.batch([{ type: 'create', key: 'k', value: 'x', metadata: { author: 'cat', reason: undefined } }]))
    const metadata = [{ author: 'ann' }, {}, { author: 'bob', reason: 'ünused' }, { author: 'cat' }]
    expect((await world.run(config.history('k'))).map(version => version.metadata)).toEqual([...metadata].reverse())
    for (const expected of metadata) expect((await world.run(watch.next())).value).toMatchObject({ metadata: expected })
    const wrong = { metadata: { author: 7 } as unknown as Record<string, string> }
    await expect(world.run(config.create('k', 'v', wrong))).rejects.toBeInstanceOf(InvalidArgumentError)
  })

  it('takes a row that it did not write for a deleted key', async () => {
    await world.run(config.create('k', 'v'))
    const [row] = world.group.kv.rows({ from: new Uint8Array(0) }).filter(({ key }) => Buffer.from(key).toString().endsWith('kk'))
    for (const foreign of ['', 'x', Uint8Array.of(1, 0, 0, 0, 1, 0x7b), Uint8Array.of(1, 0, 0, 0, 4, ...Buffer.from('null'))]) {
      await world.run(world.client().set(row.key, foreign))
      expect(await world.run(config.get('k'))).toBeUndefined()
    }
  })

  it('lists the keys of one project, by prefix', async () => {
    const other = world.client().config('shop/eu')
    for (const key of ['a', 'a/x', 'a/y', 'b', 'ü']) await world.run(config.create(key, key))
    await world.run(other.create('a/z', 'other'))
    await world.run(config.delete('a/x'))
    expect((await world.run(config.list())).entries.map(({ key }) => key)).toEqual(['a', 'a/y', 'b', 'ü'])
    expect((await world.run(config.list({ prefix: 'a/' }))).entries.map(({ key }) => key)).toEqual(['a/y'])
    expect((await world.run(other.list())).entries.map(({ key }) => key)).toEqual(['a/z'])
  })

  it('separates the histories of keys whose names contain encoded versions', async () => {
    const long = `k${'\0'.repeat(7)}\u0001${'\0'.repeat(7)}\u0001`
    await world.run(config.create(long, 'long'))
    await world.run(config.create('k', 'short'))
    await world.run(world.client().config('shop', { history: 1 }).update('k', 'shorter', { expectedVersion: 1 }))
    expect((await world.run(config.history(long))).map(({ value }) => text(value))).toEqual(['long'])
    expect((await world.run(config.history('k'))).map(({ value }) => text(value))).toEqual(['shorter'])
  })

  it('keeps a byte order mark in a key', async () => {
    const client = world.client()
    await world.run(config.create('\uFEFFcolor', 'red'))
    expect((await world.run(config.list())).entries.map(({ key }) => key)).toEqual(['\uFEFFcolor'])
    await world.run(client.set('\uFEFFk', 'v'))
    expect(await world.run(client.keys({ prefix: '\uFEFF' }))).toEqual(['\uFEFFk'])
  })

  it('ends a watch when its reader stops, also while it waits, and leaves no listeners', async () => {
    const client = world.client()
    const handle = client as unknown as { context: { signal: AbortSignal } }
    const listeners = (): number => getEventListeners(handle.context.signal, 'abort').length
    const before = listeners()
    const [events, unread] = [await world.run(client.config('shop').watch()), await world.run(client.config('shop').watch())]
    const waiting = events.next()
    await world.advance(1_000)
    for (const watch of [events, unread]) expect(await world.run(watch.return?.() ?? Promise.reject(new Error('no return')))).toEqual({ done: true, value: undefined })
    expect(await world.run(waiting)).toEqual({ done: true, value: undefined })
    expect(await world.run(unread.next())).toEqual({ done: true, value: undefined })
    expect(listeners()).toBe(before)
  })

  it('does not repeat a change whose answer was lost, and reports an unknown outcome', async () => {
    const client = world.client()
    client.fate = what => what === 'txn' ? 'unanswered' : 'done'
    await expect(world.run(client.config('shop').create('k', 'x'))).rejects.toBeInstanceOf(UnknownOutcomeError)
    expect(client.sent.get('txn')).toBe(1)
    expect((await world.run(config.get('k')))?.version).toBe(1)
  })

  it('refuses invalid names, keys and options', async () => {
    const client = world.client()
    for (const project of ['', 'a\0b', 7 as never]) expect(() => client.config(project)).toThrow(InvalidArgumentError)
    for (const history of [0, 1.5, 10_001]) expect(() => client.config('p', { history })).toThrow(InvalidArgumentError)
    for (const key of ['', 'x'.repeat(1_025), 7 as never]) await expect(config.create(key, 'x')).rejects.toBeInstanceOf(InvalidArgumentError)
    for (const expectedVersion of [0, -1, undefined as never]) await expect(config.update('k', 'x', { expectedVersion })).rejects.toBeInstanceOf(InvalidArgumentError)
    await expect(config.update('k', 'x', undefined as never)).rejects.toThrow(/expectedVersion must be/)
    const misspelt = { expectedversion: 1 } as never
    for (const change of [config.create('k', 'x', misspelt), config.update('k', 'x', misspelt), config.delete('k', misspelt), config.watch(misspelt)]) {
      await expect(change).rejects.toThrow(/Unknown option "expectedversion"/)
    }
  })

  it('gives consecutive versions to the changes of many clients, and loses none', async () => {
    const clients = Array.from({ length: 5 }, () => world.client().config('shop'))
    const written = new Map<number, string>()
    await world.run(Promise.all(clients.map(async (one, i) => {
      for (let n = 0; n < 8;) {
        const value = `${i}.${n}`
        try {
          const entry = await one.get('k')
          const { version } = entry === undefined
            ? await one.create('k', value)
            : n % 4 === 3 ? await one.delete('k', { expectedVersion: entry.version }) : await one.update('k', value, { expectedVersion: entry.version })
          expect(written.has(version)).toBe(false)
          written.set(version, n % 4 === 3 && entry !== undefined ? '' : value)
          n++
        } catch (error) {
          if (!(error instanceof ConflictError || error instanceof NotFoundError)) throw error
        }
      }
    })))
    const history = await world.run(config.history('k'))
    expect(history.map(({ version, value }) => [version, text(value) ?? ''])).toEqual([...written].sort(([a], [b]) => b - a))
    expect(history).toHaveLength(40)
  })
})

it('asks once for the jumps of its group in a burst of writes', async () => {
  const client = world.client()
  const ask = vi.spyOn(client, 'ask')
  await world.run(Promise.all(Array.from({ length: 50 }, async (_, i) => await client.config(`burst-${i}`).create('k', 'v'))))
  expect(ask.mock.calls.filter(([query]) => query.type === 'rows')).toHaveLength(1)
})

it('changes more keys in a batch than a transaction has ranges, and keeps to the history of each', async () => {
  const short = world.client().config('short', { history: 1 })
  const keys = Array.from({ length: 40 }, (_, i) => `k${i}`)
  await world.run(short.batch(keys.map(key => ({ type: 'create', key, value: 'old' }))))
  await world.run(short.batch(keys.map(key => ({ type: 'update', key, value: 'new', expectedVersion: 1 }))))
  for (const key of keys) expect(await world.run(short.history(key))).toMatchObject([{ version: 2 }])
})
