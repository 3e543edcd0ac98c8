import { setTimeout as pause } from 'node:timers/promises'
import { BrokenPromise } from '../../../test/support/checks.js'

/**
 * Repeats a test of something that sends no event, such as a probe. A test that throws has not passed yet.
 *
 * @throws BrokenPromise with the last error, if it has not passed after `limitMs`
 */
export async function until (what: string, limitMs: number, test: () => boolean | Promise<boolean>): Promise<void> {
  const endsAt = performance.now() + limitMs
  let failure = ''
  do {
    try {
      if (await test()) return
    } catch (error) {
      failure = `. The last error: ${String(error)}`
    }
    await pause(200)
  } while (performance.now() < endsAt)
  throw new BrokenPromise(`${what}: not so after ${limitMs / 1_000} s${failure}`)
}
