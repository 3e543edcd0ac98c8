import { createHash } from 'node:crypto'
import type { Request } from '../../wire/index.js'

export type BackupReport = NonNullable<Request['backupReport']>
export type BackupRecord = NonNullable<BackupReport['record']>

/** A record with the time of its backup, in ms since 1970 by this member's clock. */
export interface DatedRecord extends BackupRecord { readonly at: number }

/** Identifies a member's applied state. Entries such as that of a new leader change only the `index`. */
export interface StateVersion {
  readonly index: number
  /** The revision of the built-in KV. */
  readonly revision?: number | undefined
  /** For a state machine of the program's own: no entry after this one has changed it. */
  readonly changedIndex?: number | undefined
  /** See `BackupRecord.settings`. */
  readonly settings: string
}

/** Begins the message of a failed pruning. Members of 0.8.0 recognize the fault by it. */
export const UNPRUNED = 'old backups were not deleted'

/** Adds the fields that a report of 0.8.0 lacks. Such a member reports a failure at once, so the first report of it dates it. */
export function completeReport (report: BackupReport): BackupReport {
  if (report.isUnpruned !== undefined) return report
  const message = report.failure ?? report.placeFault
  const lastFailure = message === undefined ? undefined : { message, ageMs: 0, id: 0 }
  return { ...report, isUnpruned: report.placeFault?.startsWith(UNPRUNED) === true, lastFailure }
}

/** Returns a short hash of values that JSON can encode. */
export function hashOf (...values: unknown[]): string {
  return createHash('sha256').update(JSON.stringify(values)).digest('hex').slice(0, 32)
}

/** Returns whether a backup has everything of a state. */
export function contains (record: BackupRecord, { index, revision, changedIndex = Infinity, settings }: StateVersion): boolean {
  if (index <= record.index) return true
  return settings === record.settings && (revision === undefined ? changedIndex <= record.index : revision === record.revision)
}

/** Orders records in the same way on all members. */
export function isNewer (record: BackupRecord, other: BackupRecord | undefined): boolean {
  if (other === undefined) return true
  const difference = record.index - other.index || record.serial - other.serial || record.request - other.request
  return difference === 0 ? record.maker > other.maker : difference > 0
}
