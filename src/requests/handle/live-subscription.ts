import { printAs } from '../../base/print-as.js'
import { retry } from '../../base/async/backoff.js'
import { whenAborted } from '../../base/async/signals.js'
import {
  ClosedError, EncryptionKeyError, ForeignClusterError, GroupFailedError, InvalidArgumentError, NotAuthorizedError, RaftMeshError,
  StorePoisonedError
} from '../../errors.js'
import { PolledEvents } from './polled-events.js'
import type { Answer, ListenerFields, TopicPosition } from '../protocol/queries.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { LiveEvent, LiveSubscription } from '../../recipes/key-value.js'

type ListenAnswer = Answer<'listen'>
type Notice = NonNullable<ListenerFields['notice']>

const RETRY = { minMs: 20, maxMs: 1_000 }
/** Pause between the notices of a subscription that does not poll, in ms. The leader forgets a listener after 10 s of silence. */
const STAY_MS = 3_000
/** Timeouts of the notices, in ms. The end of a subscription waits for its notice, also in an outage. */
const NOTICE_MS: Readonly<Record<Notice, number>> = { stays: 3_000, leaves: 1_000 }
const LASTING = [
  InvalidArgumentError, NotAuthorizedError, ClosedError, EncryptionKeyError, ForeignClusterError, GroupFailedError, StorePoisonedError
]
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
  /** Sends one notice to the leader. */
  readonly notify: (notice: Notice, position: TopicPosition, timeoutMs: number) => Promise<void>
  readonly clock: Clock
  readonly log: Log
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

/** Keeps the messages of one response at most. A program that reads too slowly misses messages that the leader has dropped. */
class Subscription extends PolledEvents<LiveEvent> implements LiveSubscription {
  static { printAs(this, 'LiveSubscription', ['missed']) }

  missed = 0
  #from = FROM_NOW_ON
  /** Runs between two polls. */
  #staying: Timer | undefined
  #leaving: Promise<void> | undefined

  constructor (private readonly init: SubscriptionInit) {
    super(init.signals, `The subscription to ${init.topic} is closed: subscribe again`)
    whenAborted(this.signal, () => {
      this.#staying?.cancel()
      if (this.#from !== FROM_NOW_ON) this.#leaving = this.#notify('leaves')
    })
  }

  /** Resolves when the leader no longer counts this listener, or cannot be reached. */
  override async return (): Promise<IteratorResult<LiveEvent>> {
    const result = await super.return()
    await this.#leaving
    return result
  }

  async begin (): Promise<void> {
    this.signal.throwIfAborted()
    this.#take(await this.init.poll(this.#from, this.signal))
  }

  protected async poll (): Promise<void> {
    this.#staying?.cancel()
    this.#take(await this.#ask())
  }

  /** A notice that fails needs no retry: the leader forgets a silent listener, and tells one that returns what it has missed. */
  async #notify (notice: Notice): Promise<void> {
    const { notify, log, namespace, topic } = this.init
    await notify(notice, this.#from, NOTICE_MS[notice]).catch((error: Error) => {
      log('%s: could not tell the leader that a listener of %s %s: %s', namespace, topic, notice, error.message)
    })
  }

  #stayLater (): void {
    this.#staying = this.init.clock.setTimer(STAY_MS, () => {
      this.#stayLater()
      void this.#notify('stays')
    })
  }

  async #ask (): Promise<ListenAnswer> {
    const { clock, random, poll } = this.init
    const { signal } = this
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
    this.signal.throwIfAborted()
    if (missed) this.missed++
    this.#from = position
    this.ready = messages.map(({ data, publisher }) => ({ topic: this.init.topic, data, publisher }))
    this.#stayLater()
  }
}

/**
 * Whether trying again cannot help. Other errors may be gone with the next leader, or a little later. An EncryptionKeyError gets here only
 * after several peers have reported different keys.
 */
function isLasting (error: unknown): boolean {
  return !(error instanceof RaftMeshError) || LASTING.some(type => error instanceof type)
}
