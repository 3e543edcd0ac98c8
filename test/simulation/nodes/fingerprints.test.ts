/** One member applies a command differently, because its store hides a row, or returns an older version of it. */
import { describe, expect, it } from 'vitest'
import { RowForger } from './damaged-rows.js'
import { inMacrotask } from './drain.js'
import { hostOf, namespace, Triangle } from './triangle.js'
import { Random } from '../random.js'
import { parseHeader } from '../../../src/backup/backup-file.js'
import type { RowDamage } from './damaged-rows.js'
import type { Handle } from './programs/program.js'
import type { SimNode } from './sim-node.js'
import type { KvMachine } from '../../../src/kv/index.js'
import type { Cluster } from '../../../src/member/cluster.js'
import type { Runs } from '../../../src/storage/index.js'

const text = new TextDecoder()
const machineOf = (node: SimNode): KvMachine => hostOf(node).kv.state as KvMachine

/** Writes two versions of a key, and damages its row on one node. Returns a function that undoes the damage. */
function strike (triangle: Triangle, node: SimNode, damage: RowDamage, key = 'k'): () => Promise<void> {
  const { cluster } = hostOf(node)
  const forger = new RowForger(node.disk.runsOf(namespace.name) as Runs, key)
  triangle.await('the row is on the disk', async () => {
    for (const value of ['old', 'new']) {
      forger.remember()
      await cluster.set(key, value)
      await cluster.barrier()
      await machineOf(node).flush()
    }
  })
  const right = forger.rightRows()
  node.damaged = true
  triangle.await('the row is changed', async () => { await forger.store(forger.wrongRows(damage)) })
  machineOf(node).dropCache()
  return async () => { await forger.store(right) }
}

/** Both branches write one key, so the tally and the revisions stay equal. */
async function branch (cluster: Handle, key = 'k'): Promise<void> {
  await cluster.txn({ compare: [{ key, value: 'new' }], then: [{ type: 'set', key: 'seen', value: `right ${key}` }], else: [{ type: 'set', key: 'seen', value: `wrong ${key}` }] })
}

const COMMANDS: Record<string, readonly [RowDamage, (cluster: Handle, key?: string) => Promise<unknown>]> = {
  'hides a row': ['missing', async (cluster, key = 'k') => await cluster.txn({ compare: [{ key, version: 0 }], then: [{ type: 'set', key, value: `again ${key}` }] })],
  'returns an older version': ['older version', branch],
  'skips a part of a scan': ['missing', async (cluster, key = 'k') => await cluster.deleteRange({ prefix: key })]
}

/** A wrong leader may stop before it answers. */
const run = (triangle: Triangle, call: () => Promise<unknown>): void => {
  triangle.await('the command ends', async () => await call().catch((error: Error) => { if (!/^(UnknownOutcome|GroupFailed|Unavailable|NoLeader)Error$/.test(error.name)) throw error }))
}

function restart (triangle: Triangle, node: SimNode): void {
  if (node.up) node.crash()
  triangle.world.watch.started(node)
  node.start()
}

function compactLogs (triangle: Triangle): void {
  triangle.await('the log is compacted', async () => {
    for (let n = 0; n < 2 * namespace.trailing; n++) await triangle.cluster.set('filler', String(n))
    for (const node of [triangle.leader, triangle.cutOff]) await hostOf(node).group?.snapshot()
  })
}

function expectRepairs (triangle: Triangle, repairs: (node: SimNode) => number): void {
  const members = triangle.world.nodes.slice(0, 3)
  triangle.await('the members are equal', async () => { await triangle.world.nemesis.damage.whenEqual() })
  triangle.until('no alarm is left', () => members.every(node => hostOf(node).openGroup?.isInDoubt === false && hostOf(node).cluster.stats().dispute === undefined))
  expect(members.map(node => hostOf(node).repairs)).toEqual(members.map(repairs))
}

describe.each(Object.entries(COMMANDS))('a store that %s', (_, [damage, command]) => {
  it.each(['leader', 'cutOff'] as const)('stops only its own member, within a second: %s', async role => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const node = triangle[role]
      strike(triangle, node, damage)
      const { cluster, member } = hostOf(node)
      const { revision } = machineOf(node)
      let stopped: { at: number, why: string } | undefined
      cluster.addEventListener('state', () => { if (member.damage !== undefined) stopped ??= { at: triangle.world.scheduler.now, why: member.damage } })
      const sentAt = triangle.world.scheduler.now
      run(triangle, async () => await command(hostOf(triangle.between).cluster))
      triangle.until('it stops', () => stopped !== undefined)
      expect((stopped?.at ?? Infinity) - sentAt).toBeLessThan(1_000)
      const from = Number(/wrong from revision (\d+) on/.exec(stopped?.why ?? '')?.[1])
      expect(from).toBeLessThanOrEqual(revision + 1)
      expect(from).toBeGreaterThanOrEqual(revision)
      expectRepairs(triangle, other => Number(other === node))
    })
  })
})

