/** Measures whether the cost of a write stays the same with many keys, large values and more members. */
import { figure, table } from '../../test/support/table.js'
import { secretsFor } from '../support/secrets.js'
import { COST_COLUMNS, costCells, WriteLoad } from './write-load.js'
import type { BenchOptions } from '../support/options.js'
import type { WriteCost } from './write-load.js'

interface Case {
  /** Number of keys in the namespace. */
  readonly stored: number
  /** Number of keys that the load writes to. */
  readonly keys: number
  readonly valueBytes: number
}

export interface SizeResult extends Case, WriteCost { readonly members: number }

const VALUE_BYTES = [16, 4_096, 65_536]
/** Length of the warm-up for writes that are spread over all keys, as a multiple of the usual warm-up. */
const SPREAD_WARMUPS = 2

export async function measureSizes (options: BenchOptions, say: (text: string) => void): Promise<SizeResult[]> {
  const { keys, manyKeys, valueBytes } = options
  const usual = { stored: keys, keys, valueBytes }
  const cases = [
    usual,
    { ...usual, keys: 1 },
    ...VALUE_BYTES.map(valueBytes => ({ ...usual, keys: Math.min(keys, 1_000), valueBytes })),
    { ...usual, stored: manyKeys },
    { ...usual, stored: manyKeys, keys: manyKeys }
  ]
  return [...await measureWith(5, [usual], options, say), ...await measureWith(3, cases, options, say)]
}

async function measureWith (members: number, cases: readonly Case[], options: BenchOptions, say: (text: string) => void): Promise<SizeResult[]> {
  say(`starting ${members} nodes`)
  await using secrets = await secretsFor(options)
  await using load = await WriteLoad.start(members, secrets)
  await load.measure({ keys: options.keys, valueBytes: options.valueBytes, measureMs: options.warmupSeconds * 1_000 })
  const results: SizeResult[] = []
  for (const { stored, keys, valueBytes } of cases) {
    if (stored > (results.at(-1)?.stored ?? 0)) await load.fill({ keys: stored, valueBytes }, say)
    // Spread writes need their own warm-up. Right after the fill, LevelDB has no files to merge, and many rows are not in the page cache.
    if (keys > options.keys) await load.measure({ keys, valueBytes, measureMs: SPREAD_WARMUPS * options.warmupSeconds * 1_000 })
    const cost = await load.measure({ keys, valueBytes, measureMs: options.seconds * 1_000 })
    say(`${members} members, ${figure(keys)} of ${figure(stored)} keys, ${figure(valueBytes)} B: ${figure(cost.perSecond)} writes/s`)
    results.push({ members, stored, keys, valueBytes, ...cost })
  }
  return results
}

export function sizesTable (results: readonly SizeResult[]): string {
  return table(['members', 'keys', 'used keys', 'value bytes', ...COST_COLUMNS], results.map(result => [
    ...[result.members, result.stored, result.keys, result.valueBytes].map(figure), ...costCells(result)
  ]))
}
