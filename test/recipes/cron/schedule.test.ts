import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { InvalidArgumentError } from '../../../src/errors.js'
import { checkCron, countTicks, lastTicks, ticksOf } from '../../../src/recipes/cron/schedule.js'
import type { StoredSchedule, Ticks } from '../../../src/recipes/cron/schedule.js'

const cron = (expression: string, timeZone = 'UTC'): Ticks => ticksOf({ cron: expression, timeZone })

function take (ticks: Ticks, from: string, count: number): string[] {
  const found: string[] = []
  for (let tick = ticks.next(Date.parse(from)); tick !== undefined && found.length < count; tick = ticks.next(tick)) found.push(new Date(tick).toISOString().replace('.000Z', 'Z'))
  return found
}

/** Times at which local clocks change. */
const CHANGES: Array<[timeZone: string, at: string]> = [
  ['America/New_York', '2025-03-09T07:00:00Z'], ['America/New_York', '2025-11-02T06:00:00Z'], ['Europe/Berlin', '2025-03-30T01:00:00Z'], ['Europe/Berlin', '2025-10-26T01:00:00Z'],
  ['Australia/Lord_Howe', '2025-04-05T15:00:00Z'], ['Australia/Lord_Howe', '2025-10-04T15:30:00Z'], ['America/Santiago', '2025-09-07T04:00:00Z'], ['Africa/Cairo', '2025-04-24T22:00:00Z'],
  ['Pacific/Apia', '2011-12-30T10:00:00Z'], ['Asia/Kathmandu', '2025-03-30T01:00:00Z']
]
const H = 3_600_000

