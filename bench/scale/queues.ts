import { BATCH, CALLS, calls, inBatches, nameOf, once, times } from './story.js'
import type { Stories, Story } from './story.js'
import type { ItemOptions, Queue, QueueItem } from '../../src/index.js'

/** Consumes `count` items. */
async function consume (queue: Queue, count: number, concurrency = BATCH): Promise<number> {
  const done = new AbortController()
  let handled = 0
  await queue.consume(() => { if (++handled === count) done.abort() }, { concurrency, signal: done.signal })
  return count
}

/** Reads all pages of a list, and returns the number of items. */
async function pages (list: (page: { limit: number, after?: number }) => Promise<ReadonlyArray<{ sequence: number }>>): Promise<number> {
  let count = 0
  for (let page = await list({ limit: BATCH }); page.length > 0; page = await list({ limit: BATCH, after: page[page.length - 1].sequence })) count += page.length
  return count
}

const queues: Story = ({ cluster, size, value, stack }) => {
  const queue = (n: number): Queue => cluster.queue(nameOf(n % size))
  const idle = new AbortController()
  stack.defer(() => { idle.abort() })
  return {
    push: calls(async n => await queue(n).push(value(), { delay: n % 2 * 3_600_000 }), size),
    'configure and setLimits': calls(async n => await Promise.all([queue(n).configure({ maxAttempts: 3 }), queue(n).setLimits({ concurrency: 5 })]), size),
    'counts, settings and limits': calls(async n => await Promise.all([queue(n).counts(), queue(n).settings(), queue(n).limits()])),
    'pause and resume': calls(async n => await queue(n).pause().then(async () => await queue(n).resume())),
    stats: calls(() => cluster.stats()),
    'consume each': once(size, async () => {
      const handled = Promise.withResolvers<void>()
      let left = size / 2
      for (let n = 0; n < size; n++) queue(n).consume(() => { if (--left === 0) handled.resolve() }, { signal: idle.signal }).catch(handled.reject)
      await handled.promise
    }),
    'push and consume beside them': once(CALLS, async () =>
      await Promise.all([consume(cluster.queue('other'), CALLS, 1), times(CALLS, async () => await cluster.queue('other').push(value()), 1)])),
    delete: calls(async n => { idle.abort(); await queue(n).delete() }, size)
  }
}

const items = (optionsOf: (n: number) => ItemOptions): Story => ({ cluster, size, value }) => {
  const queue = cluster.queue('queue')
  const push = async (): Promise<number> => await inBatches(size, n => ({ value: value(), ...optionsOf(n) }), async batch => await queue.pushMany(batch))
  const any = (n: number): number => 1 + n * 7_919 % size
  return {
    push: async () => await queue.configure({ keep: { count: size } }).then(push),
    get: calls(async n => await queue.get(any(n))),
    'counts and peek': calls(async () => await Promise.all([queue.counts(), queue.peek({ limit: 10 })])),
    remove: calls(async n => await queue.remove(any(n)), CALLS / 2),
    consume: async () => await consume(queue, size - CALLS / 2),
    'list the finished': async () => await pages(async page => await queue.finished.list(page)),
    'list the newest ten': calls(async () => await queue.finished.list({ newest: true, limit: 10 })),
    'result and remove': calls(async n => await queue.result(any(CALLS + n)).then(async () => await queue.finished.remove(any(CALLS + n)))),
    'purge the finished': async () => await queue.finished.purge(),
    'push again, and purge': once(size, async () => await push().then(async () => await queue.purge())),
    delete: once(size, async () => await queue.delete())
  }
}

const states: Story = ({ cluster, size, value }) => {
  const queue = cluster.queue('queue')
  const taken: QueueItem[] = []
  const take = async (): Promise<number> => BATCH * await times(size / BATCH, async () => taken.push(...await queue.pop({ limit: BATCH, visibility: '1h' })), 1)
  const list = (state: Parameters<Queue['list']>[0]) => async () => await pages(async page => await queue.list(state, page))
  return {
    push: async () => await inBatches(size, n => ({ value: value(), priority: n % 4 }), async batch => await queue.pushMany(batch)),
    'list the ready': list('ready'),
    pop: take,
    'list the taken': list('taken'),
    'counts of the taken': calls(async () => await queue.counts()),
    'extend and progress': calls(async n => await Promise.all([taken[n].extend(), queue.taken.progress(taken[n].token, taken[n].sequence, n)])),
    'release with a delay': calls(async n => await taken[n].release({ delay: '1h' }), size),
    'list the delayed': list('delayed'),
    promote: calls(async n => await queue.promote(taken[n].sequence)),
    'promoteAll and pop': async () => await queue.promoteAll().then(take),
    fail: calls(async n => await taken[size + n].fail(new Error('failed'), { final: true }), size),
    'list the dead': async () => await pages(async page => await queue.deadLetters.list(page)),
    'counts of the dead': calls(async () => await queue.counts()),
    'retry or remove a dead letter': calls(async n => await queue.deadLetters[n % 2 === 0 ? 'retry' : 'remove']([taken[n].sequence])),
    redrive: async () => await queue.deadLetters.redrive()
  }
}

const consumers: Story = ({ cluster, size, value }) => {
  const queue = cluster.queue('queue')
  return {
    'wait for an item each': once(size, async () => await Promise.all([
      times(size, async () => await (await queue.pop({ wait: '10m' }))[0].ack(), size),
      times(size, async () => await queue.push(value()), 1)
    ])),
    'wait for a result each': once(size, async () => {
      await queue.configure({ keep: { count: size } })
      const pushed = await queue.pushMany(Array.from({ length: size }, () => ({ value: value() })))
      await Promise.all([...pushed.map(async ({ sequence }) => await queue.result(sequence)), consume(queue, size, 1)])
    })
  }
}

export const QUEUES: Stories = {
  'many queues': [queues, 200],
  'items with ids': [items(n => ({ id: nameOf(n), pendingId: nameOf(n) })), 1_000],
  'items with a key each': [items(n => ({ key: nameOf(n) })), 1_000],
  'items with ten keys': [items(n => ({ key: nameOf(n % 10) })), 500],
  'taken, delayed and dead items': [states, 500],
  'waiting consumers': [consumers, 50]
}
