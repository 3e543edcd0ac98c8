import { peerIdFromString } from '@libp2p/peer-id'
import { forCaller, traceCalls, traceStream } from '../../base/caller-stack.js'
import { factsOf, InvalidArgumentError, MembershipError, NoLeaderError, UnavailableError, withMessage } from '../../errors.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { hex } from '../../base/bytes.js'
import { backupStream, decodeSnapshotFacts } from '../../backup/backup.js'
import { parseAddresses, peerIdOrNone, peerOfAddress } from '../../mesh/peers/addresses.js'
import { ClientRequests } from './client-requests.js'
import { LongPolls } from '../handle/long-polls.js'
import { clientPollMs } from '../handle/waits.js'
import { GatheredReads } from '../handle/gathered-reads.js'
import { applyAsClient, GatheredWrites } from '../handle/gathered-writes.js'
import { claimsField } from '../../base/lease-claim.js'
import { AdminHandle } from '../handle/admin-handle.js'
import { PIPE_END } from '../handle/pipe-end.js'
import { checkLeave, encodeChanges, memberChanges, requestVote } from '../protocol/member-changes.js'
import { checkVerify, verificationOf } from '../protocol/verification.js'
import { checkPeer, checkPeerOrAddress, GROUP_READINESS } from '../../api/options.js'
import { checkReady, WHOLE_TIMEOUT, WITHOUT_SPLIT } from '../../api/ready-options.js'
import { printableName } from '../../api/node-name.js'
import { readRecord } from '../../mesh/peers/peer-record.js'
import { decodePolicy } from '../../access/policy.js'
import { viewPolicy } from '../../access/policy-edits.js'
import { untilDeleted } from '../protocol/deletion.js'
import { readResult } from '../protocol/kv-results.js'
import { parseView } from '../protocol/list-view.js'
import { explainError, explainRefused } from '../protocol/outdated.js'
import { OutgoingWrite } from '../protocol/outgoing-write.js'
import { PendingWrite } from '../protocol/pending-write.js'
import { queryCodecs } from '../protocol/query-codec.js'
import { requireField } from '../protocol/requests.js'
import { readQuota, toSetQuota } from '../handle/quota.js'
import { openSession } from '../handle/session.js'
import { checkExpectedIndex } from '../../api/validate.js'
import { mayBeStale, queryNames, withoutStaleness } from '../protocol/queries.js'
import { copyResponseBytes, freeWhenWritten } from '../../wire/index.js'
import { reasonOf } from '../../base/failures.js'
import { checkObject, checkOptions, checkSignal } from '../../base/arguments.js'
import { printAs } from '../../base/print-as.js'
import { withConditions } from '../protocol/health-conditions.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type {
  ApplyOptions, ChangeOptions, Client as ClientApi, ClusterStats, GroupPolicy, LeaveOptions, ReadOptions, ReadyOptions, RemoteMembers,
  Session, SessionOptions, Verification, VerifyOptions, VoteResult
} from '../../api/api.js'
import type { QuotaOptions, QuotaStatus } from '../../api/quota.js'
import type { ChangedPolicy } from '../handle/admin-handle.js'
import type { BacklogContext } from '../handle/backlog.js'
import type { PipeEnd } from '../handle/pipe-end.js'
import type { Proposed } from '../protocol/proposed.js'
import type { Answer, Freshness, Query, QueryType } from '../protocol/queries.js'
import type { MemberChanges } from '../protocol/member-changes.js'
import type { PolicyEdit } from '../../access/policy-edits.js'
import type { SessionInit } from '../handle/session.js'
import type { Action, ClientRequestOptions, Read } from './request-types.js'
import type { ClientInit } from './client-init.js'
import type { SnapshotReader } from '../../backup/backup.js'
import type { SnapshotTotals } from '../../backup/backup-file.js'
import type { Readiness } from '../../formation/index.js'
import type { PeerInfo, Response, SnapshotPart } from '../../wire/index.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { AskOptions, CommandSource, HandleContext, ProposeOptions } from '../handle/handle-context.js'

type CallOptions = Pick<ReadOptions, 'signal' | 'peer'>

