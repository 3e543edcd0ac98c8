import { describe, expect, it } from 'vitest'
import { describeNode } from '../../../src/mesh/peers/describe-node.js'
import { inMacrotask } from '../../../test/simulation/nodes/drain.js'
import { runStory } from '../../../test/simulation/nodes/everyday/run.js'
import { IDLE_MS } from '../../../test/simulation/nodes/platform/deployment.js'
import { PoolWorld } from '../../../test/simulation/nodes/pool/pool-world.js'
import { hostOf, namespace, Triangle } from '../../../test/simulation/nodes/triangle.js'
import type { PoolStatus } from '../../../src/api/api.js'
import type { EverydayWorld } from '../../../test/simulation/nodes/everyday/everyday-world.js'
import type { People } from '../../../test/simulation/nodes/everyday/people.js'
import type { SimNode } from '../../../test/simulation/nodes/sim-node.js'

/** Waits until all running members report this, and returns how long that took. */
function untilAllSay (triangle: Triangle, faultTolerance: number, faults?: string[]): number {
  const { scheduler, nodes } = triangle.world
  const began = scheduler.now
  triangle.until(`all say that ${faultTolerance} may fail`, () => nodes.filter(node => node.up && !node.isClient).every(node => {
    const stats = hostOf(node).cluster.stats()
    return stats.faultTolerance === faultTolerance && String(stats.faults) === String(faults)
  }))
  return scheduler.now - began
}

/** Returns a running node as a fault names it. */
const described = (node: SimNode): string => hostOf(node).cluster.members().filter(({ self }) => self).map(describeNode).join()

function wait (triangle: Triangle, ms: number): void { triangle.world.await('time passes', 2 * ms, async () => { await triangle.world.sleep(ms) }) }

/** Kills a node, and returns whether another one can still write. */
function writesWithout (triangle: Triangle, victim: SimNode, writer: SimNode): boolean {
  victim.crash()
  wait(triangle, 3_000)
  return triangle.await('the write ends', async () => await hostOf(writer).cluster.set('after', 'v').then(() => true, () => false))
}

const whyNotReady = (triangle: Triangle, ready: () => Promise<void>): string => {
  return triangle.await('the wait ends', async () => await ready().then(() => 'ready', (error: Error) => error.message))
}

