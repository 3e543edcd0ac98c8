import { expect, it, vi } from 'vitest'
import { resolveJoinOptions } from '../../../src/api/options.js'
import { Turns } from '../../../src/base/async/turns.js'
import { Cluster } from '../../../src/node/member/cluster.js'
import { ManualClock } from '../support/manual-clock.js'
import type { ClusterHost } from '../../../src/node/member/cluster.js'

it.each(['leave', 'destroy', 'transferLeadership'] as const)('%s waits for a turn, which a stuck call gives up, and obeys its signal meanwhile', async call => {
  const clock = new ManualClock()
  const stuck = vi.fn(async () => { await new Promise(() => {}) })
  const host = {
    member: { checkOpen: () => {} }, node: { clock, procedures: new Turns(clock, 2, 1_000) }, options: resolveJoinOptions(), leave: stuck, destroy: stuck, admin: { transfer: stuck }
  }
  const begin = async (signal?: AbortSignal): Promise<void> => {
    const cluster = new Cluster(host as unknown as ClusterHost)
    await (call === 'transferLeadership' ? cluster[call](undefined, { signal }) : cluster[call]({ signal }))
  }
  for (let i = 0; i < 3; i++) void begin()
  const stop = new AbortController()
  const waiting = begin(stop.signal)
  await clock.advance(0)
  expect(stuck).toHaveBeenCalledTimes(2)
  stop.abort(new Error('no longer wanted'))
  await expect(waiting).rejects.toThrow('no longer wanted')
  await clock.advance(1_000)
  expect(stuck).toHaveBeenCalledTimes(3)
})
