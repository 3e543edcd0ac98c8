import { figure, table } from '../../test/support/table.js'
import { KEYS_PER_TRANSACTION, STOCK_KEYS } from '../support/growth-load.js'
import { failureLines } from '../support/report.js'
import type { GrowthResult, JoinResult, OrdersResult, ValuesResult } from './growth.js'

type Cell = number | string | undefined
type Row<Result> = readonly [title: string, cell: (result: Result) => Cell]
interface Sized { readonly system: string, readonly size: number }

const MIB = 1 << 20

const divide = (a: Cell, b: Cell): number | undefined => typeof a === 'number' && typeof b === 'number' ? a / b : undefined
const format = (cell: Cell): string => typeof cell === 'string' ? cell : cell === undefined ? '–' : figure(cell)
const sources = (join: JoinResult | undefined): Cell => join && [...new Set(join.members.map(({ source }) => source))].join(', ')
const cpuSeconds = (join: JoinResult): Cell => join.members[0].usage?.cpuSeconds

const JOIN_ROWS: ReadonlyArray<Row<{ readonly join: JoinResult }>> = [
  ['a new member is ready, s', ({ join }) => join.ms / 1_000],
  ['  it got', ({ join }) => sources(join)],
  ['  its CPU time, s', ({ join }) => cpuSeconds(join)],
  ['  CPU time of the leader, s', ({ join }) => join.leader.usage?.cpuSeconds]
]

const ORDER_ROWS: ReadonlyArray<Row<OrdersResult>> = [
  ...JOIN_ROWS,
  ['without the log: a new member is ready, s', ({ withoutLog }) => withoutLog.ms / 1_000],
  ['  it got', ({ withoutLog }) => sources(withoutLog)],
  ['  its CPU time, s', ({ withoutLog }) => cpuSeconds(withoutLog)],
  ['first ÷ second new member: time', ({ join, withoutLog }) => join.ms / withoutLog.ms],
  ['  CPU time', ({ join, withoutLog }) => divide(cpuSeconds(join), cpuSeconds(withoutLog))]
]

const VALUE_ROWS: ReadonlyArray<Row<ValuesResult>> = [
  [`writing them in transactions of ${KEYS_PER_TRANSACTION} keys, s`, ({ writeMs }) => writeMs / 1_000],
  ...JOIN_ROWS,
  ['disk of the leader, MiB', ({ join }) => join.leader.diskBytes / MIB],
  ['  of the new member', ({ join }) => join.members[0].diskBytes / MIB],
  ['peak RSS of the leader, MiB', ({ join }) => divide(join.leader.usage?.peakRss, MIB)],
  ['  without pages of files', ({ join }) => divide(join.leader.usage?.peak, MIB)],
  ['peak RSS of the new member, MiB', ({ join }) => divide(join.members[0].usage?.peakRss, MIB)],
  ['  without pages of files', ({ join }) => divide(join.members[0].usage?.peak, MIB)],
  ['p99 of a quiet writer before the join, ms', ({ quietBefore }) => quietBefore.p99],
  ['  during the join', ({ join }) => join.quiet?.p99],
  ['three new members at once are ready, s', ({ joinOfThree }) => divide(joinOfThree?.ms, 1_000)],
  ['  they got', ({ joinOfThree }) => sources(joinOfThree)],
  ['a backup, s', ({ backup }) => divide(backup?.ms, 1_000)],
  ['  its size, MiB', ({ backup }) => divide(backup?.bytes, MIB)],
  ['a restart of a follower, s', ({ restartMs }) => restartMs / 1_000]
]

/** Returns a table for each size, one with the growth of each figure between the sizes, and what has disturbed the measurements. */
export function growthReport ({ orders, values }: GrowthResult, valueBytes: number): string {
  const joins = [
    ...orders.map(({ system, size, join, withoutLog }) => ({ what: `${system} after ${figure(size)} orders`, joins: [join, withoutLog] })),
    ...values.map(({ system, size, join, joinOfThree }) => ({ what: `${system} with ${figure(size)} values`, joins: [join, joinOfThree] }))
  ]
  return [
    ...bySize(orders).map(results => comparison(`${STOCK_KEYS} keys after ${figure(results[0].size)} orders`, ORDER_ROWS, results)),
    ...bySize(values).map(results => comparison(`${figure(results[0].size)} values of ${valueBytes} B`, VALUE_ROWS, results)),
    ...growthTables(bySize(values)),
    ...joins.filter(({ joins }) => joins.some(join => join?.leaderChanged)).map(({ what }) => `The leader changed during a join of ${what}.`),
    ...failureLines(values.flatMap(({ system, size, quietBefore, join }) => [
      { what: `the quiet writer of ${system} with ${figure(size)} values, before the join`, errors: quietBefore.errors },
      { what: `the quiet writer of ${system} with ${figure(size)} values, during the join`, errors: join.quiet?.errors ?? {} }
    ]))
  ].join('\n\n')
}

function bySize<Result extends Sized> (results: readonly Result[]): Result[][] {
  return [...new Set(results.map(({ size }) => size))].map(size => results.filter(result => result.size === size))
}

/** `results` has raftmesh first. */
function comparison<Result extends Sized> (title: string, rows: ReadonlyArray<Row<Result>>, results: readonly Result[]): string {
  const names = results.map(({ system }) => system)
  return table([title, ...names, ...names.slice(1).map(name => `÷ ${name.split(' ')[0]}`)], rows.map(([row, cell]) => {
    const [own, ...others] = results.map(cell)
    return [row, ...[own, ...others, ...others.map(other => divide(own, other))].map(format)]
  }))
}

/** Divides the figures of each size by those of the size before it. */
function growthTables (sizes: readonly ValuesResult[][]): string[] {
  return sizes.slice(1).map((larger, i) => {
    const smaller = sizes[i]
    const rows = VALUE_ROWS.filter(([, cell]) => typeof cell(larger[0]) !== 'string')
    return table(
      [`growth with ${figure(larger[0].size / smaller[0].size)} times the values`, ...larger.map(({ system }) => system)],
      rows.map(([row, cell]) => [row, ...larger.map((result, system) => format(divide(cell(result), cell(smaller[system]))))])
    )
  })
}
