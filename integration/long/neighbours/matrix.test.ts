import { describe, expect, it } from 'vitest'
import { canPin } from '../../support/neighbours/applications.js'
import { faultsOf, Matrix } from '../../support/neighbours/matrix.js'
import { ROWS, titleOf } from '../../support/neighbours/rows.js'
import type { Observation } from '../../support/neighbours/matrix.js'

/** How many times the twin's outage a restart may take. */
const OUTAGE_FACTOR = 2

const outageOf = (seen?: Observation): number => seen?.outage === undefined ? NaN : seen.outage.startMs + seen.outage.joinMs

const SETTINGS = [
  { name: 'spawnNode', kind: 'spawnNode', oneCore: false, isSmall: false },
  { name: 'createNode at the small sizes', kind: 'createNode', oneCore: false, isSmall: true },
  { name: 'spawnNode on one core at the small sizes', kind: 'spawnNode', oneCore: true, isSmall: true }
] as const

describe.for(SETTINGS)('a bystander keeps its calls, locks, leader and cron runs, and its nodes stay ready: $name', ({ kind, oneCore, isSmall }) => {
  const rows = Object.keys(ROWS).filter(row => (ROWS[row].kind ?? kind) === kind)

  it.runIf(!oneCore || canPin()).for(rows)('%s', async (row, { annotate }) => {
    const size = ROWS[row].sizes[isSmall ? 0 : 1]
    await using matrix = new Matrix({ kind, oneCore, twin: true, seconds: isSmall ? 4 : 10 })
    const result = await matrix.run(row, size)
    const { bystander, twin, nodes } = result
    const [median, twinMedian, longest, round] = [bystander.member.medianMs, twin?.member.medianMs ?? NaN, bystander.member.longestMs, nodes.longestMs]
      .map(ms => Math.round(ms))
    await annotate(`${titleOf(row, size)}: median ${median} ms (twin ${twinMedian} ms), longest ${longest} ms, longest round ${round} ms of CPU`)
    expect(faultsOf(result)).toEqual([])
    if (ROWS[row].restarts === true) expect(outageOf(bystander)).toBeLessThan(OUTAGE_FACTOR * outageOf(twin))
  })
})
