import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { pause } from '../../../../src/base/async/signals.js'
import { ConflictError } from '../../../../src/errors.js'
import { World } from '../../../recipes/support/world.js'
import type { SimClient } from '../../../recipes/support/client.js'

const TIMEOUT_MS = 10_000
let world: World
let kv: SimClient
beforeEach(() => {
  world = new World(1)
  kv = world.client()
})
afterEach(() => { world.close() })

const after = <T>(ms: number, value: T) => async (): Promise<T> => await pause(world.clock, ms).then(() => value)
const never = async (): Promise<never> => await new Promise(() => {})
const textOf = async (key: string): Promise<string | undefined> => await world.run(kv.getText(key))
const outcomes = async (...calls: Array<Promise<unknown>>): Promise<string[]> =>
  (await world.run(Promise.allSettled(calls))).map(end => end.status === 'fulfilled' ? 'done' : end.reason.name)

describe('a write behind one that leaves late', () => {
  it('passes its place on to the later writes of all its keys, and holds up no other key', async () => {
    const propose = vi.spyOn(kv, 'propose')
    const batch = [{ type: 'delete', key: 'a' }, { type: 'set', key: 'b', value: '1' }] as const
    const calls = [kv.json().update('a', after(1_000, 1)), kv.batch(batch), kv.set('b', '2')]
    await world.run(kv.set('c', '1'))
    expect(await textOf('b')).toBeUndefined()
    await world.run(Promise.all(calls))
    expect(propose.mock.calls.map(([what]) => what)).toEqual(['set', 'txn', 'batch', 'set'])
  })

  it('keeps its value although the caller reuses the buffer', async () => {
    const value = Buffer.from('1')
    const calls = [kv.json().update('a', after(100, 0)), kv.set('a', value)]
    value.write('2')
    await world.run(Promise.all(calls))
    expect(await textOf('a')).toBe('1')
  })

  it('waits for one timeout, however many calls hang, and those write nothing', async () => {
    const late = kv.json(z.number().refine(after(2 * TIMEOUT_MS, true)))
    const calls = [kv.json().update('a', after(2 * TIMEOUT_MS, 1)), kv.json().update('a', never), late.set('a', 2), kv.set('a', '3')]
    const startedAt = world.clock.now()
    expect(await outcomes(...calls)).toEqual(['ConflictError', 'ConflictError', 'ConflictError', 'done'])
    expect(world.clock.now() - startedAt).toBeLessThan(1.1 * TIMEOUT_MS)
    await world.advance(3 * TIMEOUT_MS)
    expect(await textOf('a')).toBe('3')
  })

  it('refuses a hanging update if it is an update too', async () => {
    expect(await outcomes(kv.json().update('a', never), kv.json().update('a', () => 1))).toEqual(['ConflictError', 'done'])
  })

  it('refuses nothing once it is aborted, and is not written', async () => {
    const stop = new AbortController()
    const calls = [kv.json().update('a', after(3 * TIMEOUT_MS, 1)), kv.set('a', '2', { signal: stop.signal })]
    stop.abort()
    expect([await outcomes(...calls), await textOf('a')]).toEqual([['done', 'AbortError'], '1'])
  })

  it('may be one of very many', async () => {
    const update = kv.json().update('a', () => { throw new Error('no') })
    let sent = 0
    kv.propose = async what => { throw new Error(what === 'set' ? String(sent++) : what) }
    const ends = Promise.allSettled(Array.from({ length: 4_000 }, async () => await kv.set('a', '1')))
    expect(await outcomes(update)).toEqual(['Error'])
    expect((await ends).every((end, i) => end.status === 'rejected' && end.reason.message === String(i))).toBe(true)
  })
})

describe('a write in the function of an update of the same key', () => {
  it.for(['update', 'set'] as const)('follows that update: %s', async type => {
    const inner: Array<Promise<unknown>> = []
    await world.run(kv.json<number>().update('a', (count = 0) => {
      inner.push(type === 'set' ? kv.set('a', '11') : kv.json<number>().update('a', (count = 0) => count + 10))
      return count + 1
    }))
    expect([await outcomes(...inner), await textOf('a')]).toEqual([['done'], '11'])
  })

  it('refuses the update if the function waits for it', async () => {
    expect(await outcomes(kv.json().update('a', async () => await kv.set('a', '2').then(() => 1)))).toEqual(['ConflictError'])
    await world.advance(100)
    expect(await textOf('a')).toBe('2')
  })
})

