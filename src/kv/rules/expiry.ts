import { concat } from '../../base/bytes.js'
import { u64 } from '../../base/codec.js'
import { MAX_KEY_TTL } from '../commands/kv-types.js'
import { noteIfAppended } from './appended-keys.js'
import { clockRow, dueIn, DueKind, readTime, schedule, unschedule } from './clock.js'
import { deleteKey, putKey, runDelete } from './write-row.js'
import type { DueHandler } from './clock.js'
import type { CommandContext, KvOp, KvRow, RefusalReason, View } from '../commands/kv-types.js'

/**
 * The ttl of keys. A key with a ttl has an entry in the index of due times, and a row `\0clock/key/<key>` with its {@link Expiry}.
 *
 * A write without a ttl does not look at either. The expiry names a mod revision, so it stops to apply by itself, and is removed when it is
 * due. A write with a ttl replaces both, so a key never has more than one entry.
 *
 * A key exists until a tick deletes it. Reads do not hide it earlier, because the next leader's clock may be behind and show it again.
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
  const refusal = putKey(view, put, context)
  if (refusal === undefined) noteIfAppended(view, put.key, context)
  if (context.stamp === undefined) return refusal
  // Also without a ttl, because an earlier operation of this command may have set one under the same revision.
  if (refusal === undefined) setDueTime(view, put.key, put.ttl === undefined ? undefined : dueIn(view, context, put.ttl), context)
  return refusal
}

/** Writes a key again as it is, so that it gets its next version. */
export function rewriteKey (view: View, key: Uint8Array, context: CommandContext): void {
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
