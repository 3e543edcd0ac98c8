import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { place, plan } from '../../../src/addons/pool/planner.js'
import type { Move, Plan, PlannedNamespace, PlannedNode } from '../../../src/addons/pool/planner.js'

const node = (peer: string, more: Partial<PlannedNode> = {}): PlannedNode => ({ peer, zone: undefined, state: 'up', draining: false, ...more })
const up = (peers: string): PlannedNode[] => [...peers].map(peer => node(peer))
/** Each letter is a peer. */
const on = (name: string, nodes: string, arriving = '', leaving = ''): PlannedNamespace =>
  ({ name, nodes: [...nodes], arriving: [...arriving], leaving: [...leaving] })
const many = (count: number, nodes: string): PlannedNamespace[] => Array.from({ length: count }, (_, i) => on(`${nodes}${i}`, nodes))
const planOf = (nodes: PlannedNode[], namespaces: PlannedNamespace[], replicas = 3): Plan => plan({ nodes, namespaces, replicas, movesPerNode: 2 })
const brief = ({ moves }: Plan): string[] => moves.map(({ name, from, to, why }) => `${why} ${name} ${from ?? ''}>${to}`)

describe('plan', () => {
  it('repairs the namespace with the fewest live copies first, and takes an unlisted node as lost', () => {
    const namespaces = [on('four', 'abcdx'), on('short', 'abcd'), on('three', 'abcxy')]
    expect(brief(planOf(up('abcde'), namespaces, 5)).slice(0, 2)).toEqual(['repair three x>e', 'repair four x>e'])
    expect(brief(planOf(up('abc'), [on('short', 'ab')]))).toEqual(['repair short >c'])
  })

  it('leaves the copies of a down node alone, unless it is draining', () => {
    expect(planOf([...up('abde'), node('c', { state: 'down' })], many(9, 'abc'))).toEqual({ moves: [], alarms: [] })
    expect(brief(planOf([...up('abd'), node('c', { state: 'down', draining: true })], [on('n', 'abc')]))).toEqual(['drain n c>d'])
  })

  it('reports namespaces without a majority in one alarm, and gives the room of their moves to others', () => {
    const stalled = [1, 2, 3, 4].map(i => on(`s${i}`, 'axd', 'd', 'y'))
    const result = planOf(up('abd'), [...stalled, on('n', 'abx')])
    expect(brief(result)).toEqual(['repair n x>d'])
    expect(result.alarms).toEqual([expect.stringContaining('No majority of copies is up for 4 namespaces ("s1", "s2", "s3", …)')])
  })

  it('gives a move another target if its node is down, but not the node that is leaving', () => {
    const nodes = [...up('abce'), node('d', { state: 'down' })]
    expect(brief(planOf(nodes, [on('n', 'abd', 'd', 'c')]))).toEqual(['repair n d>e'])
    expect(brief(planOf(nodes, [on('n', 'd', 'd', 'a')], 1))).toEqual(['repair n d>b'])
  })

  it('takes a move back if its target is lost, and no other node can take the copy', () => {
    const moving = [on('n', 'abd', 'd', 'c')]
    expect(brief(planOf([...up('abc'), node('d', { state: 'lost' })], moving))).toEqual(['repair n d>c'])
    expect(brief(planOf([...up('abc'), node('d', { state: 'down' })], moving))).toEqual([])
  })

  it('leaves a namespace alone that is being created', () => {
    expect(planOf(up('abde'), [on('n', 'abx', 'abx')])).toEqual({ moves: [], alarms: [] })
  })

  it('raises an alarm if no node can take a copy', () => {
    expect(planOf(up('ab'), [on('n', 'abx')]).alarms).toEqual([expect.stringContaining('missing copy for 1 namespace ("n")')])
    expect(planOf([...up('ab'), node('c', { draining: true })], [on('n', 'abc')]).alarms).toEqual([expect.stringContaining('cancel the drain')])
  })

  it('repairs slowly while many nodes with copies are absent', () => {
    const nodes = [...up('abc'), node('x', { state: 'lost' }), node('y', { state: 'down' })]
    const outage = planOf(nodes, [...many(3, 'abx'), on('n', 'aby')])
    expect(brief(outage)).toEqual(['repair abx0 x>c'])
    expect(outage.alarms).toEqual([expect.stringContaining('2 of 5 nodes are down or lost')])
    expect(planOf(nodes, many(3, 'abx'))).toMatchObject({ moves: { length: 2 }, alarms: [] })
  })

  it('moves each copy of a drained node once, and no other, if a new node replaces it', () => {
    const nodes = [...up('abce'), node('d', { draining: true })]
    const { moves } = settle({ nodes, namespaces: ['abc', 'abd', 'acd', 'bcd'].flatMap(peers => many(10, peers)), replicas: 3, movesPerNode: 2 })
    expect(moves.map(({ from }) => from)).toEqual(Array(30).fill('d'))
  })
})

