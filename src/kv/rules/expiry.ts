import { concat } from '../../base/bytes.js'
import { u64 } from '../../base/codec.js'
import { MAX_KEY_TTL } from '../commands/kv-types.js'
import { noteIfAppended } from './appended-keys.js'
import { clockRow, DUE_ROWS, dueIn, DueKind, readTime, schedule, unschedule } from './clock.js'
import { deleteFound, deleteKey, putKey, runDelete } from './write-row.js'
import type { DueHandler } from './clock.js'
import type { CommandContext, KvOp, KvRow, RefusalReason, View } from '../commands/kv-types.js'

/**
 * The ttl of keys. A key with a ttl has an entry in the index of due times, and a row `\0clock/key/<key>` with its {@link Expiry}.
 *
 * A write without a ttl changes neither. The expiry names a mod revision, so it stops to apply by itself, and is removed when it is
 * due. A write with a ttl replaces both, so a key never has more than one entry.
 *
 * A key is absent once the stored time has reached its due time, although a tick deletes it only later. The leader stamps every command
 * of keys that may meet such a key. The command deletes those that it names, or finds in its ranges. Reads leave them out:
 * see local/expiry-wait.ts. Before command set 16, a key exists until it is deleted.
 */
export interface Expiry { readonly due: number, readonly modRevision: number }

export const EXPIRY_ROWS = clockRow('key/')
export const expiryKey = (key: Uint8Array): Uint8Array => concat(EXPIRY_ROWS, key)

/** Returns the ttl with which a copy of a key lives as long as the key, which is due at `due`. */
export const ttlAt = (due: number, now: number): number => Math.min(Math.max(1, due - now), MAX_KEY_TTL)

export const decodeExpiry = (value: Uint8Array): Expiry => ({ due: readTime(value), modRevision: readTime(value, 8) })

function expiryOf (view: Pick<View, 'row'>, key: Uint8Array): Expiry | undefined {
  const row = view.row(expiryKey(key))
  return row === undefined ? undefined : decodeExpiry(row.value)
}

/** Returns the time at which a row expires, or undefined if it is permanent. */
export function dueTimeOf (view: Pick<View, 'row'>, { key, modRevision }: Pick<KvRow, 'key' | 'modRevision'>): number | undefined {
  const expiry = expiryOf(view, key)
  return expiry?.modRevision === modRevision ? expiry.due : undefined
}

/** Returns whether a row has expired at `time`. Without a time, none has. */
export function isExpiredAt (view: Pick<View, 'row'>, row: Pick<KvRow, 'key' | 'modRevision'>, time: number | undefined): boolean {
  return time !== undefined && (dueTimeOf(view, row) ?? Infinity) <= time
}

/** Returns the key whose expiry an entry of the index of due times stands for. Undefined for an entry of another kind. */
export function keyOfEntry (entry: Uint8Array): Uint8Array | undefined {
  return entry[DUE_ROWS.length + 8] === DueKind.key ? entry.subarray(DUE_ROWS.length + 9) : undefined
}

/** Returns whether a row has expired at the time of a command, and counts it if so. */
export function meetsExpired (
  view: Pick<View, 'row'>, row: Pick<KvRow, 'key' | 'modRevision'>, { stamp, expired }: CommandContext
): boolean {
  if (expired === undefined || !isExpiredAt(view, row, stamp?.now)) return false
  expired.count++
  return true
}

/** Deletes a key that has expired, before a command uses it. If the command then writes it, watches get only that write. */
export function dropIfExpired (view: View, key: Uint8Array, context: CommandContext): void {
  const row = context.expired === undefined ? undefined : view.rowMetadata(key)
  if (row !== undefined && meetsExpired(view, { key, modRevision: row.modRevision }, context)) deleteFound(view, key, row, context)
}

/** Sets the time at which a key expires that this command has written. Undefined makes it permanent. */
export function setDueTime (view: View, key: Uint8Array, due: number | undefined, context: CommandContext): void {
  const before = expiryOf(view, key)?.due
  if (before !== undefined && before !== due) unschedule(view, { due: before, kind: DueKind.key, subject: key })
  if (due === undefined) {
    if (before !== undefined) deleteKey(view, expiryKey(key))
    return
  }
  putKey(view, { key: expiryKey(key), value: concat(u64(due), u64(context.revision)) }, context)
  if (before !== due) schedule(view, { due, kind: DueKind.key, subject: key }, context)
}

/** Removes the expiry of a key that was deleted or written again, without waiting until it is due. */
export function dropStaleExpiry (view: View, key: Uint8Array, context: CommandContext): void {
  const expiry = expiryOf(view, key)
  if (expiry !== undefined && expiry.modRevision !== view.rowMetadata(key)?.modRevision) setDueTime(view, key, undefined, context)
}

/** Runs a program's put, which may have a ttl. Returns the reason if it is refused; nothing is changed then. */
export function runPut (view: View, put: Extract<KvOp, { type: 'put' }>, context: CommandContext): RefusalReason | undefined {
  if (context.stamp === undefined && put.ttl !== undefined) return 'malformed'
  dropIfExpired(view, put.key, context)
  const refusal = putKey(view, put, context)
  if (refusal !== undefined) return refusal
  noteIfAppended(view, put.key, context)
  if (put.ttl !== undefined) setDueTime(view, put.key, dueIn(view, context, put.ttl), context)
  else if (mustRemoveExpiry(view, put.key, context)) setDueTime(view, put.key, undefined, context)
  return undefined
}

/**
 * An earlier operation of a stamped command may have given the key a ttl under the same revision. From command set 16 on, older expiries
 * are left to the clock: any batch can be stamped, and three changes for each of its puts might not fit into a snapshot.
 */
function mustRemoveExpiry (view: View, key: Uint8Array, { stamp, expired, revision }: CommandContext): boolean {
  return stamp !== undefined && (expired === undefined || expiryOf(view, key)?.modRevision === revision)
}

/** Writes a key again as it is, so that it gets its next version. */
export function rewriteKey (view: View, key: Uint8Array, context: CommandContext): void {
  dropIfExpired(view, key, context)
  const row = view.row(key)
  if (row === undefined) return
  const due = dueTimeOf(view, row)
  putKey(view, row, { ...context, time: row.modTime })
  setDueTime(view, key, due, context)
}

/** Deletes a key whose time is over, unless it was written again. */
export const expireKey: DueHandler = (view, { due, subject: key }, context) => {
  const expiry = expiryOf(view, key)
  if (expiry?.due !== due) return 0
  deleteKey(view, expiryKey(key))
  if (key.length > 0 && view.rowMetadata(key)?.modRevision === expiry.modRevision) runDelete(view, key, context)
  return 2 * key.length
}
