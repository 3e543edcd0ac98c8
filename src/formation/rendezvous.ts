import { createHash } from 'node:crypto'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { backoffMs } from '../base/async/backoff.js'
import { limited, LinkedSignal } from '../base/async/signals.js'
import { TimedShare } from '../scheduling/timed-share.js'
import { FRESH_ATTEMPT_MS, GREETING_MS } from './pure/timings.js'
import { elapsed } from './pure/wording.js'
import { QueryQueue } from './query-queue.js'
import type { Lane, Query } from './query-queue.js'
import type { Clock, Timer } from '../base/async/clock.js'
import type { Scheduler } from '../scheduling/scheduler.js'
import type { Deadlines } from '../base/async/signals.js'
import type { KeyRing } from '../crypto/index.js'
import type { Logger, PeerId } from '@libp2p/interface'

const NO_SALT = new Uint8Array(0)
const RAW = 0x55
const SHA2_256 = 0x12

/** Interval at which a namespace is announced and then searched. Nodes keep the records in memory, so a restart loses them. */
const ANNOUNCE_MS = 20 * 60_000
/** Timeout of one query. It is longer than the dial of a silent peer, which a query may have to wait for. */
const QUERY_LIMIT_MS = 20_000
/** Pauses after failed announcements, and after failed searches of a namespace that has a leader. */
const ANNOUNCE_AGAIN = { minMs: 250, maxMs: 60_000 }
/** Pauses between the searches of a namespace that has no leader. A node that comes later finds this one. */
const SEARCH_AGAIN = { minMs: 1_000, maxMs: 15_000 }
/** How long a search counts for a founder, in ms. */
const RECENT_MS = 10_000
/** Delay before a namespace that found a group during its head start begins its regular announcements and searches. */
const SETTLED_START_MS = 30_000
/**
 * Maximum number of groups that wait for an urgent first announcement. The newest ones are kept. The others are announced at the regular
 * pace, so that a start of thousands of namespaces does not cause thousands of queries.
 */
const MAX_URGENT = 32
/** Delay before all namespaces are announced again after a turnover of the peers. Peers that turn up together then cause only one. */
const TURNOVER_PAUSE_MS = 250
/** Delay of a query that the namespace does not need now. */
const POSTPONE_MS = 5_000
/** Number of founders that must wait for a search to make a backlog. */
const BACKLOG = 8
/** A timer that is later than this shows that the process stood still, in ms. */
const LATE_MS = 1_000
/** Shortest time between two looks of a founder at the node's memory of the DHT, in ms. */
const MIN_WAIT_MS = 250
/** Interval between the warnings of a founder whose search still fails. */
const WARN_AGAIN_MS = 10 * 60_000

/**
 * Returns the digests that stand for a namespace where its nodes meet.
 *
 * With a key ring, only holders of a key can compute them. Otherwise everybody could list the nodes that serve the namespace. There is one
 * for each key in the ring, so that nodes still find each other during a key rotation.
 */
export function rendezvousDigests (namespace: string, keys?: KeyRing): Uint8Array[] {
  if (keys === undefined) return [new Uint8Array(createHash('sha256').update(`raftmesh rendezvous v1${namespace}`).digest())]
  return keys.keys.map(key => new Uint8Array(key.derive('rendezvous', NO_SALT, [namespace])))
}

/** Returns the DHT keys under which the nodes of a namespace find each other, one for each of its {@link rendezvousDigests}. */
export function rendezvousCids (namespace: string, keys?: KeyRing): CID[] {
  return rendezvousDigests(namespace, keys).map(digest => CID.createV1(RAW, Digest.create(SHA2_256, digest)))
}

