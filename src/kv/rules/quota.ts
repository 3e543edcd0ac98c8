import { andThen, mayPauseAt } from '../../scheduling/steps.js'
import { byteString, hasPrefix, keyAfter, prefixEnd } from '../../base/bytes.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { CLOCK_ROWS } from './clock.js'
import { dropStaleExpiry } from './expiry.js'
import { isTimelineKey, QUEUE_ROWS } from './queue-rows.js'
import { ALL_TIMELINES, keysOfRow, needsCount, QUOTA_KEY, quotaAt, saveQuota } from './quota-record.js'
import type { Steps, Work } from '../../scheduling/steps.js'
import type { CommandContext, KvResult, KvRow, QuotaExcess, QuotaLimits, QuotaRecord, View } from '../commands/kv-types.js'

/**
 * The quota of a namespace. Usage is the number of rows, and the size of their keys and values. It does not depend on how a member stores
 * them, so all members refuse the same commands.
 *
 * Rows that are older than the quota are counted in steps, in key order. A write meanwhile subtracts the old row only if that was counted,
 * and always adds the new one. So the usage is never too high, and is exact when the count ends.
 *
 * From set 11 on, the timeline of an item counts with its bytes, but as no key. An older quota has counted timelines as keys, so further
 * steps subtract them. The record says how far they are, and the command set alone changes no usage.
 */

/** Maximum number of rows that one step counts, and the number that the command which sets the quota counts itself. */
export const MAX_COUNTED_ROWS = 1_000
export const FIRST_COUNTED_ROWS = 64
/** A step ends after values of this size. Its result then makes the leader ask for fewer rows, because the store reads all of them. */
const MAX_COUNTED_BYTES = 4 * 1024 * 1024
/** A command that changes more rows leaves stale expiries to the clock, because snapshots limit the changes of one revision. */
const MAX_TIDIED_ROWS = 100_000

const NOTHING = new Uint8Array(0)

export function countForQuota (view: View, limit: number, context: CommandContext): KvResult {
  const quota = quotaAt(view)
  if (limit < 1 || limit > MAX_COUNTED_ROWS) return { ok: false, reason: 'malformed' }
  const step = quota?.cursor === undefined ? subtractTimelines : countRows
  const count = quota !== undefined && needsCount(quota, context) ? step(view, quota, limit) : 0
  return { ok: true, type: 'counted', revision: context.revision, count }
}

export function setQuota (view: View, limits: QuotaLimits, context: CommandContext): KvResult {
  const quota = quotaAt(view)
  if (limits.bytes === undefined && limits.keys === undefined) {
    if (quota !== undefined) view.deleteRecord('answer', QUOTA_KEY)
  } else if (quota !== undefined) saveQuota(view, { ...quota, limits })
  else {
    const timelinesFrom = hasSet(context, NEEDED_SETS.uncountedTimes) ? undefined : ALL_TIMELINES
    countRows(view, { limits, bytes: 0, keys: 0, results: 0, since: view.revision, cursor: NOTHING, timelinesFrom }, FIRST_COUNTED_ROWS)
  }
  return { ok: true, type: 'written', revision: context.revision }
}

/** Counts the next rows, and saves the quota. Returns the number of rows that the cursor has passed. */
function countRows (view: View, quota: QuotaRecord, limit: number): number {
  const { rows, next } = readStep(view, { from: quota.cursor ?? NOTHING, limit })
  let { bytes, keys } = quota
  for (const row of rows) {
    if (isOfClock(row.key) || row.modRevision > quota.since) continue
    bytes += row.bytes
    keys += keysOfRow(quota, row.key)
  }
  saveQuota(view, { ...quota, bytes, keys, cursor: next })
  return rows.length
}

/** Subtracts the keys of the next timelines from a complete count, and saves the quota. Returns the number of rows that it has passed. */
function subtractTimelines (view: View, quota: QuotaRecord, limit: number): number {
  const { timelinesFrom = ALL_TIMELINES } = quota
  const { rows, next } = readStep(view, { from: timelinesFrom.length === 0 ? QUEUE_ROWS : timelinesFrom, to: prefixEnd(QUEUE_ROWS), limit })
  saveQuota(view, { ...quota, keys: quota.keys - rows.filter(({ key }) => isTimelineKey(key)).length, timelinesFrom: next })
  return rows.length
}

/** Returns the rows of one step, and the key at which the next one begins. That is undefined at the end of the range. */
function readStep (view: View, range: Parameters<View['rows']>[0]): { rows: SizedRow[], next: Uint8Array | undefined } {
  const found = view.rows({ ...range, withoutValues: true })
  const rows: SizedRow[] = []
  for (let read = 0; rows.length < found.length && read < MAX_COUNTED_BYTES;) {
    const { key, modRevision } = found[rows.length]
    const bytes = key.length + (view.valueBytes(key) ?? 0)
    rows.push({ key, modRevision, bytes })
    read += bytes
  }
  const isDone = rows.length === found.length && found.length < range.limit
  return { rows, next: isDone ? undefined : keyAfter(rows[rows.length - 1].key) }
}

/** The rows of the clock do not count, because no program can delete them. A key or an item has at most two of them. */
const isOfClock = (key: Uint8Array): boolean => hasPrefix(key, CLOCK_ROWS)

/** Runs a command in a namespace that has a quota, and updates the usage. If it `isLimited`, it may not make the usage exceed a limit. */
export function runMetered (view: View, isLimited: boolean, context: CommandContext, run: (view: View) => Work<KvResult>): Work<KvResult> {
  const meter = new MeteredView(view)
  return view.attempt(() => andThen(run(meter), result => updateUsage(view, meter, isLimited, result, context)))
}

