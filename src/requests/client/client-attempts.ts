import {
  BusyError, ForeignClusterError, NamespaceDeletedError, NoLeaderError, NotLeaderError, RaftMeshError, UnknownNamespaceError
} from '../../errors.js'
import { bounded, pause } from '../../base/async/signals.js'
import { blamesPeer, meaningOf, RANK } from '../../base/failures.js'
import { mayMove, peerTimeout } from '../protocol/requests.js'
import { checkSameGroup, PeerLeftError } from '../protocol/retry.js'
import { hasHint, neverFree, RequestLostError, UnreachableError } from '../../wire/index.js'
import { followSuccessor } from './successor.js'
import { parseView } from '../protocol/list-view.js'
import type { PeerId } from '@libp2p/interface'
import type { CommittedIndex } from './committed-index.js'
import type { PeerSearch } from './peer-search.js'
import type { Action, ClientRequestOptions, Read, RequestParts } from './request-types.js'
import type { RepeatedWrite, WriteSender } from '../protocol/repeated-write.js'
import type { SendOptions } from '../protocol/requests.js'
import type { Propose, RequestBody, Response, WriteId } from '../../wire/index.js'

/** Longest pause of a refused long poll for each one that pauses, in ms. */
const REFUSED_POLL_MS = 10

/** A request with all its attempts. */
export interface Sending<T> {
  readonly action: Action
  readonly read: Read<T>
  readonly options: ClientRequestOptions
  readonly copies: RepeatedWrite | undefined
  /** The log index in the response to a write, or 0. */
  index: number
  left?: LeftCopies
  hasFailed?: boolean
}

/**
 * The copies of one request at the peers that it has left. They may still bring the response, so a peer that was only blocked for a while
 * does not begin anew, and gets no second copy.
 */
class LeftCopies {
  readonly #responses = new Map<string, Promise<Response>>()

