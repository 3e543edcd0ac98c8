import { describe, expect, it } from 'vitest'
import { afterCancel, factsAfterImport, joinAncestors, knownById, noMerge, prove } from '../../../src/recovery/lineage/facts.js'
import { loserOf, nextMergeFacts, nextStep, relationOf } from '../../../src/recovery/lineage/relation.js'
import { groupAtWork } from '../../../src/recovery/lineage/recovery.js'
import type { GroupFacts, Witness } from '../../../src/recovery/lineage/facts.js'
import type { Relation, Step } from '../../../src/recovery/lineage/relation.js'

const group = (clusterId: string, more: Partial<GroupFacts> = {}): GroupFacts => ({ clusterId, provisional: true, willingness: 'provisional', rules: '', ...noMerge, ...more })
const established = (clusterId: string, more: Partial<GroupFacts> = {}): GroupFacts => group(clusterId, { provisional: false, ...more })

describe('the relation of another group', () => {
  it.each<[Relation, Step, Partial<GroupFacts>, Partial<GroupFacts>]>([
    ['replacer', 'move', {}, { absorbed: ['a'], replaced: ['a'] }],
    ['absorber', 'move', { retired: 'b' }, { absorbed: ['a'] }],
    ['absorbed', 'none', { absorbed: ['b'] }, { retired: 'a' }],
    ['retired-here', 'import', { accepts: ['b'], ancestors: ['x'] }, { retired: 'a', ancestors: ['x'] }],
    ['retired-elsewhere', 'withdraw', { accepts: ['b'] }, { retired: 'c' }],
    ['relative', 'apart', { ancestors: ['x'] }, { ancestors: ['x'] }],
    ['loser', 'accept', {}, {}],
    ['winner', 'retire', {}, { provisional: false, accepts: ['a'] }],
    ['stranger', 'none', { provisional: false }, { provisional: false }]
  ])('is %s, and the step is %s', (relation, step, own, other) => {
    expect(relationOf(group('a', own), group('b', other))).toBe(relation)
    expect(nextStep(group('a', own), group('b', other))).toBe(step)
    // A client knows only the id of its group, and must recognize the same claims as a member.
    expect(nextStep(knownById('a'), group('b', other)) === 'move').toBe(step === 'move')
  })
})

describe('the group that retires in a merge', () => {
  it('is the provisional one, or the one with the higher cluster id if both are provisional', () => {
    expect(loserOf(group('a'), established('b'))).toBe('a')
    expect(loserOf(group('b'), established('a'))).toBe('b')
    expect(loserOf(group('a'), group('b'))).toBe('b')
  })

  it('is neither of two established groups, unless both have set onSplit', () => {
    expect(loserOf(established('a'), established('b'))).toBeUndefined()
    expect(loserOf(established('a', { willingness: 'always' }), established('b'))).toBeUndefined()
    expect(loserOf(established('a', { willingness: 'always' }), established('b', { willingness: 'always' }))).toBe('b')
  })

  it('must not have read rules that the other group lacks', () => {
    expect(loserOf(group('a'), group('b', { rules: 'x' }))).toBeUndefined()
    expect(loserOf(group('a', { rules: 'x' }), group('b', { rules: 'x' }))).toBe('b')
    expect(loserOf(group('a', { rules: 'x' }), group('b'))).toBe('b')
  })

  it('does not exist if one group has a custom state machine', () => {
    expect(loserOf(group('a'), group('b', { willingness: 'never' }))).toBeUndefined()
  })
})

it('a group accepts and declines a limited number of other groups', () => {
  const accepts = Array.from({ length: 8 }, (_, i) => `x${i}`)
  expect(nextStep(group('a', { accepts: accepts.slice(1) }), group('b'))).toBe('accept')
  expect(nextStep(group('a', { accepts }), group('b'))).toBe('none')
  const declines = Array.from({ length: 64 }, (_, i) => `x${i}`)
  const awaiting = group('b', { accepts: ['a'] })
  expect(nextStep(group('a', { declines: declines.slice(1) }), awaiting)).toBe('decline')
  expect(nextStep(group('a', { declines }), awaiting)).toBe('none')
})

