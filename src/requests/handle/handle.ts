import { InvalidArgumentError, LeaseNotFoundError, LockLostError, NotAuthorizedError } from '../../errors.js'
import { forCaller, rethrowFor, traceCalls } from '../../base/caller-stack.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { copyOf } from '../../base/bytes.js'
import { withSummary } from '../../base/print-as.js'
import { singleUse } from '../../wire/command/single-use.js'
import { checkNoOptions, checkNumber, checkOptions, checkSignal, toBytes, withOwnBytes } from '../../base/arguments.js'
import {
  checkHeld, checkLease, checkWrite, deletedBy, encode, listedKey, PAGE, readTxn, resolveBarrier, resolveKeys, resolveRead, resolveRow,
  resolveScan, toBatch, toCompact, toDelete, toDeleteRange, toGrant, toIncrement, toKey, toSet, toText, toTouch, toTxn,
  withCounterKey
} from './kv-operations.js'
import { readResult, readResultOf, unreadableResult } from '../protocol/kv-results.js'
import { checkCount, checkTopic } from '../../api/kv-limits.js'
import { sendToKnownGroup, txnForGroup } from './group-bound.js'
import { jsonView } from './json/json-view.js'
import { KnownJumps } from './known-jumps.js'
import { holdLease, keepLease } from './lease.js'
import { lastKey, listPages, wholeList } from './list-pages.js'
import { Confirmations } from './mirror/confirmations.js'
import { openBytesMirror, openMirror } from './mirror/mirror.js'
import { OpenMirrors } from './mirror/open-mirrors.js'
import { holdingsOf } from '../../recipes/shared/granting-group.js'
import { graceOf, ttlInGroup } from '../../recipes/shared/lease-ttl.js'
import { Renewals } from '../../recipes/shared/renewals.js'
import { claimsOf } from '../../base/lease-claim.js'
import { Publisher } from './live-publisher.js'
import { subscribe } from './live-subscription.js'
import { toSpan } from '../protocol/spans.js'
import { namedBarrier } from '../../recipes/lock/barrier.js'
import { Cron } from '../../recipes/cron/cron.js'
import { doubleBarrier } from '../../recipes/lock/double-barrier.js'
import { election } from '../../recipes/lock/election.js'
import { lock, tryLock } from '../../recipes/lock/lock.js'
import { semaphore } from '../../recipes/lock/semaphore.js'
import { Config } from '../../recipes/config/config.js'
import { isOfConfig } from '../../recipes/config/config-rows.js'
import { EventLog } from '../../recipes/event-log/event-log.js'
import { Queue } from '../../recipes/queue/queue.js'
import { noteAcknowledgements } from '../../recipes/queue/queue-transaction.js'
import { WatchStarts } from './watch-starts.js'
import { KvWatch } from './watch.js'
import { targetsOfCommand } from './write-targets.js'
import { CallOrder } from '../../recipes/shared/call-order.js'
import type { KeptLeases, LeaseContext } from './lease.js'
import type { MirrorHandle } from './mirror/mirror.js'
import type { MirrorSource } from './mirror/mirror-feed.js'
import type { BytesMirror, MirrorOptions } from '../../recipes/mirror-types.js'
import type {
  BatchOperation, Deleted, DeleteOptions, DeleteRangeOptions, Key, KeysOptions, KeyValue, Lease, LeaseOptions, LiveSubscription, Page,
  ReadOptions, ReadResult, Row, ScanOptions, SetOptions, Txn, TxnResult, Value, Watch, WatchOptions, WriteOptions, Written
} from '../../recipes/key-value.js'
import type { Incremented, IncrementOptions, ReadRowOptions, Touched } from '../../api/api.js'
import type { RecipeContext } from '../../recipes/shared/context.js'
import type { ClaimedLease, Holding, OfGroup } from '../../recipes/shared/granting-group.js'
import type { NamedBarrier } from '../../recipes/lock/barrier.js'
import type { CronApi } from '../../recipes/cron/types.js'
import type { DoubleBarrier } from '../../recipes/lock/double-barrier.js'
import type { ConfigOptions } from '../../recipes/config/config.js'
import type { Election } from '../../recipes/lock/election.js'
import type { EventLogOptions } from '../../recipes/event-log/event-log.js'
import type { JsonView, StandardSchema } from '../../recipes/json-types.js'
import type { Lock, LockOptions } from '../../recipes/lock/lock.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { Semaphore } from '../../recipes/lock/semaphore.js'
import type { Answer, Query, QueryType } from '../protocol/queries.js'
import type { Proposed } from '../protocol/proposed.js'
import type { SubscriptionInit } from './live-subscription.js'
import type { KvAnswer, KvCommand, TxnCommand } from '../../kv/commands/kv-types.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { AskOptions, CommandSource, HandleContext, ProposeOptions } from './handle-context.js'

