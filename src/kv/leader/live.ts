import { BusyError, ConflictError, InvalidArgumentError, NotLeaderError } from '../../errors.js'
import { Fifo } from '../../base/async/fifo.js'
import { binarySearch } from '../../base/binary-search.js'
import { dropOldest } from '../../base/drop-oldest.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { Answer, ListenerFields, PublisherFields, TopicMessage, TopicPosition } from '../../requests/protocol/queries.js'
import type { Clock, Timer } from '../../base/async/clock.js'

const MAX_TOPICS = 1_000
/** Maximum bytes of messages kept for all topics together, because a peer that may publish can do so on each of them. */
export const MAX_KEPT_BYTES = 64 << 20
/** Bytes that a message counts for besides its data. */
const MESSAGE_OVERHEAD = 256
/** Maximum bytes of the messages in one response, so it has at most 4,096. A single larger message is sent alone. */
const RESPONSE_BYTES = 1 << 20
/** Maximum number of listeners of one topic. */
const MAX_LISTENERS = 1_000
/** A listener that has sent no request for this long is gone. */
const GONE_MS = 10_000
/** How long a new leader keeps all messages for the listeners of its predecessor, in ms. It does not know them until they poll. */
const HANDOVER_MS = 5_000
/** Number of listeners that are remembered after they have left, and of publishers whose round is. */
const MAX_REMEMBERED = 4_096
const MAX_ID_LENGTH = 64

export interface ListenOptions extends ListenerFields {
  /** The position in the last response. `{ epoch: 0, position: 0 }` starts a subscription, and is answered at once. */
  readonly from: TopicPosition
  /** How long to wait for a message, in ms. */
  readonly waitMs: number
  readonly signal?: AbortSignal
  /** Peer that a new topic counts for. Undefined: for nobody. */
  readonly owner?: string
}

interface Listener {
  /** It needs no message up to this position. A response may get lost, so only its next request moves this on. */
  position: number
  /** The position in its last response. */
  answeredTo: number
  seenAt: number
  /** Its last poll was cancelled, as when its process ends. It is not counted, but its messages are kept for a retry. */
  hasHungUp: boolean
  /** Ends its poll, while one waits. */
  wake: (() => void) | undefined
}

interface Topic {
  readonly owner: string | undefined
  readonly messages: Fifo<TopicMessage & { readonly position: number }>
  bytes: number
  /** Messages up to this position may have been dropped. */
  lostTo: number
  /** By id. A listener without one has a symbol. */
  readonly listeners: Map<string | symbol, Listener>
}

/**
 * The messages just published on a namespace's topics, kept by the leader until all listeners have them. Listeners get them by long polls.
 * Nothing is written to disk, replicated, or handed to the next leader.
 *
 * Positions count the messages on all topics within one term. A listener is told that it may have missed messages if it followed another
 * leader before, or is behind the oldest message that is kept.
 *
 * Limits: 1,000 topics, of which one client can take half, with 1,000 listeners each. All topics together keep at most 64 MiB. Beyond that,
 * the topic that keeps most loses its oldest messages.
 */
