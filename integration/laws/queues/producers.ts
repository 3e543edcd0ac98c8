import * as fc from 'fast-check'
import { often } from '../support/steps.js'
import { HOUR } from './ledger.js'
import { call, maybe, rarely } from './steps.js'
import { checkSame, queueOf } from './views.js'
import type { ItemOptions, Pushed } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { Ledger } from './ledger.js'
import type { QueueStep } from './steps.js'

interface Drawn {
  id?: string | undefined, pendingId?: string | undefined, key?: string | undefined, priority?: number | undefined,
  wait?: number | undefined, isDate?: boolean, bytes?: number | undefined
}

type New = ItemOptions & { value: string }

const item: fc.Arbitrary<Drawn> = fc.record({
  id: rarely('a', 'b', 'c'), pendingId: rarely('p', 'p', 'q'), key: maybe('k', 'k', 'l', undefined), priority: rarely(0, 1, 255),
  wait: rarely(0, 1_500, 6_000, HOUR, HOUR), isDate: fc.boolean()
})

/** Pushes items with `send`, and checks that each is added unless an item stands for it. */
async function push (ledger: Ledger, world: World, drawn: Drawn[], send: (items: New[]) => Promise<Pushed[]>): Promise<void> {
  const { book } = ledger
  const began = Date.now()
  const items = drawn.map(each => toNew(each, `v${ledger.next()}`))
  const results = await send(items).catch((error: unknown) => {
    if (!(error instanceof world.raftmesh.BusyError) || ledger.queued.length + items.length <= book.settings.maxLength) throw error
    return []
  })
  for (const [i, { sequence, fresh }] of results.entries()) {
    const [{ value, id, key, pendingId, priority = 0 }, { wait }] = [items[i], drawn[i]]
    const times = { notBefore: began + (wait ?? 0), dueBy: wait === undefined ? 0 : Date.now() + wait }
    const named = id === undefined ? undefined : book.items.findLast(other => other.id === id && other.state !== 'deleted')
    const pending = pendingId === undefined ? undefined : book.items.find(other => other.pendingId === pendingId)
    if (named !== undefined && (!named.mayLoseId || sequence === named.sequence)) {
      checkSame(world, `a second push of the id ${id}`, { sequence, fresh }, { sequence: named.sequence, fresh: false })
    } else if (pending !== undefined && (fresh || sequence === pending.sequence)) {
      checkSame(world, `a second push of the pending id ${pendingId} is fresh`, fresh, false)
      pending.priority = Math.max(pending.priority, priority)
      for (const time of ['notBefore', 'dueBy'] as const) pending[time] = Math.min(pending[time], times[time])
    } else {
      world.check('nothing vanishes', fresh, `a push with the id ${id} adds nothing, and no such item is queued, dead or done`)
      world.check('order', !fresh || sequence > (book.items.at(-1)?.sequence ?? 0), `a new item has the sequence ${sequence}`)
      book.items.push({
        sequence, value, id, key, pendingId, priority, ...times, hadPendingId: pendingId !== undefined, place: ledger.next(),
        state: 'waiting', attempts: 0, expiries: 0, token: 0, endedAt: 0, mayLoseId: false, isKept: false
      })
      world.check('limit', ledger.queued.length <= book.settings.maxLength, 'the queue is longer than its maxLength')
    }
  }
}

function toNew ({ id, pendingId, key, priority, wait, isDate, bytes = 0 }: Drawn, value: string): New {
  const time = isDate === true && wait !== undefined ? { at: new Date(Date.now() + wait) } : { delay: wait }
  return { value: value.padEnd(bytes), id, pendingId, key, priority, ...time }
}

const amount = fc.oneof(
  { weight: 8, arbitrary: fc.record({ count: fc.constantFrom(12, 12, 25, 130) }) },
  { weight: 1, arbitrary: fc.constant({ count: 5, bytes: 300_000 }) }
)

export const producerSteps: QueueStep[] = [
  ...often(9, call('push', item, async (ledger, world, drawn) => {
    await push(ledger, world, [drawn], async ([{ value, ...options }]) => [await queueOf(world).push(value, options)])
  })),
  ...often(4, call('pushMany', fc.array(item, { minLength: 2, maxLength: 6 }), async (ledger, world, drawn) => {
    await push(ledger, world, drawn, async items => await queueOf(world, 1).pushMany(items))
  })),
  call('push in a transaction', fc.array(item, { minLength: 1, maxLength: 3 }), async (ledger, world, drawn) => {
    await push(ledger, world, drawn, async items => {
      const { results } = await world.handle().txn({ then: items.map(each => ({ type: 'push', queue: 'jobs', ...each })) })
      return results.filter(result => result.type === 'push')
    })
  }),
  ...often(2, call('push a lot', fc.tuple(amount, rarely(1)), async (ledger, world, [{ count, ...size }, priority]) => {
    await push(ledger, world, Array<Drawn>(count).fill({ ...size, priority }), async items => await queueOf(world).pushMany(items))
  }, ledger => ledger.queued.length < 100))
]
