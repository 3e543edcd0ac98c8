import { fromString } from 'uint8arrays/from-string'
import { Repeater } from '../../base/async/repeater.js'
import { MembershipError } from '../../errors.js'
import { commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { equalBytes, hex } from '../../base/bytes.js'
import { nextMergeFacts, nextStep, relationOf, settlesConflicts } from '../lineage/relation.js'
import { afterConflict, afterDecline, afterRetire, ancestorsOf, factsAfterImport, noMerge, WILLINGNESS } from '../lineage/facts.js'
import { emptyRecord, isRemoved } from '../../formation/index.js'
import { respondToClaim } from '../lineage/claims.js'
import { adoptQuota, findConflict, importState, jumpVersions, raiseRevision } from './importer.js'
import { POSITIONS, startAbove } from '../restore/restored-group.js'
import { SplitWait } from './split-wait.js'
import { showKey } from '../../api/validate.js'
import { OtherGroupReader } from './other-group-reader.js'
import { policyOf } from '../../access/policy-edits.js'
import { digestOfRules, encodePolicy, setRole } from '../../access/policy.js'
import { allMembers, peerPart } from '../../requests/protocol/group-view.js'
import { ClaimWitnesses, precedenceOf } from '../../requests/protocol/witnesses.js'
import { LazySet } from '../../base/memory/lazy-collections.js'
import { shell } from '../../base/shell.js'
import type { ImporterPorts } from './importer.js'
import type { EditPolicy } from '../../member/leader/leader-edits.js'
import type { ClaimWitnessesInit } from '../../requests/protocol/witnesses.js'
import type { Member } from '../lineage/claims.js'
import type { WaitingMember } from './split-wait.js'
import type { GroupUptime } from './group-uptime.js'
import type { Access } from '../../access/access.js'
import type { OtherGroup } from '../../api/api.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { GroupHandle } from '../../engine/index.js'
import type { GroupFacts, MergeFacts, Proven, Willingness, Witness } from '../lineage/facts.js'
import type { Step } from '../lineage/relation.js'
import type { KvRow } from '../../kv/commands/kv-types.js'
import type { Configuration } from '../../raft/types.js'
import type { GroupFacts as GroupFactsMessage } from '../../wire/index.js'
import type { Log } from '../../base/log.js'

const LOOK_MS = 1_000
/** Bounded, because an attacker can generate any number of cluster ids. */
const MAX_REPORTED = 16
/** The founding time of a group whose first leader has not committed it yet. */
const JUST_FOUNDED = Number.MAX_SAFE_INTEGER

export interface MergerInit extends Omit<ClaimWitnessesInit, 'self'>, Pick<Member, 'chosen' | 'isLeading' | 'self'> {
  /** The other groups in sight. */
  readonly otherGroups: () => readonly OtherGroup[]
  /** Peers that may host the namespace, in any group. */
  readonly candidates: () => readonly string[]
  readonly options: Pick<ResolvedJoinOptions, 'derivedKey' | 'keys' | 'machine' | 'onSplit' | 'poolRights'>
  readonly access: Pick<Access, 'admitsAnybody' | 'checkJoin'>
  /** The group of this node. Undefined while it is not open. */
  readonly group: () => GroupHandle | undefined
  /** Cluster id of that group. Undefined while forming. */
  readonly groupId: () => Uint8Array | undefined
  readonly uptime: () => Pick<GroupUptime, 'add' | 'encode' | 'isWorking' | 'record'>
  /** Returns a row of this group's KV as this member has applied it. */
  readonly ownRow: (key: Uint8Array, signal: AbortSignal) => Promise<KvRow | undefined>
  /** Whether this group has a quota, as this member has applied it. */
  readonly hasQuota: () => boolean
  /** Adds the time of the replicated clock to a command that needs it. */
  readonly stamp: (command: Uint8Array) => Uint8Array
  readonly editPolicy: EditPolicy
  /** Whether this node is ready to leave its group for another one. */
  readonly mayMove: () => boolean
  /** Called with the cluster id of the group that has taken over the state of this node's group. */
  readonly onAbsorbed: (clusterId: Uint8Array) => void
  readonly onProgress: (detail: string) => void
  readonly log: Log
}

/**
 * Makes one group of two that have the same name, by the rules in src/recovery/lineage/. Every member looks at the other groups while
 * any are in sight. The leader commits what its group does next, and whether it waits. Each member moves by itself once the other group
 * has the state of its group.
 *
 * Nothing is stored here, and no peer can ask for anything: a member acts on what a majority of the other group's voters has committed.
 */
export class Merger {
  readonly #repeater: Repeater
  readonly #witnesses: ClaimWitnesses
  readonly #reader: OtherGroupReader
  readonly #wait: SplitWait
  readonly #declined = new LazySet<string>()
  /** Cluster ids of the other groups that had a proven majority at the last look, and had not retired. */
  #majorities: string[] = []
  readonly #reported = new LazySet<string>()

  constructor (private readonly init: MergerInit) {
    const { clock, log, namespace } = init
    const onError = (error: unknown): void => {
      log('merging with another group of %s failed, and is tried again: %s', namespace, (error as Error).message)
    }
    this.#witnesses = new ClaimWitnesses(init)
    this.#reader = new OtherGroupReader(this.#witnesses)
    this.#wait = new SplitWait(clock)
    this.#repeater = new Repeater(clock, async ({ signal }) => await this.#examineOthers(signal), onError, LOOK_MS)
  }

  /** Another group has come into sight or has gone, or this group has begun to wait. */
  changed (): void {
    if (this.#others().length > 0) this.#repeater.kick()
  }

  /** Returns the groups in sight, and the one that this group waits for. */
  #others (): readonly OtherGroup[] {
    const inSight = this.init.otherGroups()
    const group = this.init.group()
    const wait = group && policyOf(group.status().configuration).merge?.waitsFor
    if (wait === undefined || inSight.some(({ clusterId }) => clusterId === wait.clusterId)) return inSight
    return [...inSight, { clusterId: wait.clusterId, peers: wait.voters.filter(peer => peer !== this.init.self) }]
  }

  async close (): Promise<void> { await this.#repeater.stop() }

  /**
   * Checks before a merge is cancelled that no member of the other group answers.
   *
   * @throws MembershipError if one does: the merge can still go on, and would begin anew at once
   */
  async checkGone (clusterId: string): Promise<void> {
    const { namespace, groupId, otherGroups } = this.init
    const peers = otherGroups().find(other => other.clusterId === clusterId)?.peers ?? []
    const witnesses = await this.#witnesses.ask(peers, this.#repeater.signal)
    const found = witnesses.find(({ facts }) => facts.clusterId === clusterId)
    if (found === undefined) return
    throw new MembershipError(`The merge of ${namespace} with cluster ${clusterId} was not cancelled: ` +
      `peer ${found.peer} is in that group, and answers. Let the groups merge, or start each node of that group again ` +
      shell`with --cluster ${hex(groupId() ?? new Uint8Array(0))}, or with the option clusterId: ` +
      'it sets its data aside and joins this group')
  }

  /** Returns what this node's group has committed, for any peer that asks. */
  witness (): GroupFactsMessage {
    const group = this.init.group()
    const clusterId = this.init.groupId() ?? new Uint8Array(0)
    if (group === undefined) {
      const none = { accepts: [], declines: [], absorbed: [], replaced: [], ancestors: [], majorities: [], lastEntries: [], rules: '' }
      return { clusterId, configurationIndex: 0, settled: false, voters: [], provisional: false, willingness: 0, ...none }
    }
    const { configuration, configurationIndex, configurationPending, leader } = group.status()
    const facts = this.#factsOf(group, configuration)
    const { accepts, declines, absorbed, replaced = [], retired, ancestors = [], provisional, willingness, rules } = facts
    const { from = '', founder, predecessors = [] } = policyOf(configuration).origin ?? {}
    const index = predecessors.find(({ clusterId }) => clusterId === from)?.index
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
      ancestors: [...ancestors],
      rules,
      hasLeader: leader !== undefined,
      // A look may end after its group has gone, and no further look follows then.
      majorities: this.#majorities.filter(id => this.init.otherGroups().some(other => other.clusterId === id)),
      lastEntries: predecessors.flatMap(({ clusterId, time }) => time === undefined ? [] : [{ clusterId, time }]),
      uptime: this.init.uptime().encode(),
      precedence: precedenceOf(facts),
      ...(retired === undefined ? {} : { retired }),
      ...(founder === undefined || index === undefined ? {} : { recovery: { from, founder, index } })
    }
  }

  /** A group with a state machine of the program's own never merges, because only the program could merge its state. */
  get #willingness (): Willingness {
    const { machine, onSplit } = this.init.options
    return machine !== undefined ? 'never' : onSplit === undefined ? 'provisional' : 'always'
  }

  #factsOf (group: GroupHandle, configuration: Configuration): GroupFacts {
    const policy = policyOf(configuration)
    const ancestors = ancestorsOf(policy)
    // A group from before 0.8.0 may have no record of its writes.
    const isWritten = this.init.uptime().record.wroteAt !== undefined || ancestors.length > 0 || policy.founded === 0
    return {
      ...policy.merge ?? noMerge,
      ancestors,
      isWritten: commandSetOf(configuration) < NEEDED_SETS.writtenGroups ? undefined : isWritten,
      clusterId: hex(group.clusterId),
      provisional: policy.provisional === true,
      willingness: this.#willingness,
      rules: digestOfRules(policy),
      founded: commandSetOf(configuration) < NEEDED_SETS.waitingGroups ? undefined : policy.founded ?? JUST_FOUNDED,
      restoredAt: policy.origin?.at
    }
  }

  async #examineOthers (signal: AbortSignal): Promise<number> {
    const group = this.init.group()
    const isCurrent = (): boolean => this.init.group() === group && this.init.mayMove()
    const looks = isCurrent() && group !== undefined ? this.#others() : []
    const askedAt = this.init.clock.now()
    const proofs = await Promise.all(looks.map(async ({ clusterId, peers }) => await this.#witnesses.prove(clusterId, peers, signal)))
    const others = proofs.filter(other => other !== undefined)
    this.#majorities = others.filter(({ facts }) => facts.retired === undefined).map(({ facts }) => facts.clusterId)
    if (group !== undefined) {
      if (isCurrent() && this.#mayWait(group)) await this.#wait.update(this.#asMember(group, signal), others, askedAt)
      for (const other of others) if (isCurrent()) await this.#act(group, other, signal)
    }
    // `changed` starts the next look if no other group is in sight now.
    return this.#others().length > 0 ? LOOK_MS : 1e9
  }

  /** The tenants of a pool follow only its directory. */
  #mayWait (group: GroupHandle): boolean {
    const { founded, retired } = this.#factsOf(group, group.status().configuration)
    return founded !== undefined && retired === undefined && this.init.options.poolRights === undefined
  }

  /**
   * Returns whether this group may take over another one without dropping a value. The check begins once the other group has stopped
   * writing, if it can. A conflict is committed, so that neither group tries again.
   */
  async #isFreeOfConflicts (group: GroupHandle, own: GroupFacts, other: Proven, signal: AbortSignal): Promise<boolean> {
    const { clusterId, founded, waitsFor, accepts } = other.facts
    if (own.founded === undefined || settlesConflicts(own, other.facts) || relationOf(own, other.facts) !== 'loser') return true
    if (founded !== undefined && (waitsFor === undefined || accepts.length > 0)) return false
    const key = await findConflict(this.#rowsOf(other, signal))
    if (key === undefined) return true
    const what = `the two groups have different values for ${showKey(key)}, or have each appended a key of this name, ` +
      'or have each changed this counter'
    this.#report('none', clusterId, `${what}, so they merge only with the option onSplit`)
    await this.#commit(group, [], now => afterConflict(now, clusterId))
    this.#repeater.kick()
    return false
  }

  #rowsOf (other: Proven, signal: AbortSignal): Pick<ImporterPorts, 'own' | 'read'> {
    const derived = fromString(this.init.options.derivedKey ?? '')
    return {
      own: async key => await this.init.ownRow(key, signal),
      read: async behind => {
        const { rows, more } = await this.#reader.rows(other, behind, signal)
        // An empty page would be read again and again.
        return { more, rows: more && rows.length === 1 ? rows : rows.filter(({ key }) => !equalBytes(key, derived)) }
      }
    }
  }

  async #act (group: GroupHandle, other: Proven, signal: AbortSignal): Promise<void> {
    const { clusterId } = other.facts
    const own = this.#factsOf(group, group.status().configuration)
    const step = nextStep(own, other.facts)
    if (step === 'move') return await this.#considerMove(group, other, signal)
    if (step === 'apart') return this.#report(step, clusterId)
    if (step === 'none' || !this.init.isLeading()) return
    if ((step === 'accept' || step === 'retire') && !await this.#admits(other, signal)) return
    if (step === 'accept' && !await this.#isFreeOfConflicts(group, own, other, signal)) return
    this.#report(step, clusterId)
    if (step === 'import') await this.#import(group, other, signal)
    const readers = step === 'retire' && own.rules !== '' ? other.voters : []
    const factsAfter = step === 'import' ? factsAfterImport : nextMergeFacts
    await this.#commit(group, readers, now => nextStep(now, other.facts) === step ? factsAfter(now, other.facts) : undefined)
  }

  /** The other group says that it has the state of this one, from a merge or from a recovery. */
  async #considerMove (group: GroupHandle, other: Proven, signal: AbortSignal): Promise<void> {
    const { clusterId } = other.facts
    const { step, why } = await respondToClaim(this.#asMember(group, signal), other)
    if (step === 'decline') await this.#commit(group, [], own => afterDecline(own, clusterId))
    if (step === 'retire') {
      await this.#commit(group, [], own => afterRetire(own, clusterId))
      this.#repeater.kick()
    }
    if (step !== 'move') {
      if (why !== undefined) this.#report('none', clusterId, why)
      return
    }
    this.#report('move', clusterId, why)
    if (this.init.group() === group) this.init.onAbsorbed(fromString(clusterId, 'base16'))
  }

  #asMember (group: GroupHandle, signal: AbortSignal): Member & WaitingMember {
    const { self, chosen, options, isLeading, uptime, access } = this.init
    return {
      self, chosen, isLeading, uptime,
      declined: this.#declined,
      hasKey: options.keys !== undefined,
      isOpen: access.admitsAnybody,
      own: () => {
        const { configuration } = group.status()
        return { facts: this.#factsOf(group, configuration), voters: configuration.voters.map(peerPart) }
      },
      commit: async change => { await this.#commit(group, [], change) },
      status: () => group.status(),
      factsOf: configuration => this.#factsOf(group, configuration),
      askFellows: async () => await this.#askFellows(group, signal),
      ask: async peers => await this.#witnesses.ask(peers, signal),
      hasMajority: async peers => await this.#witnesses.prove(hex(group.clusterId), peers, signal) !== undefined,
      admits: async peer => {
        if (isRemoved(policyOf(group.status().configuration).record ?? emptyRecord, peer)) return false
        return await access.checkJoin({ peer, voter: true, addresses: [] }, signal).then(() => true, () => {
          signal.throwIfAborted()
          return false
        })
      }
    }
  }

  async #askFellows (group: GroupHandle, signal: AbortSignal): Promise<Witness[]> {
    const { self, candidates, otherGroups } = this.init
    const { leader, configuration } = group.status()
    const strangers = new Set([self, ...otherGroups().flatMap(({ peers }) => peers)])
    const peers = new Set(configuration.voters.length === 0 ? candidates() : [leader ?? [], allMembers(configuration)].flat().map(peerPart))
    const witnesses = await this.#witnesses.ask([...peers].filter(peer => !strangers.has(peer)), signal)
    return witnesses.filter(({ facts }) => facts.clusterId === hex(group.clusterId))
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

  async #import (group: GroupHandle, other: Proven, signal: AbortSignal): Promise<void> {
    const propose: ImporterPorts['propose'] = async commands => await group.propose(commands.map(this.init.stamp), { signal })
    const last = await this.#reader.lastRevision(other, signal)
    // A group without a write has shown no versions.
    if (last > 0) {
      const now = this.init.clock.wall()
      await jumpVersions({ propose }, startAbove(last, now, POSITIONS, now))
    }
    await importState({
      commandSet: commandSetOf(group.status().configuration),
      source: other.facts.clusterId,
      propose,
      ...this.#rowsOf(other, signal)
    }, this.init.options.onSplit ?? 'keep-both')
    if (!this.init.hasQuota()) {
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

const STEP_TEXTS: Readonly<Record<Step, string>> = {
  none: 'nothing is to be done',
  apart: 'both have data of the same earlier group, which a merge would repeat. So you must choose one',
  accept: 'this group takes over its state once it has retired',
  decline: 'this group is established now, and no longer gives way to it',
  withdraw: 'this group does not take over its state any more',
  retire: 'this group gives way to it, and takes no more writes',
  import: 'this group takes over its state',
  move: 'it has all of the state of this group, which this node now leaves to join it'
}
