import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { ClosedError, InvalidArgumentError, InvalidValueError, TooLargeError, UnavailableError } from '../../../src/errors.js'
import { KvHandle } from '../../../src/requests/handle/handle.js'
import { World } from '../../recipes/support/world.js'
import type { MirrorOptions, StandardSchema } from '../../../src/index.js'
import type { SimClient } from '../../recipes/support/client.js'

const PREFIX = { prefix: 'f/' }
let world: World
let reader: SimClient
let writer: SimClient

beforeEach(() => {
  world = new World()
  reader = world.client()
  writer = world.client()
})
afterEach(() => { world.close() })

const set = async (key: string, value: string): Promise<number> => (await world.run(writer.set(key, value))).revision
const open = async (options?: MirrorOptions) => await world.run(reader.mirror({ ...PREFIX, ...options }))
const sent = (type: string): number => reader.sent.get(type) ?? 0
const schemaOf = <T>(convert: (input: unknown) => T | Promise<T>): StandardSchema<unknown, T> => ({
  '~standard': {
    version: 1,
    validate: input => {
      const output = convert(input)
      return output instanceof Promise ? output.then(value => ({ value })) : { value: output }
    }
  }
})

describe('a mirror', () => {
  it('shows the keys of its prefix in order, and follows changes, expiries and leases', async () => {
    for (const key of ['f/b', 'f/a', 'other']) await set(key, key)
    const lease = await world.run(writer.lease())
    await world.run(writer.set('f/leased', '', { lease: lease.id }))
    await world.run(writer.set('f/brief', '', { ttl: 500 }))
    const mirror = await open()
    const before = mirror.keys()
    await world.run(lease.revoke())
    await set('f/a', 'new')
    await world.advance(1_000)
    expect([...before]).toEqual(['f/a', 'f/b', 'f/brief', 'f/leased'])
    expect([[...new Map(mirror).keys()], mirror.size, mirror.getText('f/a'), mirror.has('f/c')]).toEqual([['f/a', 'f/b'], 2, 'new', false])
    expect(() => mirror.get('a')).toThrow('pass the whole key')
    mirror.get('f/a')?.fill(0)
    for (const value of mirror.values()) value.fill(0)
    expect(mirror.getText('f/a')).toBe('new')
  })

  it('shows only whole revisions, even if its schema is slow', async () => {
    const keys = Array.from({ length: 2_100 }, (_, i) => `f/${String(i).padStart(4, '0')}`)
    const ends = [keys[0], keys[2_099]]
    await world.run(writer.batch(keys.map(key => ({ type: 'set', key, value: '0' }))))
    const slow = schemaOf(async input => {
      if (input !== 0) await new Promise<void>(resolve => { world.clock.setTimer(world.random.next() * 30, resolve) })
      return input
    })
    const mirror = await world.run(reader.json(slow).mirror(PREFIX))
    const writing = (async () => {
      for (let i = 1; i <= 60; i++) await writer.batch(ends.map(key => ({ type: 'set', key, value: String(i) })))
    })()
    const seen = new Set<unknown>()
    await world.until(() => {
      expect(mirror.get(ends[0])).toBe(mirror.get(ends[1]))
      return seen.add(mirror.get(ends[0])).has(60)
    })
    await world.run(writing)
    expect(seen.size).toBeGreaterThan(3)
  })

  it.each([1, 2, 3])('has every write that is older than its age, while requests fail (seed %i)', async seed => {
    world.slowness = 40 * seed
    const mirror = await open({ confirmEvery: 100 })
    const writes: Array<{ at: number, count: number }> = []
    reader.failing = () => world.random.next() < 0.25 * seed
    const writing = (async () => {
      for (let count = 1; count <= 100; count++) {
        await writer.set('f/count', String(count))
        writes.push({ at: world.clock.now(), count })
        await writer.set('other', '')
      }
    })()
    await world.until(() => {
      const needed = writes.findLast(({ at }) => at < world.clock.now() - mirror.age)?.count ?? 0
      expect(Number(mirror.getText('f/count') ?? 0)).toBeGreaterThanOrEqual(needed)
      return needed === 100
    })
    await world.run(writing)
  })

  it('stays young while only other keys change, and grows old while it is cut off', async () => {
    const mirror = await open()
    for (let i = 0; i < 10; i++) {
      await set('other', '')
      await world.advance(700)
      expect(mirror.age).toBeLessThan(1_200)
    }
    const cut = vi.spyOn(reader, 'latestRevision').mockRejectedValue(new UnavailableError('no majority'))
    await world.advance(20_000)
    expect([mirror.age > 19_000, mirror.size]).toEqual([true, 0])
    cut.mockRestore()
    await world.until(() => mirror.age < 1_200)
  })

  it('lacks an expired key after a barrier, also if the group deletes it during that, and the watch is late', async () => {
    await set('f/expired', '')
    const mirror = await open()
    const ask = reader.ask.bind(reader)
    vi.spyOn(reader, 'ask').mockImplementation(async (query, options) => {
      if (query.type !== 'changes') return await ask(query, options)
      if (query.expiredFrom === undefined) {
        await new Promise<void>(resolve => { world.clock.setTimer(5_000, resolve) })
        return await ask(query, options)
      }
      const page = await ask(query, options)
      await writer.delete('f/expired')
      return { ...page, expired: { rows: [], more: false, next: query.expiredFrom, revision: world.group.kv.revision } }
    })
    // This ends the poll that was sent before.
    const revision = await set('f/other', '')
    await world.advance(100)
    await world.run(reader['withMirrors'](revision, {}))
    expect([...mirror.keys()]).toEqual(['f/other'])
  })

  it('shares its read indexes with the other mirrors of its handle', async () => {
    for (let i = 0; i < 30; i++) {
      await open()
      await world.advance(77)
    }
    await world.advance(3_000)
    const before = sent('barrier')
    await world.advance(10_000)
    expect(sent('barrier') - before).toBeLessThanOrEqual(11)
  })

  it('loads again after a compaction, and can be read meanwhile', async () => {
    await set('f/gone', '')
    const mirror = await open()
    reader.failing = () => true
    await world.advance(6_000)
    await world.run(writer.delete('f/gone'))
    await world.run(writer.compact(await set('f/new', '')))
    reader.failing = () => false
    await world.until(() => !mirror.has('f/gone'))
    expect([[...mirror.keys()], sent('rows')]).toEqual([['f/new'], 2])
  })

  it('loads again in another group, whose revisions are lower', async () => {
    let clusterId = 'old'
    Object.assign(KvHandle.contextOf(reader), { clusterId: () => clusterId })
    for (const value of 'abc') await set('f/old', value)
    const mirror = await open()
    const other = new World()
    await other.run(other.client().set('f/restored', ''))
    clusterId = 'new'
    Object.assign(world.group, { kv: other.group.kv })
    await world.advance(1_500)
    expect([...mirror.keys()]).toEqual(['f/restored'])
  })

  it('throws while its keys exceed maxBytes', async () => {
    await set('f/a', 'small')
    const mirror = await open({ maxBytes: '1KiB' })
    for (let i = 0; i < 10; i++) await set('f/a', 'x'.repeat(500))
    await world.advance(100)
    expect(mirror.size).toBe(1)
    await set('f/b', 'x'.repeat(500))
    await world.advance(5_000)
    for (const read of [() => mirror.get('f/a'), () => mirror.has('f/a'), () => mirror.size, () => mirror.keys()]) {
      expect(read).toThrow(TooLargeError)
    }
    await expect(open({ maxBytes: '1KiB' })).rejects.toThrow('raise maxBytes')
    await world.run(writer.delete('f/b'))
    await world.advance(31_000)
    expect(mirror.size).toBe(1)
  })

  it('ends with close, its signal or its handle, and then sends nothing', async () => {
    const stop = new AbortController()
    const [closed, aborted] = [await open(), await open({ signal: stop.signal })]
    await closed[Symbol.asyncDispose]()
    stop.abort(new Error('enough'))
    expect(() => closed.size).toThrow(ClosedError)
    expect(() => aborted.size).toThrow('enough')
    await expect(open({ signal: stop.signal })).rejects.toThrow('enough')
    const before = new Map(reader.sent)
    await world.advance(20_000)
    expect(reader.sent).toEqual(before)
    const last = await open()
    reader.close()
    expect(() => last.size).toThrow('The handle is closed')
    await world.advance(20_000)
    expect(world.clock.nextTimer).toBeUndefined()
  })

  it.each([null, 'f/', { key: 'a' }, { prefix: 1 }, { maxBytes: 0 }, { confirmEvery: 0 }, { consistency: 'bounded' }])('refuses %j', async bad => {
    await expect(reader.mirror(bad as MirrorOptions)).rejects.toThrow(InvalidArgumentError)
  })
})

