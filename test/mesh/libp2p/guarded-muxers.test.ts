import { yamux } from '@chainsafe/libp2p-yamux'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { describe, expect, it, vi } from 'vitest'
import { GuardedMuxerFactory, guardMuxers } from '../../../src/mesh/libp2p/guarded-muxers.js'
import type { MessageStream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'

type Sender = StreamMuxer & { sendFrame: (...frame: unknown[]) => unknown }

function setup (sendFrame?: () => unknown): { connection: { status: string }, muxer: Sender, abort: ReturnType<typeof vi.fn> } {
  const abort = vi.fn()
  const connection = { status: 'open' }
  const factory = { protocol: '/yamux/1.0.0', createStreamMuxer: () => ({ abort, sendFrame }) } as unknown as StreamMuxerFactory
  guardMuxers([factory])
  return { connection, muxer: factory.createStreamMuxer(connection as unknown as MessageStream) as Sender, abort }
}

describe('guardMuxers', () => {
  it('passes frames on', () => {
    const send = vi.fn(() => true)
    const { muxer } = setup(send)
    expect(muxer.sendFrame('a', 'b')).toBe(true)
    expect(send).toHaveBeenCalledWith('a', 'b')
  })

  it('ignores the error for a connection that has closed, and aborts the muxer', () => {
    const error = new Error('Cannot write to a stream that is closed')
    const { connection, muxer, abort } = setup(() => { throw error })
    connection.status = 'closed'
    expect(() => muxer.sendFrame()).not.toThrow()
    expect(abort).toHaveBeenCalledWith(error)
  })

  it('throws all other errors', () => {
    const { muxer, abort } = setup(() => { throw new Error('a bug') })
    expect(() => muxer.sendFrame()).toThrow('a bug')
    expect(abort).not.toHaveBeenCalled()
  })

  it('does not change a muxer that it does not know', () => {
    expect(setup(undefined).muxer.sendFrame).toBeUndefined()
  })

  // Without the guard, yamux throws in a microtask, and that ends the process. Vitest reports it as an unhandled error.
  it.each(['patch', 'wrapper'])('resets a stream that the installed yamux opens while the connection closes: by the %s', async way => {
    const [connection, remote] = multiaddrConnectionPair()
    const factory = yamux({ enableKeepAlive: false })()
    if (way === 'patch') guardMuxers([factory])
    const muxer = (way === 'patch' ? factory : new GuardedMuxerFactory(factory)).createStreamMuxer(connection)
    const opening = muxer.createStream()
    const closing = connection.close()
    const stream = await opening
    expect(stream.status).toBe('aborted')
    expect(muxer.status).toBe('closed')
    await closing
    remote.abort(new Error('the test is over'))
  })
})

it.each(['patch', 'view'])('closes many streams with one signal and no warning of a leak, with the %s', async way => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const close = async ({ signal }: { signal: AbortSignal }): Promise<void> => { for (let i = 0; i < 20; i++) signal.addEventListener('abort', () => {}) }
  const factory = { protocol: '/yamux/1.0.0', createStreamMuxer: () => ({ close }) } as unknown as StreamMuxerFactory
  if (way === 'patch') guardMuxers([factory])
  await (way === 'patch' ? factory : new GuardedMuxerFactory(factory)).createStreamMuxer({} as MessageStream).close({ signal: new AbortController().signal })
  const calls = [...warn.mock.calls]
  warn.mockRestore()
  expect(calls).toEqual([])
})
