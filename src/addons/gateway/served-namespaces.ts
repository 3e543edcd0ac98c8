import { listFirst } from '../../base/list-first.js'
import { isToken } from '../../access/policy.js'
import { isServingState } from '../../api/serving-states.js'
import { internalsOf } from '../../node/internals-of.js'
import { memberInternals } from '../../node/readiness/node-readiness.js'
import type { ServedPools } from './served-pools.js'
import type { Clock } from '../../base/async/clock.js'
import type { Cluster, Raft } from '../../api/api.js'

/** A change of a group that this node has seen, for people. */
export interface GroupEvent {
  /** Rises from event to event. */
  readonly sequence: number
  /** Time in ms since 1970. */
  readonly at: number
  readonly namespace: string
  readonly type: 'leader' | 'no-leader' | 'members' | 'state' | 'split'
  readonly term: number
  /** Peer id of the new leader. */
  readonly leader?: string | undefined
  readonly detail?: string | undefined
}

interface Served {
  readonly cluster: Cluster
  /** Access tokens that have a role in this namespace, and whether they have the role `admin`. */
  tokens: ReadonlyMap<string, boolean>
  readonly stop: () => void
}

/** Number of events to keep. */
const HISTORY = 500
/** Maximum number of namespaces that a warning names. */
const MAX_NAMED = 10

/** The namespaces of a node that a gateway serves, with the tokens that are valid in them and their recent events. */
export class ServedNamespaces {
  readonly #served = new Map<string, Served>()
  readonly #events: GroupEvent[] = []
  #sequence = 0
  #isStopping = false
  #hasWarned = false
  /** The version of the node's namespaces, and its served pools, at the last look. */
  #seen: readonly unknown[] = []

  /** @param wanted - names of the namespaces to serve. Default: all without an encryption key. Those of `pools` are served, too */
  constructor (
    private readonly raft: Raft, private readonly wanted: readonly string[] | undefined,
    private readonly clock: Clock, private readonly pools: Pick<ServedPools, 'all' | 'contains' | 'missing' | 'locate'>
  ) {}

