import { setTimeout as pause } from 'node:timers/promises'

/** Pause after a failure, in ms. */
const PAUSE_MS = 1_000

/**
 * Repeats a task until it succeeds or the signal aborts. For work that nobody waits for, and that fails while there is no leader. `what`
 * continues the sentence "Cannot …" in the log.
 */
export async function keepTrying (what: string, task: () => Promise<void>, signal: AbortSignal = new AbortController().signal): Promise<void> {
  while (!signal.aborted) {
    try {
      await task()
      return
    } catch (error) {
      if (signal.aborted) return
      console.error(`Cannot ${what}, trying again: ${(error as Error).message}`)
      await pause(PAUSE_MS, undefined, { signal }).catch(() => {})
    }
  }
}
