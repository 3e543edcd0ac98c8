import { scheduledIn } from '../store/catalog.js'
import { groupIn } from '../store/event-markers.js'
import { describeKeep, isKept, isLower, unionOf } from '../store/retention.js'
import { ruleIn, ruleMarkerOf } from '../store/stored-rule.js'
import { warnOnce } from '../../base/warn.js'
import { BackupError } from '../../errors.js'
import type { ResolvedBackupOptions } from '../../api/backup-options.js'
import type { KeyOptions } from '../store/backup-store.js'
import type { BackupStore, Retention } from '../store/index.js'
import type { JudgedGroup } from '../store/standing.js'
import type { StoredRule } from '../store/stored-rule.js'
import type { TargetOptions } from '../store/target.js'
import type { Log } from '../../base/log.js'

/** A member without `keep` leaves at least this many backups, because a low stored rule may be one that the user has removed. */
const LEAST_COUNT = 24
const ALL: Retention = { count: Infinity }
const OPTION = 'backups.keep (--backup-keep)'

export interface GroupRetentionInit {
  readonly store: BackupStore
  readonly namespace: string
  readonly clusterId: string
  readonly options: Omit<ResolvedBackupOptions, 'to'>
  readonly log: Log
}

/** One member's part in the retention of its group's backups: stores the rule that its user gave, or else obeys the stored one. */
export class GroupRetention {
  /** The marker in which this member has stored or found its rule. */
  #marker: string | undefined
  /** Undefined until the first listing. */
  #hasBacklog: boolean | undefined

  constructor (private readonly init: GroupRetentionInit) {}

  /** Whether this member has started with backups that the last pruning should have deleted, and has not pruned since. */
  get hasBacklog (): boolean { return this.#hasBacklog === true }

  onListing (groups: readonly JudgedGroup[]): void {
    const group = groupIn(groups, this.init.clusterId)
    const stored = ruleIn(group.markers)
    const own = this.#retentionUnder(stored)
    // Neither a new, lower `keep` nor the time since the last backup shows that a pruning has failed.
    const rule = unionOf(stored?.keep ?? own, own)
    const times = scheduledIn(group).map(({ createdAt }) => Date.parse(createdAt))
    this.#hasBacklog ??= times.some((_, position) => position > 0 && !isKept(rule, position, times[0] - times[position - 1]))
  }

  /**
   * Returns whether {@link storeRule} has work to do. A member stores its rule once, or members that disagree would write markers for ever.
   * It does so again only if the target has lost the rule.
   */
  needsStoring (groups: readonly JudgedGroup[]): boolean {
    const { clusterId, options } = this.init
    const { markers } = groupIn(groups, clusterId)
    if (options.keep === undefined) return false
    return this.#marker === undefined || !markers.has(this.#marker) || ruleIn(markers)?.keep === undefined
  }

  /** Makes this member's `keep` the rule of the group. `groups`: a fresh listing. */
  async storeRule (groups: readonly JudgedGroup[], how: TargetOptions = {}): Promise<void> {
    const { store, namespace, clusterId, options: { keep, everyMs } } = this.init
    if (keep === undefined) return
    const { serial = 0, marker, keep: before } = ruleIn(groupIn(groups, clusterId).markers) ?? {}
    if (before !== undefined && ruleMarkerOf(serial, before) === ruleMarkerOf(serial, keep)) {
      this.#marker = marker
      return
    }
    this.#marker = await store.markRule(namespace, clusterId, serial + 1, keep, how)
    if (before !== undefined && isLower(keep, before, everyMs)) this.#warnOfLowering(before, keep)
  }

  /**
   * Deletes old scheduled backups. See `BackupStore.prune`.
   *
   * @throws BackupError if this member has no `keep`, and cannot read the stored rule
   */
  async prune (how: KeyOptions = {}): Promise<void> {
    const { store, namespace, clusterId, options: { keep, everyMs } } = this.init
    let stored: Retention | undefined
    let damaged: string | undefined
    // The leftovers of interrupted writes are removed in any case.
    const deleted = await store.pruneBy(namespace, clusterId, ({ rule, backups }) => {
      stored = rule?.keep
      if (keep === undefined && stored === undefined && backups.length > LEAST_COUNT) damaged = rule?.marker
      return damaged === undefined ? this.#retentionUnder(rule) : ALL
    }, { ...how, sparesManual: true })
    this.#hasBacklog = false
    if (damaged !== undefined) {
      throw new BackupError(`The name of their marker ${damaged} is damaged, so this node deletes none. To store a rule, give it ${OPTION}`)
    }
    if (keep === undefined || stored === undefined) return
    // Another member may have stored a higher rule after this one has joined.
    if (deleted.length > 0 && isLower(keep, stored, everyMs)) this.#warnOfLowering(stored, keep)
  }

  #retentionUnder (rule: StoredRule | undefined): Retention {
    return this.init.options.keep ?? (rule === undefined ? ALL : unionOf(rule.keep ?? {}, { count: LEAST_COUNT }))
  }

  /** The namespaces of a pool share one warning, because they share the option. */
  #warnOfLowering (before: Retention, keep: Retention): void {
    const { store, namespace, options, log } = this.init
    const owner = options.pool === undefined ? namespace : `a namespace of ${namespace.slice(0, namespace.lastIndexOf('/'))}`
    const predicate = `had the rule to keep ${describeKeep(before)}, and this node keeps ${describeKeep(keep)}, so it deletes ` +
      `older ones. If you did not mean that, give all nodes the same ${OPTION}`
    log('the backups of %s %s', namespace, predicate)
    warnOnce('RAFTMESH_RETENTION', `The backups of ${owner} in ${store.location} ${predicate}`)
  }
}
