import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Stock, StrictStock } from '../../../examples/sqlite/stock.js'
import { checkMachine, testMesh } from '../../../src/testing/index.js'
import { programPath } from '../../../test/support/program.js'
import { runExample } from '../../../test/support/run-example.js'

describe('the example on SQLite', () => {
  it('keeps its old rule during an update, and uses the new one after the version is raised', async () => {
    expect(await runExample('sqlite')).toContain([
      'node 2 is updated', 'tea -1: -2', 'the group has version 1', 'tea -1: refused: not enough tea', 'tea 10: 8', 'tea in stock: 8'
    ].join('\n'))
  })

  it('passes checkMachine in both versions', async () => {
    const commands = ['tea 1', 'rice 5', 'tea -2', 'nonsense']
    await checkMachine(directory => new Stock(directory), { commands })
    await checkMachine(directory => new StrictStock(directory), { commands: [...commands, { data: 'tea -1', version: 1 }, 'rice -1'] })
  })

  it.each([
    'apply, before the commit', 'apply, after the commit', 'snapshot, after a piece',
    'restore, after a piece', 'restore, before the commit', 'restore, after the commit'
  ])('has each command once after a kill in %s', async point => {
    const directory = await mkdtemp(join(tmpdir(), 'raftmesh-sqlite-'))
    onTestFinished(async () => { await rm(directory, { recursive: true }) })
    const snapshots = point.startsWith('restore') ? { interval: 10, threshold: 1, trailing: 0 } : undefined
    await using mesh = await testMesh({ nodes: 1, join: () => ({ machine: new Stock(join(directory, 'leader')), snapshots }) })
    const { cluster, node } = mesh.at(0)
    const addTen = async (): Promise<void> => { for (let i = 0; i < 10; i++) await cluster.apply(Buffer.from('tea 1')) }
    const runMember = async (...killAt: string[]): Promise<unknown> => {
      const args = [programPath('integration/long/examples/sqlite-process.js'), join(directory, 'member'), String(node.addresses()[0])]
      return JSON.parse((await promisify(execFile)(process.execPath, [...args, ...killAt], { timeout: 60_000 })).stdout)
    }

    await addTen()
    expect(await runMember()).toEqual([{ item: 'tea', count: 10 }])
    await addTen()
    if (snapshots !== undefined) {
      // Refused commands fill the log, until it has lost the entries that the member needs.
      const missed = cluster.stats().appliedIndex
      while (cluster.stats().firstIndex <= missed) await cluster.apply(new Uint8Array(4_096))
    }
    await expect(runMember(point)).rejects.toMatchObject({ signal: 'SIGKILL' })
    await addTen()
    expect(await runMember()).toEqual([{ item: 'tea', count: 30 }])
  })
})
