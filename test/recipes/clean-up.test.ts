import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { NoLeaderError, NotAuthorizedError } from '../../src/errors.js'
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

  it.each(['the ttl has passed', 'the handle is closed', 'the group is another', 'it is refused for good'])('ends when %s', async why => {
    let group = 'first'
    Object.assign(client['context'], { clusterId: () => group })
    const lease = await world.run(client.lease({ ttl: TTL }))
    client.fate = () => 'refused'
    await expect(world.run(lease.revoke())).rejects.toThrow(NoLeaderError)
    if (why === 'the handle is closed') client.close()
    if (why === 'the group is another') group = 'second'
    if (why === 'it is refused for good') client.fate = () => { throw new NotAuthorizedError('no') }
    await world.advance(why === 'the ttl has passed' ? TTL : 1_000)
    const sent = client.sent.get('revoke')
    await world.advance(TTL)
    expect(client.sent.get('revoke')).toBe(sent)
  })
})
