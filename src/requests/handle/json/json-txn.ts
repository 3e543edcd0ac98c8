import { checkOptions, describe, withOwnBytes } from '../../../base/arguments.js'
import { checkConditions } from '../../../base/conditions.js'
import { InvalidArgumentError } from '../../../errors.js'
import { MAX_TXN_OPS } from '../../../kv/commands/txn-codec.js'
import { allReady, encodeList, whenReady } from './json-codec.js'
import { encodeAck, originOf } from './json-queue.js'
import { checkScan, encodeOperation, toRow } from './json-rows.js'
import { toKey } from '../kv-operations.js'
import { targetsOf } from '../write-targets.js'
import { keepGroup } from '../../../recipes/shared/granting-group.js'
import type { JsonCodec } from './json-codec.js'
import type { JsonComparison, JsonTxnOperation, JsonTxnOperationResult, JsonTxnResult } from '../../../recipes/json-types.js'
import type { KeyValue, Txn, TxnOperationResult, WriteOptions } from '../../../recipes/key-value.js'
import type { RecipeContext } from '../../../recipes/shared/context.js'

const LISTS = ['compare', 'then', 'else'] as const

/** Runs a transaction whose values are JSON. It converts the values, and leaves all other fields and their checks to the handle. */
export async function transactJson<T> (
  { kv, order }: RecipeContext, codec: JsonCodec<T>, txn: Partial<Record<typeof LISTS[number], unknown>>,
  options: WriteOptions | undefined
): Promise<JsonTxnResult<T>> {
  checkOptions(txn ?? null, LISTS, 'a transaction')
  checkConditions(txn, ['compare'], 'a transaction')
  const encoded = allReady(LISTS.map(name => () => {
    const { [name]: list = [] } = txn
    if (!Array.isArray(list)) throw new InvalidArgumentError(`${name} of a transaction must be an array, got ${describe(list)}`)
    return encodeList(list, MAX_TXN_OPS, `The list "${name}" of the transaction`, (entry, i) => {
      const what = name === 'compare' ? `comparison ${i}` : `operation ${i} of ${name}`
      if (typeof entry !== 'object' || entry === null) throw new InvalidArgumentError(`${what} must be an object, got ${describe(entry)}`)
      // A copy, because the caller may change its objects during an asynchronous check.
      const own = withOwnBytes({ ...entry })
      if (name !== 'compare') return encodeTxnOperation(kv, codec, own, what)
      keepGroup((entry as JsonComparison<T>).key, own.key)
      return encodeComparison(codec, own, what)
    })
  }))
  const result = await order.send(encoded, {
    targets: () => targetsOf(LISTS.flatMap(name => txn[name] ?? [])),
    signal: options?.signal,
    send: async ([compare, then, otherwise]) => await kv.txn({ compare, then, else: otherwise } as Txn, options)
  })
  return { ...result, results: await Promise.all(result.results.map(async one => await decodeResult(codec, one))) }
}

function encodeValue (codec: JsonCodec<unknown>, fields: { value?: unknown }, what: string, key?: Uint8Array): object | Promise<object> {
  return whenReady(codec.encode(fields.value, what, key), ({ text }) => ({ ...fields, value: text }))
}

function encodeComparison (codec: JsonCodec<unknown>, comparison: JsonComparison<unknown>, what: string): object | Promise<object> {
  return comparison.value === undefined ? comparison : encodeValue(codec, comparison, `The value of ${what}`, toKey(comparison.key))
}

function encodeTxnOperation (
  kv: KeyValue, codec: JsonCodec<unknown>, operation: JsonTxnOperation<unknown, unknown>, what: string
): object | Promise<object> {
  switch (operation.type) {
    case 'set': return encodeOperation(codec, operation)
    case 'append': return encodeValue(codec, operation, `The value of ${what}`)
    case 'scan': return checkScan(operation)
    case 'ack': return encodeAck(operation) as object
    case 'push': {
      const { queue } = operation
      const target = typeof queue === 'string' ? { name: queue, codec } : originOf(queue, kv.namespace, `The queue of ${what}`)
      const own = { ...operation, queue: target.name }
      return encodeValue(target.codec, own, `The item for queue ${target.name} in ${what}`)
    }
    default: return operation
  }
}

/** Never fails for an invalid value, because the transaction has been committed. */
async function decodeResult<T> (codec: JsonCodec<T>, result: TxnOperationResult): Promise<JsonTxnOperationResult<T>> {
  switch (result.type) {
    case 'get': return { ...result, row: result.row === undefined ? undefined : await toRow(codec, result.row) }
    case 'scan': return { ...result, rows: await Promise.all(result.rows.map(async row => await toRow(codec, row))) }
    default: return result
  }
}
