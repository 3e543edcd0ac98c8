// a – hub1 – hub2 – b. The hubs host nothing, and have run for a while when a and b join one namespace.
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import { joinAndLock } from './join-and-lock.js'
import type { MeshOptions } from '../../support/mesh/mesh.js'

await playScenario(async ({ minutes, ...options }: MeshOptions & { minutes: number }) => {
  const mesh = await Mesh.create(options)
  const hub1 = await mesh.addNode('hub1')
  const hub2 = await mesh.addNode('hub2', [hub1])
  await mesh.clock.skip(minutes * MINUTE, 5 * SECOND)
  const [a, b] = [await mesh.addNode('a', [hub1]), await mesh.addNode('b', [hub2])]
  return await joinAndLock([a.node, b.node])
})
