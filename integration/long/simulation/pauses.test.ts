import { describe, expect, it } from 'vitest'
import { faults, moves } from '../../../test/simulation/nodes/pauses/faults.js'
import { groups, problemsOf, share, withSockets } from '../../../test/simulation/nodes/pauses/trial.js'

const SEEDS = [1, 2, 3, 4]

describe.each(Object.keys(groups))('the callers of a %s group go on after one election', group => {
  for (const fault of Object.keys(faults)) {
    const trials = SEEDS.flatMap(seed => groups[group](fault, seed))
    if (trials.length > 0) it(`if ${fault}`, async () => { expect(await problemsOf(trials)).toEqual([]) }, 300_000)
  }
})

describe('callers on thin links go on soon', () => {
  it.each(Object.keys(moves).map((fault, turn) => [fault, turn] as const))('if %s', async (fault, turn) => {
    const trials = SEEDS.flatMap(seed => [...groups.busy(fault, seed), ...share(groups.quiet(fault, seed), 2 * SEEDS.length, turn + seed)])
    expect(await problemsOf(withSockets(trials))).toEqual([])
  }, 300_000)

  it.each(Object.keys(faults).map((fault, turn) => [fault, turn] as const))('if %s', async (fault, turn) => {
    expect(await problemsOf(withSockets(groups.busy(fault, turn + 1)))).toEqual([])
  }, 300_000)
})
