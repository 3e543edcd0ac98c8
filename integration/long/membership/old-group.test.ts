import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { GONE_ON_MS } from '../../../src/lineage/recovery.js'
import { generateEncryptionKey } from '../../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, SET_11_RELEASE } from '../../../test/compatibility/old-version.js'
import { eventually, expectOrders, listen, NS, Site, soon, takeOrders } from '../../support/site.js'
import { keyOption } from '../../../src/api/protections.js'
import type { Raftmesh } from '../../../test/compatibility/old-version.js'

describe.concurrent('an old group that has had a leader for a minute when it meets the recovered one', { timeout: 300_000 }, () => {
  it('stays if it has taken a write, also after a restart, and both groups raise the alarm', async () => {
    await using site = await Site.open()
    const { old, recovered } = await site.outage()
    const c = await site.join('c')
    await takeOrders((await site.group(['a', 'b']))[0])
    await sleep(GONE_ON_MS + 2_000)
    await site.stop('a', 'b')
    const members = await site.group(['a', 'b'])
    const said = members.map(listen)
    await site.introduce('a', 'c')
    await eventually(() => { expect(said.map(text => /both stay until you decide/.test(text()))).toEqual([true, true]) })
    for (const member of members) await expectOrders(member, old)
    await eventually(() => { expect([c, ...members].map(cluster => cluster.stats().otherGroups?.[0]?.clusterId)).toEqual([old, recovered, recovered]) })
  })

  it('gives way if only its leases and keys have expired', async () => {
    await using site = await Site.open()
    const clusters = await site.group(['a', 'b', 'c'])
    await clusters[0].set('short', 'x', { ttl: 30_000 })
    await clusters[0].leases.grant({ ttl: 30_000 })
    await site.stop('a', 'b', 'c')
    const recovered = await site.recover('c')
    await site.join('c')
    const members = await site.group(['a', 'b'])
    await sleep(GONE_ON_MS + 2_000)
    await eventually(async () => { expect(await members[0].get('short')).toBeUndefined() })
    await site.introduce('a', 'c')
    await eventually(() => { expect(members.map(cluster => cluster.clusterId)).toEqual([recovered, recovered]) })
  })
})

it('a recovered node that starts late leaves members and clients of 0.3.0 in their group', { timeout: 900_000 }, async ({ skip }) => {
  if (!await hasCheckout(SET_11_RELEASE)) skip(`This test needs git, and a clone that has ${SET_11_RELEASE}`)
  await using site = await Site.open({ encryptionKey: generateEncryptionKey() })
  const release = await importBuilt<Raftmesh>(await builtCheckout(SET_11_RELEASE), 'index.js')
  const { old } = await site.outage(release.createNode)
  await site.join('a', [], {}, release.createNode)
  const upgraded = await site.join('b', ['a'])
  const client = (await site.start('client', ['a'], release.createNode)).client(NS, { ...keyOption(site.options.encryptionKey) })
  await upgraded.waitForLeader(soon())
  await takeOrders(client)
  await using watch = await client.watch({ prefix: 'last' })
  await expect(site.join('c', ['a', 'client'])).rejects.toThrow(/old group at work/)
  await upgraded.set('last', 'x')
  expect((await watch.next()).done).toBe(false)
  for (const handle of [client, upgraded]) await expectOrders(handle, old)
})
