import { setMaxListeners } from 'node:events'
import { backoffMs } from '../../base/async/backoff.js'
import { InvalidArgumentError, LockLostError, messageOf } from '../../errors.js'
import { checkDuration, checkInteger, checkOptions } from '../../base/arguments.js'
import { checkVisibility } from './queue-item.js'
import { logFailure } from '../../base/log.js'
import { isTransient, retryTransient } from '../shared/waiting.js'
import { LinkedSignal, pause } from '../../base/async/signals.js'
import type { QueueItem } from './queue-item.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Duration } from '../../base/values.js'

export interface PopOptions extends AbortOptions {
  /** Time in ms for which the items belong to this consumer, unless it extends them. Default 30,000; from 100 to 24 hours. */
  visibility?: Duration | undefined
  /** Maximum time in ms to wait if the queue is empty. Default 0; Infinity waits without a limit. */
  wait?: Duration | undefined
  /** Maximum number of items. Default 1, at most 100. Returns fewer if their values exceed 1 MiB together. */
  limit?: number | undefined
}

export interface ConsumeOptions extends AbortOptions {
  /** Maximum number of handlers that run at a time. Default 1, at most 100. */
  concurrency?: number | undefined
  /** Time in ms after which another consumer gets the items if this process dies or cannot reach the group. Default 30,000. */
  visibility?: Duration | undefined
  /**
   * Pause in ms before an item whose handler has failed is released for the next attempt. Doubles with each attempt, up to 60,000. Default
   * 1,000; 0 releases at once. The item is held during the pause and counts towards `concurrency`.
   */
  backoff?: Duration | undefined
}

const MAX_BACKOFF_MS = 60_000

type Handler = (item: QueueItem) => unknown
interface Source { readonly name: string, readonly pop: (options: PopOptions) => Promise<QueueItem[]> }

export async function consume (queue: Source, context: RecipeContext, handler: Handler, options: ConsumeOptions): Promise<void> {
  // Without a handler, every item would be acknowledged unread.
  if (typeof handler !== 'function') throw new InvalidArgumentError(`The handler of consume must be a function, got ${typeof handler}`)
  checkOptions(options, ['concurrency', 'visibility', 'backoff', 'signal'], 'the options of consume')
  const concurrency = checkInteger(options.concurrency ?? 1, 1, 100, 'concurrency')
  const visibility = checkVisibility(options.visibility)
  const backoff = checkDuration(options.backoff ?? undefined, 1_000, 'backoff', { min: 0, max: MAX_BACKOFF_MS, integer: true })
  const running = new Set<Promise<void>>()
  const ending = new AbortController()
  using linked = new LinkedSignal([options.signal, context.signal, ending.signal])
  // Each item that waits for its next attempt adds a listener.
  setMaxListeners(0, linked.signal)
  try {
    while (!linked.signal.aborted) {
      if (running.size >= concurrency) {
        await Promise.race(running)
        continue
      }
      const limit = concurrency - running.size
      const pop = async (): Promise<QueueItem[]> => await queue.pop({ limit, visibility, wait: Infinity, signal: linked.signal })
      for (const item of await retryTransient(context, linked.signal, pop)) {
        const work = { queue, context, visibility, backoff, ending: linked.signal, handler }
        const handling = handle(work, item).finally(() => { running.delete(handling) })
        running.add(handling)
      }
    }
  } catch (error) {
    if (!linked.signal.aborted) throw error
  } finally {
    ending.abort()
    await Promise.all(running)
  }
  if (options.signal?.aborted !== true) throw context.signal.reason
}

interface ConsumeContext {
  readonly queue: Source
  readonly context: RecipeContext
  readonly visibility: number
  readonly backoff: number
  /** Aborts when no more items are to be taken. */
  readonly ending: AbortSignal
  readonly handler: Handler
}

/** Handles one item. Never rejects, because nobody would notice before the last handler has ended. */
async function handle (work: ConsumeContext, item: QueueItem): Promise<void> {
  const { queue, context, visibility, handler } = work
  const what = `item ${item.sequence} of queue ${queue.name}`
  // The process was paused after it had taken the item, so another consumer may be handling it.
  if (item.signal.aborted) {
    context.log('%s was lost before it was handled', what)
    return
  }
  const done = new AbortController()
  const extending = keepExtending(context, item, visibility, done.signal)
  try {
    const failed = await Promise.resolve(item).then(handler).then(() => undefined, (error: unknown) => ({ error }))
    if (failed !== undefined) {
      const message = `the handler failed for ${what}, on attempt ${item.attempts}`
      logFailure(context.log, { kind: 'handler', source: `queue ${queue.name}`, message, error: failed.error })
      await backOff(work, item)
    }
    // Extend the item until this is settled, because an acknowledgement may wait for a new leader.
    await (failed === undefined ? item.ack() : item.release())
  } catch (error) {
    context.log('%s: %s', what, messageOf(error))
  } finally {
    // In any case: an item that is extended without a handler would never be handled again.
    done.abort()
    await extending
  }
}

/**
 * Pauses before a failed item is released. The item is held during the pause, so the consumer takes no other one instead. Otherwise a
 * minute's outage of something that all handlers need would turn the whole queue into dead letters.
 */
async function backOff ({ context, backoff, ending }: ConsumeContext, item: QueueItem): Promise<void> {
  using linked = new LinkedSignal([ending, item.signal])
  const ms = backoffMs(item.attempts - 1, { minMs: backoff, maxMs: MAX_BACKOFF_MS })
  await pause(context.clock, ms, linked.signal).catch(() => { /* stopped or lost: the next consumer need not wait */ })
}

/** Extends an item until `done` aborts. Three times per visibility, so that a single failure does not lose the item. */
async function keepExtending (context: RecipeContext, item: QueueItem, visibility: number, done: AbortSignal): Promise<void> {
  using linked = new LinkedSignal([done, item.signal])
  try {
    for (;;) {
      await pause(context.clock, visibility / 3, linked.signal)
      await item.extend({ signal: linked.signal }).catch((error: unknown) => {
        if (error instanceof LockLostError || !isTransient(error)) throw error
      })
    }
  } catch (error) {
    if (!linked.signal.aborted) context.log('item %d of a queue is no longer extended: %s', item.sequence, messageOf(error))
  }
}
