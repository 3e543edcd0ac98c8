import { join, relative } from 'node:path'
import { canPin } from '../../integration/support/neighbours/applications.js'
import { faultsOf, Matrix } from '../../integration/support/neighbours/matrix.js'
import { ROUND_TARGET_MS } from '../../integration/support/neighbours/meter.js'
import { ROWS, titleOf } from '../../integration/support/neighbours/rows.js'
import { figure, table } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { UsageError } from '../support/options.js'
import { summarise } from '../support/profile.js'
import { failureLines } from '../support/report.js'
import type { RowResult } from '../../integration/support/neighbours/matrix.js'
import type { BenchOptions } from '../support/options.js'

export interface NeighboursResult extends RowResult {
  readonly name: string
  /** Files with the CPU profiles of the three nodes. */
  readonly profiles: readonly string[]
}

/** @param directory - for the profiles */
export async function measureNeighbours (options: BenchOptions, directory: string, say: (text: string) => void): Promise<NeighboursResult[]> {
  const { rows, kinds, build, ...setting } = options.neighbours
  if (setting.oneCore && !canPin()) throw new UsageError('--one-core needs taskset on the PATH: install util-linux, or leave out the option')
  await using other = build === undefined ? undefined : await programsForBaseline(build)
  await using baseline = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  const builds = [{ suffix: '', root: other?.root }, ...baseline === undefined ? [] : [{ suffix: ', baseline', root: baseline.root }]]
  const results: NeighboursResult[] = []
  for (const kind of kinds) {
    for (const { suffix, root } of builds) {
      await using matrix = new Matrix({ ...setting, kind, root })
      for (const { name: row, size } of rows) {
        const name = `${row}:${size}${kinds.length > 1 ? `, ${kind}` : ''}${suffix}`
        if ((ROWS[row].kind ?? kind) !== kind) {
          say(`${name} is left out: it needs --kinds ${ROWS[row].kind}`)
          continue
        }
        say(`${name}: ${titleOf(row, size)}`)
        const profiles = options.profile ? [0, 1, 2].map(i => join(directory, `${name.replaceAll(/\W+/g, '-')}-${i}.cpuprofile`)) : []
        try {
          results.push({ name, profiles, ...await matrix.run(row, size, profiles) })
        } catch (error) {
          // The other rows may have taken an hour.
          say(`${name} has failed: ${String(error)}`)
          process.exitCode = 1
        }
      }
    }
  }
  return results
}

export async function neighboursReport (results: readonly NeighboursResult[]): Promise<string> {
  const pair = (own: number, twin: number | undefined): string => twin === undefined ? figure(own) : `${figure(own)} (${figure(twin)})`
  const service = (who: 'member' | 'client'): string => table(
    [`the ${who} (its twin)`, 'median write', '÷ twin', 'longest call', '− twin', 'cron gap'],
    results.map(({ name, bystander: { [who]: own }, twin: { [who]: twin } = {} }) => [
      name, pair(own.medianMs, twin?.medianMs), figure(own.medianMs / (twin?.medianMs ?? NaN)),
      pair(own.longestMs, twin?.longestMs), figure(Math.max(0, own.longestMs - (twin?.longestMs ?? NaN))), pair(own.cronGapMs, twin?.cronGapMs)
    ])
  )
  const events = table(
    ['the event', 'duration', 'calls/s', 'CPU of nodes', 'longest round', `rounds > ${ROUND_TARGET_MS}`, 'longest in applications'],
    results.map(({ name, eventMs, calls, nodes, applications }) => [
      name, figure(eventMs), calls === 0 ? '–' : figure(calls / eventMs * 1_000),
      ...[nodes.cpuMs, nodes.longestMs, nodes.long, applications.longestMs].map(value => figure(value))
    ])
  )
  const outages = results.flatMap(({ name, bystander: { outage }, twin }) => outage === undefined
    ? []
    : `${name}: the nodes start in ${pair(outage.startMs, twin?.outage?.startMs)} ms, and serve the bystander ` +
      `${pair(outage.joinMs, twin?.outage?.joinMs)} ms later. It opened after ${outage.openedBefore} neighbours.`)
  const faults = results.flatMap(result => faultsOf(result).map(fault => `${result.name}: ${fault}`))
  const profiles = await Promise.all(results.filter(result => result.profiles.length > 0).map(async ({ name, profiles: paths }) =>
    `CPU profiles of ${name}: ${paths.map(path => relative(process.cwd(), path)).join(', ')}. The first node was ${await summarise(paths[0])}`))
  return [
    service('member'), service('client'), events, ...outages,
    faults.length === 0 ? 'The bystander has failed no call, and lost no lock and no leader.' : faults.join('\n'),
    ...failureLines(results.map(({ name, errors }) => ({ what: `the neighbours of ${name}`, errors }))), ...profiles
  ].join('\n\n')
}