  /** Recent events of all namespaces, oldest first. */
  get events (): readonly GroupEvent[] { return this.#events }

  /** Returns the handles of all served namespaces, sorted by name. */
  all (): Cluster[] {
    this.refresh()
    return [...this.#served.keys()].sort().flatMap(namespace => this.#served.get(namespace)?.cluster ?? [])
  }

  /** Returns the names of the namespaces that the gateway should serve, but the node has not joined. Deleted ones do not count. */
  missing (): string[] { return (this.wanted ?? []).filter(name => this.raft.joined(name) === undefined && !this.raft.isDeleted(name)) }

  /** Whether the gateway serves more than one namespace, or a pool. */
  get hasSeveral (): boolean { return this.#served.size > 1 || this.pools.all().length > 0 }

  find (namespace: string): Cluster | undefined {
    this.refresh()
    return this.#served.get(namespace)?.cluster
  }

  /**
   * Returns whether the node has yet to join a namespace that the gateway should serve: this one, or by default any. Without a list of such
   * namespaces, the node counts as starting until it has joined one. A node that stops counts too, because it closes them one by one.
   */
  isStarting (namespace?: string): boolean {
    const { raft, wanted, pools } = this
    if (this.#isStopping || (namespace === undefined && this.#lacksPolicy())) return true
    if (pools.missing().some(pool => namespace === undefined || `${namespace}/`.startsWith(`${pool}/`))) return true
    if (namespace !== undefined && raft.isDeleted(namespace)) return false
    if (wanted === undefined) return this.#served.size === 0 && raft.namespaces().length === 0 && pools.all().length === 0
    return this.missing().some(name => namespace === undefined || name === namespace)
  }

  /**
   * Warns once of the namespaces that are left out for their key. Call it when a person looks, because a gateway for probes needs none.
   * `pools`: the names of all pools of the node.
   */
  warnOfUnserved (pools: readonly string[]): void {
    const { raft } = this
    if (this.wanted !== undefined || this.#hasWarned) return
    this.refresh()
    const nameOf = (namespace: string): string => {
      const pool = pools.find(name => `${namespace}/`.startsWith(`${name}/`))
      return pool === undefined ? namespace : `the pool ${pool}`
    }
    const isLeft = (namespace: string): boolean => !this.#served.has(namespace) && raft.joined(namespace)?.isEncrypted === true
    const left = [...new Set(raft.namespaces().filter(isLeft).map(nameOf))]
    if (left.length === 0) return
    this.#hasWarned = true
    internalsOf(raft).warn(`The dashboard and the HTTP API leave out ${listFirst(left, MAX_NAMED)}, because callers over ` +
      'HTTP would not need the encryptionKey. To serve them, give serveHttp() or gateway() a secret, and name all that it should serve, ' +
      'also those without a key: in the option namespaces, or pools in the option pools', 'dashboard')
  }

  noteStop (): void { this.#isStopping = true }

  /** Returns whether a member has yet to learn the tokens of its group. Members with which the node may be ready do not count. */
  #lacksPolicy (): boolean {
    for (const [namespace, { cluster }] of this.#served) {
      const isNew = cluster.state() === 'forming' || cluster.state() === 'joining'
      if (isNew && !this.pools.contains(namespace) && !memberInternals(cluster).rollout().isOptional) return true
    }
    return false
  }

  /** Returns whether the disk of this node takes no log entries, while another node may lead a namespace that the gateway serves. */
  isBehind (): boolean {
    for (const { cluster } of this.#served.values()) {
      if (cluster.isLeader()) continue
      // All namespaces share the disk.
      const { disk, diskStalled } = cluster.stats()
      return disk?.state === 'full' || diskStalled === true
    }
    return false
  }

  /** Returns whether a caller has any right in a namespace: operators always, and tokens if it gives them a role. */
  isOpenTo ({ principal, isOperator }: { principal: string, isOperator: boolean }, namespace: string): boolean {
    const served = this.#served.get(namespace)
    return served !== undefined && (isOperator || served.tokens.has(principal))
  }

  /** Returns the names of the namespaces in which a caller has any right, in no special order. */
  openTo (caller: { principal: string, isOperator: boolean }): string[] {
    this.refresh()
    return [...this.#served.keys()].filter(namespace => this.isOpenTo(caller, namespace))
  }

  /** Returns whether a caller may change the members, the leader and the access tokens of a namespace. */
  isAdmin ({ principal, isOperator }: { principal: string, isOperator: boolean }, namespace: string): boolean {
    return isOperator || this.#served.get(namespace)?.tokens.get(principal) === true
  }

  /** Returns whether any namespace gives a role to a token. */
  isGranted (principal: string): boolean {
    this.refresh()
    for (const { tokens } of this.#served.values()) if (tokens.has(principal)) return true
    return false
  }

  /** Notices which namespaces and pools the node has opened or closed. A request may come right after that, so it never waits. */
  refresh (): void {
    const now = [internalsOf(this.raft).namespacesVersion(), ...this.pools.all()]
    if (now.length === this.#seen.length && now.every((part, i) => part === this.#seen[i])) return
    this.#seen = now
    this.#reconcile()
  }

  close (): void {
    for (const { stop } of this.#served.values()) stop()
    this.#served.clear()
    this.#seen = []
  }

  #reconcile (): void {
    const { raft, wanted, pools } = this
    for (const [namespace, { cluster }] of this.#served) {
      if (raft.joined(namespace) !== cluster) this.#remove(cluster)
    }
    const directories = pools.all().map(({ name }) => name)
    const named = new Set([...wanted ?? [], ...directories])
    for (const namespace of wanted === undefined || directories.length > 0 ? raft.namespaces() : wanted) {
      const cluster = this.#served.has(namespace) ? undefined : raft.joined(namespace)
      if (cluster === undefined) continue
      const isServed = named.has(namespace) || (wanted === undefined && !cluster.isEncrypted) || pools.locate(namespace) !== undefined
      if (isServed) this.#served.set(namespace, this.#serve(cluster))
    }
  }

  #remove (cluster: Cluster): void {
    const served = this.#served.get(cluster.namespace)
    if (served?.cluster !== cluster) return
    served.stop()
    this.#served.delete(cluster.namespace)
  }

  #serve (cluster: Cluster): Served {
    const listening = new AbortController()
    const { signal } = listening
    const served: Served = { cluster, tokens: tokensOf(cluster), stop: () => { listening.abort() } }
    let last = ''
    const note = (type: GroupEvent['type'], more: Pick<GroupEvent, 'leader' | 'detail'> = {}): void => {
      const event = { namespace: cluster.namespace, type, term: cluster.stats().term, ...more }
      // An election raises the term several times while there is no leader.
      const summary = `${type} ${type === 'no-leader' ? '' : event.term} ${more.leader} ${more.detail}`
      if (summary === last) return
      last = summary
      this.#events.push({ sequence: ++this.#sequence, at: this.clock.wall(), ...event })
      if (this.#events.length > HISTORY) this.#events.shift()
    }
    const leader = cluster.leader()?.toString()
    if (leader !== undefined) note('leader', { leader })
    cluster.addEventListener('leader', ({ detail }) => {
      const next = detail.leader?.toString()
      note(next === undefined ? 'no-leader' : 'leader', { leader: next })
    }, { signal })
    let members = cluster.members().length
    cluster.addEventListener('members', ({ detail }) => {
      served.tokens = tokensOf(cluster)
      if (detail.members.length === members) return
      members = detail.members.length
      note('members', { detail: `${members} members` })
    }, { signal })
    cluster.addEventListener('state', ({ detail: { state, previous } }) => {
      if (state === 'closed') this.#remove(cluster)
      if (isNotable(state) || isNotable(previous)) note('state', { detail: `${previous} → ${state}` })
    }, { signal })
    cluster.addEventListener('split', ({ detail: { otherGroups } }) => {
      note('split', { detail: otherGroups.length === 0 ? 'no other group any more' : `${otherGroups.length} other groups of this name` })
    }, { signal })
    return served
  }
}

/** Other changes of the state show up as changes of the leader. */
const isNotable = (state: string): boolean => !isServingState(state)

function tokensOf (cluster: Cluster): ReadonlyMap<string, boolean> {
  const tokens = new Map<string, boolean>()
  try {
    for (const { peer, role, prefix } of cluster.policy().roles) {
      if (role === 'none' || !isToken(peer)) continue
      tokens.set(peer, tokens.get(peer) === true || (role === 'admin' && prefix.byteLength === 0))
    }
  } catch {
    // A newer version has written the policy. The node has logged that, and gives no rights to anybody.
  }
  return tokens
}
