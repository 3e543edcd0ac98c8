import { setMaxListeners } from 'node:events'
import { fromString } from 'uint8arrays/from-string'
import {
  asError, BusyError, EncryptionKeyError, ForeignClusterError, NamespaceDeletedError, NoLeaderError, NotLeaderError, RaftMeshError,
  StoreCorruptError, StoreIOError, UnavailableError, UnknownNamespaceError
} from '../errors.js'
import { CommittedIndex } from './committed-index.js'
import { LeftCopies } from './left-copies.js'
import { OutageWatch } from './outage-watch.js'
import { SearchSteps } from './search-steps.js'
import { peerIdOrNone, peerOfAddress } from '../net/peers/addresses.js'
import { bounded, limited, pause } from '../base/async/signals.js'
import { commandSetOf, NEEDED_SETS } from '../base/command-set.js'
import { ClaimCheck } from './claim-check.js'
import { ClientGroup, NotFormedError, trustedPeers } from './client-group.js'
import { ClientRouting } from './client-routing.js'
import { deletedError } from '../protocol/deletion.js'
import { mayMove, peerTimeout, requireField } from '../protocol/requests.js'
import { causeIn, checkSameGroup, HandleClosedError, NoPeerError, PeerLeftError, RANK, rankOf, retryRequest } from '../protocol/retry.js'
import { RepeatedWrite, WriteSender } from '../protocol/repeated-write.js'
import { Witnesses } from '../protocol/witnesses.js'
import { hasHint, neverFree, RequestLostError, UnreachableError } from '../wire/index.js'
import type { ResolvedClientOptions } from '../api/options.js'
import type { BacklogContext } from '../handle/backlog.js'
import type { FormingNotice } from '../net/peers/forming-notice.js'
import type { CurrentGroup } from '../net/peers/own-join.js'
import type { CommandPort, SendOptions } from '../protocol/requests.js'
import type { Attempt } from '../protocol/retry.js'
import type { Clock } from '../base/async/clock.js'
import type { Join, Propose, RequestBody, Response } from '../wire/index.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { LoadCounters } from '../base/load/work-queue.js'
import type { OutageNotice } from '../base/outage-notice.js'
import type { Log } from '../base/log.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { RunningWork } from '../recipes/shared/running-work.js'

/** Finds peers that may serve a client's namespace, and adds them to the client's routing. */
export interface PeerFinder {
  /** Connects to a peer that `via` named, and asks `via` for its address if there is no connection. Resolves with false if that fails. */
  reach: (peer: PeerId, via: PeerId) => Promise<boolean>
  /** Asks a peer for the present members, unless that was done a moment ago. */
  refresh: (via: PeerId) => void
  /** Starts every step of the search that is not running, and tries `wanted`. Called repeatedly while the client has no peer to use. */
  search: (wanted?: PeerId | Multiaddr) => void
  /** Describes how the steps ended, for the error of a search that found no peer. */
  report: () => string
  /** Called before each attempt of a request. */
  used?: () => void
  /** Warns the operator of the node that the client stays apart from another group that it has found. */
  warnOfSplit?: (message: string) => void
  close: () => void
}

export interface ClientInit {
  readonly namespace: string
  readonly options: ResolvedClientOptions
  readonly port: CommandPort
  /** Peer id of this node. */
  readonly self?: string
  /** True: `port` reaches only this node, whichever peer a request is for. */
  readonly isLocal?: boolean
  /** True: the client can use only one node, so it goes wherever that node has gone. */
  readonly followsNode?: boolean
  /** Returns the peers that this node has heard of in the namespace, if it joins that. */
  readonly known?: (() => readonly string[]) | undefined
  readonly clock: Clock
  readonly random: () => number
  /** Returns 16 random hex digits, which nobody can guess. */
  readonly newId: () => string
  /** The work that a shutdown of the node ends. */
  readonly work?: RunningWork | undefined
  readonly finder: (routing: ClientRouting, group: ClientGroup) => PeerFinder
  /** Cluster id of the group that this client belongs to. Default: that of the first group that it meets. */
  readonly clusterId?: Uint8Array
  /** Returns whether a peer is trusted from the beginning. Default: by the client's options. */
  readonly trusts?: (peer: string) => boolean
  /** Signs this node's own request to join, for `joinVoter`. */
  readonly signJoin: (group: CurrentGroup, incarnation: string | undefined) => Promise<Join>
  readonly log: Log
  /** Counts the calls that wait or are refused because of an overload. */
  readonly counters?: LoadCounters | undefined
  readonly engine?: BacklogContext['engine']
  readonly onClose?: () => void
  /** Makes requests wait for a group that is still forming, and reports that wait. Default: the wait counts towards their timeout. */
  readonly formingNotice?: FormingNotice | undefined
  /** Reports a group that stays out of service. */
  readonly outages?: OutageNotice | undefined
}

