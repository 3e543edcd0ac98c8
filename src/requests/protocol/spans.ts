import { InvalidArgumentError } from '../../errors.js'
import { toKeyBytes } from '../../base/arguments.js'
import { keyAfter, prefixEnd } from '../../base/bytes.js'
import type { KeyRange } from '../../api/api.js'
import type { KeySpan } from '../../machine/types.js'

/**
 * First key of a range that names no beginning. Keys that begin with a zero byte belong to recipes, and only a range that names them
 * includes them.
 */
const FIRST = Uint8Array.of(1)

/**
 * Returns the first key of a range and the first one after it.
 *
 * @throws InvalidArgumentError
 */
export function toSpan ({ key, prefix, from, to }: KeyRange): KeySpan {
  const ways = [key, prefix, from ?? to].filter(way => way !== undefined).length
  if (ways > 1) throw new InvalidArgumentError('A range takes either key, prefix, or from and to: give only one of them')
  if (key !== undefined) {
    const bytes = toKeyBytes(key, 'key')
    if (bytes.byteLength === 0) throw new InvalidArgumentError('The key is empty: it must have at least one byte')
    return { from: bytes, to: keyAfter(bytes) }
  }
  if (prefix !== undefined) {
    const bytes = toKeyBytes(prefix, 'prefix')
    // No key sorts after all keys with an empty prefix, or with one that has only 0xff bytes.
    const hasEnd = bytes.some(byte => byte !== 0xff)
    return { from: named(bytes), ...(hasEnd ? { to: prefixEnd(bytes) } : {}) }
  }
  return { from: named(toKeyBytes(from ?? '', 'from')), ...(to === undefined ? {} : { to: toKeyBytes(to, 'to') }) }
}

function named (from: Uint8Array): Uint8Array { return from.byteLength === 0 ? FIRST : from }
