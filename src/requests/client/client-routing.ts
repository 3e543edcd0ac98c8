import { meaningOf, reasonOf } from '../../base/failures.js'
import { whenAborted } from '../../base/async/signals.js'
import { backoffMs } from '../../base/async/backoff.js'
import { listFirst } from '../../base/list-first.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { ForeignClusterError } from '../../errors.js'
import type { PeerId } from '@libp2p/interface'

/** How long a peer is not used after a failure. */
const REST = { minMs: 50, maxMs: 5_000 }
/** Maximum number of peers remembered. Bounded, because peers can name any number of others. */
const MAX_PEERS = 256
/** How long to send no long polls to a member that refused one because it was busy. */
const BUSY_MS = 1_000
/**
 * How long a member that failed gets no polls of watches, if there are others. If it hangs, it would delay a watch at each of its turns.
 */
const DISTRUST_MS = 30_000
/** How long the response of a peer in another group counts. The client asks that peer again much earlier, if it is still there. */
const FOREIGN_MS = 30_000
/** How long other members are preferred to one that has said that it has no leader. */
const LEADERLESS_MS = 5_000
/** Number of failures in a row after which the member that has the view of a list is given up. */
const HOLDER_TRIES = 2

interface PeerRecord {
  readonly id: PeerId
  readonly key: string
  /** Whether it has responded to a request about the namespace. */
  serving: boolean
  /** Whether the protocols that it supports say that it hosts the namespace. */
  hosting: boolean
  /** Number of failures since the last success. */
  failures: number
  /** Number of responses that the group had given when this peer failed last. */
  failedAfter?: number
  /** Gets no requests before this time (monotonic, ms). */
  restsUntil: number
  /** Gets no long polls before this time, see {@link BUSY_MS}. */
  busyUntil: number
  /** Gets no polls of watches before this time, see {@link DISTRUST_MS}. */
  distrustedUntil: number
  /** When it has said last that it has no leader, unless it has shown one since. */
  leaderlessAt: number
  /** When the client has heard that another member leads in its place. */
  deposedAt: number
  /** Number of renewals whose response is overdue, and is still waited for. */
  overdue: number
  /** Whether its group claims to have taken over the client's group. It gets no requests then. */
  claims: boolean
  /** Error of the last request, if it failed. `servedBefore`: for a response, the number of requests that were served before it. */
  problem?: { readonly message: string, readonly reason: string, readonly isLost?: boolean, readonly servedBefore?: number }
}

/** Maximum number of peers named in a report. */
const MAX_REPORTED = 8
/** A message with more characters, such as one with advice, is not repeated in a report. */
const LONG_MESSAGE = 200

/**
 * Chooses the peer for the next request: the leader for as long as it works, and otherwise the peer that worked last. It does no I/O. Its
 * caller reports which peers may serve the namespace, how each request went, and who the leader is.
 */
export class ClientRouting {
  readonly #records = new Map<string, PeerRecord>()
  readonly #waiting = new Set<() => void>()
  #leaderRecord: PeerRecord | undefined
  #current: PeerRecord | undefined
  /** The member that keeps this client's set of watches. */
  #watching: PeerRecord | undefined
  /** Counts polls of watches. Starts at a random number, so that the clients spread over the members. */
  #turn: number
  /** Counts the responses of the client's own group. */
  #responses = 0
  #served = 0
  /** The last refusal of another group since the client's own group responded. */
  #foreign: { readonly refusal: ForeignClusterError, readonly until: number } | undefined

  /** `trusts`: whether a peer may be used at all. `isSilent`: see `PeerWatching.isSilent`. */
  constructor (
    private readonly clock: Clock, random: () => number, private readonly trusts: (peer: PeerId) => boolean = () => true,
    readonly isSilent: (peer: PeerId) => boolean = () => false
  ) {
    this.#turn = Math.floor(random() * MAX_PEERS)
  }

