import { setMaxListeners } from 'node:events'
import { InvalidArgumentError } from '../../errors.js'
import { checkDuration, checkInteger, checkNumber, checkOptions } from '../../base/arguments.js'
import { checkWorker } from './queue-failures.js'
import { Handling, MAX_BACKOFF_MS } from './queue-handling.js'
import { checkVisibility } from './queue-item.js'
import { checkDelay } from './queue-operations.js'
import { retryTransient } from '../shared/waiting.js'
import { LinkedSignal } from '../../base/async/signals.js'
import type { HandlingInit } from './queue-handling.js'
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
  /**
   * Lets a failed item wait for its next attempt in the group, so that the consumer goes on with other items. `{}` takes the defaults. It
   * replaces `backoff`.
   */
  retry?: RetryOptions | undefined
  /** Called with each error of the handler. The consumer does not wait for it. */
  onError?: ((error: unknown, item: QueueItem) => unknown) | undefined
  /** Name of this consumer in the failures that items keep, in at most 128 bytes. Default: the peer id of this node. */
  worker?: string | undefined
}

/** The back-off of failed items that wait in the group. */
export interface RetryOptions {
  /** Time in ms before the second attempt. Doubles with each attempt. Default 1,000. */
  delay?: Duration | undefined
  /** Longest time in ms between two attempts. Default: one hour, or `delay` if that is longer. */
  maxDelay?: Duration | undefined
  /** Each wait is shortened by a random share up to this one, so that items which failed together return apart. Default 0.5; 0 to 1. */
  jitter?: number | undefined
}

type Handler = (item: QueueItem) => unknown
interface Source { readonly name: string, readonly pop: (options: PopOptions) => Promise<QueueItem[]> }

export async function consume (queue: Source, context: RecipeContext, handler: Handler, options: ConsumeOptions): Promise<void> {
  // Without a handler, every item would be acknowledged unread.
  if (typeof handler !== 'function') throw new InvalidArgumentError(`The handler of consume must be a function, got ${typeof handler}`)
  const { concurrency, ...checked } = checkConsumeOptions(options)
  const ending = new AbortController()
  using linked = new LinkedSignal([options.signal, context.signal, ending.signal])
  const { signal } = linked
  // Each item that waits for its next attempt adds a listener.
  setMaxListeners(0, signal)
  const work = new Work(new Handling({ ...checked, queue: queue.name, context, handler, ending: signal }))
  const pop = async (limit: number): Promise<QueueItem[]> =>
    await retryTransient(context, signal, async () => await queue.pop({ limit, visibility: checked.visibility, wait: Infinity, signal }))
  try {
    // While there are suspects, the consumer takes one item at a time, and only when it holds no other.
    for (let isCautious = false; !signal.aborted;) {
      if (isCautious) await work.untilIdle()
      while (work.handlers >= concurrency) await work.untilHandlerEnds()
      const items = await pop(isCautious ? 1 : concurrency - work.handlers)
      const isAlone = items.length === 1 && work.isIdle
      isCautious = concurrency > 1 && items.some(isSuspect)
      for (const item of items) {
        if (isCautious && !isAlone && isSuspect(item)) work.skip(item)
        else work.start(item)
      }
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    ending.abort()
    await work.untilIdle()
  }
  if (options.signal?.aborted !== true) throw context.signal.reason
}

/**
 * Returns whether the last holder of an item vanished with it. The item may have killed that process, so it runs alone: otherwise it would
 * use up the attempts of its neighbours together with its own.
 */
function isSuspect ({ errors, attempts }: QueueItem): boolean {
  const last = errors.at(-1)
  return last !== undefined && last.expired && last.attempt === attempts - 1
}

/** The items that a consumer holds. */
class Work {
  /** Number of items that count towards `concurrency`. An item whose acknowledgement is on its way does not. */
  handlers = 0
  readonly #held = new Set<Promise<void>>()
  #wake: (() => void) | undefined

  constructor (private readonly handling: Handling) {}

  get isIdle (): boolean { return this.#held.size === 0 }

  start (item: QueueItem): void {
    let counts = true
    const free = (): void => {
      if (counts) this.handlers--
      counts = false
      this.#wake?.()
    }
    this.handlers++
    this.#track(this.handling.handle(item, free).finally(free))
  }

  skip (item: QueueItem): void { this.#track(this.handling.skip(item)) }

  async untilHandlerEnds (): Promise<void> { await new Promise<void>(resolve => { this.#wake = resolve }) }

  async untilIdle (): Promise<void> { await Promise.all(this.#held) }

  #track (work: Promise<void>): void {
    const held = work.finally(() => { this.#held.delete(held) })
    this.#held.add(held)
  }
}

type Checked = Pick<HandlingInit, 'visibility' | 'backoff' | 'retry' | 'onError' | 'worker'> & { readonly concurrency: number }

function checkConsumeOptions (options: ConsumeOptions): Checked {
  checkOptions(options, ['concurrency', 'visibility', 'backoff', 'retry', 'onError', 'worker', 'signal'], 'the options of consume')
  const { retry, onError } = options
  if (onError !== undefined && typeof onError !== 'function') {
    throw new InvalidArgumentError(`onError must be a function, got ${typeof onError}`)
  }
  if (retry !== undefined && options.backoff !== undefined) {
    throw new InvalidArgumentError('consume has both retry and backoff: set the first wait with retry.delay, and leave out backoff')
  }
  return {
    concurrency: checkInteger(options.concurrency ?? 1, 1, 100, 'concurrency'),
    visibility: checkVisibility(options.visibility),
    backoff: checkDuration(options.backoff ?? undefined, 1_000, 'backoff', { min: 0, max: MAX_BACKOFF_MS, integer: true }),
    retry: retry === undefined ? undefined : checkRetry(retry),
    worker: checkWorker(options.worker),
    onError
  }
}

function checkRetry (retry: RetryOptions): Checked['retry'] {
  checkOptions(retry, ['delay', 'maxDelay', 'jitter'], 'the option retry')
  const minMs = checkDelay(retry.delay, 1_000, 'retry.delay')
  return {
    minMs,
    maxMs: checkDelay(retry.maxDelay, Math.max(minMs, 3_600_000), 'retry.maxDelay'),
    jitter: checkNumber(retry.jitter, 0.5, 'retry.jitter', { min: 0, max: 1 })
  }
}