describe('a follower with a frozen disk', () => {
  const stalled = (node: SimNode): string[] => [`node ${described(node)} has a disk that does not finish its writes`]

  function frozen (ms: number): Triangle {
    const triangle = new Triangle()
    untilAllSay(triangle, 1)
    triangle.cutOff.disk.stall(ms)
    triangle.await('the others write', async () => await hostOf(triangle.leader).cluster.set('k', 'v'))
    expect(untilAllSay(triangle, 0, stalled(triangle.cutOff))).toBeLessThan(5_000)
    return triangle
  }

  it('does not count and is not ready, and the group indeed needs both other voters', async () => {
    await inMacrotask(() => {
      const triangle = frozen(600_000)
      const { leader, between, cutOff, cluster } = triangle
      expect(cluster.stats().diskStalled).toBe(true)
      expect(whyNotReady(triangle, async () => { await cluster.ready({ timeout: 1_000 }) })).toMatch(/the disk of this node/)
      expect(whyNotReady(triangle, async () => { await hostOf(between).cluster.ready({ timeout: 1_000 }) })).toContain(stalled(cutOff)[0])
      expect(writesWithout(triangle, between, leader)).toBe(false)
    })
  })

  it('has the leader serve a watch and a wait for a lock that began earlier', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const [leader, { cluster, cutOff }] = [hostOf(triangle.leader).cluster, triangle]
      const held = triangle.await('the leader has the lock', async () => await leader.lock('lock'))
      const seen: string[] = []
      triangle.await('the waits begin', async () => {
        void cluster.lock('lock').then(() => seen.push('lock'))
        void (await cluster.watch({ key: 'k' })).nextBatch().then(() => seen.push('watch'))
        await triangle.world.sleep(1_000)
      })
      cutOff.disk.stall(600_000)
      const began = triangle.world.scheduler.now
      triangle.await('the others write', async () => await Promise.all([leader.set('k', 'v'), held.release()]))
      triangle.until('the waits end', () => seen.length === 2)
      expect(triangle.world.scheduler.now - began).toBeLessThan(5_000)
    })
  })

  it('counts again within seconds after the thaw, and the group then survives the loss of its leader', async () => {
    await inMacrotask(() => {
      const triangle = frozen(15_000)
      wait(triangle, triangle.cutOff.disk.stalledUntil - triangle.world.scheduler.now)
      expect(untilAllSay(triangle, 1)).toBeLessThan(2_000)
      expect(whyNotReady(triangle, async () => { await triangle.cluster.ready({ timeout: 1_000 }) })).toBe('ready')
      expect(writesWithout(triangle, triangle.leader, triangle.between)).toBe(true)
    })
  })

  it('does not count in an idle group of the same nodes', async () => {
    await inMacrotask(() => {
      const other = { ...namespace, name: '/raft/n2', group: '/raft/n2' }
      const triangle = new Triangle({ namespaces: [namespace, other] })
      const busy = (node: SimNode): ReturnType<typeof hostOf> => node.hosts.get(other.name) as ReturnType<typeof hostOf>
      triangle.await('the other group forms', async () => await busy(triangle.leader).cluster.set('k', 'v'))
      const followers = (): SimNode[] => triangle.world.nodes.filter(node => !node.isClient && !busy(node).leading && !hostOf(node).leading)
      // A later hand-over would wake the idle group.
      triangle.until('the leaders are balanced', () => followers().length === 1)
      wait(triangle, 10_000)
      const [victim] = followers()
      victim.disk.stall(10_000)
      triangle.await('the other group writes', async () => await busy(triangle.leader).cluster.set('k', 'w'))
      untilAllSay(triangle, 0, stalled(victim))
      expect(hostOf(triangle.leader).cluster.stats().quiesced).toBe(true)
      untilAllSay(triangle, 1)
    })
  })

  it('counts again after a restart with a disk that works', async () => {
    await inMacrotask(() => {
      const triangle = frozen(600_000)
      triangle.cutOff.crash()
      triangle.world.watch.started(triangle.cutOff)
      triangle.cutOff.start()
      expect(untilAllSay(triangle, 1)).toBeLessThan(5_000)
    })
  })
})

describe.each([['connections are refused', false], ['packets vanish', true]])('two followers that do not reach each other (%s)', (_, quiet) => {
  function apart (): Triangle {
    const triangle = new Triangle()
    const { between, cutOff } = triangle
    wait(triangle, 10_000)
    triangle.cut(between, cutOff, quiet)
    const [a, b] = [between, cutOff].sort((x, y) => x.peer < y.peer ? -1 : 1)
    const fault = `nodes ${described(a)} and ${described(b)} do not reach each other`
    expect(untilAllSay(triangle, 0, [fault])).toBeLessThan(7_000)
    expect(whyNotReady(triangle, async () => { await triangle.cluster.ready({ timeout: 1_000 }) })).toContain(fault)
    return triangle
  }

  it('are named, and the group indeed needs its leader', async () => {
    await inMacrotask(() => {
      const triangle = apart()
      expect(writesWithout(triangle, triangle.leader, triangle.between)).toBe(false)
    })
  })

  it('are known to the third node as soon as it leads again after a restart', async () => {
    await inMacrotask(() => {
      const triangle = apart()
      const { leader, world } = triangle
      leader.crash()
      world.watch.started(leader)
      leader.start()
      triangle.until('it has a leader', () => hostOf(leader)?.leader !== undefined)
      triangle.await('it leads', async () => { await hostOf(leader).cluster.transferLeadership(leader.peer) })
      expect(whyNotReady(triangle, async () => { await hostOf(leader).cluster.ready({ timeout: 10_000 }) })).toMatch(/no voter may fail/)
    })
  })

  it('count again within seconds after the repair, and the group then survives the loss of its leader', async () => {
    await inMacrotask(() => {
      const triangle = apart()
      triangle.world.mesh.healAll()
      expect(untilAllSay(triangle, 1)).toBeLessThan(2_000)
      expect(writesWithout(triangle, triangle.leader, triangle.between)).toBe(true)
    })
  })
})