describe('cron expressions', () => {
  it.each([
    ['0 0 13 * FRI', ['01-02', '01-09', '01-13', '01-16']],
    ['0 0 13 * +FRI', ['02-13', '03-13', '11-13']],
    ['0 0 * * FRI', ['01-02', '01-09', '01-16']],
    ['0 0 ? * FRI', ['01-02', '01-09', '01-16']],
    ['0 0 13 * *', ['01-13', '02-13']],
    ['0 0 13 * ?', ['01-13', '02-13']],
    ['0 0 */2 * FRI', ['01-02', '01-03', '01-05', '01-07']],
    ['0 0 * * FRI#1', ['01-02', '02-06', '03-06']]
  ])('combine the day of month and the day of week in %s', (expression, days) => {
    checkCron(expression, 'UTC')
    expect(take(cron(expression), '2026-01-01T00:00:00Z', days.length)).toEqual(days.map(day => `2026-${day}T00:00:00Z`))
  })

  it.each([
    ['CRON_TZ=Europe/Paris 0 9 * * *', '0 9 * * *', 'Europe/Paris'],
    ['TZ="Asia/Tokyo" 0 0 9 * * *', '0 0 9 * * *', 'Asia/Tokyo'],
    ['CRON_TZ=UTC @daily', '@daily', 'UTC'],
    ['0 9 * * * Europe/Paris', '0 9 * * *', 'Europe/Paris'],
    ['0 0 9 * * MON UTC', '0 0 9 * * MON', 'UTC'],
    ['0 9 * * * (Europe/Paris)', '0 9 * * *', 'Europe/Paris'],
    ['0 9 * * * [Europe/Paris]', '0 9 * * *', 'Europe/Paris'],
    ['0 9 * * * TZ=Europe/Paris', '0 9 * * *', 'Europe/Paris'],
    ['0 9 * * * Brazil/East', '0 9 * * *', 'Brazil/East'],
    ['0 9 * * * Japan', '0 9 * * *', 'Japan'],
    ['0 9 * * * Europe/Pariss', '0 9 * * *', 'Europe/Pariss']
  ])('refuse %s, and say how to give its time zone', (expression, rest, zone) => {
    expect(() => { checkCron(expression, 'UTC') }).toThrow(`Write "${rest}", and set timeZone (--time-zone) to "${zone}"`)
    expect(() => { checkCron(rest, 'UTC') }).not.toThrow()
  })

  it.each(['CEST', 'BST', 'MSK', 'GMT+2', '+02:00'])('refuse a last field %s, and ask for the name of the zone', zone => {
    expect(() => { checkCron(`0 9 * * * ${zone}`, 'UTC') }).toThrow('Write "0 9 * * *", and set timeZone (--time-zone) to the IANA name')
  })

  it.each(['0 9 * * * scripts/backup.sh', '0 9 * * Monday/Friday', '0 0 99 * * SAT', '0 9 * * MONDAYS', '0 99 * * MON/2', '0 9 * *', 'UTC'])('refuse %s, and name no zone', expression => {
    expect(() => { checkCron(expression, 'UTC') }).toThrow(/^(?!.*timeZone).*is not a cron expression/)
  })

  it('support seconds, names and time zones', () => {
    expect(take(cron('*/20 * * * * *'), '2025-09-06T05:00:00.5Z', 3)).toEqual(['2025-09-06T05:00:20Z', '2025-09-06T05:00:40Z', '2025-09-06T05:01:00Z'])
    expect(take(cron('*/5 * * * *'), '2025-09-06T05:00:00Z', 2)).toEqual(['2025-09-06T05:05:00Z', '2025-09-06T05:10:00Z'])
    expect(take(cron('@daily', 'Asia/Kathmandu'), '2025-09-06T05:00:00Z', 2)).toEqual(['2025-09-06T18:15:00Z', '2025-09-07T18:15:00Z'])
    expect(take(cron('0 0 29 2 *'), '2025-09-06T05:00:00Z', 2)).toEqual(['2028-02-29T00:00:00Z', '2032-02-29T00:00:00Z'])
  })

  it('run a fixed time that a day skips after the gap, but not the steps of an interval', () => {
    expect(take(cron('30 2 * * *', 'America/New_York'), '2025-03-08T12:00:00Z', 2)).toEqual(['2025-03-09T07:00:00Z', '2025-03-10T06:30:00Z'])
    expect(take(cron('0 0 * * *', 'America/Santiago'), '2025-09-06T12:00:00Z', 2)).toEqual(['2025-09-07T04:00:00Z', '2025-09-08T03:00:00Z'])
    expect(take(cron('*/30 2 * * *', 'America/New_York'), '2025-03-08T12:00:00Z', 1)).toEqual(['2025-03-10T06:00:00Z'])
  })

  it.each([
    ['30 23 * * SAT', 'America/Nuuk', '2025-03-29T12:00:00Z', ['2025-03-30T01:00:00Z', '2025-04-06T00:30:00Z']],
    ['30 2-22/4 * * *', 'Europe/Berlin', '2025-03-30T00:00:00Z', ['2025-03-30T01:00:00Z', '2025-03-30T04:30:00Z']],
    ['30 2-22/4 * * *', 'Europe/Berlin', '2025-10-26T00:00:00Z', ['2025-10-26T00:30:00Z', '2025-10-26T05:30:00Z']],
    ['*/30 30 2 * * *', 'Europe/Berlin', '2025-03-30T00:00:00Z', ['2025-03-30T01:00:00Z', '2025-03-31T00:30:00Z']]
  ])('run %s in %s once when the clocks change after %s', (expression, zone, from, ticks) => {
    expect(take(cron(expression, zone), from, 2)).toEqual(ticks)
  })

  it('run a fixed time that a day has twice only once, but an hourly one in both hours', () => {
    expect(take(cron('30 1 * * *', 'America/New_York'), '2025-11-01T12:00:00Z', 2)).toEqual(['2025-11-02T05:30:00Z', '2025-11-03T06:30:00Z'])
    expect(take(cron('30 1 * * *', 'America/New_York'), '2025-11-02T05:45:00Z', 1)).toEqual(['2025-11-03T06:30:00Z'])
    expect(take(cron('0 * * * *', 'America/New_York'), '2025-11-02T04:30:00Z', 3)).toEqual(['2025-11-02T05:00:00Z', '2025-11-02T06:00:00Z', '2025-11-02T07:00:00Z'])
  })

  it('give the same increasing times from any start, and match the local clock', async () => {
    const minutes = ['*', '0', '30', '*/15', '5', '*/20', '10,40']
    const hours = ['*', '0', '1', '2', '3', '*/2', '1-3', '23', '0,2']
    const offsets = fc.integer({ min: -30 * H, max: 30 * H })
    await fc.assert(fc.property(fc.constantFrom(...minutes), fc.constantFrom(...hours), fc.constantFrom(...CHANGES), offsets, (minute, hour, [timeZone, at], offset) => {
      const ticks = cron(`${minute} ${hour} * * *`, timeZone)
      const change = Date.parse(at)
      const all: number[] = []
      for (let tick = ticks.next(change - 50 * H); tick !== undefined && tick < change + 60 * H; tick = ticks.next(tick)) all.push(tick)
      expect(all).toEqual([...new Set(all)].sort((a, b) => a - b))
      expect(ticks.next(change + offset)).toBe(all.find(tick => tick > change + offset))
      const local = new Intl.DateTimeFormat('en-GB', { timeZone, hour: '2-digit', minute: '2-digit', hourCycle: 'h23' })
      const matches = (tick: number): boolean => {
        const [h = '', m = ''] = local.format(tick).split(':')
        return has(hour, Number(h)) && has(minute, Number(m))
      }
      // Only a time within a gap may be replaced, by the end of the gap.
      expect(all.filter(tick => !matches(tick) && tick !== change)).toEqual([])
      // No time is missing more than four hours from the change.
      const known = new Set(all)
      const leftOut: number[] = []
      for (let time = change - 49 * H; time < change + 59 * H; time += 5 * 60_000) {
        if (Math.abs(time - change) > 4 * H && !known.has(time) && matches(time)) leftOut.push(time)
      }
      expect(leftOut).toEqual([])
    }), { numRuns: 12 })
  })

  it('are refused if they are invalid', () => {
    for (const expression of ['', '* * * *', '99 * * * *', '* * * * * * *', '2025-01-01T00:00:00', 'every day', '@sometimes']) {
      expect(() => { checkCron(expression, 'UTC') }, expression).toThrow(InvalidArgumentError)
    }
    expect(() => { checkCron('@sometimes', 'UTC') }).toThrow(/names are @yearly/)
    for (const name of ['@yearly', '@monthly', '@weekly', '@daily', '@hourly']) checkCron(name, 'UTC')
    expect(() => { checkCron('* * * * *', 'Mars/Phobos') }).toThrow(/time zone "Mars\/Phobos"/)
    for (const expression of ['0 0 * * MON', '*/5 * * * * *', '@hourly', '0 0 L * *']) checkCron(expression, 'Europe/Berlin')
  })
})

