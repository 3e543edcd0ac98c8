import { Crew, Told, unlessDocumented } from './crew.js'
import { Following, runs } from './following.js'
import { History, LOOK_MS, short } from './history.js'
import { Staying } from './staying.js'
import { planOf } from '../everyday/setting.js'
import { wallTime } from '../life.js'
import { KEY } from '../platform/mistakes.js'
import { World } from '../world.js'
import { resolveKeyRing } from '../../../../src/api/options.js'
import { openBackup } from '../../../../src/backup/backup-file.js'
import { hex } from '../../../../src/base/bytes.js'
import { ConflictError } from '../../../../src/errors.js'
import { foundFromBackup } from '../../../../src/recovery/restore/from-backup.js'
import { foundFromCopy } from '../../../../src/recovery/restore/from-copy.js'
import { readStoredGroup } from '../../../../src/recovery/restore/stored-group.js'
import { openGroupStorage } from '../../../../src/storage/index.js'
import type { OperatorPlan } from './plan.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { Cluster, JoinOptions } from '../../../../src/api/api.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'
import type { Founding } from '../../../../src/recovery/restore/restored-group.js'
import type { OrderedStore } from '../../../../src/storage/index.js'

export const NAME = '/raft/n1'
export const DRILL = '/raft/n2'
export const SETTLE_MS = 90_000
/** Enough for three acts. */
const NODES = 28
const CLIENTS = 8
const WRITE_EVERY_MS = 2_000

export type Backup = readonly Uint8Array[]

/** The machines of one deployment, and the commands that an operator has for them. It looks at them twice a second. */
export class OperatorWorld extends World {
  readonly history = new History()
  readonly told = new Told()
  crews: Crew[] = []
  /** Nodes whose `join` was refused after a recovery. Their programs have ended. */
  readonly refused = new Set<SimNode>()
  /** Whether the programs on the members write. */
  isWriting = false
  private readonly programsOf = new Map<SimNode, { readonly namespace: string, readonly role: 'voter' | 'learner' }>()
  private readonly following = new Following(this)
  private readonly staying = new Staying(this)
  private names = 0

  constructor (seed: number, readonly story: OperatorPlan, options: RunOptions) {
    super(seed, { ...options, plan: { ...planOf({ nodes: NODES, namespaces: 2 }), clients: CLIENTS, tight: false }, smallSegments: true, freeGroups: true, repeatsValues: true })
    for (const node of this.nodes) node.wanted.clear()
    if (story.clocksDiffer) for (const node of this.nodes) node.wallOffset = this.random.int(-3_600_000, 3_600_000)
    this.every(LOOK_MS, () => { this.look() })
    this.every(WRITE_EVERY_MS, () => { this.writeOnMembers() })
  }

  override failed (node: SimNode, error: Error): void {
    const isRecovered = this.history.recoveries.some(({ to }) => to === this.history.groupOf(node))
    if (!(error instanceof ConflictError && isRecovered)) return this.fail('a group goes on for as long as its process runs', `${node.name}: ${error.name}: ${error.message}`)
    this.trace(`${node.name} refuses: ${error.message}`)
    this.scheduler.after(0, () => {
      this.refused.add(node)
      node.crash()
    })
  }

  override pass (ms: number): void { super.pass(ms) }
  override until (what: string, ms: number, done: () => boolean): void { super.until(what, ms, done) }
  override describe (): string {
    return this.nodes.filter(node => node.hosts.size > 0).map(node => {
      const host = this.hostOf(node)
      return `${node.name} is ${host?.state} in ${short(host?.clusterId)}${host?.leader === undefined ? ' without a leader' : ''}`
    }).join(', ')
  }

  /** Returns a machine that has not run yet. */
  machine (role: 'voter' | 'learner' = 'voter', namespace = NAME): SimNode {
    const node = this.nodes[this.programsOf.size]
    if (node.isClient) throw new Error('the plan needs more machines')
    this.programsOf.set(node, { namespace, role })
    return node
  }

