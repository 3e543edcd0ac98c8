import type { Deadline, Deadlines } from '../../base/async/deadlines.js'

/** Longest wait for a group that is not reported, in ms. */
const QUIET_MS = 2_000

/** Says what a node waits for when a group takes long to form. It does so only once, because a node may have thousands of namespaces. */
export class FormingNotice {
  #isGiven = false
  #hasNamedPath = false

  constructor (private readonly deadlines: Pick<Deadlines, 'add'>, private readonly warn: (message: string) => void) {}

  /** Call it when a wait begins, and cancel the result when it ends. `describe` returns what the node waits for at that moment. */
  begin (describe: () => string | undefined): Deadline | undefined {
    return this.#isGiven ? undefined : this.deadlines.add(QUIET_MS, () => { this.#give(describe) })
  }

  /** Reports a missing path at once. It gets a warning of its own, because it is found later, and waiting does not help. */
  missingPath (message: string): void {
    if (!this.#hasNamedPath) this.warn(message)
    this.#hasNamedPath = this.#isGiven = true
  }

  #give (describe: () => string | undefined): void {
    const message = this.#isGiven ? undefined : describe()
    if (message === undefined) return
    this.#isGiven = true
    this.warn(message)
  }
}
