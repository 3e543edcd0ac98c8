import * as fc from 'fast-check'
import { encodeKvCommand } from '../../src/kv/definitions/kv-command.js'
import { MAX_SESSION_SECRET } from '../../src/kv/commands/kv-types.js'
import { count } from './arbitraries.js'
import { bytesUpTo } from './support.js'
import type { Compare, KvChange, KvCommand, KvEvent, KvOp, KvResult, KvRow, QueueCommand, QueueItem, RefusalReason, TxnOp, TxnOpResult } from '../../src/kv/commands/kv-types.js'

const key = fc.uint8Array({ minLength: 1, maxLength: 20 })
const value = bytesUpTo(200)
const some = fc.integer({ min: 1, max: 300 })
const lease = fc.oneof(some, fc.maxSafeNat().map(id => id + 1 > Number.MAX_SAFE_INTEGER ? id : id + 1))
const type = <T extends string>(name: T): fc.Arbitrary<T> => fc.constant(name)

const queue = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 }).filter(name => !name.includes('\0'))

const op: fc.Arbitrary<KvOp> = fc.oneof(
  fc.record({ type: type('put'), key, value, ttl: some }),
  fc.record({ type: type('put'), key, value }), fc.record({ type: type('put'), key, value, lease }), fc.record({ type: type('delete'), key }))

const result = fc.oneof(value, fc.constantFrom('too-large', 'quota', 'disk', 'invalid'))

const txnOp: fc.Arbitrary<TxnOp> = fc.oneof(
  op,
  fc.record({ type: type('push'), queue, value, priority: count, delay: fc.constant(0), at: fc.integer({ min: 1, max: 2 ** 50 }) }),
  fc.record({ type: type('push'), queue, id: key, value, priority: count, delay: count }, { requiredKeys: ['type', 'queue', 'value', 'priority', 'delay'] }),
  fc.record({ type: type('ack'), queue, lease: count, sequence: count }),
  fc.record({ type: type('ack'), queue, lease: count, sequence: count, result }),
  fc.record({ type: type('replace'), key, value }), fc.record({ type: type('touch'), key, ttl: some }),
  fc.record({ type: type('increment'), key, by: fc.maxSafeInteger(), ttl: some, min: fc.maxSafeInteger(), max: fc.maxSafeInteger() }, { requiredKeys: ['type', 'key', 'by'] }),
  fc.record({ type: type('scan'), from: bytesUpTo(20), to: bytesUpTo(20), limit: count, withoutValues: fc.constant(true) }, { requiredKeys: ['type', 'from', 'limit'] }),
  fc.record({ type: type('count'), from: bytesUpTo(20), to: bytesUpTo(20), limit: count }, { requiredKeys: ['type', 'from'] }),
  fc.record({ type: type('get'), key, withoutValue: fc.constant(true) }, { requiredKeys: ['type', 'key'] }),
  fc.record({ type: type('delete-range'), from: bytesUpTo(20), to: bytesUpTo(20), limit: count }, { requiredKeys: ['type', 'from'] }),
  fc.record({ type: type('append'), prefix: key, value, lease }, { requiredKeys: ['type', 'prefix', 'value'] }))

const compare: fc.Arbitrary<Compare> = fc.oneof(
  fc.record({ target: fc.constantFrom('version', 'create', 'mod', 'lease'), key, relation: fc.constantFrom('=', '!=', '<', '>'), operand: count }),
  fc.record({ target: type('counter'), key, relation: fc.constantFrom('=', '!=', '<', '>'), operand: fc.maxSafeInteger() }),
  fc.record({ target: type('value'), key, relation: type('='), operand: value }))

const items = fc.array(count, { maxLength: 6 })

