import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { RestartableGroup } from '../../support/restartable-group.js'

const NS = '/raft/time'
const HOUR = 3_600_000

afterEach(() => { vi.useRealTimers() })

describe('time in a group', () => {
  it('goes on through orderly runs that are too short for a tick', async () => {
    const [TTL, RUN_MS] = [900, 300]
    const group = await RestartableGroup.form(NS, ['a'], {})
    await group.cluster('a').set('k', 'v', { ttl: TTL })
    for (let ran = 0; ran < TTL; ran += RUN_MS) {
      await sleep(RUN_MS)
      await group.stop('a')
      await (await group.start('a', {})).ready()
    }
    const { rows } = await group.cluster('a').scan({ key: 'k', ttls: true })
    expect(rows.filter(({ ttl = 0 }) => ttl > 1)).toEqual([])
  })

  it('is learned from the others by a member that was down', async () => {
    const DOWN_MS = 500
    const group = await RestartableGroup.form(NS, ['a', 'b', 'c'], {})
    await group.cluster('a').set('k', 'v', { ttl: HOUR })
    const setAt = performance.now()
    await group.stop('c')
    await sleep(DOWN_MS)
    const back = await group.start('c', {})
    await expect.poll(async () => {
      const passed = performance.now() - setAt
      const { rows: [{ ttl = HOUR }] } = await back.scan({ key: 'k', ttls: true })
      return passed - (HOUR - ttl)
    }, { timeout: 20_000 }).toBeLessThan(DOWN_MS / 2)
  })

  it('survives the deletion of all rows of recipes, and makes an item ready whose date has passed during an outage', async () => {
    const group = await RestartableGroup.form(NS, ['a', 'b', 'c'], {})
    await group.cluster('b').set('k', 'v', { ttl: 200 })
    await group.cluster('b').deleteRange({ prefix: '\0' })
    const jobs = group.cluster('b').queue('jobs')
    await jobs.pushMany([{ value: 'date', at: Date.now() + HOUR }, { value: 'delay', delay: 3 * HOUR }])
    await jobs.push('past', { at: new Date(0) })
    expect(await jobs.counts()).toMatchObject({ ready: 1, delayed: 2 })
    await expect.poll(async () => await group.cluster('b').get('k'), { timeout: 20_000 }).toBeUndefined()

    for (const name of group.names) await group.stop(name)
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 2 * HOUR, shouldAdvanceTime: true })
    for (const name of group.names) await group.start(name, {})
    const again = group.cluster('a').queue('jobs')
    await expect.poll(async () => await again.counts(), { timeout: 20_000 }).toMatchObject({ ready: 2, delayed: 1 })
    expect((await again.pop({ limit: 3 })).map(({ value }) => Buffer.from(value).toString())).toEqual(['date', 'past'])
  })
})
