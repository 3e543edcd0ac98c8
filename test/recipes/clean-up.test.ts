import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { BusyError, LockLostError, NoLeaderError, NotAuthorizedError, UnknownOutcomeError } from '../../src/errors.js'
import { openSession } from '../../src/requests/handle/session.js'
import { MAX_CLEAN_UPS, repeatCleanUp, whenCleanedUp } from '../../src/recipes/shared/clean-up.js'
import { job, led, takes } from './cron/support.js'
import type { Led } from './cron/support.js'
import type { SimClient } from './support/client.js'

const TTL = 60_000

let { world, leader, scheduler } = {} as Led
let client: SimClient
beforeEach(() => {
  ({ world, leader, scheduler } = led())
  client = world.client()
})
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

/** Gives up something during an outage, which goes on long after the call has returned. */
async function duringOutage (giveUp: () => Promise<unknown>): Promise<void> {
  client.fate = () => 'refused'
  await world.run(giveUp().catch(() => {}))
  await world.advance(15_000)
  client.fate = () => 'done'
  await world.advance(2_000)
}

const leases = async (): Promise<number> => (await world.run(leader.leases.list())).length

describe('a clean-up that fails during an outage', () => {
  it('revokes a lease when the group is back', async () => {
    const lease = await world.run(client.lease({ ttl: TTL }))
    await duringOutage(async () => { await lease.revoke() })
    expect(await leases()).toBe(0)
  })

  it('releases a lock, even if the caller has stopped waiting', async () => {
    const lock = await world.run(client.lock('l', { ttl: TTL }))
    await duringOutage(async () => { await lock.release({ signal: AbortSignal.abort() }) })
    expect(world.group.keys('\0lock/')).toEqual([])
  })

  it.each(['done', 'unanswered'] as const)('removes the ticket of an aborted wait whose join was %s', async fate => {
    await world.run(leader.lock('l', { ttl: TTL }))
    const stop = new AbortController()
    client.fate = () => fate
    const waiting = client.lock('l', { ttl: TTL, signal: stop.signal })
    await world.advance(200)
    expect(world.group.keys('\0lock/')).toHaveLength(2)
    await duringOutage(async () => { stop.abort(); await waiting })
    expect(world.group.keys('\0lock/')).toHaveLength(1)
  })

  it.each(['release', 'fail', 'extend'] as const)('returns a taken item, unless it is extended afterwards: %s', async how => {
    await world.run(leader.queue('q').push('a'))
    const [item] = await world.run(client.queue('q').pop({ visibility: TTL, limit: 1 }))
    await duringOutage(async () => {
      await (how === 'fail' ? item.fail(new Error('no')) : item.release()).catch(() => {})
      if (how === 'extend') await item.extend()
    })
    expect(await world.run(leader.queue('q').pop({ limit: 1, wait: 0 }))).toHaveLength(how === 'extend' ? 0 : 1)
  })

  it('returns the items of an aborted pop', async () => {
    await world.run(leader.queue('q').push('a'))
    const stop = new AbortController()
    await duringOutage(async () => {
      client.fate = what => {
        if (what !== 'queue-take') return 'refused'
        stop.abort()
        return 'done'
      }
      await client.queue('q').pop({ visibility: TTL, signal: stop.signal })
    })
    expect(await world.run(leader.queue('q').pop({ limit: 1, wait: 0 }))).toHaveLength(1)
  })

  it('removes a cron worker', async () => {
    const worker = await world.run(world.work(client, 'j', undefined, { ttl: TTL }))
    await duringOutage(async () => { await worker.close() })
    expect(await leases()).toBe(0)
  })

  it('signs off a cron worker that still finishes a run', async () => {
    await world.run(leader.cron.add(job({ overlap: 'allow' })))
    const worker = await world.run(world.work(client, 'j', async () => { await takes(client, TTL) }, { ttl: TTL, concurrency: 5 }))
    await world.until(() => world.calls.length === 1)
    await duringOutage(async () => { void worker.close() })
    expect((await world.run(leader.cron.history('j'))).map(({ state }) => state)).not.toContain('claimed')
  })

  it.each(['unanswered', 'lost', 'done'] as const)('does not extend an item whose repeated release is under way and will be %s', async fate => {
    await world.run(leader.queue('q').push('a'))
    const [item] = await world.run(client.queue('q').pop({ visibility: TTL, limit: 1 }))
    client.fate = () => 'refused'
    await expect(world.run(item.release())).rejects.toThrow(NoLeaderError)
    const extending = new Promise(resolve => {
      client.fate = () => {
        client.fate = () => 'done'
        queueMicrotask(() => { resolve(item.extend().catch((error: unknown) => error)) })
        return fate
      }
    })
    expect(await world.run(extending)).toBeInstanceOf(LockLostError)
    await world.advance(2_000)
    expect(await world.run(leader.queue('q').pop({ limit: 1, wait: 0 }))).toHaveLength(1)
  })

  it.each(['ack', 'extend'] as const)('knows that a release without a response may have happened: %s', async next => {
    await world.run(leader.queue('q').pushMany([{ value: 'a' }, { value: 'b' }]))
    const [item] = await world.run(client.queue('q').pop({ visibility: TTL, limit: 2 }))
    client.fate = () => 'lost'
    await expect(world.run(item.release())).rejects.toThrow(UnknownOutcomeError)
    client.fate = () => 'done'
    const outcome = await world.run(item[next]().then(() => 'done', (error: Error) => error.name))
    expect(outcome).toBe(next === 'ack' ? 'done' : 'LockLostError')
  })

  it('returns the items of an aborted pop whose take is answered only after the outage', async () => {
    await world.run(leader.queue('q').push('a'))
    const stop = new AbortController()
    await duringOutage(async () => {
      client.fate = () => {
        client.fate = () => 'refused'
        stop.abort()
        return 'unanswered'
      }
      await client.queue('q').pop({ visibility: TTL, wait: 0, signal: stop.signal })
    })
    expect(await world.run(leader.queue('q').pop({ limit: 1, wait: 0 }))).toHaveLength(1)
  })

  it.each(['before', 'after'])('revokes a lease of a session that is closed %s the revocation', async when => {
    const init = { handle: client, context: client['context'], pollMs: 5_000, requestMs: 500, attemptMs: 100, propose: client.propose.bind(client) }
    const session = await world.run(openSession(init))
    const lease = await world.run(session.lease({ ttl: TTL }))
    const steps = [async () => { await session.close() }, async () => { await lease.revoke() }]
    await duringOutage(async () => { for (const step of when === 'before' ? steps : steps.reverse()) await step().catch(() => {}) })
    expect(await leases()).toBe(0)
  })

  it('keeps an item whose release was aborted before it began', async () => {
    await world.run(leader.queue('q').push('a'))
    const [item] = await world.run(client.queue('q').pop({ visibility: TTL }))
    await duringOutage(async () => { await item.release({ signal: AbortSignal.abort() }) })
    expect(await world.run(leader.queue('q').pop({ wait: 0 }))).toEqual([])
  })

  it('goes on if the group is busy at the end of a long outage', async () => {
    const lease = await world.run(client.lease({ ttl: TTL }))
    client.fate = () => 'refused'
    await expect(world.run(lease.revoke())).rejects.toThrow(NoLeaderError)
    await world.advance(2 * TTL)
    client.fate = () => { throw new BusyError('busy') }
    await world.advance(5_000)
    const sent = client.sent.get('revoke') ?? 0
    await world.advance(5_000)
    expect(client.sent.get('revoke')).toBeGreaterThan(sent)
  })

  it('is not repeated if the handle has too many', async () => {
    let attempts = 0
    const context = { ...client['context'], kv: client }
    for (let i = 0; i <= MAX_CLEAN_UPS; i++) repeatCleanUp(context, { what: 'it', ttl: TTL, attempt: async () => attempts++ })
    await world.run(whenCleanedUp(client) as Promise<void>)
    expect([attempts, whenCleanedUp(client)]).toEqual([MAX_CLEAN_UPS, undefined])
  })

  it('goes on for longer than the ttl, because a new leader counts it anew', async () => {
    const lease = await world.run(client.lease({ ttl: 1_000 }))
    const stop = new AbortController()
    const renewing = (async () => { while (!stop.signal.aborted) await leader.leases.keepAlive(lease.id).then(async () => { await takes(leader, 200) }) })()
    const ended = expect(renewing).rejects.toThrow(/no lease/)
    await duringOutage(async () => { await lease.revoke() })
    stop.abort()
    await world.run(ended)
  })

  it.each(['lock', 'cron worker'])('revokes the lease of a %s that was lost in the outage', async kind => {
    const lock = kind === 'lock' ? await world.run(client.lock('l', { ttl: 1_000 })) : undefined
    if (lock === undefined) await world.run(world.work(client, 'j', undefined, { ttl: 1_000 }))
    const [{ id }] = await world.run(leader.leases.list())
    client.failing = type => type === 'keepAlive'
    for (let ms = 0; ms < 2_000; ms += 200) {
      await world.run(leader.leases.keepAlive(id).catch(() => {}))
      await world.advance(200)
    }
    await world.run(lock?.release() ?? Promise.resolve())
    await world.advance(200)
    expect((await world.run(leader.leases.list())).map(lease => lease.id)).not.toContain(id)
  })

  it.each(['the group stays busy for a ttl', 'the handle is closed', 'it is refused for good'])('ends when %s', async why => {
    const lease = await world.run(client.lease({ ttl: TTL }))
    client.fate = () => 'refused'
    await expect(world.run(lease.revoke())).rejects.toThrow(NoLeaderError)
    if (why === 'the handle is closed') client.close()
    else client.fate = () => { throw why === 'it is refused for good' ? new NotAuthorizedError('no') : new BusyError('busy') }
    await world.advance(why === 'the group stays busy for a ttl' ? TTL + 2_000 : 1_000)
    const sent = client.sent.get('revoke')
    await world.advance(TTL)
    expect(client.sent.get('revoke')).toBe(sent)
  })
})