const CALL_OPTIONS = ['signal', 'peer']
const JOIN_TRIES = 5
/** Longest single request whether a member is ready, in ms. */
const READY_MS = 10_000
/** First such request of a caller that shows progress, in ms. A member says what is missing only when the request times out. */
const FIRST_PROGRESS_MS = 1_000
/** Longest time in which a member takes a snapshot for a backup, in ms. */
const SNAPSHOT_MS = 5 * 60_000
/** Longest wait for a member to close the stream of a backup, in ms, beyond the round trips. */
const CLOSE_STREAM_MS = 1_000

/** A handle on a namespace for a process that is not a member: see {@link ClientApi}. */
export class Client extends AdminHandle implements ClientApi {
  static { printAs(this, 'Client', ['namespace', 'closed']) }
  static { traceCalls(this.prototype, { except: ['apply', 'ask', 'barrier', 'passOn'] }) }

  readonly namespace: string
  protected readonly context: HandleContext
  readonly #requests: ClientRequests
  readonly #writes: GatheredWrites
  readonly #reads: GatheredReads
  readonly #backlog: BacklogContext
  #madePolls: LongPolls | undefined
  /** Revision and index that the newest barrier has confirmed. No later read may come from an older state. */
  #barrierRevision = 0
  #barrierIndex = 0

  /** It has the operator token, which `console.dir` would show in an ordinary property. */
  readonly #init: ClientInit

  constructor (init: ClientInit) {
    super()
    const { clock, random, newId, log, self, work } = init
    this.#init = init
    this.namespace = init.namespace
    this.#requests = new ClientRequests(init)
    const { signal, routing, isCutOff } = this.#requests
    this.context = {
      self, clock, random, newId, log, work, signal, checkPeer: peer => { this.#chosen(peer) }, whyUnserved: () => routing.report(),
      clusterId: () => this.clusterId, requestMs: init.options.requestMs, isCutOff
    }
    const backlog: BacklogContext = this.#backlog = {
      clock,
      work,
      namespace: this.namespace,
      requestMs: init.options.requestMs,
      counters: init.counters ?? { waitingCalls: 0, refusedCalls: 0 },
      engine: init.engine,
      isClosed: () => signal.aborted,
      isForming: () => this.#requests.isForming,
      whyUnserved: () => routing.report()
    }
    const sendWrite: Client['send'] = (what, command, kv, options) => this.send(what, command, kv, options)
    const slowPathBytes = (): number => {
      const peer = routing.pick()
      return (peer && init.port.slowPathBytes?.(peer)) ?? Infinity
    }
    this.#writes = new GatheredWrites({ ...backlog, sendWrite, slowPathBytes, onBundle: freeWhenWritten })
    this.#reads = new GatheredReads(backlog, (query, options) => this.#ask(query, options), options => this.#barrier(options))
    // These methods need no `this`, so that a program can destructure them: `const { addVoter } = client`.
    Object.assign(this, traceCalls(this.memberChanges()))
  }

