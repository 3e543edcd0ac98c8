import { setMaxListeners } from 'node:events'
import { InvalidArgumentError } from '../../errors.js'
import { checkDuration, checkInteger, checkNumber, checkOptions } from '../../base/arguments.js'
import { MAX_QUEUE_DELAY } from '../../kv/commands/queue-codec.js'
import { checkWorker } from './queue-failures.js'
import { ConsumerHandling } from './queue-handling.js'
import { checkVisibility } from './queue-item.js'
import { checkDelay } from './queue-operations.js'
import { GIVE_BACK_MS, Taker } from './queue-taker.js'
import { retryTransient, slowDown } from '../shared/waiting.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { counted } from '../shared/running-work.js'
import { SLOW_END_MS, warnOfSlowEnd } from '../shared/slow-end.js'
import type { HandlingInit } from './queue-handling.js'
import type { QueueItem, TakenItem } from './queue-item.js'
import type { ItemLimits } from './queue-taker.js'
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
  /** Name under which `list` shows the holder of the items, in at most 128 bytes. Default: the peer id of this node. */
  worker?: string | undefined
}

export interface ConsumeOptions extends AbortOptions {
  /** Maximum number of handlers that run at a time. Default 1, at most 100. */
  concurrency?: number | undefined
  /** Time in ms after which another consumer gets the items if this process dies or cannot reach the group. Default 30,000. */
  visibility?: Duration | undefined
  /**
   * Time in ms after which `item.signal` aborts and the attempt has failed. A handler that does not end within the same time again, or
   * within 10 seconds, is abandoned: it no longer holds its item or counts towards `concurrency`. Default: none.
   */
  timeout?: Duration | undefined
  /**
   * Pause in ms before an item whose handler has failed is released for the next attempt. Doubles with each attempt while it is below a
   * minute. Default 1,000; 0 releases at once. The item is held during the pause and counts towards `concurrency`.
   */
  backoff?: Duration | undefined
  /**
   * Lets a failed item wait for its next attempt in the group, so that the consumer goes on with other items. `{}` takes the defaults. It
   * replaces `backoff`.
   */
  retry?: RetryOptions | undefined
  /** Called with each error of the handler, which is then neither logged nor a warning. The consumer does not wait for it. */
  onError?: ((error: unknown, item: QueueItem) => unknown) | undefined
  /** Name of this consumer as the holder of items and in their failures, in at most 128 bytes. Default: the peer id of this node. */
  worker?: string | undefined
}

/** The back-off of failed items that wait in the group. */
export interface RetryOptions {
  /** Time in ms before the second attempt. Doubles with each attempt. Default 1,000. */
  delay?: Duration | undefined
  /** Longest time in ms between two attempts. Default: one hour, or `delay` if that is longer. */
  maxDelay?: Duration | undefined
  /**
   * Each wait is shortened by a random share up to this one, so that items which failed together return apart. From 0 to 1. Default: 0.5,
   * but no wait is shorter than a `delay` that you set.
   */
  jitter?: number | undefined
}

export const MAX_CONSUMER_CONCURRENCY = 100

type Handler = (item: QueueItem) => unknown

interface Source extends Pick<HandlingInit, 'encodeResult' | 'validate'> { readonly name: string }

export async function consume (queue: Source, context: RecipeContext, handler: Handler, options: ConsumeOptions): Promise<void> {
  if (context.work?.stopping.aborted === true) await slowDown()
  await counted(context.work, 'workers', async () => { await takeAndHandle(queue, context, handler, options) })
}

