import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ConflictError, LockLostError, UnavailableError, UnknownOutcomeError } from '../../../src/errors.js'
import { FEW_TICKETS, MAX_LISTED_TICKETS } from '../../../src/kv/rules/wait-queue.js'
import { CANCELLED_MS } from '../../../src/recipes/lock/entry.js'
import { settled } from '../support/pending.js'
import { World } from '../support/world.js'
import type { Fate, SimClient } from '../support/client.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

const sentBy = (client: SimClient): Record<string, number> => Object.fromEntries(client.sent)

describe('the requests of a lock', () => {
  it.each([
    ['lock', async (a: SimClient) => { await (await a.lock('x', { wait: 0 })).release() }],
    ['permit', async (a: SimClient) => { await (await a.semaphore('x', 2).acquire()).release() }],
    ['leadership', async (a: SimClient) => { await (await a.election('x').campaign('me')).resign() }]
  ])('are one write for a free %s, and one for its release', async (_kind, use) => {
    const a = world.client()
    await world.run(use(a))
    expect(sentBy(a)).toEqual({ 'line-join': 1, revoke: 1 })
    expect([world.group.kv.revision, world.group.kv.leases().size]).toEqual([2, 0])
  })

  it('include no read when the turn comes, wherever the waiter began', async () => {
    let held = await world.run(world.client().lock('x'))
    const waiters = []
    for (let i = 0; i < 5; i++) {
      const client = world.client()
      waiters.push({ client, lock: client.lock('x') })
      await world.advance(100)
    }
    for (const { client, lock } of waiters) {
      await world.advance(200)
      expect(await settled(lock)).toBe(false)
      const reads = client.sent.get('rows')
      await world.run(held.release())
      held = await world.run(lock)
      expect(client.sent.get('rows')).toBe(reads)
    }
  })

  it('include a count if the line is too long for the response', async () => {
    const permits = MAX_LISTED_TICKETS + 2
    const a = world.client()
    for (let i = 0; i < permits; i++) await world.run(a.semaphore('x', permits).acquire())
    expect([a.sent.get('tickets'), a.sent.get('rows')]).toEqual([permits - FEW_TICKETS - 1, undefined])
    await expect(world.run(a.semaphore('x', permits).acquire({ wait: 100 }))).rejects.toBeInstanceOf(UnavailableError)
    await expect(world.run(a.semaphore('x', 1_000).acquire())).rejects.toBeInstanceOf(ConflictError)
  })
})

describe('a waiter whose lease is revoked by another', () => {
  it('does not get the lock, even if that is freed at the same revision', async () => {
    const holder = await world.run(world.client().lock('x'))
    const waiting = world.client().lock('x')
    await world.advance(100)
    const [first, second] = world.group.kv.leases().keys()
    expect(first).toBe(holder.token)
    world.group.kv.apply({ type: 'revoke', leases: [first, second], expired: false })
    await world.run(world.client().set('wakes', 'the watch'))
    await expect(world.run(waiting)).rejects.toBeInstanceOf(LockLostError)
  })
})

describe.each<Fate>(['lost', 'unanswered', 'late'])('a join that is %s', fate => {
  const failing = (times: number): SimClient => {
    const client = world.client()
    client.fate = what => what === 'line-join' && times-- > 0 ? fate : 'done'
    return client
  }

  it('takes one ticket', async () => {
    const lock = await world.run(failing(2).lock('x'))
    await world.advance(5_000)
    expect([world.group.keys().length, world.group.kv.leases().size]).toEqual([1, 1])
    expect(lock.signal.aborted).toBe(false)
  })

  it('leaves no ticket after a quick release', async () => {
    await world.run((await world.run(failing(1).lock('x', { ttl: '1h' }))).release())
    await world.advance(5_000)
    expect(world.group.keys()).toEqual([])
    await world.advance(CANCELLED_MS)
    expect(world.group.kv.leases().size).toBe(0)
  })

  it('leaves no ticket if the caller gives up', async () => {
    await expect(world.run(failing(Infinity).lock('x', { ttl: '1h', wait: 300 }))).rejects.toBeInstanceOf(UnavailableError)
    await world.advance(5_000)
    expect(world.group.keys()).toEqual([])
  })

  it('is given up after a ttl', async () => {
    await expect(world.run(failing(Infinity).lock('x', { ttl: 2_000 }))).rejects.toBeInstanceOf(UnknownOutcomeError)
    expect(world.group.keys()).toEqual([])
  })
})

it('a holder counts its ttl from the first attempt that may have been applied', async () => {
  const a = world.client()
  let left = 4
  a.fate = () => left-- > 0 ? 'unanswered' : 'done'
  a.failing = type => type === 'keepAlive'
  const lock = await world.run(a.lock('x', { ttl: 3_000 }))
  await world.until(() => world.group.keys().length === 0)
  expect(lock.signal.aborted).toBe(true)
})
