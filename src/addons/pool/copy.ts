import { ForeignClusterError, NamespaceDeletedError } from '../../errors.js'
import { CopyAdoption } from './copy-adoption.js'
import { CopyHealth, WORKING } from './copy-health.js'
import { deleted, namedIn, NODES, without } from './directory.js'
import { backupsOfCopy } from './host-backups.js'
import { loop } from './loop.js'
import { nextStep } from './reconcile.js'
import { withHooks } from '../../api/pool-hooks.js'
import { isTransient } from '../../base/failures.js'
import { keyOption } from '../../api/protections.js'
import { checkQuota } from '../../api/validate.js'
import { majority } from '../../raft/quorum.js'
import type { CopyCondition } from './copy-health.js'
import type { Directory, NodeRecord, Placement, Versioned } from './directory.js'
import type { ResolvedPoolOptions } from './options.js'
import type { PoolMemory, PoolPorts } from './ports.js'
import type { Step } from './reconcile.js'
import type { Cluster, JoinOptions } from '../../api/api.js'
import type { PoolRights } from '../../api/pool-hooks.js'
import type { Repeater } from '../../base/async/repeater.js'

/** Prefix of the placements that a node remembers for its copies. */
export const HOSTED = 'hosted/'
/** Pause while a step waits for others, in ms. Most waits end earlier, with an event. */
const WAIT_MS = 1_000
/** Pause until a change of members is committed, in ms. No event says so on every member. */
const COMMIT_MS = 20
/** Pause until a node that is no member yet connects to the others again, in ms. */
const REACH_MS = 5_000
/** How long a new group waits for the votes of all its nodes before a majority makes it ready, in ms. */
const ALL_VOTES_MS = 3_000
/** A copy without progress is given up after this time, in ms. A node that is only busy must not lose its moves. */
const PATIENCE_MS = 60_000

/** A placement in a node's memory. `tentative`: the node has not seen the group ready. */
interface Remembered extends Placement { readonly tentative?: true | undefined }

export interface CopyInit {
  readonly ports: PoolPorts
  readonly memory: PoolMemory
  readonly directory: Directory
  readonly options: ResolvedPoolOptions
  readonly replicas: () => number
  readonly rights: PoolRights
  /** Called when the directory names this node no more, and nothing is left to do. */
  readonly onEnd: (copy: Copy) => void
}

/**
 * This node's copy of one namespace, from its assignment to the end: founds or joins the group, carries out moves while this node leads,
 * and drops the data. Each step follows from the newest placement, so it can be repeated after a crash.
 */
export class Copy {
  readonly adoption: CopyAdoption
  readonly #namespace: string
  readonly #steps: Repeater
  readonly #health: CopyHealth
  /** Undefined once the directory has no assignment. Revision 0: from this node's memory. */
  #assigned: Versioned<Placement> | undefined
  #remembered: string | undefined
  #cluster: Cluster | undefined
  /** Cluster id of the last group that was seen ready. The pool may discard any other. */
  #readyId: string | undefined
  #joinedAt = 0
  #reachedAt = -Infinity
  /** Longest lease of a deleted group, in ms. It is kept until the report succeeds, because a retry finds the group closed. */
  #leaseMs = 0

  constructor (private readonly init: CopyInit, readonly name: string) {
    this.#namespace = init.directory.namespaceOf(name)
    this.#health = new CopyHealth(init.ports.clock, init.ports.self)
    this.#steps = loop(init.ports, `the copy of ${this.#namespace}`, async signal => {
      // A node may have thousands of copies, and a start or a change of the rules wakes them all.
      const share = init.ports.scheduler.upkeep(this.#namespace)
      if (share.isOver) await share.turn()
      signal.throwIfAborted()
      return await this.#step(signal)
    })
    const { ports, memory, directory, options } = init
    this.adoption = new CopyAdoption({
      ports, memory, directory, name,
      options: () => options.optionsOf(name).join,
      makesBackups: options.backups !== undefined,
      assigned: () => this.#assigned,
      hostedId: () => this.#hosted?.id,
      suspend: async () => {
        await this.close()
        this.#health.reset()
        await this.#remember(this.#hosted, 'restoring')
      },
      change: async (before, after, signal) => await this.#change(before, after, signal),
      kick: () => { this.#steps.kick() }
    })
  }

