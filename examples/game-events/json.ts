import { parse, stringify } from 'lossless-json'

export const MAX_U64 = 2n ** 64n - 1n

/**
 * Like `JSON.parse`, but a whole number of up to 20 digits that a `number` would round becomes a `bigint`.
 *
 * @throws SyntaxError
 */
export function parseJson (text: string): unknown {
  try {
    return parse(text, undefined, { parseNumber, onDuplicateKey: ({ newValue }) => newValue })
  } catch (cause) {
    // The parser is recursive.
    if (cause instanceof RangeError) throw new SyntaxError('The JSON is nested too deeply', { cause })
    throw cause
  }
}

/** Like `JSON.stringify`, but writes a `bigint` as a number with all its digits. */
export function toJson (value: object): string { return stringify(value) as string }

function parseNumber (text: string): number | bigint {
  const number = Number(text)
  return !Number.isSafeInteger(number) && /^-?\d{1,20}$/.test(text) ? BigInt(text) : number
}
