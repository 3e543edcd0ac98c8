import { Backoff } from '../../base/async/backoff.js'
import { nextTurn } from '../../base/async/clock.js'
import { whenAborted } from '../../base/async/signals.js'
import { BusyError, errorFromWire, isError } from '../../errors.js'
import { isTransient } from '../../base/failures.js'
import { MAX_WAITS } from '../../wire/command/commands.js'
import { bytesOfWait, laterPosition } from '../protocol/queries.js'
import { decodeWaitAnswer } from '../protocol/query-codec.js'
import type { Answer, NumberedWait, Query, QueryType, QuietMark, WaitType } from '../protocol/queries.js'
import type { Timer } from '../../base/async/clock.js'
import type { WaitAnswer } from '../../wire/index.js'
import type { AskOptions, HandleContext } from './handle-context.js'

/** Pause before the waits are sent to a new set. */
const REOPEN = { minMs: 10, maxMs: 2_000 }
/** After each such pause, so many of the waits that a member had no room for are sent again. */
const REFUSED = { pauseMs: 1_000, count: 256 }
/** A request takes no further waits once their keys have so many bytes. */
const UPDATE_BYTES = 256 << 10
/** How long a set stays open after its last answer, in ms. That wait is likely to come back. */
const EMPTY_MS = 500
const CLOSED = new Error('the set of waits is closed')

export interface SharedWaitsInit extends Pick<HandleContext, 'clock' | 'log' | 'newId' | 'random'> {
  readonly namespace: string
  readonly pollMs: number
  /** Sends a query in a request of its own. */
  readonly ask: <K extends QueryType>(query: Query<K>, options?: AskOptions) => Promise<Answer<K>>
}

interface Wait {
  query: Query<WaitType>
  /** Its number in the open set, once it was sent. */
  id: number | undefined
  /** Whether the member has accepted it. Only then do the member's marks apply to it. */
  isHeld: boolean
  readonly resolve: (answer: Answer<WaitType>) => void
  readonly reject: (reason: unknown) => void
}

/** The handle's view of the set that one member keeps. */
class OpenSet {
  readonly closing = new AbortController()
  readonly sent = new Map<number, Wait>()
  readonly cancelled: number[] = []
  /** Oldest first. An older mark stays only while it covers more waits than the newer ones. */
  marks: QuietMark[] = []
  lastId = 0
  /** Number of updates that were answered. */
  updates = 0
  isUpdating = false

  constructor (readonly name: string) {}
}

/**
 * Serves any number of long polls with two requests at a time. One adds waits to a set that a member keeps, or cancels them. The other
 * polls for their answers. After any doubt about the member's set, all waits go to a new one.
 */
export class SharedWaits {
  readonly #unsent = new Set<Wait>()
  readonly #refused = new Set<Wait>()
  readonly #backoff: Backoff
  #set: OpenSet | undefined
  #reopening: Timer | undefined
  #resending: Timer | undefined

  /** `atLeader`: the waits are for messages and items, and not for changes. */
  constructor (private readonly init: SharedWaitsInit, private readonly atLeader: boolean) {
    this.#backoff = new Backoff(REOPEN, init.random)
  }

  /** Resolves when the query has something to report, however long that takes. */
  async ask (query: Query<WaitType>, { signal, progress }: AskOptions): Promise<Answer<WaitType>> {
    signal?.throwIfAborted()
    let stopListening: (() => void) | undefined
    try {
      return await new Promise((resolve, reject) => {
        const wait: Wait = { query, id: undefined, isHeld: false, resolve, reject }
        if (progress !== undefined) progress.quietBefore = () => this.#advance(wait)
        if (signal !== undefined) stopListening = whenAborted(signal, () => { this.#cancel(wait, signal.reason) })
        this.#unsent.add(wait)
        this.#flush()
      })
    } finally {
      stopListening?.()
    }
  }

  /** Moves a watch on to the member's newest mark, and returns its revision. Done on demand, so that a mark costs nothing for each wait. */
  #advance (wait: Wait): number {
    const { query, id = Infinity, isHeld } = wait
    if (query.type !== 'changes') return 0
    const mark = isHeld ? this.#set?.marks.findLast(({ lastId }) => lastId >= id) : undefined
    const position = laterPosition(query.position, mark?.revision ?? 0)
    wait.query = { ...query, position }
    return position.revision
  }

  #takeOut (wait: Wait): void {
    this.#advance(wait)
    if (wait.id !== undefined) this.#set?.sent.delete(wait.id)
    wait.id = undefined
    wait.isHeld = false
    this.#unsent.delete(wait)
    this.#refused.delete(wait)
  }

