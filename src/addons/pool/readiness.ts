import { NamespaceDeletedError, RaftMeshError } from '../../errors.js'
import { pause } from '../../base/async/signals.js'
import { shell } from '../../base/shell.js'
import { GROUP_READINESS } from '../../api/options.js'
import { majority } from '../../raft/quorum.js'
import { stepOf } from './adoption-alarms.js'
import { PLACEMENTS, without } from './directory.js'
import { takesCopies } from './planned-load.js'
import { plannedNodes } from './status.js'
import { keyOption } from '../../api/protections.js'
import type { Directory, NodeRows, Placement } from './directory.js'
import type { ResolvedPoolOptions } from './options.js'
import type { PoolPorts } from './ports.js'
import type { Client, Cluster } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** Number of groups that are asked at a time. */
const ASKED = 16
/** Number of groups that a result names. The check ends there, because a group without a leader takes seconds. */
const NAMED = 3
/** How long a check waits for one copy of this node, or for a change of members to end, in ms. */
const SETTLE_MS = 2_000
const RETRY_MS = 100

/** Something that keeps a pool from being ready. `namespace` is the pool's name if it concerns no single group. */
export interface Shortfall { readonly namespace: string, readonly why: string }

export interface CheckOptions extends AbortOptions {
  /** `ready` also waits for this node to catch up, and for learners to get their votes. `stop` asks only whether this node may stop. */
  readonly purpose: 'ready' | 'stop'
  /** Peer id of the node that must have joined the pool. Default: this node, if it hosts. */
  readonly node?: string | undefined
  /** Returns whether a group does not count on this node's copy, so that it loses nothing when the node stops. */
  readonly isUncounted?: (copy: Cluster) => boolean
}

export interface ReadinessInit {
  readonly ports: PoolPorts
  readonly client: Client
  readonly directory: Directory
  readonly options: ResolvedPoolOptions
}

interface Nodes extends Omit<NodeRows, 'settings'> {
  readonly replicas: number
  /** Number of nodes that each group must be able to lose. */
  readonly tolerance: number
}

interface GroupAnswer { readonly ready: boolean, readonly faultTolerance: number, readonly why: string }
type AskingClient = Client & { [GROUP_READINESS]: (options: AbortOptions) => Promise<GroupAnswer> }

/**
 * Checks whether every group of a pool can lose a node now. The directory only lists the groups: a node that has just died still has its
 * presence there, and a placement is only a wish. So each group's leader is asked, and it counts only voters that respond after that.
 */
export class PoolReadiness {
  constructor (private readonly init: ReadinessInit) {}

