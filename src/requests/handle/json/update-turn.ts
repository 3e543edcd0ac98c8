import { byteString } from '../../../base/bytes.js'
import { rethrowFor } from '../../../base/caller-stack.js'
import { isTransient } from '../../../base/failures.js'
import { WaitTurns } from '../../../recipes/shared/wait-turns.js'
import type { Timer } from '../../../base/async/clock.js'
import type { ReadOptions, Row } from '../../../recipes/key-value.js'
import type { RecipeContext } from '../../../recipes/shared/context.js'

/** Limits of the time for which an attempt keeps its turn, in ms. A first attempt gets `least`. */
const KEPT_MS = { least: 250, most: 10_000 }
/** Last attempt that may keep its turn for longer. A longer turn does not help against other processes, or in a nested update. */
const PATIENT_ATTEMPTS = 3

/** State that the waiting updates of one key share. */
interface Notes {
  /** The last read that the group has not answered. */
  failedRead: { readonly start: number, readonly error: unknown }
  /** The last callback has thrown. */
  isRefusing: boolean
}

const turns = new WaitTurns<Notes>(1)
/** Counter that shows whether a read began after a wait. */
let starts = 0

/**
 * Lets the attempts to update one key through one handle run one after the other, so that they do not compete through the group.
 *
 * A turn saves attempts, and guards nothing: each write still compares. So a slow attempt can pass its turn on and go on running. If it
 * is overtaken, the next attempt waits for a new turn, and keeps that for twice the time that the last one has needed.
 */
export class UpdateTurn implements Disposable {
  /** Set while this update has the turn. */
  #endTurn: (() => void) | undefined
  #timer: Timer | undefined
  #notes: Partial<Notes> = {}
  #attempts = 0
  #startedAt = 0
  #neededMs = 0

  constructor (private readonly context: RecipeContext, private readonly key: Uint8Array, private readonly signal: AbortSignal) {}

  /** Number of calls of the callback. */
  get attempts (): number { return this.#attempts }

  /** Waits for the turn. Returns the ms for which the next attempt may keep others waiting. */
  async begin (options: Pick<ReadOptions, 'signal'>): Promise<number> {
    const { clock } = this.context
    await this.#wait().catch(rethrowFor(options))
    const keptMs = Math.max(KEPT_MS.least, this.#attempts >= PATIENT_ATTEMPTS ? 0 : Math.min(2 * this.#neededMs, KEPT_MS.most))
    this.#startedAt = clock.now()
    this.#timer = clock.setTimer(keptMs, () => { this.pass() })
    return keptMs
  }

  /** Reads the key. If the group does not answer, the updates that wait meanwhile fail too. */
  async read (options: Pick<ReadOptions, 'signal' | 'peer'>): Promise<Row | undefined> {
    const start = ++starts
    try {
      return (await this.context.kv.read(this.key, options)).row
    } catch (error) {
      if (isTransient(error) && !this.signal.aborted && options.peer === undefined) this.#notes.failedRead = { start, error }
      throw error
    }
  }

  /** Waits for the result of the callback. While callbacks throw, they run side by side, because they write nothing. */
  async compute<T> (result: Promise<T>): Promise<T> {
    if (++this.#attempts === 1 && this.#notes.isRefusing === true) this.pass()
    try {
      const computed = await result
      this.#notes.isRefusing = false
      return computed
    } catch (error) {
      if (!this.signal.aborted) this.#notes.isRefusing = true
      throw error
    }
  }

  /** Ends an attempt. */
  end (): void {
    this.#neededMs = this.context.clock.now() - this.#startedAt
    this.pass()
  }

  [Symbol.dispose] (): void { this.pass() }

  /** Lets the next update of this handle begin. */
  pass (): void {
    this.#timer?.cancel()
    this.#endTurn?.()
    this.#endTurn = this.#timer = undefined
  }

  async #wait (): Promise<void> {
    const { context, signal, key } = this
    const start = ++starts
    this.#notes = await new Promise((resolve, reject) => {
      const hold = (notes: Partial<Notes>): Promise<void> => new Promise(endTurn => {
        this.#endTurn = endTurn
        resolve(notes)
      })
      turns.run(context, signal, hold, byteString(key)).catch(reject)
    })
    // A read has failed during this wait. If each waiting update tried again by itself, a thousand would take minutes to fail.
    const failed = this.#notes.failedRead
    if (failed !== undefined && failed.start > start) throw failed.error
  }
}
