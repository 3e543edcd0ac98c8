import { decodeBundle, decodeKvCommand, encodeBundle, encodeKvCommand, isBundle } from '../../machine/index.js'
import { queueKeys } from '../../machine/kv/rules/queue-rows.js'
import { toSpan } from '../protocol/spans.js'
import type { Query } from '../protocol/queries.js'
import type { KvCommand, TxnOp } from '../../machine/kv/commands/kv-types.js'
import type { KeySpan } from '../../machine/types.js'

/** A right that a request needs: to one key, to all keys of a span, to at least one key (`some`), or as `admin` to the whole namespace. */
export type RequiredRight =
  | { readonly role: 'read' | 'write', readonly key: Uint8Array }
  | { readonly role: 'read' | 'write', readonly span: KeySpan }
  | { readonly role: 'read' | 'write', readonly some: string }
  | { readonly role: 'admin', readonly what: string }

const encoder = new TextEncoder()

/** Returns the rights that a command needs. It may also need rights to the keys of leases: see {@link leasesOf}. */
export function rightsForCommand (command: KvCommand): RequiredRight[] {
  switch (command.type) {
    case 'put': case 'delete': return [{ role: 'write', key: command.key }]
    case 'batch': return command.ops.map(({ key }) => ({ role: 'write', key }))
    case 'txn': {
      const reads = command.compare.map(({ key }): RequiredRight => ({ role: 'read', key }))
      // Both branches, because it is known only later which one is executed.
      return [...reads, ...[...command.then, ...command.else].map(rightForOperation)]
    }
    case 'grant': return [{ role: 'write', some: 'grant leases' }]
    case 'revoke': return [{ role: 'write', some: 'revoke leases' }]
    // The result shows the other tickets. A role that may write may also read.
    case 'line-join': return [{ role: 'write', span: toSpan({ prefix: command.prefix }) }]
    // Only the peer that has joined knows the claim.
    case 'line-cancel': return [{ role: 'write', some: 'leave a line' }]
    case 'quota-set': case 'quota-count': return [{ role: 'admin', what: 'set the quota' }]
    case 'compact': return [{ role: 'admin', what: 'compact history' }]
    case 'import': case 'raise': return [{ role: 'admin', what: 'import the state of another group' }]
    case 'require': return [{ role: 'admin', what: 'require a version of the members' }]
    case 'stamped': case 'tick': case 'date-tick': return [{ role: 'admin', what: 'advance the clock' }]
    case 'session': return rightsForCommand(decodeKvCommand(command.command))
    case 'owned': return [{ role: 'admin', what: 'grant leases for another peer' }]
    default: return [rightToQueue(command.queue)]
  }
}

/**
 * Returns the leases that a command revokes or attaches keys to. The peer needs the right to all keys of these leases: see `LeaseRights`.
 */
export function leasesOf (command: KvCommand): readonly number[] {
  switch (command.type) {
    case 'session': return leasesOf(decodeKvCommand(command.command))
    case 'revoke': return command.leases
    case 'put': return attachedTo([command])
    case 'batch': return attachedTo(command.ops)
    case 'txn': return attachedTo([...command.then, ...command.else])
    default: return []
  }
}

/** Id of a lease that is never granted, because no group reaches this revision. */
const NO_SUCH_LEASE = Number.MAX_SAFE_INTEGER

/**
 * Replaces the leases that are not granted yet at `revision` by one that never exists. The id of a lease is a revision, so a peer could
 * guess it, and the lease could be granted to another peer between the check of the command and its turn in the log.
 */
export function withoutFutureLeases (command: KvCommand, revision: number): KvCommand {
  const replace = <T extends TxnOp> (op: T): T => attachedTo([op]).some(lease => lease > revision) ? { ...op, lease: NO_SUCH_LEASE } : op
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
  if (command.type === 'queue-release') return [command.lease]
  if (command.type !== 'session') return undefined
  const inner = leasesGivenUp(decodeKvCommand(command.command))
  return inner === undefined ? undefined : [command.lease, ...inner]
}

/** Returns whether the command may grant a lease. The lease then counts for the client that sent the command. */
export function grantsLease (command: KvCommand): boolean {
  if (command.type === 'session') return grantsLease(decodeKvCommand(command.command))
  if (command.type === 'line-join' || command.type === 'line-cancel') return true
  return command.type === 'grant' || command.type === 'queue-take'
}

/** Returns the command of a client so that a lease that it grants counts for `owner`. In a bundle, each command is looked at. */
export function withOwner (command: Uint8Array, owner: string): Uint8Array {
  if (isBundle(command)) return encodeBundle(decodeBundle(command).map(one => withOwner(one, owner)))
  return grantsLease(decodeKvCommand(command)) ? encodeKvCommand({ type: 'owned', owner, command }) : command
}

const attachedTo = (ops: readonly TxnOp[]): number[] => ops.flatMap(op => {
  return (op.type === 'put' || op.type === 'append') && (op.lease ?? 0) !== 0 ? [op.lease as number] : []
})

/** Returns the rights that a query needs. */
export function rightsForQuery (query: Query): RequiredRight[] {
  switch (query.type) {
    case 'row': return [{ role: 'read', key: query.key }]
    case 'rowsOf': return query.keys.map(key => ({ role: 'read', key }))
    case 'rows': case 'changes': return [{ role: 'read', span: query.span }]
    case 'keepAlive': return [{ role: 'write', some: 'keep leases alive' }]
    case 'leaseStatus': case 'leases': return [{ role: 'read', some: 'look at leases' }]
    case 'quota': return [{ role: 'read', some: 'see the quota' }]
    case 'publish': return [{ role: 'write', key: encoder.encode(query.topic) }]
    case 'listen': return [{ role: 'read', key: encoder.encode(query.topic) }]
  }
}

const rightToQueue = (name: string): RequiredRight => ({ role: 'write', span: toSpan({ prefix: queueKeys(name).prefix }) })

function rightForOperation (op: TxnOp): RequiredRight {
  switch (op.type) {
    case 'get': return { role: 'read', key: op.key }
    case 'scan': case 'count': return { role: 'read', span: op }
    case 'delete-range': return { role: 'write', span: op }
    // With an empty prefix, the new key begins with a zero byte, and `toSpan` leaves such keys out.
    case 'append': return { role: 'write', span: op.prefix.byteLength === 0 ? { from: op.prefix } : toSpan({ prefix: op.prefix }) }
    case 'push': case 'ack': return rightToQueue(op.queue)
    default: return { role: 'write', key: op.key }
  }
}
