import { describe, expect, it } from 'vitest'
// This import comes before all sources, because it replaces zlib.
import { inMacrotask } from '../drain.js'
import { Ledger } from './ledger.js'
import { runPool } from './run.js'
import { crashAtStep } from './steps.js'

describe('a pool under faults', () => {
  it.each([8])('keeps its promises with seed %i', async seed => {
    expect((await inMacrotask(() => runPool(seed))).acknowledged).toBeGreaterThan(3)
  })

  it('creates a name again whose second voter is lost before the group is ready', async () => {
    const { acknowledged } = await inMacrotask(() => crashAtStep(3, { operation: 'creation', crash: 'loss', step: 52 }, {}))
    expect(acknowledged).toBe(4)
  })
})

describe('the ledger of a pool', () => {
  const violations = (story: (ledger: Ledger) => void): string[] => {
    const found: string[] = []
    const ledger = new Ledger(() => 10, oracle => { found.push(oracle) })
    for (const id of ['old', 'new']) ledger.seen('a', id)
    ledger.written('old', 'k1', 0)
    story(ledger)
    return found
  }

  it('accepts a second group only after a deletion', () => {
    expect(violations(ledger => { ledger.written('new', 'k2', 5) })).toEqual(['a name has one group'])
    expect(violations(ledger => { ledger.deleting('a')(); ledger.written('new', 'k2', 11) })).toEqual([])
  })

  it('notices a lost write, a deletion that nobody asked for, and a deleted group that serves', () => {
    expect(violations(ledger => { ledger.read('old', 'k1', false, 5) })).toEqual(['no acknowledged write is lost'])
    expect(violations(ledger => { ledger.destroyed('old') })).toEqual(['only a user deletes a namespace'])
    expect(violations(ledger => { ledger.deleting('a')(); ledger.written('old', 'k2', 11) })).toEqual(['a deleted group never serves again'])
  })
})
