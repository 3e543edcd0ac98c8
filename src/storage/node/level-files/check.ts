import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isBefore } from '../../../base/bytes.js'
import { CodecError } from '../../../base/codec.js'
import { damagedDirectory } from '../../directory/disk-errors.js'
import { GROUPS } from '../../keys.js'
import { readLogFile } from './log-file.js'
import { fileName, readManifest } from './manifest.js'
import { readStopMark } from './stop-mark.js'
import { checkTable } from './table-file.js'
import type { Manifest, Table } from './manifest.js'
import type { DamagedBlock } from './table-file.js'

/** If the tables are larger than this, a start leaves the rows of the namespaces to their scrub. 100 MB take about half a second. */
const MAX_CHECKED_BYTES = 256 * 1024 * 1024

const CURRENT = /^(MANIFEST-\d+)\n$/
const LOG_FILE = /^(\d+)\.log$/

/**
 * Checks the files of a closed LevelDB database, and changes nothing. Call it before LevelDB opens them, because LevelDB skips the damaged
 * parts of its `.log` files, or a whole file that it may not read, and then deletes those files.
 *
 * @param allRows - whether to check every block of rows, however large the database is
 * @returns the damaged blocks of rows
 * @throws StoreCorruptError for all other damage
 */
export async function checkLevelFiles (path: string, { allRows = true } = {}): Promise<DamagedBlock[]> {
  const names = await readdir(path)
  const current = await currentManifest(path)
  const sizes = await readStopMark(path, names, current)
  const { firstLog, tables } = await checking(path, current, async () => readManifest(await recordsOf(path, current, sizes)))
  const logs = new Set(firstLog > 0 ? [fileName(firstLog, 'log')] : [])
  for (const name of [...names, ...sizes.keys()]) if (Number(LOG_FILE.exec(name)?.[1]) >= firstLog) logs.add(name)
  for (const name of logs) await checking(path, name, async () => await recordsOf(path, name, sizes))
  const isSmall = tables.reduce((sum, { size }) => sum + size, 0) <= MAX_CHECKED_BYTES
  const damaged: DamagedBlock[] = []
  for (const table of tables) damaged.push(...await checkTableIn(path, table, allRows || isSmall || hasRowsOfNode(table)))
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
      damaged.push(...await checkTableIn(path, table, true))
    } catch (error) {
      // LevelDB may have merged and deleted the table meanwhile.
      if ((await manifest()).tables.some(({ number }) => number === table.number)) throw error
    }
  }
  return damaged
}

const hasRowsOfNode = ({ first, last }: Table): boolean => isBefore(first, GROUPS.gte) || !isBefore(last, GROUPS.lt)

async function checkTableIn (path: string, table: Table, withRows: boolean): Promise<DamagedBlock[]> {
  const name = fileName(table.number, 'ldb')
  return await checking(path, name, async () => await checkTable(join(path, name), table, withRows))
}

export async function currentManifest (path: string): Promise<string> {
  const name = CURRENT.exec(await readFile(join(path, 'CURRENT'), 'latin1'))?.[1]
  if (name === undefined) throw damagedDirectory(path, 'its file CURRENT does not name a MANIFEST')
  return name
}

/** @param sizes - sizes of the files that were closed in order */
async function recordsOf (path: string, name: string, sizes: ReadonlyMap<string, number>): Promise<Uint8Array[]> {
  const file = await readFile(join(path, name))
  const size = sizes.get(name)
  if (size !== undefined && size !== file.length) throw new CodecError(`there are ${file.length} bytes instead of ${size}`)
  return [...readLogFile(file, size === undefined)]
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
