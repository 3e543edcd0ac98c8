// One node founds namespaces in `auto`, in a mesh that is too large to be fully connected.
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'

export interface FoundingTimeSettings {
  readonly nodes: number
  readonly namespaces: number
  /** Number of nodes that fall silent, and their time after the start of the founding, in seconds. */
  readonly silent?: { readonly nodes: number, readonly after: number }
}

/** The test time for one namespace in the healthy mesh, and for the case of the settings. */
export interface FoundingTimes { readonly usualSeconds: number, readonly seconds: number }

await playScenario(async ({ nodes, namespaces, silent = { nodes: 0, after: 0 } }: FoundingTimeSettings): Promise<FoundingTimes> => {
  const mesh = await Mesh.create()
  const { clock } = mesh
  const hub = await mesh.addNode('hub')
  for (let i = 2; i < nodes; i++) await mesh.addNode(`node ${i}`, [hub])
  const { node } = await mesh.addNode('founder', [hub])
  await clock.sleep(MINUTE)

  const secondsToFound = async (names: string[]): Promise<number> => {
    const start = clock.now()
    await Promise.all(names.map(async name => { await (await node.join(name)).ready({ signal: AbortSignal.timeout(10 * MINUTE) }) }))
    return (clock.now() - start) / SECOND
  }
  const usualSeconds = await secondsToFound(['/raft/usual'])
  await clock.sleep(MINUTE)
  const [, seconds] = await Promise.all([
    clock.sleep(silent.after * SECOND).then(async () => await Promise.all(mesh.nodes.slice(1, 1 + silent.nodes).map(async other => { await other.fallSilent() }))),
    clock.sleep(1).then(async () => await secondsToFound(Array.from({ length: namespaces }, (_, i) => `/raft/${i}`)))
  ])
  return { usualSeconds, seconds }
})
