// All nodes of a large mesh know only private addresses. Clients and new nodes come in through an entry node that believes no other.
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import type { MeshNode } from '../../support/mesh/mesh-node.js'

await playScenario(async () => {
  const mesh = await Mesh.create()
  const add = async (name: string, bootstrap: MeshNode[]): Promise<MeshNode> => {
    return await mesh.addNode(name, bootstrap, {}, mesh.network.addHost({ isInCloud: true }))
  }
  const second = await add('second', [])
  const first = await add('first', [second])
  const servers: MeshNode[] = []
  for (let i = 0; i < 26; i++) servers.push(await add(`server ${i}`, [first]))
  await mesh.clock.skip(2 * MINUTE, 20 * SECOND)
  const isApart = ({ node }: MeshNode): boolean => node.libp2p.getConnections(second.node.peerId).length === 0
  const member = servers.find(isApart)
  if (member === undefined) throw new Error('The second entry node is connected to all servers')
  const group = await Group.found(mesh, '/raft/orders', [member])
  // The entry node names a host for two minutes after it was connected.
  await mesh.clock.skip(5 * MINUTE, MINUTE)
  return { isApart: isApart(member), client: await group.readThrough(second), newcomer: await group.join(await add('new', [second])) }
})
