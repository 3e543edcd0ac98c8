/** The HTTP API of the shop. Each request names a method in its path, and has its argument as JSON. */
import { json } from 'node:stream/consumers'
import { askToBlock, hashPasswords, importPrices, waitForSale } from './loads.js'
import type { Books, Order, Outcomes } from './types.js'
import type { Shop } from './work.js'
import type { RequestListener } from 'node:http'
import type { Cluster } from 'raftmesh'

type Reviews = Pick<Cluster, 'set' | 'keys'>

export interface ShopMethods {
  /** Stores an order and queues its job, both or neither. It is safe to repeat, and then returns no sequence. */
  order: (order: Order) => Promise<{ sequence?: number }>
  /** Waits for the result of a job for a few seconds, and returns none if that is not enough. */
  result: (args: { job: number | string }) => Promise<{ order?: string }>
  /** Looks an order up in the copy of this replica. */
  knows: (args: { id: string }) => Promise<boolean>
  /** Returns the number of jobs that have not ended. */
  backlog: (args: object) => Promise<number>
  books: (args: object) => Promise<Books>
  /** Stores a review in the namespace of reviews. It fails after a few seconds, because that namespace may have no group. */
  review: (args: { id: string }) => Promise<void>
  /** Returns the ids of all reviews. */
  reviews: (args: object) => Promise<string[]>
  block: (args: { ms: number }) => Promise<void>
  hash: (args: { ms: number }) => Promise<void>
  flood: (args: { count: number, ms: number }) => Promise<Outcomes>
  wait: (args: { count: number, ms: number }) => Promise<Outcomes>
}

function methodsOf (shop: Shop, reviews: Reviews | undefined, closing: AbortSignal): ShopMethods {
  const values = shop.json()
  const rowsOf = async (prefix: string): Promise<Array<{ name: string, value: number, revision: number }>> => {
    const rows = []
    for await (const { key, value, modRevision } of values.rows({ prefix })) rows.push({ name: key.slice(prefix.length), value: Number(value), revision: modRevision })
    return rows
  }
  const joinedReviews = (): Reviews => {
    if (reviews === undefined) throw new Error('this version has no reviews')
    return reviews
  }
  return {
    order: async order => {
      const key = `orders/${order.id}`
      const { results: [, push] } = await values.txn({
        compare: [{ key, exists: false }],
        then: [{ type: 'set', key, value: order }, { type: 'push', queue: 'orders', value: order, id: order.id, key: order.customer }]
      })
      return push?.type === 'push' ? { sequence: push.sequence } : {}
    },
    result: async ({ job }) => {
      const signal = AbortSignal.timeout(3_000)
      return await values.queue<string>('orders').result(job, { signal }).then(order => ({ order: String(order) }), (error: unknown) => {
        if (signal.aborted) return {}
        throw error
      })
    },
    knows: async ({ id }) => await values.get(`orders/${id}`, { consistency: 'stale' }) !== undefined,
    // In this order, because the job of an order pushes its mail.
    backlog: async () => await unfinished(shop, 'orders') + await unfinished(shop, 'mails'),
    books: async () => ({
      orders: (await rowsOf('orders/')).map(({ name }) => name),
      invoices: (await rowsOf('invoices/')).map(({ name, value, revision }) => ({ order: name, times: value, revision })),
      stock: (await rowsOf('stock/')).map(({ value, revision }) => ({ token: value, revision }))
    }),
    review: async ({ id }) => { await joinedReviews().set(id, 'five stars', { signal: AbortSignal.timeout(3_000) }) },
    reviews: async () => await joinedReviews().keys(),
    block: async ({ ms }) => { askToBlock(ms) },
    hash: async ({ ms }) => { await hashPasswords(ms, closing) },
    flood: async ({ count, ms }) => await importPrices(shop, count, ms, closing),
    wait: async ({ count, ms }) => await waitForSale(shop, count, ms, closing)
  }
}

async function unfinished (shop: Shop, queue: string): Promise<number> {
  const { ready, delayed, taken, dead } = await shop.queue(queue).counts()
  return ready + delayed + taken + dead
}

export function routes (shop: Shop, reviews: Reviews | undefined, closing: AbortSignal): RequestListener {
  const methods = methodsOf(shop, reviews, closing)
  return (request, response) => {
    const method = methods[request.url?.slice(1) as keyof ShopMethods]
    void json(request).then(async args => await method(args as never)).then(
      result => response.end(JSON.stringify({ result })),
      ({ name, message, outcome }: Error & { outcome?: string }) => response.end(JSON.stringify({ error: { name, message, outcome } }))
    )
  }
}
