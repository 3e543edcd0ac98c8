import { figure, table } from '../../test/support/table.js'
import { countErrors } from '../support/measure.js'
import { failureLines } from '../support/report.js'
import type { CallerResult, CallerRun, CallerScore } from './callers.js'

type Cells = (score: CallerScore, result: CallerResult) => ReadonlyArray<number | undefined>

/** Returns the tables of the part `callers`, with their headings. */
export function callersReport (results: readonly CallerResult[]): string {
  const { systems } = results[0]
  const names = systems.map(({ name }) => name)
  const withRatios = (unit: string, figureOf: (score: CallerScore) => number): string =>
    table(['', ...names.map(name => `${name} ${unit}`), ...names.slice(1).map(name => `raftmesh ÷ ${name}`)], results.map(({ load, systems }) => {
      const [own, ...others] = systems.map(figureOf)
      return [load, ...[own, ...others].map(figure), ...others.map(other => (own / other).toFixed(2))]
    }))
  const bySystem = (header: readonly string[], cells: Cells, isShown = (_: CallerScore) => true): string =>
    table(['', '', ...header], results.flatMap(result => result.systems.filter(isShown).map((score, i) =>
      [i === 0 ? result.load : '', score.name, ...cells(score, result).map(value => figure(value ?? NaN))])))
  const delays = (run: CallerRun | undefined): ReturnType<Cells> => [run?.loopDelay?.p50, run?.loopDelay?.p99, run?.loopDelay?.max]
  return [
    systems.map(({ name, version }) => `${name}: ${version}`).join(', '),
    withRatios('/s', ({ maximum }) => maximum.perSecond),
    'CPU time of a call in all four processes: the three members and the load. Less is better.',
    withRatios('µs', ({ cpu }) => cpu.total),
    'Latency in ms and peak memory of the largest member. The fixed rate is half the maximum of the slowest system of the row, and its\n' +
    'latency counts from the planned start. For HTTP, wrk measures the maximum, and a Go program the fixed rate.',
    bySystem(
      ['maximum /s', 'p50', 'p99', 'CPU µs: members', 'load', 'fixed rate /s', 'p50', 'p99', 'resident MB', 'without files', 'failed'],
      ({ maximum, cpu, paced, peakRss, peak, errors }, { rate }) => [
        maximum.perSecond, maximum.p50, maximum.p99, cpu.members, cpu.load, paced && rate, paced?.p50, paced?.p99, peakRss / 1e6, peak / 1e6,
        countErrors(errors)
      ]
    ),
    'Delay of the event loop of the leader, in ms',
    bySystem(
      ['at the maximum: p50', 'p99', 'max', 'at the fixed rate: p50', 'p99', 'max'],
      ({ maximum, paced }) => [...delays(maximum), ...delays(paced)],
      ({ maximum }) => maximum.loopDelay !== undefined
    ),
    ...failureLines(results.flatMap(({ load, systems }) => systems.map(({ name, errors }) => ({ what: `${load}, ${name}`, errors }))))
  ].join('\n\n')
}
