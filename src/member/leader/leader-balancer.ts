import { setMaxListeners } from 'node:events'
import { peerIdFromString } from '@libp2p/peer-id'
import { Backoff } from '../../base/async/backoff.js'
import { pause } from '../../base/async/signals.js'
import { nextLeaders } from '../../engine/index.js'
import { BusyError, ClosedError, NotAuthorizedError } from '../../errors.js'
import { peerOf } from '../../wire/index.js'
import { hex } from '../../base/bytes.js'
import { nodeRequest, requireField } from '../../requests/protocol/requests.js'
import { acceptedMoves, isUneven, planMoves } from './spread-plan.js'
import type { Move } from './spread-plan.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Openings } from '../context/openings.js'
import type { Engine, GroupHandle } from '../../engine/index.js'
import type { LeaderBalancing } from '../context/node-context.js'
import type { CommandPort } from '../../requests/protocol/requests.js'
import type { MemberId } from '../../raft/types.js'
import type { LeaderLoad } from '../../wire/index.js'
import type { Log } from '../../base/log.js'

/** Leaders move only after none has changed for this long, or up to twice as long at random. */
const SETTLE_MS = 3_000
/** Longest time that changes may postpone the moves, because a single group may change its leader again and again. */
const LONGEST_SETTLE_MS = 30_000
const REQUEST_MS = 2_000
/** Number of groups that are handed over at the same time, and the pause after them in ms. Each hand-over costs an election. */
const BATCH = 16
const PAUSE_MS = 100
/** How long this node waits for the leadership that it has agreed to take. */
const EXPECT_MS = 5_000
/** How long a group stays with the leader that a person has chosen. */
const CHOSEN_MS = 10 * 60_000
/** How long a group is left alone after it could not be handed over. */
const FAILED_MS = 60_000
/** Pauses between attempts while groups cannot move that should, and the number of attempts. Together they last longer than `CHOSEN_MS`. */
const RETRY = { minMs: 10_000, maxMs: 5 * 60_000 }
const MAX_RETRIES = 8

export interface LeaderBalancerInit {
  readonly clock: Clock
  readonly random: () => number
  readonly engine: Pick<Engine, 'facts' | 'groupOf' | 'ledGroups' | 'neighbours'>
  readonly port: CommandPort
  /** Loads the namespaces of this node. */
  readonly openings: Pick<Openings, 'hasBacklog'>
  /** A node that is short of disk space takes no leadership, because it would hand that over again. */
  readonly isShortOfSpace?: () => boolean
  /** A node with a stalled disk cannot store its vote, so a hand-over to it only holds up the writes. */
  readonly isDiskStalled?: () => boolean
  readonly log: Log
}

/**
 * Spreads the leaders of all groups over the nodes, because a leader works more than a follower. Each node has one balancer.
 *
 * It does nothing until leaders have changed. Then the node tells its peers how many groups it leads, and nodes that lead more hand some
 * over: see spread-plan.ts.
 */
export class LeaderBalancer implements LeaderBalancing {
  readonly #stopping = new AbortController()
  readonly #backoff: Backoff
  /** Groups whose leader must not move, and until when (monotonic, ms). */
  readonly #resting = new WeakMap<GroupHandle, number>()
  /** Number of groups that this node leads once it has got those that it has agreed to take. */
  #expected = { leads: 0, until: -Infinity }
  /** Time of the first change that no run has taken into account. */
  #unsettledSince: number | undefined
  #timer: Timer | undefined
  #isRunning = false
  #retries = 0

