import { Fifo } from '../../base/async/fifo.js'
import { whenAborted } from '../../base/async/signals.js'
import { forCaller } from '../../base/caller-stack.js'
import { asError, BusyError, NoLeaderError, TooLargeError, UnavailableError } from '../../errors.js'
import { givenUpError } from '../protocol/kv-results.js'
import { MAX_WAITING } from './backlog.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Answer, Query } from '../protocol/queries.js'
import type { AskOptions, HandleContext } from './handle-context.js'

/** Limits of one request. A single larger message is sent alone. */
const REQUEST = { messages: 1_024, bytes: 512 << 10 }
/** Part of the timeout by which the deadlines of the calls in one request may differ. A call that has less left is not sent. */
const SLACK_PART = 1 / 10

interface Call {
  readonly data: Uint8Array
  readonly madeAt: number
  readonly signal: AbortSignal | undefined
  readonly resolve: (listeners: number) => void
  readonly reject: (reason: unknown) => void
  /** A request that has the call's signal ends with it, and knows whether the message has left. */
  state: 'waiting' | 'sent' | 'sent with its signal'
}

/** The calls of one topic that have no result yet. */
interface Line {
  readonly calls: Fifo<Call>
  /** Maximum number of messages in the next request. */
  most: number
  /** Time of the last response. A timeout counts from then on, so a burst of any length passes while the leader takes messages. */
  servedAt: number
  hasFailed: boolean
}

/**
 * Sends the messages of one handle. Each topic has one request under way, because two could overtake each other. The messages that are
 * published meanwhile share the next one.
 */
export class Publisher {
  readonly #lines = new Map<string, Line>()
  readonly #waiting = { calls: 0, bytes: 0 }
  #id: string | undefined
  /** Number of failed requests. One of them may still arrive, and the leader refuses it if a later one has come first. */
  #round = 0

  constructor (
    private readonly context: Pick<HandleContext, 'clock' | 'newId' | 'requestMs'>, private readonly namespace: string,
    private readonly ask: (query: Query<'publish'>, options: AskOptions) => Promise<Answer<'publish'>>
  ) {}

  /** Resolves with the number of listeners. */
  async publish (topic: string, data: Uint8Array, options: AbortOptions | undefined): Promise<number> {
    const signal = options?.signal
    signal?.throwIfAborted()
    if (this.#waiting.calls >= MAX_WAITING.calls || this.#waiting.bytes >= MAX_WAITING.bytes) {
      throw new BusyError(`${this.#waiting.calls} messages with ${this.#waiting.bytes} bytes wait for the leader of ${this.namespace}. ` +
        'This one was not sent: await earlier calls of publish first')
    }
    const { promise, resolve, reject } = Promise.withResolvers<number>()
    const call: Call = { data, madeAt: this.context.clock.now(), signal, resolve, reject, state: 'waiting' }
    const stopListening = signal && whenAborted(signal, () => {
      if (call.state === 'waiting') reject(signal.reason)
      else if (call.state === 'sent') reject(givenUpError(`a message in ${this.namespace}`, signal.reason))
    })
    this.#add(topic, call)
    try {
      return await promise
    } catch (error) {
      throw forCaller(error, options)
    } finally {
      stopListening?.()
    }
  }

  #add (topic: string, call: Call): void {
    this.#waiting.calls++
    this.#waiting.bytes += call.data.byteLength
    const line = this.#lines.getOrInsertComputed(topic, newLine)
    line.calls.push(call)
    if (line.calls.length === 1) void this.#drain(topic, line)
  }

  #shift ({ calls }: Line): Call | undefined {
    const call = calls.shift()
    if (call === undefined) return undefined
    this.#waiting.calls--
    this.#waiting.bytes -= call.data.byteLength
    return call
  }

  async #drain (topic: string, line: Line): Promise<void> {
    while (line.calls.length > 0) {
      const batch = this.#nextBatch(line)
      const { signal } = batch[0]
      const isShared = batch.every(call => call.signal === signal)
      for (const call of batch) call.state = isShared ? 'sent with its signal' : 'sent'
      const [data, ...further] = batch.map(call => call.data)
      const timeoutMs = line.hasFailed ? this.#leftOf(batch[batch.length - 1], line) : undefined
      try {
        const query = { type: 'publish', topic, data, further, sender: this.#id ??= this.context.newId(), round: this.#round } as const
        const answer = await this.ask(query, { signal: isShared ? signal : undefined, timeoutMs })
        for (let i = 0; i <= answer.further; i++) this.#shift(line)?.resolve(answer.listeners)
        // A member of 0.8.0 takes one message of each request, and should not get all others again and again.
        line.most = Math.min(REQUEST.messages, answer.further < further.length ? answer.further + 2 : line.most * 2)
        line.servedAt = this.context.clock.now()
        line.hasFailed = false
      } catch (error) {
        // Members refuse only the first message for its size.
        for (let i = error instanceof TooLargeError ? 1 : batch.length; i > 0; i--) this.#shift(line)?.reject(error)
        line.hasFailed = true
        this.#round++
        this.#refuseOverdue(line, error)
      }
      for (const call of batch) call.state = 'waiting'
      for (let call = line.calls.first; call?.signal?.aborted === true; call = line.calls.first) {
        this.#shift(line)?.reject(call.signal.reason)
      }
    }
    this.#lines.delete(topic)
  }

  /** Returns the first calls of the line, at least one. They stay in it until they have a result. */
  #nextBatch (line: Line): Call[] {
    const batch: Call[] = []
    let bytes = 0
    for (const call of line.calls) {
      bytes += call.data.byteLength
      const isLater = line.hasFailed && batch.length > 0 && call.madeAt - batch[0].madeAt > this.context.requestMs * SLACK_PART
      if (batch.length > 0 && (batch.length === line.most || bytes > REQUEST.bytes || isLater || call.signal?.aborted === true)) break
      batch.push(call)
    }
    return batch
  }

  #leftOf ({ madeAt }: Call, { servedAt }: Line): number {
    return Math.max(madeAt, servedAt) + this.context.requestMs - this.context.clock.now()
  }

  /** Rejects the calls whose time has passed behind a request that failed with `cause`. */
  #refuseOverdue (line: Line, cause: unknown): void {
    let refusal: Error | undefined
    while (line.calls.first !== undefined && this.#leftOf(line.calls.first, line) < this.context.requestMs * SLACK_PART) {
      refusal ??= cause instanceof NoLeaderError
        ? cause
        : new UnavailableError(`This message was not sent, because an earlier one failed: ${asError(cause).message}`, { cause })
      this.#shift(line)?.reject(refusal)
    }
  }
}

function newLine (): Line { return { calls: new Fifo(), most: REQUEST.messages, servedAt: -Infinity, hasFailed: false } }
