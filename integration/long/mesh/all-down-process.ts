// All members of a group are down for days, and their only bootstrap node is gone for good. The result is what each finds on its return.
import { DAY, HOUR, MINUTE } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'

interface Settings {
  /** How the days pass: with all nodes down, or with one that runs alone, and has opened the namespace or not. */
  readonly first: 'down' | 'open' | 'closed'
}

await playScenario(async ({ first }: Settings): Promise<string[]> => {
  const mesh = await Mesh.create()
  const hub = await mesh.addNode('hub')
  const members = [await mesh.addNode('a', [hub]), await mesh.addNode('b', [hub]), await mesh.addNode('c', [hub])]
  const group = await Group.found(mesh, '/raft/orders', members)
  await mesh.clock.skip(HOUR / 4, MINUTE / 4)
  for (const node of [hub, ...members]) await node.fallSilent()

  const [a, ...others] = members
  if (first !== 'down') {
    a.host.goOnline()
    await a.start()
    if (first === 'open') await a.node.join(group.namespace)
  }
  await mesh.clock.skip(3 * DAY, 10 * MINUTE)
  // The restart shows what is left on its disk.
  if (first !== 'down') await a.stop()

  for (const member of members) member.host.goOnline()
  // If a has run alone, it must be the one that dials: it comes back at another address than the others know.
  if (first !== 'down') a.moveTo(mesh.network.addHost())
  for (const member of [...others, a]) await member.start()
  return await Promise.all(members.map(async member => await group.join(member)))
})