  /** Starts a node with the options of the deployment. `options` count for this start only. */
  start (node: SimNode, options: JoinOptions = {}): void {
    const { namespace, role } = this.programOf(node)
    const { hasKey, hasOnSplit, removesSoon } = this.story
    node.wanted.set(namespace, this.plan.namespaces[namespace === NAME ? 0 : 1])
    node.joinWith = {
      bootstrap: { mode: 'join' }, role, minVoters: 1,
      ...hasKey ? KEY : {}, ...hasOnSplit ? { onSplit: 'keep-both' } : {}, ...removesSoon ? { replaceAfter: 20_000, removeAfter: 40_000 } : {}, ...options
    }
    if (options.clusterId !== undefined) this.history.placed(node, options.clusterId)
    this.refused.delete(node)
    this.watch.started(node)
    node.start()
    const host = this.hostOf(node) as NamespaceHost
    host.formation.openEvents()
    host.cluster.addEventListener('formation', ({ detail: { phase, detail } }) => { if (phase === 'merging') this.trace(`${node.name}: ${detail}`) })
    host.cluster.addEventListener('state', ({ detail: { state } }) => { this.trace(`${node.name} is ${state} in ${short(host.clusterId)}`) })
  }

  /** Starts a node, and waits until it serves or refuses to. */
  startAndWait (node: SimNode, options: JoinOptions = {}): void {
    this.start(node, options)
    this.until('a node that starts serves', SETTLE_MS, () => this.serves(node) || this.refused.has(node))
  }

  stop (nodes: readonly SimNode[]): void {
    this.await('a stop ends', SETTLE_MS, async () => { await Promise.all(nodes.map(async node => { await node.stop() })) })
  }

  /** Does what `raftmesh recover` does to a stopped node, and returns the new cluster id. */
  recover (node: SimNode): string {
    let from = ''
    const to = this.foundOffline(node, async founding => {
      const group = await readStoredGroup(await openGroupStorage(founding.store, NAME))
      from = hex(group.storage.identity?.clusterId as Uint8Array)
      await foundFromCopy(founding, group, group.storage.identity?.clusterId)
    })
    this.trace(`${node.name} of ${short(from)} is recovered as ${short(to)}`)
    this.history.recoveries.push({ from, to, at: this.scheduler.now })
    return to
  }

  /** Does what `raftmesh restore` does to an empty node, and returns the new cluster id. */
  restore (node: SimNode, backup: Backup): string {
    const pieces = async function * (): AsyncGenerator<Uint8Array> { yield * backup }
    const id = this.foundOffline(node, async founding => {
      const opened = await openBackup(pieces(), resolveKeyRing(this.story.hasKey ? KEY.encryptionKey : undefined))
      await foundFromBackup(founding, await openGroupStorage(founding.store, this.programOf(node).namespace), opened)
    })
    this.trace(`a backup is restored on ${node.name} as ${short(id)}`)
    return id
  }

  backUp (group: string): Backup {
    this.until('a group has a leader', SETTLE_MS, () => this.leaderOf(group) !== undefined)
    return this.await('a backup is made', SETTLE_MS, async () => {
      const pieces: Uint8Array[] = []
      for await (const piece of this.clusterOf(this.leaderOf(group)).backup()) pieces.push(new Uint8Array(piece))
      return pieces
    })
  }

  /** Starts programs that use a group, on a machine of their own, and returns that machine. */
  hire (group: string): SimNode {
    const node = this.clients.find(({ up }) => !up) as SimNode
    for (const other of this.nodes) if (other !== node) this.connect(node, other)
    this.crews.push(new Crew(this, node, NAME, group))
    return node
  }

  dismiss (crews: readonly Crew[]): void {
    for (const { node } of crews) node.crash()
    this.crews = this.crews.filter(crew => !crews.includes(crew))
  }

  /** Lets these machines reach each other and nobody else. */
  cutOff (side: readonly SimNode[], isQuiet = this.random.chance(0.5)): void {
    this.trace(`${side.map(({ name }) => name).join(', ')} cut off`)
    for (const a of side) {
      for (const b of this.nodes) {
        if (!side.includes(b)) for (const [from, to] of [[a, b], [b, a]]) this.mesh.cutWay(from, to, isQuiet)
        else if (a !== b) this.connect(a, b)
      }
    }
  }

  connect (a: SimNode, b: SimNode): void { for (const [from, to] of [[a, b], [b, a]]) this.mesh.healWay(from, to) }

  unique (kind: string): string { return `${kind}-${++this.names}` }

