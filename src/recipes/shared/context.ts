import type { ClaimContext, GrantedLease, OfGroup, OwnLease } from './granting-group.js'
import type { Grant, GrantContext, KeepOptions } from './late-grant.js'
import type { KeyValue, LeaseOptions, Page, ReadOptions, ScanOptions, Watch, WatchOptions, WriteOptions } from '../key-value.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvAnswer, WaitQueueCommand, QueueCommand } from '../../kv/commands/kv-types.js'
import type { Log } from '../../base/log.js'
import type { JumpList } from './positions.js'
import type { RenewedLease } from './renewals.js'
import type { RunningWork } from './running-work.js'
import type { CallOrder } from './call-order.js'

/** With `clusterId`, a command that names a lease is refused with LockLostError if the handle has moved to another group. */
export interface CommandOptions extends WriteOptions, OwnLease {
  /** For a command that the caller repeats: how long it waits for the peer that it was sent to, in ms. Default: until the timeout. */
  readonly attemptMs?: number
  /** The caller has limited its wait, so the command does not wait longer than usual after a restart. */
  readonly isLimited?: boolean
}

/** An idle consumer of a queue. It takes up to `limit` items at a time, and its take at the revision `after` has found none. */
export interface ItemsWanted { readonly queue: string, readonly limit: number, readonly after: number }

/** `take`: items are ready, or about to be. `none`: the wait is over, so ask again. `declined`: the leader cannot serve this consumer. */
export type ItemsOutcome = 'take' | 'none' | 'declined'

/** The ms for which nobody has taken the ready items of a queue, and for which the oldest has been ready. Short times are given as 0. */
export interface QueueWaits { readonly unattendedFor: number, readonly oldestReadyFor: number }

/** The holders and waiters of a semaphore at a revision. */
export interface TicketCount {
  readonly revision: number
  readonly count: number
  /** A ticket that was created up to this revision has a permit. */
  readonly admittedUpTo: number
}

/** Everything that recipes may use: they access the namespace, the clock and randomness only through this. */
export interface RecipeContext extends ClaimContext, Pick<GrantContext, 'renew'> {
  /** For messages. */
  readonly namespace?: string
  readonly kv: KeyValue
  /** The writes of `kv` that have not left yet. */
  readonly order: CallOrder
  /**
   * Proposes a command for which `kv` has no method. If the group refuses it, throws the error that stands for the reason. The answer to a
   * join or a take names the group.
   */
  readonly run: (command: WaitQueueCommand | QueueCommand, options?: CommandOptions) => Promise<KvAnswer & OfGroup>
  /**
   * `publish` and `subscribe` for topics of recipes. Such a topic is an `ownPrefix`, so the access rights for the recipe's keys apply to
   * it, and it never collides with a program's own topic.
   */
  readonly live: Pick<KeyValue, 'publish' | 'subscribe'>
  /** Like `kv.watch`, but a client begins at the leader. Followers learn of a commit later, unless another write follows it. */
  readonly watchUrgently?: (options: WatchOptions) => Promise<Watch>
  /** Returns the pages of `kv.rows`, with their revisions. */
  readonly pagesOf: (options: ScanOptions) => AsyncIterable<Pick<Page, 'rows' | 'revision'> & { readonly more: boolean }>
  /**
   * Returns where the group's numbers have jumped, up to `revision` at least, or up to now if it has not reached that. Needs the right to
   * read `key`.
   */
  readonly jumpsUpTo: (revision: number, key: Uint8Array, options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<JumpList>
  /** One long poll at the leader, which tells idle consumers in turn when to take. */
  readonly waitForItems: (wanted: ItemsWanted, signal: AbortSignal) => Promise<ItemsOutcome>
  /** Asks the leader how long the ready items of a queue have waited. */
  readonly waitsOf: (queue: string, signal: AbortSignal | undefined) => Promise<QueueWaits>
  /** Has a member count the tickets of a semaphore. */
  readonly countTickets: (semaphore: string, permits: number, signal: AbortSignal | undefined) => Promise<TicketCount>
  /** Like `kv.lease`, but the group keeps the lease for `graceMs` beyond its ttl. */
  readonly leaseWithGrace: (options: LeaseOptions, graceMs: number) => Promise<GrantedLease>
  /** Keeps a lease alive that a command has just granted. */
  readonly keepLease: (grant: Grant, options: KeepOptions) => Promise<GrantedLease>
  /** Renews a lease whose deadline the caller watches itself, until the returned function is called. */
  readonly keepRenewing: (lease: RenewedLease) => () => void
  /** Returns 16 random hex digits, which nobody can guess. */
  readonly newId: () => string
  /** Peer id of this node, if known. */
  readonly self?: string
  /** The work that a shutdown of the node ends. */
  readonly work?: RunningWork | undefined
  /** The timeout of the handle's calls, in ms. */
  readonly requestMs: number
  readonly clock: Clock
  /** Returns a number in [0, 1). */
  readonly random: () => number
  readonly log: Log
  /** Says why the group does not respond. Returns an empty string if no reason is known. */
  readonly whyUnserved?: () => string
  /** Resolves with whether this node knows that nobody can serve its calls now. A slow link or a short election does not count. */
  readonly isCutOff?: () => Promise<boolean>
  /** Aborts when the handle is closed. */
  readonly signal: AbortSignal
}
