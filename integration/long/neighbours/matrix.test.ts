import { afterAll, describe, expect, it } from 'vitest'
import { canPin } from '../../support/neighbours/applications.js'
import { faultsOf, Matrix } from '../../support/neighbours/matrix.js'
import { ROWS, titleOf } from '../../support/neighbours/rows.js'
import type { Observation } from '../../support/neighbours/matrix.js'

/** How many times the twin's outage a restart may take. */
const OUTAGE_FACTOR = 2
const ALL = Object.keys(ROWS)
const ON_ONE_CORE = ['foundings', 'late-founder', 'restart', 'scans', 'push-many', 'large-writes', 'large-reads', 'small-writes']

const SETTINGS = [
  { name: 'spawnNode', kind: 'spawnNode', oneCore: false, isSmall: false, rows: ALL },
  { name: 'createNode at the small sizes', kind: 'createNode', oneCore: false, isSmall: true, rows: ALL },
  { name: 'spawnNode on one core', kind: 'spawnNode', oneCore: true, isSmall: false, rows: ON_ONE_CORE }
] as const

const outageOf = (seen?: Observation): number => seen?.outage === undefined ? NaN : seen.outage.startMs + seen.outage.joinMs

describe.for(SETTINGS)('a bystander keeps its calls, locks, leader and cron runs with $name', ({ kind, oneCore, isSmall, rows }) => {
  const matrix = new Matrix({ kind, oneCore, twin: true, seconds: isSmall ? 4 : 10 })
  afterAll(async () => { await matrix[Symbol.asyncDispose]() })

  it.runIf(!oneCore || canPin()).for(rows.filter(row => (ROWS[row].kind ?? kind) === kind))('beside %s', async (row, { annotate }) => {
    const size = ROWS[row].sizes[isSmall ? 0 : 1]
    const result = await matrix.run(row, size)
    const { bystander, twin, nodes, calls, errors } = result
    const [median, twinMedian, longest, round] = [bystander.member.medianMs, twin?.member.medianMs ?? NaN, bystander.member.longestMs, nodes.longestMs]
      .map(ms => Math.round(ms))
    await annotate(`${titleOf(row, size)}: median ${median} ms (twin ${twinMedian} ms), longest ${longest} ms, longest round ${round} ms of CPU`)
    expect(faultsOf(result)).toEqual([])
    // A flood that is refused altogether would show nothing.
    if (calls === 0) expect(errors).toEqual({})
    if (ROWS[row].restarts === true) expect(outageOf(bystander)).toBeLessThan(OUTAGE_FACTOR * outageOf(twin))
  })
})
