import { describe, expect, it } from 'vitest'
// This import comes before all sources, because it replaces zlib.
import { inMacrotask } from '../../../test/simulation/nodes/drain.js'
import { DiskWorld } from '../../../test/simulation/nodes/pool/disk-world.js'
import { DiskFullError } from '../../../src/errors.js'
import type { SimNode } from '../../../test/simulation/nodes/sim-node.js'

/** Starts the first nodes of a pool, and writes to the names. */
function poolWith (nodes: number, started: number, names: readonly string[]): DiskWorld {
  const world = new DiskWorld(1, { nodes })
  world.begin(world.nodes.slice(0, started))
  for (const name of names) world.await('a name is created', 60_000, async () => await world.write(world.nodes[0], name))
  world.whenWhole()
  return world
}

describe('a pool with faulty disks', () => {
  it('deletes, drains and takes nodes in while all disks are short, and creates no name', async () => {
    await inMacrotask(() => {
      const world = poolWith(4, 3, ['a', 'b'])
      const [user, restarted, drained, added] = world.nodes
      for (const node of [user, restarted, drained]) world.break(node, 'short')
      const short = world.whenStatus('the shortage is seen', ({ nodes }) => nodes.every(({ disk }) => disk?.state === 'short'))
      expect(short.lacking).toEqual(['a', 'b'].map(name => ({ name, copies: 0, hasMajority: true })))
      expect(world.outcome(user, async pool => await pool.open('c'))).toBeInstanceOf(DiskFullError)
      expect(world.outcome(user, async pool => await (await pool.open('a')).set('pool/up/x', '{}'))).toBeInstanceOf(DiskFullError)
      expect(world.outcome(user, async pool => await user.hosts.get(pool.name)?.cluster.set('own', 'x'))).toBeInstanceOf(DiskFullError)

      world.crash(restarted)
      world.whenStatus('the node is down', ({ nodes }) => nodes.some(({ state }) => state !== 'up'))
      world.start(restarted)
      world.whenStatus('the node is up again', ({ nodes }) => nodes.every(({ state }) => state === 'up'))
      const deleted = world.ledger.deleting('b')
      expect(world.outcome(user, async pool => await pool.delete('b'))).toBe(true)
      deleted()
      expect(world.outcome(user, async pool => { await pool.drain(drained.peer) })).toBeUndefined()
      world.start(added)
      world.whenStatus('the drain ends', ({ nodes }) => nodes.some(({ draining, copies }) => draining && copies === 0))
      expect(world.votersOf('a').map(({ name }) => name)).toEqual([user.name, restarted.name, added.name])
    })
  })

  it.each(['failed', 'stalled', 'full'] as const)('replaces the copies, the seat and the planner on a disk that is %s', async fault => {
    await inMacrotask(() => {
      const world = poolWith(6, 3, ['a'])
      const { planner } = world.whenStatus('a planner is elected', status => status.planner !== undefined)
      const broken = world.nodeOf(planner as string) as SimNode
      world.begin(world.nodes)
      world.break(broken, fault)
      world.whenRepaired(['a'])
      world.whenStatus('the seat is replaced', () => world.votersOf().length === 5 && !world.votersOf().includes(broken))
    })
  })

  it('relieves a short node, and moves nothing back once it has room', async () => {
    await inMacrotask(() => {
      const world = poolWith(4, 3, ['a', 'b', 'c'])
      const [short] = world.nodes
      world.break(short, 'short')
      world.start(world.nodes[3])
      world.whenRepaired(['a', 'b', 'c'])
      world.mend(short)
      world.whenStatus('the alarm ends', ({ alarms }) => alarms.length === 0)
      world.pass(20_000)
      expect([...short.hosts.keys()]).toEqual(['/raft/pool'])
    })
  })

  it('gives up a move that makes no progress, and sends no copy to a full node', async () => {
    await inMacrotask(() => {
      const world = poolWith(6, 6, ['a'])
      const [drained, ...staying] = world.votersOf('a')
      const [full, cutOff, sound] = world.nodes.filter(node => node !== drained && !staying.includes(node))
      world.break(full, 'full')
      world.whenStatus('the directory does without the full disk', () => world.votersOf().length === 5 && !world.votersOf().includes(full))
      world.break(sound, 'short')
      world.whenStatus('both disks are seen', ({ alarms }) => alarms.length === 2)
      // Its requests arrive, but it gets no log entries.
      cutOff.network.close()
      world.outcome(sound, async pool => { await pool.drain(drained.peer) })
      expect(world.whenStatus('the move begins', ({ moveCount }) => moveCount > 0).moves[0].to).toEqual([cutOff.peer])
      world.mend(sound)
      world.whenRepaired(['a'])
      world.whenStatus('the drain ends', () => world.votersOf('a').includes(sound))
    })
  })

  it('replaces a copy that cannot repair itself', async () => {
    await inMacrotask(() => {
      const world = poolWith(4, 4, ['a'])
      const [broken] = world.votersOf('a')
      for (let repairs = 0; repairs < 2; repairs++) {
        world.damage(broken, 'a')
        world.whenStatus('the damage is seen', ({ lackingCount }) => lackingCount === 1)
        world.whenRepaired(['a'])
        expect(world.votersOf('a')).toContain(broken)
      }
      world.damage(broken, 'a')
      const { alarms } = world.whenStatus('the failure is seen', ({ nodes }) => nodes.some(({ failedCopies }) => failedCopies === 1))
      expect(alarms).toEqual([expect.stringContaining(`A copy has failed on node ${broken.name} ("a": The data of a is damaged`)])
      world.whenRepaired(['a'])
      expect(world.votersOf('a')).not.toContain(broken)
      world.whenStatus('the alarm ends', status => status.alarms.length === 0)
    })
  })
})
