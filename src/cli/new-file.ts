import { open, rename, rm, stat } from 'node:fs/promises'
import { ConflictError, InvalidArgumentError } from '../errors.js'

/** Writes the data of a namespace to a new file. It has its name only when it is complete and on disk. `what` is its kind, for errors. */
export async function writeNewFile (path: string, what: string, pieces: AsyncIterable<Uint8Array | string>): Promise<void> {
  if (await stat(path).then(() => true, () => false)) throw new ConflictError(`${path} exists already: choose another name for the ${what}`)
  const part = `${path}.part`
  try {
    // Only its owner may read it, because it has everything that the namespace has.
    await using file = await open(part, 'w', 0o600).catch((cause: unknown) => {
      throw new InvalidArgumentError(`Cannot write the ${what} to ${path}`, { cause })
    })
    for await (const piece of pieces) await file.appendFile(piece)
    await file.sync()
  } catch (error) {
    await rm(part, { force: true })
    throw error
  }
  await rename(part, path)
}
