import type { LeaseClaim } from '../../base/lease-claim.js'
import type { Consistency, QuotaStatus } from '../../api/api.js'
import type { Jump } from '../../kv/commands/jumps.js'
import type { KeySpan } from '../../machine/types.js'
import type { KvChange, KvRow } from '../../kv/commands/kv-types.js'
import type { ItemsOutcome, ItemsWanted, QueueWaits, TicketCount } from '../../recipes/shared/context.js'
import type { RefusedItem } from './refused-items.js'
import type { WaitAnswer } from '../../wire/index.js'

/** How fresh the state must be that a query reads. */
export interface RequiredFreshness {
  readonly consistency: Consistency
  /** Maximum age in ms, for `bounded`. */
  readonly maxAge: number
}

/** How fresh the state was that a query has read. */
export interface Freshness {
  /** The result includes all writes up to this revision. */
  readonly revision: number
  /** Maximum age in ms: see `ReadResult.age`. */
  readonly age: number
}

/** How fresh the state was that a page of rows was read from. */
export interface PageFreshness extends Freshness {
  /** The page includes all log entries up to this index. */
  readonly index: number
}

/**
 * Position of a watch in the history. The first `skip` changes of `revision` were delivered already: one command can make more changes than
 * a response holds.
 */
export interface WatchPosition { readonly revision: number, readonly skip: number }

/** Returns the start of `revision`, unless `position` has reached it. */
export function laterPosition (position: WatchPosition, revision: number): WatchPosition {
  return revision > position.revision ? { revision, skip: 0 } : position
}

/** A row with the ms that its key has left, if it has a ttl. */
export interface RowWithTtl extends KvRow { readonly ttl?: number }

/** Rows without their values, which have expired and are not deleted up to `revision`. `next` is the position after them. */
export interface ExpiredRows {
  readonly rows: readonly KvRow[], readonly more: boolean, readonly next: Uint8Array, readonly revision: number
}

export interface LeaseTtl {
  readonly id: number
  /** Time to live in ms. 0: the lease does not exist. */
  readonly ttl: number
  /** Set if a leader of 0.8.0 has renewed it, which does not check that the lease of a ticket still has its key. */
  readonly isUnchecked?: true
}

/** A message that was published to a topic. `publisher` is the peer id of the sender. */
export interface TopicMessage { readonly data: Uint8Array, readonly publisher: string }
/** Position of a subscriber in the messages of a topic. Both fields 0: only new messages. */
export interface TopicPosition { readonly epoch: number, readonly position: number }
export interface ListenerFields {
  /** Random id of the subscription. Those of 0.8.0 have none. */
  readonly listener?: string | undefined
  /** The request asks for no messages. It says that the listener is still busy with the last response, or has unsubscribed. */
  readonly notice?: 'stays' | 'leaves' | undefined
}

/** The long polls that can share requests. */
export type WaitType = 'changes' | 'listen' | 'items'
export interface NumberedWait { readonly id: number, readonly query: Query<WaitType> }
/** The watches up to `lastId` that are still in their set have no changes before `revision`. */
export interface QuietMark { readonly lastId: number, readonly revision: number }

/** An id of the handle that publishes, and the number of its requests that have failed. Absent from a peer of 0.8.0. */
export interface PublisherFields { readonly sender?: string | undefined, readonly round?: number | undefined }

/** Names a set of waits. `sequence` counts the requests of one type for that set. */
interface SetRequest { readonly set: string, readonly atLeader: boolean, readonly sequence: number }
/** The answers are still encoded, because only the handle knows their queries. `isLost`: the caller must open a new set. */
interface SetAnswers { readonly answers: readonly WaitAnswer[], readonly quiet?: QuietMark | undefined, readonly isLost: boolean }

