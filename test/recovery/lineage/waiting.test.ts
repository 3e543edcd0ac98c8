import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { noMerge } from '../../../src/recovery/lineage/facts.js'
import { mustWait } from '../../../src/recovery/lineage/waiting.js'
import type { GroupFacts } from '../../../src/recovery/lineage/facts.js'
import type { Rival } from '../../../src/recovery/lineage/waiting.js'

type Traits = Partial<GroupFacts> & { readonly size?: number }

const group = (clusterId: string, { size = 3, ...more }: Traits): Rival => ({
  facts: { clusterId, provisional: false, willingness: 'provisional', rules: '', founded: 1_000, ...noMerge, ...more },
  voters: Array.from({ length: size }, (_, i) => `${clusterId}${i}`)
})
const waitsFor = (clusterId: string, toMerge?: true): Traits => ({ waitsFor: { clusterId, voters: [], ...toMerge && { toMerge } } })

describe('of two groups', () => {
  // In each row, the later rules speak for the other result.
  it.each<[string, Traits, Traits]>([
    ['the source of a restore waits, if it had no leader then', { founded: 0 }, { restoredAt: 5, ancestors: ['a'], size: 1 }],
    ['a drill waits, however large it is', { restoredAt: 5, ancestors: ['b'], founded: 0 }, { outlived: ['a'], size: 1 }],
    ['a provisional one with a conflict waits', { provisional: true, founded: 0 }, { conflicts: ['a'], size: 1 }],
    ['one without a write waits', { isWritten: false, founded: 0 }, { isWritten: true, size: 1, provisional: true, willingness: 'never' }],
    ['three new nodes with a write wait for two old ones', { isWritten: true, founded: 2_000 }, { isWritten: true, size: 2 }],
    ['two old nodes that lack command set 16 wait for three, as they would decide', { size: 2, founded: 0 }, { isWritten: false }],
    ['two old nodes wait for three that lack it', { isWritten: true, size: 2, founded: 0 }, {}],
    ['a stray node waits for a group of two', { size: 1, founded: 0 }, { size: 2 }],
    ['five new nodes wait for three old ones', { size: 5, founded: 2_000 }, {}],
    ['a new one waits for one that lacks the command set', {}, { founded: undefined }],
    ['the one that waits goes on, although it has grown', { ...waitsFor('b'), founded: 0 }, { size: 1 }],
    ['a stray node waits after a conflict, although the other had stopped to merge',
      { provisional: true, conflicts: ['b'], size: 1, founded: 0 }, { provisional: true, ...waitsFor('a', true) }]
  ])('%s', (_, waiting, serving) => {
    const [a, b] = [group('a', waiting), group('b', serving)]
    expect([mustWait(a, b), mustWait(b, a)]).toEqual([true, false])
  })

  it('the one that a merge takes over waits, and otherwise the one with the higher id', () => {
    expect(mustWait(group('b', { willingness: 'always', founded: 0 }), group('a', { willingness: 'always', size: 1 }))).toBe(true)
    expect(mustWait(group('b', {}), group('a', {}))).toBe(true)
  })

  it('exactly one waits, whatever they have committed', async () => {
    const traits = (other: string): fc.Arbitrary<Traits> => fc.record({
      size: fc.integer({ min: 1, max: 5 }), provisional: fc.boolean(), founded: fc.constantFrom(undefined, 0, 1, 2),
      willingness: fc.constantFrom('never', 'provisional', 'always'), rules: fc.constantFrom('', 'x'), restoredAt: fc.constantFrom(undefined, 1),
      isWritten: fc.constantFrom(undefined, true, false), ancestors: fc.subarray([other, 'c']), conflicts: fc.subarray([other]), outlived: fc.subarray([other]),
      waitsFor: fc.constantFrom(undefined, ...[waitsFor(other), waitsFor(other, true), waitsFor('c')].map(wait => wait.waitsFor))
    })
    await fc.assert(fc.property(traits('b'), traits('a'), (one, other) => {
      const [a, b] = [group('a', one), group('b', other)]
      expect(mustWait(a, b)).toBe(!mustWait(b, a))
    }), { numRuns: 2_000 })
  })
})
