// a – hub1 – hub2 – b. The wall clock steps, and at that moment nodes look for a group.
import { HOUR, MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import { joinAndLock } from './join-and-lock.js'

await playScenario(async ({ hours }: { hours: number }) => {
  const mesh = await Mesh.create()
  const { clock } = mesh
  const hub1 = await mesh.addNode('hub1')
  const hub2 = await mesh.addNode('hub2', [hub1])
  // The nodes look at their peers' addresses once a minute.
  await clock.skip(2 * MINUTE + SECOND, SECOND)
  clock.stepWall(hours * HOUR)
  const [a, b] = [await mesh.addNode('a', [hub1]), await mesh.addNode('b', [hub2])]
  const joined = await joinAndLock([a.node, b.node])

  // Now the clock of a member steps too. kad-dht sweeps its provider records once an hour.
  const group = await Group.found(mesh, '/raft/stock', [a])
  await clock.skip(55 * MINUTE, MINUTE)
  clock.stepWall(hours * HOUR)
  const atOnce = await group.join(await mesh.addNode('c', [hub2]))
  await clock.skip(5 * MINUTE, 5 * SECOND)
  return { ...joined, lookUps: [atOnce, await group.readThrough(hub2)] }
})
