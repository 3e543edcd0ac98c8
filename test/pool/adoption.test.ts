import { describe, expect, it } from 'vitest'
import { founderOf, hasEnded, leaseWaitOf } from '../../src/pool/adoption.js'
import { adoptionAlarms, STEP_MS } from '../../src/pool/adoption-alarms.js'
import type { Adoption, End } from '../../src/pool/adoption.js'
import type { Placement } from '../../src/pool/directory.js'

const recovery: Adoption = { id: 'new', nodes: ['a', 'b', 'c'], at: 0, survivors: ['a', 'b'] }
const end = (term: number, index: number, clusterId = 'old'): End => ({ revision: index, leaseMs: 0, copy: { clusterId, term, index } })

describe('a recovery', () => {
  it('waits for every survivor', () => {
    expect(hasEnded({ ...recovery, ends: { a: end(1, 1) } }, 'old')).toBe(false)
    expect(hasEnded({ ...recovery, ends: { a: end(1, 1), b: end(1, 1) } }, 'old')).toBe(true)
  })

  it.each<[string, End, End, string | undefined]>([
    ['the longer log', end(2, 5), end(2, 6), 'b'],
    ['the higher term, although its log is shorter', end(2, 9), end(3, 6), 'b'],
    ['a stray group', end(2, 9), end(1, 1, 'other'), 'b'],
    ['no node without data', { revision: 0, leaseMs: 0 }, { revision: 0, leaseMs: 0 }, undefined]
  ])('continues from %s', (_what, a, b, founder) => {
    expect(founderOf({ ...recovery, ends: { a, b } }, 'old')).toBe(founder)
  })

  it('waits for the longest lease, and for unknown ones', () => {
    const ends = { a: { revision: 1, leaseMs: 30_000 }, b: { revision: 1, leaseMs: 500 } }
    expect([{ ends }, { ends: { b: ends.b } }, { ends, maxLeaseWaitMs: 7 }].map(own => leaseWaitOf({ ...recovery, ...own }))).toEqual([30_000, 10_000, 7])
  })
})

describe('the alarms of adoptions', () => {
  const old: Placement = { state: 'ready', id: 'old', nodes: ['a'], arriving: [], leaving: [] }
  const alarmsAt = (value: Placement, now: number): string[] => adoptionAlarms({ placements: new Map([['anna', { value, revision: 1 }]]) }, now)

  it.each<[RegExp, Partial<Placement>]>([
    [/waits for its backup/, { adoption: { ...recovery, ticket: 'hash' } }],
    [/waits for the end of the old group/, { adoption: recovery }],
    [/waits for the node with the new data/, { adoption: { ...recovery, ends: { a: end(1, 1), b: end(1, 1) } } }],
    [/does not have its copies yet/, { state: 'restoring', adopted: { at: 0, replaced: [] } }]
  ])('reports a step that does not end: %s', (text, own) => {
    expect(alarmsAt({ ...old, ...own }, STEP_MS)).toEqual([])
    expect(alarmsAt({ ...old, ...own }, 2 * STEP_MS)).toEqual([expect.stringMatching(text)])
  })

  it('reports nothing after an adoption has ended', () => {
    expect(alarmsAt({ ...old, adopted: { at: 0, replaced: [] } }, 2 * STEP_MS)).toEqual([])
  })
})
