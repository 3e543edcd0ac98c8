import { logInfo } from '../../base/log.js'
import { NodeLogger } from './node-logger.js'
import type { Logger } from '@libp2p/interface'

/** Time before the first line, and between two, in ms. */
const PROGRESS_MS = 2_000

/** Stands for the logger of libp2p, which does not exist before the data directory is open. */
const NO_DEBUG: Logger = Object.assign(() => {}, { error: () => {}, trace: () => {}, enabled: false, newScope: () => NO_DEBUG })

/** Returns a function that logs how many bytes of its data directory a starting node has checked, if that takes long. */
export function checkProgress (options: ConstructorParameters<typeof NodeLogger>[1]): (done: number, total: number) => void {
  let dueAt = performance.now() + PROGRESS_MS
  return (done, total) => {
    if (performance.now() < dueAt) return
    dueAt = performance.now() + PROGRESS_MS
    const log = new NodeLogger({ forComponent: () => NO_DEBUG }, options).forComponent('raft')
    logInfo(log, 'checks its data directory: %d of %d MB', Math.round(done / 1e6), Math.round(total / 1e6))
  }
}
