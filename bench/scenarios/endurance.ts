/** Measures whether a group becomes slower or needs more memory under long load. */
import { figure, table } from '../../test/support/table.js'
import { median } from '../support/measure.js'
import { secretsFor } from '../support/secrets.js'
import { COST_COLUMNS, costCells, WriteLoad } from './write-load.js'
import type { BenchOptions } from '../support/options.js'
import type { WriteCost } from './write-load.js'

export interface EnduranceResult {
  /** Each minute of the load. */
  readonly minutes: readonly WriteCost[]
  /** The median rounds of the same group afterwards, and of a new group. They take turns, because the speed of a machine changes. */
  readonly aged: WriteCost
  readonly fresh: WriteCost
}

/** Maximum number of minutes that the table shows. */
const SHOWN_MINUTES = 12

export async function measureEndurance (options: BenchOptions, say: (text: string) => void): Promise<EnduranceResult> {
  const { keys, valueBytes } = options
  const write = async (load: WriteLoad, seconds: number): Promise<WriteCost> => await load.measure({ keys, valueBytes, measureMs: seconds * 1_000 })
  say(`writing for ${options.minutes} minutes`)
  await using secrets = await secretsFor(options)
  await using aged = await WriteLoad.start(3, secrets)
  const minutes: WriteCost[] = []
  while (minutes.length < options.minutes) {
    const cost = await write(aged, 60)
    minutes.push(cost)
    say(`minute ${minutes.length}: ${figure(cost.perSecond)} writes/s, largest node ${figure(cost.rss / 1e6)} MB`)
  }
  say('comparing with a new group')
  await using fresh = await WriteLoad.start(3, secrets)
  await write(fresh, options.warmupSeconds)
  const rounds: Array<{ aged: WriteCost, fresh: WriteCost }> = []
  while (rounds.length < options.rounds) rounds.push({ aged: await write(aged, options.seconds), fresh: await write(fresh, options.seconds) })
  const middle = (group: 'aged' | 'fresh'): WriteCost => median(rounds.map(round => round[group]), ({ perSecond }) => perSecond)
  return { minutes, aged: middle('aged'), fresh: middle('fresh') }
}

export function enduranceTable ({ minutes, aged, fresh }: EnduranceResult): string {
  const step = Math.ceil(minutes.length / SHOWN_MINUTES)
  return table(['', ...COST_COLUMNS], [
    ...minutes.map((cost, i) => [`minute ${i + 1}`, ...costCells(cost)]).filter((_, i) => (i + 1) % step === 0),
    ['afterwards', ...costCells(aged)],
    ['a new group', ...costCells(fresh)]
  ])
}
