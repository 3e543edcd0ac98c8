import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { InvalidArgumentError, LockLostError, UnavailableError, UnknownOutcomeError } from '../../../src/errors.js'
import { CANCELLED_MS } from '../../../src/recipes/lock/entry.js'
import { settled } from '../support/pending.js'
import { Register } from '../support/register.js'
import { World } from '../support/world.js'
import type { Fate } from '../support/client.js'
import type { Lock } from '../../../src/recipes/lock/lock.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

describe('lock', () => {
  it('has one holder at a time, in order of arrival', async () => {
    const [a, b] = [world.client(), world.client()]
    const first = await world.run(a.lock('x'))
    const waiting = b.lock('x')
    await world.advance(60_000)
    expect(first.signal.aborted).toBe(false)
    expect(await settled(waiting)).toBe(false)
    await world.run(first.release())
    const second = await world.run(waiting)
    expect(second.token).toBeGreaterThan(first.token)
    expect(first.signal.reason).toBeInstanceOf(LockLostError)
  })

  it('leaves no keys or leases behind after its release', async () => {
    const a = world.client()
    await world.run((async () => {
      await using lock = await a.lock('x')
      expect(lock.name).toBe('x')
    })())
    expect(world.group.keys()).toEqual([])
    expect(world.group.kv.leases().size).toBe(0)
  })

  it('separates locks whose names begin alike', async () => {
    const a = world.client()
    for (const name of ['a', 'a/b', 'a/b/c', 'ab', 'ü', ' ']) await world.run(a.lock(name, { wait: 1_000 }))
    expect(await world.run(a.tryLock('a/b'))).toBeUndefined()
    expect(await world.run(a.tryLock('a/'))).toBeDefined()
  })

  it('refuses invalid names and options', async () => {
    const a = world.client()
    for (const name of ['', 'a\0b', 'x'.repeat(256), 'ü'.repeat(128), 7 as never]) await expect(a.lock(name)).rejects.toBeInstanceOf(InvalidArgumentError)
    await expect(a.lock('x', { wait: -1 })).rejects.toBeInstanceOf(InvalidArgumentError)
    await expect(a.lock('x', { ttl: 1 })).rejects.toBeInstanceOf(InvalidArgumentError)
    await expect(a.lock('x', { timeout: 5 } as never)).rejects.toThrow(/Unknown option "timeout"/)
    await expect(a.tryLock('x', { wait: 5 } as never)).rejects.toThrow(/Unknown option "wait"/)
    expect(a.sent.size).toBe(0)
  })

  // After a long wait, the new holder writes its ticket again, which the same two see.
  it.each([[3_000, 2], [20_000, 4]])('wakes only the next two waiting clients, after %i ms', async (ms, wakeUps) => {
    const clients = Array.from({ length: 30 }, () => world.client())
    const holder = await world.run(world.client().lock('x'))
    const waiting = clients.map(async client => await client.lock('x'))
    await world.until(() => world.group.keys().length === 31)
    await world.advance(ms)
    world.group.wakeUps = 0
    await world.run(holder.release())
    await world.run(Promise.race(waiting))
    await world.advance(1_000)
    expect(world.group.wakeUps).toBe(wakeUps)
  })
})

describe('tryLock', () => {
  it('acquires a free lock, and writes nothing if the lock is taken', async () => {
    const [a, b] = [world.client(), world.client()]
    const lock = await world.run(a.tryLock('x')) as Lock
    const writes = world.group.kv.revision
    expect(await world.run(b.tryLock('x'))).toBeUndefined()
    expect(world.group.kv.revision).toBe(writes)
    await world.run(lock.release())
    expect((await world.run(b.tryLock('x')))?.token).toBeGreaterThan(lock.token)
  })

  it('removes its ticket if another client was faster', async () => {
    const clients = Array.from({ length: 5 }, () => world.client())
    const got = await world.run(Promise.all(clients.map(async client => await client.tryLock('x'))))
    expect(got.filter(lock => lock !== undefined)).toHaveLength(1)
    await world.advance(2_000)
    expect(world.group.keys()).toHaveLength(1)
  })
})

