import { RaftMeshError } from '../../errors.js'
import type { ClaimedLease } from './granting-group.js'
import type { Clock } from '../../base/async/clock.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Log } from '../../base/log.js'

/** A lease that the group has granted, and the time at which its holder asked for it. */
export interface Grant extends ClaimedLease { readonly ttl: number, readonly sentAt: number }

export interface KeepOptions extends AbortOptions {
  /** Ends the lease in place of a revocation. It may be called again if its outcome is unknown. */
  readonly end?: ((options: AbortOptions, revoke: () => Promise<void>) => Promise<void>) | undefined
}

export interface GrantContext {
  readonly clock: Clock
  readonly log: Log
  /** Renews a lease once. Rejects with a LeaseNotFoundError if it has ended, or belongs to another holder. */
  readonly renew: (lease: ClaimedLease, signal: AbortSignal | undefined) => Promise<void>
}

/**
 * Returns the time from which the holder of a new lease counts its ttl. The leader always starts to count later.
 *
 * A request may wait for a group or a leader for longer than the ttl. So a lease whose grant took half of its ttl is renewed first, and the
 * holder counts from the sending of that request.
 */
export async function startOfLease ({ clock, renew, log }: GrantContext, grant: Grant, signal?: AbortSignal): Promise<number> {
  const now = clock.now()
  if (now - grant.sentAt < grant.ttl / 2) return grant.sentAt
  try {
    await renew(grant, signal)
    return now
  } catch (error) {
    if (signal?.aborted === true || !(error instanceof RaftMeshError)) throw error
    // The earlier time is safe: the holder sees the lease as lost when that ttl is over.
    log('lease %d was granted late and could not be renewed: %s', grant.id, error.message)
    return grant.sentAt
  }
}
