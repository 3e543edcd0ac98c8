import { z } from 'zod'
import { namespaceEndpoint } from '../endpoint.js'
import { BODY_SHAPE } from '../body.js'
import { holderOptions, namesGroup } from '../holders.js'
import { givenConditions } from '../../../base/conditions.js'
import { writeForHolder } from '../../../requests/handle/outside-holders.js'
import { newItemSchema, pushedSchema, toNewItem } from '../queue-schemas.js'
import {
  boundsSchema, bytesSchema, checkOpenKey, keyTtlSchema, listOf, optionalBytes, requiredBytes, rowSchema, toBytesFields, toRowJson,
  writtenSchema
} from '../schemas.js'
import type { Endpoint, NamespaceCall } from '../endpoint.js'
import type { JsonShape } from '../../../base/json-limits.js'
import type { Comparison, TxnOperation, TxnOperationResult, TxnResult } from '../../../api/api.js'

const key = bytesSchema('key', 'The key')
const limits = z.strictObject({ is: z.int(), not: z.int(), above: z.int(), below: z.int() }).partial()
const condition = z.union([z.int().min(0), limits]).optional().describe('An exact number, or limits for it')

const comparison = z.strictObject({
  ...key,
  exists: z.boolean().optional(),
  version: condition,
  createRevision: condition,
  modRevision: condition,
  lease: condition,
  counter: z.union([z.int(), limits]).optional().describe('The integer in the key, or limits for it. A missing key counts as 0'),
  ...bytesSchema('value', 'The value that the key must have')
})

const operation = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('set'), ...key, ...bytesSchema('value', 'The value'), lease: z.int().optional(), ttl: keyTtlSchema,
    keepTtl: z.boolean().optional().describe('The key keeps its ttl or its lease')
  }),
  z.strictObject({ type: z.literal('increment'), ...key, by: z.int().optional(), ttl: keyTtlSchema, ...boundsSchema(z.int()) }),
  z.strictObject({
    type: z.literal('scan'), ...bytesSchema('prefix', 'Read keys that begin with this'), limit: z.int().optional(),
    keysOnly: z.boolean().optional()
  }),
  z.strictObject({ type: z.literal('count'), ...bytesSchema('prefix', 'Count keys that begin with this'), limit: z.int().optional() }),
  newItemSchema.extend({ type: z.literal('push'), queue: z.string() }),
  z.strictObject({
    type: z.literal('ack'),
    item: z.strictObject({ queue: z.string(), token: z.int().min(1), sequence: z.int().min(0) })
      .describe('An item that was taken. If it is not held any more, the transaction is refused'),
    ...bytesSchema('result', 'The result of the item')
  }),
  z.strictObject({ type: z.literal('delete'), ...key }),
  z.strictObject({ type: z.literal('get'), ...key }),
  z.strictObject({ type: z.literal('touch'), ...key, ttl: keyTtlSchema.unwrap() }),
  z.strictObject({
    type: z.literal('deleteRange'),
    ...bytesSchema('prefix', 'Delete all keys that begin with this'),
    all: z.boolean().optional().describe('Delete all keys. It replaces the prefix, which must not be empty'),
    limit: z.int().optional()
  }),
  z.strictObject({
    type: z.literal('append'),
    ...bytesSchema('prefix', 'Beginning of the new key'),
    ...bytesSchema('value', 'The value'),
    lease: z.int().optional()
  })
])

const result = z.object({
  type: z.string(),
  deleted: z.int().optional(),
  row: rowSchema.optional(),
  rows: z.array(rowSchema).optional(),
  more: z.boolean().optional().describe('Whether the range of a scan has further rows'),
  count: z.int().optional(),
  value: z.int().optional().describe('The number after an increment'),
  ttl: z.int().optional().describe('The ms that the key of an increment has left, if it has a ttl'),
  touched: z.boolean().optional().describe('Whether the key of a touch exists'),
  ...pushedSchema.partial().shape,
  ...bytesSchema('key', 'Key that was appended')
})

/** Number of JSON values in the largest comparison (29) and in the largest operation of both branches (7 each). */
const VALUES_PER_ITEM = 43

/** Returns the limits for the JSON of a transaction whose lists may have `batch` items each. */
export function txnShape (batch: number): JsonShape {
  return { ...BODY_SHAPE, items: batch, values: BODY_SHAPE.values + VALUES_PER_ITEM * batch }
}

function toComparison (given: z.output<typeof comparison>): Comparison {
  const { exists, version, createRevision, modRevision, lease, counter } = given
  const value = optionalBytes(given, 'value')
  return { key: openKey(given, 'key'), ...givenConditions({ exists, version, createRevision, modRevision, lease, counter, value }) }
}

type Given = z.output<typeof operation>

