import { rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory } from './sync-directory.js'
import { keepOwner } from './folder-owner.js'

/** Writes a small file durably. A crash leaves either its old or its new contents. */
export async function replaceFile (directory: string, name: string, contents: Uint8Array): Promise<void> {
  const temporary = join(directory, `.${name}.new`)
  // A crash may have left one that belongs to root.
  await rm(temporary, { force: true })
  await writeFile(temporary, contents, { mode: 0o600, flush: true })
  await keepOwner(temporary)
  await rename(temporary, join(directory, name))
  await syncDirectory(directory)
}
