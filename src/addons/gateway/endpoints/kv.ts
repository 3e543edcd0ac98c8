import { z } from 'zod'
import { LeaseNotFoundError, NotFoundError } from '../../../errors.js'
import { accepts } from '../accepts.js'
import { namespaceEndpoint } from '../endpoint.js'
import { namesGroup, writeWithLease } from '../holders.js'
import {
  allowsWrite, etagOf, failedWrite, preconditionsOf, readAnswers, readConditions, respondToRead, writeConditions
} from '../preconditions.js'
import {
  boundsSchema, bytesSchema, checkOpenKey, keyTtlSchema, optionalBytes, queryFlag, queryNumber, readQuery, rowSchema, toBytesFields,
  toRowJson, writtenSchema
} from '../schemas.js'
import { givenConditions } from '../../../base/conditions.js'
import { showKey } from '../../../api/validate.js'
import { unreadableResult } from '../../../requests/protocol/kv-results.js'
import { json, Reply } from '../reply.js'
import type { Endpoint, NamespaceCall } from '../endpoint.js'
import type { Preconditions } from '../preconditions.js'
import type {
  Client, Comparison, Duration, Incremented, IncrementOptions, Row, TxnOperation, TxnResult, Written
} from '../../../api/api.js'
import type { RequestHead } from '../exchange.js'
import type { ReplyHeaders } from '../reply.js'

const tag = 'Keys'
const conflict = { description: 'Another revision is current. Nothing was written' }

/**
 * Stored bytes are not from the gateway, so a browser must neither guess their type nor run them as a page. (The policy of the dashboard
 * applies only to its own files.)
 */
const asDownload = (version: number): ReplyHeaders => {
  return { 'content-type': 'application/octet-stream', 'content-disposition': 'attachment', 'raft-version': String(version) }
}

function keyOf ({ params }: Pick<NamespaceCall, 'params'>): Uint8Array {
  const key = params.bytes('key')
  checkOpenKey(key)
  return key
}

/** Turns the conditions of a request into comparisons. These cannot say "one of", so they name only `revision` of those in `If-Match`. */
function comparisonsOf (key: Uint8Array, { match, noneMatch = [] }: Preconditions, revision: number | undefined): Comparison[] {
  const others: Comparison[] = noneMatch === '*'
    ? [{ key, exists: false }]
    : noneMatch.filter(not => not > 0).map(not => ({ key, modRevision: { not } }))
  if (match === undefined) return others
  return [...others, match === '*' ? { key, exists: true } : { key, modRevision: revision ?? { below: 0 } }]
}

/** A write without conditions needs no transaction that reads, so it can share a bundle. */
const isUnconditional = ({ match, noneMatch }: Preconditions): boolean => match === undefined && noneMatch === undefined

/** Writes if the conditions hold. Otherwise, the error has the present ETag. */
async function writeIf (
  { client, signal }: { client: Pick<Client, 'txn'>, signal: AbortSignal }, conditions: Preconditions, key: Uint8Array, write: TxnOperation
): Promise<TxnResult> {
  for (let revision = conditions.match === '*' ? undefined : conditions.match?.at(-1); ;) {
    const compare = comparisonsOf(key, conditions, revision)
    const result = await client.txn({ compare, then: [write], else: [{ type: 'get', key }] }, { signal })
    if (result.succeeded) return result
    const [found] = result.results
    const current = found?.type === 'get' ? found.row?.modRevision : undefined
    if (!allowsWrite(conditions, current)) throw failedWrite(showKey(key), 'revision', current)
    revision = current ?? 0
  }
}

async function increment (call: NamespaceCall, by: number, options: Pick<IncrementOptions, 'ttl' | 'min' | 'max'>): Promise<Incremented> {
  const key = keyOf(call)
  const conditions = preconditionsOf(call.request)
  if (isUnconditional(conditions)) return await call.client.increment(key, by, { ...options, signal: call.signal })
  const { revision, results: [result] } = await writeIf(call, conditions, key, { type: 'increment', key, by, ...options })
  if (result?.type !== 'increment') throw unreadableResult('it has no number')
  return { revision, value: result.value, ttl: result.ttl }
}

async function touch (call: NamespaceCall, ttl: Duration): Promise<Written> {
  const key = keyOf(call)
  const conditions = preconditionsOf(call.request)
  const operation = { type: 'touch', key, ttl } as const
  const { revision, results: [result] } = await (isUnconditional(conditions)
    ? call.client.txn({ then: [operation] }, { signal: call.signal })
    : writeIf(call, conditions, key, operation))
  if (result?.type !== 'touch' || !result.touched) throw noKey(call, key)
  return { revision }
}

function noKey ({ namespace }: NamespaceCall, key: Uint8Array): NotFoundError {
  return new NotFoundError(`There is no key ${showKey(key)} in ${namespace}`)
}

function respondWithValue (row: Row, request: RequestHead): Reply {
  if (accepts(request, 'application/json')) return json(toRowJson(row))
  return new Reply(200, asDownload(row.version), row.value)
}

