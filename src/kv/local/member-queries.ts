import { BusyError, InvalidArgumentError, NoLeaderError, NotAuthorizedError, UnavailableError } from '../../errors.js'
import { checkInteger } from '../../base/arguments.js'
import { bounded } from '../../base/async/signals.js'
import { FEW_ITEMS, mayPauseAt } from '../../scheduling/steps.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { MAX_PAGE, PAGE } from '../../requests/handle/kv-operations.js'
import { LeaseRights } from '../../access/lease-rights.js'
import { checkAnyTopic, checkKey, checkValue } from '../../api/kv-limits.js'
import { LOST_WORKER_TOPIC } from '../leader/cron-worker-presence.js'
import { SET_POLL_FACTOR } from '../../mesh/peers/poll-limit.js'
import { givenWayError } from '../../requests/protocol/given-way.js'
import { isFirstHop } from '../../requests/protocol/leader-call.js'
import { NEW_VIEW, parseView } from '../../requests/protocol/list-view.js'
import { isWait, queryNames, withoutStaleness } from '../../requests/protocol/queries.js'
import { queryCodecs } from '../../requests/protocol/query-codec.js'
import { CutOffError } from '../../base/request-errors.js'
import { holderName } from '../../access/lease-rights.js'
import { quotaStatus } from '../../requests/protocol/quota-results.js'
import { dueTimeOf, isExpiredAt, ttlAt } from '../rules/expiry.js'
import { MAX_QUEUE_ITEMS, queueKeys } from '../rules/queue-rows.js'
import { rightsForQuery } from '../../access/kv-rights.js'
import { semaphorePrefix } from '../../recipes/shared/names.js'
import { ChangeWaits } from './change-waits.js'
import { readExpiredRows } from './expired-rows.js'
import { LeaderWaits } from './leader-waits.js'
import { ListViews, lostViewError } from './list-views.js'
import { presentRow } from './local-kv.js'
import { WaitSets } from './wait-sets.js'
import { misclaimed } from '../../base/lease-claim.js'
import type { WaitCaller } from './wait-sets.js'
import type { ReadingMember } from './fresh-state.js'
import type { ListViewsInit } from './list-views.js'
import type { LocalKv, ReadableKv } from './local-kv.js'
import type { MachineQueries } from './machine-queries.js'
import type { Access } from '../../access/access.js'
import type { LeaseAccess } from '../../access/lease-rights.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { CronWorkerPresence } from '../leader/cron-worker-presence.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { WaitingNode } from './wait-sets.js'
import type { PollLimit } from '../../mesh/peers/poll-limit.js'
import type { CallLeader, LeaderCall, RequestOptions } from '../../requests/protocol/leader-call.js'
import type { Answer, LeaseTtl, Query, QueryType, RowWithTtl, WaitType } from '../../requests/protocol/queries.js'
import type { KvRow } from '../commands/kv-types.js'
import type { RowsView } from '../../machine/types.js'

/** The peer that sent a query. There is none if the query comes from this node's own program. */
export interface QuerySender {
  /** Peer id whose rights decide. */
  readonly by: string
  readonly signal?: AbortSignal
  /** Throws unless the peer may know the answer. Called again after each wait, because its rights may have been withdrawn meanwhile. */
  readonly check: () => void
}

export interface MemberQueriesInit {
  readonly member: ReadingMember
  readonly node: WaitingNode & ListViewsInit['node'] & Readonly<Record<'idleConsumers' | 'polls' | 'scans', PollLimit>>
  readonly share: Share
  readonly options: Pick<ResolvedJoinOptions, 'limits' | 'requestMs'>
  readonly kv: Pick<LocalKv, 'atLeader' | 'queues' | 'readable' | 'state' | 'whenGrantApplied'>
  readonly access: Pick<Access, 'basisOf' | 'check' | 'ownerFor' | 'waitsFor'> & LeaseAccess
  readonly workers: Pick<CronWorkerPresence, 'kept' | 'lostElsewhere' | 'serves'>
  /** Exists if the program has given the option `query`. */
  readonly machineQueries?: MachineQueries | undefined
  readonly callLeader: CallLeader
  /** Throws CutOffError if this member has followed no leader for an election timeout, or if its disk takes no entries. */
  readonly checkRoute: () => void
}

