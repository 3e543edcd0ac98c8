/** A voter is damaged while its namespace has a recovered group, too. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, it } from 'vitest'
import { GONE_ON_MS } from '../../../src/recovery/lineage/recovery.js'
import { damageDirectory, losing } from '../../storage/damaged-group.js'
import { eventually, listen, NS, Site, takeOrders } from '../../support/site.js'

async function damage (site: Site, name: string): Promise<void> {
  await site.stop(name)
  await damageDirectory(join(site.directory, name), NS, losing('before'))
}

describe.concurrent('a damaged voter', { timeout: 300_000 }, () => {
  it('does not join a group that its own has declined', async ({ expect }) => {
    await using site = await Site.open()
    const { old } = await site.outage()
    await site.join('c')
    const members = await site.group(['a', 'b'])
    await takeOrders(members[0])
    await sleep(GONE_ON_MS + 2_000)
    const said = members.map(listen)
    await site.introduce('a', 'c')
    await eventually(() => { expect(said.map(text => /both stay until you decide/.test(text()))).toEqual([true, true]) })
    await damage(site, 'a')
    const damaged = await site.join('a', ['b', 'c'])
    // Several times as long as the silence that would count.
    await sleep(15_000)
    expect([damaged.clusterId, damaged.stats().repairs]).toEqual([old, undefined])
    expect(damaged.stats().damage).toContain('repairs itself once')
  })

  it('joins the recovered group if its own is gone', async ({ expect }) => {
    await using site = await Site.open()
    const { recovered } = await site.outage()
    await site.join('c')
    await damage(site, 'a')
    const damaged = await site.join('a', ['c'])
    await eventually(() => { expect(damaged.clusterId).toBe(recovered) })
    expect(await damaged.getText('before')).toBe('kept')
  })
})
