import { describe, expect, it } from 'vitest'
import { InvalidArgumentError } from '../../src/errors.js'
import { resolveGatewayOptions } from '../../src/addons/gateway/options.js'
import { newDefinition } from '../../src/recipes/cron/job.js'
import { resolveClientOptions, resolveInit, resolveJoinOptions } from '../../src/api/options.js'
import { parseDuration, parseNumber, parseSize, parseSwitch, parseTime } from '../../src/base/values.js'

const NO_NUMBERS = ['', ' ', '0x10', '0b1', '0o7', '1e999', 'Infinity', 'NaN', '1,000', '1,5', '1 000', '1_000', '1.2.3', '--1', 'ten']

describe('parseNumber', () => {
  it.each(['0', '12', '007', '+5', '-5', '0.8', '.5', '5.', '1e3', '2.5E-1', ' 12\r'])('reads %j as Number does', text => {
    expect(parseNumber(text)).toBe(Number(text))
  })
  it.each([...NO_NUMBERS, '10s'])('refuses %j', text => { expect(parseNumber(text)).toBeUndefined() })
})

describe('parseDuration', () => {
  it.each([
    ['250', 250], ['1e3', 1_000], ['250ms', 250], ['10s', 10_000], ['10S', 10_000], ['1.1s', 1_100], ['5m', 300_000], ['5 min', 300_000],
    ['1h30m', 5_400_000], ['1 hour 30 minutes', 5_400_000], ['7d', 604_800_000], [' 0s\r', 0]
  ])('reads %j', (text, ms) => { expect(parseDuration(text)).toBe(ms) })
  it.each([...NO_NUMBERS, 's', '5M', '1y', '-5s', '1h30', '1s1s', '30m1h', '1,5s', '0x10s', '1e3s', '10MiB', '10s!'])('refuses %j', text => {
    expect(parseDuration(text)).toBeUndefined()
  })
})

describe('parseSize', () => {
  it.each([
    ['4096', 4_096], ['10B', 10], ['64MiB', 64 << 20], ['64 mib', 64 << 20], ['64Mi', 64 << 20], ['1.5KiB', 1_536], ['64MB', 64e6], ['8GiB', 2 ** 33]
  ])('reads %j', (text, bytes) => { expect(parseSize(text)).toBe(bytes) })
  it.each([...NO_NUMBERS, '64M', '1k', 'MiB', '-1MiB', '1,5MiB', '10s'])('refuses %j', text => { expect(parseSize(text)).toBeUndefined() })
})

describe('parseSwitch', () => {
  it.each(['true', 'TRUE', 'True', 'yes', 'on', '1', 'true\r'])('reads %j as on', text => { expect(parseSwitch(text)).toBe(true) })
  it.each(['false', 'FALSE', 'no', 'Off', '0'])('reads %j as off', text => { expect(parseSwitch(text)).toBe(false) })
  it.each(['', '2', 'ture', 'constructor'])('refuses %j', text => { expect(parseSwitch(text)).toBeUndefined() })
})

describe('parseTime', () => {
  it.each([
    ['2032-02-29T00:00Z', '2032-02-29T00:00:00.000Z'],
    ['2030-03-01T00:30:00.5+02:00', '2030-02-28T22:30:00.500Z'],
    ['2030-01-01 09:30:00Z', '2030-01-01T09:30:00.000Z'],
    ['2030-01-01T09:30:00+0100', '2030-01-01T08:30:00.000Z'],
    ['2030-01-01 09:30:00 -0330', '2030-01-01T13:00:00.000Z'],
    ['2030-01-01 09:30:00,123456+01', '2030-01-01T08:30:00.123Z'],
    ['2030-01-01 09:30 UTC', '2030-01-01T09:30:00.000Z'],
    ['2030-12-31T24:00:00Z', '2031-01-01T00:00:00.000Z']
  ])('reads %j', (text, time) => { expect(parseTime(text)?.toISOString()).toBe(time) })
  it.each([
    '2030-02-31T00:00:00Z', '2030-02-29T00:00:00Z', '2030-04-31T00:00:00+02:00', '2030-13-01T00:00:00Z', '2030-01-01T25:00:00Z',
    '2030-01-01T00:00:00', '2030-01-01 00:00', '2030-01-01 00:00+2500', '2030-01-01 00:00+100', '2030-01-01T00:00 01:00', '01/02/2030', ''
  ])('refuses %j', text => { expect(parseTime(text)).toBeUndefined() })
})

describe('options with units', () => {
  it('give join the same result as numbers', () => {
    expect(resolveJoinOptions({
      timeouts: { heartbeat: '100ms', election: '1s', request: '1m' },
      bootstrap: { timeout: '2s' },
      snapshots: { interval: '5m' },
      history: { age: '7d', bytes: '1GiB' },
      limits: { key: '1KiB', value: '2MiB', command: '5MiB', uncommitted: '32MiB', append: '64KiB' },
      replaceAfter: '30s',
      removeAfter: '2h'
    })).toEqual(resolveJoinOptions({
      timeouts: { heartbeat: 100, election: 1_000, request: 60_000 },
      bootstrap: { timeout: 2_000 },
      snapshots: { interval: 300_000 },
      history: { age: 604_800_000, bytes: 1 << 30 },
      limits: { key: 1_024, value: 2 << 20, command: 5 << 20, uncommitted: 32 << 20, append: 65_536 },
      replaceAfter: 30_000,
      removeAfter: 7_200_000
    }))
  })

  it('work for clients, nodes and the gateway', () => {
    expect(resolveClientOptions({ timeouts: { request: '3s', attempt: '1s' } })).toMatchObject({ requestMs: 3_000, attemptMs: 1_000 })
    expect(resolveInit({ limits: { frameBytes: '16MiB', logQueueBytes: '128MiB' } }).limits).toMatchObject({ frameBytes: 16 << 20, logQueueBytes: 128 << 20 })
    expect(resolveGatewayOptions({ limits: { body: '1MiB' } }).limits.body).toBe(1 << 20)
  })

  it('are stored as numbers in a job, which older members can read', () => {
    const job = { name: 'job', delivery: 'at-least-once' } as const
    expect(newDefinition({ ...job, schedule: { every: '5m' }, grace: '1m', timeout: '10s', retries: { backoff: '2s', maxBackoff: '1h' } }, 0))
      .toMatchObject({ schedule: { every: 300_000 }, grace: 60_000, timeout: 10_000, retries: { backoff: 2_000, maxBackoff: 3_600_000 } })
    expect(newDefinition({ ...job, schedule: { at: '2030-01-01T00:00:00Z' } }, 0).schedule).toEqual({ at: Date.UTC(2030, 0, 1) })
    expect(() => newDefinition({ ...job, schedule: { at: '2030-02-31T00:00:00Z' } }, 0)).toThrow('on a day that exists')
  })

  it('are refused with the name of the option', () => {
    expect(() => resolveJoinOptions({ replaceAfter: '64MiB' })).toThrow(/^replaceAfter must be a number of ms or a duration .* got "64MiB"$/)
    expect(() => resolveJoinOptions({ replaceAfter: '2d' })).toThrow('replaceAfter must be from 500 to 86400000 ms, got "2d", which is 172800000 ms')
    expect(() => resolveJoinOptions({ limits: { value: '' } })).toThrow(InvalidArgumentError)
  })
})
