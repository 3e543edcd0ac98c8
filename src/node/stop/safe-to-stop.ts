import { describeShortfall } from '../../base/group-safety.js'
import { failing } from '../../requests/protocol/health-conditions.js'
import { NOT_JOINED, POOL_NOT_OPEN } from '../readiness/node-readiness.js'
import type { Cluster, ClusterStats, Raft } from '../../api/api.js'
import type { Expected, Objection } from '../../member/context/internals.js'
import type { NodePools } from '../pools/node-pools.js'
import type { Skipped } from '../readiness/optional-groups.js'
import type { ProbedSafety } from '../readiness/silent-voters.js'
import type { GroupSafety } from '../../base/group-safety.js'

export interface StopFacts {
  readonly raft: Pick<Raft, 'failure' | 'isDraining' | 'joined' | 'namespaces'>
  readonly pools: NodePools
  readonly expected?: Expected | undefined
  /** Whether the node has a data directory, and has not begun to open anything of it. */
  readonly isStarting: () => boolean
  /** The namespaces that `join` was ever called for, and whether that call is still running. */
  readonly joins: ReadonlyMap<string, boolean>
  readonly skipped?: Skipped | undefined
  readonly probeVoters?: ((suffices: (probed: ProbedSafety) => boolean) => Promise<ProbedSafety>) | undefined
}

/** Returns the reasons why a node should not stop now. No part of the result is older than the call. */
export async function objectionsToStop (facts: StopFacts): Promise<Objection[]> {
  const [own, pools] = [ownObjections(facts), facts.pools.all().filter(({ name }) => facts.skipped?.pools.has(name) !== true)]
  if (own.length > 0 || facts.raft.failure !== undefined) return own
  const isSpare = (cluster: Cluster): boolean => isUncounted(cluster, facts.raft.isDraining)
  const asked = Promise.all(pools.map(async pool => await pool.shortfallsForStop(isSpare)))
  const [shortfalls, probed] = await Promise.all([asked, facts.probeVoters?.(soFar => ownObjections(facts, soFar).length === 0)])
  const summary = 'not every group of its pool can lose a node now'
  // The groups of this node may have changed during the wait.
  return [...shortfalls.flat().map(shortfall => ({ ...shortfall, summary })), ...ownObjections(facts, probed)]
}

function ownObjections ({ raft, pools, expected, isStarting, joins, skipped }: StopFacts, probed?: ProbedSafety): Objection[] {
  // A namespace or pool that the node has left or closed needs nothing of it. One that it has yet to open may.
  const unjoined = (expected?.namespaces ?? []).filter(name => !joins.has(name) && raft.joined(name) === undefined)
  const unopened = [...pools.opening(), ...(expected?.pools ?? []).filter(name => !pools.byName.has(name))]
  const judged = raft.namespaces().filter(namespace => skipped?.groups.has(namespace) !== true)
  return [
    ...isStarting() ? [plainly('it has not opened its groups yet')] : [],
    ...unjoined.map(namespace => ({ namespace, ...plainly(NOT_JOINED) })),
    ...unopened.map(namespace => ({ namespace, ...plainly(POOL_NOT_OPEN) })),
    ...judged.flatMap(namespace => raft.joined(namespace) ?? []).flatMap(cluster => {
      const { namespace } = cluster
      const isLoading = joins.get(namespace) === true
      const objection = isLoading ? plainly('this node is still loading it') : objectionOf(cluster, raft.isDraining, probed)
      if (objection === undefined) return []
      const advice = skipped?.vanishing.has(namespace) === true ? adviceOnVanishing(pools.manages(namespace)) : ''
      return [{ namespace, why: objection.why + advice, summary: objection.summary + advice }]
    })
  ]
}

function adviceOnVanishing (isOfPool: boolean): string {
  const [what, steps] = isOfPool ? ['pool', 'delete its names and destroy it'] : ['namespace', 'destroy it']
  return `. A voter runs without this ${what} and has no copy on its disk, so the update would lose the data: roll it back. ` +
    `If the ${what} should go, ${steps} first`
}

const plainly = (why: string): Objection => ({ why, summary: why })

const DISPUTED = 'the states of its members differ, and this node may have the only right one. Stop it only briefly, and keep its ' +
  'data: see docs/operating/members-differ.md'

/** Checks whether the group keeps its majority and its data if this node stops now. */
function objectionOf (cluster: Cluster, isDraining: boolean, probed: ProbedSafety | undefined): Objection | undefined {
  const stats = cluster.stats()
  if (failing(stats, 'stop').length > 0 && stats.state !== 'failed') return plainly(DISPUTED)
  const { faultTolerance, faults = [], lacksOnlySpace } = stats
  const reported = faultTolerance === undefined ? undefined : { faultTolerance, faults, lacksOnlySpace }
  const safety = reported && (probed?.(reported, stats) ?? reported)
  if (safety !== undefined && safety.faultTolerance >= 1) return undefined
  const self = selfIn(cluster)
  const isRelay = stats.relayed?.some(({ between, relay }) => relay === self && between.every(peer => isVoter(stats, peer))) === true
  // The group has lost a failed member already, and a restart may bring it back.
  if (!isRelay && (stats.state === 'failed' || !isVoter(stats, self))) return undefined
  if (safety === undefined) {
    const cause = stats.leader === undefined ? 'there is no leader' : 'the leader is new'
    return plainly(`${cause}, so it is not known how many voters may fail`)
  }
  const needed = !isRelay && (isDraining || storesNothing(stats)) ? 0 : 1
  return safety.faultTolerance < needed && !needsLargerDisk(stats, safety.lacksOnlySpace === true) ? shortfallOf(safety) : undefined
}

function shortfallOf (safety: GroupSafety): Objection {
  return { why: describeShortfall(safety), summary: describeShortfall({ ...safety, faults: [] }) }
}

/** Returns whether a group that can lose no other node still keeps its majority without this one. */
function isUncounted (cluster: Cluster, isDraining: boolean): boolean {
  const stats = cluster.stats()
  return stats.state === 'failed' || (isVoter(stats, selfIn(cluster)) && (isDraining || storesNothing(stats) || needsLargerDisk(stats)))
}

/** A voter with a stalled or full disk, or with a machine that hangs, is not counted, so the group has its majority without it. */
const storesNothing = (stats: ClusterStats): boolean => failing(stats, 'uncounted').length > 0

/** Ordinary writes do not depend on a voter that is short of space, and it may need a restart to get a larger disk. */
function needsLargerDisk (stats: ClusterStats, lacksOnlySpace = stats.lacksOnlySpace === true): boolean {
  const { disk, configuration: { voters, outgoing } } = stats
  return disk?.state === 'short' && lacksOnlySpace && voters.length >= 3 && outgoing.length === 0
}

const selfIn = (cluster: Cluster): string | undefined => cluster.members().find(member => member.self)?.peer.toString()

function isVoter ({ configuration: { voters, outgoing } }: ClusterStats, peer: string | undefined): boolean {
  return peer !== undefined && [...voters, ...outgoing].some(voter => voter.startsWith(`${peer}.`))
}