export class LiveTopics {
  readonly #topics = new LazyMap<string, Topic>()
  /** Ids of the listeners that have left last. Their cancelled polls may still arrive. */
  #left: Set<string> | undefined
  /** The last round of the handles that have had a failed request, by peer, handle and topic. */
  #rounds: Map<string, number> | undefined
  /** The term in which this member leads. */
  #epoch: number | undefined
  #handoverEndsAt = -Infinity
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
    this.#timer = this.#left = this.#rounds = undefined
    this.#epoch = term
    this.#handoverEndsAt = term !== undefined && term > 1 ? this.clock.now() + HANDOVER_MS : -Infinity
    this.#position = this.#lostTo = this.#bytes = 0
    for (const topic of topics) for (const { wake } of topic.listeners.values()) wake?.()
  }

  /** Refuses a request that its handle has given up, if later messages of that handle are published already. */
  checkOrder (name: string, peer: string, { sender = '', round = 0 }: PublisherFields): void {
    this.#checkLeads()
    if (round === 0 && this.#rounds === undefined) return
    const key = `${peer} ${sender.slice(0, MAX_ID_LENGTH)} ${name}`
    if (round < (this.#rounds?.get(key) ?? 0)) {
      throw new ConflictError(`A message on ${name} in ${this.namespace} has arrived after later ones of its handle, and was dropped`)
    }
    if (round > 0) dropOldest((this.#rounds ??= new Map()).set(key, round), MAX_REMEMBERED)
  }

  /** Returns the number of listeners. Messages on a topic without any are dropped. */
  publish (name: string, ...messages: readonly TopicMessage[]): number {
    this.#checkLeads()
    const mayBeAwaited = this.#isInHandover && this.#topics.size < MAX_TOPICS / 2
    const topic = this.#topics.get(name) ?? (mayBeAwaited ? this.#addTopic(name, undefined) : undefined)
    if (topic === undefined) {
      // A listener that was forgotten and comes back learns from this that it missed something.
      this.#lostTo = this.#position += messages.length
      return 0
    }
    for (const message of messages) {
      topic.messages.push({ data: message.data, publisher: message.publisher, position: ++this.#position })
      topic.bytes += bytesOf(message)
      this.#bytes += bytesOf(message)
    }
    this.#forgetGone(topic)
    this.#keepToBudget()
    let count = 0
    for (const { wake, hasHungUp } of topic.listeners.values()) {
      if (!hasHungUp) count++
      wake?.()
    }
    return count
  }

  /** Returns the first messages after `from`. Waits for one, but at most `waitMs`. A notice gets none. */
  async listen (name: string, { from, waitMs, signal, owner, listener: id, notice }: ListenOptions): Promise<Answer<'listen'>> {
    const epoch = this.#checkLeads()
    signal?.throwIfAborted()
    // The listener has followed a newer leader, so this member was deposed and does not know it yet.
    if (from.epoch > epoch) throw this.#notLeader()
    if (id !== undefined && id.length > MAX_ID_LENGTH) {
      throw new InvalidArgumentError(`The id of a listener has ${id.length} characters: use at most ${MAX_ID_LENGTH}`)
    }
    const nothing = { messages: [], position: from, missed: false }
    if (id !== undefined && notice === 'leaves') this.#leave(name, id)
    if (id !== undefined && this.#left?.has(id) === true) return nothing
    const topic = this.#topicOf(name, owner)
    const isNew = from.epoch === 0
    const isKnown = from.epoch === epoch
    const after = isKnown ? from.position : 0
    const key = id ?? (isKnown ? anonymousAt(topic, after) : undefined) ?? Symbol('listener')
    const listener = topic.listeners.get(key) ?? this.#addListener(name, topic, key, isNew ? this.#position : after)
    listener.position = Math.max(listener.position, after)
    listener.seenAt = this.clock.now()
    listener.hasHungUp = false
    this.#dropDelivered(topic)
    if (notice !== undefined) return nothing
    if (isNew) return { ...nothing, position: { epoch, position: listener.position } }
    // This poll repeats one that still waits here.
    listener.wake?.()
    if (isKnown && waitMs > 0 && !hasNews(topic, after)) await this.#news(listener, waitMs, signal)
    // Positions of another term mean nothing in this one.
    if (this.#epoch !== epoch) throw this.#notLeader()
    const { messages, last = this.#position } = pageAfter(topic, after)
    listener.answeredTo = last
    return { messages, position: { epoch, position: last }, missed: !isKnown || topic.lostTo > after }
  }

  close (): void { this.lead(undefined) }

  #checkLeads (): number {
    if (this.#epoch === undefined) throw this.#notLeader()
    return this.#epoch
  }

  #notLeader (): NotLeaderError {
    return new NotLeaderError(`This member does not lead ${this.namespace}: only the leader takes messages and listeners`)
  }

  get #isInHandover (): boolean { return this.clock.now() < this.#handoverEndsAt }

  #topicOf (name: string, owner: string | undefined): Topic {
    const topic = this.#topics.get(name)
    if (topic !== undefined) return topic
    if (this.#topics.size >= MAX_TOPICS) this.#sweep()
    if (this.#topics.size >= MAX_TOPICS) {
      throw new BusyError(`${MAX_TOPICS} topics of ${this.namespace} have listeners, and there cannot be more: try again later`)
    }
    if (owner !== undefined) this.#checkShare(owner)
    return this.#addTopic(name, owner)
  }

  #addTopic (name: string, owner: string | undefined): Topic {
    const topic: Topic = { owner, messages: new Fifo(), bytes: 0, lostTo: this.#lostTo, listeners: new Map() }
    this.#topics.set(name, topic)
    this.#timer ??= this.clock.setTimer(GONE_MS, () => { this.#sweep() })
    return topic
  }

  /** Refuses a new topic if the peer has as many as are free, so that one client leaves some for others. */
  #checkShare (owner: string): void {
    const own = [...this.#topics.values()].filter(topic => topic.owner === owner).length
    if (own < MAX_TOPICS - this.#topics.size) return
    throw new BusyError(`This peer listens to ${own} topics of ${this.namespace}, as many as are left for all others: listen to fewer`)
  }

  #addListener (name: string, topic: Topic, key: string | symbol, position: number): Listener {
    if (topic.listeners.size >= MAX_LISTENERS) {
      // Listeners that have hung up make room at once.
      for (const [other, { hasHungUp }] of topic.listeners) if (hasHungUp) topic.listeners.delete(other)
      this.#forgetGone(topic)
    }
    if (topic.listeners.size >= MAX_LISTENERS) {
      throw new BusyError(`The topic ${name} of ${this.namespace} has ${MAX_LISTENERS} listeners, and cannot have more: try again later`)
    }
    const listener = { position, answeredTo: position, seenAt: this.clock.now(), hasHungUp: false, wake: undefined }
    topic.listeners.set(key, listener)
    return listener
  }

  #leave (name: string, id: string): void {
    const left = this.#left ??= new Set()
    dropOldest(left.add(id), MAX_REMEMBERED)
    const topic = this.#topics.get(name)
    if (topic === undefined) return
    topic.listeners.get(id)?.wake?.()
    topic.listeners.delete(id)
    this.#dropDelivered(topic)
    if (topic.listeners.size === 0 && topic.messages.length === 0) this.#forget(name, topic)
  }

  async #news (listener: Listener, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const end = (): void => {
        timer.cancel()
        signal?.removeEventListener('abort', onAbort)
        listener.wake = undefined
        listener.seenAt = this.clock.now()
      }
      const wake = (): void => { end(); resolve() }
      const onAbort = (): void => { end(); listener.hasHungUp = true; reject(signal?.reason) }
      const timer = this.clock.setTimer(waitMs, wake)
      listener.wake = wake
      signal?.addEventListener('abort', onAbort)
    })
  }

  #dropOldest (topic: Topic): void {
    const first = topic.messages.shift()
    if (first === undefined) return
    topic.bytes -= bytesOf(first)
    this.#bytes -= bytesOf(first)
    topic.lostTo = first.position
  }

  /** Drops the messages that all listeners have. */
  #dropDelivered (topic: Topic): void {
    const { messages, listeners } = topic
    if (messages.first === undefined || this.#isInHandover) return
    let least = Infinity
    for (const { position } of listeners.values()) {
      if (position < messages.first.position) return
      least = Math.min(least, position)
    }
    while (messages.length > 0 && messages.first.position <= least) this.#dropOldest(topic)
  }

  /** Takes from the largest topic, so that a slow listener costs the listeners of other topics nothing. */
  #keepToBudget (): void {
    while (this.#bytes > MAX_KEPT_BYTES) {
      const largest = [...this.#topics.values()].reduce((most, topic) => topic.bytes > most.bytes ? topic : most)
      while (this.#bytes > MAX_KEPT_BYTES && largest.messages.length > 0) this.#dropOldest(largest)
    }
  }

  /** Forgets the listeners that are gone, and the messages that only they needed. */
  #forgetGone (topic: Topic): void {
    const earliest = this.clock.now() - GONE_MS
    for (const [key, { wake, seenAt }] of topic.listeners) if (wake === undefined && seenAt <= earliest) topic.listeners.delete(key)
    this.#dropDelivered(topic)
  }

  #forget (name: string, topic: Topic): void {
    this.#topics.delete(name)
    this.#bytes -= topic.bytes
    this.#lostTo = Math.max(this.#lostTo, topic.messages.last?.position ?? topic.lostTo)
  }

  /** Forgets listeners that are gone, and topics without listeners. */
  #sweep (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const [name, topic] of this.#topics) {
      this.#forgetGone(topic)
      if (topic.listeners.size === 0) this.#forget(name, topic)
    }
    if (this.#topics.size > 0) this.#timer = this.clock.setTimer(GONE_MS, () => { this.#sweep() })
  }
}

