import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { acceptedMoves, isUneven, planMoves } from '../../../src/member/leader/spread-plan.js'

describe('the plan of one node', () => {
  it('moves leaders to the peers with the fewest, until the difference is at most one', () => {
    const groups = ['1', '2', '3', '4', '5', '6'].map(group => ({ group, nextLeaders: ['b', 'c'] }))
    const moves = planMoves(6, groups, new Map([['b', 0], ['c', 1]]))
    expect(moves).toEqual([{ group: '1', to: 'b' }, { group: '2', to: 'b' }, { group: '3', to: 'c' }])
  })

  it('moves nothing to a node that leads one group fewer', () => {
    expect(planMoves(2, [{ group: '1', nextLeaders: ['b'] }], new Map([['b', 1]]))).toEqual([])
    expect([isUneven(2, new Map([['b', 1], ['c', 2]])), isUneven(2, new Map([['b', 1], ['c', 0]]))]).toEqual([false, true])
  })

  it('moves a group only to its own voters, and only to peers that are known to be alive', () => {
    const groups = [{ group: '1', nextLeaders: ['c'] }, { group: '2', nextLeaders: ['b'] }]
    expect(planMoves(9, groups, new Map([['b', 0]]))).toEqual([{ group: '2', to: 'b' }])
  })
})

/** Some nodes, and groups with three voters each. `leader` is a position in `voters`. */
interface Placement { readonly nodes: number, readonly groups: ReadonlyArray<{ readonly voters: readonly number[], leader: number }> }

const placement = (nodes: number, minGroups: number): fc.Arbitrary<Placement> => {
  const voters = fc.shuffledSubarray(Array.from({ length: nodes }, (_, i) => i), { minLength: 3, maxLength: 3 })
  return fc.record({ nodes: fc.constant(nodes), groups: fc.array(fc.record({ voters, leader: fc.nat(2) }), { minLength: minGroups, maxLength: 120 }) })
}

/** All nodes make their plans at the same moment, and then carry them out one after the other. So only the first plan is up to date. */
class World {
  readonly leaders: number[]
  moves = 0

  constructor (readonly placement: Placement) { this.leaders = placement.groups.map(({ voters, leader }) => voters[leader]!) }

  get loads (): number[] { return Array.from({ length: this.placement.nodes }, (_, node) => this.leaders.filter(leader => leader === node).length) }
  get unevenness (): number { return this.loads.reduce((sum, load) => sum + load ** 2, 0) }

  /** Returns whether anything moved. */
  round (order: readonly number[]): boolean {
    const loads = this.loads
    const plans = order.map(node => {
      const led = this.placement.groups.map(({ voters }, group) => ({ group, nextLeaders: voters.filter(voter => voter !== node).map(String) })).filter(({ group }) => this.leaders[group] === node)
      return { node, moves: planMoves(led.length, led, new Map(loads.map((load, peer) => [String(peer), load]))) }
    })
    const before = this.moves
    for (const { node, moves } of plans) {
      for (const to of new Set(moves.map(move => move.to))) {
        const offered = moves.filter(move => move.to === to)
        const now = this.loads
        for (const { group } of offered.slice(0, acceptedMoves(offered.length, now[node]!, now[Number(to)]!))) {
          const unevenness = this.unevenness
          this.leaders[group] = Number(to)
          this.moves++
          expect(this.unevenness).toBeLessThan(unevenness)
        }
      }
    }
    return this.moves > before
  }

  settle (order: readonly number[]): void {
    for (let rounds = 0; this.round(order); rounds++) expect(rounds).toBeLessThan(20)
  }
}

describe('all nodes together', () => {
  it.each([3, 5, 8])('distribute the leaders of groups with three of %i nodes, and each move makes the distribution more even', async nodes => {
    await fc.assert(fc.property(placement(nodes, 0), fc.shuffledSubarray(Array.from({ length: nodes }, (_, i) => i), { minLength: nodes }), (placement, order) => {
      const world = new World(placement)
      world.settle(order)
      const { loads } = world
      // No group could move to a node with fewer leaders.
      placement.groups.forEach(({ voters }, group) => {
        for (const voter of voters) expect(loads[world.leaders[group]!]! - loads[voter]!).toBeLessThan(2)
      })
      // No leader moved twice.
      expect(world.moves).toBeLessThanOrEqual(placement.groups.length)
    }), { numRuns: 100 })
  })

  it('stop at a difference of two, if the busiest node leads no group in which the least busy one votes', () => {
    const groups = [[0, 1, 2], [0, 1, 2], [1, 2, 3], [2, 3, 0]].map(voters => ({ voters, leader: 0 }))
    const world = new World({ nodes: 4, groups })
    world.settle([0, 1, 2, 3])
    expect(world.loads).toEqual([2, 1, 1, 0])
  })

  it('nearly always end with a difference of at most one, if there are many groups', async () => {
    const differences = (await fc.sample<Placement>(placement(5, 60), { numRuns: 300, seed: 1, plugins: [fc.unbiased()] })).map(placement => {
      const world = new World(placement)
      world.settle([0, 1, 2, 3, 4])
      return Math.max(...world.loads) - Math.min(...world.loads)
    })
    expect(Math.max(...differences)).toBeLessThanOrEqual(2)
    expect(differences.filter(difference => difference === 2).length).toBeLessThanOrEqual(differences.length / 100)
  })
})
