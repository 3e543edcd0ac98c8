import { COMMAND_PROTOCOL } from '../../wire/index.js'
import type { Clock } from '../../base/async/clock.js'
import type { Connection, StreamMiddleware } from '@libp2p/interface'
import type { Registrar } from '@libp2p/interface-internal'

/** How long a connection counts as the program's after one of its streams has ended, in ms. */
const LATELY_MS = 5 * 60_000
/** The protocols of raftmesh besides those of commands, and the services of libp2p that run on every connection. */
const BACKGROUND = /^\/(?:raft\/(?:kad|probe|relay-key|release)|ipfs\/(?:id|id\/push|ping)|libp2p\/circuit\/relay)\/\d/

/** The times at which the last stream of the program has ended. */
const endedAt = new WeakMap<Connection, number>()

/** Streams whose protocol is not agreed yet have an empty one. */
const isOfProgram = (protocol: string): boolean => protocol !== '' && !protocol.startsWith(COMMAND_PROTOCOL) && !BACKGROUND.test(protocol)

/** Watches the streams of a node's other services, in both directions and however short. Returns a function that ends this. */
export function watchProgramStreams (registrar: Pick<Registrar, 'unuse' | 'use'>, clock: Pick<Clock, 'now'>): () => void {
  const watch: StreamMiddleware = (stream, connection, next) => {
    if (isOfProgram(stream.protocol)) {
      const note = (): void => { endedAt.set(connection, clock.now()) }
      // The stream may have ended already.
      note()
      stream.addEventListener('close', note, { once: true })
    }
    next(stream, connection)
  }
  registrar.use(watch)
  return () => { registrar.unuse(watch) }
}

/** Returns whether a connection has a stream of the program, or has lately had one. raftmesh must not close it then. */
export function servesProgram (connection: Connection, clock: Pick<Clock, 'now'>): boolean {
  if (clock.now() - (endedAt.get(connection) ?? -Infinity) < LATELY_MS) return true
  return connection.streams.some(({ protocol }) => isOfProgram(protocol))
}
