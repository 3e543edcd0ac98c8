import { open, rename, rm, stat } from 'node:fs/promises'
import { sep } from 'node:path'
import { disposable, syncFile } from '../base/file-handles.js'
import { ConflictError, InvalidArgumentError } from '../errors.js'
import { STANDARD_STREAM } from './input-file.js'

export function isStandardOutput (path: string): boolean {
  return [STANDARD_STREAM, '/dev/stdout', '/dev/fd/1', '/proc/self/fd/1'].includes(path)
}

/** Returns whether a path is a pipe or a device such as /dev/null, where a write replaces nothing. */
export async function isStream (path: string): Promise<boolean> {
  return await stat(path).then(found => found.isFIFO() || found.isCharacterDevice(), () => false)
}

/**
 * Writes the data of a namespace to a new file, or into a pipe. A file has its name only when it is complete and on disk. `what` is its
 * kind, for errors.
 */
export async function writeNewFile (path: string, what: string, pieces: AsyncIterable<Uint8Array | string>): Promise<void> {
  const message = `Cannot write the ${what} to ${path}`
  const write = async (to: string, { sync }: { sync: boolean }): Promise<void> => {
    // Only its owner may read it, because it has everything that the namespace has.
    const opened = await open(to, 'w', 0o600).catch((cause: unknown) => { throw new InvalidArgumentError(message, { cause }) })
    await using file = disposable(opened)
    for await (const piece of pieces) await file.appendFile(piece).catch((cause: unknown) => { throw new Error(message, { cause }) })
    if (sync) await syncFile(file)
  }
  if (await isStream(path)) return await write(path, { sync: false })
  const found = await stat(path).catch(() => undefined)
  if (found?.isDirectory() === true) throw new ConflictError(`${path} is a directory: name a new file in it for the ${what}`)
  if (found !== undefined) throw new ConflictError(`${path} exists already: choose another name for the ${what}`)
  if (path.endsWith('/') || path.endsWith(sep)) throw new InvalidArgumentError(`${message}, which ends with a slash: name a file`)
  const part = `${path}.part`
  try {
    await write(part, { sync: true })
  } catch (error) {
    await rm(part, { force: true })
    throw error
  }
  await rename(part, path)
}
