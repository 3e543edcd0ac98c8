import { describe, expect, it } from 'vitest'
import { BitFlips, TARGETS } from './bit-flips.js'
import type { Outcome, TargetName } from './bit-flips.js'

const SEED = Number(process.env.FLIP_SEED ?? 1)
/** Number of flips in each kind of place. */
const ROUNDS = Number(process.env.FLIP_ROUNDS ?? 8)

describe('flipped bits in the files of stopped members', () => {
  it.each([false, true])(`lead to no wrong answer, and the members end equal (seed ${SEED}, encrypted: %s)`, async encrypted => {
    const flips = await BitFlips.start({ seed: SEED, encrypted })
    const outcomes = new Set<Outcome>()
    for (let round = 1; round <= ROUNDS; round++) {
      for (const target of Object.keys(TARGETS) as TargetName[]) {
        const outcome = await flips.flip(target)
        console.warn(`round ${round} of ${ROUNDS}, ${target}: ${outcome}`)
        outcomes.add(outcome)
        // A tag covers each byte of a segment.
        if (target.endsWith('segment')) expect(outcome).not.toBe('harmless')
      }
    }
    expect(outcomes).toEqual(new Set(['harmless', 'repaired', 'moved aside']))
  })
})
