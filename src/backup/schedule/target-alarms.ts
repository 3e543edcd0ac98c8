import type { BackupReport } from './backup-record.js'
import type { Clock } from '../../base/async/clock.js'

/** Longest time between two looks during an alarm or after a failure, in ms. An operator's decision ends a rivalry within it. */
const ALARMED_MS = 60_000
/** Longest time between two looks otherwise, in ms. */
const CALM_MS = 24 * 60 * 60_000
const MAX_MESSAGE = 2_000

type Findings = Pick<BackupReport, 'rivalry' | 'placeFault' | 'isUnpruned'> // `placeFault` is the wire's name for a fault of the target

const isAlarming = ({ rivalry, placeFault }: Findings): boolean => (rivalry ?? placeFault) !== undefined

/** The troubles that a group has although its backups succeed, as one member knows them. Members may have different targets. */
export class TargetAlarms {
  /** Why this member's last attempt to delete old backups has failed. */
  unpruned: string | undefined
  /** Why this member could not look for its last backup. */
  unreachable: string | undefined
  /** A backup that was gone. The new one may be on a bare mount point, so the alarm lasts until this monotonic time. */
  loss: { readonly message: string, readonly until: number } | undefined
  #rivalry: string | undefined
  /** The alarms of other members, by peer id. */
  readonly #heard = new Map<string, Findings>()
  #announced: Findings = {}
  #isHearsayOld = false
  #lookedAt = -Infinity
  #hasLookFailed = false

  constructor (private readonly clock: Clock) {}

  get own (): Findings {
    const loss = this.loss !== undefined && this.clock.now() < this.loss.until ? this.loss.message : undefined
    const isUnpruned = this.unreachable === undefined && this.unpruned !== undefined
    return { rivalry: this.#rivalry, placeFault: this.unreachable ?? this.unpruned ?? loss, isUnpruned }
  }

  get rivalry (): string | undefined { return [this.own, ...this.#heard.values()].find(({ rivalry }) => rivalry !== undefined)?.rivalry }
  get isRaised (): boolean { return this.#heard.size > 0 || isAlarming(this.own) }

  /** Whether the members should exchange reports: to pass on a change, or to learn whether another member's alarm goes on. */
  get needsExchange (): boolean {
    const { rivalry, placeFault } = this.own
    return this.#isHearsayOld || rivalry !== this.#announced.rivalry || placeFault !== this.#announced.placeFault
  }

  /** Returns the time until the next look at the group's standing. */
  dueInMs (everyMs: number): number {
    return Math.max(0, this.#lookedAt + Math.min(everyMs, this.isRaised || this.#hasLookFailed ? ALARMED_MS : CALM_MS) - this.clock.now())
  }

  async look (findRivalry: () => Promise<string | undefined>): Promise<void> {
    this.#hasLookFailed = true
    try {
      this.#rivalry = await findRivalry()
      this.#hasLookFailed = false
    } finally {
      this.#lookedAt = this.clock.now()
      this.#isHearsayOld = this.#heard.size > 0 && this.#rivalry === undefined
    }
  }

  hear (peer: string, { rivalry, placeFault, isUnpruned }: Findings): void {
    const findings = { rivalry: rivalry?.slice(0, MAX_MESSAGE), placeFault: placeFault?.slice(0, MAX_MESSAGE), isUnpruned }
    if (isAlarming(findings)) this.#heard.set(peer, findings)
    else this.#heard.delete(peer)
  }

  /** Takes over the failed pruning of a member that no longer responds. This member's own attempt then decides on the alarm. */
  inheritPruning (responds: (peer: string) => boolean): void {
    for (const [peer, { placeFault, isUnpruned }] of this.#heard) {
      if (!responds(peer) && isUnpruned === true) this.unpruned ??= placeFault
    }
  }

  /** Notes that `sent` went to all members, before their reports are heard. A member that is gone could never end its alarm. */
  onExchange (sent: Findings): void {
    this.#announced = sent
    this.#isHearsayOld = false
    this.#heard.clear()
  }
}
