import { untilSettled } from '../base/async/signals.js'
import { UnavailableError } from '../errors.js'
import type { Clock } from '../base/async/clock.js'

const MAX_FACTOR = 32
/** A call that still runs this long after its limit, in ms, probably hangs. Nobody waits for it any more. */
const HANGS_AFTER_MS = 30_000

/** A call of a program's machine has reached its time limit, or such a call still runs. Programs see an UnavailableError. */
class LateCallError extends UnavailableError {
  static override readonly name: string = UnavailableError.name
  readonly #whenEnded: () => Promise<boolean>

  constructor (message: string, whenEnded: () => Promise<boolean>) {
    super(message)
    this.#whenEnded = whenEnded
  }

  /** Resolves with true when the late call has ended, and with false if it hangs or the machine is closed. */
  async whenEnded (): Promise<boolean> { return await this.#whenEnded() }
}

/** Runs `attempt`. If a call of the machine was late, it runs once more after that call has ended, and then has a higher limit. */
export async function repeatIfLate<T> (attempt: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  try {
    return await attempt()
  } catch (error) {
    if (!(error instanceof LateCallError) || !await error.whenEnded()) throw error
    signal?.throwIfAborted()
    return await attempt()
  }
}

/** Limits the wait for one kind of call of a program's machine. The limit doubles whenever it is reached, so a slow machine succeeds. */
export class CallLimit {
  #ms: number
  /** The call that was given up and still runs. `release` ends the waits for it. */
  #late: { readonly hangsAt: number, readonly released: Promise<void>, readonly release: () => void } | undefined

  /** `missing` says what the `method` has not done, and `advice` what its author should do. */
  constructor (
    private readonly clock: Clock,
    private readonly rule: { readonly method: string, readonly missing: string, readonly advice: string, readonly firstMs: number }
  ) {
    this.#ms = rule.firstMs
  }

  /** Throws while a call that was given up still runs. A second one might use the same temporary file. */
  checkIdle (): void {
    const { method, missing, advice } = this.rule
    if (this.#late !== undefined) throw this.#lateError(`An earlier ${method}() of the state machine still has not ${missing}. ${advice}`)
  }

  /** Ends the waits for a late call, because the machine is closed. */
  close (): void { this.#late?.release() }

  /** Settles like `call`, or rejects at the limit. In that case, `cleanUp` runs when the call has ended. It must not reject. */
  async wait<T> (call: Promise<T>, cleanUp?: () => Promise<void>): Promise<T> {
    const [{ method, missing, advice, firstMs }, ms] = [this.rule, this.#ms]
    let hasEnded = false
    const end = (): void => { hasEnded = true }
    const ended = call.then(end, end)
    await untilSettled(this.clock, ms, ended)
    if (hasEnded) return await call
    this.#ms = Math.min(2 * ms, MAX_FACTOR * firstMs)
    const { promise: released, resolve: release } = Promise.withResolvers<void>()
    this.#late = { hangsAt: this.clock.now() + HANGS_AFTER_MS, released, release }
    void ended.then(cleanUp).then(() => {
      this.#late = undefined
      release()
    })
    throw this.#lateError(`${method}() of the state machine has not ${missing} within ${ms / 1_000} s. ${advice}. ` +
      `The next call gets ${this.#ms / 1_000} s`)
  }

  #lateError (message: string): LateCallError {
    return new LateCallError(message, async () => {
      const [{ clock }, late] = [this, this.#late]
      if (late !== undefined) await untilSettled(clock, Math.max(0, late.hangsAt - clock.now()), late.released)
      return this.#late === undefined
    })
  }
}
