import { Repeater } from '../base/async/repeater.js'
import { messageOf } from '../errors.js'
import { nameEntries } from '../machine/apply-error.js'
import type { Clock } from '../base/async/clock.js'
import type { Log } from '../base/log.js'
import type { GroupHandle } from '../engine/index.js'
import type { MachineCalls, RunningApply } from '../machine/machine-calls.js'
import type { MemberId } from '../raft/types.js'

export interface HangWatchInit {
  readonly group: Pick<GroupHandle, 'self' | 'status' | 'standAside'>
  readonly calls: Pick<MachineCalls, 'applying' | 'onApply' | 'warn'>
  readonly clock: Clock
  readonly log: Log
  readonly electionMs: number
  readonly appliedBy: (voter: MemberId, signal: AbortSignal) => Promise<number>
  readonly onChange: (hangs: boolean) => void
}

/** The other voters are asked about an `apply` that has run for this many election timeouts, and for at least `MIN_SLOW_MS`. */
const SLOW_ELECTIONS = 1.5
const MIN_SLOW_MS = 1_000
const LOOK_MS = 250
/** Shortest time between two warnings of one kind, because a machine may be slow again and again. */
const WARNING_MS = 60_000

/** A slow call. `neededMs`: its age when another voter was first known to have applied the same entries. */
interface Suspect { readonly call: RunningApply, readonly asking: Set<MemberId>, askAt: number, neededMs?: number }

/**
 * Finds out whether the `apply` of a program's machine hangs: it has run twice as long as another voter needed for the same entries. A
 * fixed limit would take all members out of service for a command that is slow everywhere. An idle group runs no timer.
 */
export class HangWatch {
  readonly #repeater: Repeater
  readonly #warnedAt = { slow: -Infinity, hang: -Infinity }
  #isWatching = false
  #suspect: Suspect | undefined
  #hang: string | undefined

  constructor (private readonly init: HangWatchInit) {
    this.#repeater = new Repeater(init.clock, async () => this.#look(), error => { init.log.error('cannot watch the machine: %e', error) })
    init.calls.onApply = () => {
      this.#endHang()
      if (!this.#isWatching) this.#repeater.kick()
    }
    this.#repeater.kick()
  }

  /** Says where the machine hangs. Undefined if it does not. */
  get hang (): string | undefined { return this.#hang }

  close (): void {
    void this.#repeater.stop()
    this.#endHang()
  }

  #endHang (): void {
    if (this.#hang === undefined) return
    this.#hang = undefined
    this.init.onChange(false)
  }

  #look (): number {
    const { calls: { applying: call }, clock, electionMs, group, onChange } = this.init
    this.#isWatching = call !== undefined
    if (call === undefined) return Infinity
    const [ms, slowMs] = [clock.now() - call.since, Math.max(MIN_SLOW_MS, SLOW_ELECTIONS * electionMs)]
    if (ms < slowMs) return Math.ceil(slowMs - ms)
    if (this.#suspect?.call !== call) this.#suspect = { call, asking: new Set(), askAt: 0 }
    const [suspect, entries] = [this.#suspect, nameEntries(call.first, call.last)]
    const late = `has not finished apply() of ${entries} after ${Math.round(ms / 1_000)} s`
    if (suspect.neededMs === undefined && ms >= suspect.askAt) {
      if (suspect.askAt > 0) this.#warn('slow', `${late}. No other voter is known to be faster. Later commands wait for it`)
      suspect.askAt = ms + slowMs
      for (const voter of group.status().configuration.voters) void this.#ask(voter, suspect)
    }
    if (this.#hang === undefined && ms >= 2 * (suspect.neededMs ?? Infinity)) {
      this.#hang = `the state machine of this node hangs in apply() of ${entries}`
      call.hangs = true
      onChange(true)
      this.#warn('hang', `${late}, although another voter has. Until it does, this node is not ready and does not count as a voter`)
    }
    // Repeat this, because the member may be elected again. It stays a candidate, since it may have the longest log.
    if (this.#hang !== undefined) group.standAside()
    return LOOK_MS
  }

  async #ask (voter: MemberId, suspect: Suspect): Promise<void> {
    const { group, clock, log, appliedBy } = this.init
    const { call, asking } = suspect
    if (voter === group.self || asking.has(voter)) return
    asking.add(voter)
    try {
      if (await appliedBy(voter, this.#repeater.signal) >= call.last) suspect.neededMs ??= clock.now() - call.since
    } catch (error) {
      log('%s has not said how far it has applied the log: %s', voter, messageOf(error))
    }
    asking.delete(voter)
  }

  #warn (kind: 'slow' | 'hang', trouble: string): void {
    const now = this.init.clock.now()
    if (now - this.#warnedAt[kind] < WARNING_MS) return
    this.#warnedAt[kind] = now
    this.init.calls.warn(`${trouble}. See docs/operating/failing-machine.md`)
  }
}
