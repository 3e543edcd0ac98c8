import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { openBackupStore } from '../../src/backup/store/index.js'
import * as raftmesh from '../../src/index.js'
import { addOldBackups } from '../../test/backup/store/old-backups.js'
import { ENCRYPTION_KEY, startNode } from '../../test/compatibility/stored-data/nodes.js'
import { joinAll, openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { FIXTURES } from '../../test/compatibility/stored-data/set-11/node.js'
import { joinSealed, partsOf, SEALED, SET_13, TARGET } from '../../test/compatibility/stored-data/set-13/node.js'
import { temporaryDirectory } from '../../test/storage/support.js'
import { expectRulesOfSet12, expectRulesOfSet13, POLL, testFixtureSet } from './stored-sets.js'
import type { KvMachine } from '../../src/kv/index.js'

testFixtureSet(SET_13)

it.each(FIXTURES)('the rules that command set 13 has stored in the fixture "%s" still hold', async fixture => {
  await using opened = await openFixture(raftmesh, SET_13.data, fixture)
  const { jobs } = (await joinAll(raftmesh, opened.node, 'join')).clusters
  await expectRulesOfSet12(jobs)
  await expectRulesOfSet13(jobs)
})

it('a new member computes from the log the fingerprint that 0.5.0 has stored', async () => {
  await using opened = await openFixture(raftmesh, SET_13.data, 'killed')
  const { jobs } = (await joinAll(raftmesh, opened.node, 'join')).clusters
  await using node = await startNode(raftmesh, join(await temporaryDirectory(), 'node'), () => [opened.node])
  const learner = await node.join(jobs.namespace, { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } })
  await learner.ready()
  await learner.barrier()
  expect(learner.stats().snapshotsInstalled).toBe(0)
  const [stored, computed] = [jobs, learner].map(cluster => (partsOf(cluster).machine as KvMachine).fingerprint)
  expect(computed).toBeDefined()
  await vi.waitFor(() => { expect(computed?.last).toEqual(stored?.last) }, POLL)
})

it('an encrypted node knows its last comparison, and follows the stored rule of its backups', async () => {
  const to = await temporaryDirectory()
  await cp(TARGET, to, { recursive: true })
  const store = openBackupStore(to)
  const [{ clusterId }] = await store.list()
  await addOldBackups(store, SEALED, clusterId, 100)

  await using opened = await openFixture(raftmesh, SET_13.data, 'sealed')
  const cluster = await joinSealed(opened.node, { backups: { to, every: '1s' } })
  expect(await cluster.getText('order')).toBe('paid')
  expect(cluster.stats().comparedAt).toBeDefined()
  await cluster.set('order', 'sent')
  await expect.poll(async () => (await store.list()).length, POLL).toBeLessThanOrEqual(100)
  await opened.node.stop()
  expect((await store.list()).length).toBeGreaterThanOrEqual(100)
})

it('an encrypted backup is restored from a target with a stored rule', async () => {
  const backups = raftmesh.openBackups(TARGET)
  const newest = await backups.newest(SEALED) ?? expect.unreachable('The target has no backup')
  const dataDir = join(await temporaryDirectory(), 'node')
  await raftmesh.restoreGroup(backups.read(newest), { dataDir, namespace: SEALED, encryptionKey: ENCRYPTION_KEY })
  await using node = await startNode(raftmesh, dataDir)
  expect(await (await joinSealed(node)).getText('order')).toBe('paid')
})
