/** The background work of a replica: invoices, mails, the stock under a lock, and a cron job. */
import { setTimeout as pause } from 'node:timers/promises'
import { blockIfAsked } from './loads.js'
import { logger, note } from './notes.js'
import { LEASE_MS, TICK_MS } from './types.js'
import type { Cluster, Lock } from 'raftmesh'
import type { Note, Order } from './types.js'

export type Shop = Pick<Cluster, 'json' | 'cron' | 'lock' | 'txn' | 'set' | 'watch' | 'queue'>

let isHolder = false

function noteLoss (what: Extract<Note, { type: 'lost' }>['what'], error: unknown): void {
  if (error instanceof Error && /^(Lock|Lease)LostError$/.test(error.name)) note({ type: 'lost', what, why: `${error.message} (${String(error.cause)})` })
  else logger.warn(`the ${what} has failed: ${String(error)}`)
}

export async function work (shop: Shop, closing: AbortSignal): Promise<void> {
  const orders = shop.json<Order>().queue<string>('orders')
  const mails = shop.json<string>().queue('mails')
  await orders.configure({ maxAttempts: 0, keep: { count: 2_000 } })
  await mails.configure({ maxAttempts: 0 })
  const schedule = `*/${TICK_MS / 1_000} * * * * *`
  await shop.cron.add({ name: 'report', schedule, delivery: 'at-least-once', missed: 'all', overlap: 'queue' }, { ifExists: 'update' })
  await shop.cron.run('report', async ({ tick, attempt, signal }) => {
    await pause(50)
    if (signal.aborted) noteLoss('cron run', signal.reason)
    note({ type: 'tick', tick: Number(tick), attempt })
  })

  const options = { concurrency: 4, visibility: LEASE_MS, retry: { delay: 200, maxDelay: 2_000 }, onError: (error: unknown) => { noteLoss('job', error) } }
  await Promise.all([
    orders.consume(async item => {
      const { id, workMs } = item.value
      await pause(workMs)
      if (item.attempts === 1 && Math.random() < 0.03) throw new Error('the bank does not answer')
      item.signal.throwIfAborted()
      if (!isHolder) blockIfAsked()
      await shop.json().txn({
        then: [{ type: 'increment', key: `invoices/${id}` }, { type: 'push', queue: 'mails', value: id }, { type: 'ack', item, result: id }]
      })
      return id
    }, options),
    mails.consume(({ value }) => { note({ type: 'mail', order: value }) }, options),
    keepStock(shop, closing)
  ])
}

async function keepStock (shop: Shop, closing: AbortSignal): Promise<void> {
  while (!closing.aborted) {
    try {
      await using lock = await shop.lock('stock', { ttl: LEASE_MS, signal: closing })
      isHolder = true
      await countStock(shop, lock, closing)
    } catch (error) {
      noteLoss('lock', error)
    } finally {
      isHolder = false
    }
    await pause(200)
  }
}

/** Some holders keep the lock for longer than its ttl, so that it depends on its renewals. */
async function countStock (shop: Shop, lock: Lock, closing: AbortSignal): Promise<void> {
  const { token, signal } = lock
  const endsAt = Date.now() + (Math.random() < 0.25 ? 1.5 * LEASE_MS : 1_500)
  for (let step = 0; Date.now() < endsAt && !closing.aborted; step++) {
    signal.throwIfAborted()
    // A handler that blocks here has just seen that it holds the lock. Only the fence stops its write.
    blockIfAsked()
    const { succeeded, revision } = await shop.json().txn({ compare: [lock.fence()], then: [{ type: 'set', key: `stock/${token}/${step}`, value: token }] })
    if (!succeeded) { note({ type: 'lost', what: 'lock', why: 'its fence has failed' }); return }
    note({ type: 'stock', token, revision })
    await pause(500)
  }
}
