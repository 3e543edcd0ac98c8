import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { ConflictError, InvalidArgumentError } from '../../src/errors.js'
import { jobKey } from '../../src/recipes/cron/rows.js'
import { dialectError } from '../../src/recipes/cron/dialects.js'
import { ticksOf } from '../../src/recipes/cron/schedule.js'
import { importEntries } from '../../src/recipes/import/import-entries.js'
import { parseEntries } from '../../src/recipes/import/parse-entries.js'
import { isDoubtfulDate } from '../../src/recipes/shared/doubtful-dates.js'
import { World } from './support/world.js'
import type { Schedule } from '../../src/recipes/cron/types.js'
import type { SimClient } from './support/client.js'

const warnings: string[] = []
let world: World
let client: SimClient
beforeEach(() => {
  world = new World()
  client = world.client()
  warnings.length = 0
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(text => { warnings.push(String(text)) })
  return () => { spy.mockRestore() }
})
afterEach(() => { world.close() })

const delivery = 'at-most-once'
const refusalOf = (cron: string, timeZone: string): string | undefined => dialectError({ cron, timeZone })?.message

describe('a schedule of another tool', () => {
  const AWS = '0 12 * * ? *'

  it('is refused as new input', async () => {
    const job = { name: 'j', schedule: AWS, delivery } as const
    const advice = /second 0, minute 12, hour \*\. If it is a schedule from AWS.* write "0 12 \* \* \*"/
    for (const ifExists of [undefined, 'replace', 'keep'] as const) await expect(world.run(client.cron.add(job, { ifExists }))).rejects.toThrow(advice)
    expect(await world.run(client.cron.list())).toEqual([])
    await world.run(client.cron.add({ ...job, schedule: '0 12 * * * *' }))
    await expect(world.run(client.cron.add(job, { ifExists: 'replace' }))).rejects.toThrow(advice)
    await expect(world.run(client.cron.update('j', { timeZone: 'BST' }))).rejects.toThrow(InvalidArgumentError)
  })

  it.each([[AWS, 'UTC'], ['0 0 */2 * FRI', 'UTC'], ['@daily', 'BST']])('stays if it is stored: %s in %s', async (schedule, timeZone) => {
    const job = { name: 'j', schedule, timeZone, delivery } as const
    await world.run(client.cron.add({ ...job, schedule: '@daily', timeZone: 'UTC' }))
    const stored = JSON.parse(await world.run(client.getText(jobKey('j'))) ?? '') as object
    await world.run(client.set(jobKey('j'), JSON.stringify({ ...stored, schedule: { cron: schedule, timeZone } })))
    for (const ifExists of ['replace', 'update', 'keep'] as const) {
      expect(await world.run(client.cron.add(job, { ifExists }))).toMatchObject({ schedule, timeZone, version: 2 })
    }
    await expect(world.run(client.cron.add(job))).rejects.toThrow(ConflictError)
    expect(await world.run(client.cron.pause('j'))).toMatchObject({ schedule, paused: true })
  })

  it.each([
    ['0 0 */2 * FRI', '0 0 */2 * +FRI', '0 0 1-31/2 * FRI'],
    ['0 0 0 1-7 * */7', '0 0 0 1-7 * +*/7', '0 0 0 1-7 * 0-6/7']
  ])('%s is refused, because cron would require both days to match', (given, both, either) => {
    expect(refusalOf(given, 'UTC')).toContain(`as in cron, write "${both}". For the days that match either, write "${either}"`)
    for (const cron of [both, either, '0 0 */2 * *', '0 0 * * */2']) expect(refusalOf(cron, 'UTC')).toBeUndefined()
  })

  it.each([
    ['0 18 ? * 2-6 *', '0 18 * * MON-FRI', '2027-01-01T18:00'],
    ['*/5 * * * ? *', '*/5 * * * *', '2027-01-01T00:05'],
    ['0 0 12 ? * 2', '0 0 12 ? * MON', '2027-01-04T12:00'],
    ['0 0 12 ? * 6#3', '0 0 12 ? * FRI#3', '2027-01-15T12:00'],
    ['0 0 12 ? * 6L', '0 0 12 ? * FRIL', '2027-01-29T12:00'],
    ['0 12 ? * 1,7', '0 12 ? * SUN,SAT', '2027-01-02T12:00']
  ])('%s is translated to %s', (given, cron, first) => {
    expect(refusalOf(given, 'UTC')).toContain(`write "${cron}"`)
    expect(refusalOf(cron, 'UTC')).toBeUndefined()
    expect(ticksOf({ cron, timeZone: 'UTC' }).next(Date.UTC(2027, 0, 1))).toBe(Date.parse(`${first}Z`))
  })

  it.each([['0 18 ? * MON-FRI *', '0 18 * * MON-FRI'], ['5/15 * * * ? *', '5-59/15 * * * *']])('%s is refused with advice', async (schedule, cron) => {
    await expect(world.run(client.cron.add({ name: 'j', schedule, delivery }))).rejects.toThrow(`write "${cron}"`)
    await world.run(client.cron.add({ name: 'j', schedule: cron, delivery }))
  })

  const add = async (schedule: Schedule): Promise<unknown> => await world.run(client.cron.add({ name: 'j', schedule, delivery }))
  const errorOf = async (schedule: string): Promise<string> => await add(schedule).then(() => 'accepted', (error: Error) => error.message)

  it.each([
    ['cron(0 12 * * ? *)', '0 12 * * *', ['01-01T12:00', '01-02T12:00']],
    ['cron(0 12 ? * 2 *)', '0 12 * * MON', ['01-04T12:00', '01-11T12:00']],
    ['cron(0/30 8 ? * 1,7 2027)', '0-59/30 8 * * SUN,SAT', ['01-02T08:00', '01-02T08:30', '01-03T08:00']],
    ['cron(0 12 ? * 2/2 *)', '0 12 * * MON-SAT/2', ['01-01T12:00', '01-04T12:00', '01-06T12:00', '01-08T12:00']],
    ['cron(0 12 ? * L *)', '0 12 * * SAT', ['01-02T12:00', '01-09T12:00']],
    ['cron(0 12 ? * 6L *)', '0 12 * * FRIL', ['01-29T12:00']],
    ['cron(0 12 ? * 3#2 *)', '0 12 * * TUE#2', ['01-12T12:00']],
    ['cron(0 12 L FEB/3 ? *)', '0 12 L FEB-12/3 *', ['02-28T12:00', '05-31T12:00']],
    ['0 9:30 * * *', '30 9 * * *', ['01-01T09:30']],
    ['0 09:05 * * MON', '5 9 * * MON', ['01-04T09:05']],
    ['9:30 * * * *', '30 9 * * *', ['01-01T09:30']],
    ['9:30', '30 9 * * *', ['01-01T09:30']]
  ])('%s gets the advice %s, which is accepted and means the same', async (given, cron, times) => {
    const message = await errorOf(given)
    expect([...message.matchAll(/"(.*?)"/g)].map(([, quoted]) => quoted)).toEqual([given, cron])
    expect(message).not.toMatch(/date/i)
    await add(cron)
    let tick: number | undefined = Date.UTC(2027, 0, 1)
    for (const time of times) expect(tick = ticksOf({ cron, timeZone: 'UTC' }).next(tick ?? 0)).toBe(Date.parse(`2027-${time}Z`))
  })

  it.each([
    ['@every 1h30m', '1h30m', 5_400_000], ['CRON_TZ=UTC @every 5s', '5s', 5_000], ['rate(5 minutes)', "'5 minutes'", 300_000]
  ])('%s gets the advice to use every', async (given, word, every) => {
    const [, schedule, flag] = /(\{.*\}) \((.*)\)$/.exec(await errorOf(given)) ?? []
    expect(flag).toBe(`--every ${word}`)
    expect(await add(JSON.parse(schedule) as Schedule)).toMatchObject({ schedule: { every } })
  })

  it.each([
    ['cron(0 22-2 ? * 6-2 *)', 'with rising ranges'],
    ['0 12 * * ? * UTC', 'Leave it out, and set timeZone'],
    ['@every 500ms', 'every (--every) with a duration of at least 1000 ms'],
    ['0 25:30 * * *', 'For example'],
    ['15 9:30 * * *', 'For example'],
    ['at(2030-01-01T09:30:00)', 'use at (--at)']
  ])('%s gets no translation that is refused or means something else', async (given, advice) => {
    expect(await errorOf(given)).toContain(advice)
  })

  it('is not suspected without a sign of it', () => {
    for (const cron of ['0 12 * * *', '0 12 * * * *', '0 0 12 * * ?', '0 0 12 * * 2', '0 0 12 ? * 0-4', '@daily']) expect(refusalOf(cron, 'UTC')).toBeUndefined()
    for (const zone of ['utc', 'CET', 'Europe/London']) expect(refusalOf('@daily', zone)).toBeUndefined()
    expect(refusalOf('@daily', 'BST')).toContain('would be read as Asia/Dhaka')
  })
})