describe('the proof of the committed state of a group', () => {
  const voters = ['p', 'q', 'r']
  const says = (peer: string, more: Partial<Witness> = {}): Witness => ({ peer, configurationIndex: 7, settled: true, voters, facts: group('a'), ...more })

  it('needs reports of a majority of its voters', () => {
    expect(prove('a', [says('p'), says('q')])).toMatchObject({ configurationIndex: 7, voters })
    expect(prove('a', [says('p')])).toBeUndefined()
    expect(prove('a', [says('p'), says('p')])).toBeUndefined()
    expect(prove('a', [says('p'), says('stranger')])).toBeUndefined()
    expect(prove('b', [says('p'), says('q')])).toBeUndefined()
  })

  it.each<[string, Witness]>([
    ['a voter that is in another group by now', says('r', { facts: group('b') })],
    ['a peer that is no voter', says('stranger', { facts: group('a', { rules: 'others' }) })],
    ['a voter whose configuration is not committed', says('r', { settled: false, facts: group('a', { rules: 'others' }) })]
  ])('takes no fact from %s, although it responds first and reports the same configuration', (_, first) => {
    expect(prove('a', [first, says('p'), says('q')])?.facts).toMatchObject({ clusterId: 'a', rules: group('a').rules })
  })

  it('ignores an outdated report of a leader if the majority has a newer configuration', () => {
    const newer: Partial<Witness> = { configurationIndex: 9, voters: ['q', 'r', 's'], facts: group('a', { accepts: ['x'] }) }
    expect(prove('a', [says('p'), says('q', newer), says('r', newer)])?.configurationIndex).toBe(9)
    expect(prove('a', [says('p'), says('q', newer)])).toBeUndefined()
  })

  it('fails during a membership change, or if reports contradict each other', () => {
    expect(prove('a', [says('p'), says('q', { settled: false })])).toBeUndefined()
    expect(prove('a', [says('p'), says('q', { facts: group('a', { absorbed: ['me'] }) })])).toBeUndefined()
  })

  it('uses the lowest willingness of its reports', () => {
    expect(prove('a', [says('p', { facts: group('a', { willingness: 'always' }) }), says('q')])?.facts.willingness).toBe('provisional')
  })

  it('has the ancestors that any report names, because older versions name none', () => {
    expect(prove('a', [says('p'), says('q', { facts: group('a', { ancestors: ['x'] }) })])?.facts.ancestors).toEqual(['x'])
  })

  it.each<[string, Array<Partial<GroupFacts>>, string | undefined]>([
    ['a majority of the old group', [{}, {}], 'a'],
    ['one of its three voters', [{}], undefined],
    ['an old group that has retired', [{ retired: 'w' }, { retired: 'w' }], undefined],
    ['a group that has absorbed it', [{ clusterId: 'w', absorbed: ['a'] }, { clusterId: 'w', absorbed: ['a'] }], 'w'],
    ['one peer that says so', [{ clusterId: 'w', absorbed: ['a'] }], undefined],
    ['a group that has nothing to do with it', [{ clusterId: 'w' }, { clusterId: 'w' }], undefined]
  ])('tells a recovered node what follows from %s', (_, reports, working) => {
    expect(groupAtWork('a', reports.map((facts, i) => says(voters[i], { facts: group('a', facts) })))).toBe(working)
  })
})

/** A simulated group: all versions of its facts that were ever committed, and its data. */
interface Model { readonly versions: GroupFacts[], readonly data: Set<string>, readonly imported: Map<string, number> }

/**
 * Explores all states that two or three groups can reach. Each group may see any committed version of the facts of another group, at any
 * time and any number of times. This includes crashes and new leaders at any point, because groups remember only what is committed.
 */
class Exploration {
  readonly seen = new Set<string>()
  readonly ends: GroupFacts[][] = []
  merged = 0

  constructor (private readonly writes: boolean, private readonly check: (groups: readonly Model[]) => void, private readonly cancels = false) {}

