import { setMaxListeners } from 'node:events'
import { serviceCapabilities } from '@libp2p/interface'
import type { MessageStream, StreamMuxer, StreamMuxerFactory } from '@libp2p/interface'

interface FrameSender { sendFrame?: (...frame: unknown[]) => unknown }

/**
 * Changes the stream muxers of a libp2p node, so that a connection that closes at the wrong moment cannot end the process.
 *
 * yamux announces a new stream in a microtask. If the connection has begun to close by then, yamux throws an error that nobody can catch.
 * The guard drops the frame and aborts the muxer, so that the caller who opened the stream gets the error.
 */
export function guardMuxers (factories: Iterable<StreamMuxerFactory>): void {
  for (const factory of factories) {
    const { createStreamMuxer } = factory
    factory.createStreamMuxer = connection => closingQuietly(guard(createStreamMuxer.call(factory, connection), connection))
  }
}

/** Each stream listens to the signal of `close`. A node that stops with more than ten streams would make Node report a leak. */
function closingQuietly (muxer: StreamMuxer): StreamMuxer {
  const { close } = muxer
  muxer.close = options => {
    if (options?.signal instanceof AbortSignal) setMaxListeners(0, options.signal)
    return close.call(muxer, options)
  }
  return muxer
}

function guard (muxer: StreamMuxer, connection: MessageStream): StreamMuxer {
  const sender = muxer as unknown as FrameSender
  const send = sender.sendFrame?.bind(muxer)
  // Another muxer may do without it. Then it has to look after itself.
  if (send === undefined) return muxer
  sender.sendFrame = (...frame) => {
    try {
      return send(...frame)
    } catch (error) {
      if (connection.status === 'open') throw error
      muxer.abort(error as Error)
      return undefined
    }
  }
  return muxer
}

/**
 * The same guard without a patch: it gives the muxer a view of the connection whose `send` does not throw once the connection closes.
 * The view is slower than the patch, and works only for a muxer that raftmesh configures itself.
 */
export class GuardedMuxerFactory implements StreamMuxerFactory {
  readonly protocol: string
  readonly [serviceCapabilities] = ['@libp2p/stream-multiplexing']

  constructor (private readonly stock: StreamMuxerFactory) { this.protocol = stock.protocol }

  createStreamMuxer (connection: MessageStream): StreamMuxer {
    const send: MessageStream['send'] = data => {
      try {
        return connection.send(data)
      } catch (error) {
        if (connection.status === 'open') throw error
        muxer.abort(error as Error)
        return false
      }
    }
    const muxer = this.stock.createStreamMuxer(new Proxy(connection, {
      get: (_, name) => {
        if (name === 'send') return send
        const value: unknown = Reflect.get(connection, name)
        // Methods need the connection itself, which has private fields. `log` is a function with properties, not a method.
        return typeof value === 'function' && name !== 'log' ? value.bind(connection) : value
      }
    }))
    return closingQuietly(muxer)
  }
}
