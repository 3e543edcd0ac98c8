import { retry } from '../../base/async/backoff.js'
import { whenAborted } from '../../base/async/signals.js'
import { ClosedError, CompactedError } from '../../errors.js'
import { isTransient } from '../../recipes/shared/waiting.js'
import type { Answer, WatchPosition } from '../protocol/queries.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvChange } from '../../machine/kv/commands/kv-types.js'
import type { Watch, WatchEvent } from '../../recipes/key-value.js'
import type { Log } from '../../base/log.js'

const RETRY = { minMs: 20, maxMs: 2_000 }

export interface WatchInit {
  readonly namespace: string
  /** The first revision that the watch reports. */
  readonly revision: number
  /** Requests the changes from a position on. Waits for a while if there are none. Each call may reach another member. */
  readonly poll: (position: WatchPosition, signal: AbortSignal) => Promise<Answer<'changes'>>
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  /** The signals of the handle and of the caller. Either ends the watch. */
  readonly signals: ReadonlyArray<AbortSignal | undefined>
}

/**
 * The watching side of a watch. Each request asks for the changes from a position on, and the response names the next position. So any
 * member can answer, and a lost response does no harm.
 *
 * It sends a request only when the program asks for more. It keeps the changes of one response, or of one revision if that is larger.
 */
export class KvWatch implements Watch {
  #position: WatchPosition
  /** Events of complete revisions that the program has not read yet. */
  #ready: WatchEvent[] = []
  /** Events of the revision at `position`. The next response has the rest of it. */
  #begun: WatchEvent[] = []
  readonly #ending = new AbortController()
  /** Calls run one after another, because two requests at a time would get the same changes. */
  #turn: Promise<unknown> = Promise.resolve()
  #over = false
  #stopListening = (): void => {}

  constructor (private readonly init: WatchInit) {
    this.#position = { revision: init.revision, skip: 0 }
    const signals = init.signals.filter(signal => signal !== undefined)
    // Not AbortSignal.any: the signal that it returns stays in memory for as long as the longest-lived of these.
    const stops = signals.map(signal => whenAborted(signal, () => { this.#end(signal.reason) }))
    this.#stopListening = () => { for (const stop of stops) stop() }
    if (this.#over) this.#stopListening()
  }

  get revision (): number { return this.#ready[0]?.revision ?? this.#position.revision }

  async next (): Promise<IteratorResult<WatchEvent>> {
    return await this.#inTurn(async () => {
      if (this.#over && this.#ending.signal.reason instanceof Returned) return { done: true, value: undefined }
      try {
        return { done: false, value: (await this.#fill()).shift() as WatchEvent }
      } catch (error) {
        if (error instanceof Returned) return { done: true, value: undefined }
        throw error
      }
    })
  }

  async nextBatch (): Promise<readonly WatchEvent[]> {
    return await this.#inTurn(async () => {
      const batch = await this.#fill()
      this.#ready = []
      return batch
    })
  }

  async return (): Promise<IteratorResult<WatchEvent>> {
    this.#end(new Returned(`The watch of ${this.init.namespace} is closed: begin another at its revision`))
    return { done: true, value: undefined }
  }

  [Symbol.asyncIterator] (): this { return this }

  async [Symbol.asyncDispose] (): Promise<void> { await this.return() }

  #end (reason: unknown): void {
    if (this.#over) return
    this.#over = true
    this.#ready = []
    this.#begun = []
    this.#stopListening()
    this.#ending.abort(reason)
  }

  async #inTurn<T> (run: () => Promise<T>): Promise<T> {
    const mine = this.#turn.then(run)
    this.#turn = mine.catch(() => { /* The caller of that turn gets the error. */ })
    return await mine
  }

  /** Returns the events that are ready, at least one. An error ends the watch for good. */
  async #fill (): Promise<WatchEvent[]> {
    while (this.#ready.length === 0) {
      this.#ending.signal.throwIfAborted()
      try {
        this.#take(await this.#ask())
      } catch (error) {
        this.#end(error)
        throw this.#ending.signal.reason
      }
    }
    return this.#ready
  }

  async #ask (): Promise<Answer<'changes'>> {
    const { clock, random, log, namespace, poll } = this.init
    const { signal } = this.#ending
    return await retry(async () => await poll(this.#position, signal), {
      clock, random, signal,
      backoff: RETRY,
      check: error => {
        signal.throwIfAborted()
        if (!isTransient(error)) throw error
        log('%s: a watch at revision %d was not served, and is tried again: %s', namespace, this.#position.revision, error.message)
      }
    })
  }

  #take (answer: Answer<'changes'>): void {
    this.#ending.signal.throwIfAborted()
    if (answer.compacted !== undefined) {
      throw new CompactedError(`History of ${this.init.namespace} up to revision ${answer.compacted} is compacted, ` +
        `and the watch is at ${this.#position.revision}: read the state again, and watch from its revision on`, answer.compacted)
    }
    const { changes, next } = answer
    const events = changes.flatMap(eventsOf)
    this.#position = next
    if (next.skip === 0) {
      this.#ready = this.#begun.concat(events)
      this.#begun = []
      return
    }
    // The program gets complete revisions only. The next response has the rest of the last one.
    const all = this.#begun.concat(events)
    const first = all.findIndex(({ revision }) => revision === next.revision)
    this.#ready = first === -1 ? all : all.slice(0, first)
    this.#begun = first === -1 ? [] : all.slice(first)
  }
}

/** The program has ended the watch. This is no failure. */
class Returned extends ClosedError { static override readonly name: string = 'ClosedError' }

function eventsOf ({ revision, events }: KvChange): WatchEvent[] {
  return events.map(event => event.type === 'put'
    ? { type: 'set', revision, key: event.row.key, row: event.row }
    : { type: 'delete', revision, key: event.key })
}
