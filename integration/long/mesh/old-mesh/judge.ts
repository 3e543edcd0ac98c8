import { expect } from 'vitest'
import { runScenario } from '../../../support/mesh/scenario.js'
import type { OldMeshResult, OldMeshSettings } from '../old-mesh-process.js'
import type { Sample } from './census.js'

/** The dead of a whole day are still members of their groups, so the sizes level off only after that. */
const LEVEL_AFTER_HOURS = 26
/** Least growth between the two halves of the remaining hours that fails. Steady growth from the start would make it 1.37 in 50 hours. */
const GROWTH = 1.25
const MEASURES = ['routingTable', 'peerStoreRows', 'diskRows', 'connections', 'dials'] as const

/** Runs the old mesh, and checks all that can be said after its hours. `MESH_SEED` and `MESH_STEP_SECONDS` replace the defaults. */
export async function expectOldMeshToWork (length: Pick<OldMeshSettings, 'hours' | 'visitMinutes'>, signal: AbortSignal): Promise<void> {
  const settings = { ...length, seed: Number(process.env['MESH_SEED'] ?? 1), stepSeconds: Number(process.env['MESH_STEP_SECONDS'] ?? 600) }
  const { lookUps, failures, samples } = await runScenario<OldMeshResult>('old-mesh', settings, signal)
  const run = JSON.stringify(settings)

  expect(lookUps, run).toBeGreaterThan(60 * length.hours / length.visitMinutes)
  expect.soft(failures, run).toEqual([])
  expect.soft(samples.flatMap(({ hour, leftovers }) => leftovers.map(leftover => `hour ${hour}: ${leftover}`)).slice(0, 20), run).toEqual([])

  const late = samples.filter(({ hour }) => hour > LEVEL_AFTER_HOURS)
  if (late.length < 12) return
  const [earlier, later] = [late.slice(0, late.length / 2), late.slice(late.length / 2)]
  for (const measure of MEASURES) {
    const mean = (part: Sample[]): number => part.reduce((sum, sample) => sum + sample[measure], 0) / part.length
    expect.soft(mean(later), `${measure} in each hour of ${run}: ${samples.map(sample => sample[measure]).join(' ')}`).toBeLessThan(GROWTH * mean(earlier))
  }
}