/** Pause before a peer whose group is forming is asked again, in ms. */
const FORMING_POLL_MS = 250
/** How long to wait before the client tries again to connect to the same leader, in ms. */
const FOLLOW_AGAIN_MS = 5_000
/** Shortest time between two searches while the known peers are silent or have no leader, in ms. */
const SEARCH_AGAIN_MS = 2_000

/** Longest pause of a refused long poll for each one that pauses, in ms. */
const REFUSED_POLL_MS = 10

/** How long a client without a group looks for a newer one of the name, if a peer has deleted one, in ms. */
const NEWER_GROUP_MS = 1_000

/** The part of a request that says what to do. */
export type Action = Partial<Omit<RequestBody, 'namespace' | 'forwarded' | 'timeoutMs'>>
export type Read<T> = (response: Response, peer: PeerId) => T

const STATE: Action = { stats: {} }

export interface ClientRequestOptions extends AbortOptions {
  /** True: it could happen twice. So it is not sent again once its outcome is unknown, unless it has an id. */
  readonly write?: boolean
  /** How long the peer may wait for an event before it responds, in ms. It is added to the timeout. */
  readonly waitMs?: number
  /** Whether any member can serve the request as well as the leader. `same`: it should be the one that served the last such. */
  readonly anyone?: boolean | 'same'
  /** Default: the timeout of the client's options. */
  readonly timeoutMs?: number
  /** How long a write without an id waits for that peer, in ms. Its outcome is then unknown. Default: until the timeout. */
  readonly attemptMs?: number
  /** For a renewal: the client avoids a member that has not responded after this many ms, but accepts its response until the timeout. */
  readonly overdueMs?: number
  /** See `ProposeOptions.clusterId`. */
  readonly clusterId?: string | undefined
  /** See `RetryOptions.failsIfBusy`. */
  readonly failsIfBusy?: boolean
  /** Sends the request only to this peer. */
  readonly at?: PeerId | Multiaddr
  /** Called with the error of each attempt that fails. */
  readonly onFailedAttempt?: (error: Error) => void
  /** Returns the error to use in place of that of a peer. */
  readonly explain?: (error: unknown, peer: PeerId) => unknown
}

/** A request with all its attempts. */
interface Sending<T> {
  readonly action: Action
  readonly read: Read<T>
  readonly copies: RepeatedWrite | undefined
  /** The log index in the response to a write, or 0. */
  index: number
  left?: LeftCopies
}

/** Sends a client's requests: finds the peers, chooses one for each request, and tries again until one of them has served it. */
export class ClientRequests {
  readonly routing: ClientRouting
  readonly #finder: PeerFinder
  readonly #group: ClientGroup
  readonly #committed: CommittedIndex
  readonly #sender: WriteSender
  /** The request for a fresh {@link #committed}. Writes share it, so they keep their order. */
  #refreshing: Promise<void> | undefined
  readonly #closing = new AbortController()
  /** Paces the calls of the option `findPeers`. */
  #lookups: SearchSteps | undefined
  /** The leader that the client is connecting to. It tries no more often than every {@link FOLLOW_AGAIN_MS}. */
  #following: { name: string, until: number } | undefined
  readonly #outage: OutageWatch | undefined
  #mustCheckMembers: boolean
  /** Number of requests that wait for a group of which a peer has said that it is forming. */
  #awaitingGroup = 0
  #refusedPolls = 0
  #searchedAt = -Infinity