  run (start: readonly GroupFacts[]): void {
    const stack: Model[][] = [start.map(facts => ({ versions: [facts], data: new Set([`${facts.clusterId}0`]), imported: new Map<string, number>() }))]
    while (stack.length > 0) {
      const groups = stack.pop() as Model[]
      const key = JSON.stringify(groups.map(({ versions, data, imported }) => [versions.map(version => JSON.stringify(version)).sort(), versions.at(-1), [...data].sort(), [...imported].sort()]))
      if (this.seen.has(key)) continue
      this.seen.add(key)
      this.check(groups)
      const next = [...this.successors(groups)]
      stack.push(...next)
      const latest = groups.map(latestOf)
      const isStuck = !groups.some((_own, i) => groups.some((_other, j) => i !== j && ['accept', 'decline', 'withdraw', 'retire', 'import'].includes(nextStep(latest[i], latest[j]))))
      if (isStuck) this.ends.push(latest)
    }
  }

  private * successors (groups: readonly Model[]): Generator<Model[]> {
    for (const [i, own] of groups.entries()) {
      const facts = latestOf(own)
      const changed = (model: Partial<Model>): Model[] => groups.map((group, j) => j === i ? { ...group, ...model } : group)
      // Writes are only acknowledged while the log is open.
      if (this.writes && facts.retired === undefined && own.data.size < 2) yield changed({ data: new Set([...own.data, `${facts.clusterId}1`]) })
      // A leader can end the provisional state whenever it sees no other group.
      if (this.writes && facts.provisional && facts.retired === undefined) yield changed(commit(own, { ...facts, provisional: false }))
      // An operator may cancel a merge at any time, also during the import.
      if (this.cancels) {
        for (const clusterId of facts.accepts) yield changed(commit(own, { ...facts, awaited: undefined, ...afterCancel(facts, clusterId) }))
      }
      for (const [j, other] of groups.entries()) {
        if (i === j) continue
        for (const view of other.versions) {
          const committed = nextMergeFacts(facts, view)
          if (committed !== undefined) yield changed(commit(own, { ...facts, awaited: undefined, ...committed }))
          if (nextStep(facts, view) !== 'import') continue
          // Any leader can import the next part, each part once. It reads the current data of the other group.
          const parts = own.imported.get(view.clusterId) ?? 0
          const state = [...other.data].sort()
          if (parts < state.length) yield changed({ data: new Set([...own.data, state[parts]]), imported: new Map([...own.imported, [view.clusterId, parts + 1]]) })
          else yield changed(commit(own, { ...facts, awaited: undefined, ...factsAfterImport(facts, view) }))
        }
      }
    }
  }
}

/** Adds a version, or moves an equal one to the end. The last version is in force, so a return to an earlier version is no new state. */
function commit ({ versions }: Model, facts: GroupFacts): Pick<Model, 'versions'> {
  const text = JSON.stringify(facts)
  return { versions: [...versions.filter(version => JSON.stringify(version) !== text), facts] }
}

const latestOf = ({ versions }: Model): GroupFacts => versions[versions.length - 1]

/** Checks that a group with all acknowledged writes absorbs each retired one, and that at least one group is still open. */
function checkSafe (groups: readonly Model[]): void {
  const latest = groups.map(latestOf)
  expect(latest.some(({ retired }) => retired === undefined), 'at least one group is open').toBe(true)
  for (const [i, own] of groups.entries()) {
    for (const [j, other] of groups.entries()) {
      if (i === j || !latest[j].absorbed.includes(latest[i].clusterId)) continue
      expect(latest[i].retired, 'only a retired group is absorbed').toBeDefined()
      for (const write of own.data) expect(other.data, `${write} must be in the group that absorbed it`).toContain(write)
    }
  }
}