  get clusterId (): string | undefined { return this.#requests.clusterId }
  get closed (): boolean { return this.#requests.signal.aborted }
  get deleted (): boolean { return this.#requests.isDeleted }

  get [PIPE_END] (): PipeEnd {
    const { signal, isForming } = this.#requests
    const starting = isForming ? 'forming' : undefined
    return {
      ...this.#backlog, signal, starting, servingGroup: this.clusterId,
      write: (...write) => this.send(...write),
      ask: (query, options) => this.#ask(query, options),
      barrier: options => this.#barrier(options)
    }
  }

  /** Not longer than the client waits for a member that does not respond at all. */
  protected get pollMs (): number { return clientPollMs(this.#init.options.attemptMs) }

  apply (command: Uint8Array, options?: CallOptions & ApplyOptions): Promise<Proposed> {
    return applyAsClient(this.#writes, command, options)
  }

  propose (what: string, command: Uint8Array, options?: ProposeOptions, source?: CommandSource): Promise<Proposed> {
    const { signal } = this.context
    return signal.aborted ? Promise.reject(signal.reason) : this.#writes.propose(what, command, options, source)
  }

  /** Sends a command for the log. `kv`: it is one for the key-value store. */
  send (what: string, command: Uint8Array, kv: boolean, options?: ProposeOptions): Promise<Proposed> {
    const { namespace } = this
    const write = PendingWrite.of(command)
    const read: Read<Proposed> = (response, peer) => {
      return explainRefused(requireField(response.proposed, 'the result of a proposal', peer, true), write, { namespace, peer })
    }
    const { absorbed: absorbedRevision, claims, needsVersion, outgoing = new OutgoingWrite() } = options ?? {}
    const propose = {
      command: command as Uint8Array<ArrayBuffer>, kv, absorbedRevision, needsVersion, readsTimeLeft: true, ...claimsField(claims)
    }
    return this.#requests.request(what, { propose }, read, {
      signal: options?.signal, write: true, timeoutMs: options?.timeoutMs, attemptMs: options?.attemptMs, at: this.#chosen(options?.peer),
      clusterId: options?.clusterId, outgoing,
      explain: (error, peer) => explainError(error, write, { namespace, peer })
    }).catch((error: unknown) => { throw outgoing.giveUp(error, namespace, options?.signal, this.#backlog.whyUnserved) })
  }

  async ask<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    try {
      this.context.signal.throwIfAborted()
      return await ('waitMs' in query && query.waitMs > 0 ? this.#polls : this.#reads).ask(query, options)
    } catch (error) {
      throw forCaller(error, options)
    }
  }

  get #polls (): LongPolls {
    const { context, namespace, pollMs } = this
    return this.#madePolls ??= new LongPolls({ ...context, namespace, pollMs, ask: (query, options) => this.#ask(query, options) })
  }

  #ask<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    // The later pages of a list are as old as its first one, whatever has happened since.
    const isListed = 'view' in query && parseView(query.view) !== undefined
    return this.#barrierIndex > 0 && mayBeStale(query) && !isListed ? this.#askAfterBarrier(query, options) : this.#request(query, options)
  }

  /** Repeats the read as a linearizable one if its member is behind the barrier, which another member may have confirmed. */
  async #askAfterBarrier<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    const [revision, index] = [this.#barrierRevision, this.#barrierIndex]
    const answer = await this.#request(query, options)
    const isFresh = query.type === 'machine' ? (answer as Answer<'machine'>).index >= index : (answer as Freshness).revision >= revision
    if (isFresh) return answer
    try {
      return await this.#request(withoutStaleness(query), options)
    } catch (error) {
      if (!(error instanceof UnavailableError || error instanceof NoLeaderError) || error === options?.signal?.reason) throw error
      throw withMessage(error, `The member has not reached this client's last barrier, so the read needed a leader. ${error.message}`)
    }
  }

  #request<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    const { encodeRequest, decodeResponse } = queryCodecs[query.type as K]
    const urgentMs = options?.urgentUntil === undefined ? 0 : Math.ceil(options.urgentUntil - this.#init.clock.now())
    const isUrgent = urgentMs > 0
    const isStale = 'consistency' in query && query.consistency === 'stale'
    // A node that is not a member for a while uses this client with the long polls of a member. They are shortened, because a lost response
    // would delay its watches for as long.
    const brief: Query<K> = 'waitMs' in query
      ? { ...query, waitMs: Math.min(query.waitMs, this.pollMs, isUrgent ? urgentMs : Infinity) }
      : query
    return this.#requests.request(queryNames[query.type], encodeRequest(brief),
      (response, peer) => decodeResponse(response, peer, brief), {
        signal: options?.signal,
        timeoutMs: options?.timeoutMs,
        overdueMs: options?.overdueMs,
        onFailedAttempt: options?.onFailedAttempt,
        failsIfBusy: options?.failsIfBusy,
        clusterId: options?.clusterId,
        at: this.#chosen(options?.peer),
        // Messages carry no id, so a retry could deliver this one twice.
        write: query.type === 'publish',
        waitMs: 'waitMs' in brief ? brief.waitMs : 0,
        anyone: isStale ? 'nearest' : 'atLeader' in query && !query.atLeader ? 'same' : query.type === 'changes' && !isUrgent
      })
  }

  async setQuota (limits: QuotaOptions, options?: AbortOptions): Promise<void> {
    const command = toSetQuota(limits, options) as Uint8Array<ArrayBuffer>
    const read: Read<Proposed> = (response, peer) => requireField(response.proposed, 'the result of a proposal', peer, true)
    const { result } = await this.#administer('setQuota', { propose: { command, kv: true } }, read, {
      signal: options?.signal, write: true
    })
    readResult(result)
  }

  async quota (options?: AbortOptions): Promise<QuotaStatus> { return await readQuota(this, options) }

  async session (options?: SessionOptions): Promise<Session> {
    const { requestMs, attemptMs } = this.#init.options
    const propose: SessionInit['propose'] = async (what, command, options) => await this.propose(what, command, options)
    const { context, pollMs } = this
    return await openSession({ handle: this, context, pollMs, requestMs, attemptMs, propose }, options)
  }

  async barrier (options?: CallOptions): Promise<number> {
    checkOptions(options, CALL_OPTIONS, 'the options of barrier')
    try {
      this.context.signal.throwIfAborted()
      return await this.withMirrors(await this.#reads.barrier(options ?? undefined), options)
    } catch (error) {
      throw forCaller(error, options)
    }
  }

  async #barrier (options: AskOptions): Promise<number> {
    const { index, revision = 0 } = await this.#requests.request('barrier', { barrier: {} },
      (response, peer) => requireField(response.index, 'an index', peer), this.#route(options))
    this.#barrierRevision = Math.max(this.#barrierRevision, revision)
    this.#barrierIndex = Math.max(this.#barrierIndex, index)
    return index
  }

  async latestRevision (options?: AbortOptions): Promise<number> {
    const read: Read<number> = (response, peer) => requireField(response.index?.revision, 'a revision', peer)
    return await this.#requests.request('watch', { barrier: {} }, read, { signal: options?.signal })
  }

  async members (options?: CallOptions): Promise<RemoteMembers> {
    checkOptions(options, CALL_OPTIONS, 'the options of members')
    const { members, clusterId, configurationIndex, leader, term, provisional } = await this.#requests.request('members', { members: {} },
      (response, peer) => requireField(response.memberList, 'a list of members', peer), this.#route(options))
    return readable('a list of members', () => ({
      clusterId: hex(clusterId),
      ...(leader === undefined ? {} : { leader: peerIdFromString(leader) }),
      term,
      configurationIndex,
      provisional,
      members: members.map(({ peer, name, addresses, incarnation, voter }) => {
        const named = name === undefined ? {} : { name: printableName(name) }
        return { peer: peerIdFromString(peer), ...named, incarnation, voter, addresses: parseAddresses(addresses) }
      })
    }))
  }

  async stats (options: AbortOptions & { member?: PeerId | string } = {}): Promise<ClusterStats> {
    checkOptions(options, ['signal', 'member'], 'the options of stats')
    const { member, signal } = options
    const at = member === undefined ? undefined : checkPeer(member, 'member')
    const { json } = await this.#requests.request('stats', { stats: {} },
      (response, peer) => requireField(response.stats, 'its state', peer), { signal, at })
    return readable('a state', () => {
      const stats = JSON.parse(json) as ClusterStats
      // A member of 0.8.0 sends no conditions.
      return stats.conditions === undefined ? withConditions(stats) : stats
    })
  }