describe('a client that waits for a lock', () => {
  it('stops when its signal aborts, and removes its ticket', async () => {
    const [a, b, c] = [world.client(), world.client(), world.client()]
    const holder = await world.run(a.lock('x'))
    const giving = new AbortController()
    const given = b.lock('x', { signal: giving.signal })
    const patient = c.lock('x')
    await world.until(() => world.group.keys().length === 3)
    giving.abort(new Error('enough'))
    await expect(world.run(given)).rejects.toThrow('enough')
    expect(world.group.keys()).toHaveLength(2)
    expect(await settled(patient)).toBe(false)
    await world.run(holder.release())
    expect((await world.run(patient)).signal.aborted).toBe(false)
  })

  it('removes its ticket, whenever the signal aborts', async () => {
    const [a, b] = [world.client(), world.client()]
    await world.run(a.lock('x'))
    for (let ms = 0; ms < 80; ms += 3) {
      const giving = new AbortController()
      const given = b.lock('x', { signal: giving.signal, ttl: 3_000 })
      given.catch(() => {})
      await world.advance(ms)
      giving.abort(new Error('enough'))
      await expect(world.run(given)).rejects.toThrow('enough')
      expect(world.group.keys()).toHaveLength(1)
      // A join whose answer nobody waited for is cancelled, and a lease keeps its claim.
      await world.advance(CANCELLED_MS + 1_000)
      expect(world.group.kv.leases().size).toBe(1)
    }
  })

  it('stops after its maximum wait', async () => {
    const [a, b] = [world.client(), world.client()]
    await world.run(a.lock('x'))
    await expect(world.run(b.lock('x', { wait: 2_000 }))).rejects.toBeInstanceOf(UnavailableError)
    expect(world.group.keys()).toHaveLength(1)
    await expect(world.run(b.lock('x', { wait: 0 }))).rejects.toBeInstanceOf(UnavailableError)
  })

  it('moves up when a client before it dies', async () => {
    const [a, b, c, d] = [world.client(), world.client(), world.client(), world.client()]
    const first = await world.run(a.lock('x'))
    const dying = b.lock('x', { ttl: 2_000 })
    dying.catch(() => {})
    await world.until(() => world.group.keys().length === 2)
    const third = c.lock('x')
    await world.until(() => world.group.keys().length === 3)
    const fourth = d.lock('x')
    await world.until(() => world.group.keys().length === 4)
    b.process.kill()
    await world.until(() => world.group.keys().length === 3)
    expect(await settled(third)).toBe(false)
    expect(first.signal.aborted).toBe(false)
    a.process.kill()
    const lock = await world.run(third)
    expect(await settled(fourth)).toBe(false)
    await world.run(lock.release())
    await world.run(fourth)
  })

  it('fails when its own lease ends', async () => {
    const [a, b] = [world.client(), world.client()]
    await world.run(a.lock('x'))
    const waiting = b.lock('x', { ttl: 2_000 })
    await world.until(() => world.group.keys().length === 2)
    b.failing = type => type === 'keepAlive'
    await expect(world.run(waiting)).rejects.toBeInstanceOf(LockLostError)
    await world.advance(3_000)
    expect(world.group.keys()).toHaveLength(1)
  })

  it('continues after a compaction of the history that it watches', async () => {
    const [a, b] = [world.client(), world.client()]
    const holder = await world.run(a.lock('x'))
    const waiting = b.lock('x')
    await world.until(() => world.group.keys().length === 2)
    for (let i = 0; i < 3; i++) {
      await world.run(a.set('other', String(i)))
      await world.run(a.compact(world.group.kv.revision))
      await world.advance(6_000)
    }
    await world.run(holder.release())
    await world.run(waiting)
  })
})

