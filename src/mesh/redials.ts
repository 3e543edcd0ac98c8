import { bytesReceived } from './libp2p/signs-of-life.js'
import { COMMAND_PROTOCOL, usableConnections } from '../wire/index.js'
import { PATIENCE } from './peers/connection-monitor.js'
import type { ConnectionMonitor } from './peers/connection-monitor.js'
import type { Connection, PeerId } from '@libp2p/interface'

export interface RedialsInit {
  readonly monitor: ConnectionMonitor
  /** Returns the connections to a peer, or to all peers. */
  readonly connections: (peer?: PeerId) => Connection[]
  /** Returns whether the command stream to a peer is open. */
  readonly hasStream: (peer: string) => boolean
  readonly dial: (peer: PeerId, signal: AbortSignal) => Promise<unknown>
}

/**
 * Has the monitor replace a silent connection on which a caller waits. Its requests then fail as if it had been reset, and their callers
 * repeat those that are safe to repeat.
 */
export class Redials {
  constructor (private readonly init: RedialsInit) {}

  /** Call it every `intervalMs` while a caller waits at a peer. */
  watch (peer: PeerId, intervalMs: number): void {
    const quiet = this.#sockets(peer).filter(connection => this.init.monitor.isQuiet(connection, 'caller', intervalMs))
    const silent = quiet.find(this.#isAwaited)
    if (silent !== undefined) this.#check(silent, true)
  }

  /** `isFirst`: the check is due to this connection's own silence, and not to that of another one. */
  #check (silent: Connection, isFirst: boolean): void {
    const { remotePeer: peer } = silent
    let isWanted = true
    // A change of address ends all connections, and links may use another one than requests.
    void this.init.monitor.check([silent, ...this.#sockets(peer).filter(other => other !== silent)], {
      kind: 'caller',
      answerMs: PATIENCE.caller.answerMs / (isFirst ? 1 : 2),
      holds: () => isWanted && this.#isAwaited(silent),
      dial: async signal => {
        await this.init.dial(peer, signal).catch((error: unknown) => {
          // Many peers can never be dialled, so a mere suspicion gets one dial.
          isWanted = isFirst
          throw error
        })
        if (!isFirst || signal.aborted) return
        // This node's own address may have changed. A caller would then wait at one dead connection after another.
        for (const other of this.#sockets()) if (!other.remotePeer.equals(peer) && this.#isAwaited(other)) this.#check(other, false)
      }
    })
  }

  /** Other connections get no signs of life, so their silence during an upload means nothing. */
  #sockets (peer?: PeerId): Connection[] {
    return usableConnections(this.init.connections(peer)).filter(connection => bytesReceived(connection) !== undefined)
  }

  /** A stream that is still being opened may hang on any connection, also on one that is no longer the newest. */
  readonly #isAwaited = ({ remotePeer, streams }: Connection): boolean => !this.init.hasStream(remotePeer.toString()) ||
    streams.some(({ protocol, direction }) => protocol === COMMAND_PROTOCOL && direction === 'outbound')
}
