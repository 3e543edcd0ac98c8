/** Decides from the files of one namespace which group a restore takes. See docs/internals/backups.md. */
import { claimsIn, ORIGIN, overrulingOf, replacedBy, signOf } from './markers.js'
import type { BackupName, StoredBackup } from './layout.js'
import type { Claim } from './markers.js'

/**
 * The standing of a group among all that have backups of one namespace.
 *
 * - `current`: a restore takes its backups.
 * - `rival`: it is one of several groups that could be the right one, or has worked on after its deletion was marked. A restore needs a
 *   cluster id, until an operator chooses a group.
 * - `replaced`: a restore or recovery has made a new group of it, or an operator has chosen another one.
 * - `deleted`: it was deleted on purpose, or has merged into another group.
 */
export type BackupStanding = 'current' | 'rival' | 'replaced' | 'deleted'

/** The files of one group. */
export interface GroupFiles {
  readonly clusterId: string
  /** The newest first. */
  readonly backups: readonly StoredBackup[]
  /** Names of the other files. */
  readonly markers: ReadonlySet<string>
}

export interface JudgedClaim extends Claim {
  /**
   * - `holds`: nothing speaks against it.
   * - `outlived`: the group has a later backup.
   * - `disputed`: the group has left a sign of life.
   * - `overruled`: it has ended for good.
   */
  readonly state: 'holds' | 'outlived' | 'disputed' | 'overruled'
}

export interface JudgedGroup extends GroupFiles {
  /** The claims against the group. */
  readonly claims: readonly JudgedClaim[]
  /** Undefined if it has no backup here. */
  readonly standing: BackupStanding | undefined
}

/** A restored or recovered group takes its first revision from the clock, which gives more than this. Other groups count from 1. */
const LEAST_RESTORED_POSITION = 1e13
/** The clocks of two nodes may differ by this much before an old group seems to have outlived a restored group without markers. */
const CLOCK_TOLERANCE_MS = 5 * 60 * 1_000

export const isLiving = ({ standing }: Pick<JudgedGroup, 'standing'>): boolean => standing === 'current' || standing === 'rival'

/** An operator and the group's own pool know better than an earlier sign of life. Any other claim may come from a drill. */
export const isFinal = ({ kind, index, state }: JudgedClaim): boolean => state === 'holds' && (kind === 'dismissed' || index === Infinity)

export function hasClaim ({ claims }: Pick<JudgedGroup, 'claims'>, kind: Claim['kind'], state: JudgedClaim['state']): boolean {
  return claims.some(claim => claim.kind === kind && claim.state === state)
}

export function judge (files: readonly GroupFiles[]): JudgedGroup[] {
  const present = new Map(files.filter(({ backups }) => backups.length > 0).map(group => [group.clusterId, group]))
  const groups = files.map(group => {
    const claims = claimsAgainst(group, present)
    return { ...group, claims, standing: present.has(group.clusterId) ? ownStanding({ claims }) : undefined }
  })
  const living = groups.filter(isLiving).length
  // Two decisions at the same time can dismiss each other's group.
  const isDeadlock = living === 0 && !groups.some(({ standing }) => standing === 'deleted')
  return groups.map(group => {
    const isRival = isDeadlock ? group.standing !== undefined : living > 1 && isLiving(group)
    return isRival ? { ...group, standing: 'rival' } : group
  })
}

/** Returns the standing that a group has if no other one lives. */
function ownStanding (group: Pick<JudgedGroup, 'claims'>): BackupStanding {
  if (group.claims.some(isFinal)) return 'replaced'
  if (hasClaim(group, 'deleted', 'disputed')) return 'rival'
  if (hasClaim(group, 'replaced', 'disputed')) return group.claims.some(({ state }) => state === 'holds') ? 'rival' : 'current'
  // A pool's deletion also marks the earlier groups of the name. A restore of it must still find the last one.
  if (hasClaim(group, 'replaced', 'holds')) return 'replaced'
  return hasClaim(group, 'deleted', 'holds') ? 'deleted' : 'current'
}

/** The claims of a restored group count only once it has a backup. */
function claimsAgainst (group: GroupFiles, present: ReadonlyMap<string, GroupFiles>): JudgedClaim[] {
  const { markers, backups } = group
  const judged = (claim: Claim, isOutlived: boolean): JudgedClaim => {
    if (markers.has(overrulingOf(claim))) return { ...claim, state: 'overruled' }
    if (markers.has(signOf(claim))) return { ...claim, state: 'disputed' }
    return { ...claim, state: isOutlived ? 'outlived' : 'holds' }
  }
  const stored = claimsIn(markers).filter(({ by }) => by === undefined || present.has(by))
  const unmarked = [...present.values()].filter(other => seemsRestored(other, group) && !stored.some(({ by }) => by === other.clusterId))
  return [
    ...stored.map(claim => judged(claim, (backups.at(0)?.index ?? 0) > (claim.index ?? Infinity))),
    ...unmarked.map(other => judged({ name: replacedBy(other.clusterId), kind: 'replaced', by: other.clusterId }, outlives(group, other)))
  ]
}

/** A group that was restored or recovered before command set 9 does not know its origin. Only the jump of its numbers shows it. */
function seemsRestored ({ backups, markers }: GroupFiles, old: GroupFiles): boolean {
  if (markers.has(ORIGIN) || markers.has('dismissed') || old.markers.has(ORIGIN) || old.backups.length === 0) return false
  const first = positionOf(backups[backups.length - 1])
  return first >= LEAST_RESTORED_POSITION && first > positionOf(old.backups[0])
}

function outlives ({ backups: [last] }: GroupFiles, { backups, markers }: GroupFiles): boolean {
  // No tolerance here: a name that is created again at once, or a group that has absorbed the restored group, must not count as deleted.
  if (markers.has('deleted') && last.createdAt > backups[0].createdAt) return true
  return Date.parse(last.createdAt) > Date.parse(backups[backups.length - 1].createdAt) + CLOCK_TOLERANCE_MS
}

/** A recovered group goes on with the log of the old one, so only its revision jumps. */
const positionOf = ({ index, revision = 0 }: BackupName): number => Math.max(index, revision)
