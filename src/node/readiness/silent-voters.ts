import { pause } from '../../base/async/signals.js'
import { withSilent } from '../../base/group-safety.js'
import { RaftMeshError } from '../../errors.js'
import { PROBE } from '../../requests/protocol/requests.js'
import { peerIdOf, RequestLostError, UnreachableError } from '../../wire/index.js'
import { availabilityOf } from '../../requests/member/availability.js'
import { ASK_MS, votersOf, votingPeers } from './voters.js'
import type { ClusterStats } from '../../api/api.js'
import type { GroupSafety } from '../../base/group-safety.js'
import type { KnownPools } from '../pools/node-pools.js'
import type { NodeContext } from '../../member/context/node-context.js'
import type { NamespaceHost } from '../../member/namespace-host.js'

/** Time to wait for all responses, in ms. The wait goes on only if the missing responses could change the result. */
const PROMPT_MS = 250

/** Returns the reported safety of a group, lowered by the voters whose nodes have not answered a probe. */
export type ProbedSafety = (reported: GroupSafety, group: Pick<ClusterStats, 'namespace' | 'configuration'>) => GroupSafety

/**
 * Probes the nodes that vote in this node's groups, because a leader needs seconds to notice a silent machine. Each node gets one request,
 * and no group wakes. A pool asks its groups itself.
 *
 * @param suffices - returns whether the responses so far are enough
 */
export async function probeVoters (
  { clock, names, pools, port, self }: Pick<NodeContext, 'clock' | 'names' | 'port' | 'self'> & { pools: KnownPools },
  hosts: readonly NamespaceHost[],
  suffices: (probed: ProbedSafety) => boolean
): Promise<ProbedSafety> {
  const silent = new Set(hosts.filter(({ namespace }) => !pools.manages(namespace)).flatMap(votersOf))
  silent.delete(self.toString())
  const probes = Promise.all([...silent].map(async peer => { if (await answers(port, peer)) silent.delete(peer) }))
  const byName = new Map(hosts.map(host => [host.namespace, host]))
  const probed: ProbedSafety = (reported, { namespace, configuration }) => {
    const missing = votingPeers(configuration).filter(peer => silent.has(peer))
    if (missing.length === 0) return reported
    const host = byName.get(namespace)
    return withSilent({ ...reported, uncounted: host === undefined ? [] : availabilityOf(host).uncounted }, missing, names.describe)
  }
  await Promise.race([probes, pause(clock, PROMPT_MS)])
  if (silent.size > 0 && !suffices(probed)) await probes
  return probed
}

async function answers (port: NodeContext['port'], peer: string): Promise<boolean> {
  try {
    await port.request(peerIdOf(peer), PROBE, { timeoutMs: ASK_MS })
    return true
  } catch (error) {
    if (!(error instanceof RaftMeshError)) throw error
    return !(error instanceof RequestLostError || error instanceof UnreachableError)
  }
}
