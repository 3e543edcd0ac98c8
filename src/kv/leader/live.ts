import { BusyError, NotLeaderError } from '../../errors.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { Answer, TopicMessage, TopicPosition } from '../../requests/protocol/queries.js'
import type { Clock, Timer } from '../../base/async/clock.js'

const MAX_TOPICS = 1_000
/** Maximum number of messages kept for one topic. */
const MAX_MESSAGES = 256
/** Maximum bytes of messages kept for one topic. */
const MAX_BYTES = 1 << 20
/** Maximum bytes of messages kept for all topics together, because a peer that may publish can do so on each of them. */
const MAX_ALL_BYTES = 32 << 20
/** Maximum number of listeners of one topic. */
const MAX_LISTENERS = 1_000
/** A listener that has sent no request for this long is gone. */
const GONE_MS = 10_000

export interface ListenOptions {
  /** The position in the last response. `{ epoch: 0, position: 0 }` starts a subscription, and is answered at once. */
  readonly from: TopicPosition
  /** How long to wait for a message, in ms. */
  readonly waitMs: number
  readonly signal?: AbortSignal
  /** Peer that a new topic counts for. Undefined: for nobody. */
  readonly owner?: string
}

interface Topic {
  readonly owner: string | undefined
  messages: Array<TopicMessage & { readonly position: number }>
  bytes: number
  /** Messages up to this position may have been dropped. */
  lostTo: number
  /** Wakes the listeners whose requests wait here. */
  readonly waiting: Set<() => void>
  /** Listeners that got a response, and should send their next request from this position. */
  expected: Array<{ readonly position: number, readonly at: number }>
}

/**
 * The messages just published on a namespace's topics, kept by the leader. Listeners get them by long polls. Nothing is written to disk,
 * replicated, or handed to the next leader.
 *
 * Positions count the messages on all topics within one term. A listener is told that it may have missed messages if it followed another
 * leader before, or is behind the oldest message that is kept.
 *
 * Limits: 1,000 topics, of which one client can take half. Each has at most 256 messages, 1 MiB and 1,000 listeners, and all topics
 * together have at most 32 MiB. A topic is forgotten 10 s after its last listener left.
 */
export class LiveTopics {
  readonly #topics = new LazyMap<string, Topic>()
  /** The term in which this member leads. */
  #epoch: number | undefined
  #position = 0
  /** Bytes of the messages of all topics. */
  #bytes = 0
  /** The newest message of a topic that was forgotten, or had no listeners. */
  #lostTo = 0
  #timer: Timer | undefined

  constructor (private readonly namespace: string, private readonly clock: Clock) {}

