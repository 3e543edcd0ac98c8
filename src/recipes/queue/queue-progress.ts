import { logFailure } from '../../base/log.js'
import { pause } from '../../base/async/signals.js'
import { LockLostError } from '../../errors.js'
import { isTransient } from '../shared/waiting.js'
import type { RecipeContext } from '../shared/context.js'

/** Shortest time in ms between two writes of one item's progress. */
export const PROGRESS_INTERVAL_MS = 500

/** The item whose progress is reported. */
interface Target {
  readonly queue: string
  readonly lease: number
  readonly sequence: number
  readonly isHeld: () => boolean
}

/** Writes the progress of one item at a limited rate. The first report is written at once, and of the later ones only the newest. */
export class ProgressWriter {
  #unsent: Uint8Array | undefined
  #isWriting = false
  #hasWarned = false

  constructor (private readonly context: RecipeContext, private readonly target: Target) {}

  report (value: Uint8Array): void {
    this.#unsent = value
    if (!this.#isWriting) void this.#writeAll()
  }

  async #writeAll (): Promise<void> {
    const { context, target: { isHeld, ...item } } = this
    const { clock, signal } = context
    this.#isWriting = true
    while (this.#unsent !== undefined && isHeld()) {
      const value = this.#unsent
      this.#unsent = undefined
      await context.run({ type: 'queue-progress', ...item, value }, { signal }).catch((error: unknown) => {
        if (isTransient(error)) this.#unsent ??= value
        else if (!(error instanceof LockLostError) && !signal.aborted) this.#warn(error)
      })
      if (isHeld()) await pause(clock, PROGRESS_INTERVAL_MS, signal).catch(() => { /* closed, so the item is no longer held */ })
    }
    this.#isWriting = false
  }

  #warn (error: unknown): void {
    const { queue, sequence } = this.target
    const message = `the progress of item ${sequence} of queue ${queue} was not stored`
    if (!this.#hasWarned) logFailure(this.context.log, { kind: 'handler', source: `queue ${queue}`, message, error })
    this.#hasWarned = true
  }
}
