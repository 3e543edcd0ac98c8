// Two replicas start behind a hub, beside a group that has another key or the same one. The result is their warnings of a second group.
import { MINUTE } from '../../support/mesh/clock.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'

const keyOf = (byte: number): string => Buffer.alloc(32, byte).toString('base64')

await playScenario(async ({ key }: { key: number }): Promise<string[]> => {
  const warnings: string[] = []
  process.on('warning', ({ message, code }: NodeJS.ErrnoException) => { if (code === 'RAFTMESH_SPLIT') warnings.push(message) })
  const mesh = await Mesh.create()
  const signal = AbortSignal.timeout(10 * MINUTE)
  const hub = await mesh.addNode('hub')
  const first = await (await mesh.addNode('member', [hub])).node.join('/raft/orders', { encryptionKey: keyOf(1) })
  await first.ready({ signal })
  const replicas = [await mesh.addNode('a', [hub]), await mesh.addNode('b', [hub])]
  await Promise.all(replicas.map(async ({ node }) => {
    await (await node.join('/raft/orders', { encryptionKey: keyOf(key), bootstrap: { mode: 'expect', expect: 2 } })).ready({ signal })
  }))
  await mesh.clock.sleep(MINUTE)
  return warnings
})
