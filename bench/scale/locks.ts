import { CALLS, calls, inBatches, nameOf, once, times } from './story.js'
import type { Stories, Story } from './story.js'
import type { Lease, Lock, Permit, Session } from '../../src/index.js'

/** Renewals would add to every step, in proportion to its duration. */
const ttl = '1h'

const leases: Story = ({ cluster, size, value }) => {
  const [held, sessions]: [Lease[], Session[]] = [[], []]
  return {
    lease: calls(async () => held.push(await cluster.lease({ ttl })), size),
    'set with a lease': calls(async n => await cluster.set(nameOf(n), value(), { lease: held[n].id }), size),
    keepAlive: calls(async n => await cluster.leases.keepAlive(held[n].id), size),
    timeToLive: calls(async n => await cluster.leases.timeToLive(held[n].id)),
    list: async () => (await cluster.leases.list()).length,
    stats: calls(() => cluster.stats()),
    revoke: calls(async n => await held[n].revoke(), size),
    session: calls(async () => sessions.push(await cluster.session({ ttl })), size / 5),
    'set in a session': calls(async n => await sessions[n].set(nameOf(n), value()), size / 5),
    'close a session': calls(async n => await sessions[n].close(), size / 5),
    'grant, and let expire': once(size, async () => {
      await using watch = await cluster.watch({ prefix: 'short/' })
      await times(size, async n => await cluster.set(`short/${n}`, value(), { lease: (await cluster.leases.grant({ ttl: '3s' })).id }))
      for (let events = 0; events < 2 * size;) events += (await watch.nextBatch()).length
    })
  }
}

const leasedKeys: Story = ({ cluster, size, value }) => {
  let lease = 0
  return {
    set: async () => {
      lease = (await cluster.leases.grant({ ttl })).id
      return await inBatches(size, n => ({ type: 'set' as const, key: nameOf(n), value: value(), lease }), async batch => await cluster.batch(batch))
    },
    'set again': calls(async n => await cluster.set(nameOf(n), value(), { lease })),
    keepAlive: calls(async () => await cluster.leases.keepAlive(lease)),
    timeToLive: async () => (await cluster.leases.timeToLive(lease)).keys.length,
    revoke: once(size, async () => await cluster.leases.revoke(lease))
  }
}

const locks: Story = ({ cluster, size }) => {
  const held: Lock[] = []
  return {
    lock: calls(async n => held.push(await cluster.lock(nameOf(n), { ttl })), size),
    'tryLock in vain': calls(async n => await cluster.tryLock(nameOf(n))),
    'lock and release beside them': calls(async () => await (await cluster.lock('other')).release(), CALLS, 1),
    stats: calls(() => cluster.stats()),
    release: calls(async n => await held[n].release(), size)
  }
}

const waiters: Story = ({ cluster, size, value }) => {
  const [few, many] = [cluster.semaphore('few', 10), cluster.semaphore('many', size)]
  const [election, barrier] = [cluster.election('election'), cluster.namedBarrier('barrier')]
  const permits: Permit[] = []
  const together = (run: () => Promise<unknown>) => calls(run, size, size)
  return {
    'lock in turn': together(async () => await (await cluster.lock('lock', { ttl })).release()),
    'ten permits in turn': together(async () => await (await few.acquire({ ttl })).release()),
    'a permit each': calls(async () => permits.push(await many.acquire({ ttl })), size),
    'tryAcquire in vain': calls(async () => await many.tryAcquire(), CALLS, 1),
    'release the permits': calls(async n => await permits[n].release(), size),
    'campaign in turn': together(async () => {
      const leadership = await election.campaign(value(), { ttl })
      await leadership.proclaim(value())
      await election.leader()
      await leadership.resign()
    }),
    'wait at a barrier': once(size, async () => {
      await barrier.hold()
      await Promise.all([together(async () => await barrier.wait())(), cluster.barrier().then(async () => await barrier.release())])
    }),
    'enter and leave a double barrier': calls(async () => {
      const double = cluster.doubleBarrier('double', size / 4)
      await double.enter({ ttl })
      await double.leave()
    }, size / 4, size / 4)
  }
}

export const LOCKS: Stories = {
  'many leases': [leases, 1_000],
  'keys of one lease': [leasedKeys, 1_000],
  'many locks': [locks, 500],
  waiters: [waiters, 100]
}