/** Returns whether a field of an expression matches a value. Independent of the parser. */
function has (field: string, value: number): boolean {
  if (field === '*') return true
  if (field.startsWith('*/')) return value % Number(field.slice(2)) === 0
  const [low, high] = field.split('-').map(Number)
  if (high !== undefined) return low !== undefined && value >= low && value <= high
  return field.split(',').map(Number).includes(value)
}

describe('intervals and single times', () => {
  it('an interval counts from its start', () => {
    const ticks = ticksOf({ every: 1_500 }, 10_000)
    expect([0, 10_000, 11_499, 11_500, 100_000].map(after => ticks.next(after))).toEqual([11_500, 11_500, 11_500, 13_000, 101_500])
  })

  it('a single time is due once', () => {
    const ticks = ticksOf({ at: 5_000 })
    expect([ticks.next(0), ticks.next(4_999), ticks.next(5_000), ticks.next(6_000)]).toEqual([5_000, 5_000, undefined, undefined])
  })
})

describe('the last ticks', () => {
  const schedules: StoredSchedule[] = [
    { every: 1_000 }, { every: 61_000 }, { at: 90_000 }, { cron: '*/7 * * * * *', timeZone: 'UTC' }, { cron: '*/11 20-21 * * * *', timeZone: 'UTC' },
    { cron: '*/13 * * * *', timeZone: 'Europe/Berlin' }
  ]

  it('are the same as when all ticks are counted', async () => {
    const [afters, lengths] = [fc.integer({ min: 0, max: 4_000_000 }), fc.integer({ min: 0, max: 2_000_000 })]
    await fc.assert(fc.property(fc.constantFrom(...schedules), afters, lengths, fc.integer({ min: 1, max: 12 }), (schedule, after, length, most) => {
      const ticks = ticksOf(schedule)
      const all: number[] = []
      for (let tick = ticks.next(after); tick !== undefined && tick <= after + length; tick = ticks.next(tick)) all.push(tick)
      expect(lastTicks(ticks, after, after + length, most)).toEqual(all.slice(-most))
    }), { numRuns: 60 })
  })

  /** Records the calls of `next`. */
  const counted = (ticks: Ticks): { asked: number[], ticks: Ticks } => {
    const asked: number[] = []
    return { asked, ticks: { next: after => { asked.push(after); return ticks.next(after) } } }
  }

  it('of a year with a tick each second are found with few calls', () => {
    const { asked, ticks } = counted(ticksOf({ every: 1_000 }))
    const year = 365 * 24 * H
    expect(lastTicks(ticks, 0, year, 3)).toEqual([year - 2_000, year - 1_000, year])
    expect(asked.length).toBeLessThan(50)
  })

  it.each([
    ['* * 9-17 * * *', '2026-06-02T23:00:00Z', '2026-06-02T17:59:59Z'],
    ['* * * * * MON', '2026-06-14T12:00:00Z', '2026-06-08T23:59:59Z'],
    ['* 9-17 * * MON-FRI', '2026-06-14T12:00:00Z', '2026-06-12T17:59:00Z']
  ])('of %s are found long after the last one, with few calls', (expression, until, last) => {
    const { asked, ticks } = counted(cron(expression))
    const found = lastTicks(ticks, Date.parse('2026-06-01T12:00:00Z'), Date.parse(until), 100)
    expect(new Date(found.at(-1) ?? 0).toISOString()).toBe(last.replace('Z', '.000Z'))
    expect(found).toHaveLength(100)
    expect(asked.length).toBeLessThan(500)
  })

  it('need one call while none is due, because its result is cached', () => {
    const { asked, ticks } = counted(cron('0 0 3 * * *', 'Europe/Berlin'))
    const after = Date.parse('2026-06-01T01:00:00Z')
    for (let hours = 1; hours < 24; hours++) expect(lastTicks(ticks, after, after + hours * H, 100)).toEqual([])
    expect(new Set(asked)).toEqual(new Set([after]))
  })

  it.each<[after: unknown, schedule: unknown, from?: unknown]>([
    [undefined, { every: 1_000 }], [null, { every: 1_000 }], ['x', { at: 5 }], [-8.64e15, { every: 1e-6 }], [0, { every: -1_000 }], [0, { every: 0 }],
    [0, { every: 1_000 }, -1e20], [0, { every: 'x' }, 'y'], [{}, { at: {} }]
  ])('are a limited number even for invalid rows (%#)', (after, schedule, from) => {
    expect(lastTicks(ticksOf(schedule as StoredSchedule, from as number | undefined), after as number, 1.7e12, 100).length).toBeLessThanOrEqual(100)
  })
})