  #withdraw (wait: Wait): void {
    if (wait.id !== undefined) this.#set?.cancelled.push(wait.id)
    this.#takeOut(wait)
  }

  #cancel (wait: Wait, reason: unknown): void {
    this.#withdraw(wait)
    wait.reject(reason)
    if (this.#isEmpty) this.#close()
    else this.#flush()
  }

  get #isEmpty (): boolean { return this.#unsent.size + this.#refused.size + (this.#set?.sent.size ?? 0) === 0 }

  #flush (): void {
    if (this.#reopening !== undefined || this.#isEmpty) return
    const set = this.#set ??= new OpenSet(this.init.newId())
    if (!set.isUpdating) this.#update(set).catch((error: unknown) => { this.#failed(set, error) })
  }

  /** One request at a time, so that thousands of new waits reach the member no faster than it takes them. */
  async #update (set: OpenSet): Promise<void> {
    const { init: { clock, ask }, atLeader } = this
    set.isUpdating = true
    for (;;) {
      await nextTurn(clock)
      if (set !== this.#set || this.#unsent.size + set.cancelled.length === 0) break
      const [add, cancel, sequence] = [this.#nextWaits(set), set.cancelled.splice(0, MAX_WAITS), set.updates]
      const found = await ask({ type: 'updateWaits', set: set.name, atLeader, sequence, add, cancel }, { signal: set.closing.signal })
      if (!this.#take(set, found)) break
      set.updates++
      for (const { id } of add) {
        const wait = set.sent.get(id)
        if (wait !== undefined) wait.isHeld = true
      }
      if (sequence === 0) this.#poll(set).catch((error: unknown) => { this.#failed(set, error) })
    }
    set.isUpdating = false
  }

  #nextWaits (set: OpenSet): NumberedWait[] {
    const found: NumberedWait[] = []
    let bytes = 0
    for (const wait of this.#unsent) {
      this.#unsent.delete(wait)
      wait.id = ++set.lastId
      set.sent.set(wait.id, wait)
      bytes += bytesOfWait(wait.query)
      if (found.push({ id: wait.id, query: wait.query }) === MAX_WAITS || bytes >= UPDATE_BYTES) break
    }
    return found
  }

  async #poll (set: OpenSet): Promise<void> {
    const { init: { clock, pollMs, ask }, atLeader } = this
    for (let sequence = 0; set === this.#set; sequence++) {
      const waitMs = this.#isEmpty ? Math.min(pollMs, EMPTY_MS) : pollMs
      const { name, updates, closing: { signal } } = set
      const found = await ask({ type: 'pollWaits', set: name, atLeader, sequence, updates, waitMs }, { signal })
      if (!this.#take(set, found)) return
      this.#backoff.reset()
      if (found.answers.length === 0 && this.#isEmpty) this.#close()
      await nextTurn(clock)
    }
  }

  /** Returns whether the set is still open. */
  #take (set: OpenSet, { answers, quiet, isLost }: Answer<'pollWaits'>): boolean {
    if (set === this.#set && isLost) this.#reopen('the member does not have them')
    if (set !== this.#set) return false
    for (const answer of answers) {
      const wait = set.sent.get(answer.id)
      if (wait !== undefined) this.#settle(wait, answer)
    }
    if (quiet !== undefined) set.marks = [...set.marks.filter(({ lastId }) => lastId > quiet.lastId), quiet]
    return true
  }

  #settle (wait: Wait, answer: WaitAnswer): void {
    const { failure } = answer
    const outcome = failure === undefined
      ? decodeWaitAnswer(answer, wait.query, this.init.namespace)
      : errorFromWire(failure.name, failure.message, failure.leader)
    this.#takeOut(wait)
    if (outcome instanceof BusyError) {
      if (this.#refused.add(wait).size === 1) this.init.log('%s: a wait is refused for now: %s', this.init.namespace, outcome.message)
      this.#resendLater()
    } else if (isError(outcome)) wait.reject(outcome)
    else wait.resolve(outcome)
  }

  #resendLater (): void {
    this.#resending ??= this.init.clock.setTimer(REFUSED.pauseMs, () => {
      this.#resending = undefined
      const resent = firstOf(this.#refused, REFUSED.count)
      // A quiet wait never ends, so the oldest ones give up their slots. They get them back if there is room for both.
      const yielding = firstOf(this.#set?.sent.values() ?? [], resent.length)
      for (const wait of [...resent, ...yielding]) {
        this.#withdraw(wait)
        this.#unsent.add(wait)
      }
      if (this.#refused.size > 0) this.#resendLater()
      this.#flush()
    })
  }

  #failed (set: OpenSet, error: unknown): void {
    if (set !== this.#set) return
    if (isTransient(error)) {
      this.#reopen(error.message)
      return
    }
    this.#close()
    for (const wait of [...this.#unsent, ...this.#refused]) {
      this.#takeOut(wait)
      wait.reject(error)
    }
  }

  #reopen (why: string): void {
    const { clock, log, namespace } = this.init
    this.#close()
    log('%s: %d waits are sent again: %s', namespace, this.#unsent.size, why)
    this.#reopening = clock.setTimer(this.#backoff.next(), () => {
      this.#reopening = undefined
      this.#flush()
    })
  }

  /** The member drops its set when the poll is cancelled. */
  #close (): void {
    const set = this.#set
    for (const wait of set?.sent.values() ?? []) {
      this.#takeOut(wait)
      this.#unsent.add(wait)
    }
    this.#set = undefined
    set?.closing.abort(CLOSED)
  }
}

function firstOf (waits: Iterable<Wait>, count: number): Wait[] {
  const first: Wait[] = []
  for (const wait of waits) {
    if (first.length === count) break
    first.push(wait)
  }
  return first
}
