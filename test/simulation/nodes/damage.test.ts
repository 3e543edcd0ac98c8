import { describe, expect, it } from 'vitest'
import { rowDamages, RowForger } from './damaged-rows.js'
import { byteDamages, damageBytes } from './damaged-segments.js'
import { inMacrotask } from './drain.js'
import { faultKinds } from './plan.js'
import { hostOf, namespace, Triangle } from './triangle.js'
import { Random } from '../random.js'
import { SEGMENT_SIZES } from '../../../src/storage/segments/segment-builder.js'
import type { ByteDamage, Strike } from './damaged-segments.js'
import type { Plan } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { KvMachine } from '../../../src/kv/index.js'
import type { Runs } from '../../../src/storage/index.js'

const text = new TextDecoder()
/** The nemesis does not run. With this fault in the plan, the disks keep the older versions of their records. */
const every = { ...Object.fromEntries(faultKinds.map(kind => [kind, Infinity])), stoppedRow: 1 } as Plan['every']

/** Writes two versions of the key `k` to the disk of `node`. */
function prepare (triangle: Triangle, node: SimNode): RowForger {
  const { cluster, kv } = hostOf(node)
  const forger = new RowForger(node.disk.runsOf(namespace.name) as Runs, 'k')
  triangle.await('the row is on the disk', async () => {
    for (const value of ['old', 'new']) {
      forger.remember()
      await cluster.set('k', value)
      await cluster.barrier()
      await (kv.state as KvMachine).flush()
    }
  })
  node.damaged = true
  return forger
}

function strikeOf (triangle: Triangle, node: SimNode, damage: ByteDamage): Strike {
  prepare(triangle, node)
  const strike = damageBytes(node.disk, { namespace: namespace.name, slot: 0 }, damage, new Random(1))
  expect(strike).toBeDefined()
  return strike as Strike
}

const triangleFor = ({ place }: ByteDamage): Triangle => new Triangle({ every, segments: place === 'file' ? { ...SEGMENT_SIZES, fileBytes: 0 } : undefined })

/** Kills a node, damages its disk, and starts it again. */
function expectRepairedAtStart (triangle: Triangle, node: SimNode, damage: () => void): void {
  const damaged = hostOf(node).incarnation
  node.crash()
  damage()
  triangle.world.watch.started(node)
  node.start()
  const opened: Array<string | undefined> = []
  hostOf(node).cluster.addEventListener('state', () => { opened.push(hostOf(node).incarnation) })
  expect(text.decode(triangle.await('it reads', async () => await hostOf(node).cluster.get('k', { consistency: 'stale' })))).toBe('new')
  expectRepaired(triangle, node)
  expect(opened).toContain(hostOf(node).incarnation)
  expect(opened).not.toContain(damaged)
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
      const triangle = new Triangle()
      const node = triangle.cutOff
      const forger = prepare(triangle, node)
      expectRepairedAtStart(triangle, node, () => { expect(forger.damageStopped(node.disk, damage)).toBe(true) })
    })
  })

  it('of a running leader is found by a scrub, and only that member is repaired', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const node = triangle.leader
      const forger = prepare(triangle, node)
      triangle.await('the row is damaged', async () => { await forger.store(forger.wrongRows(damage)) })
      expectRepaired(triangle, node)
    })
  })
})

describe.each(byteDamages.filter(({ place }) => place !== 'history'))('a damaged $place ($harm)', damage => {
  it('of a stopped member gives no wrong answer after the start, and is repaired', async () => {
    await inMacrotask(() => {
      const triangle = triangleFor(damage)
      const node = triangle.cutOff
      const strike = strikeOf(triangle, node, damage)
      expectRepairedAtStart(triangle, node, () => { node.disk.offline(strike) })
    })
  })

  // A running member has its record in memory.
  if (damage.place === 'record') return
  it('of a running leader is found by a scrub, and only that member is repaired', async () => {
    await inMacrotask(() => {
      const triangle = triangleFor(damage)
      const node = triangle.leader
      const strike = strikeOf(triangle, node, damage)
      triangle.await('the disk is damaged', async () => { await strike(node.disk.store) })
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
    const copy = node.disk.copy()
    write('new')
    node.crash()
    node.disk.replace(copy)
    node.damaged = true
    triangle.world.watch.started(node)
    node.start()
    expectRepaired(triangle, node)
  })
})
