import { drawEncounter, storyOfEncounter } from './encounter.js'
import { storyOf } from './script.js'
import { Random } from '../../random.js'
import type { Encounter } from './encounter.js'
import type { Entries, Opening, Script, Step } from './script.js'
import type { Story } from './story.js'

const SECOND = 1_000

/** Returns the events of this seed as plain data. */
export function draw (seed: number): Script | Encounter {
  const random = new Random(seed)
  return random.chance(0.1) ? drawEncounter(random) : { ...drawScript(random), byName: drawsName(seed) }
}

/** Uses numbers of its own, so that the other events of a seed do not depend on it. */
const drawsName = (seed: number): boolean => new Random(~seed).chance(0.25)

export const tell = (drawn: Script | Encounter): Story => 'steps' in drawn ? storyOf(drawn) : storyOfEncounter(drawn)

function drawScript (random: Random): Script {
  const nodes = random.pick([1, 2, 3, 3, 3, 3, 4, 5, 5, 7])
  const entries = random.pick<Entries>(['all', 'all', 'all', 'the first', 'the first two', 'the one before'])
  // A node that knows only its own address cannot find the group again after it has lost its disk.
  const mayForget = nodes >= 3 && (entries === 'all' || entries === 'the first two')
  return {
    nodes,
    entries,
    expect: random.chance(0.25),
    opening: drawOpening(random),
    steps: Array.from({ length: random.int(1, 3) }, () => drawStep(random, nodes, mayForget))
  }
}

function drawOpening (random: Random): Opening {
  return {
    order: random.pick(['at once', 'one by one', 'in two phases', 'the first one last']),
    pauseMs: random.pick([0.1, 1, 5, 20]) * SECOND,
    load: random.chance(0.3) ? random.pick([0.5, 1, 2, 4]) : 0
  }
}

function drawStep (random: Random, nodes: number, mayForget: boolean): Step {
  const byForce = random.chance(0.5)
  const what = random.pick<Step['what']>(nodes >= 3 ? ['redeploy', 'redeploy', 'redeploy', 'visit', 'visit', 'newcomer', 'overload', 'night'] : ['redeploy', 'newcomer', 'overload', 'night'])
  switch (what) {
    case 'redeploy': return { what, keeps: mayForget ? random.pick(['disk', 'key', 'key', 'nothing', 'nothing']) : 'disk', byForce }
    case 'visit': return { what, visitors: random.int(1, 3), stayMs: random.int(1, 60) * SECOND, byForce }
    case 'newcomer': return { what, entry: random.pick(['restarts', 'is paused']), awayMs: random.int(1, 30) * SECOND }
    case 'overload': return { what, all: random.chance(0.5), load: random.pick([0.5, 2, 5]), forMs: random.int(10, 180) * SECOND }
    case 'night': return { what, forMs: random.int(1, 60) * SECOND, pauseMs: random.pick([0, 1, 10]) * SECOND }
  }
}
