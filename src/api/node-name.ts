import { hostname } from 'node:os'
import { quote } from '../base/arguments.js'
import { InvalidArgumentError } from '../errors.js'

/** Maximum length of a node's name, in characters. */
const MAX_LENGTH = 64
/** Control characters, line breaks, and invisible characters such as those that reverse the direction of text. */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu

/** Returns a name that is safe to print, or undefined for none. A peer may send any text. */
export function printableName (text: string | undefined): string | undefined {
  const name = text?.slice(0, MAX_LENGTH).replace(UNPRINTABLE, '\ufffd').trim()
  return name === '' ? undefined : name
}

/** Returns the option `name`, or its default. */
export function resolveName (name: unknown): string {
  if (name === undefined) return printableName(hostname()) ?? 'localhost'
  if (typeof name === 'string' && printableName(name) === name.trim()) return name.trim()
  throw new InvalidArgumentError(`name must be 1 to ${MAX_LENGTH} printable characters, such as "web-1", got ${quote(name)}`)
}
