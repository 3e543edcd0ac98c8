import { bounded } from '../../base/async/signals.js'
import { BusyError, InvalidArgumentError, isError, NotAuthorizedError } from '../../errors.js'
import { failureOf, responseBytes } from '../../wire/index.js'
import { SET_WEIGHT, SMALL_SET_FACTOR } from '../../mesh/peers/poll-limit.js'
import { bytesOfWait } from '../../requests/protocol/queries.js'
import { encodeResponse } from '../../requests/protocol/query-codec.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Deadlines } from '../../base/async/signals.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { PollLimit } from '../../mesh/peers/poll-limit.js'
import type { Answer, NumberedWait, Query, QuietMark, WaitType } from '../../requests/protocol/queries.js'
import type { WaitAnswer } from '../../wire/index.js'

/** A set that is not polled for this long is dropped, in ms. */
export const UNPOLLED_MS = 10_000
/** Limits of one response. A single larger answer is sent alone. */
const MAX_ANSWERS = 256
const MAX_BYTES = 1 << 20
/** A wait counts once more towards the limit for each so many bytes of its keys. */
const WAIT_BYTES = 256
/** A set is small below so many waits, and below this part of its peer's limit. */
const SMALL_SET = { waits: 256, part: 1 / 8 }

const LOST = { answers: [], isLost: true } as const

/** Puts the outcome of a wait into the response. Returns false if that is full. Otherwise the wait is removed. */
export type Deliver = (id: number, outcome: Answer<WaitType> | Error) => boolean

/** Finds the answers for the waits of one set. */
export interface WaitSource {
  /** @throws InvalidArgumentError if the wait is of another kind, or not valid */
  add: (wait: NumberedWait) => void
  remove: (id: number) => void
  /** Whether {@link collect} has work to do. */
  readonly isDue: boolean
  /** Whether the caller needs a response even if there are no answers. */
  readonly needsMark?: boolean
  /** Delivers some of the answers that are ready. */
  collect: (deliver: Deliver) => Promise<void> | void
  /** Returns how far the waits up to `lastId` have got. */
  mark?: (lastId: number) => QuietMark
  close: () => void
}

/** The calls from a source to its set. */
export interface SourceEvents {
  /** Has a waiting poll look at the source again. */
  readonly wake: () => void
  /** The source cannot go on, so the caller must open a new set. */
  readonly lose: () => void
}

/** The caller of one request. */
export interface WaitCaller {
  /** Peer id or token whose rights decide. Undefined for this node's own program, which has no limit. */
  readonly by: string | undefined
  /** Throws unless the caller may know the answer of a query. */
  readonly check: (query: Query<WaitType>) => void
}

export interface PollOptions {
  readonly waitMs: number
  readonly signal: AbortSignal | undefined
  /** Throws if this member cannot serve the caller now. */
  readonly checkServing: () => void
  /** Returns values of which one changes whenever the rights may have. */
  readonly rights: () => readonly unknown[]
}

/** The parts of a node that its sets of waits share. */
export interface WaitingNode {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly scheduler: Pick<Scheduler, 'serving'>
  readonly sharedWaits: PollLimit
}

/**
 * The waits that handles keep at this member. A set is only a cache: its handle knows all that is in it, and sends that again if the set
 * is lost. So a set is dropped after any error, and when the sequence of a request shows that a response may have been lost.
 */
export class WaitSets {
  readonly #sets = new Map<string, WaitSet>()

  constructor (private readonly node: WaitingNode, private readonly namespace: string) {}

  /** Returns the refusals of single waits. `open` is called for the first request of a set. */
  update (query: Query<'updateWaits'>, caller: WaitCaller, open: (events: SourceEvents) => WaitSource): Answer<'updateWaits'> {
    const name = nameOf(query, caller)
    if (query.sequence === 0 && !this.#sets.has(name)) {
      this.#sets.set(name, new WaitSet(this.node, this.namespace, caller.by, open, () => { this.#sets.delete(name) }))
    }
    return this.#sets.get(name)?.update(query, caller) ?? LOST
  }

  async poll (query: Query<'pollWaits'>, caller: WaitCaller, options: PollOptions): Promise<Answer<'pollWaits'>> {
    return await this.#sets.get(nameOf(query, caller))?.poll(query, caller, options) ?? LOST
  }
}

function nameOf ({ set, atLeader }: Query<'updateWaits' | 'pollWaits'>, { by = '' }: WaitCaller): string {
  if (set.length > 64) throw new InvalidArgumentError(`The name of a set of waits has ${set.length} characters: use at most 64`)
  return `${by} ${atLeader} ${set}`
}

interface HeldWait { readonly query: Query<WaitType>, readonly leave: (() => void) | undefined }

class WaitSet {
  readonly #waits = new Map<number, HeldWait>()
  readonly #source: WaitSource
  readonly #leave: (() => void) | undefined
  #updates = 0
  #polls = 0
  #lastId = 0
  /** Undefined during a poll. */
  #expiry: Timer | undefined
  #wake: (() => void) | undefined
  #isClosed = false
  #rights: readonly unknown[] = []
  /** The waits that have not been checked since the rights changed. */
  #unchecked: number[] = []

  constructor (
    private readonly node: WaitingNode, private readonly namespace: string, private readonly by: string | undefined,
    open: (events: SourceEvents) => WaitSource, private readonly onClose: () => void
  ) {
    this.#leave = this.#enter(SET_WEIGHT)
    this.#source = open({ wake: () => { this.#wake?.() }, lose: () => { this.#close() } })
    this.#expireLater()
  }

