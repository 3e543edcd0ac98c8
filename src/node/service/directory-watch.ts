import { Repeater } from '../../base/async/repeater.js'
import { messageOf } from '../../errors.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { NodeStore } from '../../storage/index.js'

const LOOK_MS = 1_000

/**
 * Starts to check once a second that the data directory still exists. Its loss makes the store fail. `warn` reports a move, and `onCheck`
 * gets each result.
 */
export function watchDirectory (
  store: NodeStore, clock: Clock, log: Log, warn: (message: string) => void, onCheck: (isMoved: boolean) => void
): Repeater {
  let wasMoved = false
  const watch = new Repeater(clock, async () => {
    const isMoved = await store.checkDirectory() === 'moved'
    if (store.store.failure !== undefined) return Infinity
    if (isMoved && !wasMoved) {
      warn(`The data directory ${store.dataDir} or one of its parents was renamed. No data is lost, but the node fails when it needs ` +
        'another file, and would start empty under this path: rename it back, or restart the node with the new path')
    }
    wasMoved = isMoved
    onCheck(isMoved)
    return LOOK_MS
  }, error => { log('the data directory was not checked: %s', messageOf(error)) }, LOOK_MS)
  watch.kick()
  return watch
}
