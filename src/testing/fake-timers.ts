import { realTimers } from '../base/async/clock.js'
import { UnavailableError } from '../errors.js'

/** Longer than the step in which fake timers advance by themselves, which is 20 ms by default. */
const PATIENCE_MS = 500

/**
 * Checks that the global `setTimeout` fires. libp2p uses it to open streams and to store peers, so under fake timers that stand still, a
 * test would hang without a message.
 *
 * @throws UnavailableError
 */
export async function checkTimersRun (): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const limit = realTimers.setTimeout(() => {
      // One more turn, because both timers are overdue after the process was blocked.
      realTimers.setImmediate(() => {
        reject(new UnavailableError('The test mesh cannot work, because fake timers have stopped setTimeout, which libp2p needs. ' +
          "Use vi.useFakeTimers({ shouldAdvanceTime: true }), or fake only the date: mock.timers.enable({ apis: ['Date'] })"))
      })
    }, PATIENCE_MS)
    setTimeout(() => {
      realTimers.clearTimeout(limit)
      resolve()
    }, 0)
  })
}
