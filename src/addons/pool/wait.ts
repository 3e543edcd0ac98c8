import { UnavailableError } from '../../errors.js'
import { LinkedSignal, pause } from '../../base/async/signals.js'
import { isTransient } from '../../base/failures.js'
import type { WhenReadyOptions } from '../../api/ready-options.js'
import type { Clock } from '../../base/async/clock.js'

/** Shortest pause between two looks, in ms. A look that takes longer is followed by a pause of its own length. */
const POLL_MS = 250
/** How long the directory may be unavailable before a call fails, in ms. */
const OUTAGE_MS = 30_000

export interface WaitOptions extends WhenReadyOptions {
  /** Begins the message after a timeout, such as "/raft/tenants is not ready". */
  readonly failure: string
  /** The part of the timeout that has passed before the call, in ms. Default 0. */
  readonly spentMs?: number
}

/**
 * Repeats `look` until it reports that nothing is missing.
 *
 * @throws UnavailableError with what was missing last, after the timeout
 */
export async function waitUntil (
  clock: Clock, look: (signal: AbortSignal) => Promise<string | undefined>, options: WaitOptions
): Promise<void> {
  const { timeoutMs, spentMs = 0, signal, onProgress, failure } = options
  let reported: string | undefined
  const timedOut = (): Error => {
    return new UnavailableError(`${failure} after ${Math.round(timeoutMs)} ms: ${reported ?? 'there is no response yet'}`)
  }
  using limit = new LinkedSignal([signal])
  if (timeoutMs !== Infinity) limit.limit(clock, Math.max(1, timeoutMs - spentMs), timedOut)
  for (;;) {
    limit.signal.throwIfAborted()
    const startedAt = clock.now()
    const missing = await look(limit.signal).catch((error: unknown) => {
      limit.signal.throwIfAborted()
      // The directory itself may be moving to other nodes.
      if (!isTransient(error)) throw error
      return error.message
    })
    if (missing === undefined) return
    if (missing !== reported) onProgress?.(missing)
    reported = missing
    await pause(clock, Math.max(POLL_MS, clock.now() - startedAt), limit.signal)
  }
}

/** Repeats `task` every `pollMs` after transient errors, for at most {@link OUTAGE_MS}. */
export async function despiteOutage<T> (clock: Clock, pollMs: number, signal: AbortSignal | undefined, task: () => Promise<T>): Promise<T> {
  for (const endsAt = clock.now() + OUTAGE_MS; ; await pause(clock, pollMs, signal)) {
    try {
      return await task()
    } catch (error) {
      signal?.throwIfAborted()
      if (!isTransient(error) || clock.now() >= endsAt) throw error
    }
  }
}
