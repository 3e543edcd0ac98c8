import { createHash } from 'node:crypto'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { backoffMs } from '../base/async/backoff.js'
import { defer } from '../base/async/deferred.js'
import { LinkedSignal, limited } from '../base/async/signals.js'
import type { Clock, Timer } from '../base/async/clock.js'
import type { Deadline, Deadlines } from '../base/async/deadlines.js'
import type { Deferred } from '../base/async/deferred.js'
import type { KeyRing } from '../crypto/index.js'
import type { Logger, PeerId } from '@libp2p/interface'

const NO_SALT = new Uint8Array(0)
const RAW = 0x55
const SHA2_256 = 0x12

/** Interval at which a namespace is announced and then searched. Nodes keep the records in memory, so a restart loses them. */
const ANNOUNCE_MS = 20 * 60_000
/** Timeout of one query. It is longer than the dial of a silent peer, which a query may have to wait for. */
const QUERY_LIMIT_MS = 20_000
/** Pauses after failed announcements. */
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
/** Maximum number of queries at the same time. Each one opens streams to several peers. */
const AT_ONCE = 4
/**
 * Namespaces without a group may start this many queries at once, and then one in each interval. A query costs several ms of CPU time, and
 * a node that joins a thousand namespaces finds the others of most of them through the peers that it is connected to.
 */
const EAGER_BURST = 8
const EAGER_SPACING_MS = 250
/** Interval between two queries for namespaces that have a group. With more than a few, each one has its turn less often. */
const SETTLED_SPACING_MS = 5_000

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
  /** Called when half of this node's nearest peers are new or have restarted. The peers that keep its records have changed alike. */
  onTurnover: (() => void) | undefined
}

export interface RendezvousInit {
  readonly routing: Routing
  readonly clock: Clock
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
}

/**
 * Announces the namespaces of a node in the DHT, and looks there for other nodes that serve them.
 *
 * All namespaces share one queue and a bounded rate. The first announcement of a group goes first, because a node that does not find the
 * group founds another one. Namespaces without a group come next. A namespace that has nothing to do costs an entry in a list, and no timer
 * of its own.
 */
export class Rendezvous {
  readonly #registrations = new Set<Registration>()
  /** Tasks that wait for their turn, the next one first. */
  readonly #urgent = new Set<Task>()
  readonly #eager = new Set<Task>()
  readonly #settled = new Set<Task>()
  /** First announcements of groups that have not succeeded yet, and the queries of founders, the oldest first. */
  readonly #hurried = new Set<Task>()
  #running = 0
  #tokens = EAGER_BURST
  #refilledAt: number
  #settledAt = -Infinity
  #timer: Timer | undefined
  #turnover: Timer | undefined
  /** The namespaces whose founding waits for a search. */
  readonly #confirming = new Set<Registration>()
  readonly #stopping = new AbortController()
  readonly #onTurnover = (): void => {
    this.#turnover ??= this.init.clock.setTimer(TURNOVER_PAUSE_MS, () => {
      this.#turnover = undefined
      for (const registration of this.#registrations) registration.renew()
    })
  }

  readonly #surroundings: Surroundings

  constructor (private readonly init: RendezvousInit) {
    this.#refilledAt = init.clock.now()
    this.#surroundings = {
      add: task => { this.#add(task) },
      hurry: task => { this.#hurry(task) },
      relax: task => { this.#hurried.delete(task) },
      isUrgent: task => this.#hurried.has(task),
      left: registration => { this.#registrations.delete(registration) },
      confirming: this.#confirming,
      ...init
    }
  }

  /** Call it after libp2p has started: its services start in parallel, and the DHT may not be ready before. */
  start (): void { this.init.routing.onTurnover = this.#onTurnover }

  stop (): void {
    this.init.routing.onTurnover = undefined
    this.#stopping.abort(new Error('the node is stopping'))
    this.#timer?.cancel()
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
    if (this.#urgent.has(oldest)) this.#add(oldest)
  }

  #add (task: Task): void {
    const queue = this.#hurried.has(task) ? this.#urgent : task.registration.isSettled ? this.#settled : this.#eager
    if (queue.has(task)) return
    // The namespace may have got or lost its leader while the task was waiting.
    for (const other of [this.#urgent, this.#eager, this.#settled]) other.delete(task)
    queue.add(task)
    this.#pump()
  }

  /** Starts queries as far as the limits allow, and sets a timer for the next one. */
  #pump (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    while (this.#running < AT_ONCE && !this.#stopping.signal.aborted) {
      const now = this.init.clock.now()
      this.#refill(now)
      const task = this.#next(now)
      if (task === undefined) break
      this.#running++
      void task.run(this.#stopping.signal).finally(() => {
        this.#running--
        this.#confirmByWholeMesh()
        this.#pump()
      })
    }
    const wait = this.#waitMs()
    if (this.#running < AT_ONCE && wait < Infinity && !this.#stopping.signal.aborted) {
      this.#timer = this.init.clock.setTimer(wait, () => { this.#pump() })
    }
  }

  #next (now: number): Task | undefined {
    if (this.#tokens >= 1) {
      for (const task of this.#urgent) {
        this.#urgent.delete(task)
        if (task.registration.isClosed) continue
        this.#tokens--
        return task
      }
      for (const task of this.#eager) {
        this.#eager.delete(task)
        if (task.registration.isClosed) continue
        if (task.registration.isSettled) {
          this.#settled.add(task)
          continue
        }
        this.#tokens--
        return task
      }
    }
    if (now - this.#settledAt < SETTLED_SPACING_MS) return undefined
    for (const task of this.#settled) {
      this.#settled.delete(task)
      if (task.registration.isClosed) continue
      this.#settledAt = now
      return task
    }
    return undefined
  }

  #refill (now: number): void {
    this.#tokens = Math.min(EAGER_BURST, this.#tokens + (now - this.#refilledAt) / EAGER_SPACING_MS)
    this.#refilledAt = now
  }

  /** Time until the next queued query may start, in ms. Infinity if none is queued. */
  #waitMs (): number {
    const eager = this.#urgent.size + this.#eager.size > 0 ? Math.max(0, 1 - this.#tokens) * EAGER_SPACING_MS : Infinity
    const settled = this.#settled.size > 0 ? Math.max(0, this.#settledAt + SETTLED_SPACING_MS - this.init.clock.now()) : Infinity
    return Math.ceil(Math.min(eager, settled))
  }
}

