import { whenAborted } from '../../base/async/signals.js'

interface Call { readonly signal: AbortSignal | undefined, readonly reject: (reason: unknown) => void }

/** Rejects waiting calls when their signals abort. Thousands may share a signal, so each signal gets only one listener. */
export class WaitingAborts {
  readonly #bySignal = new Map<AbortSignal, { readonly calls: Map<Call, (call: Call) => void>, readonly stop: () => void }>()

  /** `onAllAborted` is called when none of these calls is left. */
  watch (calls: readonly Call[], onAllAborted: () => void): void {
    let left = calls.length
    const abort = ({ reject, signal }: Call): void => {
      reject(signal?.reason)
      if (--left === 0) onAllAborted()
    }
    for (const call of calls) {
      if (call.signal?.aborted === true) abort(call)
      else if (call.signal !== undefined) this.#callsOf(call.signal).set(call, abort)
    }
  }

  forget (calls: readonly Call[]): void {
    for (const call of calls) {
      if (call.signal === undefined) continue
      const sharing = this.#bySignal.get(call.signal)
      if (sharing?.calls.delete(call) !== true || sharing.calls.size > 0) continue
      sharing.stop()
      this.#bySignal.delete(call.signal)
    }
  }

  #callsOf (signal: AbortSignal): Map<Call, (call: Call) => void> {
    const known = this.#bySignal.get(signal)
    if (known !== undefined) return known.calls
    const calls = new Map<Call, (call: Call) => void>()
    const stop = whenAborted(signal, () => {
      this.#bySignal.delete(signal)
      for (const [call, abort] of calls) abort(call)
    })
    this.#bySignal.set(signal, { calls, stop })
    return calls
  }
}
