import { join } from 'node:path'
import { equalBytes, keyAfter } from '../../base/bytes.js'
import { fileName } from './level-files/manifest.js'
import { sampleTable } from './level-files/table-file.js'
import type { ByteRange } from '../../base/bytes.js'
import type { ListedTable } from './level-files/table-list.js'

/** A range of LevelDB whose files have many deleted or replaced values. Sizes are estimates. */
export interface GarbageRange extends ByteRange {
  /** Size of the range on disk, and of the garbage in it. */
  readonly bytes: number
  readonly garbageBytes: number
  /** One key of each file in which garbage was found. */
  readonly witnesses: readonly Uint8Array[]
}

/** The parts of a LevelDB database that {@link findGarbage} needs. */
export interface SampledLevel {
  readonly directory: string
  readonly tables: readonly ListedTable[]
  readonly get: (key: Uint8Array) => Uint8Array | undefined
  /** Whether a range has lost rows to damage. A compaction must leave it alone. */
  readonly isDamaged: (range: ByteRange) => boolean
}

export interface GarbageOptions {
  /** Whether to look closely, and to report ranges with little garbage too. */
  readonly thorough: boolean
  readonly random: () => number
  readonly signal: AbortSignal
}

/**
 * Bytes of the files between two samples, the least part of garbage for which a range is worth a compaction, and the garbage
 * that all such ranges may have together.
 */
const USUAL = { step: 512 << 10, part: 1 / 4, slack: 6 << 20 }
const THOROUGH = { step: 64 << 10, part: 1 / 32, slack: 0 }
const MAX_SAMPLES = 1_024
/** A range has this size, but at least this number of samples. */
const RANGE_BYTES = 16 << 20
const MIN_RANGE_SAMPLES = 8

interface Sample { readonly key: Uint8Array, readonly table: number, readonly isGarbage: boolean }

/**
 * Returns the ranges that are worth a compaction, those with the largest part of garbage first.
 *
 * It reads entries at even distances in the table files, and looks up whether each is still the value of its key. So it needs no record of
 * the deletions, which a restart would lose, and its cost is bounded however large the database is.
 */
export async function findGarbage (level: SampledLevel, options: GarbageOptions): Promise<GarbageRange[]> {
  const { step: leastStep, part, slack } = options.thorough ? THOROUGH : USUAL
  const step = Math.max(leastStep, level.tables.reduce((sum, { size }) => sum + size, 0) / MAX_SAMPLES)
  const samples = (await takeSamples(level, step, options)).sort((a, b) => Buffer.compare(a.key, b.key))
  const length = Math.max(MIN_RANGE_SAMPLES, Math.round(RANGE_BYTES / step))
  const ranges: GarbageRange[] = []
  for (let from = 0; from < samples.length; from += length) {
    const own = samples.slice(from, from + length)
    const garbage = own.filter(({ isGarbage }) => isGarbage)
    if (garbage.length < own.length * part) continue
    // It reaches the next range's first sample, so that no keys lie between two ranges.
    const range = { gte: own[0].key, lt: keyAfter(samples[Math.min(from + length, samples.length - 1)].key) }
    if (level.isDamaged(range)) continue
    const witnesses = [...new Map(garbage.map(({ table, key }) => [table, key])).values()]
    ranges.push({ ...range, bytes: own.length * step, garbageBytes: garbage.length * step, witnesses })
  }
  if (ranges.reduce((sum, { garbageBytes }) => sum + garbageBytes, 0) <= slack) return []
  return ranges.sort((a, b) => b.garbageBytes / b.bytes - a.garbageBytes / a.bytes)
}

async function takeSamples (level: SampledLevel, step: number, { random, signal }: GarbageOptions): Promise<Sample[]> {
  const samples: Sample[] = []
  let next = random() * step
  for (const { number, size } of level.tables) {
    const points: number[] = []
    for (; next < size; next += step) points.push(next / size)
    next -= size
    if (points.length === 0) continue
    signal.throwIfAborted()
    for await (const { key, value, count } of sampleTable(join(level.directory, fileName(number, 'ldb')), points)) {
      if (level.isDamaged({ gte: key, lt: keyAfter(key) })) continue
      const current = value === undefined ? undefined : level.get(key)
      const isGarbage = value === undefined || current === undefined || !equalBytes(value, current)
      for (let i = 0; i < count; i++) samples.push({ key, table: number, isGarbage })
    }
  }
  return samples
}
