// integration/long/scheduled-backups.test.ts has the cases with several members, pools and failures.
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { openBackups, restoreGroup } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'

const POLL = { timeout: 60_000 }

it('scheduled backups follow the writes, are pruned, and restore the newest data', async () => {
  await using nodes = await LocalNodes.start(['a'])
  const to = join(nodes.directory, 'backups')
  const backups = openBackups(to)
  const cluster = await nodes.all[0].join('/raft/orders', { preset: 'local', bootstrap: { mode: 'force' }, backups: { to, every: '1s', keep: 1 } })
  for (const plan of ['free', 'pro']) {
    const { revision } = await cluster.set('plan', plan)
    await expect.poll(async () => await backups.list(), POLL).toMatchObject([{ revision }])
  }
  await expect.poll(() => cluster.stats().backups?.state, POLL).toBe('current')

  const [newest] = await backups.list()
  await restoreGroup(backups.read(newest), { dataDir: join(nodes.directory, 'b'), namespace: '/raft/restored' })
  const restored = await (await nodes.add('b')).join('/raft/restored', { preset: 'local', bootstrap: { mode: 'join' } })
  expect(await restored.getText('plan')).toBe('pro')
})