describe('the count of ticks', () => {
  it('is that of going through them, also when the clocks change', async () => {
    const expression = fc.constantFrom('*/20 * * * *', '5,50 7,37 1-3 * * *', '30 2 * * *', '15 */30 * * * SAT,SUN', '@hourly', '@daily')
    const time = fc.integer({ min: -30 * H, max: 30 * H })
    await fc.assert(fc.property(expression, fc.constantFrom(...CHANGES), time, time, (expression, [timeZone, at], one, other) => {
      const [after, until] = [Date.parse(at) + Math.min(one, other), Date.parse(at) + Math.max(one, other)]
      const ticks = cron(expression, timeZone)
      let count = 0
      for (let tick = ticks.next(after); tick !== undefined && tick <= until; tick = ticks.next(tick)) count++
      expect(countTicks({ cron: expression, timeZone }, ticks, after, until)).toBe(count)
    }), { numRuns: 60, seed: 1 })
  })

  it('covers a year of seconds, and gives up on ten', () => {
    const schedule = { cron: '* * * * * *', timeZone: 'Europe/Berlin' }
    const count = (years: number): number | undefined =>
      countTicks(schedule, ticksOf(schedule), Date.UTC(2025, 0), Date.UTC(2025 + years, 0))
    expect([count(1), count(10)]).toEqual([365 * 86_400, undefined])
  })
})
