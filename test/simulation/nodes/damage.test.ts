import { describe, expect, it } from 'vitest'
import { damageRow, rowDamages } from './damaged-rows.js'
import { inMacrotask } from './drain.js'
import { faultKinds } from './plan.js'
import { hostOf, namespace, Triangle } from './triangle.js'
import { Random } from '../random.js'
import type { RowDamage } from './damaged-rows.js'
import type { Plan } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { KvMachine } from '../../../src/kv/index.js'
import type { StoreOp } from '../../../src/storage/index.js'

const text = new TextDecoder()
/** The nemesis does not run. With this fault in the plan, the disks keep the older versions of their rows. */
const every = { ...Object.fromEntries(faultKinds.map(kind => [kind, Infinity])), stoppedRow: 1 } as Plan['every']

/** Writes two versions of the key `k` to the disk of `node`, and returns the operations that damage its row. */
function prepare (triangle: Triangle, node: SimNode, damage: RowDamage): StoreOp[] {
  const { cluster, kv } = hostOf(node)
  triangle.await('the row is on the disk', async () => {
    for (const value of ['old', 'new']) {
      await cluster.set('k', value)
      await cluster.barrier()
      await (kv.state as KvMachine).flush()
    }
  })
  const ops = damageRow(node.disk, { namespace: namespace.name, slot: 0, key: 'k' }, damage, new Random(1))
  expect(ops).not.toEqual([])
  node.damaged = true
  return ops
}

function expectRepaired (triangle: Triangle, node: SimNode): void {
  const { world, leader, between, cutOff } = triangle
  triangle.await('the members are equal', async () => { await world.nemesis.damage.whenEqual() })
  for (const member of [leader, between, cutOff]) {
    const found = triangle.await('it reads', async () => await hostOf(member).cluster.read('k'))
    expect({ value: text.decode(found.row?.value), version: found.row?.version }).toEqual({ value: 'new', version: 2 })
    expect(hostOf(member).repairs).toBe(member === node ? 1 : 0)
  }
}

describe.each(rowDamages)('a damaged row (%s)', damage => {
  it('of a stopped member gives no wrong answer after the start, and is repaired', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle({ every })
      const node = triangle.cutOff
      const ops = prepare(triangle, node, damage)
      const damaged = hostOf(node).incarnation
      node.crash()
      node.disk.alter(ops)
      triangle.world.watch.started(node)
      node.start()
      const opened: Array<string | undefined> = []
      hostOf(node).cluster.addEventListener('state', () => { opened.push(hostOf(node).incarnation) })
      expect(text.decode(triangle.await('it reads', async () => await hostOf(node).cluster.get('k', { consistency: 'stale' })))).toBe('new')
      expectRepaired(triangle, node)
      expect(opened).toContain(hostOf(node).incarnation)
      expect(opened).not.toContain(damaged)
    })
  })

  it('of a running leader is found by a scrub, and only that member is repaired', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle({ every })
      const node = triangle.leader
      const ops = prepare(triangle, node, damage)
      triangle.await('the row is damaged', async () => { await node.disk.store.batch(ops, { sync: true }) })
      expectRepaired(triangle, node)
    })
  })
})

it('a follower that starts from an older copy of its disk is repaired', async () => {
  await inMacrotask(() => {
    const triangle = new Triangle()
    const { cutOff: node, cluster } = triangle
    const write = (value: string): void => {
      triangle.await('it writes', async () => await cluster.set('k', value))
      triangle.until('all members have the write', () => hostOf(node).group?.status().quiesced === true && hostOf(node).kv.revision === hostOf(triangle.leader).kv.revision)
    }
    write('old')
    const copy = node.disk.rows()
    write('new')
    node.crash()
    node.disk.replace(copy)
    node.damaged = true
    triangle.world.watch.started(node)
    node.start()
    expectRepaired(triangle, node)
  })
})
