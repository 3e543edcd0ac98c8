import { figure, table } from '../../test/support/table.js'
import { countErrors, describeErrors } from './measure.js'
import type { FailoverResult, LoadResult } from '../scenarios/bench.js'
import type { System } from '../systems/system.js'

const MIB = 1 << 20

/** Returns a table with the version of each system, and how it makes its log durable. */
export function systemsTable (systems: readonly System[]): string {
  return table(['', 'version', 'sync on each member'], systems.map(({ name, version, sync }) => [name, version, sync]))
}

/** Returns a table with the throughput of each system by concurrency, and the ratio of raftmesh's throughput to the others'. */
export function loadTable (results: readonly LoadResult[], operation: 'write' | 'read'): string {
  const mine = results.filter(result => result.operation === operation)
  const systems = [...new Set(mine.map(result => result.system))]
  const others = systems.filter(system => system !== 'raftmesh')
  const header = ['concurrency', ...systems.map(system => `${system} /s`), ...others.map(system => `raftmesh ÷ ${system}`)]
  const rows = [...new Set(mine.map(result => result.concurrency))].map(concurrency => {
    const rate = (system: string): number => mine.find(result => result.system === system && result.concurrency === concurrency)?.perSecond ?? NaN
    return [figure(concurrency), ...systems.map(system => figure(rate(system))), ...others.map(system => (rate('raftmesh') / rate(system)).toFixed(2))]
  })
  return table(header, rows)
}

/** Returns a table with latency, and the CPU time and memory of each process, for each measurement. */
export function usageTable (results: readonly LoadResult[]): string {
  const rows = results.map(({ system, operation, concurrency, leader, usage, perSecond, p50, p99 }) => {
    const { load, [leader]: leading, ...following } = usage
    const followers = Object.values(following)
    const cpu = Object.values(usage).reduce((sum, each) => sum + each.cpu, 0)
    return [
      // CPU time for each request. Other work on the machine affects this less than the throughput.
      `${system} ${operation}s`, figure(concurrency), figure(p50), figure(p99), figure(cpu / perSecond * 1e6),
      leading?.cpu.toFixed(2) ?? 'n/a', followers.map(follower => follower.cpu.toFixed(2)).join(' + '), load?.cpu.toFixed(2) ?? '–',
      figure((leading?.rss ?? NaN) / MIB), followers.map(follower => figure(follower.rss / MIB)).join(' + '), load === undefined ? '–' : figure(load.rss / MIB)
    ]
  })
  const header = ['', 'concurrency', 'p50 ms', 'p99 ms', 'CPU µs / request', 'leader CPU', 'followers CPU', 'load CPU', 'leader MiB', 'followers MiB', 'load MiB']
  return table(header, rows)
}

/** Returns a paragraph for each measurement in which requests failed. */
export function failureLines (measurements: ReadonlyArray<{ what: string, errors: Record<string, number> }>): string[] {
  return measurements.flatMap(({ what, errors }) => {
    const failures = describeErrors(errors)
    return failures.length === 0 ? [] : [`Requests failed in ${what}:\n  ${failures.join('\n  ')}`]
  })
}

export function failoverTable (results: readonly FailoverResult[]): string {
  const header = ['', 'leader', 'times', 'shortest ms', 'median ms', 'longest ms', 'slowest write ms', 'failed writes']
  return table(header, results.map(({ system, fault, outages, slowestMs, errors }) => {
    const sorted = [...outages].sort((a, b) => a - b)
    const times = [0, Math.floor(sorted.length / 2), -1].map(i => sorted.at(i) ?? NaN)
    return [system, fault, ...[sorted.length, ...times, slowestMs, countErrors(errors)].map(value => figure(value))]
  }))
}
