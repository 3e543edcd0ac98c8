import { NO_NODE_FACTS } from '../base/group-safety.js'
import { HealthReports } from './health-reports.js'
import { fullPoolAdvice, LatenessWatch } from './lateness.js'
import type { ProcessProbes } from './lateness.js'
import type { Lateness } from '../api/stats.js'
import type { HealthReportsInit } from './health-reports.js'
import type { Timer } from '../base/async/clock.js'
import type { NodeFacts, WeakPath } from '../base/group-safety.js'
import type { Engine, EngineObserver } from '../engine/index.js'
import type { HealthReport } from '../wire/index.js'

export interface NodeHealthInit extends Pick<HealthReportsInit, 'clock' | 'log' | 'port'> {
  /** This node's peer id. */
  readonly self: string
  readonly engine: Pick<Engine, 'neighbours'> & {
    readonly network: Pick<Engine['network'], 'isUp'>
    readonly writes: Pick<Engine['writes'], 'stalledFor'>
  }
  /** Returns the node that carries the connections to a peer. Undefined if one of them is direct. */
  readonly relayTo?: (peer: string) => string | undefined
  /** Returns the relays at which this node has a reservation. */
  readonly ownRelays?: () => readonly string[]
  /** Returns the nodes that are below their reserve of disk space, this one included. */
  readonly shortages?: () => NodeFacts['shortages'] | undefined
  readonly describe: NodeFacts['describe']
  readonly warn: (message: string, kind?: 'late') => void
  /** Absent in simulations, whose nodes share one process. */
  readonly probes?: ProcessProbes | undefined
}

const CHECK_MS = 500
/** Number of checks for which a link must be down, or up again, before that counts. A node that restarts needs time to dial the others. */
const SETTLING_CHECKS = 6
/** A disk is stalled if a write takes longer than this many election timeouts, and longer than `MIN_STALL_MS`. */
const STALL_ELECTIONS = 3
const MIN_STALL_MS = 2_000
/** Shortest time between two warnings, because a slow disk may stall again and again. */
const WARNING_MS = 60_000
/** Maximum number of paths in a report. */
const MAX_PATHS = 256
/** Maximum number of relays in a report. The work to judge a group grows steeply with the number of nodes that may die. */
const MAX_RELAYS = 4

const summaryOf = ({ stalled, lackThreads, hung, restoring, shortages, draining, paths }: NodeFacts): string => {
  return JSON.stringify([[stalled, lackThreads, hung, restoring, shortages, draining].map(those => [...those ?? []].sort()), paths])
}

/**
 * Finds out whether this node's disk finishes its writes, and which neighbours the node reaches. Together with the reports of the
 * neighbours, that gives the {@link NodeFacts} for all groups. An idle node runs no timer and sends nothing.
 */
export class NodeHealth implements EngineObserver {
  #facts: NodeFacts
  #own: HealthReport = { stalled: false, paths: [], relays: [] }
  readonly #reports: HealthReports
  /** For each neighbour, the number of checks since its link went up or down. Checks and not time, because this process may be paused. */
  readonly #linkAges = new Map<string, number>()
  readonly #listeners = new Set<() => void>()
  readonly #lateness: LatenessWatch | undefined
  #electionMs = Infinity
  #wasOverdue = false
  #warnedAt = -Infinity
  #timer: Timer | undefined
  #isStopped = false

  constructor (private readonly init: NodeHealthInit) {
    this.#facts = { ...NO_NODE_FACTS, describe: init.describe }
    this.#lateness = init.probes && new LatenessWatch(init.clock, init.probes)
    const onChange = (): void => {
      this.#updateFacts()
      this.#plan()
    }
    this.#reports = new HealthReports({ ...init, own: () => this.#own, onChange })
  }

