// The stored rule of retention with the command line.
import { once } from 'node:events'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { addOldBackups, rulesOf } from '../../../test/backup/store/old-backups.js'
import { directory, node, start, useGatewayProcesses } from '../../gateway/gateway-processes.js'
import { cli } from '../cli/commands.js'

const NS = '/raft/demo'
const POLL = { timeout: 60_000 }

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
