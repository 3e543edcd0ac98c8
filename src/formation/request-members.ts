import { equalBytes } from '../base/bytes.js'
import { limited } from '../base/async/signals.js'
import type { Clock } from '../base/async/clock.js'

const RESPONSE_MS = 3_000

/** A member's report about the group (`MemberList` in command.proto). */
export interface MembersReport {
  readonly clusterId: Uint8Array
  readonly members: ReadonlyArray<{ readonly peer: string, readonly incarnation: string }>
  readonly configurationIndex: number
  /** True if the configuration is not known to be committed, so it may be rolled back. */
  readonly pending: boolean
  readonly term: number
  /** Peer id of the leader. */
  readonly leader?: string
}

/** Everything that {@link requestMembers} needs from outside. */
export interface MembersPorts {
  readonly clock: Clock
  readonly clusterId: Uint8Array
  /** Requests the list of members from a peer. */
  readonly members: (peer: string, options: { signal: AbortSignal }) => Promise<MembersReport>
}

/** Returns whether a report lists members of this cluster. Another group of that name knows nothing about it. */
export function listsMembersOf (clusterId: Uint8Array, report: MembersReport): boolean {
  return equalBytes(report.clusterId, clusterId) && report.members.length > 0
}

/**
 * Requests the list of members of this group from a peer. Resolves with undefined if the peer is unreachable, does not serve the namespace
 * or is in another group of that name. Never rejects.
 */
export async function requestMembers (
  ports: MembersPorts, peer: string, signal: AbortSignal, onError?: (error: unknown) => void
): Promise<MembersReport | undefined> {
  try {
    const report = await limited(ports.clock, RESPONSE_MS, signal, async limit => await ports.members(peer, { signal: limit }))
    return listsMembersOf(ports.clusterId, report) ? report : undefined
  } catch (error) {
    onError?.(error)
    return undefined
  }
}
