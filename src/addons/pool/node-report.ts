import { messageOf } from '../../errors.js'
import { POOL_VERSION } from './directory.js'
import type { CopyCondition } from './copy-health.js'
import type { NodeRecord, Presence } from './directory.js'
import type { PoolPorts } from './ports.js'

/** Maximum number of names in each list of a presence. */
const MAX_REPORTED = 100
/** Maximum length of the text of a failure in the directory. */
const MAX_FAILURE_LENGTH = 500
/** The free space is reported again when it has changed by this part, and by at least {@link LEAST_CHANGE} bytes. */
const CHANGE_PART = 1 / 10
const LEAST_CHANGE = 1 << 20
/** A shortage is reported as over or milder only after this time, in ms. The free space may cross a limit again and again. */
const RECOVERED_MS = 3_000
/** A node is avoided while it has less free space than this many times its reserve. */
const AMPLE_RESERVES = 2
/** A node is avoided for this long after a shortage or a stuck copy, in ms. The time doubles if trouble comes back, up to the maximum. */
const AVOIDED_MS = 10 * 60_000
const MAX_AVOIDED_MS = 24 * 60 * 60_000
/** A node whose disk has been stalled for this long does not plan, in ms. */
const PLANNER_STALL_MS = 10_000
const SEVERITY = { ok: 0, short: 1, full: 2 }

export interface ReportedCopy extends CopyCondition { readonly name: string, readonly isWished: boolean }

/** Makes the value of this node's presence. The value stays the same through small changes, because each new one is a write. */
export class NodeReport {
  #disk: Presence['disk']
  /** The last time at which the disk was at least as short as reported. */
  #confirmedAt = 0
  #avoidedMs = AVOIDED_MS
  #troubledAt = -Infinity
  #stalledSince: number | undefined

  constructor (
    private readonly ports: Pick<PoolPorts, 'clock' | 'disk' | 'isDiskStalled'> & { readonly raft: Pick<PoolPorts['raft'], 'failure'> },
    private readonly repairMs: number
  ) {}

  /** Returns what the node's record says in place of a presence, if its store has failed or has been stalled for `repairAfter`. */
  failure (): Pick<NodeRecord, 'failure' | 'lost'> | undefined {
    const { failure } = this.ports.raft
    if (failure !== undefined) return { failure: messageOf(failure).slice(0, MAX_FAILURE_LENGTH) }
    return this.#stalledMs() >= this.repairMs ? { failure: 'its disk does not finish its writes', lost: true } : undefined
  }

  /** Returns whether this node may be the planner. Its own member of the directory may show it old rows otherwise. */
  mayPlan (): boolean { return this.failure() === undefined && this.#stalledMs() < PLANNER_STALL_MS }

  presence (copies: readonly ReportedCopy[]): Presence {
    const disk = this.#lookAtDisk()
    const [failed, stuck] = [copies.filter(({ failure }) => failure !== undefined), copies.filter(({ isStuck }) => isStuck)]
    const namesOf = (some: readonly ReportedCopy[]): string[] | undefined =>
      some.length === 0 ? undefined : some.slice(0, MAX_REPORTED).map(({ name }) => name)
    const isTight = disk !== undefined && disk.freeBytes < AMPLE_RESERVES * disk.reserveBytes
    const wasTroubled = this.#remember(stuck.length > 0 || (disk !== undefined && disk.state !== 'ok'))
    return {
      copies: copies.filter(({ isWished }) => isWished).length,
      diskStalled: this.ports.isDiskStalled() || undefined,
      version: POOL_VERSION,
      disk,
      failed: namesOf(failed),
      failedCount: failed.length === 0 ? undefined : failed.length,
      failure: failed.at(0)?.failure?.slice(0, MAX_FAILURE_LENGTH),
      stuck: namesOf(stuck),
      avoided: wasTroubled || isTight || failed.length > 0 || undefined
    }
  }

  #stalledMs (): number {
    const now = this.ports.clock.now()
    this.#stalledSince = this.ports.isDiskStalled() ? this.#stalledSince ?? now : undefined
    return now - (this.#stalledSince ?? now)
  }

  #lookAtDisk (): Presence['disk'] {
    const { state = 'ok', freeBytes, reserveBytes = 0 } = this.ports.disk() ?? {}
    if (freeBytes === undefined) return this.#disk = undefined
    const [before, now] = [this.#disk, this.ports.clock.now()]
    if (before === undefined || SEVERITY[state] >= SEVERITY[before.state]) this.#confirmedAt = now
    else if (now - this.#confirmedAt < RECOVERED_MS) return before
    const isSame = before?.state === state &&
      Math.abs(freeBytes - before.freeBytes) < Math.max(LEAST_CHANGE, before.freeBytes * CHANGE_PART)
    return this.#disk = isSame ? before : { state, freeBytes, reserveBytes }
  }

  /** Returns whether the node has had trouble lately. The balance would otherwise bring back the copies that have caused it. */
  #remember (isTroubled: boolean): boolean {
    const now = this.ports.clock.now()
    const calmMs = now - this.#troubledAt
    if (!isTroubled) return calmMs < this.#avoidedMs
    if (calmMs > 2 * MAX_AVOIDED_MS) this.#avoidedMs = AVOIDED_MS
    else if (calmMs >= this.#avoidedMs) this.#avoidedMs = Math.min(MAX_AVOIDED_MS, 2 * this.#avoidedMs)
    this.#troubledAt = now
    return true
  }
}
