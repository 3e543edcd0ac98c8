import { setTimeout } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { createNode } from '../../../src/index.js'

const NS = '/raft/keys'
const KEYS = ['a', 'b', 'c', 'd', 'e']
const STEPS = Array.from({ length: 20 }, (_, step) => step)

interface Job { key: string, step: number }

it('handles the items of each key in order with several workers, through failures, a lost worker and a killed leader', async () => {
  await using mesh = await Mesh.create({ prefix: 'raftmesh-keys-' })
  await mesh.startAll(['a', 'b', 'c'])
  await mesh.joinAll(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  const leader = await mesh.leader(NS)
  const nodes = await Promise.all([1, 2, 3].map(async () => await createNode({ bootstrap: mesh.nodes.map(node => node.address) })))
  onTestFinished(async () => { await Promise.all(nodes.map(async node => { await node.stop() })) })
  const queues = nodes.map(node => node.client(NS).json<Job>().queue('jobs'))
  const [queue] = queues
  await queue.configure({ maxAttempts: 0 })
  await queue.pushMany(STEPS.flatMap(step => KEYS.map(key => ({ value: { key, step }, key, priority: step % 3, delay: step === 4 ? 200 : 0 }))))
  // This consumer never reports anything, so its items return when their visibility ends.
  expect(await queue.pop({ limit: 2, visibility: 2_000 })).toHaveLength(2)

  const started: Job[] = []
  const stop = new AbortController()
  const workers = queues.map(async one => {
    await one.consume(async ({ value, attempts }) => {
      started.push(value)
      await setTimeout(10)
      if (value.step % 5 === 2 && attempts === 1) throw new Error('not yet')
    }, { concurrency: 3, visibility: 5_000, retry: { delay: 50 }, onError: () => {}, signal: stop.signal })
  })
  await vi.waitUntil(() => started.length >= 25, { timeout: 60_000, interval: 5 })
  await leader.kill()
  await vi.waitFor(async () => {
    expect(await queue.counts()).toEqual({ ready: 0, delayed: 0, taken: 0, dead: 0, paused: false })
  }, { timeout: 120_000, interval: 200 })
  stop.abort()
  await Promise.all(workers)

  for (const key of KEYS) {
    const steps = started.filter(job => job.key === key).map(({ step }) => step)
    // An item may run again, but never after the next one has begun.
    expect(steps.filter((step, i) => step !== steps[i - 1]), key).toEqual(STEPS)
  }
}, 240_000)
