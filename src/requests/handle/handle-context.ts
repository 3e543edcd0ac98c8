import type { LeaseClaim } from '../../base/lease-claim.js'
import type { ReadOptions, WriteOptions } from '../../recipes/key-value.js'
import type { RecipeContext } from '../../recipes/shared/context.js'
import type { OutgoingWrite } from '../protocol/outgoing-write.js'
import type { WatchProgress } from './watch.js'
import type { KvCommand } from '../../kv/commands/kv-types.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** The parts of the node that a handle uses. */
export interface HandleContext extends Pick<
  RecipeContext, 'self' | 'work' | 'clock' | 'random' | 'newId' | 'log' | 'signal' | 'requestMs' | 'whyUnserved' | 'isCutOff'
> {
  /** Returns the cluster id of the group that the handle uses now. A merge or a recovery changes it. */
  readonly clusterId?: () => string | undefined
  /** The option `limits.batch`. Only members know it. */
  readonly maxOperations?: number
  /** Checks the option `peer` of a call. Only clients have it. */
  readonly checkPeer?: (peer: unknown) => void
}

/** A command before it was encoded, which saves its decoding. It may have the caller's buffers, so it must be read before any wait. */
export type CommandSource = KvCommand

export interface ProposeOptions extends WriteOptions {
  /** Only this group may execute the write. If the handle has moved to another one, nothing is done and it gets a LeaseNotFoundError. */
  readonly clusterId?: string | undefined
  /** The command is refused with a LeaseNotFoundError if it would end one of these leases, and that has another claim. */
  readonly claims?: readonly LeaseClaim[] | undefined
  /** The write is refused with a LeaseNotFoundError if the group's absorbed revision is higher than this. See outside-holders.ts. */
  readonly absorbed?: number | undefined
  /** See `ApplyOptions.needsVersion`. */
  readonly needsVersion?: number | undefined
  /** Default: the timeout of the handle. */
  readonly timeoutMs?: number
  /** How long a write that was sent waits for that peer, in ms. Its outcome is then unknown. Default: until the timeout. */
  readonly attemptMs?: number
  /** The caller has limited its wait, so the command does not wait longer than usual after a restart. */
  readonly isLimited?: boolean
  /** The result may be large, so the command must not share a response with others. */
  readonly alone?: boolean
  /** The result may be large, but the command may follow others in a bundle. No command follows it. */
  readonly last?: boolean
  /** Lets the sender of a request withdraw its commands one by one. */
  readonly outgoing?: OutgoingWrite | undefined
}

export interface AskOptions extends AbortOptions, Pick<ReadOptions, 'peer'> {
  /** For a renewal through a client: see `ProposeOptions.clusterId`. */
  readonly clusterId?: string | undefined
  /** Default: the timeout of the handle. */
  readonly timeoutMs?: number
  /** For a renewal: a client avoids a member that has not responded after this many ms, but accepts its response until the timeout. */
  readonly overdueMs?: number
  /** A client calls this with the error of each attempt that fails. */
  readonly onFailedAttempt?: (error: Error) => void
  /** See `RetryOptions.failsIfBusy`. */
  readonly failsIfBusy?: boolean
  readonly progress?: WatchProgress
  /** For a poll of changes: until this time (monotonic, ms), a client asks the leader and not just any member. */
  readonly urgentUntil?: number
}
