import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import type { BatchOperation, Comparison, KeyValue, TxnOperation, WriteOptions } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { Ledger, WriteCall } from './ledger.js'

/** Few names, so that calls meet. The last two are among those of a bulk write. */
export const key = fc.constantFrom('a/1', 'a/2', 'a/3', 'b', 'count/1', 'count/2', 'many/00000', 'many/00119')
const counterKey = fc.oneof({ arbitrary: fc.constantFrom('count/1', 'count/2', 'many/00119'), weight: 5 }, key)
const ttl = fc.oneof(fc.constantFrom(100, 2_000, 60_000, 3_600_000), fc.integer({ min: 1, max: 300 }))
export const prefix = fc.constantFrom('a/', 'count/', 'many/', 'many/001', 'log/')
export const range = fc.oneof(
  prefix.map(prefix => ({ prefix })), key.map(key => ({ key })), fc.constantFrom({ from: 'a/2', to: 'many/00100' }, { from: 'count/' }, { to: 'c' })
)
export const limit = fc.constantFrom(1, 2, 7, 150, 2_000)
const by = fc.integer({ min: -3, max: 3 })
const bounds = fc.oneof(fc.constant({}), someOf({ min: fc.constantFrom(0, -2), max: fc.constantFrom(2, 4) }))
/** A lease is drawn as a position among those of the ledger. */
const lifetime = fc.oneof(fc.constant({}), { arbitrary: ttl.map(ttl => ({ ttl })), weight: 3 }, fc.nat(1).map(lease => ({ lease })))
const route = someOf({ forward: fc.constant(true), signal: fc.boolean(), peer: fc.nat(2) })
type Route = typeof route extends fc.Arbitrary<infer T> ? T : never

/** Returns the options that choose the member and end the call. Only a client can name a member. */
export function routeOf (world: World, { signal, peer }: { signal?: boolean, peer?: number }): Pick<WriteOptions, 'peer' | 'signal'> {
  const members = world.way === 'client' ? world.members[0].members() : []
  return {
    signal: signal === true ? new AbortController().signal : undefined,
    peer: peer === undefined ? undefined : members.at(peer % members.length)?.peer
  }
}

const setOp = fc.tuple(key, lifetime).map(([key, life]) => ({ type: 'set' as const, key, value: '', ...life }))
const deleteOp = key.map(key => ({ type: 'delete' as const, key }))
const incrementOp = fc.tuple(counterKey, by, someOf({ ttl }), bounds)
  .map(([key, by, life, limits]) => ({ type: 'increment' as const, key, by, ...life, ...limits }))
const touchOp = fc.record({ type: fc.constant('touch' as const), key, ttl })
const deleteRangeOp = fc.tuple(fc.oneof({ arbitrary: range, weight: 6 }, fc.constant({ all: true })), someOf({ limit }))
  .map(([keys, most]) => ({ type: 'deleteRange' as const, ...keys, ...most }))
const batchOp: fc.Arbitrary<BatchOperation> = fc.oneof(setOp, setOp, deleteOp, incrementOp)
const txnOp: fc.Arbitrary<TxnOperation> = fc.oneof(
  { arbitrary: batchOp, weight: 3 }, deleteRangeOp, touchOp,
  key.map(key => ({ type: 'set' as const, key, value: '', keepTtl: true })),
  key.map(key => ({ type: 'get' as const, key })),
  fc.tuple(range, someOf({ limit, keysOnly: fc.boolean() })).map(([keys, options]) => ({ type: 'scan' as const, ...keys, ...options })),
  fc.tuple(range, someOf({ limit })).map(([keys, most]) => ({ type: 'count' as const, ...keys, ...most })),
  someOf({ lease: fc.nat(1) }).map(life => ({ type: 'append' as const, prefix: 'log/', value: '', ...life }))
)
const comparison = fc.record({
  key, field: fc.constantFrom('exists', 'version', 'createRevision', 'modRevision', 'lease', 'counter', 'value'), relation: fc.nat(4)
})
type DrawnComparison = typeof comparison extends fc.Arbitrary<infer T> ? T : never

/** Gives an operation a new value, and one of the ledger's leases. */
function filled<T extends TxnOperation> (ledger: Ledger, op: T): T {
  if (op.type !== 'set' && op.type !== 'append') return op
  return { ...op, value: ledger.newValue(), lease: op.lease === undefined ? undefined : ledger.leases.at(op.lease) }
}

/** Compares a key with what the program last knew of it. */
function comparisonOf (ledger: Ledger, { key, field, relation }: DrawnComparison): Comparison {
  const entry = ledger.keys.get(key)
  const around = (number: number) => [number, { is: number }, { not: number }, { above: number }, { below: number + 1 }][relation]
  const version = ledger.versions.get(key) ?? 0
  switch (field) {
    case 'exists': return { key, exists: relation % 2 === 0 }
    case 'version': return { key, version: [0, version, { not: version }][relation % 3] }
    case 'createRevision': return { key, createRevision: around(entry?.createRevision ?? 0) }
    case 'modRevision': return { key, modRevision: around(entry?.modRevision ?? 0) }
    case 'lease': return { key, lease: around(entry?.lease ?? 0) }
    case 'counter': return { key, counter: around(1) }
    case 'value': return { key, value: entry?.value ?? 'none' }
  }
}

