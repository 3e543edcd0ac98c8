import { describeShortfall, lacksOnlySpace } from '../base/group-safety.js'
import { nodeFailure } from '../node/service/node-failure.js'
import { explainNotServing, whyNodeNotReady, whyNotServing } from '../node/service/node-readiness.js'
import type { ServedNamespaces } from './served-namespaces.js'
import type { ServedPools } from './served-pools.js'
import type { Cluster, ClusterStats, Raft } from '../api/api.js'

/** The result of a health check: 200 or 503, with a reason for each namespace that fails it, or for the whole `node`. */
export interface Health { readonly ok: boolean, readonly reasons: Readonly<Record<string, string>> }

/** `isServed`: whether HTTP clients may know the namespace and its members. */
type Check = (cluster: Cluster, isServed?: boolean) => string | undefined

/** Checks whether the group keeps its majority if this node stops now. */
const canSpareThisNode: Check = (cluster, isServed) => {
  const stats = cluster.stats()
  // The group has lost a failed member already, and a restart may bring it back.
  const self = cluster.members().find(member => member.self)?.peer.toString()
  const isRelay = stats.relayed?.some(({ between, relay }) => relay === self && between.every(peer => isVoter(stats, peer))) === true
  if (!isRelay && (stats.state === 'failed' || !isVoter(stats, self))) return undefined
  if (stats.faultTolerance === undefined) {
    return `${stats.leader === undefined ? 'there is no leader' : 'the leader is new'}, so it is not known how many voters may fail`
  }
  const { faultTolerance, faults = [], diskStalled = false, disk, configuration: { voters, outgoing } } = stats
  // A voter with a stalled or full disk is not counted, so the group has its majority without it.
  if (faultTolerance >= (!isRelay && (diskStalled || disk?.state === 'full') ? 0 : 1)) return undefined
  // Ordinary writes do not depend on a voter that is short of space, and it may need a restart to get a larger disk.
  const keepsMajority = faults.length > 0 && lacksOnlySpace(faults) && voters.length >= 3 && outgoing.length === 0
  if (disk?.state === 'short' && keepsMajority) return undefined
  return describeShortfall({ faultTolerance, faults: isServed === true ? faults : [] })
}

function isVoter ({ configuration: { voters, outgoing } }: ClusterStats, peer: string | undefined): boolean {
  return peer !== undefined && [...voters, ...outgoing].some(voter => voter.startsWith(`${peer}.`))
}

export function checkAlive (raft: Raft): Health {
  const reason = nodeFailure(raft)
  return reason === undefined ? { ok: true, reasons: {} } : { ok: false, reasons: { node: reason } }
}

/** The namespaces of a pool do not count: copies come and go all the time, and the node also answers without a copy of its own. */
export function checkReady (raft: Raft, served: ServedNamespaces, pools: ServedPools): Health {
  const look: Check = (cluster, isServed) => {
    if (pools.contains(cluster.namespace)) return undefined
    return isServed === true ? explainNotServing(cluster) : whyNotServing(cluster)
  }
  const own = check(served, look, 'this node has not joined it yet')
  const missing = Object.fromEntries(pools.missing().map(pool => [pool, 'this node has not opened the pool yet']))
  const node = whyNodeNotReady(raft)
  const reasons = { ...(node === undefined ? {} : { node }), ...own.reasons, ...missing }
  return { ok: Object.keys(reasons).length === 0, reasons }
}

export const checkSafeToStop = (served: ServedNamespaces): Health => check(served, canSpareThisNode)

/** In place of the names that HTTP clients may not know. */
const UNNAMED = 'a namespace that is not served here'

/**
 * Looks at all namespaces of the node, also at those that the gateway does not serve: they need the node, too.
 *
 * @param missing - reason for a namespace that the node should have joined. Default: such a namespace needs nothing of this node
 */
function check (served: ServedNamespaces, look: Check, missing?: string): Health {
  const reasons = Object.fromEntries(served.ofNode().flatMap(({ name = UNNAMED, cluster }) => {
    const reason = cluster === undefined ? missing : look(cluster, name !== UNNAMED)
    return reason === undefined ? [] : [[name, reason]]
  }))
  return { ok: Object.keys(reasons).length === 0, reasons }
}
