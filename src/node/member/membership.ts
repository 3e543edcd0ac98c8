import { Formation } from '../../formation/index.js'
import { GroupHealth } from './group-health.js'
import { GroupMembership } from './group-membership.js'
import { NamespacePeers } from './namespace-peers.js'
import { Access } from '../access/access.js'
import { encodePolicy, provisionalPolicy } from '../access/policy.js'
import { editAsLeader } from '../leader/leader-edits.js'
import { Merger } from '../merge/merger.js'
import { requireField } from '../protocol/requests.js'
import { peerIdOf } from '../../wire/index.js'
import type { Log } from '../protocol/log.js'
import type { CommandSets } from './command-sets.js'
import type { FormationProgress } from './formation-events.js'
import type { ChangeRequestOptions } from './member-changes.js'
import type { MemberState } from './member-state.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { EditPolicy } from '../leader/leader-edits.js'
import type { MergerInit } from '../merge/merger.js'
import type { NodeContext } from '../peers/node-context.js'
import type { GroupHandle } from '../../engine/index.js'
import type { FormationOptions, FormationOutcome, JoinClaim, ManualChange, Readiness } from '../../formation/index.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../storage/index.js'
import type { Multiaddr } from '@multiformats/multiaddr'

const FORMATION_RECORD = 'formation'

type MembershipStorage = Pick<GroupStorage, 'getStable' | 'identity' | 'putStable'>

export interface MembershipInit {
  readonly member: MemberState
  readonly node: NodeContext
  readonly options: ResolvedJoinOptions
  readonly log: Log
  readonly ownRow: MergerInit['ownRow']
  readonly onProgress: (progress: FormationProgress) => void
  /** Called when another group of the same name comes into sight, or is gone. */
  readonly onOtherGroups: () => void
}

/**
 * How this node becomes a member of the namespace's group and stays one: formation, joining, and merging with another group of the same
 * name.
 */
export class Membership {
  readonly access: Access
  readonly health: GroupHealth
  readonly peers: NamespacePeers
  /** A decision that only a person can make. Undefined: there is none. */
  stranded: string | undefined
  /** Exists only until the group has a leader, and while a peer gets an answer. */
  #formation: Formation | undefined
  /** Cluster id of the group that this node is in, or was in last. Peers get it from a node that was just removed, too. */
  #clusterId: Uint8Array | undefined
  #storage!: MembershipStorage
  #current: GroupMembership | undefined
  #startedAt = 0
  #phase = 'discovering'
  #isReady = false
  /** Call it when the group has its first leader. */
  #leaveSlot: () => void = () => {}
  #onEnded: (successor: Uint8Array | undefined) => void = () => {}
  #successor: Uint8Array | undefined
  #isKept = false
  /** Exists once another group of the same name was in sight, or a peer has asked for the facts of this one. */
  #madeMerger: Merger | undefined

  constructor (private readonly init: MembershipInit) {
    const { member, options, log, node, onOtherGroups } = init
    const { namespace } = member
    const { clock, random } = node
    const self = node.self.toString()
    this.access = new Access({ namespace, self, options, clock, log })
    this.peers = new NamespacePeers({
      member, node, options,
      onOtherGroups: () => {
        onOtherGroups()
        this.merger.changed()
      }
    })
    this.health = new GroupHealth({
      clock,
      random,
      tell: async (peer, faultTolerance) => {
        await this.peers.request(peer, { groupHealth: { faultTolerance } })
      },
      ask: async leader => {
        const { groupHealth } = await this.peers.request(leader, { groupHealth: {} })
        return groupHealth?.faultTolerance
      }
    })
  }

