import { createHash } from 'node:crypto'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { LinkedSignal, limited } from '../base/async/signals.js'
import type { Clock, Timer } from '../base/async/clock.js'
import type { Deadline, Deadlines } from '../base/async/deadlines.js'
import type { KeyRing } from '../crypto/index.js'
import type { ContentRouting, IdentifyResult, Libp2pEvents, Logger, TypedEventTarget } from '@libp2p/interface'

const NO_SALT = new Uint8Array(0)
const RAW = 0x55
const SHA2_256 = 0x12

/**
 * Interval at which a namespace is announced. Provider records live for hours, but the addresses stored with them only for 30 to 60
 * minutes.
 */
const ANNOUNCE_MS = 20 * 60_000
/** Timeout of one announcement. Without routing peers, `provide` and `findProviders` hang until their signal is aborted. */
const ANNOUNCE_LIMIT_MS = 10_000
const SEARCH_LIMIT_MS = 5_000
/** Shortest and longest pause between two searches of a namespace that has no group yet, and the pause of one that has. */
const SEARCH_MIN_MS = 200
const SEARCH_MAX_MS = 5_000
const SEARCH_SETTLED_MS = 60_000
/** Delay before a namespace that found a group during its head start begins its regular announcements and searches. */
const SETTLED_START_MS = 30_000
/**
 * Maximum number of groups that wait for an urgent first announcement. The newest ones are kept. The others are announced at the regular
 * pace, so that a start of thousands of namespaces does not cause thousands of queries.
 */
const MAX_URGENT = 32
/** Delay before all namespaces are announced again after a new peer was identified. Peers that turn up together then cause only one. */
const IDENTIFY_PAUSE_MS = 250
/** Maximum number of queries at the same time. Each one opens streams to several peers. */
const AT_ONCE = 4
/** Maximum number of peers that are counted. */
const MAX_PEERS = 1_024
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

export interface RendezvousInit {
  readonly routing: Pick<ContentRouting, 'provide' | 'findProviders'>
  readonly events: TypedEventTarget<Libp2pEvents>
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
  /** Called for each peer that the DHT names. Provider records are not signed, and also list dead nodes and this node itself. */
  readonly onFound: (peer: string) => void
}

/**
 * Announces the namespaces of a node in the DHT, and looks there for other nodes that serve them.
 *
 * All namespaces share one queue and a bounded rate. The first announcement of a group goes first, because a node that does not find the
 * group founds another one. Namespaces without a group come next. A namespace that has nothing to do costs an entry in a list, and no timer
 * of its own.
 */