describe('a merge, with every order of steps, crashes and outdated views', () => {
  it('loses no write that is acknowledged between the export and the deletion', () => {
    for (const start of [[group('a'), group('b')], [group('a'), established('b')], [established('a', { willingness: 'always' }), established('b', { willingness: 'always' })]]) {
      const all = new Exploration(true, checkSafe)
      all.run(start)
      expect(all.ends.some(groups => groups.some(({ absorbed }) => absorbed.length > 0))).toBe(true)
    }
  })

  it('never retires all groups, and never two groups into each other', () => {
    new Exploration(false, checkSafe).run([group('a'), group('b'), group('c')])
  })

  it('ends with one group', () => {
    const all = new Exploration(false, () => {})
    all.run([group('a'), group('b')])
    all.run([group('a'), established('b')])
    all.run([group('a'), group('b'), group('c')])
    expect(all.ends.length).toBeGreaterThan(1)
    for (const ends of all.ends) expect(ends.filter(({ retired }) => retired === undefined)).toHaveLength(1)
  })

  it('loses no write if an operator cancels the merge at any point and the other group returns', () => {
    for (const start of [[group('a'), group('b')], [group('a'), established('b')], [established('a', { willingness: 'always' }), established('b', { willingness: 'always' })]]) {
      const all = new Exploration(true, checkSafe, true)
      all.run(start)
      expect(all.ends.some(groups => groups.some(({ absorbed }) => absorbed.length > 0))).toBe(true)
    }
    const three = new Exploration(false, checkSafe, true)
    three.run([group('a'), group('b'), group('c')])
    for (const ends of three.ends) {
      const [stays, ...more] = ends.filter(({ retired }) => retired === undefined)
      expect(more).toEqual([])
      expect([...stays.absorbed, stays.clusterId].sort()).toEqual(['a', 'b', 'c'])
    }
  })

  it('loses no write if the winner itself retires later', () => {
    const chain = [group('a'), group('b', { absorbed: ['c'] })]
    const accepted = { ...chain[0], ...nextMergeFacts(chain[0], chain[1]) }
    const retired = { ...chain[1], ...nextMergeFacts(chain[1], accepted) }
    expect(nextStep(accepted, retired)).toBe('import')
    expect(factsAfterImport(accepted, retired).absorbed).toEqual(['c', 'b'])
  })
})

describe('relatives', () => {
  const willing = (clusterId: string, more: Partial<GroupFacts> = {}): GroupFacts => established(clusterId, { willingness: 'always', ...more })

  it.each<[string, GroupFacts[]]>([
    ['a group and its restored backup', [willing('a'), willing('b', { ancestors: ['a'] })]],
    ['two restores of one backup', [willing('a', { ancestors: ['x'] }), willing('b', { ancestors: ['x'] })]],
    ['a winner and a restore of its loser', [willing('a', { absorbed: ['x'] }), willing('b', { ancestors: ['x'] })]]
  ])('never merge: %s', (_, [a, b]) => {
    expect([nextStep(a, b), nextStep(b, a), nextStep(b, { ...a, accepts: ['b'] })]).toEqual(['apart', 'apart', 'apart'])
  })

  it.each([['a', 'b', 'c'], ['b', 'a', 'c'], ['c', 'a', 'b']])('do not both end up in %s, a third group, in any order of steps', (third, x, y) => {
    const exploration = new Exploration(false, checkSafe)
    exploration.run([willing(third), willing(x, { ancestors: ['old'] }), willing(y, { ancestors: ['old'] })])
    expect(exploration.ends.length).toBeGreaterThan(0)
    for (const ends of exploration.ends) expect(ends.filter(({ retired }) => retired === undefined)).toHaveLength(2)
  })

  it('withdraw an accept, unless the other group has retired', () => {
    const winner = willing('a', { accepts: ['b'], ancestors: ['x'] })
    expect(nextStep(winner, willing('b', { ancestors: ['x'] }))).toBe('withdraw')
    expect(nextStep(winner, willing('b', { ancestors: ['x'], retired: 'a' }))).toBe('import')
  })

  it('are not made by a group that both have accepted, and that one of them has absorbed', () => {
    const waiting = group('a', { accepts: ['c'] })
    expect(nextStep(waiting, group('b', { absorbed: ['c'], ancestors: ['c'] }))).toBe('accept')
    expect(nextStep(waiting, group('b', { absorbed: ['c'], replaced: ['c'], ancestors: ['c'] }))).toBe('apart')
  })

  it('keep their oldest and their newest ancestors in a list that is too long', () => {
    const ids = (name: string): string[] => Array.from({ length: 64 }, (_, i) => `${name}${i}`)
    const joined = joinAncestors(ids('x'), ids('y'))
    expect(joined).toHaveLength(64)
    expect(joined).toEqual(expect.arrayContaining(['x0', 'y0', 'x63', 'y63']))
  })
})
