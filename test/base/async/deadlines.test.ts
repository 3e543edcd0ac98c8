import { getEventListeners } from 'node:events'
import { describe, expect, it, vi } from 'vitest'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import { bounded, Deadlines, limited, pause, timeLimit } from '../../../src/base/async/signals.js'

describe('Deadlines', () => {
  it('fire up to 50 ms late and never early, with one timer for all', async () => {
    const clock = new ManualClock()
    const deadlines = new Deadlines(clock)
    const fired: string[] = []
    deadlines.add(300, () => fired.push('300'))
    deadlines.add(100, () => fired.push('100'))
    deadlines.add(101, () => fired.push('101'))
    expect(clock.pending).toBe(1)
    await clock.advance(99)
    expect(fired).toEqual([])
    await clock.advance(51)
    expect(fired).toEqual(['100', '101'])
    await clock.advance(149)
    expect(fired).toEqual(['100', '101'])
    await clock.advance(51)
    expect(fired).toEqual(['100', '101', '300'])
    expect(clock.pending).toBe(0)
  })

  it('do not fire after cancel or close', async () => {
    const clock = new ManualClock()
    const deadlines = new Deadlines(clock)
    const fire = vi.fn()
    deadlines.add(100, fire).cancel()
    deadlines.add(200, fire)
    deadlines.close()
    await clock.advance(1_000)
    expect(fire).not.toHaveBeenCalled()
    expect(clock.pending).toBe(0)
  })

  it('can be added by a callback', async () => {
    const clock = new ManualClock()
    const deadlines = new Deadlines(clock)
    const fire = vi.fn()
    deadlines.add(100, () => { deadlines.add(100, fire) })
    await clock.advance(151)
    expect(fire).not.toHaveBeenCalled()
    await clock.advance(150)
    expect(fire).toHaveBeenCalledTimes(1)
  })
})

describe('bounded', () => {
  const setup = (): { clock: ManualClock, deadlines: Deadlines } => {
    const clock = new ManualClock()
    return { clock, deadlines: new Deadlines(clock) }
  }

  it('settles like the promise', async () => {
    const { deadlines } = setup()
    const late = (): Error => new Error('late')
    await expect(bounded(Promise.resolve(1), { deadlines, ms: 10, late })).resolves.toBe(1)
    await expect(bounded(Promise.reject(new Error('no')), { deadlines, ms: 10, late })).rejects.toThrow('no')
  })

  it('rejects after its time', async () => {
    const { clock, deadlines } = setup()
    const result = bounded(new Promise(() => {}), { deadlines, ms: 10, late: () => new Error('late') })
    const seen = expect(result).rejects.toThrow('late')
    await clock.advance(100)
    await seen
  })

  it('resolves with undefined after its time if it has no error for that', async () => {
    const { clock, deadlines } = setup()
    const result = bounded(new Promise(() => {}), { deadlines, ms: 10 })
    await clock.advance(100)
    await expect(result).resolves.toBeUndefined()
  })

  it('rejects when the signal aborts, and leaves no listener', async () => {
    const { deadlines } = setup()
    const controller = new AbortController()
    const result = bounded(new Promise(() => {}), { deadlines, ms: 10, signal: controller.signal, late: () => new Error('late'), aborted: reason => new Error(`gave up: ${String(reason)}`) })
    controller.abort('bored')
    await expect(result).rejects.toThrow('gave up: bored')
    expect(getEventListeners(controller.signal, 'abort')).toEqual([])
    await expect(bounded(new Promise(() => {}), { deadlines, ms: 10, signal: controller.signal, late: () => new Error('late') })).rejects.toBe('bored')
  })
})

describe('limited', () => {
  it('aborts its task after the time limit or with the signal of the caller', async () => {
    const clock = new ManualClock()
    const caller = new AbortController()
    const task = async (limit: AbortSignal): Promise<void> => { await new Promise((_resolve, reject) => { limit.addEventListener('abort', () => { reject(limit.reason as Error) }) }) }
    const slow = expect(limited(clock, 100, caller.signal, task)).rejects.toThrow('no answer within 100 ms')
    await clock.advance(100)
    await slow
    const given = expect(limited(clock, 100, caller.signal, task)).rejects.toThrow('enough')
    caller.abort(new Error('enough'))
    await given
  })
})

it('timeLimit aborts after its time or with the signal of the caller, and then leaves no listener or timer', async () => {
  const [clock, caller] = [new ManualClock(), new AbortController()]
  const [short, long] = [timeLimit(clock, 100, caller.signal), timeLimit(clock, 200, caller.signal)]
  await clock.advance(100)
  expect([short.reason, long.aborted]).toEqual([new Error('not done within 100 ms'), false])
  caller.abort('enough')
  expect([long.reason, clock.pending, getEventListeners(caller.signal, 'abort')]).toEqual(['enough', 0, []])
})

describe('pause', () => {
  it('ends after its time, or with the signal', async () => {
    const clock = new ManualClock()
    const done = vi.fn()
    void pause(clock, 50).then(done)
    await clock.advance(49)
    expect(done).not.toHaveBeenCalled()
    await clock.advance(1)
    await settle()
    expect(done).toHaveBeenCalled()
    const controller = new AbortController()
    const aborted = pause(clock, 50, controller.signal)
    controller.abort(new Error('stop'))
    await expect(aborted).rejects.toThrow('stop')
    expect(clock.pending).toBe(0)
    await expect(pause(clock, 50, controller.signal)).rejects.toThrow('stop')
  })
})