  /** `term`: the term in which this member leads. Undefined: it does not, and waiting listeners are refused. */
  lead (term: number | undefined): void {
    if (term === this.#epoch) return
    const topics = [...this.#topics.values()]
    this.#topics.clear()
    this.#timer?.cancel()
    this.#timer = undefined
    this.#epoch = term
    this.#position = this.#lostTo = this.#bytes = 0
    for (const topic of topics) for (const wake of [...topic.waiting]) wake()
  }

  /** Returns the number of listeners. A message on a topic without any is dropped. */
  publish (name: string, message: TopicMessage): number {
    this.#checkLeads()
    const topic = this.#topics.get(name)
    if (topic === undefined) {
      // A listener that was forgotten and comes back learns from this that it missed something.
      this.#lostTo = ++this.#position
      return 0
    }
    topic.messages.push({ ...message, position: ++this.#position })
    topic.bytes += message.data.byteLength
    this.#bytes += message.data.byteLength
    while (topic.messages.length > MAX_MESSAGES || topic.bytes > MAX_BYTES) this.#drop(topic)
    for (const other of this.#bytes > MAX_ALL_BYTES ? this.#topics.values() : []) {
      while (this.#bytes > MAX_ALL_BYTES && other.messages.length > 0) this.#drop(other)
    }
    this.#forgetGone(topic)
    const listeners = topic.waiting.size + topic.expected.length
    for (const wake of [...topic.waiting]) wake()
    return listeners
  }

  /** Returns the messages after `from`. Waits for one, but at most `waitMs`. */
  async listen (name: string, { from, waitMs, signal, owner }: ListenOptions): Promise<Answer<'listen'>> {
    const epoch = this.#checkLeads()
    signal?.throwIfAborted()
    // The listener has followed a newer leader, so this member was deposed and does not know it yet.
    if (from.epoch > epoch) throw this.#notLeader()
    const topic = this.#topicOf(name, owner)
    const isNew = from.epoch === 0
    const isKnown = from.epoch === epoch
    if (isKnown) this.#arrived(topic, from.position)
    if (topic.waiting.size + topic.expected.length >= MAX_LISTENERS) {
      throw new BusyError(`The topic ${name} of ${this.namespace} has ${MAX_LISTENERS} listeners, and cannot have more: try again later`)
    }
    if (isKnown && waitMs > 0 && !hasNews(topic, from.position)) await this.#news(topic, waitMs, signal)
    // Positions of another term mean nothing in this one.
    if (this.#epoch !== epoch) throw this.#notLeader()
    topic.expected.push({ position: this.#position, at: this.clock.now() })
    const messages = isNew ? [] : topic.messages.filter(({ position }) => !isKnown || position > from.position)
    return {
      messages: messages.map(({ data, publisher }) => ({ data, publisher })),
      position: { epoch, position: this.#position },
      missed: !isNew && (!isKnown || topic.lostTo > from.position)
    }
  }

  close (): void { this.lead(undefined) }

  #checkLeads (): number {
    if (this.#epoch === undefined) throw this.#notLeader()
    return this.#epoch
  }

  #notLeader (): NotLeaderError {
    return new NotLeaderError(`This member does not lead ${this.namespace}: only the leader takes messages and listeners`)
  }

  #topicOf (name: string, owner: string | undefined): Topic {
    let topic = this.#topics.get(name)
    if (topic === undefined) {
      if (this.#topics.size >= MAX_TOPICS) this.#sweep()
      if (this.#topics.size >= MAX_TOPICS) {
        throw new BusyError(`${MAX_TOPICS} topics of ${this.namespace} have listeners, and there cannot be more: try again later`)
      }
      if (owner !== undefined) this.#checkShare(owner)
      topic = { owner, messages: [], bytes: 0, lostTo: this.#lostTo, waiting: new Set(), expected: [] }
      this.#topics.set(name, topic)
      this.#timer ??= this.clock.setTimer(GONE_MS, () => { this.#sweep() })
    }
    return topic
  }

  /** Refuses a new topic if the peer has as many as are free, so that one client leaves some for others. */
  #checkShare (owner: string): void {
    const own = [...this.#topics.values()].filter(topic => topic.owner === owner).length
    if (own < MAX_TOPICS - this.#topics.size) return
    throw new BusyError(`This peer listens to ${own} topics of ${this.namespace}, as many as are left for all others: listen to fewer`)
  }

  /** A listener has sent its next request. Listeners at the same position are alike, so any of them is removed from `expected`. */
  #arrived (topic: Topic, position: number): void {
    const at = topic.expected.findIndex(expected => expected.position === position)
    if (at >= 0) topic.expected.splice(at, 1)
  }

  async #news (topic: Topic, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const end = (): void => {
        timer.cancel()
        signal?.removeEventListener('abort', onAbort)
        topic.waiting.delete(wake)
      }
      const wake = (): void => { end(); resolve() }
      const onAbort = (): void => { end(); reject(signal?.reason) }
      const timer = this.clock.setTimer(waitMs, wake)
      topic.waiting.add(wake)
      signal?.addEventListener('abort', onAbort)
    })
  }

  #drop (topic: Topic): void {
    const first = topic.messages.shift()
    if (first === undefined) return
    topic.bytes -= first.data.byteLength
    this.#bytes -= first.data.byteLength
    topic.lostTo = first.position
  }

  #forgetGone (topic: Topic): void {
    const earliest = this.clock.now() - GONE_MS
    if (topic.expected.some(({ at }) => at <= earliest)) topic.expected = topic.expected.filter(({ at }) => at > earliest)
  }

  /** Forgets listeners that are gone, and topics without listeners. */
  #sweep (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const [name, topic] of this.#topics) {
      this.#forgetGone(topic)
      if (topic.waiting.size + topic.expected.length > 0) continue
      this.#topics.delete(name)
      this.#bytes -= topic.bytes
      this.#lostTo = Math.max(this.#lostTo, topic.messages.at(-1)?.position ?? topic.lostTo)
    }
    if (this.#topics.size > 0) this.#timer = this.clock.setTimer(GONE_MS, () => { this.#sweep() })
  }
}

function hasNews (topic: Topic, position: number): boolean {
  return topic.lostTo > position || (topic.messages.at(-1)?.position ?? 0) > position
}
