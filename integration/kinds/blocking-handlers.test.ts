/** Handlers that block the event loop of their process. */
import { randomBytes } from 'node:crypto'
import { describe, expect, it, vi } from 'vitest'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from './kinds.js'
import type { Cluster } from '../../src/index.js'

const block = (ms: number): void => { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms) }

describe.each(KINDS)('with %s', kind => {
  async function start (nodes: Nodes, warnings: string[]): Promise<Cluster> {
    const node = await nodes.add(kind, 'a', { logger: keepingWarnings(warnings) })
    return await node.join('/raft/jobs', { ...ALONE, encryptionKey: randomBytes(32) })
  }

  it('jobs that together block for longer than their visibility run once each', async () => {
    await using nodes = await Nodes.create()
    const warnings: string[] = []
    const queue = (await start(nodes, warnings)).json<number>().queue('reports')
    await queue.pushMany(Array.from({ length: 16 }, (_, value) => ({ value })))
    const [runs, stop] = [[] as number[], new AbortController()]
    const consuming = queue.consume(async ({ value }) => {
      await Promise.resolve()
      runs.push(value)
      block(400)
    }, { concurrency: 16, visibility: 4_800, signal: stop.signal })
    await vi.waitFor(async () => { expect(await queue.counts()).toMatchObject({ ready: 0, taken: 0 }) }, { ...WAIT, interval: 500 })
    stop.abort()
    await consuming
    expect(runs).toEqual([...Array(16).keys()])
    expect(warnings.filter(line => line.includes('lost'))).toEqual([])
  })

  it('a cron run that blocks for longer than its ttl warns, ends at its limit, and later ticks run', async () => {
    await using nodes = await Nodes.create()
    const warnings: string[] = []
    const { cron } = await start(nodes, warnings)
    await cron.add({ name: 'dump', schedule: { every: '1s' }, delivery: 'at-least-once', maxExpiries: 2 })
    const ticks: number[] = []
    await cron.run('dump', ({ tick }) => { if (ticks[ticks.push(tick.getTime()) - 1] === ticks[0]) block(3_000) }, { ttl: 2_000 })
    await vi.waitFor(() => { expect(new Set(ticks).size).toBeGreaterThan(1) }, WAIT)
    expect((await cron.history('dump')).at(-1)).toMatchObject({ state: 'lost', attempt: 2 })
    const [, blockedMs] = /worker of cron job dump has lost its lease.* about (\d+) ms: its ttl is 2000 ms.* Raise ttl/.exec(warnings.join('\n')) ?? []
    expect(Number(blockedMs)).toBeGreaterThanOrEqual(2_990)
  })

  it('the holder of a lock and a consumer name their options, and a holder that is not blocked warns of nothing', async () => {
    await using nodes = await Nodes.create()
    const warnings: string[] = []
    const cluster = await start(nodes, warnings)
    const [revoked, blocked] = [await cluster.lock('revoked', { ttl: '30s' }), await cluster.lock('blocked', { ttl: 1_500 })]
    await cluster.leases.revoke((await cluster.read(revoked.key)).row!.lease)
    await cluster.queue('q').push('x')
    const stop = new AbortController()
    await cluster.queue('q').consume(() => {
      stop.abort()
      block(2_000)
    }, { visibility: 1_500, signal: stop.signal })
    await Promise.all([revoked.release(), blocked.release()])
    await vi.waitFor(() => {
      expect(warnings.filter(line => line.includes('has lost its lease')).sort())
        .toEqual([expect.stringMatching(/The lock "blocked" .* Raise ttl/), expect.stringMatching(/a consumer of queue q .* Raise visibility/)])
    }, WAIT)
  })
})
