import { fromString } from 'uint8arrays/from-string'
import { Repeater } from '../../base/async/repeater.js'
import { MembershipError } from '../../errors.js'
import { commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { hex } from '../../base/bytes.js'
import { factsAfterImport, factsAfterOutliving, nextMergeFacts, nextStep, noMerge, WILLINGNESS } from '../../formation/index.js'
import { adoptQuota, importState, raiseRevision } from './importer.js'
import { OtherGroupReader } from './other-group-reader.js'
import { policyOf } from '../../access/policy-edits.js'
import { digestOfRules, encodePolicy, setRole } from '../../access/policy.js'
import { peerPart } from '../../protocol/group-view.js'
import { LazySet } from '../../base/memory/lazy-collections.js'
import type { ImporterPorts } from './importer.js'
import type { EditPolicy } from '../leader/leader-edits.js'
import type { OtherGroupReaderInit } from './other-group-reader.js'
import type { Access } from '../../access/access.js'
import type { OtherGroup } from '../../api/api.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { GroupHandle } from '../../engine/index.js'
import type { GroupFacts, MergeFacts, Proven, Willingness, Step } from '../../formation/index.js'
import type { KvRow } from '../../machine/kv/commands/kv-types.js'
import type { Configuration } from '../../raft/types.js'
import type { GroupFacts as GroupFactsMessage } from '../../wire/index.js'
import type { Log } from '../../base/log.js'

const LOOK_MS = 1_000
/** Bounded, because an attacker can generate any number of cluster ids. */
const MAX_REPORTED = 16

export interface MergerInit extends OtherGroupReaderInit {
  readonly options: Pick<ResolvedJoinOptions, 'keys' | 'machine' | 'onSplit'>
  /** Cluster id in hex that an operator has chosen for this node. */
  readonly chosen: string | undefined
  readonly access: Pick<Access, 'checkJoin' | 'holdsAll'>
  /** The group of this node. Undefined while it is not open. */
  readonly group: () => GroupHandle | undefined
  /** Cluster id of that group. Undefined while forming. */
  readonly groupId: () => Uint8Array | undefined
  readonly isLeading: () => boolean
  /** The other groups in sight. */
  readonly otherGroups: () => readonly OtherGroup[]
  /** Peers that may host the namespace, in any group. */
  readonly candidates: () => readonly string[]
  /** Returns a row of this group's KV as this member has applied it. */
  readonly ownRow: (key: Uint8Array, signal: AbortSignal) => Promise<KvRow | undefined>
  /** Whether this group has a quota, as this member has applied it. */
  readonly hasQuota: () => boolean
  /** Adds the time of the replicated clock to a command that needs it. */
  readonly stamp: (command: Uint8Array) => Uint8Array
  readonly editPolicy: EditPolicy
  readonly onProgress: (detail: string) => void
  readonly log: Log
}

/**
 * Makes one group of two that have the same name, by the rules in formation/pure/merge.ts. Every member looks at the other groups while any
 * are in sight. The leader commits what its group does next. Each member moves by itself once the other group has the state of its group.
 *
 * Nothing is stored here, and no peer can ask for anything: a member acts on what a majority of the other group's voters has committed.
 */
export class Merger {
  readonly #repeater: Repeater
  readonly #reader: OtherGroupReader
  #absorbed: ((clusterId: Uint8Array) => void) | undefined
  /** Groups that claim to replace this one, which has gone on without them. It covers the time until this node's log says so. */
  readonly #outlived = new LazySet<string>()
  readonly #reported = new LazySet<string>()

  constructor (private readonly init: MergerInit) {
    const { clock, log, namespace } = init
    const onError = (error: unknown): void => {
      log('merging with another group of %s failed, and is tried again: %s', namespace, (error as Error).message)
    }
    this.#reader = new OtherGroupReader(init)
    this.#repeater = new Repeater(clock, async ({ signal }) => await this.#examineOthers(signal), onError, LOOK_MS)
  }

  /** Another group has come into sight, or has gone. */
  changed (): void {
    if (this.init.otherGroups().length > 0) this.#repeater.kick()
  }

  /** Calls `absorbed` once, with the cluster id of the group that has taken over the state of this node's group. */
  onAbsorbed (absorbed: (clusterId: Uint8Array) => void): void { this.#absorbed = absorbed }

  async close (): Promise<void> { await this.#repeater.stop() }

  /**
   * Checks before a merge is cancelled that no member of the other group answers.
   *
   * @throws MembershipError if one does: the merge can still go on, and would begin anew at once
   */
  async checkGone (clusterId: string): Promise<void> {
    const { namespace, groupId, otherGroups } = this.init
    const peers = otherGroups().find(other => other.clusterId === clusterId)?.peers ?? []
    const witnesses = await this.#reader.ask(peers, this.#repeater.signal)
    const found = witnesses.find(({ facts }) => facts.clusterId === clusterId)
    if (found === undefined) return
    throw new MembershipError(`The merge of ${namespace} with cluster ${clusterId} was not cancelled: ` +
      `peer ${found.peer} is in that group, and answers. Let the groups merge, or start each node of that group again ` +
      `with --cluster ${hex(groupId() ?? new Uint8Array(0))}: it sets its data aside and joins this group`)
  }

  /** Returns what this node's group has committed, for any peer that asks. */
  witness (): GroupFactsMessage {
    const group = this.init.group()
    const clusterId = this.init.groupId() ?? new Uint8Array(0)
    if (group === undefined) {
      const none = { accepts: [], declines: [], absorbed: [], replaced: [], rules: '' }
      return { clusterId, configurationIndex: 0, settled: false, voters: [], provisional: false, willingness: 0, ...none }
    }
    const { configuration, configurationIndex, configurationPending } = group.status()
    const { accepts, declines, absorbed, replaced = [], retired, provisional, willingness, rules } = this.#factsOf(group, configuration)
    return {
      clusterId: group.clusterId,
      configurationIndex,
      settled: !configurationPending && configuration.outgoing.length === 0,
      voters: configuration.voters.map(peerPart),
      provisional,
      willingness: WILLINGNESS.indexOf(willingness),
      accepts: [...accepts],
      declines: [...declines],
      absorbed: [...absorbed],
      replaced: [...replaced],
      rules,
      ...(retired === undefined ? {} : { retired })
    }
  }

  /** A group with a state machine of the program's own never merges, because only the program could merge its state. */
  get #willingness (): Willingness {
    const { machine, onSplit } = this.init.options
    return machine !== undefined ? 'never' : onSplit === undefined ? 'provisional' : 'always'
  }

  #factsOf (group: GroupHandle, configuration: Configuration): GroupFacts {
    const policy = policyOf(configuration)
    return {
      ...policy.merge ?? noMerge,
      clusterId: hex(group.clusterId),
      provisional: policy.provisional === true,
      willingness: this.#willingness,
      rules: digestOfRules(policy)
    }
  }

  async #examineOthers (signal: AbortSignal): Promise<number> {
    const group = this.init.group()
    if (group !== undefined && this.#absorbed !== undefined) {
      for (const { clusterId, peers } of this.init.otherGroups()) {
        const other = await this.#reader.prove(clusterId, peers, signal)
        if (other === undefined || this.init.group() !== group) continue
        await this.#act(group, other, signal)
      }
    }
    // `changed` starts the next look if no other group is in sight now.
    return this.init.otherGroups().length > 0 ? LOOK_MS : 1e9
  }

  async #act (group: GroupHandle, other: Proven, signal: AbortSignal): Promise<void> {
    const { clusterId } = other.facts
    const step = nextStep(this.#factsOf(group, group.status().configuration), other.facts)
    if (step === 'move') {
      const isReplaced = this.#isReplaced(group, other)
      if (this.#hasOutlived(group, other)) {
        if (isReplaced && this.init.isLeading()) await this.#commit(group, [], own => factsAfterOutliving(own, clusterId))
        return this.#report('none', clusterId, OUTLIVED)
      }
      if (await this.#staysWithOwn(group, other, signal)) return
      if (!isReplaced && !await this.#hasRetired(group, clusterId, signal)) return
      this.#report(step, clusterId, isReplaced ? REPLACED : undefined)
      this.#absorbed?.(fromString(clusterId, 'base16'))
      this.#absorbed = undefined
      return
    }
    if (step === 'none' || !this.init.isLeading()) return
    if ((step === 'accept' || step === 'retire') && !await this.#admits(other, signal)) return
    this.#report(step, clusterId)
    if (step === 'import') await this.#import(group, other, signal)
    const readers = step === 'retire' ? other.voters.filter(peer => !this.init.access.holdsAll(peer, 'read')) : []
    await this.#commit(group, readers, own => {
      if (step === 'import') return factsAfterImport(own, other.facts)
      return nextStep(own, other.facts) === step ? nextMergeFacts(own, other.facts) : undefined
    })
  }

  /**
   * Commits what `change` returns. It is called again for each configuration that the change is tried on, so that it never undoes what was
   * committed meanwhile. `readers`: peers that may read everything from then on.
   */
  async #commit (group: GroupHandle, readers: readonly string[], change: (own: GroupFacts) => MergeFacts | undefined): Promise<void> {
    await this.init.editPolicy(group, configuration => {
      const merge = change(this.#factsOf(group, configuration))
      const policy = readers.reduce((policy, peer) => setRole(policy, peer, new Uint8Array(0), 'read'), policyOf(configuration))
      return merge === undefined ? undefined : encodePolicy({ ...policy, merge })
    })
  }

  /**
   * Whether this group would let in the voters of the other one as members. Both groups check this: one gets new members, the other gives
   * away its state.
   */
  async #admits ({ voters, facts }: Proven, signal: AbortSignal): Promise<boolean> {
    try {
      for (const peer of voters) await this.init.access.checkJoin({ peer, voter: true, addresses: [] }, signal)
      return true
    } catch (error) {
      this.#report('none', facts.clusterId, `it does not pass the admission rules of this group: ${(error as Error).message}`)
      return false
    }
  }

  /**
   * Whether the other group was recovered from the disk of a node that does not vote here, while this group has a leader. That disk is
   * probably a retired one, and this group was never lost. The leader commits that answer, so that no election or restart changes it.
   */
  #hasOutlived (group: GroupHandle, { facts, voters }: Proven): boolean {
    if (!claimsToReplace(facts, group)) return false
    const { leader, configuration, committedConfiguration: { voters: own, outgoing } } = group.status()
    if (this.#factsOf(group, configuration).declines.includes(facts.clusterId)) return true
    const isAtWork = leader !== undefined && ![...own, ...outgoing].some(voter => voters.includes(peerPart(voter)))
    if (isAtWork) this.#noteOutlived(facts.clusterId)
    return isAtWork || this.#outlived.has(facts.clusterId)
  }

  #noteOutlived (clusterId: string): void { if (this.#outlived.size < MAX_REPORTED) this.#outlived.add(clusterId) }

  /**
   * Whether this node must stay although the other group claims to replace its own. The log of a new member, or of one that was away, lacks
   * the decision of its group, so it asks the others. A new member also stays while a majority of the voters is there to decide.
   */
  async #staysWithOwn (group: GroupHandle, { facts: other }: Proven, signal: AbortSignal): Promise<boolean> {
    if (!claimsToReplace(other, group)) return false
    const { self, chosen, candidates, otherGroups } = this.init
    const own = hex(group.clusterId)
    const { leader, configuration: { voters } } = group.status()
    const isNew = voters.length === 0
    const strangers = new Set([self, ...otherGroups().flatMap(({ peers }) => peers)])
    const peers = new Set(isNew ? candidates() : [leader ?? [], voters].flat().map(peerPart))
    const witnesses = await this.#reader.ask([...peers].filter(peer => !strangers.has(peer)), signal)
    const fellows = witnesses.filter(({ facts }) => facts.clusterId === own)
    if (fellows.some(({ facts }) => facts.declines.includes(other.clusterId))) {
      this.#noteOutlived(other.clusterId)
      return true
    }
    if (!isNew) return false
    if (await this.#reader.prove(own, fellows.map(({ peer }) => peer), signal) !== undefined) return true
    if (chosen === own) this.#report('none', other.clusterId, CHOSEN)
    return chosen === own
  }

  /**
   * Whether an operator has put the other group in the place of this one, which had lost its quorum. The other members may return as well
   * and go on with this group, so they cannot prove it. It is enough that one voter of the other group was a member of this one, or that
   * all of its voters have the encryption key of the namespace.
   */
  #isReplaced (group: GroupHandle, { facts, voters }: Proven): boolean {
    if (!claimsToReplace(facts, group)) return false
    const { voters: own, outgoing, learners } = group.status().committedConfiguration
    const known = new Set([...own, ...outgoing, ...learners].map(peerPart))
    return this.init.options.keys !== undefined || voters.some(peer => known.has(peer))
  }

  /**
   * Whether this group really has retired. Its own log says so, unless this member was away at that time. In that case, a majority of the
   * voters that it knows must be in another group by now. A member that was never let in knows no voters, and has nothing to lose.
   */
  async #hasRetired (group: GroupHandle, winner: string, signal: AbortSignal): Promise<boolean> {
    const { configuration } = group.status()
    if (this.#factsOf(group, configuration).retired !== undefined || configuration.voters.length === 0) return true
    const voters = configuration.voters.map(peerPart).filter(peer => peer !== this.init.self)
    const witnesses = await this.#reader.ask(voters, signal)
    const gone = witnesses.filter(({ facts }) => facts.clusterId === winner || facts.retired !== undefined)
    return gone.length * 2 > configuration.voters.length
  }

  async #import (group: GroupHandle, other: Proven, signal: AbortSignal): Promise<void> {
    const propose: ImporterPorts['propose'] = async commands => await group.propose(commands.map(this.init.stamp), { signal })
    await importState({
      hasClock: commandSetOf(group.status().configuration) >= NEEDED_SETS.kvCommands,
      wall: commandSetOf(group.status().configuration) >= NEEDED_SETS.dates ? undefined : () => this.init.clock.wall(),
      keepsIds: commandSetOf(group.status().configuration) >= NEEDED_SETS.importedIds,
      keepsTies: commandSetOf(group.status().configuration) >= NEEDED_SETS.keyedJobs,
      source: other.facts.clusterId,
      propose,
      own: async key => await this.init.ownRow(key, signal),
      read: async behind => await this.#reader.rows(other, behind, signal)
    }, this.init.options.onSplit ?? 'keep-both')
    if (commandSetOf(group.status().configuration) >= NEEDED_SETS.quotas && !this.init.hasQuota()) {
      const limits = await this.#reader.quota(other, signal)
      if (limits !== undefined && !this.init.hasQuota()) await adoptQuota({ propose }, limits)
    }
    await raiseRevision({ propose }, await this.#reader.lastRevision(other, signal))
  }

  #report (step: Step, clusterId: string, detail = STEP_TEXTS[step]): void {
    const text = `cluster ${clusterId} has the same name: ${detail}`
    if (this.#reported.has(text) || this.#reported.size >= MAX_REPORTED) return
    this.#reported.add(text)
    this.init.onProgress(text)
  }
}

const claimsToReplace = ({ replaced }: GroupFacts, group: GroupHandle): boolean => replaced?.includes(hex(group.clusterId)) === true

const CHOSEN = 'it replaces the group that the option clusterId (--cluster) has chosen. To join it instead, start without that option'
const OUTLIVED = 'it was recovered from a node that has no vote here, and this group works. So both stay until you decide'
const REPLACED = 'it replaces this group after a restore or recovery. This node joins it, and sets its data aside, with any later writes'

const STEP_TEXTS: Readonly<Record<Step, string>> = {
  none: 'nothing is to be done',
  accept: 'this group takes over its state once it has retired',
  decline: 'this group is established now, and no longer gives way to it',
  withdraw: 'this group does not take over its state any more',
  retire: 'this group gives way to it, and takes no more writes',
  import: 'this group takes over its state',
  move: 'it has all of the state of this group, which this node now leaves to join it'
}