export class Rendezvous {
  readonly #places = new Set<RendezvousPlace>()
  /** Tasks that wait for their turn, the next one first. */
  readonly #urgent = new Set<Task>()
  readonly #eager = new Set<Task>()
  readonly #settled = new Set<Task>()
  /** First announcements of groups that have not succeeded yet, the oldest first. */
  readonly #unannounced = new Set<Task>()
  #running = 0
  #tokens = EAGER_BURST
  #refilledAt: number
  #settledAt = -Infinity
  #timer: Timer | undefined
  #identified: Timer | undefined
  readonly #stopping = new AbortController()
  /** Peers that were identified since the start. A bounded number, because it only matters whether there are few or many. */
  readonly #peers = new Set<string>()
  readonly #onIdentify = ({ detail: { peerId } }: CustomEvent<IdentifyResult>): void => {
    // libp2p also identifies a peer again whenever its addresses or protocols change.
    if (this.#peers.has(peerId.toString()) || this.#peers.size >= MAX_PEERS) return
    this.#peers.add(peerId.toString())
    this.#identified ??= this.init.clock.setTimer(IDENTIFY_PAUSE_MS, () => {
      this.#identified = undefined
      for (const place of this.#places) place.renew()
    })
  }

  readonly #surroundings: Surroundings

  constructor (private readonly init: RendezvousInit) {
    this.#refilledAt = init.clock.now()
    this.#surroundings = {
      add: task => { this.#add(task) },
      hurry: task => { this.#hurry(task) },
      relax: task => { this.#unannounced.delete(task) },
      isUrgent: task => this.#unannounced.has(task),
      left: place => { this.#places.delete(place) },
      peers: () => this.#peers.size,
      ...init
    }
  }

  /** Call it after libp2p has started: its services start in parallel, and the DHT may not be ready before. */
  start (): void { this.init.events.addEventListener('peer:identify', this.#onIdentify) }

  stop (): void {
    this.init.events.removeEventListener('peer:identify', this.#onIdentify)
    this.#stopping.abort(new Error('the node is stopping'))
    this.#timer?.cancel()
    this.#identified?.cancel()
    for (const place of [...this.#places]) place.close()
  }

  /** Announces this node for a namespace, and starts to search. */
  enter (seeker: Seeker): RendezvousPlace {
    const place = new RendezvousPlace(seeker, this.#surroundings)
    this.#places.add(place)
    return place
  }

  #hurry (task: Task): void {
    this.#unannounced.add(task)
    if (this.#unannounced.size <= MAX_URGENT) return
    const [oldest] = this.#unannounced
    this.#unannounced.delete(oldest)
    if (this.#urgent.has(oldest)) this.#add(oldest)
  }

  #add (task: Task): void {
    const queue = this.#unannounced.has(task) ? this.#urgent : task.place.isSettled ? this.#settled : this.#eager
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
        if (task.place.isClosed) continue
        this.#tokens--
        return task
      }
      for (const task of this.#eager) {
        this.#eager.delete(task)
        if (task.place.isClosed) continue
        if (task.place.isSettled) {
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
      if (task.place.isClosed) continue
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
  readonly left: (place: RendezvousPlace) => void
  /** Returns the number of peers that this node has met. */
  readonly peers: () => number
}

/** One namespace in the {@link Rendezvous}. */
export class RendezvousPlace {
  readonly #announcing: Task
  readonly #searching: Task
  #isSettled = false
  #isClosed = false
  /** Runs until the namespace first uses the DHT. */
  #headStart: Deadline | undefined
  #announcePause = SEARCH_MIN_MS
  #searchPause = SEARCH_MIN_MS
  /** Number of peers that this node had met at the last announcement. */
  #announcedAmong = 0
  #isAnnounced = false
  readonly #stopWatching: (() => void) | undefined

  constructor (private readonly seeker: Seeker, private readonly around: Surroundings) {
    this.#announcing = new Task(this, around, async signal => await this.#announce(signal))
    this.#searching = new Task(this, around, async signal => await this.#search(signal))
    const begin = (): void => {
      this.#headStart = undefined
      this.renew()
    }
    this.#headStart = around.deadlines.add(seeker.headStartMs, () => {
      if (this.#isSettled) this.#headStart = around.deadlines.add(SETTLED_START_MS * (0.5 + around.random()), begin)
      else begin()
    })
    // Other nodes may have rotated their keys already, so announce and search at the new place too.
    this.#stopWatching = seeker.keys?.onChange(() => {
      this.#announcedAmong = 0
      this.renew()
    })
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
    if (settled || this.#headStart !== undefined) return
    this.#searchPause = SEARCH_MIN_MS
    this.#searching.start()
  }

  /**
   * Announces and searches as soon as possible, because there are new peers or keys. A query that began without routing peers hangs, and is
   * started again. A group with a leader is announced again only if this node has met twice as many peers since the last time.
   */
  renew (): void {
    const hasBegun = this.#headStart === undefined
    const isOutdated = !this.#isSettled || this.around.peers() >= 2 * this.#announcedAmong
    if (isOutdated && (hasBegun || this.around.isUrgent(this.#announcing))) this.#announcing.start()
    if (this.#isSettled || !hasBegun) return
    this.#searchPause = SEARCH_MIN_MS
    this.#searching.start()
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
  }

  async #announce (signal: AbortSignal): Promise<number> {
    const { clock, random, routing, log, peers } = this.around
    const among = peers()
    try {
      await limited(clock, ANNOUNCE_LIMIT_MS, signal, async limit => {
        await this.#everywhere(async cid => { await routing.provide(cid, { signal: limit }) })
      })
      this.#announcePause = SEARCH_MIN_MS
      this.#announcedAmong = among
      this.#isAnnounced = true
      this.around.relax(this.#announcing)
      return ANNOUNCE_MS * (0.75 + random() / 4)
    } catch (error) {
      log('could not announce %s - %e', this.seeker.namespace, error)
      this.#announcePause = Math.min(SEARCH_SETTLED_MS, this.#announcePause * 2)
      return this.#announcePause
    }
  }

  async #search (signal: AbortSignal): Promise<number> {
    const { clock, random, routing, log } = this.around
    try {
      await limited(clock, SEARCH_LIMIT_MS, signal, async limit => {
        await this.#everywhere(async cid => {
          for await (const { id } of routing.findProviders(cid, { signal: limit })) {
            if (!this.#isClosed) this.seeker.onFound(id.toString())
          }
        })
      })
    } catch (error) {
      log('the search for nodes of %s ended early - %e', this.seeker.namespace, error)
    }
    const pause = this.#searchPause
    this.#searchPause = Math.min(this.#isSettled ? SEARCH_SETTLED_MS : SEARCH_MAX_MS, pause * 1.5)
    return pause * (0.75 + random() / 4)
  }

  /** Calls `visit` for each DHT key. Waits for all of them, also if one fails, so that nothing continues in the background. */
  async #everywhere (visit: (cid: CID) => Promise<void>): Promise<void> {
    const { namespace, keys } = this.seeker
    const visits = await Promise.allSettled(rendezvousCids(namespace, keys).map(visit))
    for (const visited of visits) if (visited.status === 'rejected') throw visited.reason
  }
}

/** A query that is repeated: it waits for its time, then for its turn, then runs. */
class Task {
  #state: 'waiting' | 'queued' | 'running' = 'waiting'
  #deadline: Deadline | undefined
  #running: AbortController | undefined
  #again = false
  /** Number of peers that this node had met when the query began. */
  #among = 0

  /** `query` never rejects. It resolves with the pause before the next run, in ms. */
  constructor (
    readonly place: RendezvousPlace, private readonly around: Surroundings,
    private readonly query: (signal: AbortSignal) => Promise<number>
  ) {}

  /** Runs the query as soon as the limits allow. If it is running, it runs once more afterwards. */
  start (): void {
    if (this.place.isClosed) return
    if (this.#state === 'running') {
      this.#again = true
      // It hangs if it began without routing peers. But if each new peer ended it, it might never get done.
      if (this.around.peers() >= 2 * this.#among) this.#running?.abort(new Error('it starts again'))
      return
    }
    this.#deadline?.cancel()
    this.#state = 'queued'
    this.around.add(this)
  }

  stop (): void {
    this.#deadline?.cancel()
    this.#running?.abort(new Error('the namespace was closed'))
  }

  async run (stopping: AbortSignal): Promise<void> {
    const running = this.#running = new AbortController()
    this.#state = 'running'
    this.#among = this.around.peers()
    using ending = new LinkedSignal([stopping, running.signal])
    const pause = await this.query(ending.signal)
    this.#running = undefined
    this.#state = 'waiting'
    if (this.place.isClosed || stopping.aborted) return
    if (this.#again) {
      this.#again = false
      this.start()
    } else this.#deadline = this.around.deadlines.add(pause, () => { this.start() })
  }
}
