import { afterEach, beforeEach, expect, it } from 'vitest'
import { jobKey } from '../../../src/recipes/cron/rows.js'
import { job, led } from './support.js'
import type { AddOptions, Job, NewJob, RemovableOptions } from '../../../src/recipes/cron/types.js'
import type { Led } from './support.js'

const delivery = 'at-least-once'

let { world, leader, scheduler } = {} as Led
beforeEach(() => { ({ world, leader, scheduler } = led()) })
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

async function declare (changes: Partial<RemovableOptions<NewJob>>, ifExists: AddOptions['ifExists'] = 'replace'): Promise<Job> {
  return await world.run(leader.cron.add({ ...job({ delivery }), ...changes }, { ifExists }))
}

it.each([
  [{}, 2], [{ missed: 'skip' }, 0], [{ delivery: 'at-most-once' }, 0]
] as const)('jobs with %j that had no worker at their times get %d runs', async (changes, runs) => {
  await declare({ ...changes, name: 'daily', schedule: { every: '1d' } })
  await declare({ ...changes, name: 'single', schedule: { at: world.clock.wall() + 1_000 } })
  await world.advance(1_000)
  world.wallOffset = 24 * 3_600_000 + 35_000
  for (const name of ['daily', 'single']) await world.run(world.work(world.client(), name))
  await world.advance(5_000)
  expect(world.calls).toHaveLength(runs)
})

it('a job that 0.7.0 has stored keeps the default of that release, until it is replaced', async () => {
  await declare({})
  const stored = JSON.parse(await world.run(leader.getText(jobKey('j'))) ?? '') as object
  await world.run(leader.set(jobKey('j'), JSON.stringify({ ...stored, missed: 'skip' })))
  for (const ifExists of ['keep', 'update'] as const) expect(await declare({}, ifExists)).toMatchObject({ missed: 'skip', version: 2 })
  expect(await declare({})).toMatchObject({ missed: 'once', version: 3 })
})

it('a written "skip" stays when the delivery changes', async () => {
  await declare({ delivery: 'at-most-once', missed: 'skip' })
  expect(await declare({}, 'update')).toMatchObject({ delivery, missed: 'skip' })
})

it('a job gets the default again when its declaration drops the option, or changes the delivery', async () => {
  await declare({ missed: 'skip' })
  expect(await declare({ history: 5 }, 'update')).toMatchObject({ missed: 'skip' })
  expect(await declare({})).toMatchObject({ missed: 'once' })
  expect(await declare({ delivery: 'at-most-once' })).toMatchObject({ missed: 'skip' })
  expect(await declare({}, 'update')).toMatchObject({ missed: 'once' })
})
