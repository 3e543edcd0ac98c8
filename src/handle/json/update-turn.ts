import { byteString } from '../../base/bytes.js'
import { isTransient } from '../../recipes/shared/waiting.js'
import { WaitTurns } from '../../recipes/shared/wait-turns.js'
import type { ReadOptions, Row } from '../../recipes/key-value.js'
import type { RecipeContext } from '../../recipes/shared/context.js'

/** How long a callback keeps its turn, in ms: at first, and at most when it has been overtaken. */
const KEPT_MS = { least: 250, most: 10_000 }
/** Later attempts keep the turn only briefly again. Their callback probably waits for an update of the same key. */
const PATIENT_ATTEMPTS = 3

/** The last read of a key that the group has not answered. */
interface Notes { failedRead: { readonly start: number, readonly error: unknown } }

const turns = new WaitTurns<Notes>(1)
/** Orders the starts of waits and reads. */
let starts = 0

/**
 * Lets the updates of one key through one handle run one after the other, so that they do not compete through the group.
 *
 * A turn saves attempts, and guards nothing: each write still compares. So a slow callback can pass its turn on and go on running. If it
 * is overtaken, it waits for a new turn, which it keeps for twice the time that it has needed.
 */
export class UpdateTurn implements Disposable {
  /** Set while this update has the turn. */
  #pass: (() => void) | undefined
  #notes: Partial<Notes> = {}
  #neededMs = 0

  constructor (private readonly context: RecipeContext, private readonly key: Uint8Array, private readonly signal: AbortSignal) {}

  /** Waits for the turn unless this update has it, and reads the key. */
  async read (options: Pick<ReadOptions, 'signal' | 'peer'>): Promise<Row | undefined> {
    if (this.#pass === undefined) await this.#wait()
    const start = ++starts
    try {
      return (await this.context.kv.read(this.key, options)).row
    } catch (error) {
      if (isTransient(error) && !this.signal.aborted && options.peer === undefined) this.#notes.failedRead = { start, error }
      throw error
    }
  }

  /** Waits for the result of the callback, and passes the turn on if that takes long. */
  async compute<T> (attempt: number, result: Promise<T>): Promise<T> {
    const { clock } = this.context
    const startedAt = clock.now()
    const keptMs = attempt > PATIENT_ATTEMPTS ? 0 : Math.min(2 * this.#neededMs, KEPT_MS.most)
    const timer = clock.setTimer(Math.max(KEPT_MS.least, keptMs), () => { this[Symbol.dispose]() })
    try {
      return await result
    } finally {
      timer.cancel()
      this.#neededMs = clock.now() - startedAt
    }
  }

  [Symbol.dispose] (): void {
    this.#pass?.()
    this.#pass = undefined
  }

  async #wait (): Promise<void> {
    const { context, signal, key } = this
    const start = ++starts
    this.#notes = await new Promise((resolve, reject) => {
      const hold = (notes: Partial<Notes>): Promise<void> => new Promise(pass => {
        this.#pass = pass
        resolve(notes)
      })
      turns.run(context, signal, hold, byteString(key)).catch(reject)
    })
    // A read of its own would have failed too. Otherwise a thousand updates would wait for a thousand timeouts.
    const failed = this.#notes.failedRead
    if (failed !== undefined && failed.start > start) throw failed.error
  }
}
