import { Backoff } from '../../base/async/backoff.js'
import { systemClock } from '../../base/async/clock.js'
import { pause } from '../../base/async/signals.js'
import { escapeLine } from '../../base/escape-line.js'
import { emitWarning } from '../../base/warn.js'
import { asError, BusyError, ClosedError, InvalidValueError, messageOf, UnavailableError } from '../../errors.js'
import { decodeMessage, encodeMessage } from './codec.js'
import { Pieces } from './pieces.js'
import type { KeyValue, LiveEvent } from '../../recipes/key-value.js'
import type { Message } from './codec.js'

/** Maximum bytes of the messages that wait for the leader. */
const MAX_UNSENT_BYTES = 64 << 20
/** Bytes that a waiting message counts for besides its data. */
const MESSAGE_OVERHEAD = 512
/** How long `close` waits for the last messages, in ms. */
const FLUSH_MS = 2_000
const RESUBSCRIBE = { minMs: 50, maxMs: 1_000 }
/** Shortest time between two warnings about the same problem, in ms. An outage fails every message. */
const WARNING_MS = 60_000

const PROBLEMS = {
  sending: 'A message of Socket.IO may not have reached the other replicas',
  receiving: 'Socket.IO may have missed messages of the other replicas',
  handling: 'A message of another replica could not be handled by Socket.IO'
}

export interface ChannelInit {
  readonly handle: KeyValue
  readonly topic: string
  readonly onError: ((error: Error) => unknown) | undefined
}

/** The adapter of one Socket.IO namespace. */
export interface Receiver {
  readonly id: string
  receive: (message: Message) => void
  /** Asks the other replicas to make themselves known. */
  greet: () => void
}

/** Connects one Socket.IO server with the others. All its namespaces share one topic, because clients may create any number of them. */
export class Channel {
  readonly #receivers = new Map<string, Receiver>()
  readonly #pieces = new Pieces()
  readonly #stopListening = new AbortController()
  readonly #stopSending = new AbortController()
  readonly #warnedAt = new Map<string, number>()
  readonly #listening: Promise<void>
  #isSubscribed = false
  #unsentBytes = 0
  #onFlushed: (() => void) | undefined

  constructor (private readonly init: ChannelInit) { this.#listening = this.#listen() }

  get isClosed (): boolean { return this.#stopListening.signal.aborted }

  add (nsp: string, receiver: Receiver): void {
    this.#receivers.set(nsp, receiver)
    if (this.#isSubscribed) receiver.greet()
  }

  /** Closes the channel with its last receiver. */
  async remove (nsp: string, receiver: Receiver): Promise<void> {
    if (this.#receivers.get(nsp) === receiver) this.#receivers.delete(nsp)
    if (this.#receivers.size > 0 || this.isClosed) return
    this.#stopListening.abort()
    if (this.#unsentBytes > 0) {
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = systemClock.setTimer(FLUSH_MS, resolve)
      this.#onFlushed = resolve
      await promise
      timer.cancel()
    }
    this.#stopSending.abort(new ClosedError('The Socket.IO server has closed before this message could be sent'))
    await this.#listening
  }

  /** Returns at once, and reports a failure later. `to`: the adapter that a response is for. */
  send (message: Message, to?: string): void {
    this.#send(message, to).catch((error: unknown) => { this.#report('sending', error) })
  }

  async #send (message: Message, to: string | undefined): Promise<void> {
    const { handle, topic } = this.init
    const { signal } = this.#stopSending
    const encoded = encodeMessage(message, to)
    const bytes = MESSAGE_OVERHEAD + encoded.length
    if (this.#unsentBytes + bytes > MAX_UNSENT_BYTES) {
      throw new BusyError(`A message of ${encoded.length} bytes was not sent, because at most ${MAX_UNSENT_BYTES} bytes may wait for the ` +
        `leader of ${handle.namespace}: emit less, or check that the group has a leader`)
    }
    this.#unsentBytes += bytes
    const sent = await Promise.allSettled(this.#pieces.split(encoded).map(async piece => await handle.publish(topic, piece, { signal })))
    this.#unsentBytes -= bytes
    if (this.#unsentBytes === 0) this.#onFlushed?.()
    for (const result of sent) if (result.status === 'rejected') throw result.reason
  }

  /** Subscribes again after each failure, until the channel or the handle is closed. */
  async #listen (): Promise<void> {
    const { signal } = this.#stopListening
    const backoff = new Backoff(RESUBSCRIBE, Math.random)
    while (!signal.aborted) {
      try {
        await this.#follow(signal, () => { backoff.reset() })
      } catch (error) {
        if (signal.aborted) return
        this.#report('receiving', error)
        if (error instanceof ClosedError) return
        await pause(systemClock, backoff.next(), signal).catch(() => { /* The channel is closed, which ends the loop. */ })
      }
    }
  }

  async #follow (signal: AbortSignal, onMessage: () => void): Promise<void> {
    const { handle, topic } = this.init
    await using subscription = await handle.subscribe(topic, { signal })
    // Only now can the answers to a greeting be heard.
    this.#isSubscribed = true
    try {
      this.#greet()
      let missed = 0
      for await (const event of subscription) {
        onMessage()
        if (subscription.missed > missed) {
          missed = subscription.missed
          this.#report('receiving', new UnavailableError(`Messages on the topic ${topic} may be lost: the leader of ${handle.namespace} ` +
            'has changed, or this replica has fallen behind'))
          this.#greet()
        }
        this.#deliver(event)
      }
    } finally {
      this.#isSubscribed = false
    }
  }

  #greet (): void { for (const receiver of this.#receivers.values()) receiver.greet() }

  #deliver (event: LiveEvent): void {
    try {
      const found = this.#read(event)
      found?.receiver.receive(found.message)
    } catch (error) {
      this.#report('handling', error)
    }
  }

  /** Returns undefined if the event completes no message for this replica. */
  #read ({ data, topic, publisher }: LiveEvent): { receiver: Receiver, message: Message } | undefined {
    try {
      const bytes = this.#pieces.join(data)
      if (bytes === undefined) return undefined
      const { nsp, to, open } = decodeMessage(bytes)
      const receiver = this.#receivers.get(nsp)
      return receiver === undefined || (to !== undefined && to !== receiver.id) ? undefined : { receiver, message: open() }
    } catch (cause) {
      // The error of JSON.parse quotes the text, which may be private.
      const why = cause instanceof InvalidValueError ? cause.message : 'it is no valid JSON'
      throw new InvalidValueError(`A message of ${publisher} on the topic ${topic} cannot be read (${why}): ` +
        'let only the adapters of Socket.IO publish there', { cause })
    }
  }

  #report (problem: keyof typeof PROBLEMS, error: unknown): void {
    const { onError } = this.init
    if (onError === undefined) this.#warn(PROBLEMS[problem], error)
    else Promise.try(onError, asError(error)).catch((thrown: unknown) => { this.#warn('The onError of createAdapter has failed', thrown) })
  }

  #warn (problem: string, error: unknown): void {
    const now = systemClock.now()
    if (now - (this.#warnedAt.get(problem) ?? -Infinity) < WARNING_MS) return
    this.#warnedAt.set(problem, now)
    emitWarning(escapeLine(`${problem}: ${messageOf(error)}`), 'RAFTMESH_SOCKET_IO')
  }
}