  get facts (): NodeFacts { return this.#facts }

  /** Whether a write to this node's disk is overdue. */
  get isStalled (): boolean { return this.#own.stalled }

  /** Why this node delays its groups. Undefined if it does not. */
  get lateness (): Lateness | undefined { return this.#lateness?.stats() }

  /** Whether the overdue write waits for a thread, and not for the disk. */
  get lacksThreads (): boolean { return this.#own.lacksThreads === true }

  /** Whether each linked neighbour has answered the present report of this node, or has failed to. */
  get hasToldAll (): boolean { return this.#reports.isSent }

  /** Returns whether a neighbour shuts down, and still has handlers or locks. */
  isWorking (peer: string): boolean { return this.#reports.of(peer)?.working === true }

  /** Tells the neighbours at once that this node shuts down. `working`: whether its handlers or locks have yet to end. */
  noteDraining (working: boolean): void { this.#announce({ draining: true, working }) }

  /** Tells the neighbours at once whether the state machine of one of this node's members hangs, or restores a snapshot. */
  noteMachine (fact: 'hung' | 'restoring', incarnation: string, holds: boolean): void {
    const incarnations = [...this.#own[fact]?.incarnations.filter(other => other !== incarnation) ?? [], ...holds ? [incarnation] : []]
    this.#announce({ [fact]: incarnations.length === 0 ? undefined : { incarnations } })
  }

  #announce (change: Partial<HealthReport>): void {
    if (this.#isStopped) return
    this.#own = { ...this.#own, ...change }
    this.#reports.changed()
    this.#reports.send(this.init.engine.neighbours)
    this.#updateFacts()
    this.#plan()
  }

  /** Call it for each group. The shortest election timeout decides when the disk counts as stalled. */
  noteElectionTimeout (ms: number): void { this.#electionMs = Math.min(this.#electionMs, ms) }

  /** Calls `listener` whenever the facts have changed, until `unwatch`. */
  watch (listener: () => void): void { this.#listeners.add(listener) }
  unwatch (listener: () => void): void { this.#listeners.delete(listener) }

  /**
   * Takes the report of a neighbour, and returns that of this node.
   *
   * @throws NotAuthorizedError if the peer shares no group with this node
   */
  answer (peer: string, report: HealthReport): HealthReport { return this.#reports.answer(peer, report) }

  onTurn (): void { this.#plan() }

  /** Call it when a connection opens or closes. A path may gain or lose its relay while the link stays up. */
  onConnection (): void { this.#plan() }

  /** Call it when a node may have run short of disk space, or has room again. */
  onSpace (): void { this.#plan() }

  onLink (peer: string): void {
    this.#linkAges.delete(peer)
    this.#reports.forget(peer)
    // At once, because a deploy asks a node that has restarted whether it is ready.
    if (!this.#isStopped) this.#reports.send(this.init.engine.neighbours)
    this.#plan()
  }

  stop (): void {
    this.#isStopped = true
    this.#timer?.cancel()
    this.#reports.stop()
  }

  #plan (): void {
    if (this.#timer !== undefined || this.#isStopped) return
    const dueAt = this.init.clock.now() + CHECK_MS
    this.#timer = this.init.clock.setTimer(CHECK_MS, () => { this.#check(dueAt) })
  }

  #check (dueAt: number): void {
    const { clock, engine: { neighbours, writes } } = this.init
    this.#timer = undefined
    for (const peer of this.#linkAges.keys()) if (!neighbours.has(peer)) this.#linkAges.delete(peer)
    for (const peer of neighbours) this.#linkAges.set(peer, (this.#linkAges.get(peer) ?? 0) + 1)
    const writingMs = writes.stalledFor(clock.now())
    const paths = [...neighbours].flatMap(peer => this.#pathTo(peer)).slice(0, MAX_PATHS)
    const relays = paths.some(({ relay }) => relay !== undefined) ? this.init.ownRelays?.().slice(0, MAX_RELAYS) ?? [] : []
    this.#lateness?.sample(clock.now() - dueAt, writingMs, CHECK_MS)
    const lacksThreads = this.#lateness?.hasThread(writingMs) === false
    const stalled = this.#checkDisk(writingMs, lacksThreads)
    // A node without neighbours delays nobody else, and a stall has a warning of its own.
    const warning = neighbours.size > 0 && writingMs < MIN_STALL_MS ? this.#lateness?.takeWarning() : undefined
    if (warning !== undefined) this.init.warn(warning, 'late')
    const own = { ...this.#own, stalled, lacksThreads: (stalled && lacksThreads) || undefined, paths, relays }
    if (JSON.stringify(own) !== JSON.stringify(this.#own)) {
      this.#own = own
      this.#reports.changed()
    }
    const isSending = this.#reports.send(neighbours)
    this.#updateFacts()
    // The report of a shortage expires without an event.
    const mayChange = isSending || writingMs > 0 || this.#facts.shortages.size > 0
    if (mayChange || [...neighbours].some(peer => !this.#isSettled(peer))) this.#plan()
  }

  /** Returns whether the disk is stalled, and warns when that begins. */
  #checkDisk (writingMs: number, lacksThreads: boolean): boolean {
    const { clock, log, warn } = this.init
    const isOverdue = writingMs > Math.max(MIN_STALL_MS, STALL_ELECTIONS * this.#electionMs)
    // After a pause of this process, one check may run before the end of a write is noticed.
    const isStalled = isOverdue && this.#wasOverdue
    this.#wasOverdue = isOverdue
    if (!isStalled && this.isStalled) log('the disk finishes its writes again')
    if (isStalled && !this.isStalled && clock.now() - this.#warnedAt >= WARNING_MS) {
      this.#warnedAt = clock.now()
      const [seconds, effect] = [Math.round(writingMs / 1_000), 'the node is not ready and does not count as a voter']
      if (lacksThreads) warn(`A write of this node has waited for a thread for ${seconds} s, so ${effect}. ${fullPoolAdvice()}`, 'late')
      else {
        warn(`The disk of this node has not finished a write for ${seconds} s. Until it does, ${effect}. ` +
          'Check the disk, and stop no other node')
      }
    }
    return isStalled
  }

  #isSettled (peer: string): boolean { return (this.#linkAges.get(peer) ?? 0) >= SETTLING_CHECKS }

  #pathTo (peer: string): HealthReport['paths'] {
    const { engine, relayTo } = this.init
    // A relayed link that is interrupted for a moment has not become a direct one.
    if (!engine.network.isUp(peer)) return this.#isSettled(peer) ? [{ peer }] : this.#own.paths.filter(path => path.peer === peer)
    const relay = relayTo?.(peer)
    return relay === undefined ? [] : [{ peer, relay }]
  }

  #updateFacts (): void {
    const { self, engine, describe } = this.init
    const runs = (peer: string): boolean => peer === self || (this.#isSettled(peer) && engine.network.isUp(peer))
    const stalled: string[] = []
    const byPair = new Map<string, WeakPath>()
    const reports = new Map([[self, this.#own], ...this.#reports.all])
    const reservedBy = (peer: string): string[] => reports.get(peer)?.relays.slice(0, MAX_RELAYS) ?? []
    const misses = (from: string, to: string): boolean => {
      return reports.get(from)?.paths.slice(0, MAX_PATHS).some(({ peer, relay }) => peer === to && relay === undefined) === true
    }
    for (const [from, report] of reports) {
      if (report.stalled) stalled.push(from)
      for (const { peer, relay } of report.paths.slice(0, MAX_PATHS)) {
        const ends = [from, peer].sort() as [string, string]
        // A node that is down or has just returned is no news, unless it reports the same. Each group sees for itself which members this
        // node does not reach.
        if (relay === undefined && (ends.includes(self) || !(ends.every(runs) || misses(peer, from)))) continue
        const spares = relay === undefined ? [] : reservedBy(from).filter(other => other !== relay && reservedBy(peer).includes(other))
        if (relay === undefined || !byPair.has(ends.join())) byPair.set(ends.join(), { ends, relay, spares })
      }
    }
    const paths = [...byPair.keys()].sort().map(pair => byPair.get(pair) as WeakPath)
    const those = (fact: 'draining' | 'lacksThreads'): Set<string> => new Set([...reports.keys()].filter(peer => reports.get(peer)?.[fact]))
    const shortages = this.init.shortages?.() ?? NO_NODE_FACTS.shortages
    const [hung, restoring] = (['hung', 'restoring'] as const).map(fact =>
      new Set([...reports].flatMap(([peer, report]) => report[fact]?.incarnations.map(incarnation => `${peer}.${incarnation}`) ?? [])))
    const facts = {
      stalled: new Set(stalled), lackThreads: those('lacksThreads'), shortages, draining: those('draining'), paths, describe,
      hung, restoring
    }
    if (summaryOf(facts) === summaryOf(this.#facts)) return
    this.#facts = facts
    for (const listener of this.#listeners) listener()
  }
}
