import { judgeFences, judgeJobs, judgeLevels, judgeLosses, judgeOrders, judgeTicks, levelsOf } from './judge.js'
import { SERVICE_MS } from './world.js'
import type { ShopWorld } from './world.js'

/** Stops the customers, waits for the last jobs, and compares the namespace with the receipts and the ledger. */
export async function audit (world: ShopWorld): Promise<void> {
  const { customers, platform: { replicas: [replica] }, timeline, ledger, lost } = world
  await customers.stop()
  await timeline.expect('all jobs have ended', SERVICE_MS, async () => await replica.call('backlog', {}) === 0)
  // Before the books, which must have every write that is noted.
  const entries = [...ledger.entries]
  const books = await replica.call('books', {}, SERVICE_MS)
  const violations = [
    ...judgeOrders(books.orders, customers.receipts, lost),
    ...judgeJobs(books, entries),
    ...judgeFences(books, entries, lost),
    ...judgeTicks(entries, lost),
    ...judgeLosses(entries, (from, to) => timeline.hadFailure(from, to)),
    ...judgeLevels(levelsOf(timeline.usage))
  ]
  for (const text of violations) if (!timeline.violations.some(earlier => earlier.text === text)) timeline.violation(text)
  await checkLostResults(world)
  timeline.journal.say(`audited ${books.orders.length} orders and ${books.stock.length} fenced writes`)
}

/** Customers still have the sequences of the orders that the restore has lost. They must not get the results of other orders. */
async function checkLostResults ({ customers, platform: { replicas: [replica] }, lost }: ShopWorld): Promise<void> {
  if (lost === undefined) return
  for (const receipt of customers.receipts.filter(({ at }) => at >= lost.from && at <= lost.to).slice(0, 10)) {
    await customers.hasResult(replica, receipt).catch((error: Error) => { if (error.name !== 'NoResultError') throw error })
  }
}
