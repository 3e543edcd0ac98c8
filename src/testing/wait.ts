import { systemClock } from '../base/async/clock.js'
import { pause } from '../base/async/signals.js'
import { UnavailableError } from '../errors.js'

const POLL_MS = 5

export interface WaitLimits { readonly timeoutMs: number, readonly signal: AbortSignal }

/** Result of one check: the value that was waited for, or a sentence that says what is missing. */
export type Check<T> = { readonly value: T } | { readonly missing: string }

/** Repeats a check until it returns a value. `what` begins the error message. */
export async function waitFor<T> (what: string, { timeoutMs, signal }: WaitLimits, check: () => Check<T> | Promise<Check<T>>): Promise<T> {
  const endsAt = systemClock.now() + timeoutMs
  for (;;) {
    signal.throwIfAborted()
    const result = await check()
    if ('value' in result) return result.value
    if (systemClock.now() >= endsAt) throw new UnavailableError(`${what} after ${timeoutMs} ms: ${result.missing}`)
    await pause(systemClock, POLL_MS, signal)
  }
}

/** Like `Promise.all`, but waits for all tasks before it throws, so that none of them still runs during the clean-up. */
export async function allFinished<T> (tasks: ReadonlyArray<Promise<T>>): Promise<T[]> {
  await Promise.allSettled(tasks)
  return await Promise.all(tasks)
}
