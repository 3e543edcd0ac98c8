import { messageOf, UnavailableError } from '../../errors.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { noteCleanUp } from '../shared/clean-up.js'
import type { RecipeContext } from '../shared/context.js'
import type { Timer } from '../../base/async/clock.js'

/** Time between two checks, and the least time before the first one, in ms. Most calls end earlier, and pay only for a timer. */
const CHECK_MS = 100

type Context = Pick<RecipeContext, 'clock' | 'log' | 'isCutOff' | 'whyUnserved' | 'work' | 'kv'>

/** Returns the error for a lock, permit or leadership of which the group has said nothing. */
export function notAcquired ({ whyUnserved }: Context, what: string, problem: string): UnavailableError {
  const message = `${what} is not acquired: ${problem}, so it is unknown whether others hold it`
  const why = whyUnserved?.() ?? ''
  return new UnavailableError(why === '' ? message : `${message}. ${why}`)
}

/** Ends a call whose `wait` is over as soon as this node knows that it is cut off. A group that is only slow gets more time. */
export class CutOffLimit implements Disposable {
  readonly #cutOff = new AbortController()
  readonly #linked: LinkedSignal
  #timer: Timer | undefined

  constructor (
    private readonly context: Context, private readonly what: string, caller: AbortSignal | undefined, private readonly wait: number
  ) {
    this.#linked = new LinkedSignal([caller, this.#cutOff.signal])
    this.#checkAfter(Math.max(wait, CHECK_MS), () => notAcquired(context, what, 'this node is cut off from the group'))
  }

  /** The signal for the call's requests. */
  get signal (): AbortSignal { return this.#linked.signal }

  /** Counts the wait from now, and ends the call with another error. A group that works has a moment to respond before the first check. */
  restart (error: () => Error): void { this.#checkAfter(this.wait + CHECK_MS, error) }

  /** Settles like `taking`, but rejects at the limit without waiting for its clean-up. `giveBack` gets a result that comes too late. */
  async race<T> (taking: Promise<T>, giveBack: (taken: T) => Promise<void>): Promise<T> {
    const { context, what } = this
    const { signal } = this.#cutOff
    return await new Promise((resolve, reject) => {
      taking.then(taken => {
        this.#stop()
        resolve(taken)
      }, reject)
      signal.addEventListener('abort', () => {
        reject(signal.reason)
        void noteCleanUp(context, taking.then(giveBack).catch((error: unknown) => {
          if (error !== signal.reason) context.log('%s was given up: %s', what, messageOf(error))
        }))
      })
    })
  }

  [Symbol.dispose] (): void {
    this.#stop()
    this.#linked[Symbol.dispose]()
  }

  #stop (): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #checkAfter (ms: number, error: () => Error): void {
    const { clock, log, isCutOff } = this.context
    this.#stop()
    const timer: Timer = this.#timer = clock.setTimer(ms, () => {
      isCutOff?.().then(isIt => {
        if (this.#timer !== timer) return
        if (isIt) this.#cutOff.abort(error())
        else this.#checkAfter(CHECK_MS, error)
      }, (failure: unknown) => { log('cannot tell whether this node is cut off: %s', messageOf(failure)) })
    })
  }
}