  /** Whether the directory wishes a copy here. */
  get isWished (): boolean { return this.#assigned?.value.nodes.includes(this.init.ports.self) === true }

  /** Returns whether this copy works. Call it regularly. */
  look (): CopyCondition {
    if (this.#assigned === undefined) return WORKING
    const { state, arriving, abandoned = [] } = this.#assigned.value
    // Each further target gets twice the time, because no node sees progress while the leader writes a large snapshot.
    const patienceMs = PATIENCE_MS * 2 ** abandoned.length
    return this.#health.look(this.#cluster, state === 'ready' && arriving.includes(this.init.ports.self), patienceMs)
  }

  get cluster (): Cluster | undefined { return this.#cluster }

  /** Continues as before a restart, without the directory. */
  restore (remembered: string): void {
    this.#remembered = remembered
    this.assign({ value: JSON.parse(remembered) as Remembered, revision: 0 })
  }

  assign (assigned: Versioned<Remembered> | undefined): void {
    // This copy's own changes are ahead of the watch.
    if (assigned !== undefined && this.#assigned !== undefined && assigned.revision <= this.#assigned.revision) return
    this.#assigned = assigned
    if (assigned?.value.state === 'ready' && assigned.value.tentative !== true) this.#readyId = assigned.value.id
    this.#steps.kick()
  }

  /** Looks at the group again, because the rights of its members have changed. */
  recheck (): void { this.#steps.kick() }

  /** Ends the pool's work on the group. The node remains a member. */
  async stop (): Promise<void> {
    await this.#steps.stop()
    this.adoption.stop()
  }

  async close (): Promise<void> {
    await this.#cluster?.close()
    this.#cluster = undefined
  }

  get #hosted (): Placement | undefined { return this.#remembered === undefined ? undefined : JSON.parse(this.#remembered) as Placement }

  async #step (signal: AbortSignal): Promise<number> {
    const assigned = this.#assigned
    if (await this.adoption.step(assigned, signal)) return Infinity
    if (assigned === undefined) return await this.#end()
    const { value: placement } = assigned
    const { self } = this.init.ports
    try {
      if (!placement.nodes.includes(self)) return await this.#leave(assigned, signal)
      if (placement.id === undefined) return placement.nodes[0] === self ? await this.#found(assigned, signal) : Infinity
      await this.#remember(placement)
      const cluster = await this.#join(placement, signal)
      const isOutside = assigned.revision !== 0 && ['forming', 'joining'].includes(cluster.state())
      if (isOutside) this.#reach(placement.nodes, signal)
      const leadMs = await this.#lead(assigned, cluster, signal)
      return Math.min(leadMs, await this.adoption.reportBackup(cluster, signal), isOutside ? REACH_MS : Infinity)
    } catch (error) {
      if (error instanceof ForeignClusterError && this.#cluster === undefined) {
        await this.adoption.reportStray(assigned, error, signal)
        return Infinity
      }
      if (!(error instanceof NamespaceDeletedError) || placement.state === 'deleted') throw error
      // Also if a program has called `destroy` on a handle.
      return await this.#markDeleted(assigned, signal)
    }
  }

  /** Data that the directory does not name stays on the disk. A copy that was dropped has none. */
  async #end (): Promise<number> {
    const { ports: { log }, onEnd } = this.init
    if (this.#remembered !== undefined) log.error('the directory does not place %s here: its data stays on this disk', this.#namespace)
    await this.close()
    await this.#remember(undefined)
    if (this.#assigned === undefined) onEnd(this)
    return Infinity
  }

  async #found (assigned: Versioned<Placement>, signal: AbortSignal): Promise<number> {
    const { value: placement } = assigned
    // The oldest node founds the group, so that all can join.
    const [older] = await this.init.directory.oldNodes(placement.nodes.slice(1), { signal })
    if (older !== undefined) {
      return await this.#change(assigned, { ...placement, nodes: [older, ...without(placement.nodes, [older])] }, signal)
    }
    const cluster = await this.#join(placement, signal)
    await cluster.waitForLeader({ signal })
    const quota = placement.settings?.quota ?? this.init.options.optionsOf(this.name).quota
    if (quota !== undefined) await cluster.setQuota(checkQuota(quota), { signal })
    const arriving = without(placement.arriving, [this.init.ports.self])
    return await this.#change(assigned, { ...placement, id: cluster.clusterId, arriving }, signal)
  }

  async #join (placement: Placement, signal: AbortSignal): Promise<Cluster> {
    try {
      return await this.#openMember(placement, signal)
    } catch (error) {
      if (!signal.aborted && !isTransient(error) && !(error instanceof NamespaceDeletedError)) this.#health.failed(error)
      throw error
    }
  }

  async #openMember ({ state, id, nodes, arriving, settings }: Placement, signal: AbortSignal): Promise<Cluster> {
    const { ports: { raft }, options, replicas } = this.init
    const isOther = id !== undefined && this.#cluster?.clusterId !== id
    // No join can succeed, and a copy that stays open may still serve a backup.
    if (raft.failure !== undefined) throw raft.failure
    if (isOther || this.#cluster?.state() === 'failed' || this.#cluster?.state() === 'closed') await this.close()
    if (this.#cluster !== undefined) return this.#cluster
    const own = options.optionsOf(this.name).join
    const how: JoinOptions = id === undefined ? { bootstrap: { mode: 'force' } } : { bootstrap: { mode: 'join' }, clusterId: id }
    if (id !== undefined && this.#assigned?.revision !== 0) this.#reach(nodes, signal)
    const cluster = this.#cluster = await raft.join(this.#namespace, {
      ...own,
      ...how,
      ...withHooks({
        keepsVotes: true,
        isLocalOnly: options.isLocalOnly && own.encryptionKey === undefined,
        // Only an operator can have replaced a confirmed copy by another group.
        keepsOtherGroup: state === 'ready' && !arriving.includes(this.init.ports.self),
        isTentative: () => this.#readyId === undefined || this.#readyId !== (id ?? this.#cluster?.clusterId),
        poolRights: this.init.rights,
        poolSettings: () => this.#assigned?.value.settings ?? {}
      }),
      preset: settings?.preset ?? own.preset,
      maxVoters: replicas(),
      backups: backupsOfCopy(options.backups, () => this.#assigned?.value),
      // Only the planner decides that a node is lost.
      removeAfter: Infinity,
      advertise: false,
      // The directory says where the namespace is.
      useDht: false,
      admission: async ({ peer }, limit) => await this.#admits(peer, limit.signal),
      signal
    })
    this.#joinedAt = this.init.ports.clock.now()
    const kick = (): void => { this.#steps.kick() }
    for (const event of ['leader', 'members'] as const) cluster.addEventListener(event, kick)
    cluster.addEventListener('failed', ({ detail }) => { this.#health.failed(detail) })
    cluster.addEventListener('state', ({ detail: { state } }) => { if (state === 'failed' || state === 'closed') kick() })
    return cluster
  }

  /** Connects to the other nodes, because the namespaces of a pool are not in the DHT. */
  #reach (peers: readonly string[], signal: AbortSignal): void {
    const { ports: { self, reach, log, clock }, directory } = this.init
    if (clock.now() - this.#reachedAt < REACH_MS / 2) return
    this.#reachedAt = clock.now()
    for (const peer of without(peers, [self])) {
      directory.read<NodeRecord>(NODES + peer, { signal })
        .then(async record => await reach(peer, record?.value.addresses ?? [], { signal }))
        .catch((error: Error) => { log('the addresses of %s could not be read: %s', peer, error.message) })
    }
  }

  async #admits (peer: string, signal: AbortSignal): Promise<boolean> {
    if (this.#assigned?.value.nodes.includes(peer) === true) return true
    // The new node may have seen the placement first.
    return (await this.init.directory.placement(this.name, { signal }))?.value.nodes.includes(peer) === true
  }

  async #lead (assigned: Versioned<Placement>, cluster: Cluster, signal: AbortSignal): Promise<number> {
    const { ports: { self }, rights, replicas } = this.init
    if (assigned.revision !== 0 && await expel(cluster, { self, rights, replicas: replicas() }, signal)) return COMMIT_MS
    // A remembered wish may be out of date.
    if (!cluster.isLeader() || assigned.revision === 0) return Infinity
    const { configurationIndex, commitIndex, configuration } = cluster.stats()
    if (configurationIndex > commitIndex || configuration.outgoing.length > 0) return COMMIT_MS
    if (await this.adoption.lead(assigned, cluster, signal)) return Infinity
    if (assigned.value.state === 'deleting') {
      await cluster.destroy({ signal })
      return await this.#markDeleted(assigned, signal)
    }
    const peers = (votes: boolean): string[] => cluster.members().filter(({ voter }) => voter === votes).map(({ peer }) => peer.toString())
    const removed = (cluster.policy().removed ?? []).filter(peer => !rights.isBanned(peer))
    const [voters, learners] = [peers(true), peers(false)]
    const members = { leader: self, voters, learners, removed, short: [...voters, ...learners].filter(this.init.ports.isShortOfSpace) }
    const step = nextStep(assigned.value, members, this.init.replicas(), this.init.ports.clock.now() - this.#joinedAt >= ALL_VOTES_MS)
    if (step.type === 'done') return Infinity
    if (step.type === 'wait') return WAIT_MS
    if (step.type !== 'confirm') {
      await carryOut(cluster, step, { signal, expectedIndex: configurationIndex })
      return COMMIT_MS
    }
    // A leader that was deposed may know older members.
    await cluster.barrier({ signal })
    return cluster.stats().configurationIndex === configurationIndex ? await this.#change(assigned, step.placement, signal) : 0
  }

  /** Remains a member until the group has all its copies without this one, and then drops the data. */
  async #leave (assigned: Versioned<Placement>, signal: AbortSignal): Promise<number> {
    const { value: placement } = assigned
    const { discardData, self } = this.init.ports
    const isOwnGroup = placement.id !== undefined && placement.id === (this.#cluster?.clusterId ?? this.#hosted?.id)
    if (isOwnGroup && (placement.arriving.length > 0 || placement.state === 'deleting' || this.#cluster?.isLeader() === true)) {
      return await this.#lead(assigned, await this.#join(placement, signal), signal)
    }
    // The data of any other group of this name is empty, or was deleted by the user.
    if (placement.id !== undefined && !await this.#isDispensable(placement, signal)) return WAIT_MS
    if (placement.forced === true) await this.#reportLeases(signal)
    await this.close()
    await this.#remember(undefined)
    await discardData(this.#namespace)
    this.#health.reset()
    return await this.#change(assigned, { ...placement, leaving: without(placement.leaving, [self]) }, signal)
  }

  /** Records the rest and the deletion in the directory. A node without the marker waits, because it does not know the rest. */
  async #markDeleted (assigned: Versioned<Placement>, signal: AbortSignal): Promise<number> {
    const { leaseMs, isFinal } = await this.init.ports.leasesOf(this.#namespace)
    if (!isFinal) return WAIT_MS
    await this.init.directory.extendRest(this.name, leaseMs, { signal })
    return await this.#change(assigned, deleted(assigned.value), signal)
  }

  /** Closes a group that was deleted with force, and makes its name rest for the leases in this copy. */
  async #reportLeases (signal: AbortSignal): Promise<void> {
    const { ports: { leasesOf }, directory } = this.init
    this.#leaseMs = Math.max(this.#leaseMs, (await leasesOf(this.#namespace)).leaseMs)
    await this.close()
    await directory.extendRest(this.name, this.#leaseMs, { signal })
    this.#leaseMs = 0
  }

  /** Asks the group itself whether all wished nodes vote, and this one is no member. */
  async #isDispensable ({ id, nodes, arriving, state }: Placement, signal: AbortSignal): Promise<boolean> {
    const { ports: { raft, self }, options } = this.init
    if (arriving.length > 0 || state !== 'ready') return false
    await using client = raft.client(this.#namespace, {
      peers: [...nodes], clusterId: id, ...keyOption(options.optionsOf(this.name).join.encryptionKey)
    })
    const { members } = await client.members({ signal })
    const voters = members.filter(({ voter }) => voter).map(({ peer }) => peer.toString())
    return without(nodes, voters).length === 0 && !members.some(({ peer }) => peer.toString() === self)
  }

  /** If another change has come first, the watch brings it, and with it the next step. */
  async #change (before: Versioned<Placement>, after: Placement, signal: AbortSignal): Promise<number> {
    const written = await this.init.directory.change(this.name, before, after, { signal })
    if (written !== undefined && namedIn(after).includes(this.init.ports.self)) this.assign(written)
    return Infinity
  }

  /** Stores what a restart needs to join the group without the directory. In the state `restoring`, it waits for the directory. */
  async #remember (placement: Placement | undefined, state: Placement['state'] = 'ready'): Promise<void> {
    const { self } = this.init.ports
    const tentative = placement?.id !== this.#readyId || undefined
    const least = { state, id: placement?.id, nodes: [self], arriving: [], leaving: [], settings: placement?.settings, tentative }
    const text = placement === undefined ? undefined : JSON.stringify(least)
    if (text === this.#remembered) return
    await this.init.memory.set(HOSTED + this.name, text)
    this.#remembered = text
  }
}

async function carryOut (cluster: Cluster, step: Step, options: { signal: AbortSignal, expectedIndex: number }): Promise<void> {
  if (step.type === 'invite') await cluster.addLearner(step.peer, undefined, options)
  else if (step.type === 'promote') await cluster.promote(step.peer, options)
  else if (step.type === 'replace') await cluster.replace(step.old, step.peer, options)
  else if (step.type === 'remove') await cluster.removeServer(step.peer, options)
  else if (step.type === 'hand-over') await cluster.transferLeadership(undefined, { signal: options.signal })
}

interface Expelling { readonly self: string, readonly rights: Pick<PoolRights, 'isBanned'>, readonly replicas: number }

/**
 * Takes one step to remove a node that the directory has shut out, because a member has every right. Resolves with false if there is none
 * to take. A majority of the replicas always stays: until a repair has made other copies, the node may be needed for the data.
 */
async function expel (cluster: Cluster, { self, rights, replicas }: Expelling, signal: AbortSignal): Promise<boolean> {
  const members = cluster.members()
  const banned = members.find(({ peer }) => rights.isBanned(peer.toString()))
  if (banned === undefined || rights.isBanned(self)) return false
  if (!cluster.isLeader()) {
    const leader = cluster.leader()
    const mayLead = members.some(({ peer, voter }) => voter && peer.toString() === self)
    if (!mayLead || leader === undefined || !rights.isBanned(leader.toString())) return false
    // A banned leader cannot read the directory, so it would carry out no move.
    await cluster.transferLeadership(self, { signal })
    return true
  }
  if (banned.voter && members.filter(({ voter }) => voter).length <= majority(replicas)) return false
  await cluster.removeServer(banned.peer, { force: true, signal })
  return true
}
