import { buffer } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { problemsOf } from '../../src/cli/commands/whole-node.js'
import { PATIENCE, start, useDamagedGroup, warnings } from './damaged-group.js'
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

it('a piece that is no bytes counts too', async () => {
  const { machine, cluster } = await alone(undefined)
  machine.snapshot = async function * () { yield { sum: 1 } as never }
  await expect(buffer(cluster.backup())).rejects.toThrow('Uint8Array')
  expect(cluster.stats().snapshotFailure).toContain('Uint8Array')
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
