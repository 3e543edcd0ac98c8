import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'vitest'
import { COMMAND_SET } from '../../src/base/command-set.js'
import * as raftmesh from '../../src/index.js'
import { DATA, DELETED, FIXTURES, openFixture, openPool } from '../../test/compatibility/stored-data/set-5/node.js'
import { readIdentity, readLasting } from '../../test/compatibility/stored-data/set-5/read.js'
import { SOON_MS } from '../../test/compatibility/stored-data/set-5/write.js'
import type { ExpectStatic } from 'vitest'
import type { Cluster } from '../../src/index.js'
import type { Expected } from '../../test/compatibility/stored-data/set-5/make.js'
import type { Host } from '../../test/compatibility/stored-data/set-5/node.js'

const POLL = { timeout: 90_000 }

/** Checks that the first ttl and delays end, and not at once. Their dates have long passed, but the group's clock stood still. */
async function expectSoonDue (expect: ExpectStatic, cluster: Cluster, startedAt: number): Promise<void> {
  const expired = expect.poll(async () => await cluster.get('soon'), POLL).toBeUndefined()
  const taken = ['delay', 'at'].map(async kind => {
    const items = await cluster.queue(`soon-${kind}`).pop({ wait: POLL.timeout })
    expect(items.map(({ value }) => Buffer.from(value).toString())).toEqual([kind])
    await items[0].ack()
  })
  await Promise.all([expired, ...taken].map(async due => {
    await due
    // The writing version has used a part of the time.
    expect(performance.now() - startedAt).toBeGreaterThan(SOON_MS / 2)
  }))
}

async function expectQuota (expect: ExpectStatic, cluster: Cluster): Promise<void> {
  await expect(cluster.set('third', 'one key too many')).rejects.toThrow(raftmesh.QuotaExceededError)
  await expect(cluster.set('first', 'x'.repeat(1_000))).rejects.toThrow(raftmesh.QuotaExceededError)
  await cluster.delete('first')
  await cluster.set('third', 'fits now')
}

async function expectQueueGoesOn (expect: ExpectStatic, cluster: Cluster): Promise<void> {
  const later = cluster.queue('later')
  expect(await later.pop()).toEqual([])
  await later.resume()
  const items = await later.pop({ limit: 10 })
  expect(items.map(({ id }) => id)).toEqual(['urgent', 'plain'])
  for (const item of items) await item.ack()
  expect(await later.push('again', { id: 'at' })).toMatchObject({ fresh: false })
  for (const id of ['at', 'delay', 'retried']) expect(await later.remove(id)).toBe(true)
  expect(await later.counts()).toMatchObject({ ready: 0, delayed: 0, taken: 0, dead: 1 })
}

async function expectPool (expect: ExpectStatic, host: Host, tenants: Expected['tenants']): Promise<void> {
  const pool = await openPool(host, { mode: 'join' })
  expect({ tenants: await pool.list() }).toMatchObject({ tenants })
  const anna = await pool.open('anna', { create: false })
  expect(await anna.getText('plan')).toBe('pro')
  await expect(anna.set('second', 'one key too many')).rejects.toThrow(raftmesh.QuotaExceededError)
  await expect(pool.open('bert', { create: false })).rejects.toThrow(raftmesh.UnknownNamespaceError)
  expect(await (await pool.open('bert')).get('plan')).toBeUndefined()
}

// The fixtures wait for their ttls at the same time.
describe.concurrent(`the data of 13e678f`, () => {
  it.for(FIXTURES)('opens whole from the fixture "%s", and its rules still hold', async (fixture, { expect }) => {
    const { lasting, identity, tenants } = JSON.parse(readFileSync(join(DATA, `${fixture}.json`), 'utf8')) as Expected
    const startedAt = performance.now()
    await using host = await openFixture(raftmesh, fixture)
    // `toMatchObject` allows results to get new fields. Lists must be equal in length and order.
    expect(await readLasting(host)).toMatchObject(lasting)
    await Promise.all([expectSoonDue(expect, host.timed, startedAt), fixture === 'backup' ? undefined : expectPool(expect, host, tenants)])
    if (fixture !== 'backup') {
      expect(readIdentity(host)).toEqual(identity)
      await expect(host.node.join(DELETED)).rejects.toThrow(raftmesh.NamespaceDeletedError)
    }

    for (const cluster of [host.timed, host.limited]) await expect.poll(() => cluster.stats().commandSet, POLL).toBe(COMMAND_SET)
    expect(await readLasting(host)).toMatchObject(lasting)
    await expectQuota(expect, host.limited)
    await expectQueueGoesOn(expect, host.timed)
    for (const cluster of [host.timed, host.limited]) expect(await cluster.verify()).toMatchObject({ ok: true })
  })

  it('counts the time since its backup by default', async ({ expect }) => {
    await using host = await openFixture(raftmesh, 'backup', true)
    expect(await host.timed.get('soon')).toBeUndefined()
    expect(await host.timed.queue('soon-delay').counts()).toMatchObject({ ready: 1, delayed: 0 })
  })
})
