import { describe, expect, it } from 'vitest'
import { MAX_PATIENCE } from '../../../../src/formation/index.js'
import { inMacrotask } from '../drain.js'
import { runStory } from './run.js'
import type { People } from './people.js'
import type { SimNode } from '../sim-node.js'

interface Cast { readonly hub: SimNode, readonly lost: SimNode, readonly replicas: readonly SimNode[] }

/** Three replicas have two bootstrap nodes. Returns the simulated time of a founding that begins after `before`. */
async function foundingMs (before: (people: People, cast: Cast) => Promise<void>): Promise<number> {
  let ms = NaN
  await inMacrotask(() => runStory({
    name: 'a namespace is founded without one bootstrap node',
    setting: { nodes: 5, entries: machine => machine < 2 ? [0] : [0, 1], plain: [0, 1, 2, 3, 4], join: { bootstrap: { mode: 'expect', expect: 3 } } },
    run: async (people, world) => {
      const [hub, lost, ...replicas] = people.all
      const [plan] = world.plan.namespaces
      await people.start(people.all)
      await people.sleep(5_000)
      await before(people, { hub, lost, replicas })
      const begin = people.now
      for (const node of replicas) {
        node.wanted.set(plan.name, plan)
        node.join(plan)
      }
      await people.until('a group is founded', 2 * MAX_PATIENCE, () => people.leader() !== undefined)
      ms = people.now - begin
      await people.ready(...replicas)
    }
  }, 1))
  return ms
}

describe('a founding without one bootstrap node', () => {
  it('does not wait again if that node has been down for long', async () => {
    expect(await foundingMs(async (people, { lost }) => {
      await people.kill(lost)
      await people.sleep(2 * MAX_PATIENCE)
    })).toBeLessThan(MAX_PATIENCE / 6)
  })

  it('waits if that node has been back meanwhile', async () => {
    expect(await foundingMs(async (people, { lost }) => {
      await people.kill(lost)
      await people.sleep(2 * MAX_PATIENCE)
      await people.start(lost)
      await people.sleep(10_000)
      await people.kill(lost)
    })).toBeGreaterThan(MAX_PATIENCE * 0.9)
  })

  it('waits if the founders were paused', async () => {
    expect(await foundingMs(async (people, { lost, replicas }) => {
      await people.kill(lost)
      await people.sleep(2_000)
      for (const node of replicas) people.pause(node)
      await people.sleep(2 * MAX_PATIENCE)
      for (const node of replicas) people.resume(node)
    })).toBeGreaterThan(MAX_PATIENCE * 0.9)
  })

  it('waits if the founders were cut off', async () => {
    expect(await foundingMs(async (people, { hub, lost, replicas }) => {
      await people.kill(lost)
      for (const node of replicas) people.cut(node, hub)
      await people.sleep(2 * MAX_PATIENCE)
      for (const node of replicas) people.heal(node, hub)
    })).toBeGreaterThan(MAX_PATIENCE * 0.9)
  })
})
