import { untilSettled } from '../base/async/signals.js'
import type { Clock } from '../base/async/clock.js'

const MAX_FACTOR = 32

/** Limits the wait for one kind of call of a program's machine. The limit doubles whenever it is reached, so a slow machine succeeds. */
export class CallLimit {
  #ms: number
  #isLateRunning = false

  /** `missing` says what the `method` has not done, and `advice` what its author should do. */
  constructor (
    private readonly clock: Clock,
    private readonly rule: { readonly method: string, readonly missing: string, readonly advice: string, readonly firstMs: number }
  ) {
    this.#ms = rule.firstMs
  }

  /** Throws while a call that was given up still runs. A second one might use the same temporary file. */
  checkIdle (): void {
    if (this.#isLateRunning) throw new Error(`An earlier ${this.rule.method}() of the state machine still has not ${this.rule.missing}`)
  }

  /** Settles like `call`, or rejects at the limit. In that case, `cleanUp` runs when the call has ended. It must not reject. */
  async wait<T> (call: Promise<T>, cleanUp?: () => Promise<void>): Promise<T> {
    const [{ method, missing, advice, firstMs }, ms] = [this.rule, this.#ms]
    let hasEnded = false
    const end = (): void => { hasEnded = true }
    const ended = call.then(end, end)
    await untilSettled(this.clock, ms, ended)
    if (hasEnded) return await call
    this.#ms = Math.min(2 * ms, MAX_FACTOR * firstMs)
    this.#isLateRunning = true
    void ended.then(cleanUp).then(() => { this.#isLateRunning = false })
    throw new Error(`${method}() of the state machine has not ${missing} within ${ms / 1_000} s. ${advice}. ` +
      `The next call gets ${this.#ms / 1_000} s`)
  }
}
