import { DiskGauge } from '../../../src/node/space/disk-gauge.js'
import { SpaceReports } from '../../../src/node/space/space-reports.js'
import type { SimNode } from './sim-node.js'
import type { NodeSpace } from '../../../src/node/space/node-space.js'
import type { SpaceReportsInit } from '../../../src/node/space/space-reports.js'

const RESERVE = 512 << 20
/** Values of `freeBytes` of a node for each state of its disk. */
export const FREE = { ok: 20 * RESERVE, short: RESERVE / 2, full: RESERVE / 8 }

/** Returns the parts of `NodeSpace` that measure and report the node's `freeBytes`. Nothing is reclaimed, because the story sets that number. */
export function simulatedSpace (node: SimNode, init: Omit<SpaceReportsInit, 'gauge' | 'isLinked' | 'self'>): NodeSpace {
  const { network, peer: self } = node
  const gauge = new DiskGauge({
    ...init,
    reserveBytes: RESERVE,
    measure: async () => await Promise.resolve({ freeBytes: node.freeBytes ?? FREE.ok, totalBytes: 2 * FREE.ok }),
    onChange: () => { reports.changed() }
  })
  const reports: SpaceReports = new SpaceReports({ ...init, self, gauge, isLinked: peer => network.isUp(peer) })
  const stats: NodeSpace['stats'] = () => ({ state: gauge.state, ...gauge.size, reserveBytes: RESERVE, directoryBytes: 0 })
  return { gauge, reports, stats, start: () => { gauge.start() } } as NodeSpace
}