describe('a holder whose process was paused', () => {
  it('knows that it lost the lock, and its fence prevents its writes', async () => {
    const [a, b] = [world.client(), world.client()]
    const old = await world.run(a.lock('x', { ttl: 3_000 }))
    const next = b.lock('x', { ttl: 3_000 })
    a.process.pause()
    const lock = await world.run(next)
    a.process.resume()
    expect(old.signal.aborted).toBe(true)
    expect(old.signal.reason).toBeInstanceOf(LockLostError)

    expect(await world.run(b.txn({ compare: [lock.fence()], then: [{ type: 'set', key: 'k', value: 'new' }] }))).toMatchObject({ succeeded: true })
    expect(await world.run(a.txn({ compare: [old.fence()], then: [{ type: 'set', key: 'k', value: 'old' }] }))).toMatchObject({ succeeded: false })
    expect(Buffer.from(await world.run(b.get('k')) as Uint8Array).toString()).toBe('new')
    await world.run(old.release())
    expect(lock.signal.aborted).toBe(false)
  })

  it('cannot write to an external store that checks tokens', async () => {
    const [a, b] = [world.client(), world.client()]
    const disk = new Register()
    const old = await world.run(a.lock('x', { ttl: 3_000 }))
    a.process.pause()
    const lock = await world.run(b.lock('x', { ttl: 3_000 }))
    expect(disk.write('new', lock.token)).toBe(true)
    // The holder checked its signal before the pause. So the signal cannot prevent this write, but the token can.
    expect(disk.write('old', old.token)).toBe(false)
    expect(disk.value).toBe('new')
  })

  it('does not get the lock from tryLock if its lease ended before the answer arrived', async () => {
    const a = world.client()
    const trying = a.tryLock('x', { ttl: 3_000 })
    const refused = expect(trying).rejects.toBeInstanceOf(LockLostError)
    // The process is paused while its write is in flight.
    await world.until(() => a.sent.has('line-join'))
    a.process.pause()
    await world.advance(10_000)
    a.process.resume()
    await world.run(refused)
  })

  it('does not get the lock if its lease ended before it learned of its turn', async () => {
    const [a, b] = [world.client(), world.client()]
    const holder = await world.run(a.lock('x'))
    const waiting = b.lock('x', { ttl: 3_000 })
    await world.until(() => world.group.keys().length === 2)
    await world.advance(500)
    // The process is paused while the change that frees the lock is in flight.
    void holder.release()
    await world.until(() => world.group.keys().length === 1)
    b.process.pause()
    await world.until(() => world.group.keys().length === 0)
    b.process.resume()
    await expect(world.run(waiting)).rejects.toBeInstanceOf(LockLostError)
  })

  it('keeps the lock after a short pause', async () => {
    const [a, b] = [world.client(), world.client()]
    const lock = await world.run(a.lock('x', { ttl: 3_000 }))
    const next = b.lock('x')
    for (let i = 0; i < 10; i++) {
      a.process.pause()
      await world.advance(1_000)
      a.process.resume()
      await world.advance(500)
    }
    expect(lock.signal.aborted).toBe(false)
    expect(await settled(next)).toBe(false)
  })
})

it.each<Fate>(['refused', 'lost', 'unanswered', 'late'])('a lock passes to the next client after a %s revoke', async fate => {
  const [a, b] = [world.client(), world.client()]
  const lock = await world.run(a.lock('x', { ttl: 3_000 }))
  const next = b.lock('x')
  a.fate = what => what === 'revoke' ? fate : 'done'
  await world.run(lock.release().catch(() => { /* the outcome is unknown, and the lease ends after its ttl */ }))
  expect(lock.signal.aborted).toBe(true)
  expect((await world.run(next)).signal.aborted).toBe(false)
})

describe('the ticket of a double barrier, which takes a grant and a transaction,', () => {
  describe.each<Fate>(['refused', 'lost', 'unanswered', 'late'])('if transactions are %s,', fate => {
    it('is taken only once', async () => {
      const a = world.client()
      let left = 2
      a.fate = what => what === 'txn' && left-- > 0 ? fate : 'done'
      const first = a.doubleBarrier('x', 2).enter()
      await world.advance(5_000)
      expect([await settled(first), world.group.kv.leases().size]).toEqual([false, 1])
      await world.run(Promise.all([first, world.client().doubleBarrier('x', 2).enter()]))
    })

    it('is not left behind by a caller that gives up', async () => {
      const a = world.client()
      a.fate = what => what === 'txn' ? fate : 'done'
      const stop = new AbortController()
      world.clock.setTimer(300, () => { stop.abort(new Error('given up')) })
      await expect(world.run(a.doubleBarrier('x', 2).enter({ signal: stop.signal }))).rejects.toThrow('given up')
      await world.advance(20_000)
      expect([world.group.keys(), world.group.kv.leases().size]).toEqual([[], 0])
    })
  })

  it('leaves a lease whose grant was not answered to its ttl', async () => {
    const a = world.client()
    let left = 2
    a.fate = what => what === 'grant' && left-- > 0 ? 'unanswered' : 'done'
    await world.run(a.doubleBarrier('x', 1).enter())
    expect(world.group.kv.leases().size).toBe(3)
    await world.advance(20_000)
    expect(world.group.kv.leases().size).toBe(1)
  })

  it('requests a lease at most three times', async () => {
    const a = world.client()
    a.fate = what => what === 'grant' ? 'unanswered' : 'done'
    await expect(world.run(a.doubleBarrier('x', 1).enter())).rejects.toBeInstanceOf(UnknownOutcomeError)
    expect(a.sent.get('grant')).toBe(3)
  })
})
