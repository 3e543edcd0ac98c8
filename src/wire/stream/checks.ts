import { isError, MalformedFrameError } from '../../errors.js'

/** Runs a decoder. If it throws, throws a MalformedFrameError that says what could not be read. */
export function decoding<T> (what: string, decode: () => T): T {
  try {
    return decode()
  } catch (err) {
    throw err instanceof MalformedFrameError ? err : unreadable(what, err)
  }
}

export const unreadable = (what: string, cause: unknown): MalformedFrameError =>
  new MalformedFrameError(`cannot read ${what}: ${isError(cause) ? cause.message : String(cause)}`, { cause })

/**
 * Returns `value` if it is a safe integer of at least `least`. protons reads 64-bit fields as doubles, which cannot
 * hold larger integers exactly.
 */
export function checkedInteger (value: number, name: string, least = 0): number {
  if (!Number.isSafeInteger(value) || value < least) {
    throw new MalformedFrameError(`${name} is ${value}, expected a safe integer of at least ${least}`)
  }
  return value
}
