// Three nodes found a namespace, beside a node that has nothing to do with it. The result is the test time that they need, in ms.
import { SECOND } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'

await playScenario(async ({ fate }: { fate: 'stays' | 'stops' | 'crashes' }): Promise<number> => {
  const mesh = await Mesh.create()
  const { clock } = mesh
  const hub = await mesh.addNode('hub')
  const bystander = await mesh.addNode('bystander', [hub])
  const founders = [await mesh.addNode('a', [hub]), await mesh.addNode('b', [hub]), await mesh.addNode('c', [hub])]
  for (const { node } of founders) await node.libp2p.dial(bystander.node.addresses())
  await clock.sleep(5 * SECOND)

  const start = clock.now()
  const founding = Group.found(mesh, '/raft/orders', founders)
  await clock.sleep(3 * SECOND)
  if (fate === 'stops') await bystander.stop()
  if (fate === 'crashes') await bystander.crash()
  await founding
  return clock.now() - start
})