type Serve<K extends QueryType> = (query: Query<K>, options: RequestOptions, sender: QuerySender | undefined) => Promise<Answer<K>>

/** Maximum bytes of rows or keys in one response. It is well below the size of a frame. */
const PAGE_BYTES = 1 << 20
const MAX_LEASES_PAGE = 10_000
const MAX_KEYS = 10_000
/**
 * Pages with a higher limit are read only a few at a time. The store hands over rows outside of any turn, so many reads would make a round
 * long. They would also fill the thread pool, which all namespaces share.
 */
const SHORT_PAGE = 128
const LONG_PAGES_AT_ONCE = 4
/** A read of many keys keeps up to a page in memory while it pauses. */
const PAUSING_READS_AT_ONCE = 16
/** Longest wait of a query that another member answers, in ms. */
const MAX_WAIT_ELSEWHERE_MS = 10_000
/** Part of the caller's timeout that a query may wait for. The rest is for the way back. */
const WAITING_PART = 0.9

/** Longest wait for a message or an item in a set, in ms. It then ends without one, like a poll of its own. */
const WAIT_IN_SET_MS = 24 * 3_600_000

const STALE = { consistency: 'stale', maxAge: 0 } as const
const LINEARIZABLE = { consistency: 'linearizable', maxAge: 0 } as const