/** Maximum bytes of changes in one response. */
const WATCH_BYTES = 1 << 20
/** How long a watch stays urgent, in ms. Long waits would fill the leader's limit of polls, and would all stall if it froze. */
const URGENT_MS = 250
/** Maximum number of leases in one page of a list. */
const LEASES_PAGE = 10_000
/** Number of calls of `keys` that begin again at the same time. */
const RESTARTED_LISTS = 8

/**
 * All operations of the built-in state machine, on top of a few that each handle provides: propose a command, and query the state. Members,
 * clients and sessions differ only in how these get to the group.
 */
export abstract class KvHandle implements KeyValue, Recipes {
  static {
    traceCalls(this.prototype, {
      except: ['batch', 'delete', 'get', 'getText', 'increment', 'publish', 'read', 'scan', 'set', 'touch', 'txn']
    })
  }

  static contextOf (handle: KvHandle): HandleContext { return handle.context }

  /** Returns the pages of `rows`, with their revisions. */
  static pagesOf (handle: KvHandle, options: ScanOptions): AsyncGenerator<Answer<'rows'>> {
    const query = { type: 'rows', ...resolveScan(options) } as const
    return listPages({ handle, context: handle.context, query, options: handle.askOptions(options) })
  }

  abstract readonly namespace: string

  /** Resolves with the command's index and result once it is applied. `what`: the operation, for error messages. */
  abstract propose (what: string, command: Uint8Array, options?: ProposeOptions, source?: CommandSource): Promise<Proposed>
  abstract ask<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>>
  /**
   * Resolves once everything committed before the call is applied: on this member, or on the member that a client sends its next query to.
   * Also waits for the handle's mirrors. Returns the index.
   */
  abstract barrier (options?: AbortOptions): Promise<number>
  /**
   * Returns a revision that includes everything committed before the call. The next query is answered from a state that is at least as new.
   */
  abstract latestRevision (options?: AbortOptions): Promise<number>
  protected abstract readonly context: HandleContext

  /** Longest wait of a query at a member for a change or a message, in ms. */
  protected abstract readonly pollMs: number
  #madeLeases: KeptLeases | undefined
  #madeLeaseContext: LeaseContext | undefined
  #madePublisher: Publisher | undefined
  #restarts: TaskLimit | undefined
  #watchStarts: WatchStarts | undefined
  #confirmations: Confirmations | undefined
  #mirrors: OpenMirrors | undefined
  #knownJumps: KnownJumps | undefined
  #recipes: RecipeContext | undefined

  async set (key: Key, value: Value, options?: SetOptions): Promise<Written> {
    return await this.#set(key, value, options)
  }

