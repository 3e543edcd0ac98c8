// Three nodes found many namespaces, among nodes that have no part in them.
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import { keyOption } from '../../../src/api/protections.js'
import type { RaftService } from '../../../src/node/raft-service.js'
import type { MeshNode } from '../../support/mesh/mesh-node.js'

export interface OtherNodesSettings {
  readonly others: number
  readonly namespaces: number
}

export interface OtherNodesResult {
  readonly groups: number
  /** Requests of the founders to each other node, without those of the DHT. */
  readonly requests: readonly number[]
}

await playScenario(async ({ others, namespaces }: OtherNodesSettings): Promise<OtherNodesResult> => {
  const mesh = await Mesh.create({ pings: false })
  const hub = await mesh.addNode('hub')
  for (let i = 1; i < others; i++) await mesh.addNode(`node ${i}`, [hub])
  const requests = new Map(mesh.nodes.map(({ id }) => [id, 0]))
  const founders: MeshNode[] = []
  for (const name of ['a', 'b', 'c']) founders.push(await mesh.addNode(name, [hub]))
  await mesh.clock.sleep(MINUTE)

  for (const { node } of founders) {
    const { port } = (node.raft as RaftService).parts.node
    const request = port.request.bind(port)
    port.request = async (peer, body, options) => {
      const count = requests.get(peer.toString())
      if (count !== undefined) requests.set(peer.toString(), count + 1)
      return await request(peer, body, options)
    }
  }
  const ids = await Promise.all(Array.from({ length: namespaces }, (_, i) => i).flatMap(i => {
    // Each has a key of its own, or none.
    const encryptionKey = i % 2 === 0 ? mesh.raftmesh.generateEncryptionKey() : undefined
    return founders.map(async ({ node }) => {
      const cluster = await node.join(`/raft/${i}`, { ...keyOption(encryptionKey), bootstrap: { mode: 'expect', expect: 3 } })
      await cluster.ready({ signal: AbortSignal.timeout(10 * MINUTE) })
      return cluster.stats().clusterId
    })
  }))
  await mesh.clock.sleep(SECOND)
  return { groups: new Set(ids).size, requests: [...requests.values()] }
})
