// A hub without a disk returns after an outage, and a new node starts at the same moment.
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { listenOn } from '../../support/mesh/mesh-node.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'

await playScenario(async (): Promise<{ groups: number }> => {
  const mesh = await Mesh.create()
  const options = { bootstrap: { mode: 'expect', expect: 1 }, signal: AbortSignal.timeout(10 * MINUTE) } as const
  const host = mesh.network.addHost()
  const hub = await mesh.addClient('hub', [], { listen: listenOn(host) }, host)
  const first = await (await mesh.addNode('member', [hub])).node.join('/raft/orders', options)
  await first.ready({ signal: options.signal })
  await hub.stop()
  await mesh.clock.sleep(20 * SECOND)
  await hub.start()
  const second = await (await mesh.addNode('newcomer', [hub])).node.join('/raft/orders', options)
  await second.ready({ signal: options.signal })
  return { groups: new Set([first.clusterId, second.clusterId]).size }
})
