import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { messageOf } from '../../../src/errors.js'
import { uncaughtErrors } from './support/uncaught.js'

const DAY_MS = 24 * 60 * 60 * 1_000

describe('the timers of the system clock', () => {
  beforeEach(() => { vi.useFakeTimers() })
  afterEach(() => { vi.useRealTimers() })

  it.each([1, 2 ** 31 - 1, 2 ** 31, 60 * DAY_MS])('fire once, after %d ms', ms => {
    let fired = 0
    systemClock.setTimer(ms, () => { fired++ })
    vi.advanceTimersByTime(ms - 1)
    expect(fired).toBe(0)
    vi.advanceTimersByTime(1)
    expect(fired).toBe(1)
    vi.advanceTimersByTime(60 * DAY_MS)
    expect(fired).toBe(1)
  })

  it('give the runtime no negative delay for a time that has passed', () => {
    // With `vi.spyOn`, the `restoreAllMocks` of a later file would put the fake timer back.
    const fake = globalThis.setTimeout
    const setting = vi.fn(fake)
    Reflect.set(globalThis, 'setTimeout', setting)
    let fired = 0
    systemClock.setTimer(-0.02, () => { fired++ })
    globalThis.setTimeout = fake
    vi.advanceTimersByTime(1)
    expect([fired, setting.mock.calls.map(([, ms]) => ms)]).toEqual([1, [0]])
  })

  it('can be cancelled, even if they are longer than a timer of Node', () => {
    let fired = 0
    const timer = systemClock.setTimer(60 * DAY_MS, () => { fired++ })
    vi.advanceTimersByTime(40 * DAY_MS)
    timer.cancel()
    vi.advanceTimersByTime(40 * DAY_MS)
    expect(fired).toBe(0)
  })
})

describe('the immediates of the system clock', () => {
  it('run in one callback, in order, unless they are cancelled', async () => {
    const ran: string[] = []
    systemClock.setImmediate(() => {
      ran.push('a')
      void Promise.resolve().then(() => { ran.push('reaction') })
      systemClock.setImmediate(() => { ran.push('next turn') })
      cancelled.cancel()
    })
    const cancelled = systemClock.setImmediate(() => { ran.push('cancelled') })
    await new Promise<void>(resolve => { systemClock.setImmediate(() => { ran.push('b'); resolve() }) })
    expect(ran).toEqual(['a', 'b', 'reaction'])
    await new Promise<void>(resolve => { systemClock.setImmediate(resolve) })
    expect(ran.at(-1)).toBe('next turn')
  })

  it('all run, even if one of them throws', async () => {
    const ran: string[] = []
    const errors = await uncaughtErrors(() => {
      systemClock.setImmediate(() => { ran.push('a') })
      systemClock.setImmediate(() => { throw new Error('broken callback') })
      systemClock.setImmediate(() => { ran.push('b') })
    })
    expect([ran, errors]).toEqual([['a', 'b'], [new Error('broken callback')]])
  })
})

it('messageOf returns a text for any thrown value', () => {
  expect(messageOf(new TypeError('no'))).toBe('no')
  expect(messageOf('text')).toBe('text')
  expect(messageOf(undefined)).toBe('undefined')
  expect(messageOf(Object.assign(new Error('x'), { message: 404 }))).toBe('Error: 404')
  expect(messageOf(Object.create(null))).toBe('an error without a readable message')
})
