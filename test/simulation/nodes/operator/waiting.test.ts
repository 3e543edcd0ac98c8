/** Which of two groups waits when they meet, and for how long. */
import { describe, expect, it } from 'vitest'
import { problemsOf } from '../../../../src/cli/commands/whole-node.js'
import { whyUnready } from '../../../../src/node/readiness/node-readiness.js'
import { inMacrotask } from '../drain.js'
import { findingClient } from '../finding-client.js'
import { NAME, OperatorWorld, SETTLE_MS } from './operator-world.js'
import type { JoinOptions } from '../../../../src/api/api.js'
import type { SimNode } from '../sim-node.js'

const DEPLOYMENT = { voters: 3, learners: 0, hasKey: false, hasOnSplit: false, removesSoon: false, meetsRoughly: false, clocksDiffer: false, acts: [] }

interface Group { readonly id: string, readonly nodes: SimNode[] }

class Site {
  readonly world = new OperatorWorld(1, DEPLOYMENT, {})

  /** Starts a group that reaches no other node. `prepare` may put data on the first machine. */
  found (size: number, options: JoinOptions = {}, prepare?: (node: SimNode) => void): Group {
    const { world } = this
    const nodes = Array.from({ length: size }, () => world.machine())
    world.cutOff(nodes, false)
    prepare?.(nodes[0])
    world.startAndWait(nodes[0], { bootstrap: { mode: prepare === undefined ? 'force' : 'join' }, ...options })
    for (const node of nodes.slice(1)) world.startAndWait(node, options)
    world.pass(3_000)
    return { id: world.hostOf(nodes[0])?.clusterId as string, nodes }
  }

  meet (): void {
    this.world.mesh.healAll()
    this.world.pass(20_000)
  }

  /** Returns for each group whether it takes a write. */
  serving (...groups: Group[]): boolean[] {
    const { world } = this
    return world.await('the writes end', SETTLE_MS, async () => await Promise.all(groups.map(async ({ nodes }) => {
      return await world.clusterOf(nodes[0]).set('probe', 'x').then(() => true, (error: Error) => {
        if (!error.message.includes('waits, because cluster')) throw error
        return false
      })
    })))
  }
}

const story = async <T>(play: (site: Site, world: OperatorWorld) => T): Promise<T> => await inMacrotask(() => {
  const site = new Site()
  return play(site, site.world)
})

