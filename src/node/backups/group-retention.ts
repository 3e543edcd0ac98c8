import { groupIn } from '../../backup/store/event-markers.js'
import { describeKeep, isLower, unionOf } from '../../backup/store/retention.js'
import { ruleIn, ruleMarkerOf } from '../../backup/store/stored-rule.js'
import { warnOnce } from '../../base/warn.js'
import type { ResolvedBackupOptions } from '../../api/backup-options.js'
import type { KeyOptions, PrunedGroup } from '../../backup/store/backup-store.js'
import type { BackupStore, Retention } from '../../backup/store/index.js'
import type { JudgedGroup } from '../../backup/store/standing.js'
import type { TargetOptions } from '../../backup/store/target.js'
import type { Log } from '../../base/log.js'

/** Number of backups beyond its count that the default may leave: a member can stop before it prunes, and two can back up at once. */
const SURPLUS = 2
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
  /** Number of backups that this member has made since it last pruned. */
  #unpruned = 0

  constructor (private readonly init: GroupRetentionInit) {}

  onBackup (): void { this.#unpruned++ }

  /**
   * Returns whether {@link storeRule} has work to do. A member stores its rule once, or members that disagree would write markers for ever.
   * It does so again only if the target has lost the rule.
   */
  needsStoring (groups: readonly JudgedGroup[]): boolean {
    const { clusterId, options } = this.init
    const { markers } = groupIn(groups, clusterId)
    return options.isKeepGiven && (this.#marker === undefined || !markers.has(this.#marker) || ruleIn(markers)?.keep === undefined)
  }

  /** Makes this member's `keep` the rule of the group. `groups`: a fresh listing. */
  async storeRule (groups: readonly JudgedGroup[], how: TargetOptions = {}): Promise<void> {
    const { store, namespace, clusterId, options: { keep, everyMs } } = this.init
    const { serial = 0, marker, keep: before } = ruleIn(groupIn(groups, clusterId).markers) ?? {}
    if (before !== undefined && ruleMarkerOf(serial, before) === ruleMarkerOf(serial, keep)) {
      this.#marker = marker
      return
    }
    this.#marker = await store.markRule(namespace, clusterId, serial + 1, keep, how)
    if (before !== undefined && isLower(keep, before, everyMs)) this.#warnOfLowering(before)
  }

  /** Deletes old scheduled backups. See `BackupStore.prune`. */
  async prune (how: KeyOptions = {}): Promise<void> {
    const { store, namespace, clusterId, options: { keep, isKeepGiven, everyMs } } = this.init
    let stored: Retention | undefined
    const deleted = await store.pruneBy(namespace, clusterId, group => {
      stored = group.rule?.keep
      return isKeepGiven ? keep : this.#withoutKeep(group)
    }, { ...how, sparesManual: true })
    this.#unpruned = 0
    // Another member may have stored a higher rule after this one has joined.
    if (isKeepGiven && deleted.length > 0 && stored !== undefined && isLower(keep, stored, everyMs)) this.#warnOfLowering(stored)
  }

  /** Returns what a member with the default keeps. */
  #withoutKeep ({ rule, count }: PrunedGroup): Retention {
    const { keep } = this.init.options
    const { count: usual = 1 } = keep
    if (rule?.keep !== undefined) return unionOf(rule.keep, keep)
    if (count <= usual + (rule === undefined ? SURPLUS + this.#unpruned : 0)) return keep
    const cause = rule === undefined ? 'no rule of retention is stored with them' : `the name of their marker ${rule.marker} is damaged`
    this.#warn(`are more than the default of ${usual}, and ${cause}. So this node deletes none. To store a rule, give a node ${OPTION}`)
    return { count }
  }

  #warnOfLowering (before: Retention): void {
    this.#warn(`had the rule to keep ${describeKeep(before)}, and this node keeps ${describeKeep(this.init.options.keep)}, so it deletes ` +
      `older ones. If you did not mean that, give all nodes the same ${OPTION}`)
  }

  /** The namespaces of a pool share one warning, because they share the option. */
  #warn (predicate: string): void {
    const { store, namespace, options, log } = this.init
    const owner = options.pool === undefined ? namespace : `a namespace of ${namespace.slice(0, namespace.lastIndexOf('/'))}`
    log('the backups of %s %s', namespace, predicate)
    warnOnce('RAFTMESH_RETENTION', `The backups of ${owner} in ${store.location} ${predicate}`)
  }
}
