import { describe, expect, it } from 'vitest'
import { World } from './world.js'
import type { NodePlan, WorldOptions } from './world.js'

/** Multiplies the number of seeds: SOAK=50 npx vitest run test/formation */
const SOAK = Number(process.env.SOAK ?? 1)
const MINUTES = 60_000

/** A machine with ten times too much load: each event loop runs seconds late. */
const OVERLOAD: Partial<WorldOptions> = { overload: [500, 4_000], latency: [10, 500] }

const auto = (peer: string, startAt: number, ...entries: string[]): NodePlan => ({ peer, startAt, policy: 'auto', entries })

/** Fails with the seed and the log, unless all nodes end as members of one group. */
function expectOneGroup (world: World, seed: number, until = 10 * MINUTES): void {
  const done = world.run(until, () => world.settled())
  world.run(world.now + 10_000)
  if (!done || world.founded().size !== 1) throw new Error(`seed ${seed}: ${done ? `${world.founded().size} groups` : 'not settled'} ${JSON.stringify(world.outcomes())}\n${world.log.join('\n')}`)
}

function seeds (count: number, run: (seed: number) => void): void { for (let seed = 1; seed <= count * SOAK; seed++) run(seed) }

describe('the nodes form one group', { timeout: 120_000 * SOAK }, () => {
  it.each<[string, Partial<WorldOptions>]>([['', {}], [', on an overloaded machine', OVERLOAD]])('when two nodes know the address of a third one that starts 15 s later%s', (_name, options) => {
    seeds(10, seed => { expectOneGroup(new World({ seed, ...options, nodes: [auto('peerA', 0, 'entry'), auto('peerB', 500, 'entry'), auto('entry', 15_000)] }), seed) })
  })

  it('when nodes know only the address of a node without the namespace', () => {
    seeds(10, seed => {
      const world = new World({ seed, nodes: [auto('peerA', 0, 'hub'), auto('peerB', seed * 300, 'hub'), auto('peerC', seed * 500, 'hub'), { ...auto('hub', 15_000), hub: true }] })
      expectOneGroup(world, seed)
    })
  })

  it.each(['restarts', 'is paused'])('when the entry node of a healthy group %s while a fourth node starts', what => {
    seeds(6, seed => {
      const world = new World({ seed, nodes: [auto('entry', 0), auto('peerB', 0, 'entry'), auto('peerC', 0, 'entry'), auto('peerA', 60_000, 'entry')] })
      world.at(59_000, () => {
        if (what === 'is paused') world.pause('entry', 40_000)
        else world.stop('entry')
      })
      if (what === 'restarts') world.at(75_000 + seed * 1_000, () => { world.start('entry') })
      expectOneGroup(world, seed)
      expect(world.outcome('peerA')?.kind).toBe('join')
    })
  })

  it('when two nodes use mode expect and one uses auto, in any order of ids', () => {
    seeds(10, seed => {
      const names = ['peerA', 'peerB', 'peerC']
      const nodes = names.map((peer, i) => i === seed % 3 ? { peer, startAt: 0, policy: 'auto' } : { peer, startAt: 0, policy: 'expect:3', expect: 3 })
      const world = new World({ seed, nodes })
      expectOneGroup(world, seed)
      for (const peer of names) expect(world.foundersOf(peer)).toEqual(names)
    })
  })

  const starts: Array<[string, (i: number, count: number) => number]> = [['at once', () => 0], ['one after the other', i => i * 1_500], ['in two phases', (i, count) => i < count / 2 ? 0 : 12_000]]
  const loads: Array<[string, Partial<WorldOptions>]> = [
    ['a calm machine', {}], ['an overloaded machine', OVERLOAD],
    ['a machine with connections that take up to 30 s', { discovery: [1_000, 30_000], latency: [100, 4_000] }]
  ]
  const cases = [5, 10, 20].flatMap(count => starts.flatMap(([how, startAt]) => loads.map(([where, load]) => ({ count, how, where, startAt, load }))))
  it.each(cases)('when $count nodes start $how on $where', ({ count, startAt, load }) => {
    seeds(count === 5 ? 2 : 1, seed => {
      // The position of the entry node in the order of ids depends on the seed.
      const names = Array.from({ length: count }, (_, i) => `peer${String((i * 7 + seed) % count).padStart(2, '0')}`)
      expectOneGroup(new World({ seed, ...load, nodes: names.map((peer, i) => auto(peer, startAt(i, count), ...i === 0 ? [] : [names[0]])) }), seed)
    })
  })
})

describe('no group is founded', () => {
  it('by a node whose only entry peer never starts', () => {
    const world = new World({ seed: 1, nodes: [auto('peerA', 0, 'entry'), auto('entry', Infinity)] })
    world.run(60 * MINUTES)
    expect(world.founded().size).toBe(0)
    expect(world.core('peerA')?.waitingFor).toBe('reached 0 of 1 bootstrap addresses, too few to found a group; waiting for /at/entry')
  })
})