  /** A function of its own, so that a waiting call keeps only the encoded command in memory. */
  #set (key: Key, value: Value, options: SetOptions | undefined): Promise<Written> {
    const command = toSet(key, value, options)
    return command.type === 'txn' ? this.#setIfHeld(toKey(key), command, options) : this.#write('set', command, options)
  }

  async #setIfHeld (key: Uint8Array, command: TxnCommand, options: SetOptions | undefined): Promise<Written> {
    const done = await this.#transact('set', command, options)
    checkHeld(done, key, options?.version)
    return { revision: done.revision }
  }

  async increment (key: Key, by?: number, options?: IncrementOptions): Promise<Incremented> {
    const { revision, results: [result] } = await this.#transact('increment', toIncrement(key, by, options), options)
    if (result?.type !== 'increment') throw unreadableResult('it has no number')
    const { value, ttl } = result
    return ttl === undefined ? { revision, value } : { revision, value, ttl }
  }

  async touch (key: Key, ttl: Parameters<KeyValue['touch']>[1], options?: WriteOptions): Promise<Touched> {
    const { revision, results: [result] } = await this.#transact('touch', toTouch(key, ttl, options), options)
    return { revision, touched: result?.type === 'touch' && result.touched }
  }

  async delete (key: Key, options?: DeleteOptions): Promise<Deleted> {
    const own = toKey(key)
    const done = await this.#transact('delete', toDelete(own, options), options)
    checkHeld(done, own, options?.version)
    return { revision: done.revision, deleted: deletedBy(done) }
  }

  async deleteRange (options: DeleteRangeOptions): Promise<Deleted> {
    const done = await this.#transact('deleteRange', toDeleteRange(options), options)
    return { revision: done.revision, deleted: deletedBy(done) }
  }

  async batch (operations: readonly BatchOperation[], options?: WriteOptions): Promise<Written> {
    checkWrite(options, 'batch')
    // A batch may have a million operations elsewhere, and encoding them would block this member for seconds.
    const { maxOperations } = this.context
    if (maxOperations !== undefined && Array.isArray(operations)) checkCount('The batch', operations.length, 'operations', maxOperations)
    const command = toBatch(operations)
    if (command.type !== 'txn') return await this.#write('batch', command, options)
    return { revision: (await this.#transact('batch', command, options)).revision }
  }

  async txn (txn: Txn, options?: WriteOptions): Promise<TxnResult> {
    checkWrite(options, 'txn')
    const command = toTxn(txn, this.context.clock)
    const reads = [...command.then, ...command.else].some(({ type }) => type === 'get' || type === 'scan')
    const holdings = holdingsOf(txn)
    const sent = reads ? { ...options, alone: true } : options
    const running = holdings.length === 0 ? this.#transact('txn', command, sent) : this.#transactAsHolder(command, holdings, sent)
    return await noteAcknowledgements(txn, running)
  }

  async compact (revision: number, options?: WriteOptions): Promise<Written> {
    checkWrite(options, 'compact')
    return await this.#write('compact', toCompact(revision), options)
  }

  async get (key: Key, options?: ReadOptions): Promise<Uint8Array | undefined> {
    return (await this.ask({ type: 'row', key: toKey(key), ...resolveRead(options) }, this.askOptions(options))).row?.value
  }

  async getText (key: Key, options?: ReadOptions): Promise<string | undefined> {
    const value = await this.get(key, options)
    return value === undefined ? undefined : toText(value)
  }

  async read (key: Key, options?: ReadRowOptions): Promise<ReadResult> {
    return await this.ask({ type: 'row', key: toKey(key), ...resolveRow(options) }, this.askOptions(options))
  }

  async keys (options?: KeysOptions): Promise<string[]> {
    const { limit, ...query } = resolveKeys(options)
    const first = { type: 'rows', ...query, limit: PAGE, keysOnly: true, reverse: false } as const
    const list = { handle: this, context: this.context, query: first, options: this.askOptions(options), total: limit }
    return await wholeList(list, ({ key }) => listedKey(key), () => this.#restarts ??= new TaskLimit(RESTARTED_LISTS))
  }

  async scan (options?: ScanOptions): Promise<Page> {
    const { rows, more, revision, age } = await this.ask({ type: 'rows', ...resolveScan(options) }, this.askOptions(options))
    return { rows, revision, age, next: more ? copyOf(lastKey(rows)) : undefined }
  }

  /** Not a generator itself, because its body would read the caller's buffers only at the first `next`. */
  rows (options?: ScanOptions): AsyncGenerator<Row> { return this.#rows(withOwnBytes(options ?? {})) }

  async * #rows (options: ScanOptions): AsyncGenerator<Row> {
    for await (const { rows } of KvHandle.pagesOf(this, options)) yield * rows
  }

  async watch (options: WatchOptions = {}): Promise<Watch> { return await this.#watch(options) }

  async #watch (options: WatchOptions, urgentUntil?: number): Promise<Watch> {
    checkOptions(options, ['key', 'prefix', 'from', 'to', 'revision', 'signal'], 'the options of watch')
    const span = toSpan(options)
    const { clock, random, log, signal } = this.context
    const limits = { min: 1, max: Number.MAX_SAFE_INTEGER, integer: true }
    const first = options.revision === undefined ? undefined : checkNumber(options.revision, 1, 'revision', limits)
    const starts = this.#watchStarts ??= new WatchStarts(clock, async signal => await this.latestRevision({ signal }))
    // Recipes watch their rows from a revision that they have just read. Only a configuration passes on that of the program.
    const isSaved = first !== undefined && (span.from[0] !== 0 || isOfConfig(span.from))
    return new KvWatch({
      namespace: this.namespace,
      revision: await starts.begin(first, options.signal),
      reached: isSaved ? async (wanted, signal) => (await this.#jumps.upTo(wanted, span, { signal })).revision : undefined,
      poll: async (position, signal, progress) => {
        const query = { type: 'changes' as const, span, position, waitMs: this.pollMs, maxBytes: WATCH_BYTES }
        return await this.ask(query, { signal, progress, urgentUntil })
      },
      clock,
      random,
      log,
      signals: [options.signal, signal]
    })
  }

  get #jumps (): KnownJumps { return this.#knownJumps ??= new KnownJumps(this, this.#presentGroup) }

  /** Resolves with the index of a barrier once the mirrors have passed it too. */
  protected async withMirrors (index: number, options: AbortOptions | undefined): Promise<number> {
    await this.#mirrors?.catchUp(options?.signal)
    return index
  }

  async mirror (options?: MirrorOptions): Promise<BytesMirror> { return await openBytesMirror(this.#mirrorHandle, options) }

  get #mirrorHandle (): MirrorHandle {
    return { namespace: this.namespace, signal: this.context.signal, sourceOf: prefix => this.#mirrorSource(prefix) }
  }

  #mirrorSource (prefix: Uint8Array): MirrorSource {
    const { namespace, base, context: { clock, random, log } } = this
    const [span, clusterId] = [toSpan({ prefix }), this.#presentGroup]
    return {
      clock, random, log, clusterId,
      confirmations: this.#confirmations ??= new Confirmations(clock, clusterId, async () => await this.latestRevision()),
      mirrors: base.#mirrors ??= new OpenMirrors(namespace, base.context, async signal => await base.latestRevision({ signal })),
      latestRevision: async signal => await this.latestRevision({ signal }),
      pages: (consistency, signal) => KvHandle.pagesOf(this, { prefix, consistency, signal }),
      firstChange: async (revision, expiredFrom, signal) =>
        await this.ask({ type: 'changes', span, position: { revision, skip: 0 }, waitMs: 0, maxBytes: 1, expiredFrom }, { signal }),
      watch: (revision, ending, onPoll) => new KvWatch({
        namespace, revision, clock, random, log, signals: [ending],
        poll: async (position, signal, progress) => {
          const complete = (): number => Math.max(position.revision, progress.quietBefore?.() ?? 0) - 1
          onPoll(complete)
          const query = { type: 'changes' as const, span, position, waitMs: this.pollMs, maxBytes: WATCH_BYTES }
          const answer = await this.ask(query, { signal, progress })
          onPoll(complete)
          return answer
        }
      })
    }
  }

  get leases (): KeptLeases {
    return this.#madeLeases ??= withSummary('Leases', [], leaseCalls(this, async (id, options) => { await this.#revoke(id, options) }))
  }

  async lease (options?: LeaseOptions): Promise<Lease> {
    return await holdLease(this.#leaseContext, options)
  }

  async publish (topic: string, data: Value, options?: AbortOptions): Promise<number> {
    checkSignal(options, 'publish')
    return await this.#live.publish(checkTopic(topic), data, options)
  }

  async subscribe (topic: string, options?: AbortOptions): Promise<LiveSubscription> {
    checkSignal(options, 'subscribe')
    return await this.#live.subscribe(checkTopic(topic), options)
  }

  /** Works on any topic, including those that recipes reserve for themselves. */
  get #live (): RecipeContext['live'] {
    return {
      publish: async (topic, data, options) => await this.base.#publisher.publish(topic, toBytes(data, 'data'), options),
      subscribe: async (topic, options) => {
        const { clock, random, log, newId, signal } = this.context
        const listen = { type: 'listen', topic, listener: newId() } as const
        const poll: SubscriptionInit['poll'] = async (position, signal) => {
          return await this.ask({ ...listen, position, waitMs: position.epoch === 0 ? 0 : this.pollMs }, { signal })
        }
        const notify: SubscriptionInit['notify'] = async (notice, position, timeoutMs) => {
          await this.ask({ ...listen, position, waitMs: 0, notice }, { signal: this.base.context.signal, timeoutMs })
        }
        return await subscribe({ namespace: this.namespace, topic, poll, notify, clock, random, log, signals: [options?.signal, signal] })
      }
    }
  }

  get #publisher (): Publisher {
    return this.#madePublisher ??= new Publisher(this.context, this.namespace, async (query, options) => await this.ask(query, options))
  }

  async lock (name: string, options?: LockOptions): Promise<Lock> { return await lock(this.recipes, name, options) }
  async tryLock (name: string, options?: LeaseOptions): Promise<Lock | undefined> { return await tryLock(this.recipes, name, options) }

  semaphore (name: string, permits: number, options?: never): Semaphore {
    checkNoOptions(options, 'semaphore', 'pass ttl, wait and signal to acquire()')
    return traceCalls(semaphore(this.recipes, name, permits))
  }

  election (name: string, options?: never): Election {
    checkNoOptions(options, 'election', 'pass ttl, wait and signal to campaign()')
    return traceCalls(election(this.recipes, name))
  }

  namedBarrier (name: string, options?: never): NamedBarrier {
    checkNoOptions(options, 'namedBarrier', 'pass a signal to hold(), release() or wait()')
    return traceCalls(namedBarrier(this.recipes, name))
  }

  doubleBarrier (name: string, count: number, options?: never): DoubleBarrier {
    checkNoOptions(options, 'doubleBarrier', 'pass ttl and signal to enter()')
    return doubleBarrier(this.recipes, name, count)
  }

  get cron (): CronApi { return new Cron(this.recipes) }

  queue (name: string, options?: never): Queue {
    checkNoOptions(options, 'queue', 'set maxAttempts, maxLength and dedupe with configure(), and pass the others to pop() or consume()')
    return new Queue(this.recipes, name)
  }

  config (project: string, options?: ConfigOptions): Config { return new Config(this.recipes, project, options) }
  eventLog (name: string, options?: EventLogOptions): EventLog { return new EventLog(this.recipes, name, options) }

  json<T = unknown, Input = T> (schema?: StandardSchema<Input, T>): JsonView<T, Input> {
    return jsonView(this.recipes, this, schema, async (options, prepare) => await openMirror(this.#mirrorHandle, options, prepare))
  }

  /** The handle that revokes this handle's leases after its end. For a session, it is the handle that opened the session. */
  protected get base (): KvHandle { return this }

  /** The context for the recipes of this handle. */
  protected get recipes (): RecipeContext {
    if (this.#recipes !== undefined) return this.#recipes
    return this.#recipes = {
      ...this.context,
      namespace: this.namespace,
      kv: this,
      order: new CallOrder(this.context),
      live: this.#live,
      watchUrgently: async options => await this.#watch(options, this.context.clock.now() + URGENT_MS),
      pagesOf: options => KvHandle.pagesOf(this, options),
      jumpsUpTo: async (revision, key, { signal, peer } = {}) => await this.#jumps.upTo(revision, toSpan({ key }), { signal, peer }),
      waitForItems: async (wanted, signal) => await this.ask({ type: 'items', ...wanted, waitMs: this.pollMs }, { signal }),
      waitsOf: async (queue, signal) => await this.ask({ type: 'unattended', queue }, { signal }),
      countTickets: async (semaphore, permits, signal) => await this.ask({ type: 'tickets', semaphore, permits }, { signal }),
      hasClaim: async (lease, claim, signal) => await hasClaim(this, lease, claim, signal),
      leaseWithGrace: async (options, graceMs) => await holdLease(this.#leaseContext, options, graceMs),
      keepLease: async (grant, options) => await keepLease(this.#leaseContext, grant, options),
      renew: async (lease, signal) => {
        const [{ ttl }] = await this.ask({ type: 'keepAlive', leases: [lease.id], claims: claimsOf(lease) }, { signal })
        if (ttl === 0) throw noLease(this, lease.id)
      },
      keepRenewing: lease => this.#leaseContext.renewals.keep(lease),
      run: (command, options) => {
        const { type } = command
        const bytes = encode(type === 'queue-take' ? { ...command, visibility: ttlInGroup(command.visibility, graceOf(this)) } : command)
        if (type === 'queue-take' || type === 'line-join') {
          return this.#grant(type, bytes, type === 'queue-take' ? { ...options, last: true } : options).then(grantOf, rethrowFor(options))
        }
        return this.propose(type, bytes, options, command)
          .then(answerOf, (error: unknown) => { throw forCaller(asNotHeld(error), options) })
      }
    }
  }

  get #leaseContext (): LeaseContext {
    if (this.#madeLeaseContext !== undefined) return this.#madeLeaseContext
    const { namespace, base, context: { clock, random, log, signal, requestMs } } = this
    const clusterId = this.#presentGroup
    const renewals = new Renewals({
      namespace, clock, log, clusterId,
      keepAlive: async (leases, limits, claims) => {
        const kept = await this.ask({ type: 'keepAlive', leases, claims }, limits)
        return leases.map((id, i) => kept[i].ttl === 0 ? noLease(this, id) : kept[i].isUnchecked && 'unchecked')
      }
    })
    const cleanUp = { kv: base, clock, random, log, requestMs, signal: base.context.signal }
    const leases: LeaseContext['leases'] = {
      revoke: async (id, options) => { await (signal.aborted ? base : this).#revoke(id, options) },
      grant: async ({ ttl, signal }) => await this.#grantClaimed(ttl, signal)
    }
    const { hasClaim, renew } = this.recipes
    return this.#madeLeaseContext = { namespace, clock, log, signal, clusterId, hasClaim, renew, renewals, leases, cleanUp }
  }

  async #grantClaimed (ttl: number, signal: AbortSignal | undefined): Promise<ClaimedLease> {
    const claim = this.context.newId() + this.context.newId()
    const command = encode({ ...toGrant(ttl), claim: Buffer.from(claim, 'hex') })
    try {
      const granted = await this.#grant('grant', command, { signal })
      return { id: writtenOf(granted).revision, clusterId: granted.clusterId, claim }
    } catch (error) {
      throw forCaller(error, { signal })
    }
  }

  get #presentGroup (): () => string | undefined { return this.recipes.clusterId ?? noGroup }

  #grant (what: string, command: Uint8Array, options: ProposeOptions | undefined): Promise<Proposed & OfGroup> {
    return sendToKnownGroup(this.#presentGroup, clusterId => this.propose(what, command, { ...options, clusterId }))
  }

  protected askOptions (options: ReadOptions | undefined): AskOptions | undefined {
    if (options === undefined) return undefined
    this.#checkPeer(options)
    const barrier = resolveBarrier(options.barrier)
    return typeof barrier === 'number' ? { signal: options.signal, peer: options.peer, timeoutMs: barrier } : options
  }

  #checkPeer (options: Pick<ReadOptions, 'peer'> | undefined): void {
    if (options?.peer === undefined) return
    const { checkPeer } = this.context
    if (checkPeer === undefined) {
      throw new InvalidArgumentError(`The option peer is for clients, and this handle is a member of ${this.namespace}: ` +
        `to ask another member, use node.client('${this.namespace}')`)
    }
    checkPeer(options.peer)
  }

  /** Proposes a command, after the earlier writes of its keys that leave late. */
  #propose (what: string, bytes: Uint8Array, options: ProposeOptions | undefined, command: KvCommand): Promise<Proposed> {
    if (this.#recipes?.order.isFree !== false) return this.propose(what, bytes, options, command)
    return this.#inOrder(command, options, async () => await this.propose(what, bytes, options))
  }

  #revoke (id: number, options: ProposeOptions | undefined): Promise<void> {
    return this.recipes.order.afterCallsWith(id, () => revoke(this, id, options), options?.signal)
  }

  #inOrder<T> (command: KvCommand, options: AbortOptions | undefined, send: () => Promise<T>): Promise<T> {
    return this.recipes.order.send(undefined, { targets: () => targetsOfCommand(command), signal: options?.signal, send })
  }

  #write (what: string, command: KvCommand, options: WriteOptions | undefined): Promise<Written> {
    this.#checkPeer(options)
    return this.#propose(what, singleUse(encode(command)), options, command).then(writtenOf, rethrowFor(options))
  }

  async #transact (what: string, command: TxnCommand, options: ProposeOptions | undefined): Promise<TxnResult> {
    this.#checkPeer(options)
    try {
      return readTxn((await this.#propose(what, encode(command), options, command)).result, command)
    } catch (error) {
      throw forCaller(withCounterKey(error, command), options)
    }
  }

  /** Runs a transaction that has a fence or acknowledges an item. */
  async #transactAsHolder (command: TxnCommand, holdings: readonly Holding[], options: ProposeOptions | undefined): Promise<TxnResult> {
    this.#checkPeer(options)
    const bytes = encode(command)
    const send = (clusterId: string | undefined): Promise<Proposed> =>
      this.propose('txn', txnForGroup(bytes, holdings, clusterId), { ...options, clusterId })
    const { result } = await this.#inOrder(command, options, () => sendToKnownGroup(this.#presentGroup, send, holdings))
      .catch(rethrowFor(options))
    try {
      return readTxn(result, command)
    } catch (error) {
      throw withCounterKey(error, command)
    }
  }
}

export function noLease ({ namespace }: KvHandle, id: number): LeaseNotFoundError {
  return new LeaseNotFoundError(`There is no lease ${id} in ${namespace} (any more): it has expired or was revoked`)
}

async function hasClaim (handle: KvHandle, lease: number, claim: string, signal: AbortSignal | undefined): Promise<boolean> {
  try {
    return (await handle.ask({ type: 'leaseStatus', lease, claim }, { signal })).hasClaim === true
  } catch (error) {
    // After a merge, the id may be that of a lease whose keys this peer may not read.
    if (error instanceof NotAuthorizedError) return false
    throw error
  }
}

const answerOf = ({ result }: Proposed): KvAnswer => readResult(result)
const grantOf = (granted: Proposed & OfGroup): KvAnswer & OfGroup => Object.assign(answerOf(granted), { clusterId: granted.clusterId })
const noGroup = (): undefined => undefined
const writtenOf = ({ result }: Proposed): Written => ({ revision: readResultOf('written', result).revision })

/** The group refuses a command of a recipe with a LockLostError if it lacks the lease. So does a handle that has moved. */
function asNotHeld (error: unknown): unknown {
  return error instanceof LeaseNotFoundError ? new LockLostError(error.message, { cause: error }) : error
}

async function revoke (handle: KvHandle, id: number, options: ProposeOptions | undefined): Promise<void> {
  const { result } = await handle.propose('revoke', encode({ type: 'revoke', leases: [checkLease(id)], expired: false }), options)
    .catch(rethrowFor(options))
  if (readResultOf('counted', result).count === 0) throw noLease(handle, id)
}

/** The operations on leases of a handle. */
function leaseCalls (handle: KvHandle, revokeInOrder: KeptLeases['revoke']): KeptLeases {
  return {
    grant: async options => {
      checkOptions(options, ['ttl', 'signal'], 'the options of grant')
      const command = toGrant(options?.ttl)
      const { result } = await handle.propose('grant', encode(command), options).catch(rethrowFor(options))
      return { id: readResultOf('written', result).revision, ttl: command.ttl }
    },
    keepAlive: async (id, options) => {
      checkOptions(options, ['signal', 'timeoutMs'], 'the options of keepAlive')
      const [kept] = await handle.ask({ type: 'keepAlive', leases: [checkLease(id)] }, options)
      if (kept === undefined || kept.ttl === 0) throw noLease(handle, id)
      return { ttl: kept.ttl }
    },
    revoke: async (id, options) => {
      checkSignal(options, 'revoke')
      await revokeInOrder(id, options)
    },
    timeToLive: async (id, options) => {
      checkSignal(options, 'timeToLive')
      const { ttl, remaining, keys, holder } = await handle.ask({ type: 'leaseStatus', lease: checkLease(id) }, options)
      if (ttl === 0) throw noLease(handle, id)
      return { id, ttl, remaining, keys, ...(holder === undefined ? {} : { holder }) }
    },
    list: async options => {
      checkSignal(options, 'list')
      const found: Array<{ id: number, ttl: number }> = []
      for (;;) {
        const { leases, more } = await handle.ask({ type: 'leases', after: found.at(-1)?.id ?? 0, limit: LEASES_PAGE }, options)
        found.push(...leases)
        if (!more || leases.length === 0) return found
      }
    }
  }
}