it.each([1, 2, 3, 4])('repairs each member that is wrong in turn, and no other, while the group is busy: seed %d', async seed => {
  await inMacrotask(() => {
    const [triangle, random] = [new Triangle(), new Random(seed)]
    const members = triangle.world.nodes.slice(0, 3)
    const struck: SimNode[] = []
    for (const node of random.shuffle([...members])) {
      const [damage, command] = random.pick(Object.values(COMMANDS))
      const key = `key ${struck.push(node)}`
      strike(triangle, node, damage, key)
      const { cluster } = hostOf(random.pick(members.filter(other => other !== node)))
      run(triangle, async () => await Promise.all(Array.from({ length: 60 }, async (_, n) => {
        await triangle.world.sleep(n * 2)
        await (n === 10 ? command(cluster, key) : cluster.set(`other ${n}`, triangle.world.workload.value()))
      })))
      triangle.until('it is repaired', () => hostOf(node).repairs === 1)
      expectRepairs(triangle, other => Number(struck.includes(other)))
      triangle.until('all vote again', () => hostOf(node).group?.status().configuration.voters.includes(hostOf(node).group?.self ?? '') === true)
    }
  })
})

describe('a row that is wrong during one transaction only, while the third member is down', () => {
  function disputed (role: 'leader' | 'cutOff', before?: (triangle: Triangle) => void): { triangle: Triangle, wrong: SimNode, pair: SimNode[] } {
    const triangle = new Triangle()
    const wrong = triangle[role]
    triangle.between.crash()
    before?.(triangle)
    const undo = strike(triangle, wrong, 'older version')
    const pair = [triangle.leader, triangle.cutOff]
    // The scrub of the dispute must find nothing.
    const stopObserving = machineOf(wrong).observe({
      changed: () => {
        stopObserving()
        void undo()
      }
    })
    run(triangle, async () => { await branch(triangle.cluster) })
    triangle.until('both raise the alarm', () => pair.every(node => hostOf(node).cluster.stats().dispute?.includes('raftmesh verify')))
    return { triangle, wrong, pair }
  }

  it.each(['leader', 'cutOff'] as const)('leaves both in doubt, also after a restart, until the third decides: %s', async role => {
    await inMacrotask(() => {
      const { triangle, wrong, pair } = disputed(role)
      triangle.await('the wrong value is on the disk', async () => { await machineOf(wrong).flush() })
      for (const node of pair) node.crash()
      restart(triangle, wrong)
      triangle.until('it is open', () => hostOf(wrong).openGroup !== undefined)
      expect(hostOf(wrong).openGroup?.isInDoubt).toBe(true)
      restart(triangle, pair.find(node => node !== wrong) as SimNode)
      triangle.await('the group writes', async () => await hostOf(wrong).cluster.set('later', 'value'))
      const header = triangle.await('it makes a backup', async () => { for await (const line of hostOf(wrong).cluster.backup()) return parseHeader(line) })
      expect(header?.disputed).toBe(true)
      restart(triangle, triangle.between)
      expectRepairs(triangle, node => Number(node === wrong))
      expect(text.decode(triangle.await('it reads', async () => await hostOf(wrong).cluster.get('seen')))).toBe('right k')
    })
  })

  it('is not passed on to the third by a snapshot, which then counts as missing', async () => {
    await inMacrotask(() => {
      const { triangle, wrong, pair } = disputed('leader', compactLogs)
      const { between, world } = triangle
      expect(hostOf(wrong).group?.status().firstIndex).toBeGreaterThan(10)
      restart(triangle, between)
      triangle.await('time passes', async () => { await world.sleep(5_000) })
      expect(hostOf(between).cluster.stats().snapshotsInstalled).toBe(0)
      expect(pair.map(node => hostOf(node).repairs)).toEqual([0, 0])
      expect(pair.map(node => hostOf(node).cluster.stats().faultTolerance)).toEqual([0, 0])
      expect(triangle.await('it asks', async () => await hostOf(wrong).admin.readiness({ timeoutMs: 5_000 })).faultTolerance).toBe(0)
      triangle.await('the wrong member is removed', async () => { await hostOf(wrong).cluster.leave() })
      triangle.until('the third has caught up', () => hostOf(between).kv.revision === hostOf(triangle.cutOff).kv.revision)
      expect(text.decode(triangle.await('it reads', async () => await hostOf(between).cluster.get('seen')))).toBe('right k')
      triangle.until('the alarm ends', () => triangle.cluster.stats().dispute === undefined)
    })
  })

  it('keeps the log that the third needs to decide', async () => {
    await inMacrotask(() => {
      const { triangle, wrong } = disputed('cutOff')
      compactLogs(triangle)
      restart(triangle, triangle.between)
      expectRepairs(triangle, node => Number(node === wrong))
    })
  })

  it('is forgotten once the states are equal again', async () => {
    await inMacrotask(() => {
      const { triangle, pair } = disputed('cutOff')
      triangle.await('the value is replaced', async () => {
        await triangle.cluster.set('seen', 'equal')
        await triangle.cluster.verify()
      })
      triangle.until('the alarm ends', () => pair.every(node => hostOf(node).cluster.stats().dispute === undefined))
      restart(triangle, triangle.between)
      expectRepairs(triangle, () => 0)
    })
  })
})

