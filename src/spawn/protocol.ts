import type { Client, Cluster, NodeStats, RaftNode } from '../api/api.js'
import type { Logger } from '../api/logger.js'
import type { Starting } from '../requests/handle/pipe-end.js'
import type { MemberInternals } from '../member/context/internals.js'

/** The child tells of changes after this time at the latest, in ms, unless it has hundreds of handles that change. */
export const REPORT_MS = 250
/** A child that has nothing to tell still gives a sign of life after this time, in ms. */
export const HEARTBEAT_MS = 1_000

/** An object that has the result of each named method under the method's name. */
type Results<T, K extends keyof T> = { readonly [P in K]: T[P] extends () => infer R ? R : T[P] }

export interface NodeReport extends Results<RaftNode, 'addresses' | 'bootstrap'> {
  readonly stats: Omit<NodeStats, 'links'>
  /** Apart from `stats`, because the heartbeats between nodes change it all the time. */
  readonly links: NodeStats['links']
  /** The times for `connections` in the statistics of all members, by peer id. */
  readonly roundTrips: Readonly<Record<string, number | null>>
  readonly wasReady: boolean
}

export interface HandleReport {
  readonly clusterId: string | undefined
  readonly servingGroup?: string | undefined
  readonly starting: Starting | undefined
  readonly whyUnserved: string
}

/** `stats` lacks what changes while a namespace is idle: the figures of the node, and the age of the last backup. */
export type ClusterReport = HandleReport & Results<Cluster, 'state' | 'leader' | 'members' | 'policy' | 'localQuota' | 'stats'> &
  Results<MemberInternals, 'rollout' | 'whyBehind' | 'isChangingLeader' | 'isWaiting'> & {
    /** The wall time from which `backups.lagMs` counts, unless that is 0. */
    readonly lagsSince: number | undefined
  }
export type ClientReport = HandleReport & Results<Client, 'deleted' | 'peers'>
export interface PoolReport { readonly lacksDirectory: boolean }

/** The properties of a member's handle that never change. */
export interface ClusterFacts extends Pick<Cluster, 'isEncrypted' | 'limits'> { readonly requestMs: number }

/**
 * The methods of the application that the child calls. Handles and pools have numbers, and 0 stands for the node. The application chooses
 * the positive ones, and the child the negative ones.
 */
export interface ApplicationSide {
  /** Has the fields that have changed. */
  report: (handle: number, changes: object) => void
  event: (handle: number, type: string, detail: unknown) => void
  /** The handle takes no more calls. */
  closing: (handle: number, reason: unknown) => void
  /** The child has forgotten the handle. */
  closed: (handle: number) => void
  /** A pool has joined its directory, or one of its namespaces. The program may see the handle before the next message. */
  hosted: (handle: number, namespace: string, facts: ClusterFacts, report: ClusterReport) => void
  /** Resolves when the functions of a pool's workers have ended. */
  endWorkers: (pool: number) => Promise<void>
  log: (level: keyof Logger, line: string) => void
  warning: (message: string, type: string, code: string | undefined) => void
}
