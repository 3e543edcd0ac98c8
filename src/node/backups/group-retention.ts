import { scheduledIn } from '../../backup/store/catalog.js'
import { groupIn } from '../../backup/store/event-markers.js'
import { isMadeUnderDefault } from '../../backup/store/layout.js'
import { describeKeep, isKept, isLower, unionOf } from '../../backup/store/retention.js'
import { ruleIn, ruleMarkerOf } from '../../backup/store/stored-rule.js'
import { warnOnce } from '../../base/warn.js'
import { BackupError } from '../../errors.js'
import type { ResolvedBackupOptions } from '../../api/backup-options.js'
import type { KeyOptions, PrunedGroup } from '../../backup/store/backup-store.js'
import type { BackupStore, Retention, StoredBackup } from '../../backup/store/index.js'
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
  /** Undefined until the first listing. */
  #hasBacklog: boolean | undefined

  constructor (private readonly init: GroupRetentionInit) {}

  /** Whether this member has started with backups that the last pruning should have deleted, and has not pruned since. */
  get hasBacklog (): boolean { return this.#hasBacklog === true }

  onListing (groups: readonly JudgedGroup[]): void {
    const { clusterId, options: { keep } } = this.init
    const group = groupIn(groups, clusterId)
    // Neither a new, lower `keep` nor the time since the last backup shows that a pruning has failed.
    const rule = unionOf(ruleIn(group.markers)?.keep ?? keep, keep)
    const times = scheduledIn(group).map(({ createdAt }) => Date.parse(createdAt))
    this.#hasBacklog ??= times.some((_, position) => position > 0 && !isKept(rule, position, times[0] - times[position - 1]))
  }

  /** Stores a scheduled backup. See `BackupStore.add`. */
  async add (stream: AsyncIterable<Uint8Array>, how: KeyOptions = {}): Promise<StoredBackup> {
    return await this.init.store.add(stream, { ...how, isUnderDefault: !this.init.options.isKeepGiven })
  }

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

  /**
   * Deletes old scheduled backups. See `BackupStore.prune`.
   *
   * @throws BackupError if this member has no `keep`, and cannot know which backups its user wants
   */
  async prune (how: KeyOptions = {}): Promise<void> {
    const { store, namespace, clusterId, options: { keep, isKeepGiven, everyMs } } = this.init
    let stored: Retention | undefined
    let doubt: string | undefined
    const deleted = await store.pruneBy(namespace, clusterId, group => {
      stored = group.rule?.keep
      if (isKeepGiven) return keep
      if (stored !== undefined) return unionOf(stored, keep)
      doubt = this.#doubtAbout(group)
      // The leftovers of interrupted writes are removed in any case.
      return doubt === undefined ? keep : { count: group.backups.length }
    }, { ...how, sparesManual: true })
    this.#hasBacklog = false
    if (doubt !== undefined) {
      this.#warn(doubt)
      throw new BackupError(`The backups ${doubt}`)
    }
    // Another member may have stored a higher rule after this one has joined.
    if (isKeepGiven && deleted.length > 0 && stored !== undefined && isLower(keep, stored, everyMs)) this.#warnOfLowering(stored)
  }

  /** Returns why the default must not be applied to a group without a readable rule. Undefined if it may be. */
  #doubtAbout ({ rule, backups }: PrunedGroup): string | undefined {
    const { count: usual = 1 } = this.init.options.keep
    if (rule === undefined ? countLeftByOthers(backups) <= usual + SURPLUS : backups.length <= usual) return undefined
    const cause = rule === undefined ? 'no rule of retention is stored with them' : `the name of their marker ${rule.marker} is damaged`
    return `are more than the default of ${usual}, and ${cause}. So this node deletes none. ` +
      `To store a rule, give it ${OPTION}: ${usual} for the default, or more to keep more`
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

/**
 * Returns the number of backups up to the newest one whose maker may have had a `keep`. Earlier backups count even if
 * they were made under the default, because that maker has kept them.
 */
function countLeftByOthers (newestFirst: readonly StoredBackup[]): number {
  const position = newestFirst.findIndex(backup => !isMadeUnderDefault(backup))
  return position === -1 ? 0 : newestFirst.length - position
}
