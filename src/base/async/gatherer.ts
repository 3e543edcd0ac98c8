import { isError } from '../../errors.js'

export interface GathererInit<I, K, O> {
  /** `setImmediate` decides when the calls that were gathered leave. */
  readonly clock: { readonly setImmediate: (fire: () => void) => unknown }
  /** Limits of one group. A single larger call is sent alone. */
  readonly maxCalls: number
  readonly maxBytes: number
  /** Returns whether a batch may grow to this size now, within `maxBytes`. Default: always. */
  readonly mayGrowTo?: (bytes: number) => boolean
  /**
   * Sends a group of calls. Resolves with a result or an error for each, in order. If it rejects, all of them fail with its error. It may
   * pass the first results to `settle`, and then deals only with the other calls.
   */
  readonly sendBatch: (
    inputs: readonly I[], options: K, signal: AbortSignal | undefined, settle: (outputs: ReadonlyArray<O | Error>) => void
  ) => Promise<ReadonlyArray<O | Error>>
  /** Returns the error for a caller that has given up a call that was sent. */
  readonly givenUp: (input: I, reason: unknown) => unknown
  /** Default: the groups of a turn are sent at once. */
  readonly dispatcher?: Dispatcher<I, K>
}

export interface GatheredCall<I> {
  readonly input: I
  readonly size: number
  readonly signal: AbortSignal | undefined
  readonly reject: (reason: unknown) => void
}

/** Calls that may be sent together. */
export interface Group<I, K> { readonly options: K, readonly calls: ReadonlyArray<GatheredCall<I>> }

/** Sends a group, and settles its calls. Resolves with whether it got a response, and never rejects. */
export type SendGroup<I, K> = (group: Group<I, K>) => Promise<boolean>

/** Decides when the groups of a turn are sent. It may split a group, and reject calls in place of sending them. */
export interface Dispatcher<I, K> { dispatch: (groups: ReadonlyArray<Group<I, K>>, sendGroup: SendGroup<I, K>) => void }

export interface CallOptions<K> {
  /** Only calls of the same kind are sent together. Calls of one kind have equal `options`. */
  readonly kind: string
  readonly options: K
  /** Size of the input in bytes. */
  readonly size: number
  readonly signal?: AbortSignal | undefined
}

const ignore = (): void => {}

/** A call of one caller. It is itself the listener of its abort signal, so that a call costs no closure. */
class Call<I, K, O> implements GatheredCall<I> {
  constructor (
    readonly input: I, readonly size: number, readonly signal: AbortSignal | undefined, private resolve: (output: O) => void,
    public reject: (reason: unknown) => void, private readonly givenUp: GathererInit<I, K, O>['givenUp']
  ) {}

  settle (output: O | Error): void {
    if (isError(output)) this.reject(output)
    else this.resolve(output)
    // Both functions keep the result in memory, and the other calls of the group may take long.
    this.resolve = this.reject = ignore
  }

  handleEvent (): void { this.reject(this.givenUp(this.input, this.signal?.reason)) }
}

interface GrowingGroup<I, K, O> { readonly kind: string, readonly options: K, readonly calls: Array<Call<I, K, O>>, bytes: number }

/**
 * Gathers the calls of a turn of the event loop and sends them together, because a request costs more than what is in it. Calls leave in
 * the order in which they were made.
 *
 * A caller that aborts before its call leaves gets the reason of its signal. If all callers of a group have the same signal, it is passed
 * on. Otherwise each caller can give up alone, and the group goes on.
 */
export class Gatherer<I, K, O> {
  readonly #groups: Array<GrowingGroup<I, K, O>> = []

  constructor (private readonly init: GathererInit<I, K, O>) {}

  call (input: I, options: CallOptions<K>): Promise<O> {
    const { signal } = options
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    return new Promise<O>((resolve, reject) => {
      this.#groupFor(options).calls.push(new Call(input, options.size, signal, resolve, reject, this.init.givenUp))
    })
  }

  #groupFor ({ kind, options, size }: CallOptions<K>): GrowingGroup<I, K, O> {
    const { clock, maxCalls, maxBytes, mayGrowTo } = this.init
    const last = this.#groups.at(-1)
    if (last !== undefined && last.kind === kind && last.calls.length < maxCalls && last.bytes + size <= maxBytes &&
      mayGrowTo?.(last.bytes + size) !== false) {
      last.bytes += size
      return last
    }
    if (last === undefined) clock.setImmediate(() => { this.#flush() })
    const group = { kind, options, calls: [], bytes: size }
    this.#groups.push(group)
    return group
  }

  #flush (): void {
    const groups = this.#groups.splice(0)
    if (this.init.dispatcher === undefined) for (const group of groups) void this.#send(group)
    else this.init.dispatcher.dispatch(groups, group => this.#send(group))
  }

  async #send ({ options, calls: all }: Group<I, K>): Promise<boolean> {
    const calls = (all as ReadonlyArray<Call<I, K, O>>).filter(({ signal, reject }) => {
      if (signal?.aborted === true) reject(signal.reason)
      return signal?.aborted !== true
    })
    if (calls.length === 0) return false
    const shared = calls.every(({ signal }) => signal === calls[0].signal)
    if (!shared) for (const call of calls) call.signal?.addEventListener('abort', call)
    let settled = 0
    const settle = (outputs: ReadonlyArray<O | Error>): void => { for (const output of outputs) calls[settled++].settle(output) }
    try {
      const outputs = await this.init.sendBatch(calls.map(({ input }) => input), options, shared ? calls[0].signal : undefined, settle)
      const count = settled + outputs.length
      if (count !== calls.length) throw new Error(`${calls.length} calls were sent together, and ${count} have a result`)
      settle(outputs)
      return true
    } catch (error) {
      for (const { reject } of calls) reject(error)
      return false
    } finally {
      if (!shared) for (const call of calls) call.signal?.removeEventListener('abort', call)
    }
  }
}
