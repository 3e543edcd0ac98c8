import { withOwnBytes } from '../../../base/arguments.js'
import { InvalidArgumentError } from '../../../errors.js'
import { showKey } from '../../../api/validate.js'
import { whenReady } from './json-codec.js'
import { notText, textOfKey, toKey } from '../kv-operations.js'
import type { JsonCodec } from './json-codec.js'
import type { JsonBatchOperation, JsonKey, JsonRow } from '../../../recipes/json-types.js'
import type { BatchOperation, Row, ScanOptions } from '../../../recipes/key-value.js'

export const valueOf = (key: Uint8Array): string => `The value of ${showKey(key)}`

/** Sets the fields of a key in a new row or event. If the key is not UTF-8, reading `key` throws, but the other fields work. */
export function withKeyFields<T extends object> (fields: T, keyBytes: Uint8Array): Omit<T, 'key'> & JsonKey {
  const key = textOfKey(keyBytes)
  const all = Object.assign(fields, { key, keyBytes }) as Omit<T, 'key'> & JsonKey
  return key !== undefined ? all : Object.defineProperty(all, 'key', { enumerable: false, get: () => notText(keyBytes, 'use keyBytes') })
}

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
  return withKeyFields(await codec.decodeField(row, 'value', valueOf(row.key), row.key), row.key)
}
