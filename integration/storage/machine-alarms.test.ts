import { buffer } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { problemsOf } from '../../src/cli/commands/whole-node.js'
import { form, PATIENCE, start, stop, useDamagedGroup, warnings } from './damaged-group.js'
import { FaultySum } from './faulty-sum.js'
import type { Cluster, JoinOptions } from '../../src/index.js'

useDamagedGroup()

async function alone (fault: FaultySum['fault'], options?: JoinOptions): Promise<{ machine: FaultySum, cluster: Cluster }> {
  const machine = Object.assign(new FaultySum(), { fault })
  const { cluster } = await start('a', { machine, bootstrap: { mode: 'force' }, ...options })
  await cluster.apply(Uint8Array.of(1))
  return { machine, cluster }
}

const bugsIn = (texts: readonly string[]): string[] => texts.flatMap(text => /a bug in the (.*)/.exec(text)?.[1] ?? [])

it.each(['call', 'first piece', 'later piece'] as const)('a snapshot that throws in the %s is reported until one succeeds', async fault => {
  const { machine, cluster } = await alone(fault, { snapshots: { interval: 100, threshold: 1 } })
  await expect.poll(() => machine.failures, PATIENCE).toBeGreaterThan(2)
  expect([bugsIn(warnings), bugsIn(problemsOf(cluster.stats()))]).toEqual([[fault], [fault]])
  machine.fault = undefined
  await expect.poll(() => cluster.stats().snapshotFailure, PATIENCE).toBeUndefined()
})

it('a snapshot for a backup counts too', async () => {
  const { machine, cluster } = await alone('later piece')
  await expect(buffer(cluster.backup())).rejects.toThrow('a bug')
  expect(cluster.stats().snapshotFailure).toContain('a bug')
  machine.fault = undefined
  await buffer(cluster.backup())
  expect(cluster.stats().snapshotFailure).toBeUndefined()
})

it('a digest that throws is reported until one succeeds', async () => {
  const { machine, cluster } = await alone('digest')
  await cluster.verify()
  await cluster.verify()
  expect([bugsIn(warnings), bugsIn(problemsOf(cluster.stats()))]).toEqual([['digest'], ['digest']])
  machine.fault = undefined
  await cluster.verify()
  expect(cluster.stats().digestFailure).toBeUndefined()
})

it('a dispute outlasts a restart of all members, and so does its end', async () => {
  let members = await form(name => ({ machine: new FaultySum(name.charCodeAt(0)) }))
  const disputes = (): number => members.filter(({ cluster }) => problemsOf(cluster.stats()).join().includes('members-differ')).length
  await members[0].cluster.apply(Uint8Array.of(0))
  for (const expected of [3, 0]) {
    await members[0].cluster.verify()
    await expect.poll(disputes, PATIENCE).toBe(expected)
    await Promise.all(['a', 'b', 'c'].map(stop))
    members = await form(() => ({ machine: new FaultySum() }))
    expect(disputes()).toBe(expected)
  }
})
