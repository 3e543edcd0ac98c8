import { hasPrefix } from '../base/bytes.js'
import { RESERVATION_ROWS } from '../kv/commands/kv-types.js'
import { decodeKvCommand, encodeKvCommand } from '../kv/index.js'
import { leasesAttached } from '../kv/definitions/key-commands.js'
import { tellUses } from '../kv/definitions/kv-command.js'
import { operationOf } from '../kv/definitions/operations.js'
import { queueKeys } from '../kv/rules/queue-rows.js'
import { toSpan } from '../requests/protocol/spans.js'
import { semaphorePrefix } from '../recipes/shared/names.js'
import type { Query } from '../requests/protocol/queries.js'
import type { Uses } from '../kv/definitions/definition.js'
import type { Compare, KvCommand, TxnOp } from '../kv/commands/kv-types.js'
import type { KeySpan } from '../machine/types.js'

export { grantsLease, leasesOf } from '../kv/definitions/kv-command.js'

/** A right that a request needs: to one key, to all keys of a span, to at least one key (`some`), or as `admin` to the whole namespace. */
export type RequiredRight =
  | { readonly role: 'read' | 'write', readonly key: Uint8Array }
  | { readonly role: 'read' | 'write', readonly span: KeySpan }
  | { readonly role: 'read' | 'write', readonly some: string }
  | { readonly role: 'admin', readonly what: string }

const encoder = new TextEncoder()

/** Returns the rights that a command needs. It may also need rights to the keys of leases: see `leasesOf`. */
export function rightsForCommand (command: KvCommand): RequiredRight[] {
  const rights = new Rights()
  tellUses(rights, command)
  return rights.needed
}

/** Returns the key whose rights apply to a row. The reservation of a key has the rights of that key. */
function guardedKey (key: Uint8Array): Uint8Array {
  return key.length > RESERVATION_ROWS.length && hasPrefix(key, RESERVATION_ROWS) ? key.subarray(RESERVATION_ROWS.length) : key
}

/** Collects the rights to what a command uses. */
class Rights implements Uses {
  readonly needed: RequiredRight[] = []

  reads (key: Uint8Array): void { this.needed.push({ role: 'read', key: guardedKey(key) }) }
  writes (key: Uint8Array): void { this.needed.push({ role: 'write', key: guardedKey(key) }) }
  readsRange (span: KeySpan): void { this.needed.push({ role: 'read', span }) }
  deletesRange (span: KeySpan): void { this.needed.push({ role: 'write', span }) }
  /** With an empty prefix, the new key begins with a zero byte, and `toSpan` leaves such keys out. */
  appendsTo (prefix: Uint8Array): void {
    this.needed.push({ role: 'write', span: prefix.byteLength === 0 ? { from: prefix } : toSpan({ prefix }) })
  }

  /** The result shows the other tickets. A role that may write may also read. */
  joinsWaitQueue (prefix: Uint8Array): void { this.appendsTo(prefix) }
  queue (name: string): void { this.appendsTo(queueKeys(name).prefix) }
  itemId (): void {}
  value (): void {}
  writer (some: string): void { this.needed.push({ role: 'write', some }) }
  admin (what: string): void { this.needed.push({ role: 'admin', what }) }
  leader (what: string): void { this.admin(what) }
  comparisons (compare: readonly Compare[]): void { for (const { key } of compare) this.reads(key) }
  operations (ops: readonly TxnOp[]): void { for (const op of ops) operationOf(op).uses(this, op) }
  inner (command: Uint8Array): void { tellUses(this, decodeKvCommand(command)) }
}

/** Id of a lease that is never granted, because no group reaches this revision. */
const NO_SUCH_LEASE = Number.MAX_SAFE_INTEGER

/**
 * Replaces the leases that are not granted yet at `revision` by one that never exists. The id of a lease is a revision, so a peer could
 * guess it, and the lease could be granted to another peer between the check of the command and its turn in the log.
 */
export function withoutFutureLeases (command: KvCommand, revision: number): KvCommand {
  const replace = <T extends TxnOp> (op: T): T => leasesAttached([op]).some(id => id > revision) ? { ...op, lease: NO_SUCH_LEASE } : op
  switch (command.type) {
    case 'session': return { ...command, command: encodeKvCommand(withoutFutureLeases(decodeKvCommand(command.command), revision)) }
    case 'revoke': return { ...command, leases: command.leases.map(lease => lease > revision ? NO_SUCH_LEASE : lease) }
    case 'put': return replace(command)
    case 'batch': return { ...command, ops: command.ops.map(replace) }
    case 'txn': return { ...command, then: command.then.map(replace), else: command.else.map(replace) }
    default: return command
  }
}

/**
 * Returns the leases that a command gives up, with that of its session. Undefined if the command does anything else. The owner of these
 * leases needs no role for such a command: see `LeaseRights`.
 */
export function leasesGivenUp (command: KvCommand): readonly number[] | undefined {
  if (command.type === 'revoke') return command.leases.length === 1 && !command.expired ? command.leases : undefined
  if (command.type === 'queue-release') return (command.delay ?? 0) === 0 ? [command.lease] : undefined
  if (command.type !== 'session') return undefined
  const inner = leasesGivenUp(decodeKvCommand(command.command))
  return inner === undefined ? undefined : [command.lease, ...inner]
}

/** Returns the rights that a query needs. */
export function rightsForQuery (query: Query): RequiredRight[] {
  switch (query.type) {
    case 'row': return [{ role: 'read', key: query.key }]
    case 'rowsOf': return query.keys.map(key => ({ role: 'read', key }))
    case 'rows': case 'changes': return [{ role: 'read', span: query.span }]
    case 'keepAlive': return [{ role: 'write', some: 'keep leases alive' }]
    case 'absorbed': case 'leaseStatus': case 'leases': return [{ role: 'read', some: 'look at leases' }]
    case 'machine': return [{ role: 'read', span: { from: new Uint8Array(0) } }]
    case 'quota': return [{ role: 'read', some: 'see the quota' }]
    case 'items': return [{ role: 'write', span: toSpan({ prefix: queueKeys(query.queue).prefix }) }]
    case 'unattended': return [{ role: 'read', key: queueKeys(query.queue).counters }]
    case 'backlogs': return [{ role: 'read', span: toSpan({ prefix: '\0queue/' }) }]
    case 'tickets': return [{ role: 'read', span: toSpan({ prefix: semaphorePrefix(query.semaphore) }) }]
    // Each wait is also checked by itself.
    case 'updateWaits': case 'pollWaits': return [{ role: 'read', some: 'wait for changes or messages' }]
    case 'publish': return [{ role: 'write', key: encoder.encode(query.topic) }]
    case 'listen': return [{ role: 'read', key: encoder.encode(query.topic) }]
  }
}
