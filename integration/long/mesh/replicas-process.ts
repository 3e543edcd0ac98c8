// Three more replicas of a program start together, through an entry node that is connected to no member of their group.
import { MINUTE } from '../../support/mesh/clock.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import type { BootstrapOptions, Cluster } from '../../../src/index.js'
import type { MeshNode } from '../../support/mesh/mesh-node.js'
import type { Joined } from './join-and-lock.js'

const KEY = Buffer.alloc(32, 7).toString('base64')

await playScenario(async ({ mode, seed }: { mode: 'expect' | 'founders', seed: number }): Promise<Joined> => {
  const mesh = await Mesh.create({ seed })
  const signal = AbortSignal.timeout(20 * MINUTE)
  const startReplicas = async (name: string, entry: MeshNode, options = {}): Promise<MeshNode[]> => {
    return await Promise.all([1, 2, 3].map(async i => await mesh.addNode(`${name} ${i}`, [entry], options)))
  }
  const join = async (nodes: MeshNode[]): Promise<Cluster[]> => await Promise.all(nodes.map(async ({ node }) => {
    const bootstrap: BootstrapOptions = mode === 'expect' ? { mode, expect: 3 } : { mode, founders: nodes.map(({ id }) => id) }
    const cluster = await node.join('/raft/orders', { bootstrap, encryptionKey: KEY })
    await cluster.ready({ signal })
    return cluster
  }))

  const hub = await mesh.addNode('hub')
  for (let i = 0; i < 19; i++) await mesh.addNode(`node ${i}`, [hub])
  const members = await startReplicas('member', hub)
  const [first] = await join(members)
  await first.lock('invoice', { signal })
  const isMember = (peer: unknown): boolean => members.some(({ id }) => id === String(peer))
  const entry = await mesh.addNode('entry', [hub], { libp2p: { connectionGater: { denyDialPeer: isMember, denyInboundEncryptedConnection: isMember } } })
  await mesh.clock.sleep(MINUTE)

  const newcomers = await join(await startReplicas('replica', entry))
  const lock = await newcomers[0].tryLock('invoice', { signal })
  return { groups: new Set([first, ...newcomers].map(({ clusterId }) => clusterId)).size, lockHolders: lock === undefined ? 1 : 2 }
})
