import type { WorkReading } from '../../kv/leader/work-reading.js'
import type { RunningWork } from '../../recipes/shared/running-work.js'

/**
 * Key under which a raft service has its {@link NodeInternals}, and a member's handle its {@link MemberInternals}. They are all that the
 * gateway, NestJS and the test mesh may use beyond the public API, so `createNode` and `spawnNode` both implement them in full.
 */
export const INTERNALS = Symbol('internals')

export interface WithInternals<T> { readonly [INTERNALS]: T }

/** A reason why a node should get no requests. `namespace` is absent if it concerns the whole node. */
export interface Unreadiness {
  readonly namespace?: string
  readonly why: string
  /** The node has a data directory, but has opened nothing. That is normal for a hub. */
  readonly isUnused?: boolean
}

/** A reason against a stop. `namespace` is absent if it concerns the whole node. */
export interface Objection {
  readonly namespace?: string
  /** Names nodes and namespaces, so it is only for those who may know them. */
  readonly why: string
  /** The reason without names. */
  readonly summary: string
}

/** The namespaces and pools that a program has announced, and that its node may have yet to open. */
export interface Expected { readonly namespaces?: readonly string[] | undefined, readonly pools?: readonly string[] | undefined }

export interface NodeInternals {
  /** Returns a value that changes whenever the node joins or closes a namespace. It is cheaper than a look at thousands of them. */
  namespacesVersion: () => unknown
  /**
   * Returns the reasons why the node should get no requests. `isReady()` and `/ready` both read them. The first empty result is the node's
   * first readiness, after which optional namespaces no longer count.
   */
  whyNotReady: (expected?: Expected) => readonly Unreadiness[]
  /** Returns the reasons why the node should not stop now. No part of the result is older than the call. */
  objectionsToStop: (expected?: Expected) => Promise<Objection[]>
  /** Reports trouble to the node's logger. */
  warn: (message: string, kind: 'dashboard' | 'stop') => void
  /** Returns the handlers and locks of the program. */
  work: () => RunningWork
  /**
   * Marks the node as draining before its application has answered the last request, and returns its work. Other nodes that drain keep
   * their votes for it until its own `drain` has ended, which takes `ms` at most.
   */
  beginDrain: (ms: number) => RunningWork
}

/** The state of a namespace on this node during a rolling update that adds or drops it. */
export interface Rollout {
  /** The program has joined it with `optional`. */
  readonly isOptional: boolean
  /** Too few nodes run the namespace, and this node has its data or knows of no group. It may get ready if the namespace is optional. */
  readonly isExcused: boolean
  /** Says which nodes run without the namespace, and what helps. It names nodes, so it is only for those who may know them. */
  readonly obstacle?: string | undefined
}

export interface MemberInternals {
  rollout: () => Rollout
  /** Says what the member lacks since its start. Returns undefined after it has caught up once. */
  whyBehind: () => string | undefined
  /** Whether the member waits for the leader of a new term. It is false again after two election timeouts. */
  isChangingLeader: () => boolean
  /** Returns whether the group waits for another one of its name. */
  isWaiting: () => boolean
  /** Returns the queues, cron jobs and locks of the namespace. The result is empty unless the member leads. */
  readWork: () => Promise<WorkReading>
}