/** The queries of the DHT. Each rejects unless it has reached the live peers that are closest to the key. */
export interface Routing {
  announce: (cid: CID, signal: AbortSignal) => Promise<void>
  /** Ends the repetitions of an announcement. */
  withdraw: (cid: CID) => Promise<void>
  /** `onFound` is not called for this node itself. */
  search: (cid: CID, signal: AbortSignal, onFound: (peer: PeerId) => void) => Promise<void>
  /** Returns all live peers of the DHT, if a query has just seen all of them and they are connected. Empty if no query can reach any. */
  wholeMesh: () => string[] | undefined
  /** Returns the time before which queries do not count, because they did not know a bootstrap node that is connected now. */
  countsSince: () => number
  /** Returns whether this node has lost all its peers of the DHT without notice. The mesh may go on without it. */
  isCutOff: () => boolean
  /** Called when half of this node's nearest peers are new or have restarted. The peers that keep its records have changed alike. */
  onTurnover: (() => void) | undefined
}

/** The node's memory of a DHT that does not work. */
export interface DhtSilence {
  /** Call it when a query has failed, or begins for a founder. */
  tried: () => void
  worked: () => void
  /** Returns for how long the node has made queries in vain, in ms. */
  ms: () => number
}

export interface RendezvousInit {
  readonly routing: Routing
  /** Absent: each founder waits for a DHT that does not work anew. */
  readonly silence?: DhtSilence | undefined
  readonly clock: Clock
  readonly scheduler: Pick<Scheduler, 'upkeep' | 'upkeepDelayMs'>
  readonly deadlines: Deadlines
  readonly random: () => number
  readonly log: Logger
}

export interface Seeker {
  readonly namespace: string
  readonly keys: KeyRing | undefined
  /**
   * Delay before the namespace uses the DHT at all. Most find the other nodes through the connected peers before, and the queries for one
   * namespace cost more CPU time than forming its group.
   */
  readonly headStartMs: number
  /** Called for each peer that the DHT names. Provider records are not signed, and also list dead nodes. */
  readonly onFound: (peer: string) => void
  /** Called for each peer of a mesh that is so small that a founder asks all of it, in place of the DHT. */
  readonly onContact: (peer: string) => void
  /** Returns whether this node has no group of the namespace, and has heard of no other node that serves it. */
  readonly isAlone: () => boolean
  /** Returns whether the namespace needs no queries now, apart from those of `confirm`. */
  readonly canWait: () => boolean
  /** Called when a founder goes on without a complete search, and again from time to time until one has worked. */
  readonly onUnsearched: (problem: string, isRepeated: boolean) => void
}

/**
 * Announces the namespaces of a node in the DHT, and looks there for other nodes that serve them.
 *
 * All namespaces share one {@link QueryQueue}. A namespace that has nothing to do costs an entry in a list, and no timer of its own.
 */
