import { INTERNALS } from '../../member/context/internals.js'
import { conditionsOf, WAITS } from '../../requests/protocol/health-conditions.js'
import { nodeFailure } from './node-failure.js'
import type { Cluster, ClusterStats, Raft } from '../../api/api.js'
import type { Expected, MemberInternals, Unreadiness, WithInternals } from '../../member/context/internals.js'
import type { KnownPools } from '../pools/node-pools.js'

export const SHUTTING_DOWN = 'it is shutting down'
export const NOT_JOINED = 'this node has not joined it yet'
export const POOL_NOT_OPEN = 'this node has not opened the pool yet'

/** Returns the internals of a member's handle. A program's own implementation of `Cluster` counts as caught up, and has no queues. */
export function memberInternals (cluster: Cluster & Partial<WithInternals<MemberInternals>>): MemberInternals {
  return cluster[INTERNALS] ?? {
    rollout: () => ({ isOptional: false, isExcused: false }), whyBehind: () => undefined, readWork: async () => ({ queues: [], jobs: [] }),
    isChangingLeader: () => false, isWaiting: () => false
  }
}

/** Checks whether this node serves a namespace: it is a member, has a leader, and has caught up since its start. */
export function whyNotServing (cluster: Cluster, isChangingLeader = false): string | undefined {
  const [state, internals] = [cluster.state(), memberInternals(cluster)]
  // All stats would cost too much for each request and each of thousands of namespaces.
  const { catchUp, disk } = state === 'joining' ? cluster.stats() : {} as Partial<ClusterStats>
  const facts = { state, leader: cluster.leader()?.toString(), isWaiting: internals.isWaiting(), whyBehind: internals.whyBehind() }
  return conditionsOf({ ...facts, catchUp, disk, isChangingLeader }, 'probe').at(0)?.message
}

function whyWaiting (cluster: Cluster | undefined): string | undefined {
  return cluster !== undefined && memberInternals(cluster).isWaiting() ? WAITS : undefined
}

/** Like {@link whyNotServing}, but ignores a change of the leader. Otherwise each handover would make all replicas unready together. */
export function whyUnready (cluster: Cluster): string | undefined {
  return whyNotServing(cluster, memberInternals(cluster).isChangingLeader())
}

/**
 * Checks whether a member of a pool's group has lost touch with that group. Nothing else about these groups counts: copies come and go all
 * the time, and a tenant without a majority must not take its nodes away from all other tenants.
 */
function whyStranded (cluster: Cluster | undefined): string | undefined {
  const isStranded = cluster !== undefined && cluster.leader() === undefined && cluster.stats().needsDecision !== undefined
  return isStranded ? 'this node has lost touch with the group' : undefined
}

/** Adds the cause to the reason why a member does not serve. The result is only for those who may know the members. */
export function withFaults (why: string, cluster: Cluster | undefined): string {
  const { faults = [], needsDecision, joinRefusal } = cluster?.stats() ?? {}
  if (joinRefusal !== undefined) return `${why}, but ${joinRefusal}`
  const advice = needsDecision ?? (cluster && memberInternals(cluster).rollout().obstacle)
  if (advice !== undefined) return `${why}. ${advice}`
  return faults.length === 0 ? why : `${why}: ${faults.join(', and ')}`
}

export interface ReadinessFacts {
  readonly raft: Raft
  readonly pools: KnownPools
  readonly isStopping: boolean
  /** Whether the node is expected to open a namespace or pool. */
  readonly opensGroups: boolean
  readonly isDiskStalled: boolean
  /** Whether the node has been ready since its start. */
  readonly wasReady: boolean
  readonly expected?: Expected | undefined
  /** See `RefusedOpens`. */
  readonly refused?: readonly string[] | undefined
}

/** Returns the reasons why a node should get no requests. */
export function whyNotReady (facts: ReadinessFacts): Unreadiness[] {
  const { raft, pools, opensGroups, wasReady, expected = {}, refused = [] } = facts
  const ofNode = whyNodeNotReady(facts)
  const isUnused = opensGroups && raft.namespaces().length + pools.all().length + pools.opening().length === 0
  return [
    ...ofNode !== undefined ? [{ why: ofNode }] : isUnused ? [{ why: 'it has joined no namespace', isUnused }] : [],
    ...(expected.namespaces ?? []).map(namespace => ({ namespace, why: NOT_JOINED })),
    ...(expected.pools ?? []).map(namespace => ({ namespace, why: POOL_NOT_OPEN })),
    ...wasReady ? [] : [...refused, ...pools.refused.names].map(namespace => ({ namespace, why: 'its key or its settings were refused' })),
    ...whyGroupsNotReady(facts).filter(({ namespace }) => !isSpared(facts, namespace))
  ]
}

function whyGroupsNotReady ({ raft, pools }: ReadinessFacts): Array<Required<Pick<Unreadiness, 'namespace' | 'why'>>> {
  return [
    ...pools.opening().map(namespace => ({ namespace, why: POOL_NOT_OPEN })),
    ...pools.all().filter(pool => pool.lacksDirectory)
      .map(({ name }) => ({ namespace: name, why: 'this node has not found the directory of the pool yet' })),
    ...raft.namespaces().flatMap(namespace => {
      const cluster = raft.joined(namespace)
      const why = pools.manages(namespace)
        ? whyStranded(cluster) ?? whyWaiting(cluster)
        : cluster === undefined ? NOT_JOINED : whyUnready(cluster)
      return why === undefined ? [] : [{ namespace, why }]
    })
  ]
}

/** An optional namespace or pool may delay the first readiness, but never ends it: all replicas would turn unready together. */
function isSpared ({ raft, pools, wasReady }: ReadinessFacts, namespace: string): boolean {
  const cluster = raft.joined(namespace)
  const { isOptional = false, isExcused = false } = cluster === undefined ? {} : memberInternals(cluster).rollout()
  return (isOptional || pools.hasOptional(namespace)) && (wasReady || isExcused || whyWaiting(cluster) !== undefined)
}

function whyNodeNotReady ({ raft, isStopping, isDiskStalled }: ReadinessFacts): string | undefined {
  if (isStopping || raft.isDraining) return SHUTTING_DOWN
  const failure = raft.failure?.message ?? nodeFailure(raft)
  if (failure !== undefined || !isDiskStalled) return failure
  const isPoolFull = raft.stats().late?.cause === 'thread-pool'
  return isPoolFull ? 'its thread pool is full, so its writes do not finish' : 'its disk does not finish its writes'
}
