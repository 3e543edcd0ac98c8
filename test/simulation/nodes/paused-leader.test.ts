import { describe, expect, it } from 'vitest'
import { inMacrotask } from './drain.js'
import { hostOf, namespace, Triangle } from './triangle.js'
import { timeLimit } from '../../../src/base/async/signals.js'
import type { SimNode } from './sim-node.js'
import type { Cluster } from '../../../src/member/cluster.js'

/** Election timeouts within which a new leader must be known. */
const TIMEOUTS = 5

const isQuiet = (node: SimNode): boolean => hostOf(node).group?.status().quiesced === true

function untilQuiet (triangle: Triangle): void {
  triangle.until('the group is quiet', () => [triangle.leader, triangle.between, triangle.cutOff].every(isQuiet))
}

/** A paused node keeps its links in the simulation, so only the requests can show that it serves nobody. */
describe('the leader of a quiet group', () => {
  it.each<[string, (cluster: Cluster, lease: number, soon: AbortSignal) => Promise<unknown>]>([
    ['a write', async cluster => await cluster.set('k', 'v')],
    ['a write that its caller soon gives up', async (cluster, _, soon) => await cluster.set('k', 'v', { signal: soon })],
    ['a keep-alive', async (cluster, lease) => await cluster.leases.keepAlive(lease)],
    ['a live message', async cluster => await cluster.publish('topic', 'hello')]
  ])('is replaced within a few election timeouts if it is paused and a follower forwards %s', async (_, request) => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const { world, leader, between, cutOff, cluster } = triangle
      const lease = triangle.await('a lease is granted', async () => await cluster.leases.grant({ ttl: 3_600_000 }))
      untilQuiet(triangle)
      leader.alive.pause()
      const pausedAt = world.scheduler.now
      const outcome = Promise.allSettled([request(cluster, lease.id, timeLimit(cutOff.alive.clock, namespace.election / 10))])
      triangle.until('another member leads', () => hostOf(between).leading || hostOf(cutOff).leading)
      expect(world.scheduler.now - pausedAt).toBeLessThan(TIMEOUTS * namespace.election)
      triangle.await('the request ends', async () => await outcome)
      triangle.await('the follower writes', async () => await cluster.set('k', 'later'))
    })
  })

  it('stays the leader if it is only slow, and the group becomes quiet again', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const { world, leader, cluster } = triangle
      untilQuiet(triangle)
      const { term } = cluster.stats()
      leader.alive.pause()
      world.scheduler.after(namespace.election, () => { leader.alive.resume(false) })
      triangle.await('the follower writes', async () => await cluster.set('k', 'v'))
      untilQuiet(triangle)
      expect(cluster.stats().term).toBe(term)
    })
  })

  it('is not woken by a follower that waits for live messages', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const { world, leader, cluster } = triangle
      const subscription = triangle.await('the follower subscribes', async () => await cluster.subscribe('topic'))
      const message = subscription.next()
      untilQuiet(triangle)
      const round = (): number | undefined => hostOf(leader).group?.status().round
      const before = round()
      triangle.await('time passes', async () => { await world.sleep(TIMEOUTS * namespace.election) })
      expect(round()).toBe(before)
      triangle.await('the message arrives', async () => await Promise.all([hostOf(leader).cluster.publish('topic', 'hello'), message]))
    })
  })
})