export class Rendezvous {
  readonly #registrations = new Set<Registration>()
  readonly #queue: QueryQueue
  /** First announcements of groups that have not succeeded yet, the oldest first. */
  readonly #hurried = new Set<Task>()
  #turnover: Timer | undefined
  /** The namespaces whose founding waits for a search. */
  readonly #confirming = new Set<Registration>()
  readonly #onTurnover = (): void => {
    this.#turnover ??= this.init.clock.setTimer(TURNOVER_PAUSE_MS, () => {
      this.#turnover = undefined
      for (const registration of this.#registrations) registration.renew()
    })
  }

  readonly #surroundings: Surroundings

  constructor (private readonly init: RendezvousInit) {
    this.#queue = new QueryQueue(init.clock, init.scheduler, () => { this.#confirmByWholeMesh() })
    this.#surroundings = {
      queue: this.#queue,
      share: new TimedShare(init.scheduler.upkeep('dht'), init.clock),
      workedAt: -Infinity,
      gaveUpAt: -Infinity,
      hurry: task => { this.#hurry(task) },
      relax: task => { this.#hurried.delete(task) },
      isUrgent: task => this.#hurried.has(task),
      left: registration => { this.#registrations.delete(registration) },
      confirming: this.#confirming,
      ...init
    }
  }

  /**
   * Whether many founders wait for a search. Failed queries do not end a backlog, because its load may be their cause. A founder that has
   * waited in vain does, until a query works again.
   */
  get hasBacklog (): boolean {
    const { workedAt, gaveUpAt } = this.#surroundings
    return this.#confirming.size >= BACKLOG && gaveUpAt <= workedAt
  }

  /** Call it after libp2p has started: its services start in parallel, and the DHT may not be ready before. */
  start (): void { this.init.routing.onTurnover = this.#onTurnover }

  stop (): void {
    this.init.routing.onTurnover = undefined
    this.#queue.stop()
    this.#turnover?.cancel()
    for (const registration of [...this.#registrations]) registration.close()
  }

  /** Announces this node for a namespace, and starts to search. */
  enter (seeker: Seeker): Registration {
    const registration = new Registration(seeker, this.#surroundings)
    this.#registrations.add(registration)
    return registration
  }

  /** One query of any namespace shows that the mesh is small, so a thousand namespaces need not make two thousand. */
  #confirmByWholeMesh (): void {
    const peers = this.#confirming.size === 0 ? undefined : this.init.routing.wholeMesh()
    if (peers !== undefined) for (const registration of this.#confirming) registration.confirmWith(peers)
  }

  #hurry (task: Task): void {
    this.#hurried.add(task)
    if (this.#hurried.size <= MAX_URGENT) return
    const [oldest] = this.#hurried
    this.#hurried.delete(oldest)
  }
}

interface Surroundings extends RendezvousInit {
  readonly queue: QueryQueue
  /** Each query of any namespace begins in a turn of it. */
  readonly share: TimedShare
  /** End of the last query of any namespace that has worked. */
  workedAt: number
  /** Time at which a founder last went on without a search. */
  gaveUpAt: number
  /** Makes a task urgent, until `relax` is called or too many newer ones are. */
  readonly hurry: (task: Task) => void
  readonly relax: (task: Task) => void
  readonly isUrgent: (task: Task) => boolean
  readonly left: (registration: Registration) => void
  readonly confirming: Set<Registration>
}

/** A founder's wait for a search. */
interface Confirmation {
  readonly result: PromiseWithResolvers<undefined>
  readonly limitMs: number
  /** Start of the time limit. It moves on while this namespace waits for its turn behind queries that work. */
  since: number
  /** The time for which queries had waited for the scheduler when `since` was last moved, in ms. */
  waitedMs: number
  limit?: Timer
  /** Time at which `limit` should fire. */
  dueAt: number
  /** Start of the namespace's own attempt. Undefined while it waits for its turn. */
  begunAt?: number
}

/** One namespace in the {@link Rendezvous}. */
export class Registration {
  readonly #announcing: Task
  readonly #searching: Task
  #isSettled = false
  #isClosed = false
  /** Runs until the namespace first uses the DHT. */
  #headStart: Timer | undefined
  #failures = 0
  #searches = 0
  /** Start of the last announcement that has worked. */
  #announcedAt = -Infinity
  /** The keys that the DHT would announce again each day by itself. */
  #provided: readonly CID[] = []
  /** Start of the last complete search that has followed an announcement. */
  #searchedAt = -Infinity
  /** Whether a search has been complete, or this node has asked the whole mesh. */
  #hasSearched = false
  /** The reason of the last failed query. */
  #problem: string | undefined
  /** Time of the last call of `onUnsearched`. */
  #warnedAt: number | undefined
  #confirmation: Confirmation | undefined
  readonly #stopWatching: (() => void) | undefined

  constructor (private readonly seeker: Seeker, private readonly around: Surroundings) {
    const isNeeded = (): boolean => this.#confirmation !== undefined || !seeker.canWait()
    this.#announcing = new Task(this, around, async signal => isNeeded() ? await this.#announce(signal) : POSTPONE_MS)
    this.#searching = new Task(this, around, async signal => isNeeded() ? await this.#search(signal) : POSTPONE_MS)
    const begin = (): void => {
      this.#headStart = undefined
      if (this.#isAnnounced) this.#searching.start()
      else this.#announcing.start()
    }
    this.#headStart = around.deadlines.add(seeker.headStartMs, () => {
      if (this.#isSettled) this.#headStart = around.deadlines.add(SETTLED_START_MS * (0.5 + around.random()), begin)
      else begin()
    })
    // Other nodes may have rotated their keys already, so announce and search under the new digest too.
    this.#stopWatching = seeker.keys?.onChange(() => { this.renew() })
  }

  get isClosed (): boolean { return this.#isClosed }

  /** Whether queries have failed and no search has been complete yet, so that there may be a group of which this node does not know. */
  get lacksSearch (): boolean {
    const { routing } = this.around
    return !this.#hasSearched && this.#problem !== undefined && (routing.isCutOff() || routing.wholeMesh() === undefined)
  }

  get #isAnnounced (): boolean { return this.#announcedAt > -Infinity }

  /** Whether the last announcement counts for a founder. */
  get #isFindable (): boolean { return this.#isAnnounced && this.#announcedAt >= this.around.routing.countsSince() }

  /** Returns the reason for which a task of this namespace waits in the queue. */
  laneOf (task: Task): Lane | undefined {
    if (this.#isClosed) return undefined
    if (this.#confirmation !== undefined) return this.#confirmation.begunAt === undefined ? 'awaited' : 'continued'
    if (this.around.isUrgent(task)) return 'urgent'
    if (this.#isSettled) return 'settled'
    // In a small mesh, the connected peers know as much as the DHT.
    const isFirstLook = !this.#hasSearched && this.#problem === undefined && this.seeker.isAlone()
    if (!isFirstLook || this.around.routing.wholeMesh() !== undefined) return 'eager'
    return this.#isAnnounced ? 'continued' : 'awaited'
  }

  /**
   * Searches rarely once the namespace has a group with a leader (true), or often again (false). A group that was not announced yet is
   * announced at once.
   */
  setSettled (settled: boolean): void {
    if (this.#isSettled === settled) return
    this.#isSettled = settled
    if (settled && !this.#isAnnounced && !this.#isClosed) {
      this.around.hurry(this.#announcing)
      this.#announcing.start()
    }
    this.#searches = 0
    if (!settled && this.#headStart === undefined) this.#searching.start()
  }

  /** Announces as soon as possible, because there are new peers or keys. A search follows. */
  renew (): void {
    if (this.#headStart === undefined || this.#isAnnounced || this.around.isUrgent(this.#announcing)) this.#announcing.start()
  }

  /**
   * Resolves once this node has announced itself and then searched, so that of two founders the later one has found the earlier one. If
   * that has not worked within `limitMs`, it calls `onUnsearched` and resolves too. The time for which the node's queries have failed
   * before counts, but the namespace gets a fresh attempt.
   */
  async confirm (limitMs: number): Promise<void> {
    const { clock, routing, confirming, share: { waitedMs } } = this.around
    if (this.#isClosed || this.#searchedAt >= Math.max(clock.now() - RECENT_MS, routing.countsSince())) return
    const waiting = this.#confirmation ??= { result: Promise.withResolvers(), limitMs, since: clock.now(), waitedMs, dueAt: Infinity }
    confirming.add(this)
    const peers = routing.wholeMesh()
    const task = this.#isFindable ? this.#searching : this.#announcing
    if (peers !== undefined) this.confirmWith(peers)
    else {
      this.#limit(waiting)
      if (!task.isRunning) task.start()
      else if (waiting === this.#confirmation) this.#begin(waiting)
    }
    await waiting.result.promise
  }

  /** Ends the wait of `confirm`, because these peers are the whole mesh. */
  confirmWith (peers: readonly string[]): void {
    // A wait would delay every founding for hours after the only other node has crashed.
    if (this.around.routing.isCutOff()) this.#giveUp('this node has lost all its peers of the DHT')
    else {
      for (const peer of peers) this.seeker.onContact(peer)
      this.#complete()
    }
  }

  close (): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#headStart?.cancel()
    this.#stopWatching?.()
    this.around.relax(this.#announcing)
    this.#announcing.stop()
    this.#searching.stop()
    this.around.left(this)
    this.#endConfirmation()
    this.#provide([])
  }

  #begin (waiting: Confirmation): void {
    const { clock, silence, workedAt } = this.around
    silence?.tried()
    if (waiting.begunAt !== undefined) return
    waiting.begunAt = clock.now()
    waiting.since = Math.max(waiting.since, workedAt)
    this.#limit(waiting)
  }

  #limit (waiting: Confirmation): void {
    const { clock, deadlines, silence, workedAt, share: { waitedMs } } = this.around
    const now = clock.now()
    // Neither the time in which queries have waited for the scheduler, nor an attempt during which this process stood still, says
    // anything about the DHT.
    const excusedMs = waitedMs - waiting.waitedMs
    waiting.waitedMs = waitedMs
    waiting.since = Math.min(now, waiting.since + excusedMs)
    if (waiting.begunAt !== undefined) waiting.begunAt = Math.min(now, waiting.begunAt + excusedMs)
    if (waiting.begunAt !== undefined && now - waiting.dueAt > LATE_MS) waiting.begunAt = now
    const { begunAt } = waiting
    if (begunAt === undefined) waiting.since = Math.max(waiting.since, workedAt)
    // On a busy machine, a query that works can take longer than a short formation phase.
    const limitMs = this.#problem === undefined ? Math.max(waiting.limitMs, GREETING_MS) : waiting.limitMs
    const leftForNode = begunAt === undefined ? Infinity : Math.max(begunAt + FRESH_ATTEMPT_MS - now, limitMs - (silence?.ms() ?? 0))
    // The node's memory grows in steps, so a small remainder must not set one short timer after the other.
    const left = Math.min(waiting.since + limitMs - now, leftForNode > 0 ? Math.max(leftForNode, MIN_WAIT_MS) : 0)
    waiting.limit?.cancel()
    waiting.dueAt = now + left
    if (left > 0) waiting.limit = deadlines.add(left, () => { this.#limit(waiting) })
    else this.#giveUp(`${this.#problem ?? 'no query has ended'}, after ${elapsed(limitMs)}`)
  }

  #giveUp (problem: string): void {
    this.#hasSearched = false
    this.around.gaveUpAt = this.around.clock.now()
    this.#problem ??= problem
    this.#warn(problem, false)
    this.#endConfirmation()
  }

  #warn (problem: string, isRepeated: boolean): void {
    this.#warnedAt = this.around.clock.now()
    this.seeker.onUnsearched(problem, isRepeated)
  }

  #complete (): void {
    this.#hasSearched = true
    this.#warnedAt = undefined
    this.#endConfirmation()
  }

  #endConfirmation (): void {
    const waiting = this.#confirmation
    if (waiting === undefined) return
    this.#confirmation = undefined
    this.around.confirming.delete(this)
    waiting.limit?.cancel()
    waiting.result.resolve(undefined)
  }

  /** Withdraws the keys that are not among these. */
  #provide (cids: readonly CID[]): void {
    const { routing, log } = this.around
    for (const cid of this.#provided.filter(old => !cids.some(cid => cid.equals(old)))) {
      routing.withdraw(cid).catch((error: Error) => { log('could not withdraw %s - %e', this.seeker.namespace, error) })
    }
    this.#provided = cids
  }

  async #announce (signal: AbortSignal): Promise<number> {
    const { clock, random, routing } = this.around
    const startedAt = clock.now()
    const cids = rendezvousCids(this.seeker.namespace, this.seeker.keys)
    this.#provide(cids)
    const isDone = await this.#query('announcement', cids, signal, async (cid, limit) => { await routing.announce(cid, limit) })
    if (isDone) this.#announcedAt = startedAt
    // After a failure, the search may still find a group.
    if (!this.#isSettled || this.#warnedAt !== undefined || (isDone && this.#headStart === undefined)) this.#searching.start()
    if (!isDone) return backoffMs(this.#failures++, ANNOUNCE_AGAIN)
    this.#failures = 0
    this.around.relax(this.#announcing)
    return ANNOUNCE_MS * (0.75 + random() / 4)
  }

  async #search (signal: AbortSignal): Promise<number> {
    const { clock, random, routing } = this.around
    const { namespace, keys, onFound } = this.seeker
    const [startedAt, announcedAt] = [clock.now(), this.#announcedAt]
    let hasFound = false
    const isDone = await this.#query('search', rendezvousCids(namespace, keys), signal, async (cid, limit) => {
      await routing.search(cid, limit, peer => {
        hasFound = true
        if (!this.#isClosed) onFound(peer.toString())
      })
    })
    const isComplete = isDone && announcedAt > -Infinity && announcedAt >= routing.countsSince()
    if (isComplete) {
      this.#searchedAt = startedAt
      this.#complete()
    } else if (isDone && this.#isAnnounced && !this.#isFindable && !this.#announcing.isRunning) this.#announcing.start()
    // The next search follows the next announcement. Each one opens connections to twenty peers.
    if (this.#isSettled) return this.lacksSearch ? backoffMs(this.#searches++, ANNOUNCE_AGAIN) : ANNOUNCE_MS
    const pause = backoffMs(this.#confirmation === undefined ? this.#searches++ : 0, SEARCH_AGAIN)
    // The peers that were found name the others.
    return Math.max(pause, hasFound && isComplete ? SEARCH_AGAIN.maxMs : 0) * (0.75 + random() / 4)
  }

  /** Makes a query for each key, and returns whether all have worked. It waits for all, so that nothing continues in the background. */
  async #query (
    what: string, cids: readonly CID[], signal: AbortSignal, run: (cid: CID, limit: AbortSignal) => Promise<void>
  ): Promise<boolean> {
    const { clock, log, silence } = this.around
    if (this.#confirmation !== undefined) this.#begin(this.#confirmation)
    const results = await limited(clock, QUERY_LIMIT_MS, signal, async limit => {
      return await Promise.allSettled(cids.map(async cid => { await run(cid, limit) }))
    })
    const failure = results.find(result => result.status === 'rejected')
    if (failure === undefined) {
      this.around.workedAt = clock.now()
      silence?.worked()
      return true
    }
    const problem = this.#problem = (failure.reason as Error).message
    log('the %s of %s has failed: %s', what, this.seeker.namespace, problem)
    if (!this.#isClosed) silence?.tried()
    if (this.#confirmation !== undefined) this.#limit(this.#confirmation)
    if (clock.now() - (this.#warnedAt ?? Infinity) >= WARN_AGAIN_MS && !this.#isClosed && this.lacksSearch) this.#warn(problem, true)
    return false
  }
}

/** A query that is repeated: it waits for its time, then for its turn, then runs. */
class Task implements Query {
  #state: 'waiting' | 'queued' | 'running' = 'waiting'
  #deadline: Timer | undefined
  #running: AbortController | undefined
  #again = false

  /** `query` never rejects. It resolves with the pause before the next run, in ms. */
  constructor (
    private readonly registration: Registration, private readonly around: Surroundings,
    private readonly query: (signal: AbortSignal) => Promise<number>
  ) {}

  /** Runs the query as soon as the limits allow. If it is running, it runs once more afterwards. */
  start (): void {
    if (this.registration.isClosed) return
    if (this.#state === 'running') {
      this.#again = true
      return
    }
    this.#deadline?.cancel()
    this.#state = 'queued'
    this.around.queue.add(this)
  }

  lane (): Lane | undefined { return this.registration.laneOf(this) }

  get isRunning (): boolean { return this.#state === 'running' }

  stop (): void {
    this.#deadline?.cancel()
    this.around.queue.remove(this)
    this.#running?.abort(new Error('the namespace was closed'))
  }

  async run (stopping: AbortSignal): Promise<void> {
    const running = this.#running = new AbortController()
    this.#state = 'running'
    using ending = new LinkedSignal([stopping, running.signal])
    const { share } = this.around
    if (share.isOver) await share.turn()
    const pause = ending.signal.aborted ? 0 : await this.query(ending.signal)
    this.#running = undefined
    this.#state = 'waiting'
    if (this.registration.isClosed || stopping.aborted) return
    if (this.#again) {
      this.#again = false
      this.start()
    } else this.#deadline = this.around.deadlines.add(pause, () => { this.start() })
  }
}
