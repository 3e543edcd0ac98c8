import {
  InvalidArgumentError, NoLeaderError, NotLeaderError, QuotaExceededError, RaftMeshError, UnavailableError, UnknownOutcomeError
} from '../../errors.js'
import { bounded, Deadlines } from '../../base/async/signals.js'
import { holdsWrites, isTransient, reasonOf } from '../../base/failures.js'
import { hasHint, RequestLostError } from '../../wire/index.js'
import { lostResponse, PeerLeftError } from './retry.js'
import { WriteOrder } from './write-order.js'
import type { OrderedWrite } from './write-order.js'
import type { Clock } from '../../base/async/clock.js'
import type { WriteId } from '../../wire/index.js'

/** Part of its remaining time that a write waits for its turn. The retry loop then decides whether enough time is left. */
const TURN_PART = 3 / 4

/** The state that all writes of one client or member share. */
export class WriteSender {
  readonly order = new WriteOrder()
  #prefix: string | undefined
  #count = 0
  #deadlines: Deadlines | undefined

  constructor (private readonly node: { readonly clock: Clock, readonly newId: () => string }) {}

  get deadlines (): Deadlines { return this.#deadlines ??= new Deadlines(this.node.clock) }

  /** Only members see the random prefix, so no other sender can guess an id. */
  nextId (): string { return (this.#prefix ??= this.node.newId()) + (this.#count++).toString(36) }
}

/** Returns the part of an id that all writes of a sender share. */
export const senderOfId = (id: string): string => id.slice(0, 16)

/** Where a copy goes. */
export interface Destination {
  readonly peer: string
  readonly clusterId: string | undefined
  /** An index that this group has committed. Without it, a new write gets no id. */
  readonly committed: number | undefined
  /** The sender leads. Its own log tells it the outcome, so the write keeps its place without an id. */
  readonly isHere?: boolean
}

/**
 * The copies of one write, at the client or member that sends them. They share an id, so the group applies at most one.
 *
 * The retry loop sees a lost copy as a refusal, and goes on. This object remembers the doubt. So the write is refused in the end only if
 * every copy was, or if its committed entry says so.
 */
export class RepeatedWrite implements OrderedWrite {
  wake: (() => void) | undefined
  #id: WriteId | undefined
  #clusterId: string | undefined
  /** The errors of the copies that may be done. */
  #doubts: RaftMeshError[] = []
  #isAwaited = false
  #isIdRefused = false

  /** `what` names the write in messages. `given`: the id with which it has come from a peer. */
  constructor (private readonly sender: WriteSender, private readonly what: string, private readonly given?: WriteId) {
    sender.order.add(this)
  }

  /** The id of the latest copy. */
  get id (): WriteId | undefined { return this.#id }

  get round (): number { return this.sender.order.round }

  /** Whether the next copy needs a recent `Destination.committed`. */
  get needsIndex (): boolean { return this.given === undefined && this.#doubts.length === 0 && !this.#isIdRefused }

  /** Returns whether the next copy must wait for its {@link turn}. Choose the peer again afterwards. */
  mustWait (peer: string): boolean { return this.sender.order.mustWait(this, peer) }

  /** Call it before an attempt waits for a peer. Later writes may find one at once, and must not pass. */
  holdLater (): void { this.sender.order.delayed(this) }

  /** `ms`: the time that the write has left. */
  async turn (ms: number, signal: AbortSignal | undefined): Promise<void> {
    const { order, deadlines } = this.sender
    const late = (): Error => {
      const { failure } = order
      const message = `Earlier writes of this process are not answered yet${failure === undefined ? '' : `: ${failure.message}`}`
      const lacksLeader = failure instanceof NoLeaderError || failure instanceof NotLeaderError || hasHint(failure, 'no-leader')
      return lacksLeader ? new NoLeaderError(message) : new UnavailableError(message)
    }
    await bounded(new Promise<void>(resolve => { this.wake = resolve }), { deadlines, ms: ms * TURN_PART, signal, late })
  }

  /** Call it right before a copy is sent. Returns the id of that copy. Without one, it is not repeated once it may be done. */
  begin ({ peer, clusterId, committed, isHere = false }: Destination): WriteId | undefined {
    const { sender } = this
    if (this.#doubts.length === 0) {
      this.#clusterId = clusterId
      this.#id = this.needsIndex && committed !== undefined ? { id: sender.nextId(), after: committed, leftOut: [] } : this.given
    } else if (clusterId !== this.#clusterId) throw this.#unknown()
    this.#isAwaited = isHere || this.#id !== undefined
    if (this.#isAwaited) sender.order.sent(this, peer)
    else sender.order.remove(this)
    return this.#id
  }

  /** Call it with the error of each attempt. Returns the error for the retry loop. */
  failed (error: unknown): unknown {
    if (!this.#isAwaited) {
      if (isTransient(error)) this.holdLater()
      return error
    }
    const isIdRefusal = this.needsIndex && refusesId(error)
    const isLastCopy = this.#id === undefined && error instanceof RaftMeshError && error.outcome === 'unknown'
    const isAway = isIdRefusal || (holdsWrites(error) && !isLastCopy)
    this.#returned(isAway ? error as Error : undefined)
    if (!isAway || !(error instanceof RaftMeshError)) return error
    this.#isIdRefused ||= isIdRefusal
    if (isIdRefusal) return new UnavailableError(error.message, { cause: error })
    if (error.outcome !== 'unknown') return error
    this.#doubt(error)
    return new RequestLostError(error.message, false, { cause: error })
  }

  /** Settles like the retry loop, with the outcome that holds for all copies. `indexOf` returns the log index in the response. */
  outcome<T> (retried: Promise<T>, indexOf: (done: T) => number): Promise<T> {
    const { order } = this.sender
    return retried.then(done => {
      this.#returned()
      order.remove(this)
      // No entry stands behind such a response: each command was refused before the log.
      if (this.#doubts.length > 0 && indexOf(done) === 0) throw this.#unknown()
      return done
    }, (error: unknown) => {
      order.remove(this)
      // Only a committed entry exceeds a quota.
      const holdsForAll = error instanceof QuotaExceededError || (error instanceof RaftMeshError && error.outcome === 'unknown')
      throw this.#doubts.length === 0 || holdsForAll ? error : this.#unknown(error)
    })
  }

  #returned (failure?: Error): void {
    if (this.#isAwaited) this.sender.order.returned(this, failure)
    this.#isAwaited = false
  }

  #doubt (error: RaftMeshError): void {
    this.#doubts.push(error)
    if (!(error instanceof PeerLeftError)) return
    // The copy may still turn out to be refused, for example because no stream could be opened for it.
    error.response.catch((late: unknown) => {
      if (late instanceof RaftMeshError && late.outcome === 'refused') this.#doubts = this.#doubts.filter(other => other !== error)
    })
  }

  /** `last`: the error that has ended the repetitions. */
  #unknown (last?: unknown): Error {
    const doubt = this.#doubts[this.#doubts.length - 1]
    const refusal = !isTransient(last) && last instanceof RaftMeshError ? `. It could not be repeated: ${reasonOf(last)}` : ''
    const isExplained = doubt instanceof UnknownOutcomeError && !hasHint(doubt, 'no-leader')
    if (isExplained) return refusal === '' ? doubt : new UnknownOutcomeError(doubt.message + refusal, { cause: doubt })
    const why = last instanceof NoLeaderError && !hasHint(doubt, 'no-leader') ? `. ${reasonOf(last)}` : refusal
    return new UnknownOutcomeError(lostResponse(this.what, doubt) + why, { cause: doubt })
  }
}

function refusesId (error: unknown): boolean {
  return error instanceof InvalidArgumentError && hasHint(error, 'no-id')
}
