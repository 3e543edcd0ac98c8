import { TypedEventEmitter } from 'main-event'
import { expect, it, vi } from 'vitest'
import { delayedIdentifyPush } from '../../../src/mesh/libp2p/delayed-identify-push.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { IdentifyPushComponents } from '@libp2p/identify'
import type { Libp2pEvents } from '@libp2p/interface'

it('sends several changes together, after a delay of its own', async () => {
  const clock = new ManualClock()
  const events = new TypedEventEmitter<Libp2pEvents>()
  const push = vi.fn(async () => {})
  const make = vi.fn(() => () => ({ push }) as never)
  delayedIdentifyPush(make, clock)({ events, logger: { forComponent: () => () => {} } } as unknown as IdentifyPushComponents)
  for (let i = 0; i < 3; i++) {
    events.dispatchEvent(new CustomEvent('self:peer:update'))
    await clock.advance(900)
  }
  expect(push).not.toHaveBeenCalled()
  await clock.advance(100)
  expect(push).toHaveBeenCalledTimes(1)
  // Otherwise, libp2p would wait with a timer that keeps the process alive.
  expect(make).toHaveBeenCalledWith({ runOnSelfUpdate: false, debounce: 0 })
})