  add (peer: PeerId, response: Promise<Response>): void {
    this.#responses.set(peer.toString(), response)
    response.catch(() => { this.#responses.delete(peer.toString()) })
  }

  at (peer: PeerId): Promise<Response> | undefined { return this.#responses.get(peer.toString()) }

  /** Settles like `latest`, unless an earlier copy succeeds first. */
  race (latest: Promise<Response>): Promise<Response> {
    return Promise.race([latest, Promise.any(this.#responses.values()).catch(async () => await latest)])
  }
}

/** Makes the single attempts of a client's requests. The routing learns from each response, or from its absence, which peer to use next. */
export class ClientAttempts {
  /** The request for a fresh `committed`. Writes share it, so they keep their order. */
  #refreshing: Promise<void> | undefined
  #refusedPolls = 0

  constructor (
    private readonly parts: RequestParts, private readonly search: PeerSearch, private readonly committed: CommittedIndex,
    private readonly sender: WriteSender
  ) {}

  /** Sends a request to one peer. */
  async attempt<T> (sending: Sending<T>, remainingMs: number): Promise<T> {
    const { copies, options } = sending
    const { signal, at } = options
    const { group, checkOpen, init: { clock, namespace, options: { attemptMs } } } = this.parts
    const endsAt = clock.now() + remainingMs
    checkOpen()
    this.search.finder.used?.()
    // A lone member of the old group would keep a write until the timeout, in the hope of a leader.
    if (group.isLeaving && at === undefined) {
      throw new NoLeaderError(`Another group claims to replace this client's group of ${namespace}, and the client is ` +
        'asking its members: try again')
    }
    const holder = at === undefined ? parseView(sending.action.scan?.view)?.holder : undefined
    const known = this.parts.routing.pickIfWorking(holder) ?? this.search.pick(options, sending.hasFailed)
    if (known === undefined || group.id === undefined) copies?.holdLater()
    const peer = known ?? await this.search.find(remainingMs, signal, at)
    if (group.id === undefined) {
      await this.meetGroup(peer, Math.min(remainingMs, attemptMs), options)
      return await this.attempt(sending, endsAt - clock.now())
    }
    if (copies?.needsIndex === true && (this.#refreshing !== undefined || !this.committed.isFresh(group.hexId))) {
      await this.#refreshIndex(peer, endsAt - clock.now(), signal)
      checkOpen()
    }
    if (copies?.mustWait(peer.toString()) === true) {
      await copies.turn(endsAt - clock.now(), signal)
      return await this.attempt(sending, endsAt - clock.now())
    }
    const { hexId: clusterId, id } = group
    checkSameGroup(namespace, options.clusterId, clusterId)
    const once = copies?.begin({ peer: peer.toString(), clusterId, committed: this.committed.of(clusterId) })
    try {
      const response = await this.#request(sending, peer, once, endsAt - clock.now())
      sending.index = response.proposed?.index ?? 0
      this.committed.written(clusterId, sending.index)
      const answer = sending.read(response, peer)
      this.#served(peer, response, id, options)
      return answer
    } catch (error) {
      sending.hasFailed = true
      throw await this.#failed(peer, error, remainingMs, options)
    }
  }

  /** The first peer that responds decides which group this client belongs to. */
  async meetGroup (peer: PeerId, timeoutMs: number, options: ClientRequestOptions): Promise<void> {
    try {
      await this.#askForGroup(peer, timeoutMs, options)
      this.parts.routing.served(peer)
      // The client needs the addresses of the other members before this one fails.
      if (peer.toString() !== this.parts.init.self) this.search.finder.refresh(peer)
    } catch (err) {
      this.#learn(peer, err, options.signal)
      this.parts.checkOpen()
      if (!(err instanceof NamespaceDeletedError)) throw err
      // Another peer may have a newer group of this name.
      this.parts.group.isNameDeleted = true
      throw new UnknownNamespaceError(err.message, { cause: err })
    }
  }

  async #askForGroup (peer: PeerId, timeoutMs: number, { signal, at }: ClientRequestOptions): Promise<void> {
    const learning = this.parts.group.learn(peer, { timeoutMs, signal, keys: this.parts.init.options.keys })
    // `false`: the caller's own request has not been sent.
    const whyLeave = (): Error | undefined => at === undefined && this.#shouldLeave(peer, Infinity)
      ? new RequestLostError(`peer ${peer.toString()} has gone silent`, false)
      : undefined
    await (this.parts.init.port.watch?.during(peer, learning, whyLeave) ?? learning)
  }

  #request (sending: Sending<unknown>, peer: PeerId, once: WriteId | undefined, remainingMs: number): Promise<Response> {
    const { action, options } = sending
    const { signal, write = false, waitMs = 0, overdueMs } = options
    const { group, init: { namespace, options: { attemptMs, keys, accessToken } } } = this.parts
    // A read that gets no response is sent to another peer. A write stays at a peer that is only slow, or an overload would feed itself.
    const readMs = overdueMs === undefined ? attemptMs + waitMs : Infinity
    const writeMs = once === undefined ? options.attemptMs ?? Infinity : Infinity
    const timeoutMs = Math.min(remainingMs, write ? writeMs : readMs)
    const body: RequestBody = { namespace, clusterId: group.id, forwarded: false, timeoutMs: peerTimeout(timeoutMs), ...action }
    if (once !== undefined) body.propose = { ...action.propose as Propose, once, round: this.sender.order.round }
    if (accessToken !== undefined) body.accessToken = accessToken
    const limits = { timeoutMs, connectMs: Math.min(timeoutMs, attemptMs), downloadMs: write ? timeoutMs : remainingMs, signal, keys }
    const sent = this.#send(sending, peer, body, limits)
    return overdueMs === undefined ? sent : this.#avoidIfOverdue(peer, sent, Math.min(overdueMs, attemptMs))
  }

  /** Sends a copy of a request. If that is safe, the wait for it ends on evidence that another peer would do better. */
  #send (sending: Sending<unknown>, peer: PeerId, body: RequestBody, limits: SendOptions): Promise<Response> {
    const { options } = sending
    const { port, clock } = this.parts.init
    const request = (): Promise<Response> => options.outgoing?.send(port, peer, body, limits) ?? port.request(peer, body, limits)
    if (port.watch === undefined || options.at !== undefined) return request()
    const isMovable = mayMove(body, options.write === true)
    if (isMovable && this.parts.routing.size > 1) body.movable = true
    const sentAt = clock.now()
    const sent = sending.left?.at(peer) ?? request()
    return port.watch.during(peer, sending.left?.race(sent) ?? sent, () => {
      if (!this.#shouldLeave(peer, (options.anyone ?? false) === false ? sentAt : Infinity) || !isMovable) return undefined
      if (body.propose !== undefined) neverFree(body.propose.command)
      sending.left ??= new LeftCopies()
      sending.left.add(peer, sent)
      return new PeerLeftError(peer, this.parts.routing.isSilent(peer), sent)
    })
  }

  /** Returns whether a peer is silent or was deposed after `sentAt`, and another one can be used. Searches for one if there is none. */
  #shouldLeave (peer: PeerId, sentAt: number): boolean {
    const { routing } = this.parts
    if (this.parts.signal.aborted || !(routing.isSilent(peer) || routing.isDeposedSince(peer, sentAt))) return false
    if (routing.hasBetterThan(peer)) return true
    if (routing.isSilent(peer)) this.search.searchAgain()
    return false
  }

  #avoidIfOverdue (peer: PeerId, sent: Promise<Response>, ms: number): Promise<Response> {
    let onEnd: (() => void) | undefined
    const timer = this.parts.init.clock.setTimer(ms, () => { onEnd = this.parts.routing.overdue(peer) })
    return sent.finally(() => {
      timer.cancel()
      onEnd?.()
    })
  }

  /** `asked`: the id of the group that the request has named. */
  #served (peer: PeerId, { leader }: Response, asked: Uint8Array, { anyone = false, at }: ClientRequestOptions): void {
    const { routing, group, outage, init } = this.parts
    routing.served(peer, anyone !== false)
    if (at === undefined) outage?.served(anyone === false)
    if (asked === group.id) init.options.binding?.served(peer)
    // While the client uses one member, all others that it knows could be replaced one by one.
    if (group.isPinned) this.search.finder.refresh(peer)
    if (leader !== undefined) this.search.follow(leader, peer)
  }

  /** Learns from the failure of an attempt. Returns or throws the error for the retry loop. */
  async #failed (peer: PeerId, failure: unknown, remainingMs: number, options: ClientRequestOptions): Promise<unknown> {
    const { signal, write = false, waitMs = 0, anyone, at } = options
    const { routing, group, init: { namespace, options: { attemptMs: timeoutMs, keys, binding } } } = this.parts
    const isForeign = failure instanceof ForeignClusterError
    const error = isForeign ? await followSuccessor(this.parts, peer, failure, { timeoutMs, signal, keys }) : failure
    // The peer did nothing, and the next attempt names the right group.
    if (error === undefined) {
      return new NoLeaderError(`Another group has just taken over ${namespace}, and this client has followed it: try again`)
    }
    // A peer that has erased an encrypted namespace cannot read the request.
    await group.refused(peer, error, keys !== undefined && signal?.aborted !== true, { timeoutMs })
    if (error instanceof NamespaceDeletedError && binding !== undefined && !group.isDeleted) {
      routing.failed(peer, true)
      return new NoLeaderError(`Peer ${peer.toString()} says that a group of ${namespace} was deleted, and this client asks ` +
        'other peers: try again')
    }
    this.#learn(peer, error, signal)
    // The address that the caller gave may be newer than those that this node knows.
    if (at !== undefined && error instanceof RequestLostError) this.search.finder.search(at)
    if (anyone === 'same' && signal?.aborted !== true) routing.pickAnother()
    if (error instanceof BusyError && waitMs > 0) await this.#backOff(peer, remainingMs, signal)
    // A write that may have been done before the deletion or the close keeps its outcome.
    const mayBeDone = error instanceof RequestLostError || (error instanceof RaftMeshError && error.outcome === 'unknown')
    if (!mayBeDone || (!write && this.parts.signal.aborted)) this.parts.checkOpen()
    return options.explain?.(error, peer) ?? error
  }

  #learn (peer: PeerId, error: unknown, signal: AbortSignal | undefined): void {
    if (!(error instanceof RaftMeshError) || signal?.aborted === true) return
    const { routing, group, init: { port } } = this.parts
    const meaning = meaningOf(error)
    routing.note(peer, error)
    if (hasHint(error, 'no-leader')) {
      if (routing.leaderless(peer)) this.search.searchAgain()
      // Its leader may be out of this client's reach too, and the request must not wait a second time there.
      else for (const other of routing.membersBesides(peer)) port.watch?.probeSoon(other)
    } else if (error instanceof NotLeaderError) {
      if (error.leader !== undefined) routing.hasLeader(peer)
      if (error.leader !== undefined && error.leader !== peer.toString()) this.search.follow(error.leader, peer)
      else routing.noLeader(peer)
    } else if (meaning.peer !== 'works') routing.failed(peer, meaning.peer === 'stranger')
    if (blamesPeer(error) || (error instanceof NotLeaderError && error.leader === undefined)) group.doubt()
    if (error instanceof ForeignClusterError) routing.metForeign(error)
    else if (meaning.rank === RANK.member) routing.groupResponded()
  }

  /** Asks a peer for a recent index. If that peer refuses, the write goes on without one, and meets the refusal itself. */
  async #refreshIndex (peer: PeerId, remainingMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.#refreshing ??= this.#askForGroup(peer, this.parts.init.options.attemptMs, {}).catch((error: unknown) => {
      if (!(error instanceof RequestLostError || error instanceof UnreachableError)) return
      this.#learn(peer, error, undefined)
      throw error
    }).finally(() => { this.#refreshing = undefined })
    const late = (): Error => new RequestLostError(`peer ${peer.toString()} did not answer in time`, false)
    await bounded(this.#refreshing, { deadlines: this.sender.deadlines, ms: remainingMs, signal, late })
  }

  /** Delays a long poll that was refused. The more polls are refused, the longer each one waits, so their rate hardly grows. */
  async #backOff (peer: PeerId, remainingMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { clock, random } = this.parts.init
    this.parts.routing.busy(peer)
    try {
      await pause(clock, Math.min(random() * ++this.#refusedPolls * REFUSED_POLL_MS, remainingMs), signal ?? this.parts.signal)
    } finally {
      this.#refusedPolls--
    }
  }
}
