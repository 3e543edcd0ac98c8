// A mesh of nine nodes, and clients that have connected to all of them for a query. No client is among the nearest peers of a node.
import { multiaddr } from '@multiformats/multiaddr'
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import { RELEASE_PROTOCOL } from '../../../src/mesh/idle-connections.js'
import type { MeshNode } from '../../support/mesh/mesh-node.js'

const CHAT = '/test/chat/1.0.0'
const CALL = '/test/call/1.0.0'

async function callRegularly (from: MeshNode, to: MeshNode): Promise<() => void> {
  await to.node.libp2p.handle(CALL, async stream => { await stream.close() })
  const [connection] = from.node.libp2p.getConnections(to.node.peerId)
  const call = async (): Promise<void> => { if (connection.status === 'open') await (await connection.newStream(CALL)).close() }
  await call()
  const timer = setInterval(() => { void call() }, 47 * SECOND)
  return () => { clearInterval(timer) }
}

await playScenario(async () => {
  const mesh = await Mesh.create()
  const hub = await mesh.addNode('hub')
  const others: MeshNode[] = []
  for (const name of ['member', 'plain', 'dialled', 'dialling', 'chatting', 'older', 'called', 'calling']) others.push(await mesh.addNode(name, [hub]))
  const [member, , dialled, dialling, chatting, older, called, calling] = others
  const group = await Group.found(mesh, '/raft/orders', [member])
  const peersOf = ({ node }: MeshNode): string[] => {
    return mesh.nodes.filter(({ id }) => node.libp2p.getPeers().some(peer => peer.toString() === id)).map(({ name }) => name)
  }
  await older.node.libp2p.unhandle(RELEASE_PROTOCOL)
  await chatting.node.libp2p.handle(CHAT, () => {})

  const client = await mesh.addClient('client', [hub])
  const handle = client.node.client(group.namespace)
  await handle.get('key')
  await mesh.clock.until(() => peersOf(client).length === 9, MINUTE)
  // Streams that end at once, on connections that the program has not dialled.
  const stopCalls = await Promise.all([callRegularly(client, called), callRegularly(calling, client)])
  await client.node.libp2p.dial(multiaddr(dialled.address))
  await dialling.node.libp2p.dial(client.node.peerId)
  await client.node.libp2p.getConnections(chatting.node.peerId)[0].newStream(CHAT)
  await mesh.clock.skip(3 * MINUTE, SECOND)
  const idle = peersOf(client)
  const dials = client.host.traffic.dials
  await mesh.clock.skip(10 * MINUTE, SECOND)
  const dialsWhileIdle = client.host.traffic.dials - dials

  await handle.close()
  for (const stop of stopCalls) stop()
  await mesh.clock.skip(16 * MINUTE, 2 * SECOND)
  const withoutHandle = peersOf(client)
  const ofNode = peersOf(member)

  await client.fallSilent()
  await mesh.clock.skip(MINUTE, SECOND)
  const afterOneMinute = peersOf(hub).includes('client')
  await mesh.clock.skip(MINUTE, SECOND)
  return { idle, dialsWhileIdle, withoutHandle, ofNode, silent: [afterOneMinute, peersOf(hub).includes('client')] }
})
