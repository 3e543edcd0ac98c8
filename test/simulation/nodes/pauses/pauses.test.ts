import { describe, expect, it } from 'vitest'
import { faults } from './faults.js'
import { groups, problemsOf } from './trial.js'

/** Each fault runs every nth trial of a kind, and another share than its neighbours. The long test runs them all. */
const EVERY = { busy: 1, quiet: 6, pool: 6 }

describe.each(Object.entries(EVERY))('the callers of a %s group go on after one election', (group, every) => {
  Object.keys(faults).forEach((fault, turn) => {
    const trials = groups[group](fault, 1).filter((_, i) => (i + turn - 1) % every === 0)
    if (trials.length > 0) it(`if ${fault}`, async () => { expect(await problemsOf(trials)).toEqual([]) }, 120_000)
  })
})