  get leader (): PeerId | undefined { return this.#leaderRecord?.id }

  /** Number of known peers. */
  get size (): number { return this.#records.size }

  /** Adds a peer that may serve the namespace. */
  add (id: PeerId): void {
    if (this.#records.has(id.toString()) || this.#ensure(id) === undefined) return
    this.#wake()
  }

  /** Forgets the peers that are not trusted any more. */
  dropUntrusted (): void { this.keepOnly(this.trusts) }

  keepOnly (isKept: (peer: PeerId) => boolean): void {
    for (const record of [...this.#records.values()]) if (!isKept(record.id)) this.#drop(record)
  }

  knows (id: PeerId): boolean { return this.#records.has(id.toString()) }

  /** The peer is connected again, so it may be used at once. */
  seen (id: PeerId): void {
    const record = this.#records.get(id.toString())
    if (record === undefined) {
      this.add(id)
      return
    }
    record.restsUntil = 0
    record.claims = false
    this.#wake()
  }

  /** The peer is connected, and says that it hosts the namespace. */
  hosts (id: PeerId): void {
    const record = this.#ensure(id)
    if (record === undefined) return
    record.hosting = true
    this.seen(id)
  }

  forget (id: PeerId): void {
    const record = this.#records.get(id.toString())
    if (record !== undefined) this.#drop(record)
  }

  /** The peer has served a request. `poll`: any member could serve it, so it does not make this peer the one for other requests. */
  served (id: PeerId, poll = false): void {
    this.groupResponded()
    this.#served++
    // Hot path: nothing changes as long as the leader works.
    if (this.#leaderRecord?.id === id) {
      this.#leaderRecord.problem = undefined
      this.#leaderRecord.failures = 0
      return
    }
    const record = this.#ensure(id)
    if (record === undefined) return
    record.serving = true
    record.claims = false
    record.failures = 0
    record.leaderlessAt = -Infinity
    record.restsUntil = 0
    record.problem = undefined
    if (!poll) this.#current = record
  }

  /** Sends the next requests to this peer, in place of the leader and of the peer that served last. */
  prefer (id: PeerId): void {
    this.#leaderRecord = undefined
    this.served(id)
  }

  /** A member of the client's group has responded, perhaps with an error. */
  groupResponded (): void {
    this.#responses++
    this.#foreign = undefined
  }

  /** A peer is in another group of the same name, which has not taken over the client's group. */
  metForeign (refusal: ForeignClusterError): void { this.#foreign = { refusal, until: this.clock.now() + FOREIGN_MS } }

  /** The peer is in a group that claims to have taken over the client's group. It is not picked until it is {@link seen} again. */
  claims (id: PeerId, problem: string): void {
    const record = this.#ensure(id)
    if (record === undefined) return
    this.failed(id, true)
    record.claims = true
    record.problem = { message: problem, reason: problem }
  }

  claimants (): PeerId[] { return [...this.#records.values()].filter(record => record.claims).map(record => record.id) }

  /** Returns all peers that the client knows. */
  all (): PeerId[] { return [...this.#records.values()].map(record => record.id) }

  /** Returns the refusal of another group if only that group is left: every known peer has failed since the client's group responded. */
  onlyForeign (): ForeignClusterError | undefined {
    if (this.#foreign === undefined || this.clock.now() >= this.#foreign.until) return undefined
    for (const { failedAfter, claims } of this.#records.values()) if (!claims && failedAfter !== this.#responses) return undefined
    return this.#foreign.refusal
  }

  /** A member named the leader. This is only a hint, and another member may name another one. */
  leads (leader: PeerId): void {
    if (this.#leaderRecord?.key === leader.toString()) return
    const record = this.#ensure(leader)
    if (record === undefined) return
    record.claims = false
    record.leaderlessAt = -Infinity
    this.#leaderRecord = record
    this.#wake()
  }

  /** The peer said that it is not the leader and does not know the leader. */
  noLeader (id: PeerId): void {
    if (this.#leaderRecord?.key === id.toString()) this.#leaderRecord = undefined
  }

  /**
   * The peer has given a request back, because it has no leader. It gets no rest, since an election may end at any moment. Returns whether
   * it has said so before.
   */
  leaderless (id: PeerId): boolean {
    const record = this.#records.get(id.toString())
    if (record === undefined) return false
    const before = record.leaderlessAt
    this.#turnFrom(record)
    record.leaderlessAt = this.clock.now()
    return record.leaderlessAt - before < LEADERLESS_MS
  }

  /** The peer has named a leader. */
  hasLeader (id: PeerId): void {
    const record = this.#records.get(id.toString())
    if (record !== undefined) record.leaderlessAt = -Infinity
  }

  /** Another member leads in the place of this peer. */
  deposed (peer: string): void {
    const record = this.#records.get(peer)
    if (record !== undefined) record.deposedAt = this.clock.now()
  }

  isDeposedSince (id: PeerId, time: number): boolean { return (this.#records.get(id.toString())?.deposedAt ?? -Infinity) > time }

  /** Returns whether the next request would go to another peer, which is not silent. */
  hasBetterThan (id: PeerId): boolean {
    const next = this.pick()
    return next !== undefined && !next.equals(id) && !this.isSilent(next)
  }

  /** The peer did not respond, or could not serve the request. `gone`: it does not host the namespace. */
  failed (id: PeerId, gone = false): void {
    const record = this.#records.get(id.toString())
    if (record === undefined) return
    this.#turnFrom(record)
    record.serving = record.serving && !gone
    record.hosting = record.hosting && !gone
    record.failures++
    record.failedAfter = this.#responses
    record.distrustedUntil = this.clock.now() + DISTRUST_MS
    record.restsUntil = this.clock.now() + backoffMs(record.failures, REST)
  }

  /** Remembers the error of a request to the peer, for {@link report}. */
  note (id: PeerId, error: Error): void {
    const record = this.#records.get(id.toString())
    if (record === undefined) return
    const isLost = !meaningOf(error).isResponse
    const servedBefore = isLost || record.claims ? undefined : this.#served
    record.problem = { message: error.message, reason: reasonOf(error), isLost, servedBefore }
  }

  /** Describes the peers that failed last, for the error of a request that no peer could serve. That error names `stated`. */
  report (stated?: Error): string {
    // A response such as "has not formed yet" is outdated once the group has served a request.
    for (const record of this.#records.values()) if ((record.problem?.servedBefore ?? Infinity) < this.#served) record.problem = undefined
    const failed = [...this.#records.values()].filter(({ problem }) => problem !== undefined)
    const lines = failed.slice(0, MAX_REPORTED).map(({ key, problem: { message, reason } = { message: '', reason: '' } }) => {
      const isSame = (failed.length === 1 || message.length > LONG_MESSAGE) && stated !== undefined && reason === reasonOf(stated)
      return `peer ${key}: ${isSame ? 'the same' : message}`
    })
    const isAlone = failed.length > 1 && [...this.#records.values()].every(({ id, problem }) => problem?.isLost ?? this.isSilent(id))
    const hint = isAlone ? '; this client reaches none of them, so it may be the one that is cut off' : ''
    return listFirst(lines, MAX_REPORTED, '; ', failed.length) + hint
  }

  /** The response of the peer to a renewal is overdue. Call the returned function when that request has ended. */
  overdue (id: PeerId): () => void {
    const record = this.#records.get(id.toString())
    if (record === undefined) return () => {}
    if (record.overdue++ === 0) this.failed(id)
    return () => { record.overdue-- }
  }

  /** The peer refused a long poll because it was busy. */
  busy (id: PeerId): void {
    const record = this.#records.get(id.toString())
    if (record !== undefined) record.busyUntil = this.clock.now() + BUSY_MS
  }

  /**
   * Returns the peer for the next request: the leader, or else the peer that served last, one that served before, or one that may serve.
   * A silent peer comes last. Undefined if no peer is known, or all of them have failed a moment ago.
   */
  pick (): PeerId | undefined {
    const now = this.clock.now()
    const isReady = (record: PeerRecord): boolean => record.restsUntil <= now
    return this.#bestHeard(isReady, now) ?? this.#best(isReady)
  }

  /** Returns this peer, unless it is silent or has just failed several times. For requests that no other peer can serve as well. */
  pickIfWorking (peer: string | undefined): PeerId | undefined {
    const record = peer === undefined ? undefined : this.#records.get(peer)
    return record === undefined || record.claims || record.failures >= HOLDER_TRIES || this.isSilent(record.id) ? undefined : record.id
  }

  /** Returns this peer, unless it has failed lately or has no leader. For a peer that is only quicker than the usual one. */
  pickIfSound (peer: string | undefined): PeerId | undefined {
    const [record, now] = [this.#records.get(peer ?? ''), this.clock.now()]
    return record !== undefined && !record.claims && record.distrustedUntil <= now && this.#isSound(record, now) ? record.id : undefined
  }

  /** Like `pick`, for a long poll: avoids peers that are busy, unless all are. */
  pickToWait (): PeerId | undefined {
    const now = this.clock.now()
    return this.#bestHeard(record => Math.max(record.restsUntil, record.busyUntil) <= now, now) ?? this.pick()
  }

  /** Like `pick`, for a renewal: avoids peers that owe a response to an earlier one, unless all do. */
  pickToRenew (): PeerId | undefined {
    const now = this.clock.now()
    return this.#bestHeard(record => record.restsUntil <= now && record.overdue === 0, now) ?? this.pick()
  }

  /** Returns each of the members in turn, for requests that any of them can serve. This takes load off the leader. */
  pickAny (): PeerId | undefined {
    const now = this.clock.now()
    const isReady = (record: PeerRecord): boolean => Math.max(record.restsUntil, record.busyUntil, record.distrustedUntil) <= now
    const members = this.#members().filter(record => isReady(record) && this.#isSound(record, now))
    return members.length === 0 ? this.pickToWait() : members[this.#turn++ % members.length]?.id
  }

  /** Like `pickAny`, but stays with one member until that fails, or {@link pickAnother} is called. */
  pickSame (): PeerId | undefined {
    if (this.#watching !== undefined && this.isSilent(this.#watching.id)) this.pickAnother()
    this.#watching ??= this.#records.get(this.pickAny()?.toString() ?? '')
    return this.#watching?.id
  }

  pickAnother (): void { this.#watching = undefined }

  /** Returns the peers that are not silent, and have not just failed. They may lack a leader. */
  working (): PeerId[] {
    const now = this.clock.now()
    const works = ({ id, claims, restsUntil }: PeerRecord): boolean => !claims && restsUntil <= now && !this.isSilent(id)
    return [...this.#records.values()].filter(works).map(({ id }) => id)
  }

  /** Returns the other peers that are known to be members. */
  membersBesides (peer: PeerId): PeerId[] { return this.#members().map(({ id }) => id).filter(id => !id.equals(peer)) }

  #members (): PeerRecord[] {
    return [...this.#records.values()].filter(record => record.serving || record.hosting || record === this.#leaderRecord)
  }

  #isSound ({ id, leaderlessAt }: PeerRecord, now: number): boolean { return now - leaderlessAt >= LEADERLESS_MS && !this.isSilent(id) }

  /** Returns the best peer that is not silent. Those without a leader come after the others, and take turns. */
  #bestHeard (ready: (record: PeerRecord) => boolean, now: number): PeerId | undefined {
    return this.#best(record => ready(record) && this.#isSound(record, now)) ?? [...this.#records.values()]
      .filter(record => !record.claims && ready(record) && !this.isSilent(record.id))
      .sort((a, b) => a.leaderlessAt - b.leaderlessAt)[0]?.id
  }

  #best (ready: (record: PeerRecord) => boolean): PeerId | undefined {
    if (this.#leaderRecord !== undefined && ready(this.#leaderRecord)) return this.#leaderRecord.id
    if (this.#current !== undefined && ready(this.#current)) return this.#current.id
    let best: PeerRecord | undefined
    for (const record of this.#records.values()) {
      if (record.claims || !ready(record)) continue
      const isBetter = best === undefined || (record.serving === best.serving ? record.failures < best.failures : record.serving)
      if (isBetter) best = record
    }
    return best?.id
  }

  /** Returns the peers that have served the namespace, or else those that may. */
  peers (): PeerId[] {
    const all = [...this.#records.values()]
    const serving = all.filter(record => record.serving)
    return (serving.length > 0 ? serving : all).map(record => record.id)
  }

  /** Resolves when `pick` may return another peer: a peer was added, a peer may be used again, or `ms` have passed. */
  async change (ms: number, signal?: AbortSignal): Promise<void> {
    const now = this.clock.now()
    let wait = ms
    for (const { claims, restsUntil } of this.#records.values()) if (!claims) wait = Math.min(wait, Math.max(0, restsUntil - now))
    await new Promise<void>((resolve, reject) => {
      const end = (): void => {
        timer.cancel()
        this.#waiting.delete(wake)
      }
      const wake = (): void => { end(); unlisten(); resolve() }
      const timer: Timer = this.clock.setTimer(wait, wake)
      this.#waiting.add(wake)
      const unlisten = whenAborted(signal, () => { end(); reject(signal?.reason) })
    })
  }

  /** Returns undefined for a peer that is not trusted. */
  #ensure (id: PeerId): PeerRecord | undefined {
    const key = id.toString()
    let record = this.#records.get(key)
    if (record === undefined) {
      if (!this.trusts(id)) return undefined
      if (this.#records.size >= MAX_PEERS) this.#dropWorst()
      record = {
        id, key, serving: false, hosting: false, claims: false, failures: 0, restsUntil: 0, busyUntil: 0, distrustedUntil: 0, overdue: 0,
        leaderlessAt: -Infinity, deposedAt: -Infinity
      }
      this.#records.set(key, record)
    }
    return record
  }

  #drop (record: PeerRecord): void {
    this.#records.delete(record.key)
    this.#turnFrom(record)
  }

  #turnFrom (record: PeerRecord): void {
    if (this.#watching === record) this.#watching = undefined
    if (this.#leaderRecord === record) this.#leaderRecord = undefined
    if (this.#current === record) this.#current = undefined
  }

  #dropWorst (): void {
    let worst: PeerRecord | undefined
    for (const record of this.#records.values()) {
      if (!record.serving && record !== this.#leaderRecord && (worst === undefined || record.failures > worst.failures)) worst = record
    }
    worst ??= this.#records.values().next().value
    if (worst !== undefined) this.#drop(worst)
  }

  #wake (): void {
    for (const wake of [...this.#waiting]) wake()
  }
}
