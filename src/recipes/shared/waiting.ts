import { setTimeout as sleep } from 'node:timers/promises'
import { CompactedError, DiskFullError, QuotaExceededError } from '../../errors.js'
import { isTransient } from '../../base/failures.js'
import { retry } from '../../base/async/backoff.js'
import { LinkedSignal, pause, whenAborted } from '../../base/async/signals.js'
import { logFailure } from '../../base/log.js'
import type { KeyRange, WatchEvent } from '../key-value.js'
import type { RecipeContext } from './context.js'

const RETRY = { minMs: 20, maxMs: 1_000 }
const RETRY_FOR_ROOM = { minMs: 500, maxMs: 2_000 }
/** Pause before the state is read again after a watch ended early. */
const READ_AGAIN_MS = 100
/** Shortest time of a call that a drained node refuses, so that a loop of them cannot spin. */
const DRAINED_MS = 100

/** Retries an operation after transient errors, until `signal` aborts. Only for operations that may safely be executed twice. */
export async function retryTransient<T> (
  { clock, random, log }: RecipeContext, signal: AbortSignal, operation: () => Promise<T>
): Promise<T> {
  const attempt = async (): Promise<T> => {
    signal.throwIfAborted()
    return await operation()
  }
  return await retry(attempt, {
    clock, random, signal,
    backoff: RETRY,
    check: error => {
      signal.throwIfAborted()
      if (!isTransient(error)) throw error
      log('retries after: %s', error.message)
    }
  })
}

/** Returns whether a shutdown has closed the handle. */
export const hasShutDown = ({ work, signal }: RecipeContext): boolean => work?.stopping.aborted === true && signal.aborted

/**
 * Delays a call that normally waits, but that a shutdown would end at once. A loop of such calls would block the event loop, and so the
 * shutdown. The timers of the clock do not fit, because the process could exit before the call has ended.
 */
export async function slowDown (): Promise<void> { await sleep(DRAINED_MS) }

/**
 * Rejects when the handle closes or `signal` aborts. A call that comes too late in a shutdown ends this way, because a program that retries
 * an immediate error would spin.
 */
export async function waitForStop (context: RecipeContext, signal: AbortSignal | undefined): Promise<never> {
  if (hasShutDown(context)) await slowDown()
  using ended = new LinkedSignal([signal, context.signal])
  return await new Promise((_resolve, reject) => { whenAborted(ended.signal, () => { reject(ended.signal.reason) }) })
}

/** Like {@link waitForStop}, but returns when the `wait` of the call is over. Never returns at once. */
export async function waitAfterDrain (context: RecipeContext, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
  if (hasShutDown(context)) await slowDown()
  using ended = new LinkedSignal([signal, context.signal])
  await pause(context.clock, Math.max(DRAINED_MS, waitMs), ended.signal)
}

/** Returns whether a write was refused because of the disks or the quota. Nothing was written. */
export const lacksRoom = (error: unknown): error is Error => error instanceof DiskFullError || error instanceof QuotaExceededError

/** Repeats a write that nobody awaits until there is room for it, or `signal` aborts. Warns once that `who` waits. */
export async function retryForRoom<T> (
  { clock, random, log }: RecipeContext, who: string, signal: AbortSignal, write: () => Promise<T>
): Promise<T> {
  return await retry(write, {
    clock, random, signal,
    backoff: RETRY_FOR_ROOM,
    check: (error, { count }) => {
      if (!lacksRoom(error)) throw error
      if (count === 1) logFailure(log, { kind: 'room', source: who, message: `${who} waits until its write is accepted`, error })
    }
  })
}

/**
 * Watches for changes after `revision` until `isDone` accepts a batch of them. Returns false if the watch ended early: then only reading
 * the state again tells what has changed. `begin` replaces `kv.watch`.
 */
export async function watchUntil (
  context: RecipeContext, range: KeyRange, revision: number, signal: AbortSignal, isDone: (batch: readonly WatchEvent[]) => boolean,
  begin?: RecipeContext['watchUrgently']
): Promise<boolean> {
  try {
    const options = { ...range, revision: revision + 1, signal }
    await using watch = await (begin?.(options) ?? context.kv.watch(options))
    while (!isDone(await watch.nextBatch()));
    return true
  } catch (error) {
    await handleWatchError(context, error, signal)
    return false
  }
}

/** Pauses before the state is read again and a new watch is started. Throws the error if that would not help. */
export async function handleWatchError ({ clock }: RecipeContext, error: unknown, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  if (!(error instanceof CompactedError) && !isTransient(error)) throw error
  await pause(clock, READ_AGAIN_MS, signal)
}
