import type { People } from './people.js'
import type { Story } from './story.js'
import type { SimNode } from '../sim-node.js'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
/** Number of nodes that may come during the day. */
const LATER = 20

/** Returns the stories that are too slow for the suite `stories`. The first one begins its last restart and visits after about `hours`. */
export const daysOf = (hours: number): readonly Story[] => [
  {
    name: `a fourth, fifth and sixth node come and go for ${hours} hours, and now and then one of the three is restarted or replaced`,
    setting: { nodes: 3, later: LATER, thinkMs: 2 * MINUTE },
    run: async people => {
      const crew = [...people.all]
      await people.start(crew)
      await people.ready(...crew)
      people.expectsService = true
      const day = { over: false }
      const visits = [1, 2, 3].map(async () => { await visit(people, people.newcomer(), day) })
      let spares = LATER - visits.length
      while (people.now < hours * HOUR) {
        await people.sleep(people.random.int(30, 90) * MINUTE)
        const which = people.random.int(0, 2)
        // The other nodes must be ready before this one stops.
        await people.ready(...crew.filter((_, i) => i !== which))
        await people.stop(crew[which])
        if (people.random.chance(0.5) && spares-- > 0) crew[which] = people.successorOf(crew[which])
        await people.start(crew[which])
        await people.ready(crew[which])
      }
      day.over = true
      await Promise.all(visits)
    }
  },
  ...[3, 5].map((nodes): Story => ({
    name: `${nodes} nodes are redeployed five times in a row with fresh disks, under load`,
    setting: { nodes, later: 5 * nodes, thinkMs: 20 },
    run: async people => {
      const crew = [...people.all]
      await people.start(crew)
      await people.ready(...crew)
      people.expectsService = true
      for (let round = 0; round < 5; round++) {
        for (const [i, old] of crew.entries()) {
          if (people.random.chance(0.5)) await people.stop(old)
          else await people.kill(old)
          if (people.random.chance(0.5)) crew[i] = people.successorOf(old)
          else await people.wipe(old)
          await people.start(crew[i])
          await people.ready(crew[i])
        }
      }
    }
  })),
  ...[5, 10, 20].flatMap(nodes => [0, 1_000, 15_000].map((pauseMs): Story => ({
    name: `${nodes} nodes start ${pauseMs === 0 ? 'at once' : pauseMs === 1_000 ? 'one after the other' : 'in two phases'} on a machine with ten times too much to do`,
    setting: { nodes },
    run: async people => {
      const { all } = people
      // The load is so high that the backlog grows until the nodes wait for each other.
      const rest = people.overload(all, 20 / nodes, 2_000)
      const phases = pauseMs === 15_000 ? [all.slice(0, nodes / 2), all.slice(nodes / 2)] : pauseMs === 0 ? [all] : all.map(node => [node])
      for (const phase of phases) {
        await people.start(phase)
        await people.sleep(pauseMs)
      }
      await people.sleep(3 * MINUTE)
      rest()
      await people.ready(...all)
    }
  })))
]

/** Starts and stops one node repeatedly, with or without its disk, until the day is over. */
async function visit (people: People, visitor: SimNode, day: { readonly over: boolean }): Promise<void> {
  const { random } = people
  while (!day.over) {
    await people.sleep(Math.min(random.exponential(HOUR / 2), HOUR))
    await people.start(visitor)
    await people.sleep(Math.min(random.exponential(HOUR / 2), HOUR))
    if (random.chance(0.3)) await people.kill(visitor)
    else if (random.chance(0.3)) await people.retire(visitor)
    else await people.stop(visitor)
    if (random.chance(0.3)) await people.wipe(visitor)
  }
}
