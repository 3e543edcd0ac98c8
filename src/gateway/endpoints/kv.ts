import { z } from 'zod'
import { ConflictError, NotFoundError } from '../../errors.js'
import { namespaceEndpoint } from '../endpoint.js'
import { etagOf, numberToMatch } from '../etag.js'
import { HttpError } from '../http-errors.js'
import {
  bytesSchema, checkOpenKey, json, optionalBytes, queryFlag, queryNumber, readQuery, rowSchema, toBytesFields, toRowJson, writtenSchema
} from '../schemas.js'
import { showKey } from '../../service/api/validate.js'
import type { Endpoint, NamespaceCall } from '../endpoint.js'
import type { Comparison, Row, TxnOperation, TxnResult } from '../../service/api/api.js'

const tag = 'Keys'
const conflict = { description: 'Another revision is current. Nothing was written' }
const conditions = {
  'If-Match': 'Change the key only if it has this ETag. "*" means: only if it exists',
  'If-None-Match': 'Only "*", which means: only if the key does not exist'
}

/**
 * Stored bytes are not from the gateway, so a browser must neither guess their type nor run them as a page. (The policy of the dashboard
 * applies only to its own files.)
 */
const asDownload = { 'Content-Type': 'application/octet-stream', 'Content-Disposition': 'attachment', 'Cache-Control': 'no-store' }

function keyOf ({ params }: Pick<NamespaceCall, 'params'>): Uint8Array {
  const key = params.bytes('key')
  checkOpenKey(key)
  return key
}

/** Turns `If-Match` and `If-None-Match` into conditions on the key. */
function conditionsOf (key: Uint8Array, request: Request): Comparison[] {
  const noneMatch = request.headers.get('if-none-match')?.trim()
  if (noneMatch !== undefined && noneMatch !== '*') {
    throw new HttpError(400, 'InvalidArgumentError', 'A write accepts only If-None-Match: *')
  }
  const conditions: Comparison[] = noneMatch === undefined ? [] : [{ key, exists: false }]
  if (request.headers.get('if-match')?.trim() === '*') return [...conditions, { key, exists: true }]
  const revision = numberToMatch(request)
  return revision === undefined ? conditions : [...conditions, { key, modRevision: revision }]
}

/** Writes if the conditions hold. Otherwise, the error has the present ETag. */
async function writeIf (call: NamespaceCall, key: Uint8Array, write: TxnOperation): Promise<TxnResult> {
  const compare = conditionsOf(key, call.request)
  const result = await call.client.txn({ compare, then: [write], else: [{ type: 'get', key }] }, { signal: call.signal })
  if (result.succeeded) return result
  const [found] = result.results
  const row = found?.type === 'get' ? found.row : undefined
  throw new HttpError(412, ConflictError.name,
    `${showKey(key)} ${row === undefined ? 'does not exist' : `is at revision ${row.modRevision}`}: nothing was written`,
    row === undefined ? {} : { ETag: etagOf(row.modRevision) })
}

function respondWithValue (row: Row, { headers }: Request): Response {
  const etag = etagOf(row.modRevision)
  if (headers.get('if-none-match') === etag) return new Response(null, { status: 304, headers: { ETag: etag } })
  if (headers.get('accept')?.includes('application/json') === true) return json(toRowJson(row), 200, { ETag: etag })
  return new Response(new Uint8Array(row.value), { headers: { ...asDownload, ETag: etag, 'Raft-Version': String(row.version) } })
}

export const kvEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/kv/{key*}',
    tag,
    summary: 'Read a key. With "Accept: application/json", the response also has its revisions',
    query: z.strictObject(readQuery),
    headers: { 'If-None-Match': 'An ETag: if it is still current, the response is 304 without the value' },
    answers: { 200: { description: 'The value', body: [rowSchema, 'bytes'] }, 304: { description: 'The ETag is still current' } },
    handle: async call => {
      const key = keyOf(call)
      const { row } = await call.client.read(key, { ...call.query, signal: call.signal })
      if (row === undefined) throw new NotFoundError(`There is no key ${showKey(key)} in ${call.namespace}`)
      return respondWithValue(row, call.request)
    }
  }),
  namespaceEndpoint({
    method: 'PUT',
    path: '/v1/kv/{key*}',
    tag,
    summary: 'Write a key. "If-Match" with an ETag changes only that revision, and "If-None-Match: *" only creates',
    query: z.strictObject({ lease: queryNumber(1).optional().describe('Delete the key when this lease ends') }),
    headers: conditions,
    body: 'bytes',
    answers: { 200: { description: 'The key is written', body: writtenSchema }, 412: conflict },
    handle: async call => {
      const key = keyOf(call)
      const { revision } = await writeIf(call, key, { type: 'set', key, value: call.body, lease: call.query.lease })
      return json({ revision }, 200, { ETag: etagOf(revision) })
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/kv/{key*}',
    tag,
    summary: 'Delete a key',
    headers: conditions,
    answers: {
      200: { description: 'The key does not exist any more', body: writtenSchema.extend({ deleted: z.int().describe('1 if it existed') }) },
      412: conflict
    },
    handle: async call => {
      const key = keyOf(call)
      const { revision, results: [result] } = await writeIf(call, key, { type: 'delete', key })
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
      const { limit, values, reverse, consistency, maxAge } = query
      const [prefix, after] = [optionalBytes(query, 'prefix'), optionalBytes(query, 'after')]
      checkOpenKey(prefix)
      const range = prefix === undefined || prefix.byteLength === 0 ? {} : { prefix }
      const { rows, revision, next } = await client.scan({
        ...range, after, limit, reverse, keysOnly: !values, consistency, maxAge, signal
      })
      return { rows: rows.map(row => toRowJson(row, values)), revision, ...(next === undefined ? {} : toBytesFields('next', next)) }
    }
  })
]
