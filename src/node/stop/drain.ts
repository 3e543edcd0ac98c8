import { faultTolerance } from '../../raft/quorum.js'
import { peerOf } from '../../wire/index.js'
import { endWork, until } from './end-work.js'
import type { Drained } from '../../api/node.js'
import type { RunningWork } from '../../recipes/shared/running-work.js'
import type { NodeContext } from '../../member/context/node-context.js'

/** Time in which the signals of one shutdown reach all nodes, and their reports this one, in ms. */
const TOGETHER_MS = 1_000

/** Ends the work of a node, and waits for the nodes that drain at the same time: see `Raft.drain`. Never rejects. */
export async function drain (work: RunningWork, graceMs: number, node: NodeContext | undefined): Promise<Drained> {
  const startedAt = performance.now()
  const sinceMs = (): number => performance.now() - startedAt
  node?.health?.noteDraining(true)
  const drained = await endWork(work, graceMs)
  node?.health?.noteDraining(false)
  if (node !== undefined) await until(() => !isNeededByOthers(node, sinceMs()), graceMs - sinceMs())
  return drained
}

/**
 * Returns whether a node that has drained should run on, because other nodes drain too, and need its vote to acknowledge their jobs and
 * release their locks. `sinceMs`: time since its own drain began.
 */
function isNeededByOthers ({ self, engine, health }: Pick<NodeContext, 'self' | 'engine' | 'health'>, sinceMs: number): boolean {
  if (engine === undefined || health === undefined) return false
  const isEarly = sinceMs < TOGETHER_MS
  // Two nodes could otherwise each count on the other.
  if (isEarly && !health.hasToldAll) return true
  const { draining } = health.facts
  const mayWork = (peer: string): boolean => engine.network.isUp(peer) && (health.isWorking(peer) || (isEarly && !draining.has(peer)))
  if (![...engine.neighbours].some(mayWork)) return false
  const own = self.toString()
  const runs = (peer: string): boolean => peer === own || engine.network.isUp(peer)
  const stays = (peer: string): boolean => peer !== own && runs(peer) && (!draining.has(peer) || health.isWorking(peer))
  return engine.groups().some(group => {
    const { configuration: { voters, learners } } = group.status()
    const peers = voters.map(peerOf)
    return peers.includes(own) && faultTolerance(peers, runs) >= 0 && faultTolerance(peers, stays) < 0 &&
      [...peers, ...learners.map(peerOf)].some(peer => peer !== own && mayWork(peer))
  })
}
