import { BusyError, messageOf } from '../../errors.js'
import { backoffMs } from '../../base/async/backoff.js'
import { pause, untilSettled } from '../../base/async/signals.js'
import { counted } from './running-work.js'
import { isTransient } from '../../base/failures.js'
import type { RecipeContext } from './context.js'

const RETRY = { minMs: 100, maxMs: 1_000 }
/** Maximum number of clean-ups that one handle repeats. A program that keeps giving up calls in an outage would otherwise pile them up. */
export const MAX_CLEAN_UPS = 10_000

export type CleanUpContext = Pick<RecipeContext, 'clock' | 'log' | 'random' | 'requestMs' | 'signal' | 'work'> & { readonly kv: object }

/** A request that frees something for others. It must be safe to execute it twice. If it names a lease, it must name its group too. */
export interface CleanUp {
  readonly what: string
  /** Time in ms after which a group with a leader frees it anyway. */
  readonly ttl: number
  readonly attempt: (signal: AbortSignal) => Promise<unknown>
  /** Asked before each attempt. Default: it is needed. */
  readonly isNeeded?: () => boolean
}

/** The clean-ups that are under way, for each handle. */
const running = new WeakMap<object, Set<Promise<void>>>()
/** The handles whose clean-ups a shutdown would wait for now. */
const awaited = new WeakSet<object>()

type HandleAndWork = Pick<RecipeContext, 'work'> & { readonly kv?: object }

/** Records a clean-up that may outlast its call, and returns a promise of its end. `cleanUp` must not reject. */
export function noteCleanUp (context: HandleAndWork, cleanUp: Promise<void>): Promise<void> {
  const { kv } = context
  if (kv === undefined) return cleanUp
  const all = running.get(kv) ?? new Set()
  const noted = cleanUp.finally(() => all.delete(noted))
  running.set(kv, all.add(noted))
  countCleanUps(context)
  return noted
}

/** Makes a shutdown wait until the handle has no clean-ups any more. That includes the revocations that its leases repeat. */
export function countCleanUps ({ kv, work }: HandleAndWork): void {
  if (kv === undefined || work === undefined || awaited.has(kv)) return
  const all = running.get(kv) ?? new Set()
  awaited.add(kv)
  void counted(work, 'requests', async () => {
    while (all.size > 0) await Promise.all(all)
    awaited.delete(kv)
  })
}

export const hasRoomForCleanUp = ({ kv }: Pick<CleanUpContext, 'kv'>): boolean => (running.get(kv)?.size ?? 0) < MAX_CLEAN_UPS

/** Resolves when a handle has no clean-ups any more, so that closing it loses none. Returns undefined if it has none now. */
export function whenCleanedUp (handle: object): Promise<void> | undefined {
  const all = running.get(handle)
  return all === undefined || all.size === 0 ? undefined : Promise.all(all).then(() => whenCleanedUp(handle))
}

/**
 * Waits for the release at the end of an `await using` block, for at most the timeout of one request. The release then goes on in the
 * background. Never rejects, because that would hide the error that the block has thrown.
 */
export async function disposeInTime (context: CleanUpContext, what: string, releasing: Promise<void>): Promise<void> {
  let hasEnded = false
  const ended = releasing.then(() => { hasEnded = true }, (error: unknown) => {
    hasEnded = true
    context.log('%s was not released: %s', what, messageOf(error))
  })
  await untilSettled(context.clock, context.requestMs, ended)
  if (!hasEnded) void noteCleanUp(context, ended)
}

/** Returns whether a failed clean-up may succeed later: the group was not reached, or the caller has stopped waiting. */
export const isWorthRepeating = (error: unknown, caller?: AbortSignal): boolean => caller?.aborted === true || isTransient(error)

/**
 * Repeats a clean-up whose first attempt has failed, until the group has executed it or the handle closes. An outage may last longer than
 * the ttl, because a new leader counts the ttl anew. Its timers do not keep the process alive.
 */
export function repeatCleanUp (context: CleanUpContext, cleanUp: CleanUp): void {
  if (hasRoomForCleanUp(context)) void noteCleanUp(context, repeat(context, cleanUp))
  else context.log('%s is not repeated, because %d others are', cleanUp.what, MAX_CLEAN_UPS)
}

async function repeat (context: CleanUpContext, { what, ttl, attempt, isNeeded }: CleanUp): Promise<void> {
  const { clock, random, log, signal } = context
  let servedSince = clock.now()
  for (let failures = 0; !signal.aborted; failures++) {
    try {
      await pause(clock, backoffMs(failures, RETRY, random), signal)
      if (isNeeded?.() !== false) await attempt(signal)
      return
    } catch (error) {
      // A busy group has a leader that counts, and more requests would only add to its load.
      if (!(error instanceof BusyError)) servedSince = clock.now()
      if (isTransient(error) && clock.now() - servedSince < ttl) continue
      log('%s is not repeated any more: %s', what, messageOf(error))
      return
    }
  }
}
