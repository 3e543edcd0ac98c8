import { rethrowFor } from '../../base/caller-stack.js'
import { printAs } from '../../base/print-as.js'
import type { LiveSubscription } from '../key-value.js'

/** An appended event. All members have the events in the same order. Indexes rise from event to event, with gaps. */
export interface LogEvent { readonly index: number, readonly value: Uint8Array }

export type LogMessage =
  | { readonly kind: 'appended' } & LogEvent
  /** `publisher` is the peer id of the sender. */
  | { readonly kind: 'emitted', readonly value: Uint8Array, readonly publisher: string }

/** An event that a pump has read. `take` lets the pump read the next one. */
interface Offer { readonly message: LogMessage, readonly take: () => void }

/** Yields appended and emitted events as they come. Buffers at most one event of each kind. */
export class Listening implements AsyncIterableIterator<LogMessage> {
  static { printAs(this, 'Listening', []) }

  readonly #emitted: LiveSubscription
  readonly #messages: AsyncGenerator<LogMessage, void, undefined>
  readonly #left = new AbortController()
  readonly #rethrow: (error: unknown) => never

  /** @param follow - yields the appended events until the signal that it gets aborts */
  constructor (emitted: LiveSubscription, follow: (signal: AbortSignal) => AsyncIterable<LogEvent>, signal: AbortSignal | undefined) {
    this.#emitted = emitted
    this.#messages = mergeEvents(emitted, follow, signal, this.#left.signal)
    this.#rethrow = rethrowFor({ signal })
  }

  /** Number of times that emitted events may have been lost. */
  get missed (): number { return this.#emitted.missed }

  async next (): Promise<IteratorResult<LogMessage, void>> { return await this.#messages.next().catch(this.#rethrow) }

  async return (): Promise<IteratorResult<LogMessage, void>> {
    // Ends a pending `next()`. The generator itself would notice `return()` only after that.
    this.#left.abort()
    // A generator that was never started does not run its `finally` block, so end the subscription here.
    await this.#emitted[Symbol.asyncDispose]()
    return await this.#messages.return()
  }

  [Symbol.asyncIterator] (): this { return this }
}

/** Reads both sources at the same time, one event ahead. */
async function * mergeEvents (
  emitted: LiveSubscription, follow: (signal: AbortSignal) => AsyncIterable<LogEvent>, caller: AbortSignal | undefined, left: AbortSignal
): AsyncGenerator<LogMessage, void, undefined> {
  const ending = new AbortController()
  const end = (): void => { ending.abort(caller?.reason) }
  if (caller?.aborted === true) end()
  else caller?.addEventListener('abort', end, { once: true })
  const offers: Offer[] = []
  let current: Offer | undefined
  let failure: { error: unknown } | undefined
  let isOver = false
  let wake = (): void => {}
  const pump = async <T>(source: AsyncIterable<T>, toMessage: (item: T) => LogMessage): Promise<void> => {
    for await (const item of source) {
      await new Promise<void>(take => {
        offers.push({ message: toMessage(item), take })
        wake()
      })
      if (isOver) break
    }
  }
  const pumps = [
    pump(emitted, ({ data, publisher }): LogMessage => ({ kind: 'emitted', value: data, publisher })),
    pump(follow(ending.signal), (event): LogMessage => ({ kind: 'appended', ...event }))
  ]
  left.addEventListener('abort', () => { wake() }, { once: true })
  for (const running of pumps) running.catch((error: unknown) => { failure ??= { error } }).finally(() => { wake() })
  try {
    while (!left.aborted) {
      current = offers.shift()
      if (current !== undefined) {
        yield current.message
        current.take()
      } else if (failure !== undefined) throw failure.error
      else await new Promise<void>(resolve => { wake = resolve })
    }
  } finally {
    caller?.removeEventListener('abort', end)
    end()
    // Each pump waits until its event is taken. Take them all, so that the pumps can end and close their sources.
    isOver = true
    for (const { take } of current === undefined ? offers : [current, ...offers]) take()
    await emitted[Symbol.asyncDispose]()
  }
}
