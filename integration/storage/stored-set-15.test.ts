import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { COMMAND_SET } from '../../src/base/command-set.js'
import * as raftmesh from '../../src/index.js'
import { joinShop } from '../../test/compatibility/stored-data/set-14/node.js'
import { DATA, FIXTURES, readContent, startCopy, TOKEN_MS } from '../../test/compatibility/stored-data/set-15/node.js'
import { temporaryDirectory } from '../../test/storage/support.js'
import { POLL } from './stored-sets.js'
import type { Expected } from '../../test/compatibility/stored-data/set-15/node.js'

const expectedOf = (fixture: string): Expected => JSON.parse(readFileSync(join(DATA, `${fixture}.json`), 'utf8')) as never
const start = async (fixture: string): Promise<raftmesh.RaftNode> => await startCopy(raftmesh, fixture, join(await temporaryDirectory(), 'node'))

function setTimeOfDay (time: number): void {
  const { now } = Date
  const offset = time - now()
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + offset)
  onTestFinished(() => { clock.mockRestore() })
}

async function expectRulesOfKeys (shop: raftmesh.Cluster): Promise<void> {
  await expect.poll(async () => await shop.get('token'), POLL).toBeUndefined()
  await shop.set('deleted', 'again')
  expect((await shop.read('deleted')).row?.version).toBeGreaterThan(3)
  await shop.txn({ then: [{ type: 'append', prefix: 'audit/', value: 'second' }] })
  expect((await shop.scan({ prefix: 'audit/' })).rows.map(({ value }) => Buffer.from(value).toString())).toEqual(['first', 'second'])
  expect(await shop.tryLock('report')).toBeUndefined()

  const flags = shop.config('flags')
  expect((await flags.update('colour', 'green', { expectedVersion: 2 })).version).toBeGreaterThan(2)
  expect((await flags.create('beta', 'again')).version).toBeGreaterThan(2)
}

async function expectRulesOfQueues (shop: raftmesh.Cluster): Promise<void> {
  expect(await shop.queue('mail').push('again', { id: 'a' })).toMatchObject({ fresh: false })
  const orders = shop.queue('orders')
  for (const id of ['done', 'opened']) expect(await orders.push('again', { id })).toMatchObject({ fresh: false })
  expect(await orders.push('later', { pendingId: 'refresh', delay: '3650d' })).toMatchObject({ fresh: false })
  // An item that died under command set 15 does not hold its key.
  const [closed] = await orders.pop()
  expect(closed).toMatchObject({ id: 'closed' })
  await closed.ack()
  await orders.deadLetters.retry([2])
  expect(await orders.pop()).toMatchObject([{ id: 'opened', key: 'order/1' }])
}

async function expectPausedTimeRuns ({ cron }: raftmesh.Cluster): Promise<void> {
  const worker = await cron.run('launch', () => {})
  await cron.resume('launch')
  await expect.poll(async () => await cron.history('launch'), POLL).toMatchObject([{ state: 'done' }])
  await worker.close()
}

it.each(FIXTURES)('the fixture "%s" of command set 15 opens whole, moves to the newest set, and its rules still hold', async fixture => {
  const { writtenAt, content } = expectedOf(fixture)
  setTimeOfDay(writtenAt + 2 * TOKEN_MS)
  await using node = await start(fixture)
  const shop = await joinShop(node, {})
  await expect.poll(() => shop.stats().commandSet, POLL).toBe(COMMAND_SET)
  // `toMatchObject` allows results to get new fields. Lists must be equal in length and order.
  expect(await readContent(shop)).toMatchObject(content)
  for (const expectRules of [expectRulesOfKeys, expectRulesOfQueues, expectPausedTimeRuns]) await expectRules(shop)
  expect(await shop.verify()).toMatchObject({ ok: true })
})

it('a group of command set 15 still waits for an older one of its name', async () => {
  await using first = await start('split/older')
  await using second = await startCopy(raftmesh, 'split/younger', join(await temporaryDirectory(), 'node'), [first])
  const [older, younger] = await Promise.all([joinShop(first, {}), joinShop(second, {})])
  await younger.waitForLeader()
  expect(younger.stats().waitsFor).toBe(older.clusterId)
  await expect.poll(async () => await younger.getText('owner', { consistency: 'stale' }), POLL).toBe('younger')
  expect(await older.getText('owner')).toBe('older')
})
