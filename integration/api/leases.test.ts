import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { clients, deleted, killLeader, over, startAgain, text, useLeaseGroup } from './lease-group.js'
import type { LiveSubscription } from '../../src/index.js'

useLeaseGroup()

it('after the leader is killed, a lease that is renewed continues, and one that is not expires', async () => {
  const [holder, other] = clients
  await using lease = await holder.lease({ ttl: 5_000 })
  await holder.set('kept', 'x', { lease: lease.id })
  const { id } = await other.leases.grant({ ttl: 1_000 })
  await other.set('left', 'x', { lease: id })
  const name = await killLeader()
  await deleted(other, 'left')
  expect(text(await other.get('kept'))).toBe('x')
  expect(lease.signal.aborted).toBe(false)
  await startAgain(name)
  const status = await other.leases.timeToLive(lease.id)
  expect(status).toMatchObject({ id: lease.id, ttl: 5_000 })
  expect(status.keys.map(text)).toEqual(['kept'])
  expect((await other.leases.list()).map(({ id }) => id)).toEqual([lease.id])
  await lease.revoke()
  expect(await other.get('kept')).toBeUndefined()
})

it('subscribers get published messages, also after a change of the leader', async () => {
  const [speaker, listener] = clients
  const heard: string[] = []
  const subscription: LiveSubscription = await listener.subscribe('news')
  const hearing = (async () => { for await (const { data } of subscription) heard.push(text(data)) })()
  expect(await speaker.publish('news', 'one')).toBe(1)
  expect(await speaker.publish('silence', 'nobody listens')).toBe(0)
  const name = await killLeader()
  // Until the subscriber has reached the new leader, messages reach nobody.
  while (!over && await speaker.publish('news', 'two').catch(() => 0) === 0) await pause(10)
  while (!heard.includes('two')) await speaker.publish('news', 'three')
  expect(heard.slice(0, 2)).toEqual(['one', 'two'])
  expect(subscription.missed).toBeGreaterThan(0)
  await subscription[Symbol.asyncDispose]()
  await hearing
  await startAgain(name)
})
