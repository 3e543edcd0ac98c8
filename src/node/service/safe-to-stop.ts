import { describeShortfall } from '../../base/group-safety.js'
import type { Cluster, ClusterStats } from '../../api/api.js'
import type { NodePools } from '../context/node-pools.js'

/** A reason against a stop. `namespace` is absent if it concerns the whole node. */
export interface Objection {
  readonly namespace?: string
  /** Names nodes and namespaces, so it is only for those who may know them. */
  readonly why: string
  /** The reason without names. */
  readonly summary: string
}

export interface StopFacts {
  /** Whether the node has a data directory, and has not begun to open anything of it. */
  readonly isStarting: () => boolean
  readonly clusters: () => Cluster[]
  readonly isLoading: (namespace: string) => boolean
  readonly hasFailed: () => boolean
  /** Whether this node has begun to shut down. Its groups do not count on it any more. */
  readonly isDraining?: boolean
  readonly pools: NodePools
}

/** Returns the reasons why a node should not stop now. No part of the result is older than the call. */
export async function objectionsToStop (facts: StopFacts): Promise<Objection[]> {
  const [own, pools] = [ownObjections(facts), facts.pools.all()]
  if (own.length > 0 || pools.length === 0 || facts.hasFailed()) return own
  const isSpare = (cluster: Cluster): boolean => isUncounted(cluster, facts.isDraining === true)
  const shortfalls = (await Promise.all(pools.map(async pool => await pool.shortfallsForStop(isSpare)))).flat()
  const summary = 'not every group of its pool can lose a node now'
  // The groups of this node may have changed during the wait.
  return [...shortfalls.map(shortfall => ({ ...shortfall, summary })), ...ownObjections(facts)]
}

function ownObjections ({ isStarting, clusters, isLoading, pools, isDraining = false }: StopFacts): Objection[] {
  if (isStarting()) return [plainly('it has not opened its groups yet')]
  return [
    ...pools.opening().map(namespace => ({ namespace, ...plainly('this node has not opened the pool yet') })),
    ...clusters().flatMap(cluster => {
      const objection = isLoading(cluster.namespace) ? plainly('this node is still loading it') : objectionOf(cluster, isDraining)
      return objection === undefined ? [] : [{ namespace: cluster.namespace, ...objection }]
    })
  ]
}

const plainly = (why: string): Objection => ({ why, summary: why })

/** Checks whether the group keeps its majority if this node stops now. */
function objectionOf (cluster: Cluster, isDraining: boolean): Objection | undefined {
  const stats = cluster.stats()
  const self = selfIn(cluster)
  const isRelay = stats.relayed?.some(({ between, relay }) => relay === self && between.every(peer => isVoter(stats, peer))) === true
  // The group has lost a failed member already, and a restart may bring it back.
  if (!isRelay && (stats.state === 'failed' || !isVoter(stats, self))) return undefined
  const { faultTolerance, faults = [] } = stats
  if (faultTolerance === undefined) {
    const cause = stats.leader === undefined ? 'there is no leader' : 'the leader is new'
    return plainly(`${cause}, so it is not known how many voters may fail`)
  }
  if (faultTolerance >= (!isRelay && (isDraining || storesNothing(stats)) ? 0 : 1) || needsLargerDisk(stats)) return undefined
  return { why: describeShortfall({ faultTolerance, faults }), summary: describeShortfall({ faultTolerance, faults: [] }) }
}

/** Returns whether a group that can lose no other node still keeps its majority without this one. */
function isUncounted (cluster: Cluster, isDraining: boolean): boolean {
  const stats = cluster.stats()
  return stats.state === 'failed' || (isVoter(stats, selfIn(cluster)) && (isDraining || storesNothing(stats) || needsLargerDisk(stats)))
}

/** A voter with a stalled or full disk is not counted, so the group has its majority without it. */
const storesNothing = ({ diskStalled = false, disk }: ClusterStats): boolean => diskStalled || disk?.state === 'full'

/** Ordinary writes do not depend on a voter that is short of space, and it may need a restart to get a larger disk. */
function needsLargerDisk ({ lacksOnlySpace = false, disk, configuration: { voters, outgoing } }: ClusterStats): boolean {
  return disk?.state === 'short' && lacksOnlySpace && voters.length >= 3 && outgoing.length === 0
}

const selfIn = (cluster: Cluster): string | undefined => cluster.members().find(member => member.self)?.peer.toString()

function isVoter ({ configuration: { voters, outgoing } }: ClusterStats, peer: string | undefined): boolean {
  return peer !== undefined && [...voters, ...outgoing].some(voter => voter.startsWith(`${peer}.`))
}
