import { retry } from '../../base/async/backoff.js'
import {
  ClosedError, EncryptionKeyError, GroupFailedError, InvalidArgumentError, NotAuthorizedError, RaftMeshError, StorePoisonedError
} from '../../errors.js'
import type { Answer, TopicPosition } from '../protocol/queries.js'
import type { Clock } from '../../base/async/clock.js'
import type { LiveEvent, LiveSubscription } from '../../recipes/key-value.js'

type ListenAnswer = Answer<'listen'>

const RETRY = { minMs: 20, maxMs: 1_000 }
const LASTING = [InvalidArgumentError, NotAuthorizedError, ClosedError, EncryptionKeyError, GroupFailedError, StorePoisonedError]
/** Starts a subscription with the next message. */
const FROM_NOW_ON: TopicPosition = { epoch: 0, position: 0 }

export interface SubscriptionInit {
  readonly namespace: string
  readonly topic: string
  /**
   * Sends one long poll to the leader. The first one is answered at once, and later ones with the next messages, or without any after a
   * while.
   */
  readonly poll: (from: TopicPosition, signal: AbortSignal) => Promise<ListenAnswer>
  readonly clock: Clock
  readonly random: () => number
  /** The signals of the handle and of the caller. Either ends the subscription. */
  readonly signals: ReadonlyArray<AbortSignal | undefined>
}

/** Resolves once the leader has confirmed the position from which the subscription gets messages. */
export async function subscribe (init: SubscriptionInit): Promise<LiveSubscription> {
  const subscription = new Subscription(init)
  try {
    await subscription.begin()
  } catch (error) {
    await subscription.return()
    throw error
  }
  return subscription
}

/**
 * Sends a request only when the program asks for the next message, so it keeps the messages of one response at most. A program that reads
 * too slowly misses messages that the leader has dropped.
 */
class Subscription implements LiveSubscription {
  missed = 0
  #from = FROM_NOW_ON
  #received: LiveEvent[] = []
  readonly #ending = new AbortController()
  /** Calls of `next` run one after another, because two requests at a time would get the same messages. */
  #turn: Promise<unknown> = Promise.resolve()
  readonly #stopListening: () => void

  constructor (private readonly init: SubscriptionInit) {
    const signals = init.signals.filter(signal => signal !== undefined)
    const listeners = signals.map(signal => ({ signal, onAbort: () => { this.#end(signal.reason) } }))
    this.#stopListening = () => { for (const { signal, onAbort } of listeners) signal.removeEventListener('abort', onAbort) }
    for (const { signal, onAbort } of listeners) {
      if (signal.aborted) this.#ending.abort(signal.reason)
      else signal.addEventListener('abort', onAbort, { once: true })
    }
  }

  async begin (): Promise<void> {
    this.#ending.signal.throwIfAborted()
    this.#take(await this.init.poll(this.#from, this.#ending.signal))
  }

  async next (): Promise<IteratorResult<LiveEvent>> {
    const mine = this.#turn.then(async () => await this.#nextInTurn())
    this.#turn = mine.catch(() => { /* The caller of that turn gets the error. */ })
    return await mine
  }

  async return (): Promise<IteratorResult<LiveEvent>> {
    this.#end(new Returned(`The subscription to ${this.init.topic} is closed: subscribe again`))
    return { done: true, value: undefined }
  }

  [Symbol.asyncIterator] (): this { return this }

  async [Symbol.asyncDispose] (): Promise<void> { await this.return() }

  async #nextInTurn (): Promise<IteratorResult<LiveEvent>> {
    const { signal } = this.#ending
    try {
      while (this.#received.length === 0) {
        signal.throwIfAborted()
        this.#take(await this.#ask())
      }
    } catch (error) {
      if (error instanceof Returned) return { done: true, value: undefined }
      throw error
    }
    return { done: false, value: this.#received.shift() as LiveEvent }
  }

  async #ask (): Promise<ListenAnswer> {
    const { clock, random, poll } = this.init
    const { signal } = this.#ending
    return await retry(async () => await poll(this.#from, signal), {
      clock, random, signal,
      backoff: RETRY,
      check: error => {
        signal.throwIfAborted()
        if (isLasting(error)) throw error
      }
    })
  }

  #take ({ messages, position, missed }: ListenAnswer): void {
    this.#ending.signal.throwIfAborted()
    if (missed) this.missed++
    this.#from = position
    this.#received = messages.map(({ data, publisher }) => ({ topic: this.init.topic, data, publisher }))
  }

  #end (reason: unknown): void {
    if (this.#ending.signal.aborted) return
    this.#received = []
    this.#stopListening()
    this.#ending.abort(reason)
  }
}

/** The program has ended the subscription. This is no failure. */
class Returned extends ClosedError { static override readonly name: string = 'ClosedError' }

/**
 * Whether trying again cannot help. Other errors may be gone with the next leader, or a little later. An EncryptionKeyError gets here only
 * after several peers have reported different keys.
 */
function isLasting (error: unknown): boolean {
  return !(error instanceof RaftMeshError) || LASTING.some(type => error instanceof type)
}
