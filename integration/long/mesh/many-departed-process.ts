// Many nodes come and stop in order. Then three nodes that have seen them all found new namespaces, and clients look for them
// through the entry node.
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'

interface Settings {
  readonly departed: number
  readonly namespaces: number
  /** The behaviour of the address of a node that has stopped. */
  readonly addresses: 'refusing' | 'silent'
}

await playScenario(async ({ departed, namespaces, addresses }: Settings): Promise<string[]> => {
  const mesh = await Mesh.create()
  const entry = await mesh.addNode('entry')
  const members = [await mesh.addNode('a', [entry]), await mesh.addNode('b', [entry]), await mesh.addNode('c', [entry])]
  for (let i = 0; i < departed; i++) {
    const visitor = await mesh.addNode(`visitor-${i}`, [entry])
    await mesh.clock.sleep(2 * SECOND)
    await visitor.stop()
    await mesh.clock.sleep(SECOND / 10)
    if (addresses === 'silent') visitor.host.goOffline()
    await visitor.deleteDisk()
  }
  const groups = await Promise.all(Array.from({ length: namespaces }, async (_, i) => await Group.found(mesh, `/raft/new-${i}`, members)))
  await mesh.clock.sleep(MINUTE)
  const outcomes: string[] = []
  for (const group of groups) outcomes.push(await group.readThrough(entry))
  return outcomes
})
