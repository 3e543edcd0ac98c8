import { TooLargeError } from '../errors.js'

/** Limits on the structure of a JSON text. Its length alone does not bound the memory: `{}` has two bytes and needs about fifty. */
export interface JsonShape {
  /** Maximum number of arrays and objects inside each other. */
  readonly depth: number
  /** Maximum number of values in the whole text. Arrays and objects count, too. */
  readonly values: number
  /** Maximum number of items in one array. Default: `values`. */
  readonly items?: number | undefined
  /** Maximum number of fields in one object. Default: `values`. */
  readonly fields?: number | undefined
}

const QUOTE = 0x22
const COMMA = 0x2c
const BACKSLASH = 0x5c
const OPEN_ARRAY = 0x5b
const CLOSE_ARRAY = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d
const SPACE = 0x20

/**
 * Checks the structure of a JSON text without building its values, and stops at the first limit that it exceeds. Mistakes of syntax are
 * left to the parser.
 *
 * @param text - a string, or its UTF-8 bytes
 * @throws TooLargeError. `what` begins its message
 */
export function checkJsonShape (text: Uint8Array | string, shape: JsonShape, what: string): void {
  const { depth, values, items = values, fields = values } = shape
  const codeAt = typeof text === 'string' ? (at: number) => text.charCodeAt(at) : (at: number) => text[at]
  const open: Array<{ readonly isArray: boolean, size: number }> = []
  let count = 1
  let expectsValue = false
  for (let at = 0; at < text.length; at++) {
    const code = codeAt(at)
    if (code <= SPACE) continue
    const isEnd = code === CLOSE_ARRAY || code === CLOSE_OBJECT
    const parent = expectsValue && !isEnd ? open.at(-1) : undefined
    if (parent !== undefined) {
      parent.size++
      if (parent.isArray && parent.size > items) throw new TooLargeError(`${what} has a list of more than ${items} items: use fewer`)
      if (!parent.isArray && parent.size > fields) throw new TooLargeError(`${what} has an object of more than ${fields} fields: use fewer`)
      if (++count > values) throw new TooLargeError(`${what} has more than ${values} values: use fewer`)
    }
    expectsValue = code === COMMA || code === OPEN_ARRAY || code === OPEN_OBJECT
    if (isEnd) open.pop()
    else if (code === QUOTE) {
      for (at++; at < text.length && codeAt(at) !== QUOTE; at++) if (codeAt(at) === BACKSLASH) at++
    } else if (code === OPEN_ARRAY || code === OPEN_OBJECT) {
      if (open.length >= depth) throw new TooLargeError(`${what} nests more than ${depth} lists and objects: use fewer levels`)
      open.push({ isArray: code === OPEN_ARRAY, size: 0 })
    }
  }
}
