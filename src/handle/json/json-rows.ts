import { withOwnBytes } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { showKey } from '../../api/validate.js'
import { whenReady } from './json-codec.js'
import { toKey, toText } from '../kv-operations.js'
import type { JsonCodec } from './json-codec.js'
import type { JsonBatchOperation, JsonKey, JsonRow } from '../../recipes/json-types.js'
import type { BatchOperation, Row, ScanOptions } from '../../recipes/key-value.js'

export const valueOf = (key: Uint8Array): string => `The value of ${showKey(key)}`
export const keyFields = (key: Uint8Array): JsonKey => ({ key: toText(key), keyBytes: key })

export function checkScan<Options extends ScanOptions | undefined> (options: Options): Options {
  if (options?.keysOnly === true) {
    throw new InvalidArgumentError('A JSON view cannot scan with keysOnly: use keys(), or scan() of the handle')
  }
  return options
}

/** Encodes the value of an operation. It leaves all other checks to the handle. */
export function encodeOperation<T> (codec: JsonCodec<T>, operation: JsonBatchOperation<unknown>): BatchOperation | Promise<BatchOperation> {
  if (operation?.type !== 'set') return withOwnBytes(operation)
  const key = toKey(operation.key)
  const own = { ...operation, key }
  return whenReady(codec.encode(own.value, valueOf(key), key), ({ text }) => ({ ...own, value: text }))
}

export async function toRow<T> (codec: JsonCodec<T>, row: Row): Promise<JsonRow<T>> {
  return await codec.decodeField({ ...row, ...keyFields(row.key) }, 'value', valueOf(row.key), row.key)
}