  /** Whether `start` has loaded what is needed to answer peers. */
  get isReady (): boolean { return this.#isReady }

  /** Whether the group's policy says that it is provisional. */
  get provisional (): boolean { return this.access.policy?.provisional === true }

  readonly addressesOf = (peer: string): Multiaddr[] => this.peers.addressesOf(peer)

  /** See {@link GroupMembership.commandSets}. */
  get commandSets (): CommandSets | undefined { return this.#current?.commandSets }

  /** Call this with the storage loaded, before the group is opened. Peers get answers from here on. */
  async start (storage: MembershipStorage): Promise<void> {
    this.#storage = storage
    if (this.#isReady) return
    this.#clusterId = storage.identity?.clusterId
    this.#startedAt = this.init.node.clock.now()
    this.#isReady = true
    this.peers.start()
  }

  async stop (): Promise<void> {
    this.#leaveSlot()
    this.health.close()
    // Made here if there is none yet, so that a group that comes into sight later finds a closed one.
    await this.merger.close()
    await this.#current?.close()
    if (this.#isReady) await this.#started.close()
    this.peers.close()
  }

  /** Ends all work for the group, because its data on this node is damaged. Peers still learn that the group exists. */
  async suspend (): Promise<void> {
    this.#leaveSlot()
    this.health.follow(undefined)
    this.peers.setSettled(false)
    await this.#current?.close()
  }

  /** Goes on with an empty storage, after the data of the old membership was set aside. */
  async restart (storage: GroupStorage): Promise<void> {
    await this.#current?.close()
    this.#storage = storage
    if (storage.identity === undefined) return
    this.#clusterId = storage.identity.clusterId
    this.#formation?.setFormed(this.#clusterId)
  }

  /** Resolves once this node has looked for peers for the first time. Rejects if every host that it reached refuses it. */
  get greeted (): Promise<void> { return this.#started.greeted }

  /** Says, for errors, why there is no group yet: the phase of formation, and what it waits for. */
  get notFormed (): string {
    if (this.init.member.damage !== undefined) return this.init.member.damage
    const waitingFor = this.#formation?.waitingFor ?? 'it looks for other nodes of the namespace'
    return `${this.init.member.namespace} has not formed yet on this node (${this.#phase}): ${waitingFor}`
  }

  async form (signal: AbortSignal): Promise<FormationOutcome> {
    const { member, node, options } = this.init
    this.#leaveSlot = await node.forming.enter(member.namespace, signal)
    // Only groups with the built-in KV can merge, should another group turn up after all.
    const mayHurry = options.machine === undefined && options.hasBootstrapTimeout !== true && node.isUnknown !== undefined
    const isUnknown = mayHurry && await node.isUnknown()
    const waiting = node.formingNotice?.begin(() => this.notFormed)
    const outcome = await this.#started.run({ signal, isUnknown }).finally(() => { waiting?.cancel() })
    if (outcome.kind === 'join') {
      for (const peer of outcome.via) this.peers.candidates.add(peer)
      // Set before the state changes, because from then on members of that group serve this node's callers.
      member.groupId = outcome.clusterId
      member.setState('joining')
    }
    return outcome
  }

  /** The storage has an identity now. Peers learn the cluster id from here on. */
  formed (clusterId: Uint8Array): void {
    this.#clusterId = clusterId
    this.#started.setFormed(clusterId)
  }

  opened (group: GroupHandle): void {
    const { member, node, options, log } = this.init
    this.#current = new GroupMembership({
      group, member, node, options, log,
      peers: this.peers,
      access: this.access,
      health: this.health,
      editPolicy: this.#editPolicy,
      onProgress: (phase, detail) => { this.#report(phase, detail) },
      onStranded: why => { this.#strand(why) },
      onEnded: () => { this.#onEnded(this.#successor) }
    })
  }

  /**
   * Keeps this node a member. Calls `ended` once it is one no more. If another group has taken over the state of this node's group,
   * `successor` is the cluster id of that group, which this node joins next.
   */
  keep (ended: (successor: Uint8Array | undefined) => void): void {
    this.#onEnded = ended
    this.#successor = undefined
    this.#isKept = true
    if (this.#madeMerger !== undefined) this.#leaveIfAbsorbed(this.#madeMerger)
    this.#open.start()
  }

  onConfiguration (): void { this.#current?.onConfiguration() }
  onLeader (leading: boolean): void {
    this.#current?.onLeader(leading)
    if (this.init.member.leader === undefined) return
    this.#leaveSlot()
    this.#dropFormation()
  }

  /** A person wants this node to be a member again. This ends a removal by an operator. */
  insist (): void { this.#current?.insist() }

  /** The peer `from` says that this node was removed. */
  suspect (from: string): void { if (this.init.member.group !== undefined) this.#current?.suspect(from) }

  /** Changes the members because a person wants it. This member must lead. */
  async change (changes: readonly ManualChange[], options: ChangeRequestOptions): Promise<number> {
    return await this.#open.change(changes, options)
  }

  /** Resolves once the node that makes this claim is a member. This member must lead. */
  async takeIn (claim: JoinClaim, signal: AbortSignal): Promise<void> { await this.#open.takeIn(claim, signal) }

  /** Returns how safe the group is. This member must lead. */
  async readiness (): Promise<Readiness> { return await this.#open.readiness() }

  async formationMessage (from: string, message: Uint8Array): Promise<Uint8Array> {
    const { member, node } = this.init
    this.peers.candidates.note(from)
    node.forming.call(member.namespace)
    try {
      return await this.#started.handle(from, message)
    } finally {
      if (member.leader !== undefined) this.#dropFormation()
    }
  }

  get merger (): Merger {
    if (this.#madeMerger === undefined) {
      this.#madeMerger = this.#makeMerger()
      if (this.#isKept) this.#leaveIfAbsorbed(this.#madeMerger)
    }
    return this.#madeMerger
  }

  /** Use it only between `start` and `stop`. */
  get #started (): Formation { return this.#formation ??= this.#makeFormation() }

  /** Set once the first group is open. */
  get #open (): GroupMembership { return this.#current as GroupMembership }

  /** A node may have thousands of groups. So it keeps no state of formation that is on disk, and that nobody needs now. */
  #dropFormation (): void {
    const formation = this.#formation
    formation?.rest(() => { if (this.#formation === formation) this.#formation = undefined })
  }

  readonly #editPolicy: EditPolicy = async (group, edit) => {
    const { member, node: { clock }, log } = this.init
    await editAsLeader({
      namespace: member.namespace, clock, log,
      leads: group => member.leads(group),
      configurationSettled: async () => await member.configurationSettled()
    }, group, edit)
  }

  #makeMerger (): Merger {
    const { member, node: { clock, port, self }, options, log, ownRow } = this.init
    return new Merger({
      namespace: member.namespace, self: self.toString(), clock, port, options, log, ownRow,
      access: this.access,
      group: () => member.group,
      groupId: () => member.groupId,
      isLeading: () => member.leading,
      otherGroups: () => this.peers.otherGroups.list,
      editPolicy: this.#editPolicy,
      onProgress: detail => { this.#report('merging', detail) }
    })
  }

  #leaveIfAbsorbed (merger: Merger): void {
    merger.onAbsorbed(clusterId => {
      this.#successor = clusterId
      this.#open.leave()
    })
  }

  #makeFormation (): Formation {
    const { member: { namespace }, node, options } = this.init
    const { clock, random } = node
    const formation = new Formation({
      self: { peer: node.self.toString(), incarnation: this.#storage.identity?.incarnation ?? node.newId() },
      namespace,
      clock,
      random,
      request: async (peer, message, { timeoutMs }) => {
        const formation = { message: message as Uint8Array<ArrayBuffer> }
        const response = await this.peers.request(peer, { formation }, undefined, timeoutMs)
        return requireField(response.formation, 'its view of the formation', peerIdOf(peer)).message
      },
      meet: async (peer, limits) => await node.exchange.meet(peer, { namespace, keys: options.keys }, limits),
      entryPoints: () => options.bootstrap.waitForAddresses === false ? [] : node.entryPoints?.() ?? [],
      load: () => node.forming.load,
      promises: { load: async () => await this.#storage.getStable(FORMATION_RECORD), save: async record => { await this.#save(record) } },
      discovery: this.peers.candidates,
      onProgress: (phase, detail) => { this.#report(phase, detail) }
    }, formationOptions(options))
    if (this.#clusterId !== undefined) formation.setFormed(this.#clusterId)
    return formation
  }

  /** Logged as an error, because this member makes no progress until a person decides. */
  #strand (why: string | undefined): void {
    if (why === this.stranded) return
    this.stranded = why
    if (why !== undefined) this.init.log.error('%s needs a decision: %s', this.init.member.namespace, why)
  }

  #report (phase: string, detail: string): void {
    this.#phase = phase
    this.init.onProgress({ phase, detail, elapsedMs: this.init.node.clock.now() - this.#startedAt })
  }

  async #save (record: Uint8Array | undefined): Promise<void> {
    const ops: StoreOp[] = []
    this.#storage.putStable(ops, FORMATION_RECORD, record)
    await (this.init.node.store as OrderedStore).batch(ops, { sync: true })
  }
}

// A node that founds nothing now needs the policy too, because it may have promised to found a group when it ran with other options.
const COMMON = { provisionalPolicy: encodePolicy(provisionalPolicy) }

/**
 * All founders are voters. So a node that wants to be a learner founds nothing, and if many nodes start at the same time, only as many of
 * them found the group as it may have voters. The others join.
 */
function formationOptions ({ bootstrap, role, maxVoters }: ResolvedJoinOptions): FormationOptions {
  if (role === 'learner') return { mode: 'join', timeout: bootstrap.timeout, threshold: bootstrap.threshold, ...COMMON }
  return { ...bootstrap, maxFounders: maxVoters, ...COMMON }
}
