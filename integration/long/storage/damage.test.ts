import { describe, expect, it, vi } from 'vitest'
import { damageRunning, damageStopped, expectRepaired, fill, form, loseRow, NS, PATIENCE, running, start, stop, useDamagedGroup } from '../../storage/damaged-group.js'
import type { Cluster } from '../../../src/index.js'

useDamagedGroup()

describe('damaged rows', () => {
  it('never get into a backup', async () => {
    const members = await form()
    await fill(members)
    const damaged = await damageRunning(members[1], loseRow)
    await expect(damaged.cluster.backup()[Symbol.asyncIterator]().next()).rejects.toThrow(/is damaged: it has 19 rows/)
    await expectRepaired(damaged)
  })

  it('stay where they are while the others have no majority, also across a restart', async () => {
    const members = await form()
    await fill(members)
    await stop(members[2].name)
    await damageStopped(members[1].name)
    for (let i = 0; i < 2; i++) {
      await stop(members[1].name)
      const { cluster } = await start(members[1].name)
      await vi.waitFor(() => { expect(cluster.stats().damage).toMatch(/raftmesh recover/) }, PATIENCE)
      expect(cluster.stats()).toMatchObject({ state: 'joining', setAside: [] })
      await expect(cluster.ready({ timeout: 1 })).rejects.toThrow(/is not ready .* is damaged/)
    }
    await start(members[2].name)
    await expectRepaired({ ...members[1], cluster: running.get(members[1].name)?.raft.joined(NS) as Cluster })
  })

  it('are not repaired if that is turned off, or more than twice a day', async () => {
    const members = await form()
    await fill(members)
    const { name } = members[1]
    await damageStopped(name)
    await expect(start(name, { repair: false })).rejects.toThrow(/is damaged: .* Repair is turned off/)
    await stop(name)
    for (let i = 0; i < 2; i++) {
      await expectRepaired(await start(name))
      await damageStopped(name)
    }
    await expect(start(name)).rejects.toThrow(/repaired 2 times within a day/)
  })
})