const queueCommand: fc.Arbitrary<QueueCommand> = fc.oneof(
  fc.record({ type: type('queue-push'), queue, id: bytesUpTo(20), value }, { requiredKeys: ['type', 'queue', 'value'] }),
  fc.record({ type: type('queue-take'), queue, limit: count, visibility: count }),
  fc.record({
    type: type('queue-take'), queue, limit: count, visibility: count,
    taker: fc.record({ claim: fc.uint8Array({ minLength: 16, maxLength: 16 }), repeated: fc.boolean(), worker: fc.string() })
  }),
  fc.record({ type: fc.constantFrom('queue-ack', 'queue-release'), queue, lease: count, items }),
  fc.record({ type: type('queue-release'), queue, lease: count, items, untried: fc.constant(true) }),
  fc.record({ type: type('queue-release'), queue, lease: count, items, untried: fc.boolean(), delay: count }),
  fc.record({ type: type('queue-ack'), queue, lease: count, items, result }),
  fc.record({ type: type('queue-keep'), queue, count, age: count }, { requiredKeys: ['type', 'queue'] }),
  fc.record({ type: type('queue-progress'), queue, lease: count, sequence: count, value }),
  fc.record({ type: type('queue-prune'), queue, to: count }),
  fc.record({
    type: type('queue-fail'), queue, lease: count, sequence: count, final: fc.boolean(), delay: count, worker: fc.string(), message: fc.string(),
    stack: fc.string(), age: count, interrupted: fc.constant(true as const)
  }),
  fc.record({ type: type('queue-promote'), queue, from: count, to: count }),
  fc.record({ type: type('queue-dead-rules'), queue, maxExpiries: count, count, age: count }, { requiredKeys: ['type', 'queue'] }),
  fc.record({
    type: type('queue-swap-keep'), queue, setting: fc.constantFrom('keep', 'keepDead'),
    expected: fc.record({ count, age: count }, { requiredKeys: [] }), changes: fc.record({ count, age: count }, { requiredKeys: [] })
  }),
  fc.record({ type: type('queue-erase'), queue, sequence: count }),
  fc.record({ type: type('queue-redrive'), queue, limit: count }),
  fc.record({ type: fc.constantFrom('queue-discard', 'queue-remove', 'queue-retry'), queue, items }),
  fc.record({ type: type('queue-fail'), queue, lease: count, sequence: count, final: fc.boolean(), delay: count, worker: fc.string(), message: fc.string() }),
  fc.record({ type: type('queue-limit'), queue, paused: count, concurrency: count, rate: count, period: count }, { requiredKeys: ['type', 'queue'] }),
  fc.record({ type: type('queue-purge'), queue, table: fc.constantFrom('ready', 'delayed', 'taken', 'dead'), from: count, to: count }),
  fc.record({ type: type('queue-delete'), queue, to: count }),
  fc.record({ type: type('queue-configure'), queue, maxAttempts: count, maxLength: count, dedupe: count }, { requiredKeys: ['type', 'queue'] }))

const plainCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  op, fc.record({ type: type('batch'), ops: fc.array(op, { maxLength: 8 }) }),
  fc.record({ type: type('txn'), compare: fc.array(compare, { maxLength: 4 }), then: fc.array(txnOp, { maxLength: 6 }), else: fc.array(txnOp, { maxLength: 4 }) }),
  fc.record({ type: type('grant'), ttl: count }),
  fc.record({ type: type('grant'), ttl: count, claim: fc.uint8Array({ minLength: 16, maxLength: 16 }) }),
  fc.record({ type: type('revoke'), leases: fc.array(lease, { maxLength: 6 }), expired: fc.boolean() }),
  fc.record({
    type: type('line-join'), claim: fc.uint8Array({ minLength: 16, maxLength: 16 }), ttl: count, withValues: fc.boolean(), peer: fc.constantFrom('', 'peer'),
    prefix: key.map(rest => Uint8Array.of(0, ...rest)), value
  }),
  fc.record({ type: type('line-cancel'), claim: fc.uint8Array({ minLength: 16, maxLength: 16 }), ttl: count }),
  fc.record({
    type: type('line-join'), claim: fc.uint8Array({ minLength: 16, maxLength: 16 }), ttl: count, withValues: fc.boolean(), peer: fc.constant(''),
    prefix: key.map(rest => Uint8Array.of(0, ...rest)), value, uniform: fc.constant(true as const)
  }).chain(join => fc.constantFrom(join, { ...join, brief: true as const })),
  fc.record({ type: type('tick') }),
  fc.record({ type: type('shared-tick'), date: fc.integer({ min: 0, max: 2 ** 50 }), entries: fc.array(value, { maxLength: 3 }) }, { requiredKeys: ['type', 'entries'] }),
  fc.record({ type: type('date-tick'), date: fc.integer({ min: 0, max: 2 ** 50 }) }),
  fc.record({ type: type('revoke'), leases: fc.array(lease, { maxLength: 6 }), expired: fc.constant(true), noted: fc.constant(true as const) }),
  fc.record({ type: type('compact'), revision: count }),
  fc.record({ type: type('raise'), revision: count }),
  fc.record({ type: type('raise'), revision: count, absorbed: fc.constant(true as const) }),
  fc.record({ type: type('raise'), revision: count, sequences: fc.constant(true as const) }),
  fc.record({ type: type('jump-versions'), above: count }),
  fc.record({ type: type('rewrite'), key }),
  fc.record({ type: type('require'), version: count }),
  fc.record({
    type: type('import'),
    txn: fc.record({ type: type('txn'), compare: fc.array(compare, { maxLength: 4 }), then: fc.array(txnOp, { maxLength: 6 }), else: fc.array(txnOp, { maxLength: 4 }) }),
    pushes: fc.array(fc.record({ type: type('queue-push'), queue, id: bytesUpTo(20), value }, { requiredKeys: ['type', 'queue', 'value'] }), { maxLength: 4 }),
    ids: fc.array(fc.record({ queue, id: bytesUpTo(20) }), { maxLength: 4 })
  }, { requiredKeys: ['type', 'txn', 'pushes'] }),
  queueCommand)

