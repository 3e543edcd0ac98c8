import { randomUUID } from 'node:crypto'
import { checkOptions } from '../../base/arguments.js'
import { afterTries } from '../../base/async/backoff.js'
import { systemClock } from '../../base/async/clock.js'
import { RaftMeshError } from '../../errors.js'
import { checkHandle } from '../../recipes/shared/check-handle.js'
import { checkName } from '../../recipes/shared/names.js'
import { MAX_KEY_TTL } from '../../base/size-limits.js'
import type { KeyValue } from '../../recipes/key-value.js'

export interface RaftmeshCoordinatorOptions {
  /** Beginning of all keys of the coordinator. Default `node-cron/`. */
  readonly prefix?: string | undefined
}

/** Shortest life of a claim. A process that asks for a run after its claim has expired would run it again. */
const MIN_CLAIM_MS = 10 * 60_000
const TRIES = 3

/**
 * A run coordinator for node-cron on a member or a client. Of all processes that schedule a task with `distributed: true`, the first to
 * claim a time runs it. The claim outlives the run, so there is no `onComplete`: a process whose clock is behind must still find it.
 */
export class RaftmeshCoordinator {
  readonly #handle: KeyValue
  readonly #prefix: string

  constructor (handle: KeyValue, options: RaftmeshCoordinatorOptions = {}) {
    checkOptions(options, ['prefix'], 'the options of RaftmeshCoordinator')
    this.#handle = checkHandle(handle, 'RaftmeshCoordinator')
    this.#prefix = checkName(options.prefix ?? 'node-cron/', 'prefix')
  }

  /**
   * Claims a run for `ttlMs`, but at least for ten minutes. Returns whether this call got it. Rejects if the group cannot decide, and
   * node-cron then skips the run.
   */
  async shouldRun (run: string, ttlMs: number): Promise<boolean> {
    const key = this.#prefix + run
    const claim = randomUUID()
    const beganAt = systemClock.now()
    for (let tries = 1; ; tries++) {
      try {
        const { succeeded, results: [found] } = await this.#handle.txn({
          compare: [{ key, exists: false }],
          then: [{ type: 'set', key, value: claim, ttl: Math.min(Math.max(ttlMs, MIN_CLAIM_MS), MAX_KEY_TTL) }],
          else: [{ type: 'get', key }]
        })
        return succeeded || (found?.type === 'get' && Buffer.from(found.row?.value ?? []).toString() === claim)
      } catch (error) {
        // If only the response was lost, this call holds the claim, and nobody else would run the task.
        const isUnknown = error instanceof RaftMeshError && error.outcome === 'unknown'
        if (!isUnknown || tries === TRIES) throw afterTries(error, tries, systemClock.now() - beganAt)
      }
    }
  }
}
