import { types } from 'node:util'
import { copyOf, equalBytes, utf8Bytes } from '../base/bytes.js'
import { UnknownOutcomeError } from '../errors.js'

/** Replaces a result that would lose its content. It reaches the caller like any result, so this text never changes. */
export const NOT_BYTES = utf8Bytes('\0raftmesh: the result of apply() was no Uint8Array\0')

/** @throws UnknownOutcomeError if the result is {@link NOT_BYTES}. Another class would tell the caller that nothing was applied */
export function checkApplied (result: Uint8Array): void {
  if (!equalBytes(result, NOT_BYTES)) return
  throw new UnknownOutcomeError('The command was applied, but its result is lost, because apply() of the state machine has returned no ' +
    'Uint8Array for it. Do not send it again: make apply() return bytes, as in Buffer.from(JSON.stringify(result))')
}

/** Returns whether `new Uint8Array(value)` keeps the content of a value from a program's state machine. */
export function countsAsBytes (value: unknown): boolean {
  if (types.isTypedArray(value)) return value.BYTES_PER_ELEMENT === 1
  if (Array.isArray(value)) return value.every(item => typeof item === 'number' && (item & 0xff) === item)
  return (value ?? '') === '' || types.isAnyArrayBuffer(value)
}

/** Names the type of a value, and never its content. */
export const typeOf = (value: unknown): string => Object.prototype.toString.call(value).slice('[object '.length, -1)

/** Returns a copy of a piece of a snapshot, because the machine may write into it while the reader still works on it. */
export function bytesOfPiece (piece: unknown): Uint8Array {
  if (typeof piece === 'string') {
    if (!/\p{Surrogate}/u.test(piece)) return utf8Bytes(piece)
    throw new TypeError('snapshot() of the state machine has yielded a string with half of a character: encode a text before you split it')
  }
  if (countsAsBytes(piece)) return copyOf(types.isAnyArrayBuffer(piece) ? new Uint8Array(piece) : piece as Uint8Array)
  throw new TypeError(`snapshot() of the state machine has yielded a piece of the type ${typeOf(piece)}: yield a Uint8Array or a string`)
}
