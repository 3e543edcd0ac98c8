import { byteString } from '../../../base/bytes.js'
import { encodeStored } from '../../../recipes/config/config-rows.js'

/** Keys of the current value and of the history, in any project. */
const CONFIG_KEY = /^\0config\/[^\0]+\0[kh]/
const DELETED = 0
const SET = 1

/**
 * Returns a row's value as this version stores it. Only configurations differ: format 1 has one byte before the value, and no metadata.
 * Bytes that the recipe did not write stay as they are. Both versions read them as a deletion.
 */
export function convertValue (key: Uint8Array, value: Uint8Array): Uint8Array {
  if (key[0] !== 0 || !CONFIG_KEY.test(byteString(key))) return value
  if (value[0] === SET) return encodeStored({ value: value.subarray(1), metadata: {} })
  return value[0] === DELETED && value.length === 1 ? encodeStored({ value: undefined, metadata: {} }) : value
}
