import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { NO_NODE_FACTS, safetyOf, withSilent } from '../../src/base/group-safety.js'
import type { GroupSafety, SafetyView, Shortage, WeakPath } from '../../src/base/group-safety.js'

interface Situation {
  voters: string[], outgoing?: string[], leader?: string | undefined, silent?: string[], stopping?: string[], stalled?: string[], paths?: WeakPath[]
  shortages?: Record<string, Shortage>
}

function safety ({ voters, outgoing = [], leader, silent = [], stopping = [], stalled = [], paths = [], shortages = {} }: Situation): GroupSafety {
  const absenceOf: SafetyView['absenceOf'] = voter => stopping.includes(voter) ? 'stopping' : silent.includes(voter) ? 'silent' : undefined
  return safetyOf({
    configuration: { voters, outgoing }, leader, absenceOf, nodeOf: voter => voter,
    nodes: { ...NO_NODE_FACTS, stalled: new Set(stalled), shortages: new Map(Object.entries(shortages)), paths }
  })
}

const subsets = (items: string[]): string[][] => items.reduce<string[][]>((all, item) => [...all, ...all.map(set => [...set, item])], [[]])
const orders = (items: string[]): string[][] => items.length === 0 ? [[]] : items.flatMap(item => orders(items.filter(other => other !== item)).map(rest => [item, ...rest]))

/** Plays the election for every order of the logs' lengths. A voter votes only for a candidate whose log is at least as long as its own. */
function commitsWithout (dead: string[], { voters, outgoing = [], leader, silent = [], stalled = [], paths = [] }: Situation): boolean {
  const alive = [...new Set([...voters, ...outgoing])].filter(voter => ![...dead, ...silent, ...stalled].includes(voter))
  const reaches = (a: string, b: string): boolean => a === b || paths.every(({ ends, relay, spares = [] }) => {
    return !(ends.includes(a) && ends.includes(b)) || (relay !== undefined && [relay, ...spares].some(each => !dead.includes(each)))
  })
  const wins = (candidate: string, willing: string[]): boolean => [voters, outgoing].every(half => {
    return half.length === 0 || 2 * half.filter(voter => willing.includes(voter) && reaches(candidate, voter)).length > half.length
  })
  if (leader !== undefined && alive.includes(leader) && wins(leader, alive)) return true
  return orders(alive).every(order => order.some((candidate, i) => wins(candidate, order.slice(0, i + 1))))
}

describe('the safety of a group', () => {
  const three = { voters: ['a', 'b', 'c'], leader: 'a' }

  it('is the largest number of nodes whose death the rest always survives', async () => {
    const nodes = ['a', 'b', 'c', 'd', 'e']
    const few = fc.subarray(nodes, { maxLength: 1 })
    const ends = fc.subarray(nodes, { minLength: 2, maxLength: 2 }) as fc.Arbitrary<[string, string]>
    const relay = fc.option(fc.constantFrom('a', 'b', 'relay'), { nil: undefined, freq: 2 })
    const situations = fc.record({
      voters: fc.oneof(fc.constant(nodes), fc.subarray(nodes, { minLength: 1 })),
      outgoing: fc.oneof(fc.constant<string[]>([]), fc.subarray(nodes)),
      leader: fc.option(fc.constantFrom(...nodes), { nil: undefined }),
      silent: few,
      stalled: few,
      paths: fc.array(fc.record({ ends, relay, spares: fc.subarray(['spare', 'c']) }), { maxLength: 4 })
    })
    await fc.assert(fc.property(situations, situation => {
      const fatal = subsets([...nodes, 'relay', 'spare']).sort((a, b) => a.length - b.length).find(dead => !commitsWithout(dead, situation)) as string[]
      expect(Math.max(-1, safety(situation).faultTolerance)).toBe(fatal.length - 1)
    }), { numRuns: 400 })
  })

  it.each<[Partial<Situation>, number, string[]]>([
    [{}, 1, []],
    [{ silent: ['c'] }, 0, ['node c does not answer']],
    [{ stopping: ['c'] }, 0, ['node c is stopping']],
    [{ stalled: ['b', 'learner'] }, 0, ['node b has a disk that does not finish its writes']],
    [{ shortages: { b: 'short', learner: 'full' } }, 0, ['node b is short of disk space']],
    [{ shortages: { b: 'short' }, silent: ['b'] }, 0, ['node b does not answer']],
    [{ shortages: { b: 'short' }, silent: ['c'] }, 0, ['node b is short of disk space', 'node c does not answer', 'writes that need more space are refused']],
    [{ shortages: { b: 'full' }, silent: ['c'] }, -1, ['node b has a full disk', 'node c does not answer']],
    [{ silent: ['b', 'c'] }, -1, ['node b does not answer', 'node c does not answer']],
    [{ paths: [{ ends: ['b', 'c'] }] }, 0, ['nodes b and c do not reach each other']],
    [{ paths: [{ ends: ['b', 'c'], relay: 'a' }] }, 0, ['nodes b and c reach each other only through a (another relay would help)']],
    [{ paths: [{ ends: ['b', 'c'], relay: 'other' }] }, 1, []],
    [{ paths: [{ ends: ['b', 'c'], relay: 'a', spares: ['other'] }] }, 1, []],
    [{ paths: [{ ends: ['b', 'learner'] }] }, 1, []],
    [{ silent: ['c'], paths: [{ ends: ['b', 'c'] }] }, 0, ['node c does not answer']]
  ])('names what is missing: %j', (situation, faultTolerance, faults) => {
    const lacksOnlySpace = (faults.length > 0 && faults.every(fault => fault.endsWith('is short of disk space'))) || undefined
    expect(safety({ ...three, ...situation })).toEqual({ faultTolerance, faults, lacksOnlySpace, uncounted: expect.any(Array) })
  })
})

describe('a voter that a probe finds silent', () => {
  const five = { voters: ['A', 'B', 'C', 'D', 'E'], leader: 'A' }

  it.each<[string, Partial<Situation>, number]>([
    ['lowers the number', {}, 1],
    ['adds to the fault of another voter', { stalled: ['C'] }, 0],
    ['lowers it although it is short of space', { voters: ['A', 'B', 'C'], shortages: { B: 'short' } }, -1],
    ['lowers it although a fault names its relay', { voters: ['A', 'B', 'C'], paths: [{ ends: ['A', 'B'], relay: 'C' }] }, -1],
    ['is not counted twice if the leader misses it', { silent: ['B'] }, 1],
    ['is not counted twice if it has announced its stop', { stopping: ['B'] }, 1],
    ['is not counted twice if there is no path to it', { paths: [{ ends: ['B', 'C'] }] }, 1]
  ])('%s', (_, situation, faultTolerance) => {
    const reported = safety({ ...five, ...situation })
    expect(withSilent(reported, ['B'], String)).toMatchObject({ faultTolerance, faults: expect.arrayContaining([expect.stringContaining('B')]) })
    // The texts may have any wording.
    expect(withSilent({ ...reported, faults: [] }, ['B'], String).faultTolerance).toBe(faultTolerance)
  })
})