describe('a mirror of JSON', () => {
  it('returns copies, and fails only the reads of an invalid value', async () => {
    await set('f/good', '{"on":["a"]}')
    const mirror = await world.run(reader.json<{ on: string[] }>().mirror(PREFIX))
    await set('f/bad', 'no JSON')
    await world.until(() => mirror.has('f/bad'))
    mirror.get('f/good')?.on.push('b')
    expect(mirror.get('f/good')).toEqual({ on: ['a'] })
    expect(() => mirror.get('f/bad')).toThrow(InvalidValueError)
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    expect([[...mirror], [...mirror.values()]]).toEqual([[['f/good', { on: ['a'] }]], [{ on: ['a'] }]])
    expect(warn.mock.calls).toEqual([[expect.stringContaining('"f/bad"'), expect.objectContaining({ code: 'RAFTMESH_INVALID_VALUE' })]])
    warn.mockRestore()
  })

  it('makes a new instance of a class for each read, which an asynchronous schema cannot', async () => {
    await set('f/url', '"https://example.com/a"')
    const mirror = await world.run(reader.json(schemaOf(input => new URL(String(input)))).mirror(PREFIX))
    Object.assign(mirror.get('f/url') ?? {}, { pathname: '/b' })
    expect(mirror.get('f/url')?.pathname).toBe('/a')
    const later = await world.run(reader.json(schemaOf(async input => new URL(String(input)))).mirror(PREFIX))
    expect(() => later.get('f/url')).toThrow('give the mirror a synchronous schema')
  })
})
