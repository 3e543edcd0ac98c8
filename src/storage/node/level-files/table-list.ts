/** A table file. `first` and `last` are its first and last key, as LevelDB prints them. */
export interface ListedTable {
  readonly number: number, readonly level: number, readonly size: number, readonly first: string, readonly last: string
}

const LEVEL = /^--- level (\d+) ---$/
/**
 * One table: number, size, first and last key with their sequence numbers and types. A key that contains the whole separator is not parsed
 * correctly. `erase` then fails.
 */
const TABLE = /^ (\d+):(\d+)\['(.*)' @ \d+ : \d+ \.\. '(.*)' @ \d+ : \d+\]$/

/** One level: its number, the number of its files, and their size in MiB. */
const LEVEL_STATS = /^ *(\d+) +\d+ +(\d+) /gm

/** Returns the levels that have had files, from LevelDB's property `leveldb.stats`. Sizes are rounded to MiB. */
export function parseLevels (stats: string): Array<{ readonly level: number, readonly bytes: number }> {
  return [...stats.matchAll(LEVEL_STATS)].map(([, level, size]) => ({ level: Number(level), bytes: Number(size) * 2 ** 20 }))
}

/** Parses LevelDB's property `leveldb.sstables`. */
export function parseTables (list: string): ListedTable[] {
  const tables: ListedTable[] = []
  let level = 0
  for (const line of list.split('\n')) {
    const [, header] = LEVEL.exec(line) ?? []
    const [, number, size, first, last] = TABLE.exec(line) ?? []
    if (header !== undefined) level = Number(header)
    else if (number !== undefined) tables.push({ number: Number(number), level, size: Number(size), first, last })
    else if (line !== '') throw new Error(`LevelDB lists a table file in an unknown form: ${line}`)
  }
  return tables
}