const notOwned: fc.Arbitrary<KvCommand> = fc.oneof(
  { arbitrary: plainCommand, weight: 9 },
  {
    weight: 2,
    arbitrary: fc.tuple(lease, count, count, fc.option(fc.uint8Array({ minLength: 1, maxLength: MAX_SESSION_SECRET }), { nil: undefined }), plainCommand)
      .map(([lease, a, b, secret, command]): KvCommand => ({
        type: 'session', lease, sequence: Math.max(a, b), acknowledged: Math.min(a, b), ...(secret === undefined ? {} : { secret }),
        command: encodeKvCommand(command)
      }))
  })

/** Commands of all kinds that can be encoded. */
export const kvCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  { arbitrary: notOwned, weight: 9 },
  { weight: 3, arbitrary: fc.record({ type: type('stamped'), stamp: fc.record({ now: fc.nat(2_000), wall: count, term: count }), command: notOwned.map(encodeKvCommand) }) },
  { weight: 1, arbitrary: fc.tuple(fc.string({ minLength: 1, maxLength: 40 }), notOwned).map(([owner, command]): KvCommand => ({ type: 'owned', owner, command: encodeKvCommand(command) })) })

const row: fc.Arbitrary<KvRow> = fc.record({ key, value, createRevision: count, modRevision: count, version: count, lease: count })

const opResult: fc.Arbitrary<TxnOpResult> = fc.oneof(
  fc.record({ type: type('push'), sequence: count, fresh: fc.boolean() }), fc.record({ type: type('ack') }),
  fc.record({ type: type('put') }), fc.record({ type: type('delete'), deleted: count }), fc.record({ type: type('append'), key }),
  fc.record({ type: type('replace') }), fc.record({ type: type('touch'), touched: fc.boolean() }),
  fc.record({ type: type('increment'), value: fc.maxSafeInteger(), ttl: some }),
  fc.record({ type: type('increment'), value: fc.maxSafeInteger() }), fc.record({ type: type('count'), count }),
  fc.record({ type: type('scan'), rows: fc.array(row, { maxLength: 3 }), more: fc.boolean() }),
  fc.record({ type: type('get'), row: fc.option(row, { nil: undefined }) }))

const item: fc.Arbitrary<QueueItem> = fc.record({ sequence: count, attempts: count, id: bytesUpTo(20), key: bytesUpTo(20), value }, { requiredKeys: ['sequence', 'attempts', 'value'] })
const ok = fc.constant(true as const)

export const refusals: readonly RefusalReason[] = [
  'unknown-command', 'malformed', 'no-such-lease', 'no-such-session', 'too-many-leases', 'lease-full', 'too-many-keys', 'session-full', 'answer-forgotten',
  'future-revision', 'queue-full', 'not-held', 'too-large', 'too-many-ranges', 'too-many-own-leases', 'not-a-number', 'overflow', 'out-of-bounds',
  'held'
]

export const kvResult: fc.Arbitrary<KvResult> = fc.oneof(
  fc.record({ ok, type: type('written'), revision: count }),
  fc.record({ ok, type: type('counted'), revision: count, count }),
  fc.record({ ok, type: type('txn'), revision: count, succeeded: fc.boolean(), results: fc.array(opResult, { maxLength: 6 }) }),
  fc.record({ ok, type: type('pushed'), revision: count, sequence: count, fresh: fc.boolean() }),
  fc.record({ ok, type: type('purged'), revision: count, count, next: count }),
  fc.record({ ok, type: type('taken'), revision: count, lease: count, items: fc.array(item, { maxLength: 5 }) }),
  fc.record({ ok, type: type('taken'), revision: count, lease: count, items: fc.array(item, { maxLength: 5 }), keepsResults: ok }, {
    requiredKeys: ['ok', 'type', 'revision', 'items', 'keepsResults']
  }),
  fc.record({ ok, type: type('taken'), revision: count, items: fc.array(item, { maxLength: 5 }) }),
  fc.constantFrom(...refusals).map((reason): KvResult => ({ ok: false, reason })))

/** Changes as they are in the history, where each row has the revision of its change. */
export const kvChanges: fc.Arbitrary<KvChange[]> = fc.uniqueArray(fc.tuple(some, fc.array(fc.oneof(
  key.map((key): KvEvent => ({ type: 'delete', key })),
  fc.record({ key, value, createRevision: count, version: count, lease: count, modTime: fc.option(count, { nil: undefined }) }).map((row): KvEvent => ({
    type: 'put', row: { ...row, modRevision: 0 }
  }))
), { maxLength: 4 })), { maxLength: 5, selector: ([revision]) => revision }).map(list => list.sort(([a], [b]) => a - b).map(([revision, events]) => ({
  revision, events: events.map(event => event.type === 'put' ? { type: 'put', row: { ...event.row, modRevision: revision } } : event)
})))
