import { identifyPush } from '@libp2p/identify'
import { systemClock } from '../../base/async/clock.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { IdentifyPushComponents, IdentifyPush } from '@libp2p/identify'

/** Changes that follow each other within this time are sent together. */
const DELAY_MS = 1_000

/**
 * libp2p's identify push, which tells connected peers when this node's addresses or protocols change. But libp2p's own delay keeps the
 * process alive for a second after the node has stopped, and this one does not.
 */
export function delayedIdentifyPush (
  make: typeof identifyPush = identifyPush, clock: Clock = systemClock
): (components: IdentifyPushComponents) => IdentifyPush {
  return components => {
    const service = make({ runOnSelfUpdate: false, debounce: 0 })(components)
    const log = components.logger.forComponent('raft:identify')
    let timer: Timer | undefined
    components.events.addEventListener('self:peer:update', () => {
      timer?.cancel()
      timer = clock.setTimer(DELAY_MS, () => { service.push().catch((error: Error) => { log('could not push: %s', error.message) }) })
    })
    return service
  }
}
