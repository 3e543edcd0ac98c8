import { parseTables } from './level-files/table-list.js'
import type { ByteRange } from '../../base/bytes.js'
import type { ListedTable } from './level-files/table-list.js'

/** The operations of a LevelDB database that {@link erase} needs. */
export interface ErasableLevel {
  /** Returns LevelDB's own list of its table files: the property `leveldb.sstables`. */
  readonly listTables: () => string
  /** Flushes the memory table, deletes files that nothing refers to, and merges the range's files into the deepest level that has one. */
  readonly compactRange: (range: ByteRange) => Promise<void>
  /** Writes a key again with the value that it has, or deletes it again if it has none. */
  readonly touch: (key: Uint8Array) => Promise<void>
  /** Resolves when every iterator, snapshot and read that is open now has ended. */
  readonly readsEnded: () => Promise<void>
}

/** A range without any keys of raftmesh or libp2p. Compacting it only flushes the memory table and deletes unused files. */
export const EMPTY_RANGE: ByteRange = { gte: Uint8Array.of(0xff), lt: Uint8Array.of(0xff) }

/** LevelDB has 7 levels. One round is enough unless LevelDB moves files to a deeper level meanwhile. */
const MAX_ROUNDS = 10

/**
 * Removes from the disk every value of the range that was replaced or deleted before the call. LevelDB's own `CompactRange` does not
 * promise that:
 *
 * - An open read keeps the files of its start, with their old values. So this function first waits until the open reads have ended.
 * - `CompactRange` merges files into the deepest level, and does not change a file that is there already. Such a file can hold old values:
 *   a compaction of an older release wrote them, or a flush did, which writes all versions of a key. So one key in each file is written
 *   again. The compaction that moves this key down has to merge the file.
 * - A merged file stays on disk while an older read still refers to it, and LevelDB looks for such files only after the next flush or
 *   compaction. So this function waits for the reads once more, and then flushes.
 */
export async function erase (level: ErasableLevel, range: ByteRange): Promise<void> {
  await level.readsEnded()
  // This also waits for a running compaction, whose output may have values that were replaced meanwhile.
  await level.compactRange(EMPTY_RANGE)
  const old = new Set(tablesIn(level, range).map(({ number }) => number))
  for (let round = 1; ; round++) {
    const before = tablesIn(level, range)
    for (const { number, first } of before) {
      if (!old.has(number)) continue
      const key = keyOf(first)
      await level.touch(Buffer.compare(key, range.gte) < 0 ? range.gte : key)
      // The file is still there, so `key` was not a key in it.
      if (round > 1) for (const other of otherKeys(first)) await level.touch(other)
    }
    await level.compactRange(range)
    const after = tablesIn(level, range)
    // LevelDB chooses the deepest level when a compaction begins. If it moved a file further down since, newer values may not have reached
    // that file.
    if (deepest(after) <= deepest(before) && !after.some(({ number }) => old.has(number))) break
    if (round === MAX_ROUNDS) {
      throw new Error(`LevelDB still has files with replaced values after ${round} compactions: restart the node to try again`)
    }
  }
  await level.readsEnded()
  await level.compactRange(EMPTY_RANGE)
}

const deepest = (tables: readonly ListedTable[]): number => Math.max(0, ...tables.map(({ level }) => level))

function tablesIn (level: ErasableLevel, { gte, lt }: ByteRange): ListedTable[] {
  return parseTables(level.listTables()).filter(({ first, last }) => {
    const [from, to] = [keyOf(first), keyOf(last)].sort(Buffer.compare)
    return Buffer.compare(to, gte) >= 0 && Buffer.compare(from, lt) < 0
  })
}

/** LevelDB prints a byte that is not printable ASCII like this. */
const ESCAPE = /\\x(?:[0189a-f][0-9a-f]|7f)/g
/** Maximum number of other readings of a key. Each is as long as the key, which may have thousands of escapes. */
const MAX_READINGS = 32

/** Returns the key that LevelDB has most likely printed like this. */
function keyOf (printed: string): Uint8Array {
  return Buffer.from(printed.replace(ESCAPE, text => String.fromCharCode(parseInt(text.slice(2), 16))), 'latin1')
}

/**
 * Returns other keys that LevelDB may have printed like this. It does not escape a backslash, so the text `\xNN` in a program's key looks
 * like a byte. The part of the key that raftmesh adds comes first, and never contains that text.
 */
function otherKeys (printed: string): Uint8Array[] {
  return printed.matchAll(ESCAPE).take(MAX_READINGS)
    .map(({ index }) => Buffer.concat([keyOf(printed.slice(0, index)), Buffer.from(printed.slice(index), 'latin1')])).toArray()
}
