import { ClosedError } from '../../errors.js'
import { isServingState } from '../../api/serving-states.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { HOSTED } from './copy.js'
import { Directory, nameIn, NODES, unchanged } from './directory.js'
import { follow } from './follow.js'
import { loop } from './loop.js'
import { OPEN_RULES, RULES, rulesOf } from './rules.js'
import type { PoolMemory, PoolPorts } from './ports.js'
import type { Rules } from './rules.js'
import type { Client, Cluster, Role } from '../../api/api.js'
import type { PoolRights } from '../../api/pool-hooks.js'
import type { Repeater } from '../../base/async/repeater.js'

/** Key of the rules in this node's memory. */
const REMEMBERED = 'rules'

export interface GuardInit {
  readonly ports: PoolPorts
  readonly memory: PoolMemory
  readonly client: Client
  /** Whether this node's own option asks for an allow-list. */
  readonly wantsAllowList: boolean
  /** Called when the directory has shut out a peer. */
  readonly onBan: () => void
}

/**
 * Keeps the rules of the directory on this node, in memory and on disk, so that its copies judge requests without the directory. A member
 * of the directory derives the rules and publishes them. Every other node watches what is published.
 */
export class Guard implements PoolRights {
  readonly #steps: Repeater
  readonly #saving: Repeater
  #roles: ReadonlyMap<string, Role> = new Map()
  #others: Role = 'none'
  #text: string | undefined
  /** The directory's group, while this node is a member of it. */
  #cluster: Cluster | undefined
  #clusterChanged = new AbortController()

  constructor (private readonly init: GuardInit) {
    const { ports, memory } = init
    this.#steps = loop(ports, `the watch of the rules of ${this.pool}`, async signal => await this.#step(signal))
    this.#saving = loop(ports, `the storing of the rules of ${this.pool}`, async () => {
      // Also the rules that arrive meanwhile, because a stop ends the repeats.
      for (let saved: string | undefined; saved !== this.#text;) await memory.set(REMEMBERED, saved = this.#text)
      return Infinity
    })
  }

  get pool (): string { return this.init.client.namespace }
  get isKnown (): boolean { return this.#text !== undefined }

  roleOf (peer: string): Role { return this.#roles.get(peer) ?? this.#others }
  isBanned (peer: string): boolean { return this.#roles.get(peer) === 'none' }
  isOpenTo (peer: string): boolean { return this.#others === 'write' && !this.#roles.has(peer) }

  /** Loads the rules that this node remembers. It does not wait for the directory. */
  async start (): Promise<void> {
    const { memory, wantsAllowList } = this.init
    const remembered = await memory.get(REMEMBERED)
    if (remembered !== undefined) this.#adopt(JSON.parse(remembered) as Rules)
    // Earlier versions stored no rules. After an upgrade, the copies of an open pool must go on without the directory.
    else if (!wantsAllowList && (await memory.list(HOSTED)).size > 0) this.#adopt(OPEN_RULES)
    this.#steps.kick()
  }

  /** Tells the guard that this node has joined the directory. */
  joined (cluster: Cluster): void {
    const look = (): void => {
      const isMember = isServingState(cluster.state())
      if (isMember === (this.#cluster === cluster)) return
      this.#cluster = isMember ? cluster : undefined
      this.#clusterChanged.abort()
    }
    cluster.addEventListener('state', look)
    look()
  }

  async stop (): Promise<void> {
    await this.#steps.stop()
    await this.#saving.stop()
  }

  async #step (stopping: AbortSignal): Promise<number> {
    const changed = this.#clusterChanged = new AbortController()
    using ended = new LinkedSignal([stopping, changed.signal])
    try {
      return await (this.#cluster === undefined ? this.#watch(ended.signal) : this.#derive(this.#cluster, ended.signal))
    } catch (error) {
      if (changed.signal.aborted) return 0
      // A member refuses calls a moment before its state says that it is closed.
      if (this.#cluster === undefined || !(error instanceof ClosedError)) throw error
      this.#cluster = undefined
      return 0
    }
  }

  async #watch (signal: AbortSignal): Promise<never> {
    return await follow(this.init.client, RULES, {
      // A directory without the row has not published yet. Rules that this node knows are better than none.
      loaded: rows => { if (rows.has('') || !this.isKnown) this.#take(rows.get('')?.value as Rules | undefined ?? OPEN_RULES) },
      changed: (name, row) => { if (name === '' && row !== undefined) this.#take(row.value as Rules) }
    }, signal)
  }

  /** Publishes the rules whenever the policy, the members or the nodes change. Every member of the directory does that. */
  async #derive (cluster: Cluster, signal: AbortSignal): Promise<never> {
    const rounds = loop(this.init.ports, `the publishing of the rules of ${this.pool}`, async limit => await this.#publish(cluster, limit))
    const kick = (): void => { rounds.kick() }
    cluster.addEventListener('members', kick)
    try {
      return await follow(cluster, NODES, { loaded: kick, changed: kick }, signal)
    } finally {
      cluster.removeEventListener('members', kick)
      await rounds.stop()
    }
  }

  async #publish (cluster: Cluster, signal: AbortSignal): Promise<number> {
    // Read first: this member then has everything that the row was derived from, so it never replaces newer rules with older ones.
    const before = await new Directory(cluster).read<Rules>(RULES, { signal })
    const nodes: string[] = []
    for await (const { key } of cluster.rows({ prefix: NODES, keysOnly: true, signal })) nodes.push(nameIn(key, NODES))
    const rules = rulesOf(cluster.policy(), cluster.members().map(({ peer }) => peer.toString()), nodes)
    this.#take(rules)
    const value = JSON.stringify(rules)
    if (value === JSON.stringify(before?.value)) return Infinity
    const { succeeded } = await cluster.txn({ compare: [unchanged(RULES, before)], then: [{ type: 'set', key: RULES, value }] }, { signal })
    return succeeded ? Infinity : 0
  }

  #take (rules: Rules): void {
    if (JSON.stringify(rules) === this.#text) return
    const hasNewBan = Object.entries(rules.roles).some(([peer, role]) => role === 'none' && !this.isBanned(peer))
    this.#adopt(rules)
    this.#saving.kick()
    if (hasNewBan) this.init.onBan()
  }

  #adopt (rules: Rules): void {
    this.#roles = new Map(Object.entries(rules.roles))
    this.#others = rules.others
    this.#text = JSON.stringify(rules)
  }
}
