import { expect, it } from 'vitest'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Queue } from '../../../src/index.js'

const MILLION = 1_000_000
const BATCH = 5_000
const ROUNDS = 9
const TAKES = 100

async function fill (queue: Queue, count: number, delay?: '1d'): Promise<void> {
  const items = Array.from({ length: Math.min(count, BATCH) }, () => ({ value: 'item', delay }))
  for (let pushed = 0; pushed < count; pushed += items.length) await queue.pushMany(items)
}

/** Returns the time for taking and acknowledging items one at a time, in ms. */
async function timeOfTakes (queue: Queue): Promise<number> {
  const start = performance.now()
  for (let i = 0; i < TAKES; i++) await (await queue.pop())[0].ack()
  return performance.now() - start
}

it('a million waiting or delayed items make a take no slower', async () => {
  await using nodes = await LocalNodes.start(['a'])
  const cluster = await nodes.all[0].join('/raft/large', { bootstrap: { mode: 'force' } })
  const queues = ['short', 'waiting', 'delayed'].map(name => cluster.queue(name))
  const [short, waiting, delayed] = queues
  await delayed.configure({ maxLength: 2 * MILLION })
  await fill(waiting, MILLION)
  await fill(delayed, MILLION, '1d')
  for (const queue of [short, delayed]) await fill(queue, ROUNDS * TAKES)
  expect([await waiting.counts(), await delayed.counts()]).toMatchObject([{ ready: MILLION }, { delayed: MILLION }])

  const times: number[][] = queues.map(() => [])
  for (let round = 0; round < ROUNDS; round++) for (const [i, queue] of queues.entries()) times[i].push(await timeOfTakes(queue))
  const [base, ...others] = times.map(all => all.sort((a, b) => a - b)[ROUNDS >> 1])
  const ratios = others.map(time => time / base)
  console.warn(`Time of a take ÷ that of a short queue, with waiting and with delayed items: ${ratios.map(ratio => ratio.toFixed(2)).join(', ')}`)
  for (const ratio of ratios) expect(ratio).toBeLessThan(1.5)
})
