import * as fc from 'fast-check'
import { encodeKvCommand } from '../../src/kv/definitions/kv-command.js'
import { MAX_LISTED_VALUE } from '../../src/kv/rules/wait-queue.js'
import { ticketKey } from './kv-model.js'
import type { Compare, KvOp, TxnOp } from '../../src/kv/commands/kv-types.js'
import type { ModelCommand } from './kv-model.js'

const key = fc.constantFrom('a', 'ab', 'b', 'c', '\0x').map(name => new Uint8Array(Buffer.from(name)))
const value = fc.constantFrom('', '1', '2').map(text => new Uint8Array(Buffer.from(text)))
/** Every run begins with three grants, so 1 to 3 are valid leases until they are revoked. Later ids may be valid by chance. */
const lease = fc.integer({ min: 1, max: 6 })
const small = fc.integer({ min: 0, max: 8 })
const signed = fc.integer({ min: -2, max: 2 })
const type = <T extends string>(name: T): fc.Arbitrary<T> => fc.constant(name)

const op: fc.Arbitrary<KvOp> = fc.oneof(fc.record({ type: type('put'), key, value }), fc.record({ type: type('put'), key, value, lease }), fc.record({ type: type('delete'), key }))
const txnOp: fc.Arbitrary<TxnOp> = fc.oneof(
  { arbitrary: op, weight: 3 }, fc.record({ type: type('get'), key }), fc.record({ type: type('append'), prefix: key, value, lease }, { requiredKeys: ['type', 'prefix', 'value'] }),
  fc.record({ type: type('replace'), key, value }),
  fc.record({ type: type('increment'), key, by: signed, min: signed, max: signed }, { requiredKeys: ['type', 'key', 'by'] }),
  fc.record({ type: fc.constantFrom('scan', 'count'), from: key, to: key, limit: fc.nat(3) }, { requiredKeys: ['type', 'from', 'limit'] }),
  fc.record({ type: type('delete-range'), from: key, to: key, limit: fc.nat(3) }, { requiredKeys: ['type', 'from'] }))
const compare: fc.Arbitrary<Compare> = fc.oneof(
  fc.record({ target: fc.constantFrom('version', 'create', 'mod', 'lease'), key, relation: fc.constantFrom('=', '!=', '<', '>'), operand: small }),
  fc.record({ target: type('counter'), key, relation: fc.constantFrom('=', '!=', '<', '>'), operand: signed }),
  fc.record({ target: type('value'), key, relation: type('='), operand: value }))
const txn = fc.record({ type: type('txn'), compare: fc.array(compare, { maxLength: 2 }), then: fc.array(txnOp, { maxLength: 5 }), else: fc.array(txnOp, { maxLength: 5 }) })
/** Few claims, so that joins are repeated and cancelled. The first line may also have a key that is no ticket. */
const claim = fc.nat(3).map(byte => new Uint8Array(16).fill(byte))
const prefix = fc.constantFrom('\0x', '\0l').map(name => new Uint8Array(Buffer.from(name)))
const join = fc.record({
  type: type('line-join'), claim, prefix, ttl: fc.constantFrom(1000, 2000), withValues: fc.boolean(), peer: fc.constantFrom('', 'peer'),
  value: fc.constantFrom(0, 1, MAX_LISTED_VALUE, MAX_LISTED_VALUE + 1).map(length => new Uint8Array(length).fill(7))
})
const uniformJoin = join.map(command => ({ ...command, uniform: true as const }))
  .chain(command => fc.constantFrom(command, { ...command, brief: true as const }))
const cancel = fc.record({ type: type('line-cancel'), claim, ttl: fc.constant(3000) })
/** A program writes to the key of a ticket itself, before or after the join. */
const ticket = fc.tuple(prefix, fc.integer({ min: 5, max: 9 })).map(([line, id]) => ticketKey(line, id))
const ticketOp = fc.oneof(fc.record({ type: type('put'), key: ticket, value, lease }, { requiredKeys: ['type', 'key', 'value'] }), fc.record({ type: type('delete'), key: ticket }))
const lineCommand = fc.oneof({ arbitrary: join, weight: 4 }, uniformJoin, cancel, { arbitrary: ticketOp, weight: 2 })
/** Commands without a session. */
export const plainCommands = fc.oneof(
  { arbitrary: op, weight: 4 }, { arbitrary: fc.record({ type: type('batch'), ops: fc.array(op, { maxLength: 5 }) }), weight: 2 }, { arbitrary: txn, weight: 4 },
  fc.record({ type: type('grant'), ttl: fc.constant(1000) }), fc.record({ type: type('revoke'), leases: fc.array(lease, { maxLength: 3 }), expired: fc.boolean() }),
  fc.record({ type: type('compact'), revision: fc.nat(40) }), { arbitrary: lineCommand, weight: 4 })
/** Session commands with few different numbers, so that there are late copies and old acknowledgements. */
export const sessionCommands = fc.tuple(fc.integer({ min: 1, max: 3 }), fc.nat(5), fc.nat(5), fc.nat(7), plainCommands)
  .map(([lease, a, b, other, command]): ModelCommand => ({
    type: 'session', lease, sequence: Math.max(a, b), acknowledged: Math.min(a, b), ...(other === 0 ? { secret: Uint8Array.of(1) } : {}), command
  }))
const filled: ModelCommand = { type: 'batch', ops: ['a', 'ab', 'b', 'c'].map(name => ({ type: 'put', key: new Uint8Array(Buffer.from(name)), value: Uint8Array.of(0) })) }
export const grant: ModelCommand = { type: 'grant', ttl: 1000 }
/** Lists with little else than commands of waiting lines, so that their rare cases occur. */
export const lineCommandLists = fc.array(fc.oneof({ arbitrary: lineCommand, weight: 5 }, plainCommands), { minLength: 10, maxLength: 25 }).map(list => [grant, grant, grant, filled, ...list])
/** Lists of commands that begin with three leases and four keys. */
export const commandLists = fc.array(fc.oneof<Array<fc.Arbitrary<ModelCommand>>>(plainCommands, sessionCommands), { maxLength: 40 }).map(list => [grant, grant, grant, filled, ...list])
const setQuota = fc.record({ type: type('quota-set'), limits: fc.record({ bytes: fc.nat(60), keys: fc.nat(8) }, { requiredKeys: [] }) })
/** Like {@link commandLists}, with a small quota that changes now and then. */
export const quotaCommandLists = fc.tuple(
  setQuota,
  fc.array(fc.oneof<Array<fc.Arbitrary<ModelCommand>>>(plainCommands, plainCommands, plainCommands, sessionCommands, setQuota), { minLength: 10, maxLength: 25 })
)
  .map(([first, list]) => [grant, grant, grant, filled, first, ...list])

export const bytesOf = (command: ModelCommand): Uint8Array => encodeKvCommand(command.type === 'session' ? { ...command, command: encodeKvCommand(command.command) } : command)
