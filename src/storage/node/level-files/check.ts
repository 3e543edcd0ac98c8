import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CodecError } from '../../../base/codec.js'
import { damagedDirectory } from '../../directory/disk-errors.js'
import { readLogFile } from './log-file.js'
import { fileName, readManifest } from './manifest.js'
import { readStopMark } from './stop-mark.js'
import { checkTable } from './table-file.js'
import type { Manifest, Table } from './manifest.js'
import type { DamagedBlock } from './table-file.js'

export interface CheckOptions {
  readonly signal?: AbortSignal | undefined
  /** Called after each table, with the bytes of the tables that are checked, and of all. 100 MB take about half a second. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  /** Called if a `.log` file has intact records behind an unreadable one. LevelDB drops some of them, so rows may be missing. */
  readonly onHole?: (() => void) | undefined
}

const CURRENT = /^(MANIFEST-\d+)\n$/
const LOG_FILE = /^(\d+)\.log$/

/**
 * Checks the files of a closed LevelDB database, and changes nothing. Call it before LevelDB opens them, because LevelDB skips the damaged
 * parts of its `.log` files, or a whole file that it may not read, and then deletes those files.
 *
 * @returns the damaged blocks of rows
 * @throws StoreCorruptError for all other damage
 */
export async function checkLevelFiles (path: string, { signal, onProgress, onHole }: CheckOptions = {}): Promise<DamagedBlock[]> {
  const names = await readdir(path)
  const current = await currentManifest(path)
  const sizes = await readStopMark(path, names, current)
  const { firstLog, tables } = await checking(path, current, async () => readManifest(await recordsOf(path, current, sizes)))
  const logs = new Set(firstLog > 0 ? [fileName(firstLog, 'log')] : [])
  for (const name of [...names, ...sizes.keys()]) if (Number(LOG_FILE.exec(name)?.[1]) >= firstLog) logs.add(name)
  for (const name of logs) await checking(path, name, async () => await recordsOf(path, name, sizes, onHole))
  const total = tables.reduce((sum, { size }) => sum + size, 0)
  const damaged: DamagedBlock[] = []
  let done = 0
  for (const table of tables) {
    signal?.throwIfAborted()
    damaged.push(...await checkTableIn(path, table))
    done += table.size
    onProgress?.(done, total)
  }
  return damaged
}

/**
 * Checks those tables of an open database that `isSuspect` chooses.
 *
 * @returns the damaged blocks of rows
 * @throws StoreCorruptError for all other damage
 */
export async function checkOpenTables (path: string, isSuspect: (table: Table) => boolean): Promise<DamagedBlock[]> {
  const current = await currentManifest(path)
  const manifest = async (): Promise<Manifest> => {
    return await checking(path, current, async () => readManifest(await recordsOf(path, current, new Map())))
  }
  const damaged: DamagedBlock[] = []
  for (const table of (await manifest()).tables.filter(isSuspect)) {
    try {
      damaged.push(...await checkTableIn(path, table))
    } catch (error) {
      // LevelDB may have merged and deleted the table meanwhile.
      if ((await manifest()).tables.some(({ number }) => number === table.number)) throw error
    }
  }
  return damaged
}

async function checkTableIn (path: string, table: Table): Promise<DamagedBlock[]> {
  const name = fileName(table.number, 'ldb')
  return await checking(path, name, async () => await checkTable(join(path, name), table))
}

export async function currentManifest (path: string): Promise<string> {
  const name = CURRENT.exec(await readFile(join(path, 'CURRENT'), 'latin1'))?.[1]
  if (name === undefined) throw damagedDirectory(path, 'its file CURRENT does not name a MANIFEST')
  return name
}

/** @param sizes - sizes of the files that were closed in order */
async function recordsOf (path: string, name: string, sizes: ReadonlyMap<string, number>, onHole?: () => void): Promise<Uint8Array[]> {
  const file = await readFile(join(path, name))
  const size = sizes.get(name)
  if (size !== undefined && size !== file.length) throw new CodecError(`there are ${file.length} bytes instead of ${size}`)
  return [...readLogFile(file, size === undefined, onHole)]
}

/** Returns the result of `check`. If the file is missing or cannot be decoded, throws a StoreCorruptError that names it. */
async function checking<T> (path: string, name: string, check: () => Promise<T>): Promise<T> {
  try {
    return await check()
  } catch (error) {
    if (error instanceof CodecError) throw damagedDirectory(path, `in its file ${name}, ${error.message}`, error)
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') throw damagedDirectory(path, `its file ${name} is missing`, error)
    throw error
  }
}
