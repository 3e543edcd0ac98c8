import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { CronWorld, job } from './support.js'
import type { AddOptions, Job, NewJob } from '../../../src/recipes/cron/types.js'

const plain = job({ schedule: '0 7 * * *' })
const full: NewJob = { ...plain, timeZone: 'Europe/Berlin', timeout: 5_000, overlap: 'queue', retries: { max: 1 }, data: 'x', paused: true }

let world: CronWorld
beforeEach(() => { world = new CronWorld() })
afterEach(() => { world.close() })

const add = async (given: NewJob, ifExists: AddOptions['ifExists']): Promise<Job> => await world.run(world.client().cron.add(given, { ifExists }))

describe('ifExists', () => {
  it('"replace" gives the options that are left out their defaults, but keeps a pause', async () => {
    const fresh = await add({ ...plain, name: 'fresh' }, 'replace')
    await add(full, 'replace')
    expect(await add(plain, 'replace')).toMatchObject({ paused: true, version: 2 })
    expect(await add({ ...plain, paused: false }, 'replace')).toEqual({ ...fresh, name: 'j', version: 3, decidedUpTo: expect.any(Date) })
  })

  it('"replace" changes nothing if nothing differs', async () => {
    await add(full, 'replace')
    expect((await add(full, 'replace')).version).toBe(1)
  })

  it('"update" keeps the options that are left out', async () => {
    await add(full, 'update')
    expect(await add(plain, 'update')).toMatchObject({ timeZone: 'Europe/Berlin', paused: true, version: 1 })
  })
})