  constructor (private readonly init: LeaderBalancerInit) {
    this.#backoff = new Backoff(RETRY, init.random)
    // The request to each neighbour adds a listener.
    setMaxListeners(0, this.#stopping.signal)
  }

  changed (): void {
    const { clock, random } = this.init
    const now = clock.now()
    this.#unsettledSince ??= now
    this.#retries = 0
    this.#backoff.reset()
    // Random, because all nodes notice a change at the same moment.
    this.#schedule(Math.min(SETTLE_MS * (1 + random()), Math.max(0, this.#unsettledSince + LONGEST_SETTLE_MS - now)))
  }

  chosen (group: GroupHandle): void {
    const { leader } = group.status()
    if (leader === undefined || leader === group.self) return
    this.#request(peerOf(leader), { leads: this.#leads, groups: [], chosen: [group.clusterId] }).catch((error: Error) => {
      this.init.log('the new leader of %s does not know that a person has chosen it: %s', group.namespace, error.message)
    })
  }

  answer (from: string, { leads, groups, chosen }: LeaderLoad): LeaderLoad {
    const { clock, engine } = this.init
    this.#stopping.signal.throwIfAborted()
    if (!engine.neighbours.has(from)) throw new NotAuthorizedError('This node shares no group with you')
    for (const id of chosen) this.#rest(engine.groupOf(id), CHOSEN_MS)
    // Elections would slow down the loading. This node tells its peers its number afterwards.
    if (this.init.openings.hasBacklog) throw new BusyError('This node is still loading its namespaces: offer it groups later')
    if (this.init.isShortOfSpace?.() === true) throw new BusyError('This node is short of disk space: offer it groups later')
    if (this.init.isDiskStalled?.() === true) throw new BusyError('The disk of this node is stalled: offer it groups later')
    const own = this.#leads
    const willing = groups.filter(id => isLedBy(engine.groupOf(id), from))
    const accepted = willing.slice(0, acceptedMoves(willing.length, leads, own))
    if (accepted.length > 0) this.#expected = { leads: own + accepted.length, until: clock.now() + EXPECT_MS }
    // The sender may have just started. No leader has changed here then, so nothing else would make this node act.
    if (acceptedMoves(1, own, leads) > 0) this.changed()
    return { leads: own + accepted.length, groups: accepted, chosen: [] }
  }

  /** From now on, this node neither hands over leadership nor takes any. */
  stop (): void {
    this.#stopping.abort(new ClosedError('This node is stopping'))
    this.#timer?.cancel()
  }

  async #request (peer: string, leaderLoad: LeaderLoad): Promise<LeaderLoad> {
    const id = peerIdFromString(peer)
    const body = nodeRequest(REQUEST_MS, { leaderLoad })
    const response = await this.init.port.request(id, body, { timeoutMs: REQUEST_MS, signal: this.#stopping.signal })
    return requireField(response.leaderLoad, 'the number of groups that it leads', id)
  }

  /** Number of groups that this node leads or is about to lead. */
  get #leads (): number {
    const { clock, engine } = this.init
    const led = engine.ledGroups().length
    return clock.now() < this.#expected.until ? Math.max(led, this.#expected.leads) : led
  }

  #rest (group: GroupHandle | undefined, ms: number): void {
    if (group !== undefined) this.#resting.set(group, this.init.clock.now() + ms)
  }

  #schedule (ms: number): void {
    if (this.#isRunning || this.#stopping.signal.aborted) return
    this.#timer?.cancel()
    this.#timer = this.init.clock.setTimer(ms, () => { void this.#run() })
  }

  async #run (): Promise<void> {
    this.#isRunning = true
    this.#unsettledSince = undefined
    let isDone = false
    try {
      isDone = await this.#spread()
    } catch (error) {
      if (!this.#stopping.signal.aborted) this.init.log('could not spread the leaders: %s', (error as Error).message)
    }
    this.#isRunning = false
    if (this.#unsettledSince !== undefined) this.changed()
    else if (!isDone && this.#retries++ < MAX_RETRIES) this.#schedule(this.#backoff.next())
  }

  /** Resolves with false if groups should move that cannot move now. */
  async #spread (): Promise<boolean> {
    const { clock, engine, log } = this.init
    const loads = await this.#readLoads()
    const led = engine.ledGroups()
    if (!isUneven(led.length, loads)) return true
    const groups = led.map(group => ({ group, status: group.status() }))
    const everybody = groups.map(({ group, status }) => ({ group, nextLeaders: status.configuration.voters.map(peerOf) }))
    if (planMoves(groups.length, everybody, loads).length === 0) return true
    // Nobody notices a change of leader in an idle group.
    groups.sort((a, b) => Number(b.status.quiesced) - Number(a.status.quiesced))
    const free = groups.filter(({ group }) => (this.#resting.get(group) ?? 0) <= clock.now())
    const movable = free.map(({ group }) => ({ group, nextLeaders: this.#fitNextLeaders(group).map(peerOf) }))
    const moves = planMoves(groups.length, movable, loads)
    if (moves.length > 0) log('hands over %d of the %d groups that it leads', moves.length, groups.length)
    return moves.length > 0 && await this.#carryOut(moves)
  }

  /** Tells all peers how many groups this node leads. Resolves with the same number of those that respond. */
  async #readLoads (): Promise<Map<string, number>> {
    const { engine } = this.init
    const loads = new Map<string, number>()
    await Promise.all([...engine.neighbours].map(async peer => {
      // A peer that does not respond may have failed, or is loading or stopping. It gets no groups.
      const response = await this.#request(peer, { leads: this.#leads, groups: [], chosen: [] }).catch(() => undefined)
      if (response !== undefined) loads.set(peer, response.leads)
    }))
    return loads
  }

  /** Resolves with whether all moves were made. */
  async #carryOut (moves: ReadonlyArray<Move<GroupHandle>>): Promise<boolean> {
    let moved = 0
    for (const to of new Set(moves.map(move => move.to))) {
      const groups = moves.filter(move => move.to === to).map(({ group }) => group)
      for (let i = 0; i < groups.length; i += BATCH) {
        this.#stopping.signal.throwIfAborted()
        moved += await this.#handOver(to, groups.slice(i, i + BATCH))
        await pause(this.init.clock, PAUSE_MS, this.#stopping.signal)
      }
    }
    return moved === moves.length
  }

  /** Hands over those of the groups that the peer `to` accepts. Resolves with their number. */
  async #handOver (to: string, groups: readonly GroupHandle[]): Promise<number> {
    const { engine, log } = this.init
    const offered = groups.map(({ clusterId }) => clusterId)
    const response = await this.#request(to, { leads: engine.ledGroups().length, groups: offered, chosen: [] })
    const accepted = new Set(response.groups.map(hex))
    const moved = await Promise.all(groups.filter(({ clusterId }) => accepted.has(hex(clusterId))).map(async group => {
      const nextLeader = this.#fitNextLeaders(group).find(member => peerOf(member) === to)
      if (nextLeader === undefined) return false
      try {
        await group.transfer(nextLeader)
        return true
      } catch (error) {
        this.#rest(group, FAILED_MS)
        log('%s: %s', group.namespace, (error as Error).message)
        return false
      }
    }))
    return moved.filter(Boolean).length
  }

  /** Returns the voters that could lead the group from now on. None while its members change. */
  #fitNextLeaders (group: GroupHandle): MemberId[] {
    const status = group.status()
    const { termCommitted, configuration, configurationPending, transferTarget } = status
    if (!termCommitted || configurationPending || configuration.outgoing.length > 0 || transferTarget !== undefined) return []
    return nextLeaders(group.clusterId, status, this.init.engine.facts).filter(({ isFit }) => isFit).map(({ member }) => member)
  }
}

/** Whether this node follows the peer `leader` in the group, and may lead it. */
function isLedBy (group: GroupHandle | undefined, leader: string): boolean {
  const status = group?.status()
  return status?.leader !== undefined && peerOf(status.leader) === leader && status.configuration.voters.includes(status.id)
}
