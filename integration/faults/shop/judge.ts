/** The verdicts of the shop's owner. Each function returns its violations. */
import { LEASE_MS, TICK_MS } from './app/types.js'
import { entriesOf } from './ledger.js'
import type { Books, Entry } from './app/types.js'
import type { Receipt } from './customers.js'
import type { Usage } from './timeline.js'

/** The time from the last backup until the loss of every disk. Writes of that time may be lost. */
export interface Lost { readonly from: number, readonly to: number }

/** Returns one violation for all cases of a kind. */
function report (what: string, cases: readonly string[]): string[] {
  return cases.length === 0 ? [] : [`${what} (${cases.length}): ${cases.slice(0, 5).join('; ')}`]
}

const survives = (lost: Lost | undefined) => ({ at }: { at: number }): boolean => lost === undefined || at < lost.from || at > lost.to

/** Returns each item with the one before it. */
const pairsOf = <T>(items: readonly T[]): Array<[T, T]> => items.slice(1).map((item, i) => [items[i], item])

function groupsOf<T> (items: readonly T[], keyOf: (item: T) => unknown): T[][] {
  const groups = new Map<unknown, T[]>()
  for (const item of items) if (groups.get(keyOf(item))?.push(item) === undefined) groups.set(keyOf(item), [item])
  return [...groups.values()]
}

export function judgeOrders (orders: readonly string[], receipts: readonly Receipt[], lost?: Lost): string[] {
  const stored = new Set(orders)
  return report('acknowledged orders are lost', receipts.filter(survives(lost)).map(({ id }) => id).filter(id => !stored.has(id)))
}

export function judgeReviews (reviews: readonly string[], acknowledged: readonly string[]): string[] {
  const stored = new Set(reviews)
  return report('acknowledged reviews are lost', acknowledged.filter(id => !stored.has(id)))
}

/** The queues must be empty. */
export function judgeJobs ({ orders, invoices }: Books, entries: readonly Entry[]): string[] {
  const invoiced = new Set(invoices.map(({ order }) => order))
  const mailed = new Set(entriesOf(entries, 'mail').map(({ order }) => order))
  const numberOf = ({ order }: { order: string }): number => Number(order.split('/')[1])
  const customers = groupsOf(invoices.toSorted((a, b) => a.revision - b.revision), ({ order }) => order.split('/')[0])
  return [
    ...report('orders have no invoice', orders.filter(order => !invoiced.has(order))),
    ...report('invoices were written more than once', invoices.filter(({ times }) => times !== 1).map(({ order }) => order)),
    ...report('orders have no mail', orders.filter(order => !mailed.has(order))),
    ...report('jobs of one key have changed their order', customers.flatMap(pairsOf).filter(([a, b]) => numberOf(a) > numberOf(b)).map(([a, b]) => `${a.order} before ${b.order}`))
  ]
}

export function judgeFences ({ stock }: Books, entries: readonly Entry[], lost?: Lost): string[] {
  const noted = entriesOf(entries, 'stock')
  const stored = new Set(stock.map(({ token, revision }) => `${token} at ${revision}`))
  const before = noted.filter(({ at }) => at <= (lost?.to ?? Infinity))
  const highest = before.reduce((most, { token }) => Math.max(most, token), 0)
  const writes = [...stock, ...noted].sort((a, b) => a.revision - b.revision)
  return [
    ...report('an earlier holder has written after a later one', pairsOf(writes).filter(([a, b]) => b.token < a.token).map(([a, b]) => `${b.token} after ${a.token}`)),
    ...report('acknowledged fenced writes are lost', noted.filter(survives(lost)).map(({ token, revision }) => `${token} at ${revision}`).filter(write => !stored.has(write))),
    ...report('tokens have not risen with the restore', noted.filter(({ at, token }) => at > (lost?.to ?? Infinity) && token <= highest).map(({ token }) => String(token)))
  ]
}

/** Each tick runs at least once, and each of its attempts at most once. A restore repeats the ticks since its backup. */
export function judgeTicks (entries: readonly Entry[], lost?: Lost): string[] {
  const runs = entriesOf(entries, 'tick')
  const ticks = [...new Set(runs.map(({ tick }) => tick))].sort((a, b) => a - b)
  const attempts = groupsOf(runs, ({ tick, attempt, at }) => `${tick} ${attempt} ${at > (lost?.to ?? 0)}`)
  const time = (tick: number): string => new Date(tick).toISOString()
  return [
    ...report('cron ticks have not run', pairsOf(ticks).filter(([a, b]) => b - a !== TICK_MS).map(([a, b]) => `between ${time(a)} and ${time(b)}`)),
    ...report('attempts of cron ticks have run twice', attempts.filter(same => same.length > 1).map(([{ tick }]) => time(tick)))
  ]
}

/**
 * A process may lose a lock, job or cron run only after a failure, during its own shutdown, or if it was not responsive. A holder renews
 * after a third of the ttl. So it is not responsive if it stands still for another third.
 */
export function judgeLosses (entries: readonly Entry[], hadFailure: (from: number, to: number) => boolean): string[] {
  const [stalls, closings] = [entriesOf(entries, 'stall'), entriesOf(entries, 'closing')]
  const wrong = entriesOf(entries, 'lost').filter(({ at, pid }) => {
    // A job notices its loss when its work ends, which takes up to another ttl and a bit.
    const from = at - 2.5 * LEASE_MS
    // The note of a stall may come just after the loss.
    const hasStalled = stalls.some(stall => stall.pid === pid && stall.ms >= LEASE_MS / 3 && stall.at >= from && stall.at - stall.ms <= at)
    return !hasStalled && !hadFailure(at - LEASE_MS, at) && !closings.some(closing => closing.pid === pid && closing.at <= at)
  })
  return report('responsive processes have lost work, although nothing had failed', wrong.map(({ at, replica, what, why }) => {
    return `${replica} its ${what} at ${new Date(at).toISOString()}: ${why}`
  }))
}

/** A shorter life is mostly warm-up. */
const LONG_LIFE_MS = 30 * 60_000
/** Allowed growth from the middle third of a process's life to the last, in addition to 10 %. In bytes, or descriptors. */
const SLACK = { memory: 16e6, descriptors: 4, disk: 16e6 } as const

export interface Level { readonly replica: string, readonly what: keyof typeof SLACK, readonly thirds: readonly number[] }

/** Returns the median use in each third of the life of each process that has lived long. */
export function levelsOf (usage: readonly Usage[]): Level[] {
  const lives = groupsOf(usage, ({ pid }) => pid).filter(life => life[life.length - 1].at - life[0].at >= LONG_LIFE_MS)
  return lives.flatMap(life => (['memory', 'descriptors', 'disk'] as const).map(what => ({
    replica: life[0].replica,
    what,
    thirds: [0, 1, 2].map(i => {
      const third = life.slice(i * life.length / 3, (i + 1) * life.length / 3).map(sample => sample[what])
      return third.sort((a, b) => a - b)[third.length >> 1]
    })
  })))
}

export function judgeLevels (levels: readonly Level[]): string[] {
  const rising = levels.filter(({ what, thirds: [, middle, last] }) => last > 1.1 * middle + SLACK[what])
  return report('the use of resources does not level off', rising.map(({ replica, what, thirds }) => `${what} of ${replica}: ${thirds.join(', ')}`))
}
