import { Socket } from 'node:net'
import { describe, expect, it, vi } from 'vitest'
import { atEndOfTurn, corkForTurn } from '../../../src/mesh/libp2p/end-of-turn.js'

/** Runs `send`, and returns the ticks that it asks for without running them. */
function ticksOf (send: () => void): Array<() => void> {
  const ticks: Array<() => void> = []
  const nextTick = vi.spyOn(process, 'nextTick').mockImplementation(tick => { ticks.push(tick as () => void) })
  try {
    send()
  } finally {
    nextTick.mockRestore()
  }
  return ticks
}

describe('the end of a turn', () => {
  it('calls each sender once and then uncorks the socket, in one tick', () => {
    const socket = new Socket()
    const events: string[] = []
    vi.spyOn(socket, 'uncork').mockImplementation(() => { events.push('uncork') })
    const [a, b] = ['a', 'b'].map(name => () => {
      events.push(name)
      corkForTurn(socket)
    })
    const ticks = ticksOf(() => { for (const send of [a, b, a]) atEndOfTurn(send) })
    expect(ticks).toHaveLength(1)
    expect(events).toEqual([])
    expect(ticksOf(ticks[0])).toEqual([])
    expect(events).toEqual(['a', 'b', 'uncork'])
    socket.destroy()
  })

  it('calls a sender again that was added while it ran', () => {
    const send = vi.fn()
    send.mockImplementationOnce(() => { atEndOfTurn(send) })
    ticksOf(() => { atEndOfTurn(send) })[0]()
    expect(send).toHaveBeenCalledTimes(2)
  })

  it('still sends the rest if a sender throws', () => {
    const socket = new Socket()
    const other = vi.fn()
    const [first] = ticksOf(() => {
      corkForTurn(socket)
      atEndOfTurn(() => { throw new Error('broken') })
      atEndOfTurn(other)
    })
    const [second] = ticksOf(() => { expect(first).toThrow('broken') })
    expect(socket.writableCorked).toBe(0)
    second()
    expect(other).toHaveBeenCalledOnce()
    socket.destroy()
  })
})
