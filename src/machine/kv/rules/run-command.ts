import { checkCommandSet } from '../../../base/command-set.js'
import { decodeKvCommand, KvCommandError } from '../commands/kv-command.js'
import { decodeKvResult, encodeKvRefused, encodeKvResult } from '../commands/kv-result.js'
import { runStamped } from './clock.js'
import { runPut } from './expiry.js'
import { grant } from './leases.js'
import { runLineCommand } from './line.js'
import { adoptQueueId, runQueueCommand } from './queue.js'
import { runMetered, runQuotaCommand } from './quota.js'
import { revoke } from './revoke.js'
import { runSession } from './sessions.js'
import { runDateTick, runTick } from './tick.js'
import { runBatch, runTxn } from './txn.js'
import { deleteKey } from './write-row.js'
import type { CommandContext, KvCommand, KvResult, RefusalReason, View } from '../commands/kv-types.js'

/**
 * Runs an encoded command and returns its encoded result. Changes of the view last in any case: a refused command has made none, but its
 * session remembers the refusal.
 *
 * Throws only what the view throws, and ProtocolVersionError at a `require` of a newer version. Invalid bytes are a refusal.
 */
export function runEncoded (view: View, bytes: Uint8Array, context: CommandContext): Uint8Array {
  try {
    return runAndEncode(view, decodeKvCommand(bytes), context)
  } catch (error) {
    if (error instanceof KvCommandError) return encodeKvRefused(error.reason)
    throw error
  }
}

/** Like {@link runEncoded}, for a decoded command. */
export function runAndEncode (view: View, command: KvCommand, context: CommandContext): Uint8Array {
  switch (command.type) {
    case 'session': return runSession(view, command, inner => runEncoded(view, inner, context))
    case 'owned': return runEncoded(view, command.command, { ...context, owner: command.owner })
    case 'stamped': return runStamped(view, command.stamp, context, timed => runEncoded(view, command.command, timed))
    default: {
      const before = view.writes
      const result = view.hasQuota
        ? runMetered(view, command, context, metered => runCommand(metered, command, context))
        : runCommand(view, command, context)
      return encodeKvResult(view.writes === before && result.ok ? { ...result, revision: view.revision } : result)
    }
  }
}

/** Runs a decoded command and returns its result. */
export function runCommand (view: View, command: KvCommand, context: CommandContext): KvResult {
  switch (command.type) {
    case 'session': case 'owned': case 'stamped': return decodeKvResult(runAndEncode(view, command, context))
    // Commands of one key check first and change afterwards, so they need no `attempt`. Most commands are of this kind.
    case 'put': return written(runPut(view, command, context), context)
    case 'delete':
      deleteKey(view, command.key)
      return written(undefined, context)
    case 'grant': return written(grant(view, command.ttl, context), context)
    case 'tick': return runTick(view, context)
    case 'date-tick': return runDateTick(view, command.date, context)
    case 'compact': return compact(view, command.revision, context)
    case 'raise':
      view.revision = Math.max(view.revision, command.revision)
      return compact(view, command.revision, context)
    case 'require':
      checkCommandSet(command.version)
      return written(undefined, context)
    case 'revoke': return revoke(view, command.leases, context, command.noted)
    default: return view.attempt(() => runMany(view, command, context))
  }
}

/** Commands that need no `attempt`, because they check before they change anything. */
type Plain =
  | 'session' | 'owned' | 'stamped' | 'tick' | 'date-tick' | 'put' | 'delete' | 'grant' | 'compact' | 'raise' | 'require' | 'revoke'

function runMany (view: View, command: Exclude<KvCommand, { type: Plain }>, context: CommandContext): KvResult {
  switch (command.type) {
    case 'batch': return runBatch(view, command.ops, context)
    case 'txn': return runTxn(view, command, context)
    case 'line-join': case 'line-cancel': return runLineCommand(view, command, context)
    case 'quota-set': case 'quota-count': return runQuotaCommand(view, command, context)
    case 'import': return runImport(view, command, context)
    default: return runQueueCommand(view, command, context)
  }
}

function runImport (view: View, { txn, pushes, ids = [] }: Extract<KvCommand, { type: 'import' }>, context: CommandContext): KvResult {
  // The entry's time is the time of the import, not of the original writes. A later merge must not take the values for new ones.
  const done = runTxn(view, txn, { ...context, time: undefined })
  if (!done.ok) return done
  const holds = done.type === 'txn' && done.succeeded
  for (const push of holds ? pushes : []) {
    const pushed = runQueueCommand(view, push, context)
    if (!pushed.ok) return pushed
  }
  for (const id of holds ? ids : []) adoptQueueId(view, id, context)
  return { ok: true, type: 'counted', revision: context.revision, count: holds ? 1 : 0 }
}

function written (refusal: RefusalReason | undefined, { revision }: CommandContext): KvResult {
  return refusal === undefined ? { ok: true, type: 'written', revision } : { ok: false, reason: refusal }
}

/** Compacts the history up to `revision`. An earlier compaction is never undone. */
function compact (view: View, revision: number, context: CommandContext): KvResult {
  if (revision > view.revision) return { ok: false, reason: 'future-revision' }
  view.compacted = Math.max(view.compacted, revision)
  return written(undefined, context)
}
