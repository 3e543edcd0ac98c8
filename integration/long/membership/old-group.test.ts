import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { GONE_ON_MS } from '../../../src/recovery/lineage/recovery.js'
import { eventually, expectOrdersWaiting, listen, Site, takeOrders } from '../../support/site.js'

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
    for (const member of members) await expectOrdersWaiting(member, old)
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
