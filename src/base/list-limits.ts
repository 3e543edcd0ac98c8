import { TooLargeError } from '../errors.js'
import { isBytes } from './realms.js'
import { MAX_COMMAND_BYTES } from './size-limits.js'

/** Checks of the lists that become one command. They come before the items are copied or encoded, which takes memory. */

/** Fields of an operation, item or change whose bytes are part of the command. */
const SIZED_FIELDS = ['key', 'value', 'prefix', 'from', 'to', 'id'] as const

/** @throws TooLargeError if no namespace accepts so many items. The member checks the limit of its own namespace. */
export function checkLength ({ length }: readonly unknown[], most: number, what: string): void {
  if (length > most) throw new TooLargeError(`${what} has ${length} items, and no namespace accepts more than ${most}: split it`)
}

/** @throws TooLargeError if no namespace accepts so many items, or so many bytes */
export function checkList (items: readonly unknown[], most: number, what: string): void {
  checkLength(items, most, what)
  checkListBytes(items.reduce((sum: number, item) => sum + leastBytes(item), 0), what)
}

/** @throws TooLargeError if no namespace accepts a list of so many bytes */
export function checkListBytes (bytes: number, what: string): void {
  if (bytes <= MAX_COMMAND_BYTES) return
  throw new TooLargeError(`${what} has at least ${bytes} bytes, and no namespace accepts more than ${MAX_COMMAND_BYTES} ` +
    '(limits.command): split it')
}

/** Returns a lower bound of the bytes that an item takes in a command. A string has at least as many bytes as characters. */
export function leastBytes (item: unknown): number {
  let bytes = 0
  for (const name of SIZED_FIELDS) {
    const field = (item as Record<string, unknown> | null | undefined)?.[name]
    if (typeof field === 'string' || isBytes(field)) bytes += field.length
  }
  return bytes
}
