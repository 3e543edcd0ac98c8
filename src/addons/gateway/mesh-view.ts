import { mainAddress } from '../../mesh/peers/describe-node.js'
import { timeLimit } from '../../base/async/signals.js'
import type { GatewayNode } from './options.js'
import type { GroupEvent, ServedNamespaces } from './served-namespaces.js'
import type { Client, Cluster, ClusterStats, DiskStats, HealthCondition, QuotaStatus } from '../../api/api.js'
import type { Clock } from '../../base/async/clock.js'

/** One member of a group, as it last described itself. */
export interface MemberView {
  readonly peer: string
  /** Name of the node. Absent if it is not known, like `address`. */
  readonly name?: string | undefined
  readonly address?: string | undefined
  readonly voter: boolean
  /** Whether it has answered within the last seconds. Absent while it is not known. */
  readonly answers?: boolean | undefined
  /** If it does not answer: since when this node cannot reach it, in ms since 1970. */
  readonly unreachableSince?: number | undefined
  /** Age of its last answer, in ms. `state`, `logBytes`, `disk` and `connections` are that old. Absent for this node. */
  readonly ageMs?: number | undefined
  readonly state?: string | undefined
  /** Number of committed entries that it does not have yet, as the leader knows. Absent if it does not answer. */
  readonly behind?: number | undefined
  readonly logBytes?: number | undefined
  readonly disk?: DiskStats | undefined
  /** Other members that it is connected to, with the round-trip time in ms. */
  readonly connections?: Readonly<Record<string, number | null>> | undefined
}

export interface NamespaceView {
  readonly namespace: string
  readonly clusterId: string
  readonly state: string
  readonly term: number
  readonly leader?: string | undefined
  readonly conditions: readonly HealthCondition[]
  readonly commitIndex: number
  readonly faultTolerance?: number | undefined
  readonly faults?: readonly string[] | undefined
  readonly relayed?: ClusterStats['relayed']
  readonly quota?: QuotaStatus | undefined
  readonly backups?: ClusterStats['backups']
  readonly members: readonly MemberView[]
}

/** The mesh as this node sees it at one moment. */
export interface MeshSnapshot {
  /** Time in ms since 1970. */
  readonly at: number
  /** Peer id of this node. */
  readonly self: string
  readonly namespaces: readonly NamespaceView[]
  /** Number of further namespaces that are not listed. */
  readonly more: number
  readonly events: readonly GroupEvent[]
}

/** The last answer of a member, and the requests since then. */
interface Known {
  readonly stats?: ClusterStats | undefined
  /** When the answer came. */
  readonly at: number
  /** When the first and the last request without an answer were sent. */
  readonly asked?: { readonly first: number, readonly last: number } | undefined
  readonly isPending: boolean
}

/** Number of namespaces in a snapshot, besides the wanted one. Each of their members is asked for its state. */
const MOST = 50
/** How often a member is asked, in ms. */
const ASK_MS = 1_000
/** A member that has not answered for this long counts as silent, in ms. */
const SILENT_MS = 3_000
/** Maximum number of answers to keep. */
const MAX_KNOWN = 5_000
/** Clients that nobody has used for this long are closed, in ms. */
const UNUSED_MS = 30_000

/**
 * Collects what the dashboard shows. Members are asked in the background, and only while somebody looks, so a member that does not answer
 * delays nothing.
 */
export class MeshView {
  readonly #clients = new Map<string, { client: Client, usedAt: number }>()
  /** Last answers, by namespace and peer. */
  readonly #known = new Map<string, Known>()

  constructor (private readonly node: GatewayNode, private readonly served: ServedNamespaces, private readonly clock: Clock) {}

