import { describe, expect, it } from 'vitest'
import { inMacrotask } from './drain.js'
import { hostOf, namespace, Triangle } from './triangle.js'
import type { SimNode } from './sim-node.js'

const toleranceAt = (node: SimNode): number | undefined => hostOf(node).cluster.stats().faultTolerance
const termAt = (node: SimNode): number => hostOf(node).cluster.stats().term

/** Returns each fault tolerance that the nodes report in a later term, until all of them report `last`. */
function reportedAfterElection (triangle: Triangle, nodes: SimNode[], last: number, cause: () => unknown): number[] {
  const term = termAt(nodes[0])
  const seen = new Set<number | undefined>()
  const watch = async (): Promise<void> => {
    do {
      await triangle.world.sleep(1)
      for (const node of nodes) if (termAt(node) > term) seen.add(toleranceAt(node))
    } while (!nodes.every(node => termAt(node) > term && toleranceAt(node) === last))
  }
  triangle.await(`all say that ${last} may fail`, async () => await Promise.all([cause(), watch()]))
  return [...seen].filter(tolerance => tolerance !== undefined)
}

const handOver = ({ leader, between }: Triangle) => async () => { await hostOf(leader).cluster.transferLeadership(between.peer) }

describe('under a new leader', () => {
  it('nobody counts the old leader, whose machine has gone silent', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const others = [triangle.between, triangle.cutOff]
      triangle.until('all voters count', () => others.every(node => toleranceAt(node) === 1))
      const silence = (): void => { for (const node of others) triangle.cut(triangle.leader, node, true) }
      expect(reportedAfterElection(triangle, others, 0, silence)).toEqual([0])
    })
  })

  it('nobody counts a voter whose node runs, but has closed the namespace', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const others = [triangle.leader, triangle.between]
      triangle.until('all voters count', () => others.every(node => toleranceAt(node) === 1))
      triangle.await('one closes', async () => { await triangle.cluster.close() })
      triangle.until('it is missed', () => others.every(node => toleranceAt(node) === 0))
      expect(reportedAfterElection(triangle, others, 0, handOver(triangle))).toEqual([0])
    })
  })

  it('a healthy group reports no fault, and knows that it is safe without waiting for a timer', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const { leader, between, cutOff, world: { scheduler } } = triangle
      const all = [leader, between, cutOff]
      triangle.until('all voters count', () => all.every(node => toleranceAt(node) === 1))
      const began = scheduler.now
      expect(reportedAfterElection(triangle, all, 1, handOver(triangle))).toEqual([1])
      expect(scheduler.now - began).toBeLessThan(namespace.election / 2)
    })
  })
})

it('a follower learns at once that another one has closed the namespace', async () => {
  await inMacrotask(() => {
    const triangle = new Triangle()
    const { between, world: { scheduler } } = triangle
    triangle.await('the group is ready', async () => { await triangle.cluster.ready() })
    triangle.await('it comes to rest', async () => { await triangle.world.sleep(10_000) })
    expect(toleranceAt(between)).toBe(1)
    triangle.await('one closes', async () => { await triangle.cluster.close() })
    const closedAt = scheduler.now
    triangle.until('it is missed', () => toleranceAt(between) === 0)
    expect(scheduler.now - closedAt).toBeLessThan(namespace.election / 2)
  })
})
