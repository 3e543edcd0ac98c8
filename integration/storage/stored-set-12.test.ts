import { expect, it } from 'vitest'
import * as raftmesh from '../../src/index.js'
import { joinAll, openFixture } from '../../test/compatibility/stored-data/set-10/node.js'
import { FIXTURES } from '../../test/compatibility/stored-data/set-11/node.js'
import { SET_12 } from '../../test/compatibility/stored-data/set-12/node.js'
import { POLL, testFixtureSet } from './stored-sets.js'

testFixtureSet(SET_12)

// No read shows the order of deaths, the count of expiries, or that a run may start during a pause.
it.each(FIXTURES)('the rules that command set 12 has stored in the fixture "%s" still hold', async fixture => {
  await using opened = await openFixture(raftmesh, SET_12.data, fixture)
  const { jobs } = (await joinAll(raftmesh, opened.node, 'join')).clusters

  const mail = jobs.queue('mail')
  const [item] = await mail.pop()
  expect(item).toMatchObject({ id: 'expired', attempts: 2 })
  await jobs.leases.revoke(item.token)
  await expect.poll(async () => (await mail.list('dead')).map(({ id }) => id), POLL).toEqual(['second', 'expired'])

  await expect(jobs.semaphore('printers', 3).tryAcquire()).rejects.toThrow(/permits/)
  const printers = jobs.semaphore('printers', 2)
  expect(await printers.tryAcquire()).toBeDefined()
  expect(await printers.tryAcquire()).toBeUndefined()

  const worker = await jobs.cron.run('invoices', () => {})
  await expect.poll(async () => await jobs.cron.history('invoices'), POLL).toMatchObject([{ state: 'done' }])
  expect(await jobs.cron.list()).toMatchObject([{ name: 'invoices', paused: true }])
  await worker.close()
})
