import { Repeater } from '../../base/async/repeater.js'
import { messageOf } from '../../errors.js'
import { encodeKvCommand } from '../index.js'
import { FIRST_COUNTED_ROWS, MAX_COUNTED_ROWS } from '../rules/quota.js'
import { readResultOf } from '../../requests/protocol/kv-results.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { KvState } from '../../machine/types.js'

const TRY_AGAIN_MS = 250

export interface QuotaCounterInit {
  readonly state: Pick<KvState, 'observe' | 'needsQuotaCount'>
  readonly clock: Clock
  readonly log: Log
  /** Resolves once the command is applied here. */
  readonly propose: (command: Uint8Array) => Promise<{ result: Uint8Array }>
}

/**
 * Has the group count the rows that are older than its quota, and subtract the timelines that an older command set has counted. It proposes
 * one step at a time, so other writes run in between.
 */
export class QuotaCounter {
  #isLeading = false
  /** Set while this member leads, once there was something to count. */
  #repeater: Repeater | undefined
  #limit = FIRST_COUNTED_ROWS
  readonly #stopObserving: () => void

  constructor (private readonly init: QuotaCounterInit) {
    // The start is deferred, because an observer must not propose in the middle of `apply`.
    this.#stopObserving = init.state.observe({ quotaSet: () => { queueMicrotask(() => { this.#start() }) } })
  }

  /** Call this whenever the leader may have changed. */
  update (leading: boolean): void {
    this.#isLeading = leading
    this.#start()
    if (leading) return
    void this.#repeater?.stop()
    this.#repeater = undefined
  }

  close (): void {
    this.update(false)
    this.#stopObserving()
  }

  #start (): void {
    const { state, clock, log } = this.init
    if (!this.#isLeading || !state.needsQuotaCount) return
    const onError = (error: unknown): void => { log('the count for the quota is tried again: %s', messageOf(error)) }
    this.#repeater ??= new Repeater(clock, async () => await this.#step(), onError, TRY_AGAIN_MS)
    this.#repeater.kick()
  }

  async #step (): Promise<number> {
    const { state, propose } = this.init
    if (!state.needsQuotaCount) return Infinity
    const { result } = await propose(encodeKvCommand({ type: 'quota-count', limit: this.#limit }))
    this.#limit = Math.min(MAX_COUNTED_ROWS, 2 * readResultOf('counted', result).count + 1)
    return 0
  }
}
