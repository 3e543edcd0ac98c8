import { Socket } from 'node:net'
import { realTimers } from '../base/async/clock.js'
import { UnavailableError } from '../errors.js'
import type { MultiaddrConnection } from '@libp2p/interface'

/** The end of a connection must not overtake its data. */
const DELAYED_EVENTS = new Set<string | symbol>(['data', 'end', 'error', 'close'])

/** Makes everything that a connection receives arrive `ms` later. Node's timers of one length fire in the order of their creation. */
export function delayInput (connection: MultiaddrConnection, ms: number): void {
  const { socket } = connection as { socket?: unknown }
  if (!(socket instanceof Socket)) throw new UnavailableError('This version of @libp2p/tcp hides its socket: leave out the option delay')
  const emit: (event: string | symbol, ...args: unknown[]) => boolean = socket.emit.bind(socket)
  socket.emit = (event: string | symbol, ...args: unknown[]): boolean => {
    if (!DELAYED_EVENTS.has(event)) return emit(event, ...args)
    realTimers.setTimeout(() => { emit(event, ...args) }, ms)
    return true
  }
}