export const kvEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/kv/{key*}',
    tag,
    summary: 'Read a key. With "Accept: application/json", the response also has its revisions',
    query: z.strictObject({ ttls: queryFlag.default(false).describe('In JSON, also return the time that the key has left'), ...readQuery }),
    headers: readConditions,
    answers: { 200: { description: 'The value', body: [rowSchema, 'bytes'] }, ...readAnswers },
    handle: async call => {
      const key = keyOf(call)
      const { query: { consistency, maxAge, ttls }, signal } = call
      const { row } = await call.client.read(key, { consistency, maxAge, ttls, signal })
      if (row === undefined) throw noKey(call, key)
      return respondToRead(call.request, row.modRevision, () => respondWithValue(row, call.request))
    }
  }),
  namespaceEndpoint({
    method: 'PUT',
    path: '/v1/kv/{key*}',
    tag,
    summary: 'Write a key. "If-Match" with an ETag changes only that revision, and "If-None-Match: *" only creates',
    query: z.strictObject({
      lease: queryNumber(1).optional().describe('Delete the key when this lease ends'),
      ttl: keyTtlSchema.describe('Delete the key after this time: ms, or a duration such as 10s'),
      keepTtl: queryFlag.default(false).describe('The key keeps its ttl or its lease')
    }),
    headers: { ...writeConditions, ...namesGroup },
    body: 'bytes',
    answers: { 200: { description: 'The key is written', body: writtenSchema }, 412: conflict },
    handle: async call => {
      const key = keyOf(call)
      const { body: value, query: { lease, ttl, keepTtl }, signal } = call
      const conditions = preconditionsOf(call.request)
      const write = async (client: Pick<Client, 'set' | 'txn'>): Promise<{ revision: number }> => isUnconditional(conditions) && !keepTtl
        ? await client.set(key, value, { lease, ttl, signal })
        : await writeIf({ client, signal }, conditions, key, { type: 'set', key, value, lease, ttl, keepTtl })
      const { revision } = await (lease === undefined ? write(call.client) : writeWithLease(call, lease, LeaseNotFoundError, write))
      return json({ revision }, 200, { etag: etagOf(revision) })
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/kv/{key*}',
    tag,
    summary: 'Add to the integer in a key, atomically. A missing key counts as 0',
    query: z.strictObject({
      increment: queryNumber(-Number.MAX_SAFE_INTEGER).describe('The amount, which may be negative'),
      ...boundsSchema(queryNumber(-Number.MAX_SAFE_INTEGER)),
      ttl: keyTtlSchema.describe('Delete the key after this time, unless it already has a ttl or a lease')
    }),
    headers: writeConditions,
    answers: {
      200: {
        description: 'The key is written',
        body: writtenSchema.extend({
          value: z.int().describe('The new number'), ttl: z.int().optional().describe('The ms that the key has left, if it has a ttl')
        })
      },
      409: { description: 'The result would pass min or max (OutOfBoundsError). Nothing was written' },
      412: conflict
    },
    handle: async call => {
      const { increment: by, ttl, min, max } = call.query
      const done = await increment(call, by, { ttl, ...givenConditions({ min, max }) })
      return json(done, 200, { etag: etagOf(done.revision) })
    }
  }),
  namespaceEndpoint({
    method: 'PATCH',
    path: '/v1/kv/{key*}',
    tag,
    summary: 'Touch a key: give it a new ttl. It keeps its value and its version, and gets a new ETag',
    query: z.strictObject({ ttl: keyTtlSchema.unwrap().describe('Delete the key after this time: ms, or a duration such as 10s') }),
    headers: writeConditions,
    answers: { 200: { description: 'The key is touched', body: writtenSchema }, 412: conflict },
    handle: async call => {
      const done = await touch(call, call.query.ttl)
      return json(done, 200, { etag: etagOf(done.revision) })
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/kv/{key*}',
    tag,
    summary: 'Delete a key',
    headers: writeConditions,
    answers: {
      200: { description: 'The key does not exist any more', body: writtenSchema.extend({ deleted: z.int().describe('1 if it existed') }) },
      412: conflict
    },
    handle: async call => {
      const key = keyOf(call)
      const conditions = preconditionsOf(call.request)
      if (isUnconditional(conditions)) return await call.client.delete(key, { signal: call.signal })
      const { revision, results: [result] } = await writeIf(call, conditions, key, { type: 'delete', key })
      return { revision, deleted: result?.type === 'delete' ? result.deleted : 0 }
    }
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/kv',
    tag,
    summary: 'List keys in order, one page at a time',
    query: z.strictObject({
      ...bytesSchema('prefix', 'Only keys that begin with this'),
      ...bytesSchema('after', 'Only keys after this one: "next" of the page before'),
      limit: queryNumber(1, 10_000).prefault(100),
      values: queryFlag.default(false).describe('Also return the values'),
      ttls: queryFlag.default(false).describe('Also return the time that keys with a ttl have left'),
      reverse: queryFlag.default(false),
      ...readQuery
    }),
    answers: {
      200: {
        description: 'One page',
        body: z.object({
          rows: z.array(rowSchema),
          revision: z.int().describe('The page includes all writes up to this revision'),
          ...bytesSchema('next', 'Where the next page begins. Absent on the last page')
        })
      }
    },
    handle: async ({ query, client, signal }) => {
      const { limit, values, ttls, reverse, consistency, maxAge } = query
      const [prefix, after] = [optionalBytes(query, 'prefix'), optionalBytes(query, 'after')]
      checkOpenKey(prefix)
      const range = prefix === undefined || prefix.byteLength === 0 ? {} : { prefix }
      const { rows, revision, next } = await client.scan({
        ...range, after, limit, reverse, keysOnly: !values, ttls, consistency, maxAge, signal
      })
      return { rows: rows.map(row => toRowJson(row, values)), revision, ...(next === undefined ? {} : toBytesFields('next', next)) }
    }
  })
]