  /** Returns the present view of the namespaces for which `isOpen` returns true. If there are too many, `wanted` is among them. */
  snapshot (isOpen: (namespace: string) => boolean, wanted?: string): MeshSnapshot {
    this.served.warnOfUnserved(this.node.pools?.().map(({ name }) => name) ?? [])
    const open = this.served.all().filter(({ namespace }) => isOpen(namespace))
    const namespaces = open.filter(({ namespace }, i) => i < MOST || namespace === wanted).map(cluster => this.#view(cluster))
    this.#closeUnused()
    return {
      at: this.clock.wall(),
      self: this.node.peerId.toString(),
      namespaces,
      more: open.length - namespaces.length,
      events: this.served.events.filter(({ namespace }) => isOpen(namespace))
    }
  }

  close (): void {
    for (const { client } of this.#clients.values()) void client.close()
    this.#clients.clear()
  }

  #view (cluster: Cluster): NamespaceView {
    const own = cluster.stats()
    const { namespace, clusterId, state, term, leader, commitIndex, faultTolerance, faults, conditions = [], relayed, quota, backups } = own
    const leading = leader === this.node.peerId.toString() ? own : this.#freshStats(`${namespace} ${leader}`)
    return {
      namespace, clusterId, state, term, leader, commitIndex, faultTolerance, faults, conditions, relayed, quota, backups,
      members: cluster.members().map(member => {
        const { name, voter, self } = member
        const peer = member.peer.toString()
        const lostAt = own.unreachableSince?.[peer]
        // This node may have started after the loss.
        const earliest = lostAt === undefined ? undefined : Math.min(lostAt, leading?.unreachableSince?.[peer] ?? lostAt)
        const facts = self ? { answers: true, ...toFacts(own) } : this.#ask(namespace, peer, earliest)
        const behind = facts.answers === false ? undefined : behindLeader(leading, peer)
        return { peer, name, address: mainAddress(member), voter, behind, ...facts }
      })
    }
  }

  /** Returns the last answer of a member, and asks it again if that is old. `lostAt`: since when this node has no link to it. */
  #ask (namespace: string, peer: string, lostAt: number | undefined): Omit<MemberView, 'peer' | 'voter'> {
    const key = `${namespace} ${peer}`
    const [now, wall] = [this.clock.now(), this.clock.wall()]
    let known = this.#known.get(key) ?? { at: -Infinity, isPending: false }
    if (!known.isPending && now - known.at >= ASK_MS) {
      // While nobody looks, nobody asks. That time is not the silence of the member.
      const first = known.asked !== undefined && now - known.asked.last < UNUSED_MS ? known.asked.first : now
      const asking = known = { ...known, asked: { first, last: now }, isPending: true }
      this.#known.set(key, asking)
      this.#clientOf(namespace).stats({ member: peer, signal: timeLimit(this.clock, SILENT_MS) }).then(
        stats => { this.#known.set(key, { stats, at: this.clock.now(), isPending: false }) },
        () => { this.#known.set(key, { ...asking, isPending: false }) })
    }
    const age = now - known.at
    const facts = known.stats === undefined ? {} : { ageMs: Math.round(age), ...toFacts(known.stats) }
    if (age < SILENT_MS) return { answers: true, ...facts }
    const since = Math.min(lostAt ?? Infinity, wall - (now - (known.asked?.first ?? now)))
    return wall - since < SILENT_MS ? facts : { answers: false, unreachableSince: Math.round(since), ...facts }
  }

  #freshStats (key: string): ClusterStats | undefined {
    const known = this.#known.get(key)
    return known !== undefined && this.clock.now() - known.at < SILENT_MS ? known.stats : undefined
  }

  #clientOf (namespace: string): Client {
    const usedAt = this.clock.now()
    const client = this.#clients.get(namespace)?.client ?? this.node.raft.client(namespace, { timeouts: { request: SILENT_MS } })
    this.#clients.set(namespace, { client, usedAt })
    return client
  }

  #closeUnused (): void {
    const now = this.clock.now()
    for (const [namespace, { client, usedAt }] of this.#clients) {
      if (now - usedAt < UNUSED_MS) continue
      this.#clients.delete(namespace)
      void client.close()
    }
    // Members come and go. Those that are still there answer again within a second.
    if (this.#known.size > MAX_KNOWN) this.#known.clear()
  }
}

function toFacts ({ state, logBytes, disk, connections }: ClusterStats): Omit<MemberView, 'peer' | 'voter'> {
  return { state, logBytes, disk, connections }
}

/** Uses only what the leader said at one moment. Answers of different moments would make every member look late. */
function behindLeader (leading: ClusterStats | undefined, peer: string): number | undefined {
  if (leading === undefined || leading.state !== 'leader') return undefined
  if (leading.leader === peer) return 0
  const match = leading.progress.find(member => member.peer === peer)?.match
  return match === undefined ? undefined : Math.max(0, leading.commitIndex - match)
}
