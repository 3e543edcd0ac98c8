import { prefixRange } from '../../base/bytes.js'
import type { ChangeFeed, Wait } from './change-feed.js'
import type { CronScheduler } from '../../recipes/cron/scheduler.js'
import type { Log } from '../../base/log.js'
import type { KvState } from '../../machine/types.js'

export interface CronOnDemandInit {
  readonly state: Pick<KvState, 'rows'>
  readonly feed: Pick<ChangeFeed, 'wait'>
  readonly makeScheduler: () => CronScheduler
  /** Prefix of the rows that the scheduler works with. */
  readonly prefix: Uint8Array
  readonly log: Log
}

/** The time in which this member leads. */
interface Leadership { isOver: boolean, wait?: Wait }

/** Starts the cron scheduler of a leader when the namespace has its first job or worker. Most namespaces never have one. */
export class CronOnDemand {
  /** Set while this member leads. */
  #leadership: Leadership | undefined
  #scheduler: CronScheduler | undefined

  constructor (private readonly init: CronOnDemandInit) {}

  /** Undefined until this member leads and there is a job or a worker. */
  get scheduler (): CronScheduler | undefined { return this.#scheduler }

  /** Call it when this member begins to lead. */
  start (): void {
    if (this.#leadership !== undefined) return
    const leadership: Leadership = this.#leadership = { isOver: false }
    this.#startWhenUsed(leadership).catch((error: Error) => {
      if (leadership.isOver) return
      this.init.log('cron: the rows of the jobs cannot be read: %s', error.message)
      // It reads them again until it succeeds.
      leadership.wait?.end()
      this.#startScheduler()
    })
  }

  stop (): void {
    if (this.#leadership === undefined) return
    this.#leadership.isOver = true
    this.#leadership.wait?.end()
    this.#leadership = undefined
    void this.#scheduler?.stop()
  }

  async #startWhenUsed (leadership: Leadership): Promise<void> {
    const { state, feed, prefix } = this.init
    const { gte: from, lt: to } = prefixRange(prefix)
    for (let isUsed = false; !isUsed;) {
      // Begins before the read, so that no change goes unnoticed.
      const wait = leadership.wait = feed.wait({ from, to })
      isUsed = (await state.rows({ from, to, limit: 1 })).rows.length > 0
      if (!isUsed && !leadership.isOver) await wait.changed
      wait.end()
      if (leadership.isOver) return
    }
    this.#startScheduler()
  }

  #startScheduler (): void {
    this.#scheduler ??= this.init.makeScheduler()
    this.#scheduler.start()
  }
}
