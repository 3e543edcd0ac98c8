import { getEventListeners } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { LinkedSignal, whenAborted } from '../../../src/base/async/signals.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { collectGarbage } from '../../support/collect-garbage.js'

describe('LinkedSignal', () => {
  it('aborts with the reason of the first signal that aborts', () => {
    const [one, other] = [new AbortController(), new AbortController()]
    using linked = new LinkedSignal([undefined, one.signal, other.signal])
    expect(linked.signal.aborted).toBe(false)
    other.abort(new Error('other'))
    expect(linked.signal.reason).toEqual(new Error('other'))
  })

  it('is aborted at once if one of the signals is', () => {
    using linked = new LinkedSignal([AbortSignal.abort(new Error('before'))])
    expect(linked.signal.reason).toEqual(new Error('before'))
  })

  it('aborts after its time limit, and leaves no timer and no listener when it is disposed', async () => {
    const clock = new ManualClock()
    const long = new AbortController()
    {
      using linked = new LinkedSignal([long.signal])
      linked.limit(clock, 100, () => new Error('late'))
      await clock.advance(100)
      expect(linked.signal.reason).toEqual(new Error('late'))
    }
    {
      using linked = new LinkedSignal([long.signal])
      linked.limit(clock, 100, () => new Error('late'))
      expect(getEventListeners(long.signal, 'abort')).toHaveLength(1)
    }
    expect(getEventListeners(long.signal, 'abort')).toHaveLength(0)
    expect(clock.pending).toBe(0)
  })
})

it('whenAborted keeps no listener in memory that was removed', async () => {
  const { signal } = new AbortController()
  const removed = (() => {
    const listener = (): void => {}
    whenAborted(signal, listener)()
    return new WeakRef(listener)
  })()
  await setImmediate()
  collectGarbage()
  expect([removed.deref(), signal.aborted]).toEqual([undefined, false])
})
