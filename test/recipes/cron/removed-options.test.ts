import { afterEach, beforeEach, expect, it } from 'vitest'
import { World } from '../support/world.js'
import type { JobOptions } from '../../../src/recipes/cron/types.js'
import type { SimClient } from '../support/client.js'

const required = { schedule: '0 3 * * *', delivery: 'at-least-once' } as const
/** The compiler reports an option that is missing here. */
const optional: Required<Omit<JobOptions, keyof typeof required>> = {
  timeZone: 'Europe/Berlin', missed: 'all', grace: 5, overlap: 'queue', retries: { max: 1, backoff: 2, maxBackoff: 3 }, data: 'x', history: 3, paused: true, timeout: 9,
  maxExpiries: 2
}

let world: World
let client: SimClient
beforeEach(() => {
  world = new World()
  client = world.client()
})
afterEach(() => { world.close() })

it.each(Object.keys(optional) as Array<keyof typeof optional>)('null removes %s, and no other option', async name => {
  const plain = await world.run(client.cron.add({ name: 'plain', ...required, [name]: null }))
  const full = await world.run(client.cron.add({ name: 'j', ...required, ...optional }))
  expect(full[name]).not.toEqual(plain[name])
  await world.run(client.cron.update('j', { [name]: null }))
  const found = await world.run(client.cron.get('j'))
  for (const other of Object.keys(optional) as Array<typeof name>) expect(found?.[other], other).toEqual((other === name ? plain : full)[other])
})

it('null removes a single field of retries, and undefined keeps one', async () => {
  await world.run(client.cron.add({ name: 'j', ...required, ...optional }))
  const { retries } = await world.run(client.cron.add({ name: 'j', ...required, retries: { max: null, backoff: undefined } }, { ifExists: 'update' }))
  expect(retries).toEqual({ max: 5, backoff: 2, maxBackoff: 3 })
})

it('the delivery cannot be removed', async () => {
  await world.run(client.cron.add({ name: 'j', ...required }))
  await expect(world.run(client.cron.update('j', { delivery: null as never }))).rejects.toThrow('delivery must be one of')
})

it.each([true, false, 0, 2])('retries: %s is refused', async given => {
  await expect(world.run(client.cron.add({ name: 'j', ...required, retries: given as never }))).rejects.toThrow('retries must be an object')
  await world.run(client.cron.add({ name: 'old', ...required }))
  await expect(world.run(client.cron.update('old', { retries: given as never }))).rejects.toThrow('retries must be an object')
})

it('the schedule cannot be removed', async () => {
  await world.run(client.cron.add({ name: 'j', ...required }))
  await expect(world.run(client.cron.update('j', { schedule: null as never }))).rejects.toThrow('cannot be removed')
})

it('a time in seconds is refused, unless the job has it already', async () => {
  const job = { name: 'j', ...required, schedule: { at: 1_800_000_000 } }
  await expect(world.run(client.cron.add(job))).rejects.toThrow('looks like seconds')
  await world.run(client.cron.add({ name: 'j', ...required }))
  await expect(world.run(client.cron.update('j', { schedule: job.schedule }))).rejects.toThrow('looks like seconds')
  await world.run(client.cron.update('j', { schedule: { at: new Date(job.schedule.at) } }))
  await world.run(client.cron.add(job, { ifExists: 'replace' }))
  await world.run(client.cron.update('j', { history: 3 }))
})
