import { BATCH, CALLS, calls, drain, inBatches, once } from './story.js'
import type { Stories, Story } from './story.js'

const log: Story = ({ cluster, size, value }) => {
  const events = cluster.eventLog('log')
  return {
    append: calls(async () => await events.append(value()), size),
    lastIndex: calls(async () => await events.lastIndex()),
    follow: async () => await drain(events.follow(), size),
    trim: once(size, async () => await events.trim(Number.MAX_SAFE_INTEGER)),
    'read after the trim': calls(async () => await events.read())
  }
}

const backlog = (optionsOf: (n: number) => { delay?: number, priority?: number }): Story => ({ cluster, size, value }) => {
  const queue = cluster.queue('queue')
  const take = async (limit: number): Promise<number> => (await Promise.all((await queue.pop({ limit })).map(async item => await item.ack()))).length
  return {
    push: async () => await inBatches(size, n => ({ value: value(), ...optionsOf(n) }), async items => await queue.pushMany(items)),
    'push, pop and ack beside it': calls(async () => await queue.push(value()).then(async () => await take(1)), CALLS, 1),
    'counts and peek': calls(async () => await Promise.all([queue.counts(), queue.peek({ limit: 10 })])),
    'promote and drain': async () => {
      await queue.promoteAll()
      let taken = 0
      for (let last = BATCH; last > 0; taken += last) last = await take(BATCH)
      return taken
    }
  }
}

const expiry: Story = ({ cluster, size, value }) => {
  const write = async (ttl: () => number): Promise<number> =>
    await inBatches(size, n => ({ type: 'set' as const, key: `key/${n}`, value: value(), ttl: ttl() }), async batch => await cluster.batch(batch))
  let endsAt = 0
  return {
    write: async () => {
      const began = Date.now()
      await write(() => 3_600_000)
      endsAt = Date.now() + 4 * (Date.now() - began) + 1_000
      return size
    },
    'write again, with one end': async () => await write(() => Math.max(1, endsAt - Date.now())),
    'delete at that end': async () => {
      await using watch = await cluster.watch({ prefix: 'key/' })
      if (Date.now() >= endsAt) throw new Error('The keys have expired while they were written: run nothing else on this machine')
      let deleted = 0
      for await (const { type } of watch) if (type === 'delete' && ++deleted === size) break
      return deleted
    },
    'list afterwards': calls(async () => await cluster.keys({ prefix: 'key/' }))
  }
}

/** The larger log has `most` events, and the other stories have a fifth as many items or keys. */
export function backlogs (most: number): Stories {
  const usual = (part: number): number => BATCH * Math.ceil(most * part / 10 / BATCH)
  return {
    log: [log, usual(1)],
    'delayed items': [backlog(n => ({ delay: 3_600_000 + n * 7_919 % 3_600_000 })), usual(1 / 5)],
    'items with priorities': [backlog(n => ({ priority: n * 7_919 % 256 })), usual(1 / 5)],
    'keys that expire': [expiry, usual(1 / 5)]
  }
}