  async policy (options?: CallOptions): Promise<GroupPolicy> {
    checkOptions(options, CALL_OPTIONS, 'the options of policy')
    const { text } = await this.#requests.request('policy', this.#inNameOfPool({ readPolicy: {} }),
      (response, peer) => requireField(response.policy, 'a policy', peer), this.#route(options))
    return readable('a policy', () => viewPolicy(decodePolicy(text)))
  }

  backup (options?: AbortOptions): AsyncIterable<Uint8Array> {
    checkSignal(options, 'backup')
    const { namespace } = this
    const { keys } = this.#init.options
    const takeSnapshot = async (): Promise<SnapshotReader> => await this.#takeSnapshot(options)
    return traceStream(backupStream({ namespace, keys, takeSnapshot, signal: options?.signal }), options)
  }

  /** Has one member take a snapshot, and reads it from that member. */
  async #takeSnapshot (options: AbortOptions | undefined): Promise<SnapshotReader> {
    const read = async (readSnapshot: Action['readSnapshot'], how: ClientRequestOptions & { at?: PeerId }): Promise<ReadPart> => {
      return await this.#administer('a backup', { readSnapshot },
        (response, peer) => ({ part: requireField(response.snapshotPart, 'a part of the snapshot', peer), peer }), how)
    }
    // The long wait is for a member that builds the snapshot. Failures are repeated only for as long as those of any request.
    const { clock, options: { requestMs } } = this.#init
    const patience = new AbortController()
    let failedAt: number | undefined
    const onFailedAttempt = (error: Error): void => { if (clock.now() - (failedAt ??= clock.now()) >= requestMs) patience.abort(error) }
    using limit = new LinkedSignal([options?.signal, patience.signal])
    const waiting = { signal: limit.signal, waitMs: SNAPSHOT_MS, onFailedAttempt }
    const { part: { manifest: text }, peer } = await read({ chunk: 0, mayStream: true }, waiting)
    const facts = readable('a snapshot', () => decodeSnapshotFacts(text))
    const roundTripMs = this.#init.port.roundTripMs?.(peer) ?? 0
    const { id, estimatedBytes } = facts.manifest
    const closed = new AbortController()
    return {
      ...facts,
      roundTripMs,
      chunk: async chunk => {
        const { part } = await read({ id, chunk }, { at: peer, signal: closed.signal })
        return part.manifest === '' ? part.data : readable('a snapshot', () => JSON.parse(part.manifest) as SnapshotTotals)
      },
      close: async () => {
        closed.abort()
        if (estimatedBytes === undefined) return
        // If this is lost, the member closes the stream at its idle limit.
        await Promise.allSettled([read({ id, chunk: 0, close: true }, { at: peer, timeoutMs: CLOSE_STREAM_MS + 2 * roundTripMs })])
      }
    }
  }

  /** `at`: the only member that is asked. */
  protected memberChanges (at?: PeerId): MemberChanges {
    return memberChanges(async (changes, { signal, ...options }) => {
      const changeMembers = encodeChanges(changes, options)
      await this.#administer('a membership change', { changeMembers }, readIndex, { signal, write: true, at })
    })
  }

  /** See `GuestClient.withdraw`. It sets `force`, so that the members wait neither for a pool's drain nor for a learner. */
  async withdraw ({ signal, timeoutMs }: AbortOptions & { timeoutMs?: number }): Promise<number> {
    const changeMembers = encodeChanges([{ op: 'remove', peer: this.#init.self as string }], { leaving: true, force: true })
    return await this.#requests.request('leaving', { changeMembers }, readIndex, { signal, timeoutMs, write: true })
  }

  async verify (options?: VerifyOptions): Promise<Verification> {
    const { timeoutMs, signal } = checkVerify(options)
    // Nearly all of the time is a wait, because an attempt that is given up would start another check.
    const limits = { signal, timeoutMs: Math.min(timeoutMs, this.#init.options.requestMs) }
    return await this.#administer('verify', { verify: {} }, verificationOf, { ...limits, waitMs: timeoutMs - limits.timeoutMs })
  }

  async destroy (options?: AbortOptions): Promise<void> {
    checkSignal(options, 'destroy')
    const { clusterId } = this
    const { clock, options: { requestMs } } = this.#init
    const read: Read<unknown> = (response, peer) => requireField(response.deleted, 'the outcome of the deletion', peer, true)
    await untilDeleted(async timeoutMs => {
      await this.#administer('the deletion', { destroy: {} }, read, { signal: options?.signal, write: true, timeoutMs, clusterId })
    }, clock, requestMs)
    this.#requests.setDeleted()
  }

  async transferLeadership (to?: PeerId | string, options?: AbortOptions): Promise<void> {
    checkSignal(options, 'transferLeadership')
    const transfer = to === undefined ? {} : { peer: checkPeer(to, 'to').toString() }
    await this.#administer('a transfer of leadership', { transfer }, readIndex, { signal: options?.signal, write: true })
  }

  async leave (member: PeerId | string, options?: LeaveOptions): Promise<void> {
    const { force, ...limits } = checkLeave(options)
    await this.#administer('leaving', { leave: { force } }, () => {}, { ...limits, write: true, at: checkPeer(member, 'member') })
  }

  async [GROUP_READINESS] ({ signal }: AbortOptions): Promise<Readiness> {
    const read: Read<Readiness> = (response, peer) => requireField(response.readiness, 'how the group stands', peer)
    return await this.#requests.request('ready', { ready: { group: true } }, read, { signal })
  }

  async ready (given: ReadyOptions & { member?: PeerId | string } = {}): Promise<void> {
    checkObject(given, 'the options of ready')
    const { member, ...options } = given
    const { timeoutMs, signal, onProgress } = checkReady(options)
    const { clock, namespace } = this.#init
    let latest: { missing: string, at: number } | undefined
    const onFailedAttempt = (error: Error): void => {
      const { missing } = factsOf(error)
      if (missing === undefined) return
      latest = { missing, at: clock.now() }
      onProgress?.(missing)
    }
    const at = member === undefined ? undefined : checkPeer(member, 'member')
    // Several short requests, so that the client notices if the member dies.
    const until = clock.now() + timeoutMs
    for (let ms = onProgress === undefined ? READY_MS : FIRST_PROGRESS_MS; ; ms = Math.min(2 * ms, READY_MS)) {
      const left = until - clock.now()
      try {
        const read: Read<unknown> = (response, peer) => requireField(response.readiness, 'whether it is ready', peer)
        const limits = { signal, at, timeoutMs: Math.min(left, ms), onFailedAttempt }
        const ready = { group: false, withoutSplit: WITHOUT_SPLIT in options || undefined }
        await this.#requests.request('ready', { ready }, read, limits)
        return
      } catch (error) {
        if (!(error instanceof UnavailableError || error instanceof NoLeaderError)) throw error
        if (left > ms) continue
        // The last attempts are too short for an answer, so their errors would blame a member that runs, even as a cause.
        const wholeMs = WHOLE_TIMEOUT in options ? Number(options[WHOLE_TIMEOUT]) : timeoutMs
        const failure = `${namespace} is not ready after ${Math.round(wholeMs)} ms`
        if (latest !== undefined && clock.now() - latest.at <= READY_MS) throw new UnavailableError(`${failure}: ${latest.missing}`)
        throw new (error instanceof NoLeaderError ? NoLeaderError : UnavailableError)(`${failure}: ${reasonOf(error)}`)
      }
    }
  }

  async joinVoter (options?: CallOptions & { incarnation?: string }): Promise<VoteResult> {
    checkOptions(options, [...CALL_OPTIONS, 'incarnation'], 'the options of joinVoter')
    const route = this.#route(options)
    for (let tries = 1; ; tries++) {
      const { clusterId, configurationIndex } = await this.members({ signal: options?.signal, peer: options?.peer })
      const group = { clusterId: Uint8Array.from(Buffer.from(clusterId, 'hex')), configurationIndex }
      const join = await this.#init.signJoin(group, options?.incarnation)
      try {
        // Not a write, so it may be sent again. The group adds each incarnation only once.
        await this.#requests.request('joinVoter', { join },
          (response, peer) => requireField(response.joined, 'the outcome of joining', peer), route)
        const changes = this.memberChanges(route.at === undefined ? undefined : peerOfAddress(route.at))
        return await requestVote(changes, checkPeer(this.#init.self, 'this node'), { signal: options?.signal })
      } catch (error) {
        // The request names the configuration that it was signed for. If another node has joined meanwhile, it must be signed again.
        if (!(error instanceof MembershipError) || tries === JOIN_TRIES) throw error
      }
    }
  }

  async exchangePeers (options?: CallOptions): Promise<Array<{ peer: PeerId, addresses: Multiaddr[] }>> {
    checkOptions(options, CALL_OPTIONS, 'the options of exchangePeers')
    const { peers } = await this.#requests.request('exchangePeers', { exchangePeers: { peers: [], serving: false } },
      (response, peer) => requireField(response.peerList, 'a list of peers', peer), this.#route(options))
    const found = await Promise.all(peers.map(async (info: PeerInfo) => {
      const peer = peerIdOrNone(info.peer)
      if (peer === undefined) return []
      this.#requests.routing.add(peer)
      const signed = readRecord(peer, info.record)
      return [{ peer, addresses: signed !== undefined && await signed.isValid() ? [...signed.addresses] : [] }]
    }))
    return found.flat()
  }

  /** Sends the request of another client as this one's own. Resolves with the response, and the member that sent it. */
  async passOn (action: Action, options: ClientRequestOptions): Promise<{ response: Response, peer: PeerId }> {
    const read: Read<{ response: Response, peer: PeerId }> = (response, peer) => ({ response: copyResponseBytes(response), peer })
    return await this.#requests.request('the request', this.#inNameOfPool(action), read, options)
  }

  peers (): PeerId[] { return this.#requests.routing.peers() }

  /** Returns whether this client may send its next request to a peer. */
  uses (peer: PeerId): boolean { return this.#requests.routing.knows(peer) }

  async close (): Promise<void> { this.#requests.close() }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  #route (options: CallOptions | undefined): ClientRequestOptions { return { ...options, at: this.#chosen(options?.peer) } }

  /** Checks the option `peer` of a call. */
  #chosen (peer: unknown): PeerId | Multiaddr | undefined {
    if (peer === undefined) return undefined
    const chosen = checkPeerOrAddress(peer, 'peer')
    if (this.#init.isLocal !== true || peerOfAddress(chosen).toString() === this.#init.self) return chosen
    throw new InvalidArgumentError(`A client from clientFor() asks only its own node, not ${chosen.toString()}: leave out the option peer`)
  }

  protected async changePolicy (what: string, edit: PolicyEdit, options: ChangeOptions | undefined): Promise<ChangedPolicy> {
    const expectedIndex = checkExpectedIndex(options)
    const action = { changePolicy: { ...edit, ...(expectedIndex === undefined ? {} : { expectedIndex }) } }
    const read: Read<ChangedPolicy> = (response, peer) => {
      const { admitsAll, bypassesRole } = requireField(response.index, 'an index', peer, true)
      return { admitsAll: admitsAll === true, bypassesRole: bypassesRole === true }
    }
    return await this.#administer(what, action, read, { signal: options?.signal, write: true })
  }

  /**
   * Sends a request with the rights of the node whose operator token this client has, if any. Only that node accepts the token, and
   * forwards the request.
   */
  async #administer<T> (what: string, action: Action, read: Read<T>, options: ClientRequestOptions & { at?: PeerId }): Promise<T> {
    const { operatorToken, peers: [home] } = this.#init.options
    if (operatorToken === undefined || home === undefined) {
      return await this.#requests.request(what, this.#inNameOfPool(action), read, options)
    }
    const at = peerOfAddress(home)
    if (options.at !== undefined && !options.at.equals(at)) {
      throw new InvalidArgumentError(`The operatorToken belongs to peer ${at.toString()}, but this request is for ` +
        `peer ${options.at.toString()}: use a client with the address and the token of that peer`)
    }
    return await this.#requests.request(what, { ...action, operatorToken }, read, { ...options, at })
  }

  #inNameOfPool (action: Action): Action { return this.#init.options.isForPool === true ? { ...action, forPool: true } : action }
}

interface ReadPart { readonly part: SnapshotPart, readonly peer: PeerId }

/** Reads the log index in the response to a change. */
const readIndex: Read<number> = (response, peer) => requireField(response.index, 'an index', peer, true).index

/** Turns the error of a response that cannot be read into one that lets the client try another peer. For reads only. */
function readable<T> (what: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw new UnavailableError(`A peer sent ${what} that cannot be read: it may run an incompatible version`, { cause })
  }
}