interface Pool { nodes: PlannedNode[], namespaces: PlannedNamespace[], replicas: number, movesPerNode: number }

/** Carries out plans until nothing is left to do, and checks each move. Some moves take several rounds. */
function settle (pool: Pool): { namespaces: PlannedNamespace[], moves: Move[] } {
  const namespaces = new Map(pool.namespaces.map(namespace => [namespace.name, namespace]))
  const all: Move[] = []
  for (let round = 0; round < 2_000; round++) {
    const { moves } = plan({ ...pool, namespaces: namespaces.values() })
    for (const { name, from, to } of moves) {
      const { nodes, arriving, leaving } = namespaces.get(name) as PlannedNamespace
      const target = pool.nodes.find(({ peer }) => peer === to)
      const arrivals = [...namespaces.values()].filter(each => each.arriving.includes(to)).length
      const isAllowed = target?.state === 'up' && !target.draining && arrivals < pool.movesPerNode && arriving.length === 0 &&
        ![...nodes, ...leaving].includes(to) && (from === undefined ? nodes.length < pool.replicas : nodes.includes(from))
      if (!isAllowed) throw new Error(`${name} must not move from ${from} to ${to}`)
      namespaces.set(name, { name, nodes: [...nodes.filter(peer => peer !== from), to], arriving: [to], leaving: from === undefined ? [] : [from] })
    }
    all.push(...moves)
    const moving = [...namespaces.values()].filter(({ arriving }) => arriving.length > 0)
    if (moving.length === 0) return { namespaces: [...namespaces.values()], moves: all }
    for (const [i, each] of moving.entries()) if ((i + round) % 3 > 0) namespaces.set(each.name, { ...each, arriving: [], leaving: [] })
  }
  throw new Error('The plans do not end')
}

function pools (nodeOf: fc.Arbitrary<Partial<PlannedNode>>, short: number): fc.Arbitrary<Pool> {
  return fc.tuple(fc.array(nodeOf, { minLength: 5, maxLength: 9 }), fc.constantFrom(1, 3, 5), fc.nat(4)).chain(([kinds, replicas, empty]) => {
    const nodes = kinds.map((kind, i) => node(`p${i}`, kind))
    const peers = nodes.map(({ peer }) => peer).slice(0, Math.max(replicas, nodes.length - empty))
    const placement = fc.shuffledSubarray(peers, { minLength: Math.max(1, replicas - short), maxLength: replicas })
    const namespaces = fc.array(placement, { maxLength: 80, size: 'max' }).map(all => all.map((nodes, i) => ({ ...on(`n${i}`, ''), nodes })))
    return fc.record({ nodes: fc.constant(nodes), namespaces, replicas: fc.constant(replicas), movesPerNode: fc.integer({ min: 1, max: 4 }) })
  })
}

const loads = (nodes: readonly PlannedNode[], namespaces: readonly PlannedNamespace[]): number[] =>
  nodes.map(({ peer }) => namespaces.filter(each => each.nodes.includes(peer)).length)
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)
const gap = (values: readonly number[]): number => Math.max(...values) - Math.min(...values)
const tolerance = (values: readonly number[]): number => Math.max(1, Math.floor(sum(values) / values.length / 10))
const runs = { numRuns: 60 }

