import { expect, it } from 'vitest'
import { faultsOf, Matrix } from '../../support/neighbours/matrix.js'
import { ROUND_TARGET_MS, watchSlowness } from '../../support/neighbours/meter.js'

/** The target with room for a busy machine, and for code that V8 has not compiled yet. */
const ROUND_LIMIT_MS = 3 * ROUND_TARGET_MS

it.for([['late-founder', 100], ['restart', 60], ['scans', 16]] as const)('a bystander is served beside %s:%i', async ([row, size], { annotate }) => {
  await using matrix = new Matrix({ kind: 'spawnNode', twin: false, seconds: 3 })
  const endWatch = watchSlowness()
  const result = await matrix.run(row, size)
  const slowness = endWatch()
  const { bystander: { member, outage }, nodes, errors } = result
  await annotate(`median write: ${Math.round(member.medianMs)} ms, longest round: ${Math.round(nodes.longestMs)} ms of CPU, long rounds: ${nodes.long}`)
  await annotate(`longest cron gap: ${member.cronGapMs} ms, slowness of the machine: ${slowness.toFixed(1)}`)
  expect({ faults: faultsOf(result, slowness), errors }).toEqual({ faults: [], errors: {} })
  // After a restart, all code runs for the first time, and one neighbour causes rounds as long as sixty do. So that limit follows the
  // machine: it is the time that the three nodes need for each neighbour.
  expect(nodes.longestMs).toBeLessThan(Math.max(slowness * ROUND_LIMIT_MS, outage === undefined ? 0 : nodes.cpuMs / size))
  if (outage !== undefined) expect(outage.openedBefore).toBeLessThan(size / 2)
})
