import { LockLostError } from '../../errors.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { logInfo } from '../../base/log.js'
import { endSoon } from '../../recipes/lock/ticket.js'
import {
  assignmentsOf, deleted, leastMembers, NODES, PLACEMENTS, PLANNED, PLANNER, PRESENCE, SETTINGS, unchanged, without
} from './directory.js'
import { follow } from './follow.js'
import { loop } from './loop.js'
import { DIRECTORY_SIZE } from './options.js'
import { OverdueWatch } from './overdue.js'
import { planFor, plannedNodes } from './status.js'
import type { Contents, Directory, NodeRecord, Placement, Presence, DirectoryRole, Settings, Versioned } from './directory.js'
import type { Move, PlannedNode } from './planner.js'
import type { PoolPorts } from './ports.js'
import type { Client, Comparison, TxnOperation } from '../../api/api.js'

/** Shortest time between two plans, in ms. */
const ROUND_MS = 200
/** A plan is followed by a pause of this many times its duration, so that a large pool leaves its node time for other work. */
const REST_FACTOR = 4
/** Time between two looks at the members of the directory while no node changes, in ms. */
const MEMBERS_MS = 10_000

export interface SupervisorInit {
  readonly ports: PoolPorts
  readonly client: Client
  readonly directory: Directory
  readonly repairMs: number
}

/** Waits until this node is elected, and then runs the planner. Resolves when another node may have taken over. */
export async function supervise (init: SupervisorInit, stopping: AbortSignal): Promise<void> {
  const { ports, client } = init
  try {
    const leadership = await client.election(PLANNER).campaign(ports.self, { signal: stopping })
    using ended = new LinkedSignal([stopping, leadership.signal])
    // A stop must not wait for a directory that has lost its majority.
    await new Supervisor(init, leadership.fence()).run(ended.signal)
      .finally(async () => { await endSoon(ports, 'the leadership of the planner', leadership.resign()) })
  } catch (error) {
    if (!(error instanceof LockLostError)) throw error
    ports.log('this node plans for %s no more: %s', client.namespace, error.message)
  }
}

/** The work of the elected node: finds lost nodes, starts moves, and chooses the members of the directory. Each write is fenced. */
class Supervisor implements Contents {
  settings: Settings | undefined
  readonly records = new Map<string, Versioned<NodeRecord>>()
  readonly presence = new Map<string, Versioned<Presence>>()
  readonly placements = new Map<string, Versioned<Placement>>()
  /** The time at which this planner first saw each node down. A new planner counts again, so a directory outage marks no node as lost. */
  readonly #downSince = new Map<string, number>()
  readonly #overdue: OverdueWatch
  #hasChanged = false
  #membersAt = -Infinity
  #alarms: readonly string[] = []

  constructor (private readonly init: SupervisorInit, private readonly fence: Comparison) {
    this.#overdue = new OverdueWatch({ ...init, fence })
  }

