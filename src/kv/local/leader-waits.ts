import { asError, isError, NotLeaderError } from '../../errors.js'
import { MAX_KEPT_BYTES } from '../leader/live.js'
import type { ChangeFeed } from './change-feed.js'
import type { Deliver, SourceEvents, WaitSource } from './wait-sets.js'
import type { Answer, NumberedWait, Query, WaitType } from '../../requests/protocol/queries.js'

/**
 * Maximum bytes of messages that wait for a poll. Their topics may have dropped them, so they count for no other limit. With less than the
 * topics keep, each new set could be lost again at once.
 */
const MAX_HELD_BYTES = MAX_KEPT_BYTES
const REMOVED = new Error('the wait was removed from its set')

/** Waits without a time limit, until `signal` aborts. */
export type WaitAtLeader = (query: Query<WaitType>, signal: AbortSignal) => Promise<Answer<'listen' | 'items'>>

/** The listeners of topics and the idle consumers of one set. */
export class LeaderWaits implements WaitSource {
  readonly #waiting = new Map<number, AbortController>()
  readonly #ready = new Map<number, Answer<WaitType> | Error>()
  /** The messages in `#ready` since that was last empty. Many listeners may share one. */
  readonly #held = new Set<Uint8Array>()
  #heldBytes = 0
  readonly close: () => void

  constructor (feed: ChangeFeed, private readonly wait: WaitAtLeader, private readonly events: SourceEvents) {
    this.close = feed.observe(events)
  }

  get isDue (): boolean { return this.#ready.size > 0 }

  add ({ id, query }: NumberedWait): void {
    const removal = new AbortController()
    this.#waiting.set(id, removal)
    this.wait(query, removal.signal).then(answer => { this.#ended(id, answer) }, (error: unknown) => { this.#ended(id, asError(error)) })
  }

  remove (id: number): void {
    this.#waiting.get(id)?.abort(REMOVED)
    this.#waiting.delete(id)
    this.#ready.delete(id)
  }

  collect (deliver: Deliver): void {
    for (const [id, outcome] of this.#ready) if (!deliver(id, outcome)) return
    this.#held.clear()
    this.#heldBytes = 0
  }

  #ended (id: number, outcome: Answer<'listen' | 'items'> | Error): void {
    if (!this.#waiting.delete(id)) return
    this.#ready.set(id, outcome)
    for (const { data } of typeof outcome === 'string' || isError(outcome) ? [] : outcome.messages) {
      if (!this.#held.has(data)) this.#heldBytes += data.byteLength
      this.#held.add(data)
    }
    if (outcome instanceof NotLeaderError || this.#heldBytes > MAX_HELD_BYTES) this.events.lose()
    else this.events.wake()
  }
}
