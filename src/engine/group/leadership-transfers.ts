import { UnavailableError } from '../../errors.js'
import type { Core, SoftState } from '../../raft/types.js'

/** Calls that wait until another member has taken over leadership. */
export class LeadershipTransfers {
  readonly #namespace: string
  #waiting: Array<{ readonly deferred: PromiseWithResolvers<void>, readonly deadline: number }> = []

  constructor (namespace: string) {
    this.#namespace = namespace
  }

  get pending (): boolean { return this.#waiting.length > 0 }

  async wait (deadline: number): Promise<void> {
    const deferred = Promise.withResolvers<void>()
    this.#waiting.push({ deferred, deadline })
    await deferred.promise
  }

  onSoftState ({ role, leader }: SoftState): void {
    if (role === 'leader' || leader === undefined) return
    for (const { deferred } of this.#waiting.splice(0)) deferred.resolve()
  }

  /**
   * Rejects the calls that have failed. Called once a tick. The core gives up a transfer after an election timeout,
   * and then continues to lead.
   */
  tick (core: Core, now: number): void {
    if (this.#waiting.length === 0) return
    const kept = core.role === 'leader' && core.status().transferTarget === undefined
    const over = this.#waiting.filter(({ deadline }) => kept || deadline <= now)
    this.#waiting = this.#waiting.filter(waiting => !over.includes(waiting))
    const outcome = kept ? 'the target did not take over in time, so this node still leads: try again' : 'no new leader is known yet'
    const message = `leadership of ${this.#namespace} was not handed over: ${outcome}`
    for (const { deferred } of over) deferred.reject(new UnavailableError(message))
  }

  end (error: Error): void {
    for (const { deferred } of this.#waiting.splice(0)) deferred.reject(error)
  }
}