  async run (signal: AbortSignal): Promise<void> {
    const { ports, client } = this.init
    const rounds = loop(ports, `the planner of ${client.namespace}`, async stopping => await this.#supervise(stopping))
    try {
      await follow(client, PLANNED, {
        loaded: rows => {
          for (const [name, row] of rows) this.#take(PLANNED + name, row)
          rounds.kick()
        },
        changed: (name, row) => { this.#take(PLANNED + name, row) }
      }, signal)
    } finally {
      await rounds.stop()
    }
  }

  #take (key: string, row: Versioned<unknown> | undefined): void {
    if (key === SETTINGS) this.settings = row?.value as Settings | undefined
    const tables: Array<[string, Map<string, Versioned<unknown>>]> =
      [[PLACEMENTS, this.placements], [NODES, this.records], [PRESENCE, this.presence]]
    for (const [prefix, table] of tables) {
      if (!key.startsWith(prefix)) continue
      const name = key.slice(prefix.length)
      if (prefix === NODES || (prefix === PRESENCE && table.has(name) === (row === undefined))) this.#membersAt = -Infinity
      if (row === undefined) table.delete(name)
      // A move of this node may be ahead of the watch.
      else if (row.revision > (table.get(name)?.revision ?? 0)) table.set(name, row)
    }
    this.#hasChanged = true
    this.#overdue.changed()
  }

  async #supervise (signal: AbortSignal): Promise<number> {
    const { clock } = this.init.ports
    await this.#markLost(signal)
    let planMs = 0
    if (this.#hasChanged) {
      this.#hasChanged = false
      const startedAt = clock.now()
      const { moves, alarms, hosts } = planFor(this)
      planMs = clock.now() - startedAt
      this.#report(alarms)
      const starts = moves.map(async move => { await this.#start(move, signal) })
      await Promise.all([...starts, this.#forgetDrained(hosts, signal), this.#discardStalled(signal)])
        .catch((error: unknown) => {
          this.#hasChanged = true
          throw error
        })
    }
    await this.#overdue.look(this, signal)
    if (clock.now() - this.#membersAt >= MEMBERS_MS) await this.#fillDirectory(signal)
    return Math.max(ROUND_MS, REST_FACTOR * planMs)
  }

  async #markLost (signal: AbortSignal): Promise<void> {
    const { ports: { clock, log }, repairMs, client } = this.init
    for (const [peer, record] of [...this.records]) {
      if (this.presence.has(peer) || record.value.lost === true) {
        this.#downSince.delete(peer)
        continue
      }
      const since = this.#downSince.get(peer) ?? clock.now()
      this.#downSince.set(peer, since)
      if (clock.now() - since < repairMs) continue
      // A node that returns writes its record, so this comparison fails then.
      const set = { type: 'set', key: NODES + peer, value: JSON.stringify({ ...record.value, lost: true }) } as const
      if (await this.#write([unchanged(set.key, record)], [set], signal)) logInfo(log, 'node %s of %s is lost', peer, client.namespace)
    }
  }

  async #forgetDrained (hosts: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    for (const [peer, record] of [...this.records]) {
      if (record.value.lost !== true || record.value.draining !== true || hosts.has(peer)) continue
      await this.#write([unchanged(NODES + peer, record)], [{ type: 'delete', key: NODES + peer }], signal)
    }
  }

  /**
   * Gives up a creation if one of its nodes is down or cannot store, because the group may need that node for a majority. The group is
   * still empty. A waiting `open` begins again with other nodes.
   */
  async #discardStalled (signal: AbortSignal): Promise<void> {
    const stalled = new Map<string, Versioned<Placement>>()
    for (const [name, placement] of this.placements) {
      const { state, nodes } = placement.value
      if (state === 'creating' && !nodes.every(peer => this.#canCreate(peer, name))) stalled.set(name, placement)
    }
    const { init: { directory }, fence } = this
    for (const [name, before] of stalled) await directory.change(name, before, deleted(before.value), { signal, fence })
  }

  #canCreate (peer: string, name: string): boolean {
    const presence = this.presence.get(peer)?.value
    return presence !== undefined && presence.disk?.state !== 'full' && presence.failed?.includes(name) !== true
  }

  async #start ({ name, from, to, why }: Move, signal: AbortSignal): Promise<void> {
    const { directory, ports: { log } } = this.init
    const before = this.placements.get(name) as Versioned<Placement>
    const { state, nodes, arriving, leaving } = before.value
    // Its group may have lost its majority with that node. A move would hide this from `#discardStalled`.
    if (state === 'creating') return
    const gone = from === undefined ? [] : [from]
    const leavers = [...without(leaving, [to]), ...gone]
    const givenUp = [...before.value.abandoned ?? [], ...gone.filter(peer => arriving.includes(peer))]
    const abandoned = leavers.filter(peer => givenUp.includes(peer))
    const after = {
      ...before.value, nodes: [...without(nodes, gone), to], arriving: [...without(arriving, gone), to],
      leaving: leavers, abandoned: abandoned.length === 0 ? undefined : abandoned
    }
    const written = await directory.change(name, before, after, { signal, fence: this.fence })
    if (written === undefined) return
    if (this.placements.get(name) === before) this.placements.set(name, written)
    log('%s gets a copy on %s in place of %s (%s)', directory.namespaceOf(name), to, from ?? 'none', why)
  }

  /** Keeps {@link DIRECTORY_SIZE} nodes members of the directory, in as many zones as possible. It adds before it removes. */
  async #fillDirectory (signal: AbortSignal): Promise<void> {
    const { client, ports: { clock } } = this.init
    this.#membersAt = clock.now()
    const { members, configurationIndex } = await client.members({ signal })
    const votes = new Map(members.map(({ peer, voter }) => [peer.toString(), voter]))
    const nodes = plannedNodes(this)
    const wanted = chooseMembers(nodes, votes, this.settings?.replicas)
    const missing = wanted.filter(peer => !votes.has(peer))
    const spare = missing.length > 0 || wanted.length === 0 ? [] : nodes.filter(({ peer }) => votes.has(peer) && !wanted.includes(peer))
    const setRole = (peer: string, role: DirectoryRole): TxnOperation =>
      ({ type: 'set', key: assignmentsOf(peer), value: JSON.stringify(role) })
    const isDone = missing.length + spare.length === 0
    // Soon again, for the next step. And a node that is drained right after its start may still be joining.
    if (!isDone || nodes.some(({ draining, state }) => draining && state === 'up')) this.#membersAt = clock.now() - MEMBERS_MS + 1_000
    if (isDone) return
    const leaver = spare.find(({ peer }) => votes.get(peer) === false) ?? spare.at(0)
    const roles = [...wanted.map(peer => setRole(peer, 'member')), ...leaver === undefined ? [] : [setRole(leaver.peer, 'client')]]
    // A node that is up leaves by itself. One that is down and draining would keep all later nodes from leaving.
    const isGone = leaver?.state === 'lost' || (leaver?.state === 'down' && leaver.draining)
    if (!await this.#write([], roles, signal) || !isGone) return
    await client.removeServer(leaver.peer, { signal, expectedIndex: configurationIndex })
  }

  async #write (compare: Comparison[], then: TxnOperation[], signal: AbortSignal): Promise<boolean> {
    return (await this.init.client.txn({ compare: [this.fence, ...compare], then }, { signal })).succeeded
  }

  #report (alarms: readonly string[]): void {
    const { ports: { log }, client } = this.init
    for (const alarm of without(alarms, this.#alarms)) log.error('pool %s: %s', client.namespace, alarm)
    this.#alarms = alarms
  }
}

/** Returns the nodes that should be members of the directory. `votes` has its present members, and whether each votes. */
export function chooseMembers (nodes: readonly PlannedNode[], votes: ReadonlyMap<string, boolean>, replicas?: number): string[] {
  const fit = nodes.filter(({ peer, state, draining }) => !draining && (state === 'up' || (state === 'down' && votes.has(peer))))
  const chosen: PlannedNode[] = []
  while (chosen.length < DIRECTORY_SIZE && fit.length > 0) {
    const rank = ({ peer, zone, trouble }: PlannedNode): number => {
      const standing = votes.get(peer) === true ? 0 : votes.has(peer) ? 1 : 2
      // New names need a majority of the members with room. A stall is mostly short, and a long one ends the node's presence.
      const lack = trouble === 'full' ? 2 : trouble === 'short' || (trouble === 'stalled' && standing > 0) ? 1 : 0
      return 3 * DIRECTORY_SIZE * lack + 3 * chosen.filter(other => zone !== undefined && other.zone === zone).length + standing
    }
    const best = fit.reduce((a, b) => rank(b) < rank(a) ? b : a)
    chosen.push(...fit.splice(fit.indexOf(best), 1))
  }
  const needed = nodes.filter(({ peer, state, draining }) => draining && state !== 'lost' && votes.has(peer))
  return [...chosen, ...needed.slice(0, Math.max(0, leastMembers(chosen.length, replicas) - chosen.length))].map(({ peer }) => peer)
}