  /** Returns what is missing now. It is empty if nothing is. */
  async check (options: CheckOptions): Promise<Shortfall[]> {
    const { directory, ports: { self }, options: { hosts } } = this.init
    const ofPool = (why: string): Shortfall[] => [{ namespace: directory.pool, why }]
    try {
      const [{ settings, records, presence }, placements] = await Promise.all([
        directory.nodes(options), directory.readAll<Placement>(PLACEMENTS, options)
      ])
      if (settings === undefined) return ofPool('no node has joined the pool yet')
      const { purpose, node = hosts ? self : undefined } = options
      if (purpose === 'ready' && node !== undefined && !presence.has(node)) return ofPool('this node has not joined the pool yet')
      const { replicas } = settings
      const { replicas: wanted = replicas } = this.init.options
      if (purpose === 'ready' && (node ?? self) === self && wanted !== replicas) {
        return ofPool(`it has ${replicas} replicas, which cannot change: set the option replicas (--replicas) to ${replicas}`)
      }
      const nodes = { replicas, records, presence, tolerance: toleranceFor(purpose, { replicas, records, presence }) }
      // The other groups are still empty, or their data is not wanted any more.
      const groups = [...placements].filter(([, { value: { state } }]) => !['creating', 'deleting', 'deleted'].includes(state))
        .map(([name, { value }]) => ({ name, placement: value }))
      const lacking = groups.flatMap(({ name, placement }) => this.#lackOfNodes(name, placement, nodes))
      if (lacking.length > 0) {
        const more = lacking.length > NAMED ? [`${lacking.length - NAMED} more namespaces lack a copy`] : []
        return [...lacking.slice(0, NAMED), ...ofPool([...more, ...this.#advice(groups, nodes)].join('. '))]
      }
      const found: Shortfall[] = []
      const left = groups.values()
      await Promise.all(Array.from({ length: ASKED }, async () => {
        for (const { name, placement } of left) {
          if (found.length >= NAMED) return
          const why = await this.#askNamespace(name, placement, nodes, options)
          if (why !== undefined) found.push({ namespace: directory.namespaceOf(name), why })
        }
      }))
      if (found.length > 0) return found.sort((a, b) => a.namespace < b.namespace ? -1 : 1).slice(0, NAMED)
      const why = await this.#ask(this.init.client, nodes, options) ?? await this.#whyBehind(directory.pool, false, options)
      return why === undefined ? [] : ofPool([`in the directory, ${why}`, ...this.#advice(groups, nodes)].join('. '))
    } catch (error) {
      return ofPool(`the directory does not respond: ${reasonOf(error, options)}`)
    }
  }

  /** Finds a lack that the directory knows already, so that no group need be asked. */
  #lackOfNodes (name: string, placement: Placement, { replicas, records, presence, tolerance }: Nodes): Shortfall[] {
    const { directory, ports: { self } } = this.init
    const { state, nodes: wished, arriving } = placement
    // A closed group still has a leader and all its voters, but serves nobody. Only one node has the data of the new group.
    if (state === 'restoring' || (stepOf(placement) ?? 'sending') !== 'sending') {
      return [{ namespace: directory.namespaceOf(name), why: 'it is being restored' }]
    }
    const down = without(wished, arriving).filter(peer => peer !== self && !presence.has(peer))
    if (wished.length - down.length - majority(wished.length) >= tolerance) return []
    const reasons = down.map(peer => `node ${records.get(peer)?.value.name ?? peer} is down`)
    const why = `it has ${wished.length - down.length} of ${replicas} copies${down.length === 0 ? '' : `: ${reasons.join(', and ')}`}`
    return [{ namespace: directory.namespaceOf(name), why }]
  }

  /** Says how to get the missing copies without the wait for `repairAfter`. */
  #advice (groups: ReadonlyArray<{ placement: Placement }>, { replicas, records, presence }: Nodes): string[] {
    const { directory: { pool }, options: { repairMs } } = this.init
    const holders = new Set(groups.flatMap(({ placement }) => placement.nodes))
    const all = [...records].map(([peer, { value }]) => ({ ...value, peer, isUp: presence.has(peer) }))
    const takers = plannedNodes({ records, presence }).filter(takesCopies).length
    const awaited = all.filter(({ isUp, draining, lost }) => !isUp && draining !== true && lost !== true)
      .sort((a, b) => Number(holders.has(b.peer)) - Number(holders.has(a.peer)))
    // By peer id, because a replacement often has the name of the old node.
    const advice = awaited.slice(0, NAMED).map(({ peer, name = peer }) => `The pool waits ${Math.round(repairMs / 1_000)} s for node ` +
      `${name}. ` + shell`If its disk does not return, run "raftmesh pool drain ${pool} ${peer}" to make its copies again now`)
    if (takers < replicas) advice.push(`Only ${takers} of the ${replicas} nodes that the pool needs are up and take copies: start another`)
    return advice.length > 0 ? advice : ['"raftmesh pool status" shows the repairs and alarms']
  }

  async #askNamespace (name: string, placement: Placement, nodes: Nodes, options: CheckOptions): Promise<string | undefined> {
    const { ports: { raft, self }, directory, options: { optionsOf } } = this.init
    const peers = placement.arriving.length > 0 ? [...placement.nodes, ...placement.leaving] : [...placement.nodes]
    await using client = raft.client(directory.namespaceOf(name), {
      peers,
      clusterId: placement.id,
      ...keyOption(optionsOf(name).join.encryptionKey),
      findPeers: async () => [...peers, ...peers.flatMap(peer => nodes.records.get(peer)?.value.addresses ?? [])]
    })
    const isHere = without(placement.nodes, placement.arriving).includes(self)
    return await this.#ask(client, nodes, options) ?? (isHere ? await this.#whyBehind(client.namespace, true, options) : undefined)
  }

  /** Asks the leader of a group. Returns why the group cannot lose a node, if that is so. */
  async #ask (client: Client, { tolerance }: Nodes, options: CheckOptions): Promise<string | undefined> {
    const { clock, raft } = this.init.ports
    const { purpose, isUncounted, signal } = options
    try {
      for (const endsAt = clock.now() + SETTLE_MS; ; await pause(clock, RETRY_MS, signal)) {
        const { ready, faultTolerance, why } = await (client as AskingClient)[GROUP_READINESS]({ signal })
        const copy = raft.joined?.(client.namespace)
        const needed = copy !== undefined && isUncounted?.(copy) === true ? 0 : tolerance
        if (faultTolerance < needed) return ready ? 'it has fewer than three voters, so none may fail' : why
        if (ready || purpose === 'stop') return undefined
        // While a pool moves copies, some group is always changing its members.
        if (clock.now() >= endsAt) return why
      }
    } catch (error) {
      return error instanceof NamespaceDeletedError ? undefined : reasonOf(error, options)
    }
  }

  /** Returns why this node's own copy is not ready, for example because it is catching up, or still needs an old key. */
  async #whyBehind (namespace: string, isExpected: boolean, options: CheckOptions): Promise<string | undefined> {
    if (options.purpose !== 'ready') return undefined
    const copy = this.init.ports.raft.joined?.(namespace)
    if (copy === undefined) return isExpected ? 'this node has not opened its copy yet' : undefined
    return await copy.ready({ timeout: SETTLE_MS, signal: options.signal }).then(() => undefined, error => reasonOf(error, options))
  }
}

/**
 * Returns how many nodes each group must be able to lose. A pool with one replica promises no more than that its groups respond. The same
 * holds for `ready` while a pool has only its first one or two nodes, so that a script can wait before it starts the next one.
 */
function toleranceFor (purpose: CheckOptions['purpose'], { replicas, records, presence }: Omit<Nodes, 'tolerance'>): number {
  const isStarting = records.size < 3 && [...records.keys()].every(peer => presence.has(peer))
  return replicas === 1 || (purpose === 'ready' && isStarting) ? 0 : 1
}

/** Returns the message of an error that says something about a group, and throws any other. */
function reasonOf (error: unknown, { signal }: AbortOptions): string {
  signal?.throwIfAborted()
  if (!(error instanceof RaftMeshError)) throw error
  return error.message
}

/** Joins shortfalls to one text for people. Undefined if there is none. */
export function describeShortfalls (pool: string, shortfalls: readonly Shortfall[]): string | undefined {
  if (shortfalls.length === 0) return undefined
  return shortfalls.map(({ namespace, why }) => namespace === pool ? why : `${namespace}: ${why}`).join('. ')
}
