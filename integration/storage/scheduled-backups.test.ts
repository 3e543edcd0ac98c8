// integration/long/scheduled-backups.test.ts has the cases with several members, pools and failures.
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { openBackups, restoreGroup } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import { IS_SPAWNED } from '../support/node-kind.js'
import type { StateMachine } from '../../src/index.js'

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

it.skipIf(IS_SPAWNED)('a backup has the time of its beginning, because it lacks the writes that are made while its snapshot is taken', async () => {
  await using nodes = await LocalNodes.start(['a'])
  const to = join(nodes.directory, 'backups')
  const backups = openBackups(to)
  const captured: number[] = []
  const machine: StateMachine = {
    apply: async commands => commands.map(() => new Uint8Array(0)),
    snapshot: async function * () {
      captured.push(Date.now())
      await pause(20)
      yield new Uint8Array(1)
    },
    restore: async () => {}
  }
  const cluster = await nodes.all[0].join('/raft/orders', { preset: 'local', bootstrap: { mode: 'force' }, machine, backups: { to } })
  await expect.poll(() => cluster.stats().backups?.last, POLL).toBeDefined()
  const [scheduled] = await backups.list()
  expect(Date.parse(scheduled.createdAt)).toBeLessThanOrEqual(captured.at(-1) ?? 0)

  await cluster.apply(new Uint8Array(1))
  const manual = await backups.add(cluster.backup())
  expect(Date.parse(manual.createdAt)).toBeLessThanOrEqual(captured.at(-1) ?? 0)
})
