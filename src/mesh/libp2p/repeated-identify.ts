import { identify } from '@libp2p/identify'
import { backoffMs } from '../../base/async/backoff.js'
import { systemClock } from '../../base/async/clock.js'
import { pause } from '../../base/async/signals.js'
import type { Clock } from '../../base/async/clock.js'
import type { Identify, IdentifyComponents } from '@libp2p/identify'
import type { Connection } from '@libp2p/interface'

const RETRY = { minMs: 250, maxMs: 30_000 }

/**
 * libp2p's identify service, with retries. libp2p itself tries once for each connection, for 5 s. If the peer is too busy then, this node
 * does not learn the peer's protocols for as long as the connection lasts, and the DHT does not use the peer.
 */
export function repeatedIdentify (
  make: typeof identify = identify, clock: Clock = systemClock
): (components: IdentifyComponents) => Identify {
  return components => {
    const service = make({ runOnConnectionOpen: false })(components)
    const log = components.logger.forComponent('raft:identify')
    const run = async (connection: Connection): Promise<void> => {
      for (let failures = 0; connection.status === 'open'; failures++) {
        try {
          await service.identify(connection)
          return
        } catch (error) {
          log('could not identify %p: %s', connection.remotePeer, (error as Error).message)
          // The peer has no identify service.
          if ((error as Error).name === 'UnsupportedProtocolError') return
        }
        await pause(clock, backoffMs(failures, RETRY))
      }
    }
    components.events.addEventListener('connection:open', event => { void run(event.detail) })
    return service
  }
}