/** Has every type of operation, so that the compiler reports one that HTTP lacks. */
const CONVERTERS: { readonly [T in TxnOperation['type']]: (given: Extract<Given, { type: T }>) => TxnOperation } = {
  set: op => ({
    type: 'set', key: openKey(op, 'key'), value: requiredBytes(op, 'value'), lease: op.lease, ttl: op.ttl, keepTtl: op.keepTtl
  }),
  increment: op => ({
    type: 'increment', key: openKey(op, 'key'), by: op.by, ttl: op.ttl, ...givenConditions({ min: op.min, max: op.max })
  }),
  scan: op => ({ type: 'scan', prefix: openKey(op, 'prefix'), limit: op.limit, keysOnly: op.keysOnly }),
  count: op => ({ type: 'count', prefix: openKey(op, 'prefix'), limit: op.limit }),
  push: op => ({ type: 'push', queue: op.queue, ...toNewItem(op) }),
  ack: op => ({ type: 'ack', item: op.item, result: optionalBytes(op, 'result') }),
  delete: op => ({ type: 'delete', key: openKey(op, 'key') }),
  get: op => ({ type: 'get', key: openKey(op, 'key') }),
  touch: op => ({ type: 'touch', key: openKey(op, 'key'), ttl: op.ttl }),
  deleteRange: op => ({
    type: 'deleteRange', prefix: (op.all === true ? optionalBytes : openKey)(op, 'prefix'), all: op.all, limit: op.limit
  }),
  append: op => ({ type: 'append', prefix: openKey(op, 'prefix'), value: requiredBytes(op, 'value'), lease: op.lease })
}

const toOperation = (op: Given): TxnOperation => (CONVERTERS[op.type] as (op: Given) => TxnOperation)(op)

const openKey: typeof requiredBytes = (fields, name) => {
  const bytes = requiredBytes(fields, name)
  checkOpenKey(bytes)
  return bytes
}

interface WholeTxn { readonly compare: Comparison[], readonly then: TxnOperation[], readonly else: TxnOperation[] }

/** Stands for a lease that must be treated as ended. No lease has this id, so the group responds as for any lease that has ended. */
const NO_LEASE = Number.MAX_SAFE_INTEGER

/** Returns a transaction in which `change` has replaced each lease id. */
function mapLeases (txn: WholeTxn, change: (id: number) => number): WholeTxn {
  const inComparison = (given: Comparison): Comparison => {
    const { lease } = given
    if (lease === undefined) return given
    if (typeof lease === 'number') return { ...given, lease: change(lease) }
    const { is, not } = lease
    const changed = { ...is === undefined ? {} : { is: change(is) }, ...not === undefined ? {} : { not: change(not) } }
    return { ...given, lease: { ...lease, ...changed } }
  }
  const inOperation = (op: TxnOperation): TxnOperation => {
    if (op.type === 'ack') return { ...op, item: { ...op.item, token: change(op.item.token) } }
    return 'lease' in op && typeof op.lease === 'number' ? { ...op, lease: change(op.lease) } : op
  }
  return { compare: txn.compare.map(inComparison), then: txn.then.map(inOperation), else: txn.else.map(inOperation) }
}

function namesLease ({ compare, then, else: otherwise }: WholeTxn): boolean {
  const hasLease = (part: Comparison | TxnOperation): boolean => 'item' in part || ('lease' in part && (part.lease ?? 0) !== 0)
  return compare.some(hasLease) || then.some(hasLease) || otherwise.some(hasLease)
}

async function transact (call: NamespaceCall, txn: WholeTxn): Promise<TxnResult> {
  const { client, signal } = call
  if (!namesLease(txn)) return await client.txn(txn, { signal })
  return await writeForHolder(client, holderOptions(call), async ({ handle, hasEnded }) =>
    await handle.txn(mapLeases(txn, id => hasEnded(id) ? NO_LEASE : id), { signal }))
}

function toResultJson (found: TxnOperationResult): z.output<typeof result> {
  if (found.type === 'scan') return { ...found, rows: found.rows.map(row => toRowJson(row)) }
  if (found.type === 'get') return { type: 'get', ...(found.row === undefined ? {} : { row: toRowJson(found.row) }) }
  return found.type === 'append' ? { type: 'append', ...toBytesFields('key', found.key) } : found
}

export const txnEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/txn',
    tag: 'Keys',
    summary: 'Execute "then" if all comparisons hold, otherwise "else", atomically',
    body: z.strictObject({ compare: listOf(comparison), then: listOf(operation), else: listOf(operation) }),
    headers: namesGroup,
    needsBody: true,
    shapeOf: ({ limits }) => txnShape(limits.batch),
    answers: {
      200: {
        description: 'The transaction is done',
        body: writtenSchema.extend({
          succeeded: z.boolean().describe('Whether all comparisons held, so that "then" was executed'),
          results: z.array(result).describe('One for each operation that was executed')
        })
      },
      409: { description: 'An item to acknowledge is not held any more, or an increment would pass a bound. Nothing was written' }
    },
    handle: async call => {
      const { body } = call
      const { revision, succeeded, results } = await transact(call, {
        compare: body.compare.map(toComparison), then: body.then.map(toOperation), else: body.else.map(toOperation)
      })
      return { revision, succeeded, results: results.map(toResultJson) }
    }
  })
]
