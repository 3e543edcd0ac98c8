// A node founds a second group, because the DHT of its only entry node does not respond.
import { DHT_PROTOCOL } from '../../../src/mesh/dht/dht-protocol.js'
import { MINUTE } from '../../support/mesh/clock.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import type { KadDHT } from '@libp2p/kad-dht'

export interface UnsearchedSettings {
  readonly mode: 'auto' | 'expect'
  /** Time after the founding at which the DHT works again. */
  readonly minutes: number
}

export interface UnsearchedResult {
  /** Number of warnings about the search: at the founding, and just before the DHT works again. */
  readonly warnings: readonly [number, number]
  readonly wasProvisional: boolean
  /** Three minutes after the DHT works again. */
  readonly end: { readonly groups: number, readonly alarms: number, readonly keys: string[] }
}

await playScenario(async ({ mode, minutes }: UnsearchedSettings): Promise<UnsearchedResult> => {
  let warnings = 0
  process.on('warning', ({ message, code }: NodeJS.ErrnoException) => { warnings += Number(code === 'RAFTMESH_DHT' && message.includes('/raft/orders')) })
  const mesh = await Mesh.create()
  const { clock } = mesh
  const signal = AbortSignal.timeout(30 * MINUTE)
  const hub = await mesh.addNode('hub')
  const member = await mesh.addNode('member', [hub])
  const first = await member.node.join('/raft/orders')
  await first.set('first', 'value', { signal })
  const isMember = (peer: unknown): boolean => String(peer) === member.id
  const entry = await mesh.addNode('entry', [hub], { libp2p: { connectionGater: { denyDialPeer: isMember, denyInboundEncryptedConnection: isMember } } })
  await clock.sleep(2 * MINUTE)

  await entry.node.libp2p.handle(DHT_PROTOCOL, () => {}, { force: true })
  const { node } = await mesh.addNode('newcomer', [entry])
  const second = await node.join('/raft/orders', mode === 'auto' ? {} : { bootstrap: { mode, expect: 1 } })
  await second.set('second', 'value', { signal })
  const atFounding = warnings
  await clock.sleep(minutes * MINUTE)
  const before = { warnings: [atFounding, warnings] as const, wasProvisional: second.stats().provisional }

  await (entry.node.libp2p.services as unknown as { dht: KadDHT }).dht.setMode('server', { force: true })
  await clock.sleep(3 * MINUTE)
  const alarms = [first, second].filter(cluster => cluster.stats().otherGroups.length > 0).length
  return { ...before, end: { groups: new Set([first.clusterId, second.clusterId]).size, alarms, keys: await second.keys({ signal }) } }
})
