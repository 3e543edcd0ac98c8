import { WrittenRow } from '../commands/applied-change.js'
import { noteDeleted, versionBase } from './key-floors.js'
import { attach, detach } from './leases.js'
import type { CommandContext, KvOp, KvResult, KvRow, RefusalReason, View } from '../commands/kv-types.js'

/** Writes a key. Returns the reason if it is refused; nothing is changed then. `writes`: by how much its version rises. */
export function putKey (
  view: View, { key, value, lease = 0 }: Omit<Extract<KvOp, { type: 'put' }>, 'type'>, { revision, time }: CommandContext, writes = 1
): RefusalReason | undefined {
  const before = view.rowMetadata(key)
  const held = before?.lease ?? 0
  if (lease !== held) {
    const refusal = lease === 0 ? undefined : attach(view, lease, key)
    if (refusal !== undefined) return refusal
    if (held !== 0) detach(view, held, key)
  }
  const { createRevision, version } = before ?? { createRevision: revision, version: 0 }
  view.putRow(new WrittenRow(key, value, createRevision, revision, versionBase(view, key, version) + writes, lease, time))
  return undefined
}

/** Runs a program's delete, or the expiry of its key. Returns whether the key existed. */
export function runDelete (view: View, key: Uint8Array, context: CommandContext): boolean {
  const row = view.rowMetadata(key)
  if (row !== undefined) deleteFound(view, key, row, context)
  return row !== undefined
}

/** Like {@link runDelete}, for a row that was read already. */
export function deleteFound (view: View, key: Uint8Array, { version, lease }: KvRow, context: CommandContext): void {
  noteDeleted(view, key, version, context)
  dropRow(view, key, lease)
}

/** Deletes a row of a queue or of the clock. Returns whether it existed. */
export function deleteKey (view: View, key: Uint8Array): boolean {
  const row = view.rowMetadata(key)
  if (row === undefined) return false
  dropRow(view, key, row.lease)
  return true
}

/** Deletes a row that exists, and detaches it from its lease (0: none). */
export function dropRow (view: View, key: Uint8Array, lease: number): void {
  if (lease !== 0) detach(view, lease, key)
  view.deleteRow(key)
}

/** Returns the result of a command that has only a revision to report, or its refusal. */
export function written ({ revision }: CommandContext, refusal?: RefusalReason): KvResult {
  return refusal === undefined ? { ok: true, type: 'written', revision } : { ok: false, reason: refusal }
}
