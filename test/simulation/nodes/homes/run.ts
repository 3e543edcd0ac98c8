import { drawNeighbourhood } from './neighbourhood.js'
import { RelayTrial } from './relay-trial.js'
import { runDrawn } from '../everyday/run.js'
import { timingsOf } from '../../../../src/formation/pure/timings.js'
import type { Neighbourhood } from './neighbourhood.js'
import type { EverydayWorld } from '../everyday/everyday-world.js'
import type { Story } from '../everyday/story.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions, RunResult } from '../world.js'

/** Time limit until all are members, once there is a relay. */
const FORM_MS = 90_000

/** Runs the homes of this seed. Call it from a macrotask. */
export function runHomes (seed: number, options: RunOptions = {}): RunResult {
  const drawn = drawNeighbourhood(seed)
  return runDrawn({ suite: 'homes', drawn, tell: storyOf, shrink: take => { take({ ...drawn, trials: 0 }) } }, seed, options)
}

/** Returns the story of a neighbourhood. The world itself checks that there never is a second group. */
export function storyOf (drawn: Neighbourhood): Story {
  const { server, homes, secondRelay, serverHosts, expects, timeoutMs: timeout, relayAtOnce, trials } = drawn
  const hosts = [...homes.map(({ node }) => node), ...serverHosts ? [server] : []]
  const relays = secondRelay === undefined ? [server] : [server, secondRelay]
  return {
    name: 'homes that cannot dial each other',
    setting: {
      nodes: homes.length + relays.length,
      entries: machine => machine === server ? [] : [server],
      homes: homes.map(({ node }) => node),
      plain: relays.filter(node => !hosts.includes(node)),
      join: { bootstrap: expects ? { mode: 'expect', expect: hosts.length, timeout } : { timeout } },
      thinkMs: 5_000
    },
    run: async (people, world) => {
      const members = hosts.map(node => people.node(node))
      const becomeRelays = (): void => { for (const node of relays) world.mesh.routers.relays.add(people.node(node)) }
      if (relayAtOnce) becomeRelays()
      await people.start(people.node(server))
      await Promise.all(homes.map(async ({ node, startMs }) => {
        await people.sleep(startMs)
        await people.start(people.node(node))
      }))
      if (!relayAtOnce) {
        await people.sleep(2 * timeout + 1.5 * timingsOf(timeout).patience + 10_000)
        checkWaiting(world, members, serverHosts && !expects)
        await people.kill(people.node(server))
        becomeRelays()
      }
      await people.start(relays.map(node => people.node(node)))
      await people.until('with a relay, all are members of one group', FORM_MS, () => members.every(isLed))
      await people.writeAtLast(members[0], FORM_MS)
      const trial = new RelayTrial(world, members)
      for (let i = 0; i < trials; i++) await trial.run()
      await trial.expectAgreement()
    }
  }
}

function isLed ({ hosts }: SimNode): boolean { return [...hosts.values()].every(({ state }) => state === 'leader' || state === 'follower') }

/** `mustForm`: a node of the namespace reaches all others, and no fixed number of founders is in its way. */
function checkWaiting (world: EverydayWorld, members: readonly SimNode[], mustForm: boolean): void {
  const { people } = world
  if (mustForm && people.leader() === undefined) world.fail('a node that reaches all others founds the group', world.describe())
  for (const node of members) {
    const { leader, missingPath } = people.handle(node).stats()
    if (leader === undefined && missingPath === undefined) world.fail('a node that waits says why', `${node.name}: ${world.describe()}`)
  }
}
