import { isDeepStrictEqual } from 'node:util'
import { isRangeError } from '../../../base/json.js'
import { copyData, isPromise } from '../../../base/realms.js'
import { InvalidValueError } from '../../../errors.js'
import { valueOf } from './json-rows.js'
import type { JsonCodec } from './json-codec.js'
import type { PrepareValue } from '../../../recipes/mirror-types.js'

/** Returns how a mirror keeps JSON values. Each is checked when it arrives, because a schema may be asynchronous and a read is not. */
export function mirroredJson<T> (codec: JsonCodec<T>): PrepareValue<T> {
  return async (bytes, key) => {
    const decode = (): { value: T } | Promise<{ value: T }> => codec.decodeSoon(bytes, valueOf(key), key)
    try {
      const decoding = decode()
      const { value } = await decoding
      const kept = exactCopy(value)
      if (kept !== undefined) return () => copyData(kept.value)
      if (!isPromise(decoding)) return () => (decode() as { value: T }).value
      throw new InvalidValueError(`${valueOf(key)} cannot be copied, because an asynchronous schema has made an instance of a class, ` +
        'or it is nested too deeply: give the mirror a synchronous schema, or one that returns plain data')
    } catch (error) {
      return () => { throw error }
    }
  }
}

/** Returns undefined for a value that only its schema can make again, such as an instance of a class, and for one that is too deep. */
function exactCopy<T> (value: T): { value: T } | undefined {
  try {
    const copy = copyData(value)
    return isDeepStrictEqual(copy, value) ? { value: copy } : undefined
  } catch (error) {
    if (isRangeError(error)) return undefined
    throw error
  }
}