function * updateUsage (view: View, meter: MeteredView, isLimited: boolean, result: KvResult, context: CommandContext): Steps<KvResult> {
  const quota = result.ok && meter.touched.size > 0 ? quotaAt(view) : undefined
  if (quota === undefined) return result
  const { grown, added } = yield * measure(view, quota, meter.touched.values())
  const excess = isLimited ? excessOf(quota, less(grown, meter.excused), less(added, meter.excused)) : undefined
  if (excess !== undefined) return { ok: false, reason: 'quota-exceeded', excess }
  if (added.bytes !== 0 || added.keys !== 0) {
    saveQuota(view, { ...quota, bytes: quota.bytes + added.bytes, keys: quota.keys + added.keys })
  }
  if (meter.touched.size > MAX_TIDIED_ROWS) return result
  // Otherwise a program could fill the disk with the expiries of keys that it has deleted.
  let count = 0
  for (const { key, modRevision } of meter.touched.values()) {
    if (mayPauseAt(count++)) yield
    if (modRevision !== 0) dropStaleExpiry(view, key, context)
  }
  return result
}

interface Amount { bytes: number, keys: number }

const less = (amount: Amount, part: Amount): Amount => ({ bytes: amount.bytes - part.bytes, keys: amount.keys - part.keys })

/** A row with the size of its key and value. `modRevision` is 0 if it does not exist. */
interface SizedRow { readonly key: Uint8Array, readonly modRevision: number, readonly bytes: number }

/** `grown`: the change of the state. `added`: the change of the usage, which is larger if rows were not counted yet. */
function * measure (view: View, quota: QuotaRecord, touched: Iterable<SizedRow>): Steps<{ grown: Amount, added: Amount }> {
  const { since, cursor } = quota
  const [grown, added] = [{ bytes: 0, keys: 0 }, { bytes: 0, keys: 0 }]
  const add = (amount: Amount, bytes: number, keys: number): void => {
    amount.bytes += bytes
    amount.keys += keys
  }
  let count = 0
  for (const { key, modRevision, bytes } of touched) {
    if (mayPauseAt(count++)) yield
    const row = view.rowMetadata(key)
    // A part of the command was undone.
    if ((row?.modRevision ?? 0) === modRevision) continue
    const keys = keysOfRow(quota, key)
    if (modRevision !== 0) {
      add(grown, -bytes, -keys)
      if (cursor === undefined || modRevision > since || Buffer.compare(key, cursor) < 0) add(added, -bytes, -keys)
    }
    if (row === undefined) continue
    const size = key.length + (view.valueBytes(key) ?? 0)
    add(grown, size, keys)
    add(added, size, keys)
  }
  return { grown, added }
}

function excessOf (quota: QuotaRecord, grown: Amount, added: Amount): QuotaExcess | undefined {
  for (const unit of ['bytes', 'keys'] as const) {
    const limit = quota.limits[unit] ?? Infinity
    if (grown[unit] > 0 && quota[unit] + added[unit] > limit) return { unit, limit, used: quota[unit], needed: added[unit] }
  }
  return undefined
}

/** A view that notes the state of each row before the command first changes it. */
class MeteredView implements View {
  readonly touched = new Map<string, SizedRow>()
  readonly excused: Amount = { bytes: 0, keys: 0 }

  constructor (private readonly view: View) {}

  get hasQuota (): boolean { return this.view.hasQuota }
  get floors (): View['floors'] { return this.view.floors }
  get leases (): number { return this.view.leases }
  get writes (): number { return this.view.writes }
  get compacted (): number { return this.view.compacted }
  set compacted (revision: number) { this.view.compacted = revision }
  get revision (): number { return this.view.revision }
  set revision (revision: number) { this.view.revision = revision }

  putRow (row: KvRow): void {
    this.#touch(row.key)
    this.view.putRow(row)
  }

  deleteRow (key: Uint8Array): void {
    this.#touch(key)
    this.view.deleteRow(key)
  }

  row (key: Uint8Array): KvRow | undefined { return this.view.row(key) }
  rowMetadata (key: Uint8Array): KvRow | undefined { return this.view.rowMetadata(key) }
  valueBytes (key: Uint8Array): number | undefined { return this.view.valueBytes(key) }
  rows (...range: Parameters<View['rows']>): KvRow[] { return this.view.rows(...range) }
  record (...at: Parameters<View['record']>): Uint8Array | undefined { return this.view.record(...at) }
  records (...range: Parameters<View['records']>): ReturnType<View['records']> { return this.view.records(...range) }
  putRecord (...record: Parameters<View['putRecord']>): void { this.view.putRecord(...record) }
  deleteRecord (...at: Parameters<View['deleteRecord']>): void { this.view.deleteRecord(...at) }
  attempt (run: () => Work<KvResult>): Work<KvResult> { return this.view.attempt(run) }
  leasesOf (owner: string): number { return this.view.leasesOf(owner) }
  leaseOfClaim (claim: string): number | undefined { return this.view.leaseOfClaim(claim) }

  #touch (key: Uint8Array): void {
    const name = byteString(key)
    if (this.touched.has(name) || isOfClock(key)) return
    const modRevision = this.view.rowMetadata(key)?.modRevision ?? 0
    this.touched.set(name, { key, modRevision, bytes: modRevision === 0 ? 0 : key.length + (this.view.valueBytes(key) ?? 0) })
  }
}