  update ({ sequence, add, cancel }: Query<'updateWaits'>, caller: WaitCaller): Answer<'updateWaits'> {
    const isInOrder = add.every(({ id }, i) => id > (i === 0 ? this.#lastId : add[i - 1].id))
    if (sequence !== this.#updates++ || !isInOrder) return this.#close()
    for (const id of cancel) this.#remove(id)
    const answers: WaitAnswer[] = []
    for (const { id, query } of add) {
      this.#lastId = id
      const refusal = refusalOf(() => {
        caller.check(query)
        this.#waits.set(id, { query, leave: this.#enter(1 + Math.floor(bytesOfWait(query) / WAIT_BYTES)) })
        this.#source.add({ id, query })
      })
      if (refusal === undefined) continue
      this.#remove(id)
      answers.push({ id, failure: failureOf(refusal) })
    }
    return { answers, isLost: false }
  }

  async poll ({ sequence, updates }: Query<'pollWaits'>, caller: WaitCaller, options: PollOptions): Promise<Answer<'pollWaits'>> {
    // A first update that was repeated can open the set at two members, of which only one gets the next update.
    if (sequence !== this.#polls++ || updates > this.#updates || this.#expiry === undefined) return this.#close()
    this.#expiry.cancel()
    this.#expiry = undefined
    try {
      const answers = await this.#nextAnswers(caller, options)
      if (this.#isClosed) return LOST
      this.#expireLater()
      return { answers, quiet: this.#source.mark?.(this.#lastId), isLost: false }
    } catch (error) {
      this.#close()
      throw error
    }
  }

  async #nextAnswers (caller: WaitCaller, { waitMs, signal, checkServing, rights }: PollOptions): Promise<WaitAnswer[]> {
    const { clock, deadlines, scheduler } = this.node
    const share = scheduler.serving(this.namespace)
    const source = this.#source
    const endsAt = clock.now() + waitMs
    const answers: WaitAnswer[] = []
    const deliver = this.#deliveryTo(answers, caller)
    const hasWork = (): boolean => source.isDue || this.#unchecked.length > 0
    while (!this.#isClosed) {
      // Before the work, because a wake-up during the work must not be lost.
      const woken = Promise.withResolvers<void>()
      this.#wake = woken.resolve
      signal?.throwIfAborted()
      checkServing()
      this.#noteRights(rights())
      if (hasWork()) {
        if (share.isOver) await share.turn()
        this.#checkSome(caller, deliver)
        await source.collect(deliver)
      }
      const left = endsAt - clock.now()
      if (answers.length > 0 || left <= 0 || source.needsMark === true) break
      if (!hasWork()) await bounded(woken.promise, { deadlines, ms: left, signal })
    }
    return answers
  }

  /** The rights are checked again for each answer, because they may have been withdrawn during the wait. */
  #deliveryTo (answers: WaitAnswer[], caller: WaitCaller): Deliver {
    let bytes = 0
    return (id, found) => {
      const query = this.#waits.get(id)?.query
      if (query === undefined) return true
      const outcome = isError(found) ? found : refusalOf(() => { caller.check(query) }) ?? found
      const answer = { id, ...isError(outcome) ? { failure: failureOf(outcome) } : encodeResponse(query.type, outcome) }
      bytes += responseBytes(answer)
      if (answers.length === MAX_ANSWERS || (answers.length > 0 && bytes > MAX_BYTES)) return false
      answers.push(answer)
      this.#remove(id)
      return true
    }
  }

  #noteRights (rights: readonly unknown[]): void {
    if (rights.every((part, i) => part === this.#rights[i])) return
    this.#rights = rights
    this.#unchecked = [...this.#waits.keys()]
  }

  /** Ends waits that have lost their rights, although nothing has happened to them. */
  #checkSome (caller: WaitCaller, deliver: Deliver): void {
    for (const id of this.#unchecked.splice(-MAX_ANSWERS)) {
      const query = this.#waits.get(id)?.query
      const refusal = query === undefined ? undefined : refusalOf(() => { caller.check(query) })
      if (refusal !== undefined && !deliver(id, refusal)) this.#unchecked.push(id)
    }
  }

  #enter (weight: number): (() => void) | undefined {
    const { sharedWaits } = this.node
    const isSmall = this.#waits.size < Math.min(SMALL_SET.waits, sharedWaits.perPeer * SMALL_SET.part)
    return this.by === undefined ? undefined : sharedWaits.enter(this.by, this.namespace, weight, isSmall ? SMALL_SET_FACTOR : 1)
  }

  #remove (id: number): void {
    this.#waits.get(id)?.leave?.()
    if (this.#waits.delete(id)) this.#source.remove(id)
  }

  #expireLater (): void { this.#expiry = this.node.deadlines.add(UNPOLLED_MS, () => { this.#close() }) }

  #close (): typeof LOST {
    if (this.#isClosed) return LOST
    this.#isClosed = true
    for (const id of this.#waits.keys()) this.#remove(id)
    this.#source.close()
    this.#expiry?.cancel()
    this.#leave?.()
    this.#wake?.()
    this.onClose()
    return LOST
  }
}

/** Returns the error of a step if it concerns only one wait. */
function refusalOf (step: () => void): Error | undefined {
  try {
    step()
    return undefined
  } catch (error) {
    if (error instanceof NotAuthorizedError || error instanceof InvalidArgumentError || error instanceof BusyError) return error
    throw error
  }
}
