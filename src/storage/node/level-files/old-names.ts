import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { byteString } from '../../../base/bytes.js'
import { assertLevelUnlocked } from '../../directory/directory-lock.js'
import { replaceFile } from '../../directory/replace-file.js'
import { currentManifest } from './check.js'
import { readLogFile, writeLogFile } from './log-file.js'
import { readManifest, resetCompactPointers } from './manifest.js'
import { deleteStopMark } from './stop-mark.js'

/** The key of a row up to format 6. See `GENERATION_PARTS`. */
const OLD_ROW = /^g\d*\/[^\0]*\0data\/r.{4}[k-n]/s

/**
 * Opens a database whose files are checked, and removes the names of erased rows from LevelDB's own records.
 *
 * LevelDB begins a new MANIFEST whenever it opens, without the tables that are gone. But it copies the key at which the last compaction of
 * each level has ended, and offers no way to change that. And it keeps its last LOG, which has the bounds of compactions.
 */
export async function withoutOldNames<T> (path: string, open: (path: string) => Promise<T>): Promise<T> {
  if (existsSync(join(path, 'CURRENT'))) {
    const name = await currentManifest(path)
    const records = [...readLogFile(await readFile(join(path, name)), true)]
    if (readManifest(records).compactPointers.some(key => OLD_ROW.test(byteString(key)))) {
      await assertLevelUnlocked(path)
      // The mark has the size of the file.
      await deleteStopMark(path)
      await replaceFile(path, name, writeLogFile([...records, resetCompactPointers()]))
    }
  }
  const opened = await open(path)
  await rm(join(path, 'LOG.old'), { force: true })
  return opened
}
