import type { Clock } from '../../base/async/clock.js'
import type { KvState } from '../../machine/index.js'

/**
 * Turns of the event loop until the messages that confirm a read index have left. The engine makes them in the first and passes them to the
 * sockets in the second, which send them at its end.
 */
const TURNS = 3

/**
 * Reads from the state while its index is being confirmed, because a busy member would otherwise wait for the network, and its callers for
 * the reading after that.
 *
 * The result counts if the state had already applied the index that is then confirmed. It has every write that was acknowledged before the
 * caller asked. Otherwise it is read again.
 */
export class EarlyRead<T> {
  #ended = false
  #appliedIndex = -1
  #result: Promise<T> | undefined

  /** `state`: the present one. There is none while it is being loaded. */
  constructor (private readonly state: KvState | undefined, private readonly read: (state: KvState) => Promise<T>) {}

  /** Call this after the index was asked for. */
  begin (clock: Pick<Clock, 'setImmediate'>): void {
    let turns = TURNS
    const next = (): void => {
      if (this.#ended) return
      if (turns-- > 0) clock.setImmediate(next)
      else this.#begin()
    }
    if (this.state !== undefined) next()
  }

  /** Begins no reading from now on. */
  end (): void { this.#ended = true }

  /** Returns what was read, or reads it now. `index`: what the state must have applied. */
  async result (state: KvState, index: number): Promise<T> {
    if (this.#result !== undefined && state === this.state && index <= this.#appliedIndex) return await this.#result
    return await this.read(state)
  }

  #begin (): void {
    const state = this.state as KvState
    this.#appliedIndex = state.appliedIndex
    this.#result = this.read(state)
    // An error that nobody waits for would end the process. Without a confirmed index, the caller gets another error.
    this.#result.catch(() => {})
  }
}