describe('when two established groups meet', () => {
  it.each([[3, 5, [true, false]], [1, 3, [false, true]]])('with %i voters in the older and %i in the younger, they serve: %j', async (a, b, serving) => {
    expect(await story(site => {
      const groups = [site.found(a), site.found(b)]
      site.meet()
      return site.serving(...groups)
    })).toEqual(serving)
  })

  it.each([
    [2, 3, [0], [true, false]], [3, 1, [1], [false, true]], [2, 3, [0, 1], [true, false]]
  ])('with %i and %i voters, and a write in the groups %j before all restart, they serve: %j', async (a, b, written, serving) => {
    expect(await story((site, world) => {
      const groups = [site.found(a), site.found(b)]
      site.serving(...written.map(i => groups[i]))
      world.pass(1_000)
      for (const { nodes } of groups) {
        for (const node of nodes) node.crash()
        for (const node of nodes) world.start(node)
      }
      site.meet()
      return site.serving(...groups)
    })).toEqual(serving)
  })

  it.each<[string, JoinOptions]>([
    ['anybody may join', { admission: 'open' }],
    ['neither would admit the other', { admission: () => false }]
  ])('both go on with the alarm if %s', async (_, options) => {
    expect(await story((site, world) => {
      const groups = [site.found(1, options), site.found(1, options)]
      site.meet()
      return [site.serving(...groups), groups.map(({ nodes }) => world.clusterOf(nodes[0]).stats().otherGroups.length)]
    })).toEqual([[true, true], [1, 1]])
  })

  it('the wait survives a restart of all, lasts while the other group works, and ends a minute after that has gone', async () => {
    expect(await story((site, world) => {
      const [old, young] = [site.found(3), site.found(3)]
      site.meet()
      for (const node of young.nodes) node.crash()
      world.cutOff(young.nodes)
      for (const node of young.nodes) world.start(node)
      world.pass(20_000)
      const afterRestart = site.serving(young)
      site.meet()
      world.pass(120_000)
      const later = site.serving(old, young)
      // One member is no working group.
      for (const node of old.nodes.slice(1)) node.crash()
      world.pass(40_000)
      const soon = site.serving(young)
      world.pass(25_000)
      return { afterRestart, later, soon, gone: site.serving(young) }
    })).toEqual({ afterRestart: [false], later: [true, false], soon: [false], gone: [true] })
  })

  it('the wait ends although the program restarts every 12 s, but not if the other group has come back meanwhile', async () => {
    expect(await story((site, world) => {
      const [old, young] = [site.found(1), site.found(1)]
      const restartFor = (ms: number): void => {
        for (let passed = 0; passed < ms; passed += 12_000) {
          young.nodes[0].crash()
          world.start(young.nodes[0])
          world.pass(12_000)
        }
      }
      site.meet()
      old.nodes[0].crash()
      restartFor(36_000)
      world.start(old.nodes[0])
      restartFor(24_000)
      old.nodes[0].crash()
      restartFor(36_000)
      const soon = site.serving(young)
      restartFor(36_000)
      return [soon, site.serving(young)]
    })).toEqual([[false], [true]])
  })

  it('one that has given way says so, also when the other group is lost before it has the data', async () => {
    const { found, winner } = await story((site, world) => {
      const groups = [site.found(1, { onSplit: 'keep-both' }), site.found(1, { onSplit: 'keep-both' })]
      const [winner, loser] = groups.sort((a, b) => a.id < b.id ? -1 : 1)
      const cluster = world.clusterOf(loser.nodes[0])
      world.mesh.healAll()
      world.until('the group gives way', SETTLE_MS, () => cluster.stats().hasGivenWay === true)
      winner.nodes[0].crash()
      world.pass(120_000)
      return { winner: winner.id, found: [cluster.stats().waitsFor, whyUnready(cluster), problemsOf(cluster.stats())] }
    })
    expect(found).toEqual([winner, expect.stringContaining('waits'), [expect.stringContaining('waits')]])
  })

  it('the one that waits serves as soon as the operator has moved the other nodes into it', async () => {
    expect(await story((site, world) => {
      const [old, young] = [site.found(3), site.found(3)]
      site.meet()
      world.stop(old.nodes)
      for (const node of old.nodes) world.start(node, { clusterId: young.id })
      world.until('the nodes have moved', SETTLE_MS, () => old.nodes.every(node => world.serves(node)))
      return site.serving(young)
    })).toEqual([true])
  })

  it('a new node and a new client use the one that serves, although they reach the other first', async () => {
    const { expected, found } = await story((site, world) => {
      const [old, young] = [site.found(1), site.found(1)]
      const [node, machine] = [world.machine(), world.clients[0]]
      site.meet()
      for (const newcomer of [node, machine]) {
        world.cutOff([newcomer], false)
        world.connect(newcomer, young.nodes[0])
        world.scheduler.after(2_000, () => { world.connect(newcomer, old.nodes[0]) })
      }
      world.start(node)
      machine.start()
      const client = findingClient(machine, machine.shared, NAME)
      world.await('the client writes', SETTLE_MS, async () => await client.set('key', 'x'))
      world.until('the node serves', SETTLE_MS, () => world.serves(node))
      return { expected: [old.id, old.id], found: [world.hostOf(node)?.clusterId, client.clusterId] }
    })
    expect(found).toEqual(expected)
  })

  it('a new node that reaches only the one that waits joins it', async () => {
    const { expected, found } = await story((site, world) => {
      const [, young] = [site.found(1), site.found(1)]
      const node = world.machine()
      site.meet()
      world.cutOff([node], false)
      world.connect(node, young.nodes[0])
      world.startAndWait(node, { bootstrap: { mode: 'auto' } })
      return { expected: young.id, found: world.hostOf(node)?.clusterId }
    })
    expect(found).toBe(expected)
  })
})

describe('when a restored group meets its source', () => {
  it.each([
    ['was down during the restore', 3, 1, [false, true]],
    ['was working during the restore', 1, 3, [true, false]]
  ])('that %s, with %i and %i voters, they serve: %j', async (state, sourceSize, size, serving) => {
    expect(await story((site, world) => {
      const source = site.found(sourceSize)
      const backup = world.backUp(source.id)
      const down = state.includes('down') ? source.nodes : []
      world.stop(down)
      world.pass(10_000)
      const restored = site.found(size, {}, node => { world.restore(node, backup) })
      for (const node of down) world.start(node)
      site.meet()
      return site.serving(source, restored)
    })).toEqual(serving)
  })
})