  /** Writes a new key, or deletes the key `deleted`. Returns the key. */
  async write (kv: Pick<Cluster, 'set' | 'delete'> & { readonly clusterId: string | undefined }, deleted?: string): Promise<string> {
    const [key, group, startedAt] = [deleted ?? this.unique('key'), kv.clusterId, this.scheduler.now]
    if (deleted !== undefined) this.history.deleting(key)
    const { revision } = deleted === undefined ? await kv.set(key, 'x') : await kv.delete(key)
    // Otherwise the caller cannot tell which group has acknowledged it.
    if (group !== undefined && group === kv.clusterId) {
      this.history.written({ key, isDeletion: deleted !== undefined, revision, startedAt, endedAt: this.scheduler.now, group })
    }
    return key
  }

  hostOf (node: SimNode): NamespaceHost | undefined { return node.hosts.get(this.programsOf.get(node)?.namespace ?? NAME) }
  clusterOf (node: SimNode | undefined): Cluster { return (this.hostOf(node as SimNode) as NamespaceHost).cluster }
  /** The nodes that run the namespace, in any group. */
  get running (): SimNode[] { return this.nodes.filter(node => node.hosts.has(NAME)) }
  nodesOf (group: string): SimNode[] { return this.nodes.filter(node => this.hostOf(node)?.clusterId === group) }
  leaderOf (group: string): SimNode | undefined { return this.nodesOf(group).find(node => this.leads(node)) }

  votersOf (leader: SimNode): SimNode[] {
    return this.clusterOf(leader).members().filter(({ voter }) => voter).map(({ peer }) => this.nodeOf(peer.toString()) as SimNode)
  }

  serves (node: SimNode): boolean {
    const host = this.hostOf(node)
    return runs(node) && host?.leader !== undefined && (host.state === 'leader' || host.state === 'follower')
  }

  /** Whether a node leads, and reaches a majority of its voters. */
  private leads (node: SimNode): boolean {
    if (!runs(node) || this.hostOf(node)?.leading !== true) return false
    const voters = this.votersOf(node)
    const isThere = (voter: SimNode): boolean => voter === node || (this.serves(voter) && this.mesh.reachable(node, voter) && this.hostOf(voter)?.clusterId === this.hostOf(node)?.clusterId)
    return 2 * voters.filter(isThere).length > voters.length
  }

  private programOf (node: SimNode): { readonly namespace: string, readonly role: 'voter' | 'learner' } {
    const program = this.programsOf.get(node)
    if (program === undefined) throw new Error(`${node.name} has no program`)
    return program
  }

  private foundOffline (node: SimNode, found: (founding: Founding & { store: OrderedStore }) => Promise<void>): string {
    const bytes = (length: number): Uint8Array => Uint8Array.from({ length }, () => this.random.int(0, 255))
    const identity = { clusterId: bytes(32), incarnation: hex(bytes(8)) }
    const now = wallTime(this.scheduler.now, node.wallOffset)
    node.disk.offline(async store => { await found({ store, self: node.peer, identity, now }) })
    this.history.placed(node, hex(identity.clusterId))
    return hex(identity.clusterId)
  }

  private every (ms: number, run: () => void): void {
    this.scheduler.after(ms, () => {
      run()
      this.every(ms, run)
    })
  }

  private look (): void {
    const { now } = this.scheduler
    for (const node of this.running) {
      const { clusterId, kv } = this.hostOf(node) as NamespaceHost
      if (clusterId === undefined) continue
      this.history.sawNode(node, clusterId, this.serves(node) ? { servedAt: now, revision: kv.revision ?? 0 } : undefined)
      if (this.leads(node)) this.history.sawLeader(clusterId, now)
    }
    this.following.look()
    this.staying.look()
  }

  /** Every group that works takes writes, also if no client uses it. */
  private writeOnMembers (): void {
    if (!this.isWriting) return
    const serving = this.random.shuffle(this.running.filter(node => this.serves(node)))
    for (const node of new Map(serving.map(node => [this.hostOf(node)?.clusterId, node])).values()) {
      const host = this.hostOf(node) as NamespaceHost
      const { set, delete: remove } = host.cluster
      const kv = { set: set.bind(host.cluster), delete: remove.bind(host.cluster), get clusterId () { return host.servingGroup } }
      this.write(kv).catch(unlessDocumented).catch((error: Error) => { this.fail('a call ends as documented', `${node.name}: ${error.name}: ${error.message}`) })
    }
  }
}
