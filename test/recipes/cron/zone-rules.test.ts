/** Leaders with different rules for a time zone. The test swaps the zone in the job's row, which no scheduler can tell from other rules. */
import { afterEach, beforeEach, expect, it } from 'vitest'
import { jobKey, progressKey } from '../../../src/recipes/cron/rows.js'
import { job, led } from './support.js'
import type { Led } from './support.js'

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000]
const START = Date.parse('2030-01-01T00:00:00Z')
/** 09:00 is 07:00 and 08:00 in UTC. */
const [EARLY, LATE] = ['Etc/GMT-2', 'Etc/GMT-1']

let { world, leader, scheduler } = {} as Led
beforeEach(() => { ({ world, leader, scheduler } = led()) })
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

function setTime (time: number): void { world.wallOffset += time - world.clock.wall() }

interface Row { schedule: { timeZone: string }, cursor: number }

async function rewrite (key: string, change: (row: Row) => void): Promise<void> {
  const row = JSON.parse(await world.run(leader.getText(key)) ?? '') as Row
  change(row)
  await world.run(leader.set(key, JSON.stringify(row)))
}

const setZone = async (zone: string): Promise<void> => { await rewrite(jobKey('j'), row => { row.schedule.timeZone = zone }) }

/** Lives through each half hour of the mornings of three days, and returns the day and the hour of each run. */
async function runsOf (schedule: string, timeZone: string, events: Record<string, () => Promise<unknown>>): Promise<string[]> {
  const label = (time: number): string => new Date(time).toISOString().slice(9, 16)
  setTime(START)
  await world.run(leader.cron.add(job({ schedule, timeZone })))
  await world.run(world.work(world.client(), 'j'))
  await world.start('j')
  for (let day = START; day < START + 3 * DAY; day += DAY) {
    for (let time = day + 6 * HOUR; time <= day + 9 * HOUR; time += 30 * MINUTE) {
      setTime(time)
      await world.advance(11_000)
      await events[label(time)]?.()
    }
  }
  return world.ticks().map(label)
}

it('a daily job does not run twice if the rules change between its two times', async () => {
  expect(await runsOf('0 9 * * *', EARLY, { '1T07:30': async () => { await setZone(LATE) } })).toEqual(['1T07:00', '2T07:00', '3T08:00'])
})

it('nor if they change before both', async () => {
  expect(await runsOf('0 9 * * *', EARLY, { '1T06:00': async () => { await setZone(LATE) } })).toEqual(['1T07:00', '2T08:00', '3T08:00'])
})

it('nor after a pause between its two times', async () => {
  const pause = async (): Promise<void> => {
    await setZone(LATE)
    await world.run(leader.cron.pause('j'))
    await world.run(leader.cron.resume('j'))
  }
  expect(await runsOf('0 9 * * *', EARLY, { '1T07:30': pause })).toEqual(['1T07:00', '2T07:00', '3T08:00'])
})

it('it is not left out if its time has passed by the new rules', async () => {
  expect(await runsOf('0 9 * * *', LATE, { '2T07:30': async () => { await setZone(EARLY) } })).toEqual(['1T08:00', '2T08:00', '3T07:00'])
})

it('a job with two times runs twice a day', async () => {
  expect(await runsOf('0 9,10 * * *', EARLY, { '1T07:30': async () => { await setZone(LATE) } }))
    .toEqual(['1T07:00', '1T08:00', '2T08:00', '2T09:00', '3T08:00', '3T09:00'])
})

it.each(['0 * * * *', '@hourly'])('the schedule %s loses no tick', async schedule => {
  const runs = await runsOf(schedule, EARLY, { '1T06:30': async () => { await setZone(LATE) } })
  expect(runs.slice(0, 4)).toEqual(['1T06:00', '1T07:00', '1T08:00', '1T09:00'])
})

it('a new time zone of the job counts at once', async () => {
  const update = async (): Promise<unknown> => await world.run(leader.cron.update('j', { timeZone: LATE }))
  expect(await runsOf('0 9 * * *', EARLY, { '1T06:00': update })).toEqual(['1T08:00', '2T08:00', '3T08:00'])
})

it('a tick that an older scheduler has left in the row does not count', async () => {
  const moveOn = async (): Promise<void> => {
    await rewrite(progressKey('j'), row => { row.cursor++ })
    await setZone(LATE)
  }
  expect(await runsOf('0 9 * * *', EARLY, { '1T06:00': moveOn })).toEqual(['1T08:00', '2T08:00', '3T08:00'])
})

it('the job shows the fixed tick as its next one', async () => {
  let next: Date | undefined
  await runsOf('0 9 * * *', EARLY, {
    '1T07:30': async () => {
      await setZone(LATE)
      next = (await world.run(leader.cron.get('j')))?.next
    }
  })
  expect(next).toEqual(new Date('2030-01-02T07:00:00Z'))
})