/** All requests that a namespace serves without writing to its log, with their results. */
export interface Queries {
  row: {
    asks: RequiredFreshness & { readonly key: Uint8Array, readonly ttls?: true }
    answer: Freshness & { readonly row: RowWithTtl | undefined }
  }
  /** The rows of many keys. A key that the caller may not read is refused alone. The answer may end before the last key. */
  rowsOf: {
    asks: RequiredFreshness & { readonly keys: readonly Uint8Array[], readonly ttls?: true }
    answer: Freshness & {
      /** Those of the first keys that were not refused: at least one. */
      readonly rows: ReadonlyArray<RowWithTtl | undefined>
      readonly refused: readonly RefusedItem[]
    }
  }
  rows: {
    asks: RequiredFreshness & {
      readonly span: KeySpan, readonly limit: number, readonly keysOnly: boolean, readonly reverse: boolean, readonly ttls?: true
      /** `NEW_VIEW`, or the view of the previous page. */
      readonly view?: string | undefined
      /** Asks for no rows. True renews the view, and false closes it. */
      readonly keepsView?: boolean | undefined
      /** Also asks for the jumps of the group. */
      readonly jumps?: boolean | undefined
    }
    /** `view` names the view of a list with several pages. */
    answer: PageFreshness & {
      readonly rows: readonly RowWithTtl[], readonly more: boolean, readonly view?: string
      readonly jumps?: readonly Jump[] | undefined
    }
  }
  /**
   * Changes in a span of keys, from a position on. Waits up to `waitMs` if there are none. The first change may be the rest of a revision.
   */
  changes: {
    asks: {
      readonly span: KeySpan, readonly position: WatchPosition, readonly waitMs: number, readonly maxBytes: number
      /** Also asks for the expired rows of the span, from this position on. The first position is empty. */
      readonly expiredFrom?: Uint8Array | undefined
    }
    answer:
      | { readonly compacted: number }
      | {
        readonly compacted?: undefined, readonly changes: readonly KvChange[], readonly next: WatchPosition
        readonly expired?: ExpiredRows
      }
  }
  /**
   * The result has the same order as the request. With `bare`, the ids up to the absorbed revision count as ended. So does a lease that has
   * another claim than in `claims`.
   */
  keepAlive: {
    asks: { readonly leases: readonly number[], readonly bare?: true, readonly claims?: readonly LeaseClaim[] }
    answer: readonly LeaseTtl[]
  }
  /** Asks the leader for the highest revision of the groups that its group has absorbed. 0 if there are none. */
  absorbed: { asks: object, answer: { readonly revision: number } }
  leaseStatus: {
    asks: { readonly lease: number, readonly claim?: string | undefined }
    /** `hasClaim`: the lease has the claim of the query. */
    answer: {
      readonly ttl: number, readonly remaining: number, readonly keys: readonly Uint8Array[], readonly holder?: string,
      readonly hasClaim?: true
    }
  }
  leases: {
    asks: { readonly after: number, readonly limit: number }
    answer: { readonly leases: readonly LeaseTtl[], readonly more: boolean }
  }
  quota: { asks: RequiredFreshness, answer: PageFreshness & { readonly status: QuotaStatus } }
  /** A query of a program's own state machine. The result includes all log entries up to `index`. */
  machine: { asks: RequiredFreshness & { readonly data: Uint8Array }, answer: { readonly result: Uint8Array, readonly index: number } }
  /** Publishes `data`, and then the first of the `further` messages. The answer says how many of these. */
  publish: {
    asks: PublisherFields & { readonly topic: string, readonly data: Uint8Array, readonly further?: readonly Uint8Array[] }
    answer: { readonly listeners: number, readonly further: number }
  }
  listen: {
    asks: ListenerFields & { readonly topic: string, readonly position: TopicPosition, readonly waitMs: number }
    answer: { readonly messages: readonly TopicMessage[], readonly position: TopicPosition, readonly missed: boolean }
  }
  /** Waits up to `waitMs` until the leader calls an idle consumer of a queue. */
  items: { asks: ItemsWanted & { readonly waitMs: number }, answer: ItemsOutcome }
  /** Asks the leader how long the ready items of a queue have waited. */
  unattended: { asks: { readonly queue: string }, answer: QueueWaits }
  /**
   * Asks the leader for the queues whose ready items have waited longest: the oldest first, and paused ones last. `more`: there are queues
   * that the leader does not follow.
   */
  backlogs: { asks: { readonly limit: number }, answer: { readonly queues: readonly string[], readonly more: boolean } }
  /** Counts the holders and waiters of a semaphore, linearizably. */
  tickets: { asks: { readonly semaphore: string, readonly permits: number }, answer: TicketCount }
  /** Changes a set of waits, which the first request opens. The answers are the refusals of single waits. */
  updateWaits: { asks: SetRequest & { readonly add: readonly NumberedWait[], readonly cancel: readonly number[] }, answer: SetAnswers }
  /** Waits up to `waitMs` for answers. A wait leaves its set with its answer. `updates`: the number of those that were answered. */
  pollWaits: { asks: SetRequest & { readonly updates: number, readonly waitMs: number }, answer: SetAnswers }
}

export type QueryType = keyof Queries

/** Names of the queries for error messages. */
export const queryNames: Readonly<Record<QueryType, string>> = {
  row: 'get',
  rowsOf: 'get',
  rows: 'scan',
  changes: 'watch',
  keepAlive: 'keepAlive',
  absorbed: 'the check of a lease',
  leaseStatus: 'timeToLive',
  leases: 'a list of leases',
  quota: 'quota',
  machine: 'query',
  publish: 'publish',
  listen: 'subscribe',
  items: 'a wait for items',
  unattended: 'counts',
  backlogs: 'a list of backlogs',
  tickets: 'the count of a semaphore',
  updateWaits: 'a wait',
  pollWaits: 'a wait'
}

export type Query<K extends QueryType = QueryType> = { [T in K]: { readonly type: T } & Queries[T]['asks'] }[K]
export type Answer<K extends QueryType> = Queries[K]['answer']

/** Returns whether a member may answer the query from its own state, without the leader. */
export function mayBeStale<K extends QueryType> (query: Query<K>): boolean {
  return 'consistency' in query && (query.consistency === 'stale' || query.consistency === 'bounded')
}

/**
 * Returns a linearizable query in place of a `stale` or `bounded` one. Use it when a read moves to another member, whose state may be older
 * than the caller's last barrier.
 */
export function withoutStaleness<K extends QueryType> (query: Query<K>): Query<K> {
  return mayBeStale(query) ? { ...query, consistency: 'linearizable' } : query
}

/** Returns whether a query waits for one kind of event. The first poll of a subscription does not, nor does a notice. */
export function isWait (query: Query): query is Query<WaitType> {
  if (query.type === 'listen') return query.position.epoch !== 0 && query.notice === undefined
  return query.type === 'changes' || query.type === 'items'
}

/** Returns the approximate size of the keys or the name in a wait. */
export function bytesOfWait (query: Query<WaitType>): number {
  if (query.type === 'changes') return query.span.from.byteLength + (query.span.to?.byteLength ?? 0)
  return query.type === 'listen' ? query.topic.length + (query.listener?.length ?? 0) : query.queue.length
}
