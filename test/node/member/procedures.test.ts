import { expect, it, vi } from 'vitest'
import { resolveJoinOptions } from '../../../src/api/options.js'
import { Turns } from '../../../src/base/async/turns.js'
import { Cluster } from '../../../src/node/member/cluster.js'
import { ManualClock } from '../support/manual-clock.js'
import type { ClusterHost } from '../../../src/node/member/cluster.js'

/** A node with two turns in each line, on which every procedure is stuck. Only `/raft/steady` is steady. */
function stuckNode () {
  const clock = new ManualClock()
  const stuck = vi.fn(async () => { await new Promise(() => {}) })
  const procedures = { steady: new Turns(clock, 2, 1_000), others: new Turns(clock, 2, 1_000) }
  const node = { clock, procedures, scheduler: { steady: new Set(['/raft/steady']) } }
  const clusterOf = (namespace = '/raft/other'): Cluster => new Cluster({
    namespace, member: { namespace, checkOpen: () => {} }, node, options: resolveJoinOptions(), leave: stuck, destroy: stuck, admin: { transfer: stuck }
  } as unknown as ClusterHost)
  return { clock, stuck, clusterOf }
}

const CALLS = ['leave', 'destroy', 'transferLeadership'] as const

async function begin (cluster: Cluster, call: typeof CALLS[number], signal?: AbortSignal): Promise<void> {
  await (call === 'transferLeadership' ? cluster[call](undefined, { signal }) : cluster[call]({ signal }))
}

it.each(CALLS)('%s waits for a turn, which a stuck call gives up, and obeys its signal meanwhile', async call => {
  const { clock, stuck, clusterOf } = stuckNode()
  for (let i = 0; i < 3; i++) void begin(clusterOf(), call)
  const stop = new AbortController()
  const waiting = begin(clusterOf(), call, stop.signal)
  await clock.advance(0)
  expect(stuck).toHaveBeenCalledTimes(2)
  stop.abort(new Error('no longer wanted'))
  await expect(waiting).rejects.toThrow('no longer wanted')
  await clock.advance(1_000)
  expect(stuck).toHaveBeenCalledTimes(3)
})

it.each(CALLS)('%s of a steady namespace does not wait behind a crowd of others', async call => {
  const { clock, stuck, clusterOf } = stuckNode()
  for (let i = 0; i < 10; i++) void begin(clusterOf(), call)
  void begin(clusterOf('/raft/steady'), call)
  await clock.advance(0)
  expect(stuck).toHaveBeenCalledTimes(3)
})

it('leave with a timeout of its own begins at once, so that it ends within that time', async () => {
  const { clock, stuck, clusterOf } = stuckNode()
  for (let i = 0; i < 10; i++) void clusterOf().leave({ timeout: 500 })
  await clock.advance(0)
  expect(stuck).toHaveBeenCalledTimes(10)
})
