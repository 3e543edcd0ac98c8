import { TypedEventEmitter } from 'main-event'
import { describe, expect, it, vi } from 'vitest'
import { repeatedIdentify } from '../../../src/mesh/libp2p/repeated-identify.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { IdentifyComponents } from '@libp2p/identify'
import type { Connection, Libp2pEvents } from '@libp2p/interface'

function setup (...outcomes: Array<Error | undefined>): { clock: ManualClock, connection: { status: string }, identify: ReturnType<typeof vi.fn> } {
  const clock = new ManualClock()
  const events = new TypedEventEmitter<Libp2pEvents>()
  const identify = vi.fn(async () => {
    const outcome = outcomes.shift()
    if (outcome !== undefined) throw outcome
  })
  repeatedIdentify(() => () => ({ identify }) as never, clock)({ events, logger: { forComponent: () => () => {} } } as unknown as IdentifyComponents)
  const connection = { status: 'open' }
  events.safeDispatchEvent('connection:open', { detail: connection as Connection })
  return { clock, connection, identify }
}

describe('repeatedIdentify', () => {
  it('repeats a failed identify until it succeeds', async () => {
    const { clock, identify } = setup(new Error('timed out'), new Error('timed out'))
    await clock.advance(60_000)
    expect(identify).toHaveBeenCalledTimes(3)
  })

  it('stops when the connection closes', async () => {
    const { clock, connection, identify } = setup(new Error('reset'), new Error('reset'))
    await clock.advance(0)
    connection.status = 'closed'
    await clock.advance(60_000)
    expect(identify).toHaveBeenCalledTimes(1)
  })

  it('does not repeat identify if the peer does not support it', async () => {
    const { clock, identify } = setup(Object.assign(new Error('na'), { name: 'UnsupportedProtocolError' }))
    await clock.advance(60_000)
    expect(identify).toHaveBeenCalledTimes(1)
  })
})
