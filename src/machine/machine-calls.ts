import { isPromise } from '../base/realms.js'
import { ClosedError, InvalidArgumentError, messageOf, thrownByProgram } from '../errors.js'
import { ApplyError } from './apply-error.js'
import { unwrap } from './exactly-once.js'
import type { Command, StateMachine } from './types.js'
import type { Clock, Timer } from '../base/async/clock.js'

/** Longest wait of a stopping member for a call of its machine, in ms. */
export const STOP_WAIT_MS = 10_000

/** A call of `apply` that has not ended, with the indexes of its commands. `hangs` is set by `HangWatch`. */
export interface RunningApply { readonly first: number, readonly last: number, readonly since: number, hangs?: boolean }

interface Call { readonly method: string, readonly ended: Promise<void>, readonly reject: (error: Error) => void }

/** The machines that keep their state in memory, and still had some when they were closed. */
const used = new WeakSet<StateMachine>()

/** Calls a method of the machine, and notes what it throws as the program's own. */
function callProgram<T> (call: () => T): T {
  try {
    return call()
  } catch (error) {
    throw thrownByProgram(error)
  }
}

/** Like `callProgram`, and also for a rejection. */
async function awaitProgram (call: () => unknown): Promise<void> {
  try {
    await call()
  } catch (error) {
    throw thrownByProgram(error)
  }
}

/** Tracks the running calls of a program's machine, so that a member can find one that hangs, and can stop without it. */
export class MachineCalls {
  /** Stands in for the program's machine. */
  readonly machine: StateMachine
  applying: RunningApply | undefined
  /** Called when `applying` has changed. */
  onApply: (() => void) | undefined
  isRestoring = false
  /** Called when `isRestoring` has changed. */
  onRestore: (() => void) | undefined
  readonly #running = new Set<Call>()
  #hasState = false
  #isStopping = false
  #timer: Timer | undefined
  #abandoned: Error | undefined

  /** `warn` gets the rest of a sentence about the machine. */
  constructor (private readonly own: StateMachine, private readonly clock: Clock, readonly warn: (trouble: string) => void) {
    this.machine = {
      apply: commands => this.#apply(commands),
      snapshot: (...context) => this.#pieces(this.#call('snapshot', () => own.snapshot(...context))),
      restore: async (source, meta) => { await this.#restore(source, meta) },
      close: async () => { await this.#close() }
    }
    // A program may set or replace these after `join`.
    for (const method of ['digest', 'appliedIndex'] as const) {
      const call = (): unknown => this.#call(method, () => own[method]?.())
      Object.defineProperty(this.machine, method, { get: () => typeof own[method] === 'function' ? call : undefined })
    }
  }

  /** Whether the member has given up a call. The machine then gets only its `close`, after that call has ended. */
  get isAbandoned (): boolean { return this.#abandoned !== undefined }

  /** Has no time limit, because a deletion must not leave data behind. */
  async reset (): Promise<void> {
    if (typeof this.own.reset !== 'function') return
    if (this.#abandoned !== undefined) throw new ClosedError(`${this.#abandoned.message}. So the machine was not reset, and keeps its data`)
    await awaitProgram(() => this.own.reset?.())
    this.#hasState = false
  }

  /** Call it before a replay from the first command. A machine from an earlier `join` would apply the log a second time. */
  async beginEmpty (): Promise<void> {
    if (!used.has(unwrap(this.own))) return
    if (typeof this.own.reset !== 'function') {
      throw new InvalidArgumentError('This state machine was used by an earlier join, and would apply all commands a second time. ' +
        'Nothing is lost: join with a new machine, or give it a method reset() that clears its state')
    }
    await this.reset()
    used.delete(unwrap(this.own))
  }

  /** Call it when the member begins to stop. From then on, a call rejects if it takes too long, or is known to hang. */
  limitWaits (): void {
    this.#isStopping = true
    this.#updateTimer()
  }

  #apply (commands: readonly Command[]): ReturnType<StateMachine['apply']> {
    const [first, last] = [commands[0].index, commands[commands.length - 1].index]
    const fail = (error: unknown): never => { throw this.#abandoned ?? new ApplyError(first, last, error) }
    this.#hasState = true
    try {
      const results = this.#call('apply', () => this.own.apply(commands))
      if (!isPromise(results)) return results
      this.#setApplying({ first, last, since: this.clock.now() })
      return results.catch(fail).finally(() => { this.#setApplying(undefined) })
    } catch (error) {
      return fail(error)
    }
  }

  async #restore (...snapshot: Parameters<StateMachine['restore']>): Promise<void> {
    this.#hasState = this.isRestoring = true
    this.onRestore?.()
    try {
      await this.#call('restore', () => this.own.restore(...snapshot))
    } finally {
      this.isRestoring = false
      this.onRestore?.()
    }
  }

  #setApplying (applying: RunningApply | undefined): void {
    this.applying = applying
    this.onApply?.()
  }

  #pieces<T> (snapshot: AsyncIterable<T>): AsyncIterable<T> {
    // The reader says what is wrong with any other value.
    if (typeof snapshot?.[Symbol.asyncIterator] !== 'function') return snapshot
    const pieces = snapshot[Symbol.asyncIterator]()
    const end = async (): Promise<IteratorResult<T>> => await pieces.return?.() ?? { done: true, value: undefined }
    return {
      [Symbol.asyncIterator]: () => ({
        next: () => this.#call('snapshot', () => pieces.next()),
        return: async () => await this.#call('snapshot', end)
      })
    }
  }

  async #close (): Promise<void> {
    if (this.#hasState && this.machine.appliedIndex === undefined) used.add(unwrap(this.own))
    if (this.isAbandoned) {
      // Close the machine only after its running calls. Otherwise it might store half of a command.
      Promise.all([...this.#running].map(({ ended }) => ended)).then(() => this.own.close?.())
        .catch((error: unknown) => { this.warn(`failed to close: ${messageOf(error)}`) })
      return
    }
    // A snapshot that was given up earlier may still run.
    this.#running.clear()
    this.#updateTimer()
    // This call has no time limit, because the machine may save its state here, and the program may exit afterwards.
    await awaitProgram(() => this.own.close?.())
  }

  #call<T> (method: string, call: () => T): T {
    if (this.#abandoned !== undefined) throw this.#abandoned
    const result = callProgram(call)
    if (!isPromise(result)) return result
    return new Promise((resolve, reject) => {
      const ended = Promise.resolve(result).then(resolve, (error: unknown) => { reject(thrownByProgram(error)) }).then(() => {
        this.#running.delete(running)
        this.#updateTimer()
      })
      const running: Call = { method, ended, reject }
      this.#running.add(running)
      this.#updateTimer()
    }) as T
  }

  #updateTimer (): void {
    if (!this.#isStopping || this.isAbandoned) return
    this.#timer?.cancel()
    const ms = this.applying?.hangs === true ? 0 : STOP_WAIT_MS
    if (this.#running.size > 0) this.#timer = this.clock.setTimer(ms, () => { this.#abandon() })
  }

  #abandon (): void {
    const methods = [...new Set([...this.#running].map(({ method }) => `${method}()`))].join(' and ')
    this.#abandoned = new ClosedError(`This member has stopped, and its state machine has not finished ${methods}`)
    this.warn(`has not finished ${methods}, so this member stops without waiting for it. Restart the process before you join again`)
    for (const { reject } of this.#running) reject(this.#abandoned)
  }
}