  /** `onShortcut` is called when the client turns from a member that forwards its requests to the leader. */
  constructor (private readonly init: ClientInit, private readonly onShortcut?: () => void) {
    this.#mustCheckMembers = init.options.accessToken !== undefined
    const { namespace, port, clock, random, options, trusts = trustedPeers(options) } = init
    const clusterId = init.clusterId ?? (options.clusterId === undefined ? undefined : fromString(options.clusterId, 'base16'))
    // Each watch and lease of the program adds a listener.
    setMaxListeners(0, this.#closing.signal)
    this.#outage = init.outages && new OutageWatch({ namespace, clock, log: init.log, notice: init.outages })
    const isSilent = (peer: PeerId): boolean => port.watch?.isSilent(peer, this.#group.electionMs) === true
    this.routing = new ClientRouting(clock, random, peer => this.#group.trusts(peer), isSilent)
    this.#sender = new WriteSender(init)
    const committed = this.#committed = new CommittedIndex(clock)
    this.#group = new ClientGroup({
      namespace, port, clusterId, trusts, committed, binding: options.binding, claims: this.#makeClaimCheck(),
      onChange: () => { this.routing.dropUntrusted() }
    })
    this.#finder = init.finder(this.routing, this.#group)
  }

  #makeClaimCheck (): ClaimCheck | undefined {
    const { namespace, port, clock, log, followsNode, known = () => [], options: { keys, isForPool } } = this.init
    // In a namespace of a pool, only the directory replaces a group, and its decision is final.
    if (followsNode === true || isForPool === true) return undefined
    const witnesses = new Witnesses({ namespace, clock, port, keys: () => keys })
    const warn = (message: string): void => { this.#finder.warnOfSplit?.(message) }
    return new ClaimCheck({ namespace, clock, witnesses, routing: this.routing, known, signal: this.signal, log, warn })
  }

  /** Aborts when the client is closed. */
  get signal (): AbortSignal { return this.#closing.signal }

  /** Cluster id of the client's group. Undefined until a peer has named it. */
  get clusterId (): string | undefined { return this.#group.hexId }

  get isForming (): boolean { return this.#awaitingGroup > 0 }

  get isDeleted (): boolean { return this.#group.isDeleted }

  /** The client's group is deleted. All further requests fail at once. */
  setDeleted (): void { this.#group.setDeleted() }

  close (): void {
    if (this.#closing.signal.aborted) return
    this.#closing.abort(this.#closed())
    this.#finder.close()
    this.init.onClose?.()
  }

  /** Sends a request, and tries again until it succeeds or the timeout has passed. `read` takes the result out of the response. */
  async request<T> (what: string, action: Action, read: Read<T>, options: ClientRequestOptions = {}): Promise<T> {
    const { signal, write = false, waitMs = 0, at } = options
    const { formingNotice, options: { requestMs } } = this.init
    signal?.throwIfAborted()
    if (this.#group.id === undefined && formingNotice !== undefined && options.timeoutMs === undefined) {
      await this.#whenFormed(what, formingNotice, options)
    }
    const timeoutMs = (options.timeoutMs ?? requestMs) + waitMs
    if (this.#mustCheckMembers && action !== STATE) await this.#checkMembersKnowTokens(what, { signal, at })
    // A client that is tied to one member needs no ids, because that member repeats its writes.
    const repeats = action.propose !== undefined && at === undefined && this.init.port.watch !== undefined && this.init.followsNode !== true
    const copies = repeats ? new RepeatedWrite(this.#sender, `${what} in ${this.init.namespace}`) : undefined
    const sending: Sending<T> = { action, read, copies, index: 0 }
    const attempt: Attempt<T> = remainingMs => {
      const startedAt = this.init.clock.now()
      return this.#attempt(sending, remainingMs, options).catch((error: unknown) => {
        const failure = at === undefined ? this.#forGroup(error, write) : error
        this.#noteFailure(failure, startedAt, options)
        options.onFailedAttempt?.(failure as Error)
        throw copies === undefined ? failure : copies.failed(failure)
      })
    }
    const retried = this.#retry(what, attempt, timeoutMs, options)
    return await (copies?.outcome(retried, () => sending.index) ?? retried)
  }

  #noteFailure (error: unknown, startedAt: number, { at, signal, anyone = false }: ClientRequestOptions): void {
    if (at !== undefined || signal?.aborted === true || this.signal.aborted || !(error instanceof RaftMeshError)) return
    if (!isFailure(error) && !(error instanceof NotLeaderError) && !(error instanceof UnknownNamespaceError)) return
    this.#outage?.failed(startedAt, anyone === false, () => causeIn(error.message))
  }

  /**
   * Returns what the failure of one peer means for the whole group. It is a ForeignClusterError exactly if only another group is left. A
   * single request cannot tell that, because its timeout may end before it has tried every peer.
   */
  #forGroup (error: unknown, write: boolean): unknown {
    const refusal = this.routing.onlyForeign()
    const foreign = refusal === undefined ? undefined : this.#group.explain(refusal)
    if (error instanceof ForeignClusterError) return foreign ?? new NoPeerError(error.message, { cause: error })
    const isUnserved = error instanceof NoPeerError || error instanceof UnknownNamespaceError || error instanceof UnreachableError ||
      (error instanceof RequestLostError && !(write && error.sent))
    return isUnserved ? foreign ?? error : error
  }

  /** An older member would ignore the access token, and carry out requests with the rights of this node. */
  async #checkMembersKnowTokens (what: string, options: ClientRequestOptions): Promise<void> {
    const { json } = await this.request(what, STATE, (response, peer) => requireField(response.stats, 'its state', peer), options)
    if (commandSetOf(JSON.parse(json) as { commandSet?: number }) < NEEDED_SETS.shownTokens) {
      throw new UnavailableError(`Some members of ${this.init.namespace} are too old for the option accessToken: upgrade them`)
    }
    this.#mustCheckMembers = false
  }

  #retry<T> (what: string, attempt: Attempt<T>, timeoutMs: number, options: ClientRequestOptions): Promise<T> {
    const { signal, write = false, at, failsIfBusy } = options
    const { clock, random, namespace } = this.init
    const report = (stated: string): string => this.routing.report(stated)
    const where = at === undefined ? namespace : `${namespace} at peer ${peerOfAddress(at).toString()}`
    return retryRequest(attempt, { clock, random, signal, timeoutMs, what: `${what} in ${where}`, write, report, failsIfBusy })
  }

  /**
   * Resolves once the client knows its group. Waits for as long as a peer responds that the group is forming. Rejects like a request if no
   * peer responds within the timeout.
   */
  async #whenFormed (what: string, notice: FormingNotice, options: ClientRequestOptions): Promise<void> {
    const { signal, at } = options
    const { clock, options: { attemptMs, requestMs } } = this.init
    let forming: NotFormedError | undefined
    const waiting = notice.begin(() => forming === undefined ? undefined : `A client waits for its group. ${forming.message}`)
    const meet = async (remainingMs: number): Promise<void> => {
      const peer = await this.#find(remainingMs, signal, at)
      try {
        if (this.#group.id === undefined) await this.#meetGroup(peer, Math.min(remainingMs, attemptMs), options)
      } catch (error) {
        if (!(error instanceof NotFormedError)) throw error
        if (forming === undefined) this.#awaitingGroup++
        forming = error
        await pause(clock, FORMING_POLL_MS, signal ?? this.signal)
      }
    }
    try {
      while (this.#group.id === undefined) await this.#retry(what, meet, requestMs, options)
    } finally {
      if (forming !== undefined) this.#awaitingGroup--
      waiting?.cancel()
    }
  }

  /** Sends one request to one peer. The routing learns from the response, or from its absence, which peer to use next. */
  async #attempt<T> (sending: Sending<T>, remainingMs: number, options: ClientRequestOptions): Promise<T> {
    const { action, read, copies } = sending
    const { clock, options: { attemptMs, keys, accessToken } } = this.init
    const endsAt = clock.now() + remainingMs
    const { signal, write = false, waitMs = 0, anyone = false, at, overdueMs } = options
    this.#checkOpen()
    this.#finder.used?.()
    // A lone member of the old group would keep a write until the timeout, in the hope of a leader.
    if (this.#group.isLeaving && at === undefined) {
      throw new NoLeaderError(`Another group claims to replace this client's group of ${this.init.namespace}, and the client is ` +
        'asking its members: try again')
    }
    const known = overdueMs === undefined ? this.#pick(waitMs > 0, anyone, at) : this.routing.pickToRenew()
    const peer = known ?? await this.#find(remainingMs, signal, at)
    if (this.#group.id === undefined) {
      await this.#meetGroup(peer, Math.min(remainingMs, attemptMs), options)
      return await this.#attempt(sending, endsAt - clock.now(), options)
    }
    if (copies?.needsIndex === true && (this.#refreshing !== undefined || !this.#committed.isFresh(this.clusterId))) {
      await this.#refreshIndex(peer, endsAt - clock.now(), signal)
      this.#checkOpen()
    }
    if (copies?.mustWait(peer.toString()) === true) {
      await copies.turn(endsAt - clock.now(), signal)
      return await this.#attempt(sending, endsAt - clock.now(), options)
    }
    const { clusterId } = this
    checkSameGroup(this.init.namespace, options.clusterId, clusterId)
    const once = copies?.begin({ peer: peer.toString(), clusterId, committed: this.#committed.of(clusterId) })
    // A read that gets no response is sent to another peer. A write stays at a peer that is only slow, or an overload would feed itself.
    const readMs = overdueMs === undefined ? attemptMs + waitMs : Infinity
    const writeMs = once === undefined ? options.attemptMs ?? Infinity : Infinity
    const timeoutMs = Math.min(endsAt - clock.now(), write ? writeMs : readMs)
    try {
      const body: RequestBody = {
        namespace: this.init.namespace, clusterId: this.#group.id, forwarded: false, timeoutMs: peerTimeout(timeoutMs), ...action
      }
      if (once !== undefined) body.propose = { ...action.propose as Propose, once }
      if (accessToken !== undefined) body.accessToken = accessToken
      const sent = this.#send(sending, peer, body, { timeoutMs, connectMs: Math.min(timeoutMs, attemptMs), signal, keys }, options)
      const response = await (overdueMs === undefined ? sent : this.#avoidIfOverdue(peer, sent, Math.min(overdueMs, attemptMs)))
      sending.index = response.proposed?.index ?? 0
      this.#committed.written(clusterId, sending.index)
      const answer = read(response, peer)
      this.routing.served(peer, anyone !== false)
      if (at === undefined) this.#outage?.served(anyone === false)
      if (body.clusterId === this.#group.id) this.init.options.binding?.served(peer)
      // While the client uses one member, all others that it knows could be replaced one by one.
      if (this.#group.isPinned) this.#finder.refresh(peer)
      if (response.leader !== undefined) this.#follow(response.leader, peer)
      return answer
    } catch (err) {
      const limits = { timeoutMs: attemptMs, signal, keys }
      const error = err instanceof ForeignClusterError ? await this.#followNewGroup(peer, err, limits) : err
      // The peer did nothing, and the next attempt names the right group.
      if (error === undefined) {
        throw new NoLeaderError(`Another group has just taken over ${this.init.namespace}, and this client has followed it: try again`)
      }
      // A peer that has erased an encrypted namespace cannot read the request.
      await this.#group.refused(peer, error, keys !== undefined && signal?.aborted !== true, { timeoutMs: attemptMs })
      if (error instanceof NamespaceDeletedError && this.init.options.binding !== undefined && !this.#group.isDeleted) {
        this.routing.failed(peer, true)
        throw new NoLeaderError(`Peer ${peer.toString()} says that a group of ${this.init.namespace} was deleted, and this client asks ` +
          'other peers: try again')
      }
      this.#learn(peer, error, signal)
      // The address that the caller gave may be newer than those that this node knows.
      if (at !== undefined && error instanceof RequestLostError) this.#finder.search(at)
      if (anyone === 'same' && signal?.aborted !== true) this.routing.pickAnother()
      if (error instanceof BusyError && waitMs > 0) await this.#backOff(peer, remainingMs, signal)
      // A write that may have been done before the deletion or the close keeps its outcome.
      const mayBeDone = error instanceof RequestLostError || (error instanceof RaftMeshError && error.outcome === 'unknown')
      if (!mayBeDone || (!write && this.#closing.signal.aborted)) this.#checkOpen()
      throw options.explain?.(error, peer) ?? error
    }
  }

  /** Asks a peer for a recent index. If that peer refuses, the write goes on without one, and meets the refusal itself. */
  async #refreshIndex (peer: PeerId, remainingMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.#refreshing ??= this.#askForGroup(peer, this.init.options.attemptMs, {}).catch((error: unknown) => {
      if (!(error instanceof RequestLostError || error instanceof UnreachableError)) return
      this.#learn(peer, error, undefined)
      throw error
    }).finally(() => { this.#refreshing = undefined })
    const late = (): Error => new RequestLostError(`peer ${peer.toString()} did not answer in time`, false)
    await bounded(this.#refreshing, { deadlines: this.#sender.deadlines, ms: remainingMs, signal, late })
  }

  /** Sends a copy of a request. If that is safe, the wait for it ends on evidence that another peer would do better. */
  #send (
    sending: Sending<unknown>, peer: PeerId, body: RequestBody, limits: SendOptions, options: ClientRequestOptions
  ): Promise<Response> {
    const { port, clock } = this.init
    if (port.watch === undefined || options.at !== undefined) return port.request(peer, body, limits)
    const isMovable = mayMove(body, options.write === true)
    if (isMovable && this.routing.size > 1) body.movable = true
    const sentAt = clock.now()
    const sent = sending.left?.at(peer) ?? port.request(peer, body, limits)
    return port.watch.during(peer, sending.left?.race(sent) ?? sent, () => {
      if (!this.#shouldLeave(peer, (options.anyone ?? false) === false ? sentAt : Infinity) || !isMovable) return undefined
      if (body.propose !== undefined) neverFree(body.propose.command)
      sending.left ??= new LeftCopies()
      sending.left.add(peer, sent)
      return new PeerLeftError(peer, this.routing.isSilent(peer), sent)
    })
  }

  /** Returns whether a peer is silent or was deposed after `sentAt`, and another one can be used. Searches for one if there is none. */
  #shouldLeave (peer: PeerId, sentAt: number): boolean {
    const { routing } = this
    if (this.signal.aborted || !(routing.isSilent(peer) || routing.isDeposedSince(peer, sentAt))) return false
    if (routing.hasBetterThan(peer)) return true
    if (routing.isSilent(peer)) this.#searchAgain()
    return false
  }

  /** Looks for peers besides the known ones, which do not serve. Many requests may call it at once. */
  #searchAgain (): void {
    const now = this.init.clock.now()
    if (now - this.#searchedAt < SEARCH_AGAIN_MS || this.signal.aborted) return
    this.#searchedAt = now
    this.#finder.search()
    this.#askProgram()
  }

  /** Delays a long poll that was refused. The more polls are refused, the longer each one waits, so their rate hardly grows. */
  async #backOff (peer: PeerId, remainingMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { clock, random } = this.init
    this.routing.busy(peer)
    try {
      await pause(clock, Math.min(random() * ++this.#refusedPolls * REFUSED_POLL_MS, remainingMs), signal ?? this.signal)
    } finally {
      this.#refusedPolls--
    }
  }

  /** Follows the group of a peer if it has replaced this client's group. Otherwise returns the error for the refused request. */
  async #followNewGroup (peer: PeerId, refusal: ForeignClusterError, options: SendOptions): Promise<RaftMeshError | undefined> {
    try {
      const relation = await this.#group.follow(peer, options)
      // No ForeignClusterError, which ends watches and consumers: the client may still follow.
      if (relation === 'claimant') return new UnavailableError(this.#group.describeClaim(peer))
      return relation === 'own' ? undefined : refusal
    } catch (cause) {
      return new UnavailableError(`Peer ${peer.toString()} is in another group of ${this.init.namespace}, and did not say whether that ` +
        `group has replaced this client's (${asError(cause).message}): try again`, { cause })
    }
  }

  #avoidIfOverdue (peer: PeerId, sent: Promise<Response>, ms: number): Promise<Response> {
    let onEnd: (() => void) | undefined
    const timer = this.init.clock.setTimer(ms, () => { onEnd = this.routing.overdue(peer) })
    return sent.finally(() => {
      timer.cancel()
      onEnd?.()
    })
  }

  /** The first peer that responds decides which group this client belongs to. */
  async #meetGroup (peer: PeerId, timeoutMs: number, options: ClientRequestOptions): Promise<void> {
    try {
      await this.#askForGroup(peer, timeoutMs, options)
      this.routing.served(peer)
      // The client needs the addresses of the other members before this one fails.
      if (peer.toString() !== this.init.self) this.#finder.refresh(peer)
    } catch (err) {
      this.#learn(peer, err, options.signal)
      this.#checkOpen()
      if (!(err instanceof NamespaceDeletedError)) throw err
      // Another peer may have a newer group of this name.
      this.#group.isNameDeleted = true
      this.routing.failed(peer, true)
      throw new UnknownNamespaceError(err.message, { cause: err })
    }
  }

  async #askForGroup (peer: PeerId, timeoutMs: number, { signal, at }: ClientRequestOptions): Promise<void> {
    const learning = this.#group.learn(peer, { timeoutMs, signal, keys: this.init.options.keys })
    // `false`: the caller's own request has not been sent.
    const whyLeave = (): Error | undefined => at === undefined && this.#shouldLeave(peer, Infinity)
      ? new RequestLostError(`peer ${peer.toString()} has gone silent`, false)
      : undefined
    await (this.init.port.watch?.during(peer, learning, whyLeave) ?? learning)
  }

  #pick (waits: boolean, anyone: boolean | 'same', at?: PeerId | Multiaddr): PeerId | undefined {
    if (at !== undefined) {
      const peer = peerOfAddress(at)
      return this.routing.knows(peer) ? peer : undefined
    }
    if (anyone === 'same') return this.routing.pickSame()
    if (anyone) return this.routing.pickAny()
    return waits ? this.routing.pickToWait() : this.routing.pick()
  }

  #learn (peer: PeerId, error: unknown, signal: AbortSignal | undefined): void {
    if (!(error instanceof RaftMeshError) || signal?.aborted === true) return
    this.routing.note(peer, error.message)
    if (hasHint(error, 'no-leader')) {
      if (this.routing.leaderless(peer)) this.#searchAgain()
      // Its leader may be out of this client's reach too, and the request must not wait a second time there.
      else for (const other of this.routing.membersBesides(peer)) this.init.port.watch?.probeSoon(other)
    } else if (error instanceof NotLeaderError) {
      if (error.leader !== undefined) this.routing.hasLeader(peer)
      if (error.leader !== undefined && error.leader !== peer.toString()) this.#follow(error.leader, peer)
      else this.routing.noLeader(peer)
    } else if (error instanceof UnknownNamespaceError || error instanceof ForeignClusterError) this.routing.failed(peer, true)
    else if (isFailure(error)) this.routing.failed(peer)
    if (isFailure(error) || (error instanceof NotLeaderError && error.leader === undefined)) this.#group.doubt()
    if (error instanceof ForeignClusterError) this.routing.metForeign(error)
    else if (rankOf(error) === RANK.member) this.routing.groupResponded()
  }

  /**
   * Switches to the leader that a member named, as soon as there is a connection to it. Until then, that member forwards the requests.
   * Without the leader's address, requests to it would all wait for a search of the DHT.
   */
  #follow (name: string, via: PeerId): void {
    const now = this.init.clock.now()
    if ((this.#following?.name === name && now < this.#following.until) || this.routing.leader?.toString() === name) return
    const leader = peerIdOrNone(name)
    if (leader === undefined) return
    this.#following = { name, until: now + FOLLOW_AGAIN_MS }
    this.#finder.reach(leader, via).then(reached => {
      if (!reached) return
      this.routing.leads(leader)
      this.onShortcut?.()
    }, () => { /* the member goes on forwarding */ })
  }

  async #find (ms: number, signal: AbortSignal | undefined, at?: PeerId | Multiaddr): Promise<PeerId> {
    const { clock } = this.init
    const until = clock.now() + ms
    for (;;) {
      this.#checkOpen()
      const peer = this.#pick(false, false, at)
      if (peer !== undefined) return peer
      const left = until - clock.now()
      const isGone = this.#group.isNameDeleted && this.#group.id === undefined
      if (isGone && (left <= 0 || ms - left >= NEWER_GROUP_MS)) throw deletedError(this.init.namespace)
      if (left <= 0) {
        throw this.#nobodyFound(at === undefined ? undefined : peerOfAddress(at))
      }
      if (at === undefined) this.#outage?.failed(clock.now(), false, () => this.#nobodyFound(undefined).message)
      this.#finder.search(at)
      this.#askProgram()
      // The wait ends as soon as the search finds a peer. Failed steps of the search are repeated after it.
      await this.routing.change(Math.min(left, 500), signal)
    }
  }

  #askProgram (): void {
    const { clock, options: { findPeers, requestMs } } = this.init
    if (findPeers === undefined) return
    this.#lookups ??= new SearchSteps(clock)
    this.#lookups.start('findPeers', async () => {
      try {
        const peers = await limited(clock, requestMs, this.signal, async signal => await findPeers({ signal }))
        this.#group.found(peers)
        for (const peer of peers) this.#finder.search(peer)
      } catch (cause) {
        if (cause instanceof NamespaceDeletedError) this.setDeleted()
        throw new Error(`has failed: ${asError(cause).message}`, { cause })
      }
    })
  }

  #nobodyFound (at: PeerId | undefined): NoPeerError {
    const report = [this.#finder.report(), this.#lookups?.report() ?? ''].filter(part => part !== '').join('; ')
    const details = report === '' ? '' : ` (${report})`
    if (at !== undefined) {
      const advice = this.#group.trusts(at)
        ? 'check that it runs, and give the client its address'
        : "it is neither in the client's option peers nor a member that those have named"
      return new NoPeerError(`Peer ${at.toString()} cannot be reached, or is no member of ${this.init.namespace}${details}: ${advice}`)
    }
    if (this.init.options.trust === 'named') {
      return new NoPeerError(`No peer that this client trusts can be reached and serves ${this.init.namespace}${details}: ` +
        'it uses only the peers in its option peers, and the members that they name. Check that these run, or name more members')
    }
    return new NoPeerError(`No reachable peer serves ${this.init.namespace}${details}: check that the node is connected to the mesh ` +
      "(bootstrap addresses, or the client's option peers) and that members are running")
  }

  #checkOpen (): void {
    if (this.#group.isDeleted) throw deletedError(this.init.namespace)
    if (this.#closing.signal.aborted) throw this.#closed()
  }

  #closed (): HandleClosedError {
    return new HandleClosedError(`The client of ${this.init.namespace} is closed: create another one with node.services.raft.client()`)
  }
}

/** Whether the error means that the peer itself cannot serve requests now. */
function isFailure (error: RaftMeshError): boolean {
  const kinds = [RequestLostError, NoLeaderError, UnavailableError, EncryptionKeyError, StoreCorruptError, StoreIOError]
  return kinds.some(kind => error instanceof kind) || error.name === 'ClosedError' || error.outcome === 'unknown'
}