/** Answers queries of this node's own program and of peers. */
export class MemberQueries {
  readonly #serving: { readonly [K in QueryType]: Serve<K> } = {
    row: async (query, options, sender) => {
      const readable = await this.init.kv.readable(query, options, [query.key])
      const { kv } = readable
      const age = readable.age()
      if (this.init.share.isOver) await this.#turn()
      sender?.check()
      // Read before the row, in the same turn: the row then includes everything up to this revision.
      const { revision } = kv
      return { row: presentRow(readable, query.key, query.ttls), revision, age }
    },
    rowsOf: async (query, options, sender) => {
      const readable = await this.init.kv.readable(query, options, query.keys)
      const age = readable.age()
      sender?.check()
      const { group } = this.init.member
      const read = (): Promise<Pick<Answer<'rowsOf'>, 'rows' | 'revision'>> => {
        this.#checkStillOpen(group)
        return this.#rowsOf(query, readable)
      }
      const { rows, revision } = await (query.keys.length <= FEW_ITEMS ? read() : this.#pausingReads.run(read))
      this.#checkStillOpen(group)
      return { rows, refused: [], revision, age }
    },
    rows: async (query, options, sender) => await this.#rows(query, options, sender),
    changes: async (query, options, sender) => await this.#polled(query, sender, async () => {
      const page = await this.#changes(query, options, sender)
      const { span, expiredFrom } = query
      if (expiredFrom === undefined || page.compacted !== undefined) return page
      const { kv, expiredAt } = await this.init.kv.readable(STALE, options, span)
      if (expiredAt === undefined) return { ...page, expired: { rows: [], more: false, next: expiredFrom, revision: kv.revision } }
      const { group } = this.init.member
      const expired = await this.#longPages.run(async () => await readExpiredRows(kv, span, expiredFrom, expiredAt, this.init.share))
      this.#checkStillOpen(group)
      sender?.check()
      return { ...page, expired }
    }),
    keepAlive: async (query, options, sender) => {
      const arrivedAt = this.init.node.clock.now()
      if (sender !== undefined) this.init.workers.serves(sender.by)
      return await this.#atLeader(query, 'a keep-alive', options, async group => {
        const kept = group.closed ? [] : await this.#keepAlive(query, options, sender)
        this.#checkNotWaiting()
        // No lease outlives its group, which may have closed meanwhile.
        if (group.closed) return query.leases.map(id => ({ id, ttl: 0 }))
        this.init.workers.kept(query.leases, arrivedAt)
        return kept
      })
    },
    absorbed: async (query, options) => await this.#atLeader(query, queryNames.absorbed, options, async group => {
      // This confirms the leader. It has applied every merge that is complete, so there is no need to wait for its backlog.
      if (!group.closed) await this.init.kv.atLeader.leases.keepAlive([])
      return { revision: this.#absorbedRevision }
    }),
    unattended: async (query, options) => {
      checkKey(queueKeys(query.queue).counters, this.init.options.limits)
      const here = async (): Promise<Answer<'unattended'>> =>
        await this.init.kv.queues?.waitsOf(query.queue) ?? { unattendedFor: 0, oldestReadyFor: 0 }
      return await this.#atLeader(query, queryNames.unattended, options, here)
    },
    backlogs: async (query, options, sender) => await this.#atLeader(query, queryNames.backlogs, options, async () =>
      await this.#scanned(sender, async () => await this.init.kv.queues?.backlogs(query.limit) ?? { queues: [], more: false })),
    tickets: async ({ semaphore, permits }, options, sender) => {
      checkInteger(permits, 1, Number.MAX_SAFE_INTEGER, 'permits')
      const { tickets } = await this.init.kv.readable(LINEARIZABLE, options)
      sender?.check()
      const { group } = this.init.member
      const counted = await this.#scanned(sender, async () => await tickets.count(semaphorePrefix(semaphore), permits))
      this.#checkStillOpen(group)
      return counted
    },
    leaseStatus: async (query, options, sender) => {
      const status = await this.#atLeader(query, 'a look at a lease', options, async () => await this.#leaseStatus(query, options))
      if (sender !== undefined) this.init.access.checkLeaseKeys(sender.by, 'read', query.lease, status.keys)
      return status
    },
    leases: async (query, options, sender) => {
      const { kv } = await this.init.kv.readable(LINEARIZABLE, options)
      sender?.check()
      const limit = Math.max(1, Math.min(query.limit, MAX_LEASES_PAGE))
      if (this.init.share.isOver) await this.#turn()
      return await this.#scanned(sender, async () => leasePage(kv.leases(), query.after, limit))
    },
    quota: async (query, options, sender) => {
      const { kv, age } = await this.init.kv.readable(query, options)
      sender?.check()
      return { status: quotaStatus(kv.quota), revision: kv.revision, index: kv.appliedIndex, age: age() }
    },
    machine: async (query, options, sender) => {
      const { machineQueries, member, node } = this.init
      if (machineQueries === undefined) {
        throw new InvalidArgumentError(`Peer ${node.self.toString()} answers no queries in ${member.namespace}: ` +
          'they are for a state machine of your own, and all members need the option "query"')
      }
      const answer = await machineQueries.ask(query, options)
      sender?.check()
      return answer
    },
    publish: async (query, options, sender) => {
      checkAnyTopic(query.topic)
      const { limits } = this.init.options
      const { topic, data, further: offered = [] } = query
      checkValue(data, limits)
      // A message that is too large is refused alone, when it is the first of a request.
      const end = offered.findIndex(({ byteLength }) => byteLength > limits.value)
      const further = end === -1 ? offered : offered.slice(0, end)
      const publisher = sender?.by ?? this.init.node.self.toString()
      const published = await this.#atLeader({ ...query, further }, 'a message', options, async () => {
        this.init.kv.atLeader.live.checkOrder(topic, publisher, query)
        if (topic === LOST_WORKER_TOPIC) this.init.workers.lostElsewhere(data)
        const messages = [data, ...further].map(bytes => ({ data: new Uint8Array(bytes), publisher }))
        return { listeners: this.init.kv.atLeader.live.publish(topic, ...messages), further: further.length }
      }, true)
      // A leader waits for nothing else, so a loop of its program would block the node. The wait is last, so messages keep their order.
      if (sender === undefined && this.init.share.isOver) await this.init.share.turn()
      return published
    },
    listen: async (query, options, sender) => await this.#polled(query, isWait(query) ? sender : undefined, async () => {
      checkAnyTopic(query.topic)
      const waitMs = Math.min(query.waitMs, options.timeoutMs * WAITING_PART)
      const signal = options.signal ?? sender?.signal
      const owner = sender === undefined ? undefined : this.init.access.ownerFor(sender.by)
      const heard = await this.#atLeader({ ...query, waitMs }, 'a wait for messages', { ...options, signal },
        async () => await this.init.kv.atLeader.live.listen(query.topic, { ...query, from: query.position, waitMs, signal, owner }))
      sender?.check()
      return heard
    }),
    items: async (query, options, sender) => await this.#items(query, options, sender),
    updateWaits: async (query, options, sender) => {
      const here = async (): Promise<Answer<'updateWaits'>> => await this.#updateWaits(query, options, sender)
      return await (query.atLeader ? this.#atLeader(query, queryNames.updateWaits, options, here) : here())
    },
    pollWaits: async (query, options, sender) => await this.#polled(query, sender, async () => {
      const limits = { ...options, signal: options.signal ?? sender?.signal }
      if (!query.atLeader) return await this.#pollWaits(query, limits, sender)
      const brief = { ...query, waitMs: Math.min(query.waitMs, MAX_WAIT_ELSEWHERE_MS) }
      const found = await this.#atLeader(brief, queryNames.pollWaits, limits,
        async (_group, timeoutMs) => await this.#pollWaits(brief, { ...limits, timeoutMs }, sender))
      sender?.check()
      return found
    })
  }

  #madeSets: WaitSets | undefined
  #madeViews: ListViews | undefined
  #madeLongPages: TaskLimit | undefined
  #madePausingReads: TaskLimit | undefined

  constructor (private readonly init: MemberQueriesInit) {}

  /** `sender`: the peer that sent the query, if one did. */
  async ask<K extends QueryType> (query: Query<K>, options: RequestOptions, sender?: QuerySender): Promise<Answer<K>> {
    const { clock } = this.init.node
    const startedAt = clock.now()
    try {
      return await this.#serving[query.type as K](query, options, sender)
    } catch (error) {
      if (!(error instanceof CutOffError) || !isFirstHop(options)) throw error
      const timeoutMs = startedAt + options.timeoutMs - clock.now()
      return await this.#elsewhere(withoutStaleness(query), { ...options, timeoutMs, signal: options.signal ?? sender?.signal }, sender)
    }
  }

  /** Has another member answer, because this one follows no leader and may be out of date. */
  async #elsewhere<K extends QueryType> (
    query: Query<K>, options: RequestOptions, sender: QuerySender | undefined
  ): Promise<Answer<K>> {
    // Short waits, so that this member soon answers by itself once it follows a leader again.
    const brief: Query<K> = 'waitMs' in query ? { ...query, waitMs: Math.min(query.waitMs, MAX_WAIT_ELSEWHERE_MS) } : query
    // If the response is lost, the caller must not wait for as long as it allowed this member to.
    const timeoutMs = 'waitMs' in brief ? Math.min(options.timeoutMs, brief.waitMs + this.init.options.requestMs) : options.timeoutMs
    const go = async (): Promise<Answer<K>> => await this.#atLeader(brief, queryNames[query.type], { ...options, timeoutMs },
      async () => await this.#serving[query.type as K](brief, options, sender))
    try {
      const answer = 'waitMs' in query ? await this.#polled(query, sender, go) : await go()
      sender?.check()
      return answer
    } catch (error) {
      if (error instanceof NoLeaderError) throw new UnavailableError(error.message, { cause: error })
      throw error
    }
  }

  /** Answers the query here if this member leads, or else forwards it to the leader as it came. */
  async #atLeader<K extends QueryType> (
    query: Query<K>, what: string, options: RequestOptions, here: LeaderCall<Answer<K>>['here'], write = false
  ): Promise<Answer<K>> {
    const codec = queryCodecs[query.type as K]
    return await this.init.callLeader({
      what, write,
      here: async (group, ms) => {
        this.#checkNotWaiting()
        return await here(group, ms)
      },
      action: codec.encodeRequest(query),
      read: (response, peer) => codec.decodeResponse(response, peer, query)
    }, options)
  }

  /**
   * Waits for a turn during a read. A renewal must not call this, because it would wait behind a flood of its namespace.
   *
   * Not an async function: its caller would go on some reactions later, when the scheduler has begun further steps.
   */
  #turn (): Promise<void> {
    const { group } = this.init.member
    return new Promise((resolve, reject) => {
      this.init.share.run(() => {
        if (this.#isOpen(group)) resolve()
        else reject(this.#closedError())
      })
    })
  }

  async #rows (query: Query<'rows'>, options: RequestOptions, sender: QuerySender | undefined): Promise<Answer<'rows'>> {
    const listed = parseView(query.view)
    if (listed !== undefined && isFirstHop(options)) this.#views.checkNotAtLeader(query)
    if (query.keepsView !== undefined) {
      this.#views.renew(query, sender?.by)
      return { rows: [], more: false, revision: 0, index: 0, age: 0 }
    }
    const isBehind = listed !== undefined && (this.init.kv.state?.revision ?? 0) < listed.revision
    const readable = await this.init.kv.readable(isBehind ? LINEARIZABLE : listed === undefined ? query : STALE, options, query.span)
    const { kv } = readable
    const age = readable.age()
    sender?.check()
    const { group } = this.init.member
    const { span, keysOnly, reverse } = query
    const limit = query.limit === 0 ? PAGE : Math.min(query.limit, MAX_PAGE)
    const readPage = async (view?: RowsView, expiredAt?: number): Promise<Answer<'rows'>> => {
      // Read before the page, in the same turn: the page then includes everything up to this index.
      const { appliedIndex: index } = kv
      const skips = view === undefined || expiredAt === undefined ? undefined : (row: KvRow) => isExpiredAt(view, row, expiredAt)
      const wanted = { ...span, limit, keysOnly, reverse, maxBytes: PAGE_BYTES, ...skips && { skips } }
      const page = await (view?.page(wanted) ?? kv.rows(wanted))
      this.#checkStillOpen(group)
      if (query.jumps === true) return { ...page, index, age, jumps: kv.jumps }
      if (query.ttls !== true) return { ...page, index, age }
      const rows = await this.#withTtls(page, readable, view)
      this.#checkStillOpen(group)
      return { ...page, rows, index, age }
    }
    const isList = listed !== undefined || query.view === NEW_VIEW
    // A tick may delete an expiry while the page is read, and its key would then look permanent.
    const needsView = isList || readable.expiredAt !== undefined
    const read = async (): Promise<Answer<'rows'>> => {
      if (this.init.share.isOver) await this.#turn()
      this.#checkStillOpen(group)
      if (!needsView) return await readPage()
      const { rows: view, revision, expiredAt, keep } = await this.#views.viewFor(readable, query, sender?.by)
      let isKept = false
      try {
        const page = await readPage(view, expiredAt)
        // It was closed meanwhile, so the page may show newer rows.
        if (!view.isOpen) throw isList ? lostViewError(this.init.member.namespace, revision) : this.#lostPageError()
        isKept = isList && page.more
        return isKept || listed !== undefined ? { ...page, revision, view: keep() } : page
      } finally {
        if (!isKept) view.close()
      }
    }
    const reads = limit > SHORT_PAGE ? this.#longPages : needsView && !isList ? this.#pausingReads : undefined
    return await this.#scanned(sender, reads === undefined ? read : async () => await reads.run(read))
  }

  /** Reads as many keys as fit into a response. Lets other work run now and then, because each key may be read from the disk. */
  async #rowsOf ({ keys, ttls }: Query<'rowsOf'>, readable: ReadableKv): Promise<Pick<Answer<'rowsOf'>, 'rows' | 'revision'>> {
    const { share } = this.init
    if (share.isOver) await this.#turn()
    // Read before the rows: they then include everything up to this revision.
    const { revision } = readable.kv
    const rows: Array<KvRow | undefined> = []
    let bytes = 0
    for (const key of keys) {
      if (mayPauseAt(rows.length) && share.isOver) await this.#turn()
      const row = presentRow(readable, key, ttls)
      bytes += row?.value.byteLength ?? 0
      if (rows.length > 0 && bytes > PAGE_BYTES) break
      rows.push(row)
    }
    return { rows, revision }
  }

  /** Adds the time that each key has left now. Without a view, a key deleted meanwhile gets 1 ms, so it does not look permanent. */
  async #withTtls (page: Pick<Answer<'rows'>, 'rows' | 'revision'>, { kv, clock }: ReadableKv, past?: RowsView): Promise<RowWithTtl[]> {
    const { share } = this.init
    const view = past ?? { row: (key: Uint8Array) => kv.rowNow(key) }
    const rows: RowWithTtl[] = []
    for (const row of page.rows) {
      if (mayPauseAt(rows.length) && share.isOver) await this.#turn()
      const present = past !== undefined || kv.revision === page.revision ? row : kv.rowNow(row.key)
      const due = present === undefined ? 0 : dueTimeOf(view, present)
      rows.push(due === undefined ? row : { ...row, ttl: ttlAt(due, clock.time()) })
    }
    return rows
  }

  get #absorbedRevision (): number { return this.init.kv.state?.absorbedRevision ?? 0 }

  async #keepAlive (query: Query<'keepAlive'>, options: RequestOptions, sender: QuerySender | undefined): Promise<Answer<'keepAlive'>> {
    const { leases, bare, claims = [] } = query
    const { kv } = this.init
    const newest = leases.reduce((a, b) => Math.max(a, b), 0)
    if (newest > (kv.state?.revision ?? Infinity)) await kv.whenGrantApplied(newest, options)
    // The checks say nothing about a lease that is granted after them.
    const checkedUpTo = kv.state?.revision ?? Infinity
    if (sender !== undefined) await this.#checkMayRenew(leases, options, sender)
    const endedUpTo = bare === true ? this.#absorbedRevision : 0
    const others = misclaimed(claims, kv.state)
    // No lease has the id 0.
    const kept = await kv.atLeader.leases.keepAlive(leases.map(id => id > endedUpTo && id <= checkedUpTo && !others.includes(id) ? id : 0))
    sender?.check()
    return kept.map(({ ttl }, i) => ({ id: leases[i], ttl }))
  }

  /** A renewal must not wait for the backlog. But a refusal does, because a follower may have answered a write that lifts it. */
  async #checkMayRenew (leases: readonly number[], options: RequestOptions, { by }: QuerySender): Promise<void> {
    const check = async (freshness: typeof STALE | typeof LINEARIZABLE): Promise<void> => {
      const { kv } = await this.init.kv.readable(freshness, options)
      await new LeaseRights(kv, this.init.access, by).check(leases)
    }
    try {
      await check(STALE)
    } catch (error) {
      if (!(error instanceof NotAuthorizedError)) throw error
      await check(LINEARIZABLE)
    }
  }

  async #leaseStatus ({ lease, claim }: Query<'leaseStatus'>, options: RequestOptions): Promise<Answer<'leaseStatus'>> {
    const [time] = await this.init.kv.atLeader.leases.timeToLive([lease])
    // Not an error, because clients and followers would retry that until their timeout.
    if (time === undefined || time.ttl === 0) return { ttl: 0, remaining: 0, keys: [] }
    const { kv } = await this.init.kv.readable(STALE, options)
    const keys = await kv.leaseKeys(lease, MAX_KEYS, this.init.share)
    // Only the right to read its keys shows who holds a lease.
    const holder = keys.length === 0 ? undefined : holderName(kv.leaseOwner(lease), kv.leasePeer(lease))
    let bytes = 0
    const status = { ttl: time.ttl, remaining: time.remaining, holder, keys: keys.filter(key => (bytes += key.byteLength) <= PAGE_BYTES) }
    return claim !== undefined && claim === kv.leaseClaim(lease) ? { ...status, hasClaim: true } : status
  }

  /**
   * Limits the queries of each peer that wait here. A forwarded query counts for its caller and not for the member that forwarded it, or
   * one caller could take all slots of that member. This node's own program has no limit.
   */
  async #polled<T> ({ type }: { readonly type: QueryType }, sender: QuerySender | undefined, run: () => Promise<T>): Promise<T> {
    return await this.#within(this.init.node.polls, sender, run, type === 'pollWaits' ? SET_POLL_FACTOR : 1)
  }

  /**
   * Limits the pages that each peer reads at a time. A request of a few bytes can ask for a page, and holds a snapshot of the store while
   * that is read. The wait for a state that is new enough does not count.
   */
  async #scanned<T> (sender: QuerySender | undefined, run: () => Promise<T>): Promise<T> {
    return await this.#within(this.init.node.scans, sender, run)
  }

  #within<T> (limit: PollLimit, sender: QuerySender | undefined, run: () => Promise<T>, factor = 1): Promise<T> {
    return sender === undefined ? run() : whileCounted(limit.enter(sender.by, this.init.member.namespace, 1, factor), run)
  }

  async #changes (query: Query<'changes'>, options: RequestOptions, sender: QuerySender | undefined): Promise<Answer<'changes'>> {
    const { member, node: { clock }, checkRoute } = this.init
    const { span, maxBytes } = query
    const endsAt = clock.now() + Math.min(query.waitMs, options.timeoutMs * WAITING_PART)
    for (let position = query.position; ;) {
      checkRoute()
      const { kv, feed } = await this.init.kv.readable(STALE, options)
      const { group } = member
      if (this.init.share.isOver) await this.#turn()
      this.#checkNotTakenOver()
      const left = endsAt - clock.now()
      // Begins before the page is read, so that no change falls between the two.
      const wait = feed.wait(span, query.position.revision)
      try {
        const page = await feed.page(span, position, maxBytes)
        this.#checkStillOpen(group)
        sender?.check()
        if (page.compacted !== undefined || page.changes.length > 0) return page
        if (left <= 0 || query.position.revision <= kv.compacted) return this.#waited(page, query)
        // One page looks through a part of history only.
        const isPart = page.next.revision > position.revision && page.next.revision <= kv.revision
        position = page.next
        if (isPart) continue
        await bounded(wait.changed, { deadlines: this.init.node.deadlines, ms: left, signal: options.signal ?? sender?.signal })
        // The wait has seen every change, so the watch can go on from here even if history up to here is compacted meanwhile.
        if (wait.quietBefore() > position.revision) position = { revision: wait.quietBefore(), skip: 0 }
      } finally {
        wait.end()
      }
    }
  }

  /** The group that takes over counts on from above the last revision of this one, and a watch cannot go on from there. */
  #checkNotTakenOver (): void {
    const { group, namespace } = this.init.member
    this.#checkNotWaiting()
    if (group?.closed === true) throw givenWayError(namespace, undefined)
  }

  #checkNotWaiting (): void {
    const { access: { waitsFor }, member: { namespace } } = this.init
    if (waitsFor !== undefined) throw givenWayError(namespace, waitsFor)
  }

  get #views (): ListViews { return this.#madeViews ??= new ListViews(this.init) }

  get #longPages (): TaskLimit { return this.#madeLongPages ??= new TaskLimit(LONG_PAGES_AT_ONCE) }

  get #pausingReads (): TaskLimit { return this.#madePausingReads ??= new TaskLimit(PAUSING_READS_AT_ONCE, { fromBothEnds: true }) }

  get #sets (): WaitSets { return this.#madeSets ??= new WaitSets(this.init.node, this.init.member.namespace) }

  #callerOf (sender: QuerySender | undefined): WaitCaller {
    return { by: sender?.by, check: query => { if (sender !== undefined) this.init.access.check(sender.by, rightsForQuery(query)) } }
  }

  async #updateWaits (
    query: Query<'updateWaits'>, options: RequestOptions, sender: QuerySender | undefined
  ): Promise<Answer<'updateWaits'>> {
    const { checkRoute, kv, share } = this.init
    checkRoute()
    const { kv: state, feed } = await kv.readable(STALE, options)
    if (share.isOver) await share.turn()
    if (kv.state !== state) return { answers: [], isLost: true }
    this.#checkNotTakenOver()
    return this.#sets.update(query, this.#callerOf(sender), events => query.atLeader
      ? new LeaderWaits(feed, async (wait, signal) => await this.#waitInSet(wait, signal, sender), events)
      : new ChangeWaits(feed, events))
  }

  async #waitInSet (query: Query<WaitType>, signal: AbortSignal, sender: QuerySender | undefined): Promise<Answer<'listen' | 'items'>> {
    if (query.type === 'changes') throw new InvalidArgumentError('This set of waits takes no watches: send them in a set of their own')
    const { consumers, live } = this.init.kv.atLeader
    if (query.type === 'items') {
      this.#checkItems(query)
      return await this.#asIdleConsumer(sender, async () => await consumers.wait({ ...query, waitMs: WAIT_IN_SET_MS }, signal))
    }
    checkAnyTopic(query.topic)
    const owner = sender === undefined ? undefined : this.init.access.ownerFor(sender.by)
    return await live.listen(query.topic, { ...query, from: query.position, waitMs: WAIT_IN_SET_MS, signal, owner })
  }

  async #pollWaits (query: Query<'pollWaits'>, options: RequestOptions, sender: QuerySender | undefined): Promise<Answer<'pollWaits'>> {
    const { access, checkRoute, member } = this.init
    const checkServing = (): void => {
      checkRoute()
      member.checkOpen()
      this.#checkNotTakenOver()
      sender?.check()
    }
    // A member that is cut off has forwarded the updates, so it must forward the polls too.
    checkRoute()
    const { group } = member
    const found = await this.#sets.poll(query, this.#callerOf(sender), {
      waitMs: Math.min(query.waitMs, options.timeoutMs * WAITING_PART), signal: options.signal, checkServing,
      rights: () => sender === undefined ? [] : access.basisOf(sender.by)
    })
    if (found.isLost) return found
    this.#checkStillOpen(group)
    sender?.check()
    return found
  }

  #checkItems ({ queue, limit }: Query<'items'>): void {
    checkKey(queueKeys(queue).counters, this.init.options.limits)
    checkInteger(limit, 1, MAX_QUEUE_ITEMS, 'limit')
  }

  async #items (query: Query<'items'>, options: RequestOptions, sender: QuerySender | undefined): Promise<Answer<'items'>> {
    const { kv } = this.init
    this.#checkItems(query)
    const signal = options.signal ?? sender?.signal
    const waitMs = Math.min(query.waitMs, options.timeoutMs * WAITING_PART, MAX_WAIT_ELSEWHERE_MS)
    const wait = async (): Promise<Answer<'items'>> => await this.#atLeader({ ...query, waitMs }, queryNames.items, { ...options, signal },
      async (_group, ms) => await kv.atLeader.consumers.wait({ ...query, waitMs: Math.min(waitMs, ms * WAITING_PART) }, signal))
    return await this.#asIdleConsumer(sender, wait)
  }

  /** These waits have a limit of their own, because each consumer may also watch its queue. */
  async #asIdleConsumer (sender: QuerySender | undefined, wait: () => Promise<Answer<'items'>>): Promise<Answer<'items'>> {
    try {
      const outcome = await this.#within(this.init.node.idleConsumers, sender, wait)
      sender?.check()
      return outcome
    } catch (error) {
      // The caller would retry this error, and leave ready items alone meanwhile.
      if (error instanceof BusyError) return 'declined'
      throw error
    }
  }

  /** Refuses the result of a read during which the group was closed. Its data is being set aside, so rows may have been missing. */
  #checkStillOpen (group: ReadingMember['group']): void {
    if (!this.#isOpen(group)) throw this.#closedError()
  }

  #isOpen (group: ReadingMember['group']): boolean { return group !== undefined && this.init.member.group === group }

  #closedError (): Error { return new UnavailableError(`${this.init.member.namespace} was closed on this node during a read: try again`) }

  #lostPageError (): Error {
    return new UnavailableError(`This member of ${this.init.member.namespace} has lost the state that it read a page from: try again`)
  }

  /** Refuses an empty page on a member without a leader: it may never see a change, while other members do. */
  #waited (page: Answer<'changes'>, { position }: Query<'changes'>): Answer<'changes'> {
    const { leader, namespace } = this.init.member
    if (leader === undefined && page.compacted === undefined && page.next.revision === position.revision) {
      throw new NoLeaderError(`This member of ${namespace} has no leader: others may know of changes that it does not`)
    }
    return page
  }
}

async function whileCounted<T> (leave: () => void, run: () => Promise<T>): Promise<T> {
  try {
    return await run()
  } finally {
    leave()
  }
}

/** Returns the leases after the id `after`. They are in order already, so nothing is sorted, and nothing behind the page is looked at. */
function leasePage (leases: ReadonlyMap<number, number>, after: number, limit: number): Answer<'leases'> {
  const found: LeaseTtl[] = []
  for (const [id, ttl] of leases) {
    if (id <= after) continue
    if (found.length === limit) return { leases: found, more: true }
    found.push({ id, ttl })
  }
  return { leases: found, more: false }
}