const ops = fc.array(txnOp, { maxLength: 4 })
export const write = fc.oneof(
  { arbitrary: fc.record({ op: fc.oneof(setOp, setOp, setOp, deleteOp), version: fc.constantFrom('any', 'any', 'none', 'read') }), weight: 4 },
  { arbitrary: fc.record({ op: incrementOp }), weight: 2 },
  fc.record({ op: deleteRangeOp }),
  { arbitrary: fc.record({ op: touchOp }), weight: 2 },
  fc.record({ batch: fc.array(batchOp, { minLength: 1, maxLength: 5 }) }),
  { arbitrary: fc.record({ compare: fc.array(comparison, { maxLength: 2 }), ops, otherwise: ops }), weight: 4 }
)
type DrawnWrite = typeof write extends fc.Arbitrary<infer T> ? T : never

const without = (op: TxnOperation, ...names: string[]): object => Object.fromEntries(Object.entries(op).filter(([name]) => !names.includes(name)))

export function callOf (ledger: Ledger, kv: KeyValue, drawn: DrawnWrite, options: WriteOptions = {}): WriteCall {
  const fill = <T extends TxnOperation>(list: T[]): T[] => list.map(op => filled(ledger, op))
  if ('batch' in drawn) {
    const then = fill(drawn.batch)
    return { txn: { then }, call: async () => await kv.batch(then, options) }
  }
  if ('compare' in drawn) {
    const txn = { compare: drawn.compare.map(one => comparisonOf(ledger, one)), then: fill(drawn.ops), else: fill(drawn.otherwise) }
    return { txn, call: async () => await kv.txn(txn, options) }
  }
  const op: TxnOperation = filled(ledger, drawn.op)
  const wanted = 'version' in drawn ? drawn.version : 'any'
  const key = drawn.op.type === 'deleteRange' ? '' : drawn.op.key
  const condition = wanted === 'any' ? {} : { version: wanted === 'none' ? 0 : ledger.versions.get(key) ?? 0 }
  const call: WriteCall['call'] = async () => {
    if (op.type === 'set') return await kv.set(key, op.value, { lease: op.lease, ttl: op.ttl, ...condition, ...options })
    if (op.type === 'delete') return await kv.delete(key, { ...condition, ...options })
    if (op.type === 'touch') return await kv.touch(key, op.ttl, options)
    if (op.type === 'deleteRange') return await kv.deleteRange({ ...without(op, 'type'), ...options })
    return await kv.increment(key, (op as { by: number }).by, { ...without(op, 'type', 'key', 'by'), ...options })
  }
  return { txn: { compare: wanted === 'any' ? [] : [{ key, ...condition }], then: [op] }, call, isConditional: true }
}

export const program = fc.nat(1)
const optionsOf = (world: World, drawn: Route): WriteOptions => ({ forward: drawn.forward, ...routeOf(world, drawn) })
const MAX_BATCH = 10_000
/** More than a page, and rarely more than a range may have. */
const amount = fc.oneof({ arbitrary: fc.constantFrom(120, 1_200), weight: 50 }, fc.constant(10_500))

export const writeSteps = [
  ...often(12, step('write', fc.record({ program, write, route }), async (ledger: Ledger, world, drawn) => {
    await ledger.write(callOf(ledger, world.handle(drawn.program), drawn.write, optionsOf(world, drawn.route)))
  })),
  ...often(2, step('write without waiting', fc.record({ program, writes: fc.array(write, { minLength: 2, maxLength: 6 }) }), async (ledger: Ledger, world, drawn) => {
    // A key that one of them gives a short ttl could end before the next.
    const writes = drawn.writes.filter(one => !/"ttl":\d{1,2}\b/.test(JSON.stringify(one)))
    await ledger.write(...writes.map(one => callOf(ledger, world.handle(drawn.program), one)))
  })),
  ...often(2, step('write many', fc.record({ amount, life: fc.constantFrom({}, { ttl: 300 }, { ttl: 300 }, { ttl: 2_000 }) }), async (ledger: Ledger, world, { amount, life }) => {
    const then = Array.from({ length: amount }, (_, i) => ({ type: 'set' as const, key: `many/${String(i).padStart(5, '0')}`, value: '1', ...life }))
    const batches = [then.slice(0, MAX_BATCH), then.slice(MAX_BATCH)].filter(batch => batch.length > 0)
    await ledger.write(...batches.map(batch => ({ txn: { then: batch }, call: async () => await world.handle().batch(batch) })))
  }))
]
