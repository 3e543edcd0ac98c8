import { open, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8Bytes } from '../../../base/bytes.js'
import { CodecError, Reader, withChecksum, verifyChecksum, Writer } from '../../../base/codec.js'
import { syncFile } from '../../../base/file-handles.js'
import { replaceFile } from '../../directory/replace-file.js'
import { syncDirectory } from '../../directory/sync-directory.js'
import { readLogFile } from './log-file.js'

const NAME = 'STOPPED'
const FORMAT = 1

/**
 * Records the sizes of the MANIFEST and the `.log` files, after LevelDB has closed. With them, the next start can tell a damaged or
 * shortened end from a write that a crash interrupted.
 *
 * `manifest` is the one with which this process has used the database. A process in another container may have opened it since, because
 * only LevelDB's lock keeps that one out. The mark is then out of date from the start, whatever it says of the growing `.log` files.
 */
export async function writeStopMark (path: string, manifest: string): Promise<void> {
  const writer = new Writer()
  for (const name of (await readdir(path)).filter(name => name === manifest || /^\d+\.log$/.test(name))) {
    const file = await open(join(path, name), 'r+')
    try {
      await syncFile(file)
      const contents = await file.readFile()
      // A write of LevelDB's own may have failed half-way in the background, as on a full disk.
      if (isComplete(contents)) writer.text(name).u64(contents.length)
    } finally {
      await file.close()
    }
  }
  await replaceFile(path, NAME, withChecksum(FORMAT, utf8Bytes(NAME), writer.finish()))
}

/**
 * Returns the sizes of the files by name, if the database was last closed in order. LevelDB begins a new MANIFEST whenever it opens, also
 * in an older version of raftmesh. So a mark that does not name the current one is out of date.
 */
export async function readStopMark (path: string, names: readonly string[], manifest: string): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>()
  if (!names.includes(NAME)) return sizes
  const stored = await readFile(join(path, NAME))
  try {
    const reader = new Reader(verifyChecksum(FORMAT, utf8Bytes(NAME), stored))
    while (reader.left > 0) sizes.set(reader.text(), reader.u64())
  } catch (error) {
    // The mark has no data. Without it, the files are checked as after a crash.
    if (!(error instanceof CodecError)) throw error
  }
  return sizes.has(manifest) ? sizes : new Map()
}

/** Makes the next start check the files as after a crash. */
export async function deleteStopMark (path: string): Promise<void> {
  await rm(join(path, NAME), { force: true })
  await syncDirectory(path)
}

function isComplete (file: Buffer): boolean {
  try {
    Array.from(readLogFile(file, false))
    return true
  } catch (error) {
    if (error instanceof CodecError) return false
    throw error
  }
}
