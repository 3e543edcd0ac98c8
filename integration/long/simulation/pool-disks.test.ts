import { describe, expect, it, vi } from 'vitest'
// This import comes before all sources, because it replaces zlib.
import { inMacrotask } from '../../../test/simulation/nodes/drain.js'
import { DiskWorld } from '../../../test/simulation/nodes/pool/disk-world.js'
import { FREE } from '../../../test/simulation/nodes/sim-storage.js'
import { DiskFullError } from '../../../src/errors.js'
import { PRESENCE } from '../../../src/addons/pool/directory.js'
import { RequestLostError } from '../../../src/wire/index.js'
import type { Cluster } from '../../../src/api/api.js'
import type { SimNode } from '../../../test/simulation/nodes/sim-node.js'
import type { RunOptions } from '../../../test/simulation/nodes/world.js'

/** Starts the first nodes of a pool, and writes to the names. */
function poolWith (nodes: number, started: number, names: readonly string[], options?: RunOptions): DiskWorld {
  const world = new DiskWorld(1, { nodes }, options)
  world.begin(world.nodes.slice(0, started))
  for (const name of names) world.await('a name is created', 60_000, async () => await world.write(world.nodes[0], name))
  world.whenWhole()
  return world
}

/** Returns the revision since which a node has been up without a break, as the node itself reads it. */
function upSince (world: DiskWorld, node: SimNode): number | undefined {
  return world.await('a presence is read', 60_000, async () => (await node.hosts.get('/raft/pool')?.cluster.read(PRESENCE + node.peer))?.row?.createRevision)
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

  it('lets a copy catch up that was away while all other copies moved', async () => {
    await inMacrotask(() => {
      const world = new DiskWorld(1, { nodes: 5, optionsOf: () => ({ repairAfter: '1h' }) })
      world.begin(world.nodes.slice(0, 3))
      world.await('a name is created', 60_000, async () => await world.write(world.nodes[0], 'a'))
      world.whenWhole()
      const [away, ...drained] = world.nodes.slice(0, 3)
      const added = world.nodes.slice(3)
      world.begin(added)
      world.whenStatus('all nodes vote in the directory', () => world.votersOf().length === 5)
      world.crash(away)
      world.whenStatus('the node is down', ({ nodes }) => nodes.some(({ state }) => state === 'down'))
      for (const node of drained) {
        world.outcome(node, async pool => { await pool.drain(node.peer) })
        world.whenStatus('the copy has moved', () => !node.hosts.has('/raft/pool/a'))
      }
      expect(world.votersOf('a')).toEqual([away, ...added])
      // The group becomes quiet.
      world.pass(10_000)
      world.start(away)
      world.await('the copy follows', 5_000, async () => {
        while (away.hosts.get('/raft/pool/a')?.leader === undefined) await world.sleep(50)
      })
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

  it('says that copies wait for a node that was short before, and moves them once it has restarted', async () => {
    await inMacrotask(() => {
      const world = poolWith(4, 3, ['a'])
      const [short, , , spare] = world.nodes
      world.begin(world.nodes)
      world.break(spare, 'short')
      world.whenStatus('the shortage is seen', ({ alarms }) => alarms.length > 0)
      world.mend(spare)
      world.whenStatus('the alarm ends', ({ alarms }) => alarms.length === 0)
      world.break(short, 'short')
      const waiting = world.whenStatus('the wait is explained', ({ alarms }) => alarms.some(alarm => alarm.includes(`could take them ("${spare.name}")`)))
      expect(waiting).toMatchObject({ lackingCount: 1, moveCount: 0 })
      world.crash(spare)
      world.start(spare)
      const { alarms } = world.whenStatus('the copy moves', ({ lackingCount, moveCount }) => lackingCount + moveCount === 0)
      expect(world.votersOf('a')).toContain(spare)
      expect(alarms).toEqual([expect.stringContaining(`The disk of node ${short.name} is short`)])
    })
  })

  it('drains a leader whose successors may be short of space, on a slow network', async () => {
    await inMacrotask(() => {
      const world = poolWith(4, 3, ['a'])
      const cluster = (node: SimNode): Cluster => node.hosts.get('/raft/pool/a')?.cluster as Cluster
      const [drained, short, sound] = world.votersOf('a').sort((a, b) => Number(cluster(b).isLeader()) - Number(cluster(a).isLeader()))
      world.break(short, 'short')
      world.whenStatus('the shortage is seen', ({ alarms }) => alarms.length > 0)
      world.outcome(sound, async pool => { await pool.drain(drained.peer) })
      // The other voters are behind, so each of these two chooses the other as the next leader.
      for (const other of world.nodes) world.mesh.slowWay(sound, other, 150)
      world.mesh.slowWay(world.nodes[3], short, 1_000)
      const { term } = cluster(sound).stats()
      world.start(world.nodes[3])
      world.whenStatus('the drain ends', ({ nodes }) => nodes.some(({ draining, copies }) => draining && copies === 0))
      expect(cluster(sound).stats().term - term).toBeLessThanOrEqual(2)
    })
  })

  it('keeps a node up whose report gets no response, and sends the report again', async () => {
    await inMacrotask(() => {
      const world = poolWith(3, 3, [])
      const [node] = world.nodes
      const since = upSince(world, node)
      const { port } = node.shared
      const request = port.request.bind(port)
      let lost = 0
      vi.spyOn(port, 'request').mockImplementation(async (peer, body, options) => {
        const isReport = Buffer.from(body.propose?.command ?? []).includes(PRESENCE)
        if (isReport && lost++ === 0) throw new RequestLostError('the connection was reset', true)
        return await request(peer, body, options)
      })
      node.freeBytes = 2 * FREE.ok
      world.whenStatus('the report arrives', ({ nodes }) => nodes.some(({ disk }) => disk?.freeBytes === node.freeBytes))
      expect(lost).toBeGreaterThan(1)
      expect(upSince(world, node)).toBe(since)
    })
  })

  it.each([0, 1, 2])('keeps the others up and its own log quiet when the store of node %i has failed', async index => {
    await inMacrotask(() => {
      const failures: string[] = []
      const world = poolWith(4, 3, ['a'], { trace: line => { if (line.includes('a task of the pool has failed')) failures.push(line) } })
      const broken = world.nodes[index]
      const others = world.fit.filter(node => node !== broken)
      const since = others.map(node => upSince(world, node))
      world.break(broken, 'failed')
      for (const node of others) node.freeBytes = 2 * FREE.ok
      world.start(world.nodes[3])
      world.whenRepaired(['a'])
      world.pass(20_000)
      expect(others.map(node => upSince(world, node))).toEqual(since)
      expect(failures).toEqual([])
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
