import { until } from './until.js'
import type { Journal } from '../journal.js'

/** All times are ms since 1970, which the replicas use too. `to` is Infinity until the end. */
export interface Span { readonly title: string, readonly from: number, to: number }

export interface FaultSpan extends Span {
  /** Whether a process, a link or a disk fails. Only that may cost a responsive process its lock or job. */
  readonly isFailure: boolean
  /** Whether it stops, starts or disconnects replicas, which can change the leader. */
  readonly movesLeader: boolean
  /** Time at which the shop served again after the episode of this fault. */
  servedAt: number
}

export interface Request { readonly at: number, readonly ms: number, readonly outcome: 'ok' | 'refused' | 'unknown' }

/** One measurement of the resources of a replica's process and of its node's process. */
export interface Usage { readonly at: number, readonly replica: string, readonly pid: number, readonly memory: number, readonly descriptors: number, readonly disk: number }

/** Everything that has happened in a run. */
export class Timeline {
  readonly began = Date.now()
  readonly faults: FaultSpan[] = []
  readonly alerts: Span[] = []
  readonly requests: Request[] = []
  readonly usage: Usage[] = []
  readonly violations: Array<{ readonly at: number, readonly text: string }> = []
  /** Longest time from the end of an episode until the whole shop served. */
  longestRecoveryMs = 0

  constructor (readonly journal: Journal) {}

  violation (text: string): void {
    this.violations.push({ at: Date.now(), text })
    this.journal.say(`VIOLATION: ${text.split('\n', 1)[0]}`)
    this.journal.note('run', text)
  }

  /** Like `until`, but a test that passes late is only a violation, and the run goes on. It rejects after five times the limit. */
  async expect (what: string, limitMs: number, test: () => boolean | Promise<boolean>): Promise<void> {
    await until(what, limitMs, test).catch(async (error: Error) => {
      this.violation(error.message)
      await until(`${what}, at last`, 4 * limitMs, test)
    })
  }

  /** Returns whether something had failed, or the shop had not yet recovered from that, at some time between these two. */
  hadFailure (from: number, to = Date.now()): boolean {
    return this.faults.some(fault => fault.isFailure && fault.from <= to && fault.servedAt >= from)
  }
}
