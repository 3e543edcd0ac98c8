// The stored rule of retention with the command line, and in a target that 0.4.0 uses too.
import { once } from 'node:events'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { addOldBackups, rulesOf } from '../../../test/backup/store/old-backups.js'
import { A, B, sampleBackup } from '../../../test/backup/store/sample-backups.js'
import { builtCheckout, hasCheckout, importBuilt, SET_12_RELEASE } from '../../../test/compatibility/old-version.js'
import { directory, node, start, useGatewayProcesses } from '../../gateway/gateway-processes.js'
import { cli } from '../cli/commands.js'
import { Bucket, env } from './bucket.js'

const NS = '/raft/demo'
const POLL = { timeout: 60_000 }
const hasRelease = await hasCheckout(SET_12_RELEASE)

useGatewayProcesses()

it('raftmesh start keeps the backups without --backup-keep, and prunes with a warning if it is lower', async () => {
  const store = openBackupStore(join(directory, 'saved'))
  const run = async (flags: string[], work: () => Promise<void>): Promise<string> => {
    const { child } = await start([...node, '--backup-to', 'saved', '--backup-every', '1s', ...flags], /"addresses"/)
    let errors = ''
    child.stderr?.on('data', (data: Buffer) => { errors += data.toString() })
    await work()
    child.kill()
    await once(child, 'close')
    return errors
  }
  // A node ends a pruning before it begins the next backup.
  const backUpTwice = async (): Promise<void> => {
    for (const value of ['1', '2']) {
      const before = (await store.newest(NS))?.revision ?? 0
      expect((await cli('set', NS, 'key', value, '--data', 'data')).code).toBeUndefined()
      await expect.poll(async () => (await store.newest(NS))?.revision, POLL).toBeGreaterThan(before)
    }
  }
  const countOfOld = async (): Promise<number> => (await store.list()).filter(({ index }) => index === 0).length

  await run(['--backup-keep', '30d'], async () => { await expect.poll(async () => await store.list(), POLL).not.toEqual([]) })
  const [{ clusterId }] = await store.list()
  await addOldBackups(store, NS, clusterId, 40)
  expect(await run([], backUpTwice)).not.toContain('RAFTMESH_RETENTION')
  expect(await countOfOld()).toBe(40)
  expect(await run(['--backup-keep', '2'], backUpTwice)).toMatch(/RAFTMESH_RETENTION.*had the rule to keep 30d, and this node keeps 2,/)
  expect([await countOfOld(), (await rulesOf(store, NS, clusterId)).length]).toEqual([0, 2])
})

describe.skipIf(!hasRelease)(`0.4.0${hasRelease ? '' : ` (skipped: it needs git, and a clone that has ${SET_12_RELEASE})`}`, () => {
  it.each(['directory', 'bucket'])('lists, chooses and prunes in a %s as if it had no rules, and leaves them', async kind => {
    const old = await importBuilt<{ openBackupStore: typeof openBackupStore }>(await builtCheckout(SET_12_RELEASE), 'backup/store/index.js')
    const bucket = new Bucket()
    const store = kind === 'bucket' ? await bucket.open() : openBackupStore(directory)
    const oldStore = old.openBackupStore(kind === 'bucket' ? bucket.url : directory, { env })
    for (const clusterId of [A, B]) await store.markRule(NS, clusterId, 1, { age: 86_400_000 })
    expect(await oldStore.namespaces()).toEqual([])
    await store.add(sampleBackup({ namespace: NS, index: 1 }), { isUnderDefault: true })
    await oldStore.add(sampleBackup({ namespace: NS, index: 2 }))
    bucket.age()
    await oldStore.add(sampleBackup({ namespace: NS, index: 3 }))
    expect(await oldStore.prune(NS, A, 2)).toMatchObject([{ index: 1 }])
    expect(await oldStore.newest(NS)).toMatchObject({ index: 3, standing: 'current' })
    expect(await oldStore.list()).toEqual(await store.list())
    for (const clusterId of [A, B]) expect(await rulesOf(store, NS, clusterId)).toEqual(['keep-1-c1-a86400000.rule'])
  }, 15 * 60_000)
})
