import { describe, expect, it, vi } from 'vitest'
import { CommandStreams } from '../../../src/mesh/command-port.js'
import { inMacrotask } from './drain.js'
import { hostOf, Triangle } from './triangle.js'
import type { Plan } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { GroupHandle } from '../../../src/engine/index.js'

const ONE_WAY_MS = 20
const ACK_LAG_MS = 200
const groupOf = (node: SimNode): GroupHandle => hostOf(node).group as GroupHandle

/** Returns three distant members, whose acknowledgements take ten times as long as other messages. */
function distant (plan: Partial<Plan> = {}): Triangle {
  const network = { meanMs: 0.1, loss: 0, duplicate: 0, reorder: 0, quiet: 0, ackLagMs: ACK_LAG_MS }
  const triangle = new Triangle({ network, disk: { writeMs: 0, syncMs: 0.2 }, stepCosts: undefined, older: [], ...plan })
  const { world, cluster } = triangle
  for (const a of world.nodes) for (const b of world.nodes) world.mesh.slowWay(a, b, ONE_WAY_MS)
  triangle.await('the group has settled', async () => {
    await cluster.set('k', 'old')
    await world.sleep(5_000)
  })
  return triangle
}

/** Starts a write, and returns the time until the follower has applied it. */
function applyOn (triangle: Triangle, follower: SimNode, write: () => Promise<unknown>): number {
  const { world } = triangle
  const [before, beganAt] = [groupOf(follower).status().lastIndex, world.scheduler.now]
  triangle.await('the follower has applied the write', async () => {
    void write()
    while (groupOf(follower).status().applied <= before) await world.sleep(1)
  })
  return world.scheduler.now - beganAt
}

describe('a write that a voter forwards', () => {
  it('is applied there after one round trip, and reads on all members see it before the leader has committed it', async () => {
    await inMacrotask(() => {
      const triangle = distant()
      const { cluster, cutOff: writer, leader, between } = triangle
      expect(applyOn(triangle, writer, async () => await cluster.set('k', 'new'))).toBeLessThan(3 * ONE_WAY_MS)
      expect(groupOf(leader).status().commit).toBeLessThan(groupOf(writer).status().commit)
      const get = async (node: SimNode): Promise<[string, number]> => {
        const beganAt = triangle.world.scheduler.now
        const value = await hostOf(node).cluster.get('k')
        return [Buffer.from(value ?? []).toString(), triangle.world.scheduler.now - beganAt]
      }
      const [onLeader, onFollower] = triangle.await('both read', async () => await Promise.all([leader, between].map(get)))
      expect([onLeader[0], onFollower[0]]).toEqual(['new', 'new'])
      expect(onFollower[1]).toBeLessThan(3 * ONE_WAY_MS)
    })
  })

  it('gets an offer only if the link is long, however late the leader responds', async () => {
    await inMacrotask(() => {
      const triangle = distant({ network: { meanMs: 0.1, loss: 0, duplicate: 0, reorder: 0, quiet: 0 } })
      const { world, cluster, cutOff: writer } = triangle
      const write = (value: string): number => {
        triangle.await('the last response has arrived', async () => { await world.sleep(10 * ONE_WAY_MS) })
        return applyOn(triangle, writer, async () => await cluster.set('k', value))
      }
      for (const value of ['first', 'second']) expect(write(value)).toBeGreaterThan(4 * ONE_WAY_MS)
      using measured = vi.spyOn(CommandStreams.prototype, 'roundTripMs').mockReturnValue(2 * ONE_WAY_MS)
      expect(write('third')).toBeLessThan(3 * ONE_WAY_MS)
      expect(measured).toHaveBeenCalled()
    })
  })

  it('does not delay the confirmation that renews a lease', async () => {
    await inMacrotask(() => {
      const triangle = distant()
      const { cluster, cutOff: writer, leader } = triangle
      applyOn(triangle, writer, async () => await cluster.set('k', 'new'))
      triangle.await('the leader is confirmed', async () => { await groupOf(leader).confirmLeader() })
      expect(groupOf(leader).status().commit).toBeLessThan(groupOf(writer).status().commit)
    })
  })
})