it.each(['leader', 'cutOff'] as const)('a member whose scrub finds its damage lets the other one send a snapshot to the third: %s', async role => {
  await inMacrotask(() => {
    const triangle = new Triangle()
    const wrong = triangle[role]
    triangle.between.crash()
    compactLogs(triangle)
    strike(triangle, wrong, 'missing')
    run(triangle, async () => await COMMANDS['hides a row'][1](triangle.cluster))
    triangle.until('it stops', () => hostOf(wrong).member.damage !== undefined)
    restart(triangle, triangle.between)
    expectRepairs(triangle, node => Number(node === wrong))
  })
})

describe('a lease id that a wrong leader has given out', () => {
  /** Returns a lease whose id is that of another one, on the healthy members. */
  function collision (): { triangle: Triangle, wrong: Awaited<ReturnType<Cluster['lease']>>, isRightKept: () => boolean } {
    const triangle = new Triangle()
    // A follower would answer from its own state, which is right.
    const cluster = triangle.client(triangle.leader, triangle.between)
    triangle.await('the client finds the leader', async () => await cluster.set('first', 'write'))
    strike(triangle, triangle.leader, 'missing')
    // All three share an entry. The leader counts one revision more than the others.
    const [, wrong] = triangle.await('the leases are granted', async () => await Promise.all([
      COMMANDS['hides a row'][1](cluster), cluster.lease({ ttl: 6_000 }), cluster.leases.grant({ ttl: 60_000 })
    ]))
    triangle.until('the leader is repaired', () => hostOf(triangle.leader).repairs === 1)
    const isRightKept = (): boolean => machineOf(triangle.between).leases().get(wrong.id) === 60_000
    expect(isRightKept()).toBe(true)
    return { triangle, wrong, isRightKept }
  }

  it('is lost at its next renewal', async () => {
    await inMacrotask(() => {
      const { triangle, wrong } = collision()
      triangle.await('a renewal is due', async () => { await triangle.world.sleep(2_500) })
      expect(wrong.signal.aborted).toBe(true)
    })
  })

  it('does not revoke the lease of the other holder', async () => {
    await inMacrotask(() => {
      const { triangle, wrong, isRightKept } = collision()
      triangle.await('it is revoked', async () => {
        await wrong.revoke()
        await hostOf(triangle.between).cluster.barrier()
      })
      expect(isRightKept()).toBe(true)
    })
  })
})

it('stores the date of a comparison', async () => {
  await inMacrotask(() => {
    const triangle = new Triangle()
    const { cutOff: node } = triangle
    expect(triangle.cluster.stats().comparedAt).toBeUndefined()
    triangle.await('they compare', async () => await triangle.cluster.verify())
    triangle.until('it has the date', () => triangle.cluster.stats().comparedAt !== undefined)
    const { comparedAt = 0 } = triangle.cluster.stats()
    triangle.await('a later write syncs it', async () => {
      await triangle.cluster.set('k', 'v')
      await machineOf(node).flush()
    })
    restart(triangle, node)
    triangle.until('it is open', () => hostOf(node).openGroup !== undefined)
    expect(triangle.cluster.stats().comparedAt).toBeCloseTo(comparedAt, -1)
  })
})
