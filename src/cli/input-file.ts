import { createReadStream, existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { InvalidArgumentError, messageOf, TooLargeError } from '../errors.js'
import { MAX_VALUE_BYTES } from '../base/size-limits.js'
import { decodeText } from '../base/text-file.js'
import { MIN_SECRET_LENGTH } from '../secrets.js'

/** The path that stands for standard input or output, where a command accepts them. */
export const STANDARD_STREAM = '-'

/** Maximum size of a file with keys, a token, a secret or certificates. */
export const MAX_CREDENTIAL_BYTES = 1024 * 1024

/** Limits of a transaction or a migration report. They allow the largest command with every byte escaped. */
export const JSON_FILE = { bytes: 64 * 1024 * 1024, depth: 32, fields: 100, values: 1_500_000 } as const

/** Returns the error for a file that cannot be opened or has a mistake. `what` names the file, such as "the report a.json". */
export function unreadable (what: string, cause: unknown): InvalidArgumentError {
  return new InvalidArgumentError(`Cannot read ${what}: ${messageOf(cause)}`, { cause })
}

/**
 * Refuses the path of a file with a secret if it may be the secret itself. Every other error about a file prints the path.
 *
 * @throws InvalidArgumentError without the value
 */
export function refuseSecretAsPath (path: string, source: string): void {
  if (path.length < MIN_SECRET_LENGTH || /^\.\.?[/\\]|^\S+\.[a-z]{2,6}$/.test(path)) return
  // A slash proves nothing, because base64 has them too.
  for (let part = path; part !== dirname(part); part = dirname(part)) if (existsSync(part)) return
  throw new InvalidArgumentError(`${source} names no file that exists. The value is not shown, because it may be a secret: ` +
    'give the path of a file, not its content')
}

/**
 * Reads a file. `what` names its content for the error, such as "the report".
 *
 * @throws TooLargeError if it has more than `most` bytes
 */
export async function readBytes (path: string, what: string, most = MAX_CREDENTIAL_BYTES): Promise<Buffer> {
  await checkFileSize(path, what, most)
  // Counted again, because a pipe or a device has no size, and a file may grow.
  return await readAtMost(createReadStream(path), `${what} ${path}`, most)
}

/** Like {@link readBytes}, for a text file in any form that {@link decodeText} knows. */
export async function readText (path: string, what: string, most?: number): Promise<string> {
  return await textOf(await readBytes(path, what, most), `${what} ${path}`)
}

/** Like {@link readText}, but reads standard input for `-`. */
export async function readTextOrInput (path: string, what: string, most: number): Promise<string> {
  if (path !== STANDARD_STREAM) return await readText(path, what, most)
  const name = `${what} on standard input`
  return await textOf(await readAtMost(process.stdin, name, most), name)
}

/** Returns the argument, or the bytes of standard input for `-`. */
export async function valueOrInput (value: string): Promise<string | Buffer> {
  return value === STANDARD_STREAM ? await readAtMost(process.stdin, 'the value on standard input', MAX_VALUE_BYTES) : value
}

/** @throws TooLargeError if the file has more than `most` bytes */
export async function checkFileSize (path: string, what: string, most: number): Promise<void> {
  const { size } = await stat(path).catch((cause: unknown) => { throw unreadable(`${what} ${path}`, cause) })
  if (size > most) throw new TooLargeError(`Cannot read ${what} ${path}: it has ${size} bytes, at most ${most} are allowed`)
}

async function readAtMost (source: AsyncIterable<Uint8Array>, what: string, most: number): Promise<Buffer> {
  const pieces: Uint8Array[] = []
  let size = 0
  try {
    for await (const piece of source) {
      size += piece.length
      if (size > most) break
      pieces.push(piece)
    }
  } catch (cause) {
    throw unreadable(what, cause)
  }
  if (size > most) throw new TooLargeError(`Cannot read ${what}: it has more than the ${most} bytes that are allowed`)
  return Buffer.concat(pieces)
}

async function textOf (bytes: Uint8Array, what: string): Promise<string> {
  try {
    return await decodeText(bytes)
  } catch (cause) {
    throw unreadable(what, cause)
  }
}
