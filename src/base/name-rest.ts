/**
 * After a deletion, the name of a namespace *rests* for the longest ttl of its leases. A holder that reaches no member keeps its lock that
 * long, so a new group would give the lock a second holder.
 */
import { UnavailableError } from '../errors.js'
import { durationText } from './duration-text.js'
import { shell } from './shell.js'
import type { AbortOptions } from './async/signals.js'

/** Assumed ttl of the leases that unreachable members may have granted, in ms. It is the default ttl. */
export const UNKNOWN_LEASE_MS = 10_000
/** Longest rest that a call waits for, in ms. A lease may last a day. */
const MAX_WAIT_MS = 120_000

/** Options of a command that may have to wait for a rest. */
export interface RestOptions extends AbortOptions {
  /** The operator confirms that all holders have stopped. */
  readonly ignoresLeases?: boolean | undefined
  readonly onWait?: ((notice: string) => void) | undefined
}

/** The remaining time of a namespace's leases, according to one node. */
export interface KnownLeases {
  /** Longest time that a lease may still last, in ms. */
  readonly leaseMs: number
  /** True if the node has the marker of the deletion. False if it has only an open copy, which may be behind, or no data. */
  readonly isFinal: boolean
}

/** Returns the longest ttl of a group's leases, in ms. `state` is undefined for a program's own state machine, which has none. */
export function longestLease (state: { leases: () => ReadonlyMap<number, number> } | undefined): number {
  let longest = 0
  for (const ttl of state?.leases().values() ?? []) longest = Math.max(longest, ttl)
  return longest
}

/**
 * Returns the progress message of a call that waits for the end of a rest. `override`: how to go on without the wait.
 *
 * @throws UnavailableError if the rest is too long to wait for
 */
export function restNotice (
  namespace: string, leftMs: number,
  override = shell`stop this node, and run "raftmesh drop-data ${namespace} --yes --ignore-leases" on it`
): string {
  const notice = `${namespace} was deleted, and holders of its locks or other leases may not know that yet. So its name rests for ` +
    `another ${durationText(Math.max(1_000, leftMs))}`
  if (leftMs <= MAX_WAIT_MS) return notice
  throw new UnavailableError(`${notice}. Try again then, or use another name. If all holders have stopped, ${override}`)
}
