import { NoLeaderError, NotLeaderError, UnavailableError } from '../../errors.js'
import { meaningOf } from '../../base/failures.js'
import { peerIdOf, RequestLostError } from '../../wire/index.js'
import { bounded } from '../../base/async/signals.js'
import { allMembers, peerPart } from '../protocol/group-view.js'
import { mayMove, peerTimeout, requireField } from '../protocol/requests.js'
import { PeerLeftError } from '../protocol/retry.js'
import { CutOffError } from '../../base/request-errors.js'
import type { Log } from '../../base/log.js'
import type { RequestAction, RequestOptions } from '../protocol/leader-call.js'
import type { MemberView } from '../../member/context/member-state.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { NodeContext } from '../../member/context/node-context.js'
import type { Timer } from '../../base/async/clock.js'
import type { RequestBody, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** Members that one search sends a request to. */
const MAX_ASKED = 16
/** How long a member that cannot reach the leader uses an intermediary before it tries the leader again. */
const RETRY_LEADER_MS = 10_000
/** Part of the election timeout after which the leader counts as lost, if writes have ids. It leaves time for one round of an election. */
const PART_WITH_IDS = 2 / 3

export interface WaitLimits {
  readonly ms: number
  readonly signal?: AbortSignal
  readonly late: () => Error
  /** Called after each election timeout without a response. It throws to end the wait. */
  readonly check?: () => void
}

export interface LeaderRouteInit {
  readonly member: MemberView
  readonly node: Pick<NodeContext, 'self' | 'clock' | 'deadlines' | 'random' | 'port'>
  readonly options: Pick<ResolvedJoinOptions, 'timings'>
  readonly log: Log
  /** Returns whether the writes of the group are safe to repeat. */
  readonly takesIds: () => boolean
  /** Called when the leader counts as lost, and again if Raft loses it only later: the member is cut off from then on. */
  readonly onLost: () => void
}

/**
 * How this member reaches the leader: directly, or through another member (the intermediary) while it cannot.
 *
 * The leader counts as lost once it could not be used for an election timeout. The delay matters: by then the other members have noticed a
 * leader that died as well. An intermediary that still believed in it would send writes to a dead node, and their outcome would be unknown.
 * Writes with ids need no such delay, so they wait less, and take an intermediary as soon as the leader is silent.
 */
export class LeaderRoute {
  #lost = false
  #lastLeader: PeerId | undefined
  #intermediary: PeerId | undefined
  #timer: Timer | undefined
  /** When {@link #timer} fires. */
  #lostAt = 0
  #searching = false
  #searchAgainAt = -Infinity
  #hasSearchedInVain = false
  /** Number of requests that the leader should answer soon. */
  #unanswered = 0
  #overdue: Timer | undefined
  /** Number of forwarded writes that wait for their response. */
  #writes = 0
  #onWritesAnswered: (() => void) | undefined

  constructor (private readonly init: LeaderRouteInit) {}

  /** Whether this member has followed no leader for about an election timeout. Its own state may be out of date then, and stay so. */
  get isCutOff (): boolean { return this.#lost && this.#leader === undefined }

  /** Time for which {@link isCutOff} has been true, in ms. */
  get cutOffMs (): number { return this.isCutOff ? this.init.node.clock.now() - this.#lostAt : 0 }

  /** Whether the last search since the loss of the leader has found no member that follows one. */
  get hasSearchedInVain (): boolean { return this.#hasSearchedInVain }

  /** See `CommandPort.slowPathBytes`. */
  get slowPathBytes (): number {
    const peer = this.#intermediary ?? this.#leader
    return (peer && this.init.node.port.slowPathBytes?.(peer)) ?? Infinity
  }

  /** The intermediary, while one is in use. */
  get servedThrough (): PeerId | undefined { return this.#intermediary }

  /** Whether the leader is silent here, and another member reaches it. Raft may still get its heartbeats. May start a search. */
  get avoidsSilentLeader (): boolean {
    const leader = this.#leader
    return leader !== undefined && this.#isSilent(leader) && this.peer?.equals(leader) === false
  }

  /** The peer that gets requests for the leader. Undefined while none is known. Starts a search if that may help. */
  get peer (): PeerId | undefined {
    if (!this.#needsIntermediary) return this.#leader
    if (this.#intermediary === undefined || this.#leader !== undefined) this.#search()
    return this.#intermediary ?? this.#leader
  }

  /** Sends a request to the leader, or to the intermediary. Its outcome decides where the next request goes. */
  async send (
    peer: PeerId, { action, write }: { action: RequestAction, write: boolean }, { timeoutMs, origin, signal, outgoing }: RequestOptions
  ): Promise<Response> {
    const { member: { namespace, groupId }, node, options: { timings } } = this.init
    const isIndirect = peer === this.#intermediary
    const isMovable = mayMove(action, write)
    const body: RequestBody = {
      namespace, clusterId: groupId, forwarded: true, timeoutMs: peerTimeout(timeoutMs),
      ...(isIndirect ? { relayed: true, movable: isMovable } : {}),
      ...(origin === undefined ? {} : { origin }),
      ...action
    }
    const limits = { timeoutMs, signal, connectMs: timings.electionMs }
    const sent = outgoing?.send(node.port, peer, body, limits) ?? node.port.request(peer, body, limits)
    // A wait for live messages or items is a long poll, and a check may take minutes, so their responses are never overdue.
    if (!isIndirect && action.listen === undefined && action.waitForItems === undefined && action.verify === undefined) this.#expect(sent)
    if (write) this.#writes++
    try {
      const late = (): Error => new UnavailableError(`${peer.toString()} did not answer in time`)
      const whyLeave = (): Error | undefined => this.#whyLeave(peer, isIndirect, sent)
      const watched = (isMovable ? node.port.watch?.during(peer, sent, whyLeave) : undefined) ?? sent
      const response = write || isIndirect ? await watched : await this.whileHeard(watched, { ms: timeoutMs, late })
      if (!isIndirect) this.reached()
      return response
    } catch (error) {
      // The way to the leader has changed already if the leader was left.
      if (signal?.aborted !== true && (isIndirect || !(error instanceof PeerLeftError))) this.refused(peer, error)
      if (error instanceof CutOffError) throw new NoLeaderError(error.message, { cause: error })
      throw error
    } finally {
      if (write && --this.#writes === 0) this.#onWritesAnswered?.()
    }
  }

  /** An intermediary notices a new leader by itself, so it is left only for its own silence. */
  #whyLeave (peer: PeerId, isIndirect: boolean, sent: Promise<Response>): Error | undefined {
    const isSilent = this.#isSilent(peer)
    return (isIndirect ? isSilent : this.peer?.equals(peer) === false) ? new PeerLeftError(peer, isSilent, sent) : undefined
  }

  #isSilent (peer: PeerId): boolean { return this.init.node.port.watch?.isSilent(peer, this.#graceMs) === true }

  /** Resolves once all forwarded writes have their responses, or after `ms`. Call it only once, when the member is closed. */
  async whenWritesAnswered (ms: number): Promise<void> {
    if (this.#writes === 0 || ms <= 0) return
    const answered = new Promise<void>(resolve => { this.#onWritesAnswered = resolve })
    await bounded(answered, { deadlines: this.init.node.deadlines, ms })
  }

  /** Raft follows this leader now, or none. */
  follows (leader: PeerId | undefined): void {
    this.#lastLeader = leader ?? this.#lastLeader
    if (leader !== undefined) this.reset()
    else if (this.#lost) this.init.onLost()
    else this.#failed()
  }

  /** The leader has answered a request. This says nothing about the next request if Raft has lost that leader since. */
  reached (): void { if (this.#leader !== undefined) this.reset() }

  /** Forgets that the leader was out of reach. */
  reset (): void {
    if (this.#timer === undefined && !this.#lost && this.#intermediary === undefined) return
    this.stop()
    if (this.#intermediary !== undefined) {
      this.init.log('reaches the leader again, and no longer sends requests through %p', this.#intermediary)
    }
    this.#intermediary = undefined
    this.#lost = this.#hasSearchedInVain = false
    this.#searchAgainAt = -Infinity
  }

  /** A request to `peer` failed. */
  refused (peer: PeerId, error: unknown): void {
    const isAway = ['away', 'stranger'].includes(meaningOf(error).peer)
    if (this.#intermediary?.equals(peer) === true) {
      if (!isAway && !(error instanceof NotLeaderError)) return
      this.init.log('%p does not serve this member any more: %s', peer, (error as Error).message)
      this.#intermediary = undefined
      this.#searchAgainAt = Math.min(this.#searchAgainAt, this.init.node.clock.now() + this.#graceMs / 4)
      return
    }
    if (isAway) this.#failed()
    if (isAway || error instanceof NotLeaderError) this.#wakeQuietGroup()
  }

  /** Watches a request to the leader that is no long poll. While its response is overdue, the group does not stay quiet. */
  #expect (response: Promise<unknown>): void {
    if (this.#unanswered++ === 0) this.#checkLater()
    const settled = (): void => { if (--this.#unanswered === 0) this.#overdue?.cancel() }
    response.then(settled, (error: unknown) => {
      settled()
      // Callers may give up every request before it is overdue.
      if (error instanceof RequestLostError) this.#wakeQuietGroup()
    })
  }

  stop (): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  /** Resolves once there is a peer to send requests for the leader to: the leader, or a member that reaches it. */
  async whenServed (ms: number, { signal, origin }: Pick<RequestOptions, 'signal' | 'origin'>): Promise<PeerId> {
    const { member, node: { self } } = this.init
    return await member.until(() => {
      const { peer } = this
      return peer !== undefined && (member.leading || !peer.equals(self)) ? peer : undefined
    }, ms, signal, () => member.leaderless(origin), this.#graceMs / 2)
  }

  /** Resolves as `response` does. Rejects with CutOffError once this member is cut off, because the response may then never come. */
  async whileHeard<T extends object | number> (response: Promise<T>, { ms, signal, late, check }: WaitLimits): Promise<T> {
    const { clock, deadlines } = this.init.node
    const endsAt = clock.now() + ms
    for (;;) {
      const isLosing = this.#timer !== undefined && this.#leader === undefined
      const lookMs = isLosing ? Math.max(1, this.#lostAt - clock.now()) : this.#graceMs
      const result = await bounded(response, { deadlines, ms: Math.min(endsAt - clock.now(), lookMs), signal })
      if (result !== undefined) return result
      this.check()
      if (clock.now() >= endsAt) throw late()
      // A read waits on a link, and not for a request. But that link too may have died with this node's address.
      if (this.#leader !== undefined) this.init.node.port.watch?.probeSoon(this.#leader)
      if (!isLosing) check?.()
    }
  }

  /** @throws CutOffError */
  readonly check = (): void => {
    if (this.isCutOff) {
      throw new CutOffError(`This member of ${this.init.member.namespace} reaches no leader: others may know of changes that it does not`)
    }
  }

  get #needsIntermediary (): boolean {
    return this.#lost || (this.#lastLeader !== undefined && this.#isSilent(this.#lastLeader) && this.init.takesIds())
  }

  get #leader (): PeerId | undefined { return this.init.member.leader }
  get #graceMs (): number { return this.init.options.timings.electionMs }

  #failed (): void {
    if (this.#lost || this.#timer !== undefined || this.init.member.isStopping) return
    const ms = this.#graceMs * (this.init.takesIds() ? PART_WITH_IDS : 1)
    this.#lostAt = this.init.node.clock.now() + ms
    this.#timer = this.init.node.clock.setTimer(ms, () => {
      this.#timer = undefined
      this.#lost = true
      this.init.onLost()
    })
  }

  #checkLater (): void {
    this.#overdue = this.init.node.deadlines.add(this.#graceMs / 2, () => {
      if (this.init.member.isStopping) return
      this.#wakeQuietGroup()
      this.#checkLater()
    })
  }

  /**
   * Makes a quiet group check its leader. A quiet follower has no election timer, and forwarded requests do not pass through Raft. So it
   * would follow a leader that serves nobody for as long as the link to that node is up. A read starts the timer. A leader that works
   * confirms the read, and the group becomes quiet again.
   */
  #wakeQuietGroup (): void {
    const { member: { group }, log } = this.init
    if (group?.status().quiesced !== true) return
    group.readIndex().catch((error: Error) => { log('no leader has confirmed that it leads: %s', error.message) })
  }

  #search (): void {
    const { clock } = this.init.node
    const leader = this.#leader
    if (this.#searching || clock.now() < this.#searchAgainAt) return
    this.#searching = true
    // Raft still hears the leader, so perhaps only requests failed for a while.
    if (leader !== undefined) {
      this.#ask(leader).then(() => { if (this.#leader === leader) this.reached() }, () => { /* The next search tries again. */ })
    }
    // If no member knows a leader, callers that wait start the next search.
    this.#find().then(peer => { this.#found(peer) }, () => { this.#hasSearchedInVain = this.#lost }).finally(() => {
      this.#searching = false
      this.#searchAgainAt = clock.now() + (this.#intermediary === undefined ? this.#graceMs / 4 : RETRY_LEADER_MS)
    })
  }

  #found (peer: PeerId): void {
    this.#hasSearchedInVain = false
    // The leader was heard again meanwhile.
    if (!this.#needsIntermediary) return
    if (this.#leader?.equals(peer) === true) {
      this.reached()
    } else if (this.#intermediary === undefined) {
      this.init.log('cannot reach the leader, and sends requests through %p', peer)
      this.#intermediary = peer
    }
    this.init.member.wake()
  }

  /**
   * Returns the first member that answers and follows a leader. It gets a harmless request first, because a write that is sent into a
   * broken connection has an unknown outcome.
   */
  async #find (): Promise<PeerId> {
    const { member: { group }, node } = this.init
    const self = node.self.toString()
    const members = group === undefined ? [] : allMembers(group.status().configuration).map(peerPart)
    const peers = [...new Set(members)].filter(peer => peer !== self)
    const first = Math.floor(node.random() * peers.length)
    const asked = [...peers.slice(first), ...peers.slice(0, first)].slice(0, MAX_ASKED)
    return await Promise.any(asked.map(async peer => await this.#ask(peerIdOf(peer))))
  }

  async #ask (peer: PeerId): Promise<PeerId> {
    const { member: { namespace, groupId: clusterId }, node } = this.init
    const timeoutMs = this.#graceMs
    // If this node's address has changed, only a new connection helps.
    node.port.watch?.probeSoon(peer)
    const response = await node.port.request(peer, { namespace, clusterId, forwarded: false, timeoutMs, members: {} }, { timeoutMs })
    const list = requireField(response.memberList, 'a list of members', peer)
    if (list.leader === undefined || list.leader === node.self.toString()) throw new NoLeaderError(`${peer.toString()} follows no leader`)
    return peer
  }
}
