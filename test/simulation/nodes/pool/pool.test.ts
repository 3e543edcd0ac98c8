import { describe, expect, it } from 'vitest'
// This import comes before all sources, because it replaces zlib.
import { inMacrotask } from '../drain.js'
import { Ledger } from './ledger.js'
import { runPool } from './run.js'
import { crashAtStep } from './steps.js'
import type { Step } from './steps.js'

describe('a pool under faults', () => {
  it.each([8])('keeps its promises with seed %i', async seed => {
    expect((await inMacrotask(() => runPool(seed))).acknowledged).toBeGreaterThan(3)
  })

  it('creates a name again whose second voter is lost before the group is ready', async () => {
    const groups = new Set<string | undefined>()
    const step: Step['step'] = (world, node) => {
      const host = node.hosts.get('/raft/pool/a')
      const { voters = [], outgoing = [] } = host?.group?.status().configuration ?? {}
      return host?.leading === false && voters.length === 2 && outgoing.length === 0 && voters.some(voter => voter.startsWith(node.peer)) &&
        node !== world.nodes[0]
    }
    const trace = (line: string): void => { groups.add(/ is leader in \/raft\/pool\/a (\w+)/.exec(line)?.[1]) }
    const { steps } = await inMacrotask(() => crashAtStep(3, { operation: 'creation', crash: 'loss', step }, { trace }))
    expect(steps).toBeUndefined()
    expect([...groups].filter(id => id !== undefined)).toHaveLength(2)
  })

  it('recovers a name again whose second voter is lost before the recovered group is ready', async () => {
    const step: Step['step'] = (_world, node) => {
      const host = node.hosts.get('/raft/pool/a')
      const { voters = [], outgoing = [] } = host?.group?.status().configuration ?? {}
      return host?.leading === false && voters.length === 2 && outgoing.length === 0 && voters.some(voter => voter.startsWith(node.peer))
    }
    let lines: string[] = []
    const trace = (line: string): void => { lines.push(line) }
    // In some seeds, the caller is the node that is lost, so its call never ends.
    const firstCallEnds = (): boolean => lines.filter(line => line.includes(' the recovery'))[1]?.includes(' calls ') === false
    for (let seed = 1; seed <= 8 && !firstCallEnds(); seed++) {
      lines = []
      await inMacrotask(() => crashAtStep(seed, { operation: 'recovery', crash: 'loss', step }, { trace }))
    }
    expect(lines.filter(line => line.includes('does not have its copies yet') && line.includes('could not the recovery'))).toHaveLength(1)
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
