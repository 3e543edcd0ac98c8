import { concat, hasPrefix, utf8Bytes } from '../../base/bytes.js'
import { Reader, u64, Writer } from '../../base/codec.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { decodeJumps, encodeJumps } from '../commands/jumps.js'
import { CRON_ROOT } from '../commands/kv-types.js'
import type { CommandContext, KeyFloors, View } from '../commands/kv-types.js'

/**
 * The key of the record of the {@link KeyFloors} in the table `answer`. A row would not do: programs could delete it, and quotas count
 * rows. Only a group with command set 15 has it.
 */
export const FLOORS_KEY = concat(u64(0), Uint8Array.of(0x76))

/** The key of the record of the jumps in the table `answer`, oldest first. Only a group with command set 16 has it. */
export const JUMPS_KEY = concat(u64(0), Uint8Array.of(0x6a))

const NO_FLOORS: KeyFloors = { deleted: 0, jumped: 0, appended: 0 }
const CRON_JOBS = utf8Bytes(`${CRON_ROOT}job/`)

/** Covers the writes that have no revision of their own. One command can write a key many times. */
const MARGIN = 1_000_000_000
/** A merge that keeps failing jumps at each attempt. */
const MAX_JUMPS = 1_000

export function decodeFloors (value: Uint8Array | undefined): KeyFloors {
  if (value === undefined) return NO_FLOORS
  const input = new Reader(value)
  return { deleted: input.u64(), jumped: input.u64(), appended: input.u64() }
}

const encodeFloors = ({ deleted, jumped, appended }: KeyFloors): Uint8Array => new Writer().u64(deleted).u64(jumped).u64(appended).finish()

/** Raises one floor, and never lowers it. */
export function raiseKeyFloor (view: View, name: keyof KeyFloors, number: number): void {
  const { floors } = view
  if (number > floors[name]) view.putRecord('answer', FLOORS_KEY, encodeFloors({ ...floors, [name]: number }))
}

/** Returns whether programs hold the versions of a row as conditions. The other rows of recipes count their writes with the version. */
export const hasUniqueVersions = (key: Uint8Array): boolean => key[0] !== 0 || hasPrefix(key, CRON_JOBS)

/** Returns the number above which the next version of a row lies. `version` is 0 for a new row. */
export function versionBase (view: View, key: Uint8Array, version: number): number {
  if (!hasUniqueVersions(key)) return version
  const { deleted, jumped } = view.floors
  return Math.max(version === 0 ? deleted : version, jumped)
}

/** Notes the last version of a row that is deleted, so that no later row of its name gets it again. */
export function noteDeleted (view: View, key: Uint8Array, version: number, context: CommandContext): void {
  if (hasUniqueVersions(key) && hasSet(context, NEEDED_SETS.keyFloors)) raiseKeyFloor(view, 'deleted', version)
}

/**
 * Makes the next version of each key higher than `above`, and than all versions that this group has used. Notes the jump for the readers
 * of configurations and event logs. `to` is the revision after the command.
 */
export function jumpVersions (view: View, above: number, context: CommandContext, to = context.revision): void {
  const { deleted, jumped } = view.floors
  const reached = Math.max(deleted, jumped, view.revision)
  const floor = above > reached ? above : reached + MARGIN
  raiseKeyFloor(view, 'jumped', floor)
  if (!hasSet(context, NEEDED_SETS.notedJumps)) return
  const jumps = [...decodeJumps(view.record('answer', JUMPS_KEY)), { from: context.revision, to, floor }]
  view.putRecord('answer', JUMPS_KEY, encodeJumps(jumps.slice(-MAX_JUMPS)))
}

/**
 * Returns the record with which a group begins when its command set changes at `revision`, or undefined if it needs none. Older rules have
 * not noted the versions of deleted keys, so any that the group can have reached counts as used.
 */
export function floorsAtUpgrade (from: number, to: number, revision: number): Uint8Array | undefined {
  const begins = from < NEEDED_SETS.keyFloors && to >= NEEDED_SETS.keyFloors
  return begins && revision > 0 ? encodeFloors({ ...NO_FLOORS, deleted: revision + MARGIN }) : undefined
}