describe('an update behind a write that is under way', () => {
  const withdraw = (balance: number | undefined): number => {
    if ((balance ?? 0) < 50) throw new RangeError('too little')
    return balance! - 50
  }

  it('does not fail for the value from before that write', async () => {
    const propose = kv.propose.bind(kv)
    kv.propose = async (...args) => await pause(world.clock, 100).then(async () => await propose(...args))
    expect(await outcomes(kv.increment('a', 80), kv.json<number>().update('a', withdraw))).toEqual(['done', 'done'])
    expect(await textOf('a')).toBe('30')
  })

  it('calls a function that throws once, if the key is as it was read', async () => {
    await world.run(kv.increment('a', 10))
    const change = vi.fn(withdraw)
    expect(await outcomes(kv.set('b', '1'), kv.json<number>().update('a', change))).toEqual(['done', 'RangeError'])
    expect(change).toHaveBeenCalledOnce()
  })
})

describe('the end of a lease or an item', () => {
  // A real handle keeps the order of the requests that have left.
  beforeEach(() => { world.slowness = 0 })

  it.for(['ack', 'release'] as const)('follows a transaction that acknowledges the item: %s', async end => {
    await world.run(kv.queue('q').push('1'))
    const [item] = await world.run(kv.queue('q').pop())
    const update = kv.json().update('a', after(1_000, 1))
    const txn = kv.txn({ then: [{ type: 'increment', key: 'a' }, { type: 'ack', item }] })
    const ending = item[end]().catch((error: Error) => error)
    expect([await outcomes(update, txn), await textOf('a')]).toEqual([['done', 'done'], '2'])
    await world.run(ending)
  })

  it('follows a write that attaches a key to the lease, and no other', async () => {
    const [used, other] = [await world.run(kv.lease({ ttl: 60_000 })), await world.run(kv.lease({ ttl: 60_000 }))]
    const calls = [kv.json().update('a', after(1_000, 1)), kv.set('a', '2', { lease: used.id }), kv.leases.revoke(used.id)]
    const startedAt = world.clock.now()
    await world.run(other.revoke())
    expect(world.clock.now() - startedAt).toBeLessThan(1_000)
    expect([await outcomes(...calls), await textOf('a')]).toEqual([['done', 'done', 'done'], undefined])
  })
})

describe('the release of a lock', () => {
  it('does not wait for an update that has begun before the lock was held', async () => {
    const slow = kv.json().update('a', after(2 * TIMEOUT_MS, 1))
    await world.run((await world.run(kv.lock('l'))).release())
    expect([await textOf('a'), await world.run(slow)]).toEqual([undefined, 1])
  })

  it('goes on in the background if its caller stops waiting', async () => {
    const lock = await world.run(kv.lock('l'))
    expect(await outcomes(lock.release({ signal: AbortSignal.abort() }))).toEqual(['AbortError'])
    const second = await world.run(kv.lock('l'))
    const calls = [kv.json().update('a', after(1_000, 1)), second.release({ signal: AbortSignal.abort() })]
    const seen = world.client().lock('l').then(async () => await kv.getText('a'))
    expect([await outcomes(...calls), await world.run(seen)]).toEqual([['done', 'AbortError'], '1'])
  })

  it('waits inside the function of an update for the writes that were made there', async () => {
    let seen: Promise<string | undefined> | undefined
    await world.run(kv.json().update('a', async () => {
      await using lock = await kv.lock('l')
      void kv.json().update('b', after(1_000, 1))
      seen = world.client().lock('l').then(async () => await kv.getText('b'))
      return lock.token
    }))
    expect(await world.run(seen!)).toBe('1')
  })

  it('waits inside the function of an update for no call outside', async () => {
    const locked = async (): Promise<number> => {
      await using lock = await kv.lock('l')
      return await after(100, lock.token)()
    }
    const first = kv.json().update('a', locked)
    await world.advance(50)
    expect(await outcomes(first, kv.json().update('b', locked))).toEqual(['done', 'done'])
  })

  it('refuses an update whose function waits for that lock', async () => {
    const lock = await world.run(kv.lock('l'))
    const update = kv.json().update('a', async () => await kv.lock('l').then(async inner => await inner.release().then(() => 1)))
    const refusal = expect(update).rejects.toThrow(ConflictError)
    await world.run(lock.release())
    await refusal
    await world.advance(1_000)
    expect(await textOf('a')).toBeUndefined()
  })
})
