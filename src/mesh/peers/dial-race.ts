import { asError } from '../../errors.js'
import type { Clock, Timer } from '../../base/async/clock.js'

/** Time after which the next path is tried, although the one before has not answered yet, in ms. */
const STAGGER_MS = 250
/** Time within which all paths are started, however many they are, in ms. */
const SPREAD_MS = 1_000
/** How long a path that has answered holds back the others, in ms. Most likely it works, and a second connection would be wasted. */
const HANDSHAKE_HOLD_MS = 1_000
/** Default time limit of a path until its first answer, in ms. */
const ANSWER_MS = 5_000
/** Shortest time limit of a path after its first answer, in ms. */
const HANDSHAKE_MS = 10_000

/** One way to get a connection to a peer. */
export interface Path {
  /** Identifies the path. A race tries each name once. */
  readonly name: string
  /** The address that the path dials, if it has one. */
  readonly address?: string
  /** Paths with a lower rank are tried first. */
  readonly rank: number
  /** Resolves when the peer is connected. Calls `onAnswer` when the other end has answered and the handshake begins. */
  readonly open: (signal: AbortSignal, onAnswer: () => void) => Promise<unknown>
}

/** A path that was tried, and why it gave no connection. */
export interface FailedPath { readonly path: Path, readonly error: Error }

interface Attempt {
  readonly path: Path
  readonly abort: AbortController
  /** The end of the wait for the first answer. */
  readonly endsAt: number
  readonly isRepeat: boolean
  limit: Timer
  hasAnswered: boolean
  error?: Error
}

/**
 * Tries the paths to one peer in the order of their ranks, without waiting for a silent one. The owner watches for the connection, which
 * may also come from the peer, and then calls {@link end}.
 */
export class DialRace {
  readonly #names = new Set<string>()
  readonly #waiting: Path[] = []
  readonly #attempts: Attempt[] = []
  readonly #started = Promise.withResolvers<void>()
  #next: Timer | undefined
  #hasHeld = false
  #hasEnded = false

  /** `onExhausted` is called when all paths have failed. `answerMs`: time limit of a path until its first answer. */
  constructor (private readonly clock: Clock, private readonly onExhausted: () => void, private readonly answerMs = ANSWER_MS) {}

  /** Number of paths that were added. */
  get size (): number { return this.#names.size }

  /** Resolves when the first path starts. */
  get started (): Promise<void> { return this.#started.promise }

  /** Whether no path runs or waits. */
  get isExhausted (): boolean { return this.#waiting.length === 0 && this.#attempts.every(({ error }) => error !== undefined) }

  /** Whether the other end of any path has answered, even if the handshake has failed. */
  get wasAccepted (): boolean { return this.#attempts.some(({ hasAnswered }) => hasAnswered) }

  /** Adds paths. If the race is running, the best new one starts at once, unless better ones still wait. */
  add (paths: readonly Path[]): void {
    const news = paths.filter(({ name }) => !this.#names.has(name) && this.#names.add(name))
    if (this.#hasEnded || news.length === 0) return
    this.#waiting.unshift(...news)
    this.#waiting.sort((a, b) => a.rank - b.rank)
    if (news.includes(this.#waiting[0])) this.#startNext()
  }

  /** Dials the addresses that have not answered yet once more, from a new socket. That does not lengthen the race. */
  repeatSilent (): void {
    if (this.#hasEnded || this.wasAccepted) return
    for (const { path, endsAt, error } of this.#firstAttempts) {
      const restMs = endsAt - this.clock.now()
      if (path.address !== undefined && error === undefined && restMs > 0) void this.#try(path, restMs)
    }
  }

  /** Returns the paths that were started. */
  failures (): FailedPath[] { return this.#firstAttempts.map(({ path, error }) => ({ path, error: error ?? new Error('no answer') })) }

  get #firstAttempts (): Attempt[] { return this.#attempts.filter(({ isRepeat }) => !isRepeat) }

  /**
   * Starts no more paths, and aborts the running ones. With `spareHandshakes`, those that have answered go on. The peer may use such a
   * connection already, and two nodes that dial each other at once would each abort the connection that the other has chosen.
   */
  end ({ spareHandshakes }: { readonly spareHandshakes: boolean }): void {
    this.#hasEnded = true
    this.#next?.cancel()
    // In the next turn, because libp2p reports a connection before its dial has returned.
    this.clock.setImmediate(() => {
      for (const { abort, hasAnswered, error } of this.#attempts) {
        if (error === undefined && !(spareHandshakes && hasAnswered)) abort.abort(new Error('no answer'))
      }
    })
  }

  #startNext (): void {
    this.#next?.cancel()
    const path = this.#hasEnded ? undefined : this.#waiting.shift()
    if (path === undefined) return
    this.#startNextAfter(Math.min(STAGGER_MS, SPREAD_MS / this.size))
    this.#started.resolve()
    void this.#try(path)
  }

  #startNextAfter (ms: number): void {
    this.#next?.cancel()
    this.#next = this.clock.setTimer(ms, () => { this.#startNext() })
  }

  /** `restMs`: the time that is left of an earlier attempt, if this one repeats it. */
  async #try (path: Path, restMs?: number): Promise<void> {
    const abort = new AbortController()
    const limit = (ms: number, what: string): Timer => this.clock.setTimer(ms, () => { abort.abort(new Error(`${what} within ${ms} ms`)) })
    const ms = restMs ?? this.answerMs
    const attempt: Attempt = {
      path, abort, endsAt: this.clock.now() + ms, isRepeat: restMs !== undefined, limit: limit(ms, 'no answer'), hasAnswered: false
    }
    this.#attempts.push(attempt)
    const onAnswer = (): void => {
      if (attempt.hasAnswered) return
      attempt.hasAnswered = true
      attempt.limit.cancel()
      attempt.limit = limit(Math.max(HANDSHAKE_MS, this.answerMs), 'no handshake')
      // Only once, or each address that accepts a connection and then stays silent would add its delay.
      if (!this.#hasHeld && !this.#hasEnded) this.#startNextAfter(HANDSHAKE_HOLD_MS)
      this.#hasHeld = true
    }
    try {
      await path.open(abort.signal, onAnswer)
      attempt.error = new Error('the connection closed at once')
    } catch (error) {
      attempt.error = asError(abort.signal.aborted ? abort.signal.reason : error)
    }
    attempt.limit.cancel()
    if (this.#hasEnded) return
    if (this.isExhausted) this.onExhausted()
    else if (attempt === this.#attempts.at(-1)) this.#startNext()
  }
}
