import { describe, expect, it } from 'vitest'
import type { SeedFailure } from '../../simulation/runner/protocol.js'
import type { Mutant } from '../mutant.js'
import type { Catcher } from './catchers.js'
import { hunt } from './hunt.js'
import type { Trials } from './hunt.js'

const bySeed: Mutant = { name: 'less', bug: 'less is taken for more', file: 'a.ts', find: 'a > b', replace: 'a < b', caughtBy: 'core', seeds: 50 }
const byTest: Mutant = { ...bySeed, caughtBy: 'test/a.test.ts', seeds: undefined }

interface Facts { readonly catchers: readonly Catcher[], readonly alwaysFail?: readonly Catcher[], readonly crashesAt?: number }

/** Returns the outcome, and the trials that were needed for it. */
async function hunted (mutant: Mutant, known: Catcher | undefined, { catchers, alwaysFail = [], crashesAt }: Facts) {
  const tried: string[] = []
  const failure = (seed: number): SeedFailure => ({ suite: 'core', seed, kind: seed === crashesAt ? 'TypeError' : 'Violation', message: 'durability: lost', stack: '' })
  const trials: Trials = {
    seedsWith: async (_, from, to) => {
      tried.push(`${from} to ${to}`)
      return [...catchers, crashesAt].filter(seed => typeof seed === 'number').filter(seed => seed >= from && seed <= to).map(failure).at(0)
    },
    seedWithout: async (_, seed) => {
      tried.push(`${seed} without`)
      return alwaysFail.includes(seed) ? failure(seed) : undefined
    },
    testsWith: async (_, name) => {
      tried.push(name ?? 'all')
      return { passed: [], failed: catchers.map(String).find(test => test === (name ?? test)), errors: [] }
    },
    testWithout: async (_, name) => {
      tried.push(`${name} without`)
      return alwaysFail.includes(name) ? 'it fails' : undefined
    }
  }
  return { ...await hunt(mutant, known, trials), tried }
}

describe('the hunt for a bug', () => {
  it('runs only the known catcher, with the bug and without it', async () => {
    expect(await hunted(bySeed, 30, { catchers: [9, 30] })).toEqual({ result: 'caught', by: 'durability', catcher: 30, tried: ['30 to 30', '30 without'] })
    expect(await hunted(byTest, 'b', { catchers: ['a', 'b'] })).toEqual({ result: 'caught', by: 'test/a.test.ts', catcher: 'b', tried: ['b', 'b without'] })
  })

  it('searches if the known catcher misses, or if there is none', async () => {
    expect(await hunted(bySeed, 30, { catchers: [9] })).toMatchObject({ catcher: 9, tried: ['30 to 30', '1 to 50', '9 without'] })
    expect(await hunted(bySeed, undefined, { catchers: [9] })).toMatchObject({ catcher: 9, tried: ['1 to 50', '9 without'] })
    expect(await hunted(byTest, 'b', { catchers: ['a'] })).toMatchObject({ catcher: 'a', tried: ['b', 'all', 'a without'] })
    expect(await hunted(byTest, undefined, { catchers: ['a'] })).toMatchObject({ catcher: 'a', tried: ['all', 'a without'] })
  })

  it('reports a bug that survives the search', async () => {
    expect(await hunted(bySeed, 30, { catchers: [51] })).toMatchObject({ result: 'survived' })
    expect(await hunted(byTest, 'b', { catchers: [] })).toMatchObject({ result: 'survived' })
  })

  it('does not count a catcher that also fails without the bug', async () => {
    expect(await hunted(bySeed, 30, { catchers: [30], alwaysFail: [30] })).toMatchObject({ result: 'invalid' })
    expect(await hunted(byTest, 'b', { catchers: ['b'], alwaysFail: ['b'] })).toMatchObject({ result: 'invalid' })
  })

  it('does not count a seed that fails by no oracle', async () => {
    expect(await hunted(bySeed, 30, { catchers: [9], crashesAt: 30 })).toMatchObject({ result: 'caught', catcher: 9 })
    expect(await hunted(bySeed, 30, { catchers: [], crashesAt: 30 })).toMatchObject({ result: 'invalid' })
  })
})