function bytesOf ({ data }: TopicMessage): number { return MESSAGE_OVERHEAD + data.byteLength }

function hasNews (topic: Topic, position: number): boolean {
  return topic.lostTo > position || (topic.messages.last?.position ?? 0) > position
}

/** Finds a listener without an id by its position: that of its last response, or of its last request if it repeats that. */
function anonymousAt ({ listeners }: Topic, position: number): symbol | undefined {
  let repeating: symbol | undefined
  for (const [key, listener] of listeners) {
    if (typeof key === 'string' || listener.wake !== undefined) continue
    if (listener.answeredTo === position) return key
    if (listener.position === position) repeating = key
  }
  return repeating
}

/** Returns the messages of one response. `last`: the position of its last message, if more follow. */
function pageAfter ({ messages: kept }: Topic, position: number): { messages: TopicMessage[], last?: number } {
  let index = binarySearch(0, kept.length, at => (kept.at(at)?.position ?? Infinity) <= position)
  const messages: TopicMessage[] = []
  for (let bytes = 0, next = kept.at(index); next !== undefined; next = kept.at(++index)) {
    bytes += bytesOf(next)
    if (bytes > RESPONSE_BYTES && messages.length > 0) return { messages, last: kept.at(index - 1)?.position }
    messages.push({ data: next.data, publisher: next.publisher })
  }
  return { messages }
}