it('a date in ms is taken, also if it has passed', async () => {
  for (const at of [1, world.clock.wall() + 5_000]) {
    await world.run(client.queue('q').push('v', { at }))
    await world.run(client.cron.add({ name: `j${at}`, schedule: { at }, delivery }))
  }
})

it('a duration is no date, unless the clock is in 1970', async () => {
  await expect(world.run(client.queue('q').push('v', { at: 600_000 }))).rejects.toThrow('looks like a duration')
  await expect(world.run(client.cron.add({ name: 'j', schedule: { at: 600_000 }, delivery }))).rejects.toThrow('looks like a duration')
  expect(isDoubtfulDate(600_000, 5_000)).toBe(false)
})

describe('an import', () => {
  async function importLines (entries: object[], ttlUnit?: 'ms'): Promise<void> {
    // Outside of the world, which cannot wait while the parser loads its decoder from the disk.
    const parsed = await Array.fromAsync(parseEntries(Readable.from(entries.map(entry => JSON.stringify(entry))), { ttlUnit }))
    await world.run(importEntries(client, Readable.from(parsed)))
  }

  it('refuses a ttl that is a date', async () => {
    for (const ttl of ['21d', '1798740000ms']) await importLines([{ key: 'a', value: 'v', ttl }])
    await importLines([{ key: 'a', value: 'v', ttl: 21 * 86_400_000 }], 'ms')
    await expect(importLines([{ key: 'a', value: 'v', ttl: 1_798_740_000 }])).rejects.toThrow('has no unit')
    await expect(importLines([{ key: 'a', value: 'v', ttl: 1_798_740_000_000 }], 'ms')).rejects.toThrow('date')
    await expect(world.run(importEntries(client, Readable.from([{ key: 'a', value: 'v', ttl: 1_798_740_000 }])))).rejects.toThrow('looks like a date')
  })
})
