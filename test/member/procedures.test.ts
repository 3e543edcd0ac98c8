import { expect, it, vi } from 'vitest'
import { resolveJoinOptions } from '../../src/api/options.js'
import { TaskLimit } from '../../src/scheduling/task-limit.js'
import { Cluster } from '../../src/member/cluster.js'
import { inTurn } from '../../src/requests/member/procedures.js'
import { ManualClock } from '../node/support/manual-clock.js'
import type { ProcedureOptions } from '../../src/requests/member/procedures.js'
import type { ClusterHost } from '../../src/member/cluster-host.js'

/** A node with two turns, on which every procedure is stuck. */
function stuckNode () {
  const clock = new ManualClock()
  const stuck = vi.fn(async (..._: unknown[]) => { await new Promise(() => {}) })
  const node = { clock, procedures: new TaskLimit(2, { fromBothEnds: true, longestTurn: { clock, ms: 1_000 } }) }
  const clusterOf = (run = stuck): Cluster => {
    const begin = async (limits: ProcedureOptions): Promise<void> => { await inTurn(node, limits, run) }
    const transfer = async (_to: unknown, limits: ProcedureOptions): Promise<void> => { await begin(limits) }
    const host = { member: { checkOpen: () => {} }, node, options: resolveJoinOptions(), leave: begin, destroy: begin, transfer }
    return new Cluster(host as unknown as ClusterHost)
  }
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

it.each(CALLS)('%s gets one of the next two turns, although a crowd of stuck calls waits', async call => {
  const { clock, clusterOf } = stuckNode()
  for (let i = 0; i < 100; i++) void begin(clusterOf(), call)
  await clock.advance(2_500)
  const healthy = vi.fn(async () => {})
  void begin(clusterOf(healthy), call)
  await clock.advance(1_000)
  expect(healthy).toHaveBeenCalledOnce()
})

it.each(CALLS)('%s gets a turn, although newer calls come faster than turns', async call => {
  const { clock, clusterOf } = stuckNode()
  const healthy = vi.fn(async () => {})
  for (let i = 0; i < 2; i++) void begin(clusterOf(), call)
  void begin(clusterOf(healthy), call)
  for (let i = 0; i < 20; i++) {
    void begin(clusterOf(), call)
    await clock.advance(100)
  }
  expect(healthy).toHaveBeenCalledOnce()
})

it('leave that fails in its turn is not begun again', async () => {
  const leave = vi.fn(async () => { throw new Error('refused') })
  await expect(stuckNode().clusterOf(leave).leave()).rejects.toThrow('refused')
  expect(leave).toHaveBeenCalledOnce()
})

it('leave begins without a turn after half of its timeout, with the other half', async () => {
  const { clock, stuck, clusterOf } = stuckNode()
  for (let i = 0; i < 5; i++) void clusterOf().leave({ timeout: 500 })
  await clock.advance(249)
  expect(stuck).toHaveBeenCalledTimes(2)
  await clock.advance(5_000)
  expect(stuck.mock.calls.map(([limits]) => limits)).toMatchObject([500, 500, 250, 250, 250].map(timeoutMs => ({ timeoutMs })))
})

it('leave without a timeout waits for its turn however long the crowd takes, and then has all of the default', async () => {
  const { clock, stuck, clusterOf } = stuckNode()
  for (let i = 0; i < 100; i++) void clusterOf().leave()
  await clock.advance(40_500)
  expect(stuck).toHaveBeenCalledTimes(82)
  await clock.advance(10_000)
  expect(stuck.mock.calls.map(([limits]) => limits)).toMatchObject(Array.from({ length: 100 }, () => ({ timeoutMs: 30_000 })))
})
