import { MINUTE, SECOND } from '../../integration/support/mesh/clock.js'
import { figure } from '../../test/support/table.js'
import type { Meter } from './meter.js'
import type { Mesh } from '../../integration/support/mesh/mesh.js'

/** Real time between two lines. */
const LINE_MS = 30 * SECOND
/** Number of the most frequent kinds of requests that a line names. */
const KINDS = 6
/** Taken before the test clock replaces it. Test time stands still for as long as the nodes are busy. */
const realSetInterval = setInterval

/** Reports the test time and the work so far at regular times, because one phase of a large mesh takes many real minutes. */
export function showProgress (mesh: Mesh, meter: Meter, say: (text: string) => void): void {
  const began = mesh.clock.now()
  realSetInterval(() => {
    const { raftmesh, dht } = meter.requests()
    const kinds = Object.entries({ ...raftmesh, ...dht }).sort(([, a], [, b]) => b - a).slice(0, KINDS)
    const dials = mesh.running.reduce((sum, { host }) => sum + host.traffic.dials, 0)
    const counts = [...kinds, ['dials', dials] as const].map(([kind, count]) => `${figure(count)} ${kind}`)
    say(`minute ${((mesh.clock.now() - began) / MINUTE).toFixed(2)}, ${mesh.running.length} nodes, ${counts.join(', ')}`)
  }, LINE_MS).unref()
}