async function takeAndHandle (queue: Source, context: RecipeContext, handler: Handler, options: ConsumeOptions): Promise<void> {
  // Without a handler, every item would be acknowledged unread.
  if (typeof handler !== 'function') throw new InvalidArgumentError(`The handler of consume must be a function, got ${typeof handler}`)
  const { concurrency, ...checked } = checkConsumeOptions(options)
  const ending = new AbortController()
  using linked = new LinkedSignal([options.signal, context.signal, context.work?.stopping, ending.signal])
  const { signal } = linked
  // Each item that waits for its next attempt adds a listener.
  setMaxListeners(0, signal)
  const taker = new Taker(context, queue.name)
  const giveBack = async (items: readonly QueueItem[]): Promise<void> => { await taker.giveBack(items) }
  const { encodeResult, validate } = queue
  const { visibility, worker } = checked
  const attemptsOf: HandlingInit['attemptsOf'] = item => expiriesOf(item) === 0
    ? item.attempts
    : taker.itemLimits(visibility / 4, signal).then(limits => Math.max(1, item.attempts - (limits?.maxExpiries ? expiriesOf(item) : 0)))
  const isDead = async (item: QueueItem): Promise<boolean> => await taker.isDead(item)
  const init = { ...checked, queue: queue.name, context, handler, encodeResult, validate, giveBack, attemptsOf, isDead, ending: signal }
  const work = new ConsumerItems(new ConsumerHandling(init))
  const cancelWarning = warnOfSlowEnd(context, signal, SLOW_END_MS, () => work.handlers === 0 ? undefined : {
    source: `queue ${queue.name}`,
    message: `a handler of queue ${queue.name} still runs ${SLOW_END_MS / 1_000} s after its consumer began to end`,
    error: 'it is slow, or awaits the end of its own consumer (the promise of consume), which waits for the handler'
  })
  const pop = async (limit: number): Promise<TakenItem[]> =>
    await retryTransient(context, signal, async () => await taker.pop({ limit, visibility, worker, wait: Infinity }, signal))
  const findSuspect = async (items: readonly TakenItem[]): Promise<TakenItem | undefined> => {
    // If the settings are unknown, any attempt may be the last.
    const limits = await taker.itemLimits(visibility / 4, signal) ?? { maxAttempts: 1, maxExpiries: 0 }
    return items.find(item => isSuspect(item, limits))
  }
  try {
    // Suspects come in a row, because their worker died with all of them. After one, a larger take would mostly be given back.
    for (let isCautious = false; !signal.aborted;) {
      while (work.handlers >= concurrency) await work.untilHandlerEnds()
      const items = await pop(isCautious ? 1 : concurrency - work.handlers)
      const suspect = concurrency > 1 && items.some(item => expiriesOf(item) > 0) ? await findSuspect(items) : undefined
      isCautious = suspect !== undefined
      if (suspect === undefined) for (const item of items) work.start(item)
      else {
        await giveBack(items.filter(item => item !== suspect))
        await work.runAlone(suspect)
      }
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    ending.abort()
    await Promise.all([work.untilIdle(), taker.untilGivenBack(GIVE_BACK_MS)])
    cancelWarning()
  }
  if (options.signal?.aborted !== true && context.work?.stopping.aborted !== true) throw context.signal.reason
}

const expiriesOf = ({ errors }: QueueItem): number => errors.filter(({ expired }) => expired).length

/**
 * Returns whether an item must run alone, so that one which kills its process does not use up the attempts of its neighbours. One expiry
 * proves little, because every item of a killed worker has one. It is enough only if another would make the item a dead letter.
 */
function isSuspect (item: QueueItem, { maxAttempts, maxExpiries }: ItemLimits): boolean {
  const isLast = maxExpiries > 0 ? expiriesOf(item) + 1 >= maxExpiries : maxAttempts > 0 && item.attempts >= maxAttempts
  if (isLast) return expiriesOf(item) > 0
  const last = item.errors.at(-1)
  return last !== undefined && last.expired && last.attempt === item.attempts - 1 && expiriesOf(item) > 1
}

/** The items that a consumer holds. */
class ConsumerItems {
  /** Number of items that count towards `concurrency`. An item whose acknowledgement is on its way does not. */
  handlers = 0
  readonly #held = new Set<Promise<void>>()
  #wake: (() => void) | undefined

  constructor (private readonly handling: ConsumerHandling) {}

  start (item: TakenItem): void {
    let counts = true
    const free = (): void => {
      if (counts) this.handlers--
      counts = false
      this.#wake?.()
    }
    this.handlers++
    const held = this.handling.handle(item, free).finally(() => {
      this.#held.delete(held)
      free()
    })
    this.#held.add(held)
  }

  /**
   * Handles an item when all others have ended, and resolves when it has ended too. The item is held meanwhile. If it were given back, it
   * would stop each consumer that takes it next.
   */
  async runAlone (item: TakenItem): Promise<void> {
    if (this.#held.size > 0) await this.handling.keepUntil(item, this.untilIdle())
    this.handlers++
    await this.handling.handle(item, () => {})
    this.handlers--
  }

  async untilHandlerEnds (): Promise<void> { await new Promise<void>(resolve => { this.#wake = resolve }) }

  async untilIdle (): Promise<void> { await Promise.all(this.#held) }
}

type Checked = Pick<HandlingInit, 'timeout' | 'backoff' | 'retry' | 'onError' | 'worker' | 'visibility'> & { readonly concurrency: number }

const CONSUME_OPTIONS = ['concurrency', 'visibility', 'timeout', 'backoff', 'retry', 'onError', 'worker', 'signal']

function checkConsumeOptions (options: ConsumeOptions): Checked {
  checkOptions(options, CONSUME_OPTIONS, 'the options of consume')
  const { retry, onError, timeout } = options
  const backoff = options.backoff ?? undefined
  if (onError !== undefined && typeof onError !== 'function') {
    throw new InvalidArgumentError(`onError must be a function, got ${typeof onError}`)
  }
  if (retry !== undefined && options.backoff !== undefined) {
    throw new InvalidArgumentError('consume has both retry and backoff: set the first wait with retry.delay, and leave out backoff')
  }
  return {
    concurrency: checkInteger(options.concurrency ?? 1, 1, MAX_CONSUMER_CONCURRENCY, 'concurrency'),
    visibility: checkVisibility(options.visibility),
    timeout: timeout === undefined ? undefined : checkDuration(timeout, 0, 'timeout', { min: 1, max: MAX_QUEUE_DELAY, integer: true }),
    backoff: backoff === undefined ? undefined : checkDelay(backoff, 0, 'backoff'),
    retry: retry === undefined ? undefined : checkRetry(retry),
    worker: checkWorker(options.worker),
    onError
  }
}

function checkRetry (retry: RetryOptions): Checked['retry'] {
  checkOptions(retry, ['delay', 'maxDelay', 'jitter'], 'the option retry')
  const minMs = checkDelay(retry.delay, 1_000, 'retry.delay')
  const maxMs = checkDelay(retry.maxDelay, Math.max(minMs, 3_600_000), 'retry.maxDelay')
  return {
    minMs,
    maxMs,
    leastMs: retry.delay !== undefined && retry.jitter === undefined ? Math.min(minMs, maxMs) : 0,
    jitter: checkNumber(retry.jitter, 0.5, 'retry.jitter', { min: 0, max: 1 })
  }
}
