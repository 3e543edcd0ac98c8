import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { InvalidArgumentError, messageOf } from '../errors.js'
import { decodeText } from '../text-file.js'

/** The path that stands for standard input or output, where a command accepts them. */
export const STANDARD_STREAM = '-'

/** Returns the error for a file that cannot be opened or has a mistake. `what` names the file, such as "the report a.json". */
export function unreadable (what: string, cause: unknown): InvalidArgumentError {
  return new InvalidArgumentError(`Cannot read ${what}: ${messageOf(cause)}`, { cause })
}

/** Reads a file. `what` names its content for the error, such as "the report". */
export async function readBytes (path: string, what: string): Promise<Buffer> {
  return await readFile(path).catch((cause: unknown) => { throw unreadable(`${what} ${path}`, cause) })
}

/** Reads a text file in any form that {@link decodeText} knows. */
export async function readText (path: string, what: string): Promise<string> {
  return await readFile(path).then(decodeText).catch((cause: unknown) => { throw unreadable(`${what} ${path}`, cause) })
}

/** Like {@link readText}, but reads standard input for `-`. */
export async function readTextOrInput (path: string, what: string): Promise<string> {
  if (path !== STANDARD_STREAM) return await readText(path, what)
  return await buffer(process.stdin).then(decodeText).catch((cause: unknown) => { throw unreadable(`${what} on standard input`, cause) })
}
