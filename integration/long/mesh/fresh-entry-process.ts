// A new node starts at the same moment as its entry node, which cannot know the group yet.
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { listenOn } from '../../support/mesh/mesh-node.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import type { MeshNode } from '../../support/mesh/mesh-node.js'

export type Entry = 'a hub without a disk' | 'a hub whose member responds late' | 'a new node whose hub responds late'

await playScenario(async ({ entry }: { entry: Entry }): Promise<{ groups: number }> => {
  const mesh = await Mesh.create()
  const signal = AbortSignal.timeout(10 * MINUTE)
  const join = async ({ node }: MeshNode): Promise<string | undefined> => {
    const cluster = await node.join('/raft/orders', { bootstrap: { mode: 'expect', expect: 1 } })
    await cluster.ready({ signal })
    return cluster.clusterId
  }
  const respondLate = ({ host }: MeshNode): void => {
    host.goOffline()
    setTimeout(() => { host.goOnline() }, 3 * SECOND)
  }

  const host = mesh.network.addHost()
  const hub = entry === 'a hub without a disk' ? await mesh.addClient('hub', [], { listen: listenOn(host) }, host) : await mesh.addNode('hub')
  const member = await mesh.addNode('member', [hub])
  const first = await join(member)
  const isNew = entry === 'a new node whose hub responds late'
  if (!isNew) await hub.stop()
  await mesh.clock.sleep(20 * SECOND)
  if (entry !== 'a hub without a disk') respondLate(isNew ? hub : member)
  if (!isNew) await hub.start()
  const second = await join(await mesh.addNode('newcomer', [isNew ? await mesh.addNode('entry', [hub]) : hub]))
  return { groups: new Set([first, second]).size }
})