describe('plans, carried out one after the other', () => {
  const zone = fc.constantFrom('a', 'b', 'c', 'd')
  const anyNode = fc.record({
    zone: fc.option(zone, { nil: undefined }),
    state: fc.constantFrom('up', 'up', 'up', 'up', 'down', 'lost'),
    draining: fc.nat(5).map(n => n === 5)
  })

  it('end within the limits, with each namespace repaired and drained that can be', async () => {
    await fc.assert(fc.property(pools(anyNode, 1), pool => {
      const peers = (test: (node: PlannedNode) => boolean): string[] => pool.nodes.filter(test).map(({ peer }) => peer)
      const live = peers(({ state }) => state === 'up')
      const takers = peers(({ state, draining }) => state === 'up' && !draining)
      const keepers = peers(({ state, draining }) => state !== 'lost' && !draining)
      for (const [i, { nodes }] of settle(pool).namespaces.entries()) {
        const before = pool.namespaces[i].nodes
        expect(nodes).toEqual(expect.arrayContaining(before.filter(peer => keepers.includes(peer) && !live.includes(peer))))
        if (before.filter(peer => live.includes(peer)).length * 2 <= before.length) expect(nodes).toEqual(before)
        else if (takers.some(peer => !nodes.includes(peer))) expect(nodes.filter(peer => keepers.includes(peer))).toHaveLength(pool.replicas)
      }
    }), runs)
  })

  it('even out the load with the fewest moves', async () => {
    await fc.assert(fc.property(pools(fc.constant({}), 0), pool => {
      const before = loads(pool.nodes, pool.namespaces)
      const width = tolerance(before)
      const movesInto = (low: number): number =>
        Math.max(sum(before.map(load => Math.max(0, low - load))), sum(before.map(load => Math.max(0, load - low - width))))
      const { namespaces, moves } = settle(pool)
      expect(gap(loads(pool.nodes, namespaces))).toBeLessThanOrEqual(width)
      expect(moves.length).toBe(Math.min(...Array.from({ length: 81 }, (_, low) => movesInto(low))))
    }), runs)
  })

  it('spread each namespace over as many zones as there are, and even out each zone', async () => {
    await fc.assert(fc.property(pools(fc.record({ zone }), 0), pool => {
      const { namespaces } = settle(pool)
      const zones = new Set(pool.nodes.map(({ zone }) => zone))
      for (const { nodes } of namespaces) {
        const used = new Set(pool.nodes.filter(({ peer }) => nodes.includes(peer)).map(({ zone }) => zone))
        expect(used.size).toBe(Math.min(pool.replicas, zones.size))
      }
      const width = tolerance(loads(pool.nodes, namespaces))
      for (const name of zones) expect(gap(loads(pool.nodes.filter(({ zone }) => zone === name), namespaces))).toBeLessThanOrEqual(width)
    }), runs)
  })

  it('do not depend on the order of the nodes', async () => {
    await fc.assert(fc.property(pools(anyNode, 1), pool => {
      expect(plan({ ...pool, nodes: pool.nodes.toReversed() })).toEqual(plan(pool))
    }), runs)
  })
})

describe('place', () => {
  const loaded = (peer: string, copies: number, more?: Partial<PlannedNode>): PlannedNode & { copies: number } => ({ ...node(peer, more), copies })

  it('prefers another zone to a lighter node', () => {
    const nodes = [loaded('a', 1, { zone: 'x' }), loaded('b', 0, { zone: 'x' }), loaded('c', 9, { zone: 'y' }), loaded('d', 8, { zone: 'y' })]
    expect(place({ nodes, replicas: 3, random: () => 0 })).toEqual(['b', 'd', 'a'])
  })

  it('returns only nodes that take copies', () => {
    const nodes = [loaded('a', 5), loaded('b', 0, { state: 'down' }), loaded('c', 0, { state: 'lost' }), loaded('d', 0, { draining: true })]
    expect(place({ nodes, replicas: 3, random: () => 0 })).toEqual(['a'])
  })

  it('breaks ties by chance', () => {
    const lots = [0.9, 0.1, 0.5]
    expect(place({ nodes: [...'abc'].map(peer => loaded(peer, 0)), replicas: 2, random: () => lots.shift() ?? 0 })).toEqual(['b', 'c'])
  })
})
