// Two replicas list each other and an entry node. The result is their warnings about the search.
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'

await playScenario(async ({ isDown }: { isDown: boolean }): Promise<string[]> => {
  const warnings: string[] = []
  process.on('warning', ({ message, code }: NodeJS.ErrnoException) => { if (code === 'RAFTMESH_DHT') warnings.push(message) })
  const mesh = await Mesh.create()
  const [entry, ...replicas] = [await mesh.addNode('entry'), await mesh.addNode('a'), await mesh.addNode('b')]
  const bootstrap = mesh.nodes.map(({ address }) => address)
  for (const node of isDown ? [entry, ...replicas] : replicas) await node.stop()
  for (const node of replicas) await node.start({ bootstrap })
  await Promise.all(replicas.map(async ({ node }) => {
    await (await node.join('/raft/orders', { bootstrap: { mode: 'expect', expect: 2 } })).ready({ signal: AbortSignal.timeout(10 * MINUTE) })
  }))
  await mesh.clock.sleep(SECOND)
  return warnings
})
