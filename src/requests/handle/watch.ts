import { retry } from '../../base/async/backoff.js'
import { forCaller } from '../../base/caller-stack.js'
import { CompactedError } from '../../errors.js'
import { isTransient } from '../../base/failures.js'
import { aheadError } from '../../recipes/shared/positions.js'
import { laterPosition } from '../protocol/queries.js'
import { PolledEvents } from './polled-events.js'
import { printAs } from '../../base/print-as.js'
import type { Answer, WatchPosition } from '../protocol/queries.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvChange } from '../../kv/commands/kv-types.js'
import type { Watch, WatchEvent } from '../../recipes/key-value.js'
import type { Log } from '../../base/log.js'

const RETRY = { minMs: 20, maxMs: 2_000 }

/** Tells a watch how far it has got during a poll. A poll that shares a request returns only with changes, so it sets `quietBefore`. */
export interface WatchProgress {
  /** Returns a revision before which the poll has no changes to report. */
  quietBefore?: () => number
}

export interface WatchInit {
  readonly namespace: string
  /** The first revision that the watch reports. */
  readonly revision: number
  /** For a first revision that the program has passed. Returns one that the group has reached: at least `wanted`, or else its latest. */
  readonly reached?: ((wanted: number, signal: AbortSignal) => Promise<number>) | undefined
  /** Requests the changes from a position on. Waits for a while if there are none. Each call may reach another member. */
  readonly poll: (position: WatchPosition, signal: AbortSignal, progress: WatchProgress) => Promise<Answer<'changes'>>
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
 * It keeps the changes of one response, or of one revision if that is larger. Only complete revisions are `ready`.
 */
export class KvWatch extends PolledEvents<WatchEvent> implements Watch {
  static { printAs(this, 'Watch', []) }

  #position: WatchPosition
  /** Events of the revision at `position`. The next response has the rest of it. */
  #begun: WatchEvent[] = []
  readonly #progress: WatchProgress = {}

  constructor (private readonly init: WatchInit) {
    super(init.signals, `The watch of ${init.namespace} is closed: begin another at its revision`)
    this.#position = { revision: init.revision, skip: 0 }
    this.#checkStart().catch((error: unknown) => { this.end(error) })
  }

  /** Runs at once, and not with the first poll, because the group may have passed a wrong revision by then. */
  async #checkStart (): Promise<void> {
    const { namespace, revision, reached } = this.init
    if (reached === undefined) return
    const latest = await this.#retry(async () => await reached(revision - 1, this.signal))
    if (revision > latest + 1) throw aheadError(namespace, revision, latest)
  }

  get revision (): number { return this.ready[0]?.revision ?? this.#reached.revision }

  get #reached (): WatchPosition { return this.#position = laterPosition(this.#position, this.#progress.quietBefore?.() ?? 0) }

  async nextBatch (): Promise<readonly WatchEvent[]> {
    try {
      return await this.turns.run(async () => (await this.fill()).splice(0))
    } catch (error) {
      throw forCaller(error, this.caller)
    }
  }

  /** An error ends the watch for good. */
  protected async poll (): Promise<void> {
    try {
      this.#take(await this.#retry(async () => await this.init.poll(this.#reached, this.signal, this.#progress)))
    } catch (error) {
      this.#begun = []
      this.end(error)
      throw this.signal.reason
    }
  }

  /** Unread events are dropped, so `revision` must stay at the first of them. */
  protected override end (reason: unknown): void {
    if (this.ready.length > 0) this.#position = { revision: this.revision, skip: 0 }
    super.end(reason)
  }

  async #retry<T> (request: () => Promise<T>): Promise<T> {
    const { clock, random, log, namespace } = this.init
    const { signal } = this
    return await retry(request, {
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
    this.signal.throwIfAborted()
    if (answer.compacted !== undefined) {
      throw new CompactedError(`History of ${this.init.namespace} up to revision ${answer.compacted} is compacted, ` +
        `and the watch is at ${this.#position.revision}: read the state again, and watch from its revision on`, answer.compacted)
    }
    const { changes, next } = answer
    const events = changes.flatMap(eventsOf)
    this.#position = next
    if (next.skip === 0) {
      this.ready = this.#begun.concat(events)
      this.#begun = []
      return
    }
    // The program gets complete revisions only. The next response has the rest of the last one.
    const all = this.#begun.concat(events)
    const first = all.findIndex(({ revision }) => revision === next.revision)
    this.ready = first === -1 ? all : all.slice(0, first)
    this.#begun = first === -1 ? [] : all.slice(first)
  }
}

function eventsOf ({ revision, events }: KvChange): WatchEvent[] {
  return events.map(event => event.type === 'put'
    ? { type: 'set', revision, key: event.row.key, row: event.row }
    : { type: 'delete', revision, key: event.key })
}
