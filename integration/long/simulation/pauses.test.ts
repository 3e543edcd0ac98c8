import { describe, expect, it } from 'vitest'
import { faults } from '../../../test/simulation/nodes/pauses/faults.js'
import { groups, problemsOf } from '../../../test/simulation/nodes/pauses/trial.js'

const SEEDS = [1, 2, 3, 4]

describe.each(Object.keys(groups))('the callers of a %s group go on after one election', group => {
  for (const fault of Object.keys(faults)) {
    const trials = SEEDS.flatMap(seed => groups[group](fault, seed))
    if (trials.length > 0) it(`if ${fault}`, async () => { expect(await problemsOf(trials)).toEqual([]) }, 300_000)
  }
})
