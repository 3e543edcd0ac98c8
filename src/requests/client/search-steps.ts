import { backoffMs } from '../../base/async/backoff.js'
import { listFirst } from '../../base/list-first.js'
import type { Clock } from '../../base/async/clock.js'

/** How long a step waits before it is repeated. */
const REST = { minMs: 250, maxMs: 5_000 }
/** Maximum number of steps remembered. Peers can name any number of others. */
const MAX_STEPS = 256
/** Maximum number of steps named in a report. */
const MAX_REPORTED = 8

interface Step { startedAt: number, underWay: boolean, failures: number, restsUntil: number, outcome: string | undefined }

/**
 * Runs the steps of a search for peers, such as a dial, a request to one peer or a query of the DHT. They run at the same time, and each is
 * repeated independently, so that a step that hangs delays no other.
 */
export class SearchSteps {
  readonly #steps = new Map<string, Step>()

  constructor (private readonly clock: Clock) {}

  /**
   * Starts a step, unless it is running or waits after its last run. If `run` rejects, the report contains `name` and the error message,
   * which must make a sentence together: `peer 12D3…abc` and `does not serve /raft/x`. `again`: something has changed, so the step need not
   * wait.
   */
  start (name: string, run: () => Promise<void>, again = false): void {
    const now = this.clock.now()
    const step = this.#steps.get(name) ?? { startedAt: 0, underWay: false, failures: 0, restsUntil: 0, outcome: undefined }
    if (step.underWay || (step.restsUntil > now && !again)) return
    if (!this.#steps.has(name) && !this.#makeRoom()) return
    this.#steps.set(name, step)
    step.startedAt = now
    step.underWay = true
    run().then(() => { this.#end(step, undefined) }, (error: Error) => { this.#end(step, error.message) })
  }

  /** Describes how each step ended, for the error of a search that found no peer. `first` and `last`: further lines around these. */
  report (first: readonly string[] = [], last: readonly string[] = []): string {
    const now = this.clock.now()
    const lines = first.concat([...this.#steps].flatMap(([name, { underWay, startedAt, outcome }]) => {
      if (outcome !== undefined) return [`${name} ${outcome}`]
      return underWay ? [`${name} has not responded for ${Math.round(now - startedAt)} ms`] : []
    }), last)
    return listFirst(lines, MAX_REPORTED, '; ')
  }

  #end (step: Step, outcome: string | undefined): void {
    step.underWay = false
    step.outcome = outcome
    step.failures = outcome === undefined ? 0 : step.failures + 1
    step.restsUntil = this.clock.now() + backoffMs(step.failures, REST)
  }

  #makeRoom (): boolean {
    if (this.#steps.size < MAX_STEPS) return true
    for (const [name, { underWay }] of this.#steps) {
      if (!underWay) return this.#steps.delete(name)
    }
    return false
  }
}