interface Surroundings extends RendezvousInit {
  readonly add: (task: Task) => void
  /** Makes a task urgent, until `relax` is called or too many newer ones are. */
  readonly hurry: (task: Task) => void
  readonly relax: (task: Task) => void
  readonly isUrgent: (task: Task) => boolean
  readonly left: (registration: Registration) => void
  readonly confirming: Set<Registration>
}

/** A founder's wait for a search. `limit` runs from the start of its first query, because the turn of that may come much later. */
interface Confirmation { readonly result: Deferred<string | undefined>, readonly limitMs: number, limit?: Deadline }

/** One namespace in the {@link Rendezvous}. */
export class Registration {
  readonly #announcing: Task
  readonly #searching: Task
  #isSettled = false
  #isClosed = false
  /** Runs until the namespace first uses the DHT. */
  #headStart: Deadline | undefined
  #failures = 0
  #searches = 0
  #isAnnounced = false
  /** The keys that the DHT would announce again each day by itself. */
  #provided: readonly CID[] = []
  /** Start of the last complete search that has followed an announcement. */
  #searchedAt = -Infinity
  #problem = 'it has not ended'
  #confirmation: Confirmation | undefined
  readonly #stopWatching: (() => void) | undefined

  constructor (private readonly seeker: Seeker, private readonly around: Surroundings) {
    this.#announcing = new Task(this, around, async signal => await this.#announce(signal))
    this.#searching = new Task(this, around, async signal => await this.#search(signal))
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

  get isSettled (): boolean { return this.#isSettled }
  get isClosed (): boolean { return this.#isClosed }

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
   * that has not worked within `limitMs`, it resolves with the reason.
   */
  async confirm (limitMs: number): Promise<string | undefined> {
    const { clock, routing, confirming } = this.around
    if (this.#isClosed || clock.now() - this.#searchedAt <= RECENT_MS) return undefined
    const { result } = this.#confirmation ??= { result: defer(), limitMs }
    confirming.add(this)
    const peers = routing.wholeMesh()
    const task = this.#isAnnounced ? this.#searching : this.#announcing
    if (peers !== undefined) this.confirmWith(peers)
    else if (task.isRunning) this.#limitConfirmation()
    else task.start()
    return await result.promise
  }

  /** Ends the wait of `confirm`, because these peers are the whole mesh. */
  confirmWith (peers: readonly string[]): void {
    for (const peer of peers) this.seeker.onContact(peer)
    this.#endConfirmation(undefined)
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
    this.#endConfirmation(undefined)
    this.#provide([])
  }

  /** Starts the time limit of a founder. Its remaining queries go first from now on. */
  #limitConfirmation (): void {
    const waiting = this.#confirmation
    if (waiting === undefined || waiting.limit !== undefined) return
    waiting.limit = this.around.deadlines.add(waiting.limitMs, () => { this.#endConfirmation(this.#problem) })
    for (const task of [this.#announcing, this.#searching]) this.around.hurry(task)
  }

  #endConfirmation (problem: string | undefined): void {
    const waiting = this.#confirmation
    if (waiting === undefined) return
    this.#confirmation = undefined
    this.around.confirming.delete(this)
    this.around.relax(this.#searching)
    if (!this.#isSettled || this.#isAnnounced) this.around.relax(this.#announcing)
    waiting.limit?.cancel()
    waiting.result.resolve(problem)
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
    const { random, routing } = this.around
    const cids = rendezvousCids(this.seeker.namespace, this.seeker.keys)
    this.#provide(cids)
    const isDone = await this.#query('announcement', cids, signal, async (cid, limit) => { await routing.announce(cid, limit) })
    this.#isAnnounced ||= isDone
    // After a failure, the search may still find a group.
    if (!this.#isSettled || (isDone && this.#headStart === undefined)) this.#searching.start()
    if (!isDone) return backoffMs(this.#failures++, ANNOUNCE_AGAIN)
    this.#failures = 0
    this.around.relax(this.#announcing)
    return ANNOUNCE_MS * (0.75 + random() / 4)
  }

  async #search (signal: AbortSignal): Promise<number> {
    const { clock, random, routing } = this.around
    const { namespace, keys, onFound } = this.seeker
    const [startedAt, wasAnnounced] = [clock.now(), this.#isAnnounced]
    let hasFound = false
    const isDone = await this.#query('search', rendezvousCids(namespace, keys), signal, async (cid, limit) => {
      await routing.search(cid, limit, peer => {
        hasFound = true
        if (!this.#isClosed) onFound(peer.toString())
      })
    })
    if (isDone && wasAnnounced) {
      this.#searchedAt = startedAt
      this.#endConfirmation(undefined)
    }
    // The next search follows the next announcement. Each one opens connections to twenty peers.
    if (this.#isSettled) return ANNOUNCE_MS
    const pause = backoffMs(this.#confirmation === undefined ? this.#searches++ : 0, SEARCH_AGAIN)
    // The peers that were found name the others.
    return Math.max(pause, hasFound && isDone && wasAnnounced ? SEARCH_AGAIN.maxMs : 0) * (0.75 + random() / 4)
  }

  /** Makes a query for each key, and returns whether all have worked. It waits for all, so that nothing continues in the background. */
  async #query (
    what: string, cids: readonly CID[], signal: AbortSignal, run: (cid: CID, limit: AbortSignal) => Promise<void>
  ): Promise<boolean> {
    const { clock, log } = this.around
    this.#limitConfirmation()
    const results = await limited(clock, QUERY_LIMIT_MS, signal, async limit => {
      return await Promise.allSettled(cids.map(async cid => { await run(cid, limit) }))
    })
    const failure = results.find(result => result.status === 'rejected')
    if (failure === undefined) return true
    this.#problem = (failure.reason as Error).message
    log('the %s of %s has failed: %s', what, this.seeker.namespace, this.#problem)
    return false
  }
}

/** A query that is repeated: it waits for its time, then for its turn, then runs. */
class Task {
  #state: 'waiting' | 'queued' | 'running' = 'waiting'
  #deadline: Deadline | undefined
  #running: AbortController | undefined
  #again = false

  /** `query` never rejects. It resolves with the pause before the next run, in ms. */
  constructor (
    readonly registration: Registration, private readonly around: Surroundings,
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
    this.around.add(this)
  }

  get isRunning (): boolean { return this.#state === 'running' }

  stop (): void {
    this.#deadline?.cancel()
    this.#running?.abort(new Error('the namespace was closed'))
  }

  async run (stopping: AbortSignal): Promise<void> {
    const running = this.#running = new AbortController()
    this.#state = 'running'
    using ending = new LinkedSignal([stopping, running.signal])
    const pause = await this.query(ending.signal)
    this.#running = undefined
    this.#state = 'waiting'
    if (this.registration.isClosed || stopping.aborted) return
    if (this.#again) {
      this.#again = false
      this.start()
    } else this.#deadline = this.around.deadlines.add(pause, () => { this.start() })
  }
}
