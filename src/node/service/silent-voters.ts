import { NO_NODE_FACTS, safetyOf } from '../../base/group-safety.js'
import { RaftMeshError } from '../../errors.js'
import { peerPart } from '../../protocol/group-view.js'
import { nodeRequest } from '../../protocol/requests.js'
import { peerIdOf, RequestLostError, UnreachableError } from '../../wire/index.js'
import { ASK_MS, votersOf } from './optional-groups.js'
import type { GroupSafety, SafetyView } from '../../base/group-safety.js'
import type { NodeContext } from '../context/node-context.js'
import type { NamespaceHost } from '../member/namespace-host.js'

/** Returns how safe a group is, if only the voters fail whose nodes have not answered a probe. */
export type ProbedSafety = (configuration: SafetyView['configuration']) => GroupSafety

/**
 * Probes the nodes that vote in this node's groups, because a leader needs seconds to notice a silent machine. Each node gets one request,
 * and no group wakes. A pool asks its groups itself.
 */
export async function probeVoters (
  { names, pools, port, self }: Pick<NodeContext, 'names' | 'pools' | 'port' | 'self'>, hosts: readonly NamespaceHost[]
): Promise<ProbedSafety> {
  const others = new Set(hosts.filter(({ namespace }) => !pools.manages(namespace)).flatMap(votersOf))
  others.delete(self.toString())
  const silent = new Set<string>()
  await Promise.all([...others].map(async peer => {
    // It asks for nothing, so a node that runs refuses it.
    await port.request(peerIdOf(peer), nodeRequest(ASK_MS, {}), { timeoutMs: ASK_MS }).catch((error: unknown) => {
      if (!(error instanceof RaftMeshError)) throw error
      if (error instanceof RequestLostError || error instanceof UnreachableError) silent.add(peer)
    })
  }))
  return configuration => safetyOf({
    configuration,
    leader: undefined,
    absenceOf: voter => silent.has(peerPart(voter)) ? 'silent' : undefined,
    nodeOf: peerPart,
    nodes: { ...NO_NODE_FACTS, describe: names.describe }
  })
}