describe('a follower that restarts', () => {
  it.each([0, 1_000, 3_000, 20_000])('is not taken for a broken path after %i ms', async downMs => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const { leader, cutOff, world } = triangle
      wait(triangle, 10_000)
      cutOff.crash()
      if (downMs > 0) wait(triangle, downMs)
      world.watch.started(cutOff)
      cutOff.start()
      const end = world.scheduler.now + 8_000
      triangle.until('it has settled', () => {
        expect(leader.shared.health?.facts.paths).toEqual([])
        return world.scheduler.now > end
      })
      expect(untilAllSay(triangle, 1)).toBeLessThan(100)
    })
  })
})

describe('one of three nodes that is down', () => {
  it.each([100, 1_000, 4_000, 12_000])('is named by a wait of %i ms on each member and on a client', async timeout => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const { leader, between, cutOff } = triangle
      const client = triangle.client(leader, between)
      triangle.await('the client is connected', async () => await client.set('k', 'v'))
      cutOff.crash()
      for (const waiter of [hostOf(between).cluster, hostOf(leader).cluster, client]) {
        const why = whyNotReady(triangle, async () => { await waiter.ready({ timeout }) })
        expect(why).toContain(`node ${cutOff.name}`)
        for (const innocent of ['majority', leader.peer, between.peer]) expect(why).not.toContain(innocent)
      }
    })
  })
})

describe('a node of a pool with a frozen disk', () => {
  it.each([0, 1, 2])('is named by the status, and its copies do not count until the thaw (node %i)', async index => {
    await inMacrotask(() => {
      // After `repairAfter`, the node would count as lost.
      const world = new PoolWorld(1, { nodes: 3, optionsOf: () => ({ repairAfter: 60_000 }) })
      const [frozen, asked] = [world.nodes[index], world.nodes[(index + 1) % 3]]
      const statusAfter = (ms: number): PoolStatus | undefined => {
        world.pass(ms)
        return world.await('the status', 20_000, async () => await world.call(asked, 'status', async pool => await pool.status()))
      }
      world.begin(world.nodes)
      world.await('a write', 20_000, async () => await world.write(asked, 'a'))
      world.whenWhole()
      frozen.disk.stall(40_000)
      world.await('another write', 20_000, async () => await world.write(asked, 'a'))
      const alarms = [expect.stringContaining(`The disk of node ${frozen.name}`)]
      for (const ms of [10_000, 15_000]) expect(statusAfter(ms)).toMatchObject({ lacking: [{ name: 'a', copies: 2, hasMajority: true }], alarms })
      expect(statusAfter(frozen.disk.stalledUntil - world.scheduler.now + 3_000)).toMatchObject({ lacking: [], alarms: [] })
      world.finish()
    })
  })
})

describe('the leader of an idle group that stops', () => {
  it.each([0, 1, 2, 3])('is not held up by follower %i, whose disk has just stalled', async index => {
    let stopMs = Infinity
    const run = async (people: People, { plan }: EverydayWorld): Promise<void> => {
      await people.start(people.all)
      await people.ready(...people.all)
      await people.sleep(10_000)
      const [idle, busy] = plan.namespaces.map(({ name }) => name)
      const leader = people.all.find(node => people.handle(node, idle).state() === 'leader') as SimNode
      const frozen = people.all.filter(node => node !== leader)[index]
      frozen.disk.stall(60_000)
      // The node notices the stall by a write to another group. This one fails if that node leads it.
      await people.handle(leader, busy).set('k', 'v').catch((error: Error) => { people.note(error.message) })
      await people.until('the leader knows of the stall', 20_000, () => people.handle(leader, idle).stats().faultTolerance === 1)
      const began = people.now
      await leader.hosts.get(idle)?.stop()
      stopMs = people.now - began
      await people.stop(leader)
      frozen.disk.heal()
      await people.start(leader)
    }
    const setting = { nodes: 5, namespaces: 2, founded: [[0, 1, 2, 3, 4]], thinkMs: IDLE_MS }
    await inMacrotask(() => runStory({ name: 'a leader stops', setting, run }, 1))
    expect(stopMs).toBeLessThan(500)
  })
})
