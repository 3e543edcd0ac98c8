/** libp2p pings each connection from both ends every ten seconds. In a mesh of 200 nodes, that would take most of the real time. */
import { MINUTE, SECOND } from '../../integration/support/mesh/clock.js'
import type { Mesh } from '../../integration/support/mesh/mesh.js'
import type { CreateNodeOptions } from '../../src/index.js'

export const WITHOUT_PINGS: CreateNodeOptions = { libp2p: { connectionMonitor: { enabled: false } } }

const MEASURE_MS = MINUTE

/** Returns the bytes per second that pings add to one connection, in both directions together. */
export async function measurePingBytes (mesh: Mesh): Promise<number> {
  return await idleBytesOfPair(mesh, 'pinging', {}) - await idleBytesOfPair(mesh, 'quiet', WITHOUT_PINGS)
}

async function idleBytesOfPair (mesh: Mesh, name: string, options: CreateNodeOptions): Promise<number> {
  const first = await mesh.addNode(`${name}-1`, [], options)
  const second = await mesh.addNode(`${name}-2`, [first], options)
  const bytes = (): number => first.host.traffic.bytesSent + first.host.traffic.bytesReceived
  await mesh.clock.sleep(25 * SECOND)
  const before = bytes()
  await mesh.clock.sleep(MEASURE_MS)
  const rate = (bytes() - before) / (MEASURE_MS / SECOND)
  await Promise.all([first.stop(), second.stop()])
  return rate
}
