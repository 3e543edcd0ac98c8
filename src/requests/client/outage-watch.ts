import { logInfo } from '../../base/log.js'
import { OUTAGE_NOTICE_MS, Stalls } from '../../base/outage-notice.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { OutageNotice } from '../../base/outage-notice.js'

/** Longest pause of a consumer or a watch between two requests, in ms. After a longer one, nothing has been waiting. */
const GAP_MS = 3_000

interface Outage {
  readonly since: number
  failedAt: number
  /** Whether a request for the leader has failed. A member without one still answers other requests. */
  needsLeader: boolean
  state: 'young' | 'reported' | 'covered'
}

export interface OutageWatchInit {
  readonly namespace: string
  readonly clock: Pick<Clock, 'now'>
  readonly log: Log
  readonly notice: OutageNotice
}

/** Warns once if a client keeps asking in vain. Its consumers, cron workers and watches repeat their requests, and report no error. */
export class OutageWatch {
  #outage: Outage | undefined
  readonly #stalls = new Stalls()

  constructor (private readonly init: OutageWatchInit) {}

  /** Call it when an attempt that began at `startedAt` has not reached a group that works. */
  failed (startedAt: number, needsLeader: boolean, cause: () => string): void {
    const { namespace, clock, notice } = this.init
    const now = clock.now()
    if (this.#outage?.state === 'young' && startedAt - this.#outage.failedAt > GAP_MS) this.#outage = undefined
    const outage = this.#outage ??= { since: now, failedAt: now, needsLeader, state: 'young' }
    outage.failedAt = now
    outage.needsLeader ||= needsLeader
    if (outage.state !== 'young' || now - outage.since < this.#stalls.patienceMs(outage.since)) return
    const message = (): string => `A client of ${namespace} has waited for ${this.#secondsOf(outage)} s` +
      `${this.#stalls.describe(outage.since)}, and its consumers, cron workers and watches go on waiting. ${cause()}`
    const state = notice.give(outage.since, message)
    if (state !== 'later') outage.state = state
  }

  /** Call it when a peer has responded that the group is forming. That is no outage, and a long founding has a warning of its own. */
  forming (): void { if (this.#outage?.state === 'young') this.#outage = undefined }

  served (byLeader: boolean): void {
    const outage = this.#outage
    if (outage === undefined || (outage.needsLeader && !byLeader && this.init.clock.now() - outage.failedAt < OUTAGE_NOTICE_MS)) return
    this.#outage = undefined
    this.#stalls.add(outage.since, outage.failedAt)
    if (outage.state === 'reported') logInfo(this.init.log, 'the group serves this client again, after %d s', this.#secondsOf(outage))
  }

  #secondsOf ({ since }: Outage): number { return Math.round((this.init.clock.now() - since) / 1_000) }
}
