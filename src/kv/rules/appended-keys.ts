import { byteString, concat, utf8Bytes } from '../../base/bytes.js'
import { Reader, u64 } from '../../base/codec.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { raiseKeyFloor } from './key-floors.js'
import type { CommandContext, View } from '../commands/kv-types.js'

/**
 * The keys that `append` creates. Each is the prefix, a number, and the position of the operation in its command.
 *
 * Under the prefix of a program, both are text: `0000000000000128-00000`. The number is the revision, unless a key of this form has come
 * with a higher one, as in an import. The floor `appended` has the highest such number, which saves each append the read of a range.
 *
 * The rows of recipes have the revision in 8 bytes and the position in 2, as all keys had before command set 15. They begin with a zero
 * byte, so the text sorts after them.
 */
const NUMBER_DIGITS = 16
const POSITION_DIGITS = 5
const TEXT_BYTES = NUMBER_DIGITS + 1 + POSITION_DIGITS
const BINARY_BYTES = 10
const TEXT_FORM = /^\d+-\d+$/
const DASH = 0x2d

/** No revision gets here. A key with a higher number was not appended, and would leave the floor no room to rise. */
const MAX_NOTED = 2 ** 52

/** Returns the most bytes that `append` adds to a prefix. */
export const appendedBytes = (prefix: Uint8Array): number => prefix[0] === 0 ? BINARY_BYTES : TEXT_BYTES

const hasTextForm = (key: Uint8Array, context: CommandContext): boolean => key[0] !== 0 && hasSet(context, NEEDED_SETS.keyFloors)
const digits = (number: number, length: number): string => String(number).padStart(length, '0')

/** Returns the key for an append. The caller must create it, or refuse the command. */
export function takeAppendedKey (view: View, prefix: Uint8Array, position: number, context: CommandContext): Uint8Array {
  const { revision } = context
  if (!hasTextForm(prefix, context)) return concat(prefix, u64(revision), Uint8Array.of(position >>> 8, position & 0xff))
  for (let number = Math.max(revision, view.floors.appended + 1); ; number++) {
    const key = concat(prefix, utf8Bytes(`${digits(number, NUMBER_DIGITS)}-${digits(position, POSITION_DIGITS)}`))
    // The floor does not know the keys from before its command set.
    if (view.rowMetadata(key) !== undefined) continue
    if (number > revision) raiseKeyFloor(view, 'appended', number)
    return key
  }
}

/** Splits a key of a program that has the form of an appended one, as text or in bytes. */
export function parseAppended (key: Uint8Array): { prefix: Uint8Array, number: number, isText: boolean } | undefined {
  if (key[0] === 0) return undefined
  const number = textNumber(key)
  if (number !== undefined) return { prefix: key.subarray(0, -TEXT_BYTES), number, isText: true }
  const tail = key.subarray(-BINARY_BYTES)
  // A revision has at most 52 bits.
  if (tail[0] !== 0 || tail[1] >= 0x10) return undefined
  return { prefix: key.subarray(0, -BINARY_BYTES), number: new Reader(tail).u64(), isText: false }
}

function textNumber (key: Uint8Array): number | undefined {
  if (key.length <= TEXT_BYTES || key[key.length - POSITION_DIGITS - 1] !== DASH) return undefined
  const text = byteString(key.subarray(-TEXT_BYTES))
  return TEXT_FORM.test(text) ? Number(text.slice(0, NUMBER_DIGITS)) : undefined
}

/** Makes later appends sort after a key that a program has put, if it has the form of an appended one. */
export function noteIfAppended (view: View, key: Uint8Array, context: CommandContext): void {
  const number = textNumber(key)
  if (number === undefined || !hasTextForm(key, context)) return
  if (number >= context.revision && number <= MAX_NOTED) raiseKeyFloor(view, 'appended', number)
}
