import { commandSetOf } from '../base/command-set.js'
import { machineVersionOf } from '../base/machine-version.js'
import { describeOtherKind, isOtherKind } from './refusal.js'
import { asError, BusyError, ClosedError, MembershipError, NotLeaderError, RemovedError } from '../errors.js'
import { withHint } from '../wire/command/hints.js'
import { memberId, peerOf } from '../wire/link/member-id.js'
import { isRemoved, pruneRecord } from './pure/group-record.js'
import { MemberHealth } from './pure/member-health.js'
import { OLD_MS } from './pure/seniority.js'
import { awaitsFirstReply, readinessOf, safetyAtLeader } from './pure/readiness.js'
import { DEFAULT_REPLACE_MS, formerMembers, hopefulLearners, planStewardship, untilDue } from './pure/steward-plan.js'
import { unsafeReason, votersAfter } from './pure/voters.js'
import { Repeater } from '../base/async/repeater.js'
import { LazyMap } from '../base/memory/lazy-collections.js'
import { dropOldest } from '../base/drop-oldest.js'
import type { GroupRecord } from './pure/group-record.js'
import type { LeaderReadiness } from './pure/readiness.js'
import type { Applicant, Plan, StewardOptions, StewardView } from './pure/steward-plan.js'
import type { JoinClaim, StewardGroup } from './types.js'
import type { LazyAbortController } from '../base/async/lazy-abort-controller.js'
import type { Clock } from '../base/async/clock.js'
import type { GroupSafety, NodeFacts } from '../base/group-safety.js'
import type { Configuration, MemberId, RaftStatus } from '../raft/types.js'

/** Everything that a {@link Steward} needs from outside. */
export interface StewardPorts {
  readonly clock: Clock
  readonly random: () => number
  readonly group: StewardGroup
  /** Reads and writes the group's record of its members, which is part of the configuration's policy. */
  readonly records: {
    readonly read: (configuration: Configuration) => GroupRecord
    /** Returns the policy of `configuration` with this record in it. */
    readonly write: (configuration: Configuration, record: GroupRecord) => string
  }
  /** Checks whether the node is allowed to become a member. Rejects with NotAuthorizedError if not. */
  readonly admit: (claim: JoinClaim, options: { signal?: AbortSignal }) => Promise<void>
  /** Returns the known trouble of nodes. Call `changed` when it changes. */
  readonly nodes?: () => NodeFacts | undefined
  /** Returns whether the link to a member's node is up. By default, every link is. */
  readonly isLinked?: (member: MemberId) => boolean
  /** See {@link StewardView.newVoters}. */
  readonly newVoters?: () => ReadonlySet<MemberId> | undefined
  /** Called after each check that knows the number of voters that may fail, with what lowers it. */
  readonly onFaultTolerance: (safety: GroupSafety) => void
  /** Reports changes and failures as text for people. */
  readonly onProgress: (detail: string) => void
}

export const stewardDefaults: StewardOptions = {
  maxVoters: 5, minVoters: 3, stableMs: 2_000, replaceMs: DEFAULT_REPLACE_MS, removeMs: 24 * 60 * 60_000, graceMs: 2_000,
  maxStepMs: 5_000, maxLag: 1_000, maxMembers: 128
}

/** Maximum number of nodes whose join requests wait for a commit. */
const MAX_WAITING = 256
/** Pause between two checks while a change may be due soon. */
const CHECK_MS = 500
/** Longest pause between two checks while the group is awake. In a quiet group, there is a check only when something is due. */
const IDLE_MS = 5_000
/** How long a learner's request for a vote is valid. Learners repeat it while they want a vote (see `Joiner`). */
const CANDIDATE_MS = 90_000
/** Time after which a new leader knows which learners want a vote. They send their request as soon as they hear of the new leader. */
const INTRODUCTION_MS = 5_000

const DUPLICATE_CAUSES = 'either two nodes use the same key, which must be changed on one of them, or an old request was replayed'
const CLOSING = 'the group is closing on this node: send the request to another member'

/** State that exists only while this member leads. */
interface Term {
  readonly repeater: Repeater
  readonly health: MemberHealth
  readonly since: number
  /** Pause after the last check, in ms. */
  plannedMs: number
  /** The members of the time when somebody last asked whether the group is ready. */
  awaited?: ReadonlySet<MemberId>
}

interface Waiting { readonly settle: (error?: Error) => void }
interface Application extends Applicant { readonly waiting: Set<Waiting> }

/**
 * Manages the membership of one group on its leader. It admits nodes that ask to join, gives votes to the members that make the group
 * safest, and removes members that are gone for good.
 *
 * `planStewardship` decides what to do; this class does it, one change at a time. Call `setLeading` whenever leadership changes. Nothing is
 * kept from one leadership to the next: nodes repeat their join requests, and everything else is in the group's record.
 */
export class Steward implements AsyncDisposable {
  readonly #options: StewardOptions
  readonly #applications = new LazyMap<MemberId, Application>()
  readonly #candidates = new LazyMap<MemberId, number>()
  #term: Term | undefined
  #stopped: Promise<void> = Promise.resolve()
  #closed = false

  constructor (private readonly ports: StewardPorts, options: Partial<StewardOptions> = {}) {
    const { replaceMs } = { ...stewardDefaults, ...options }
    // At least half of `replaceMs` must be silence that this leader observed. Otherwise a pause of this process could make a live member
    // look dead.
    this.#options = {
      ...stewardDefaults,
      graceMs: Math.min(stewardDefaults.graceMs, replaceMs / 2),
      maxStepMs: Math.min(stewardDefaults.maxStepMs, replaceMs / 2),
      ...options
    }
  }

  /** Starts or stops the work when this member gains or loses leadership. Idempotent. */
  setLeading (leading: boolean): void {
    if (leading === (this.#term !== undefined) || this.#closed) return
    if (leading) {
      const repeater = new Repeater(this.ports.clock, async stopping => {
        const view = this.#observe()
        const due = planStewardship(view)
        if (due !== undefined) await this.#change(due, stopping)
        const pause = Math.min(this.#untilNextCheck(due === undefined ? view : undefined), view.health.untilNoticeEnds())
        if (this.#term !== undefined) this.#term.plannedMs = pause
        return pause
      }, error => { this.ports.onProgress(`membership could not be changed: ${asError(error).message}`) }, CHECK_MS)
      this.#term = { repeater, health: new MemberHealth(this.#options), since: this.ports.clock.now(), plannedMs: 0 }
      repeater.kick()
    } else this.#resign(new NotLeaderError('this member is no longer the leader: send the request to the leader', this.#leader()))
  }

  /** Returns those of the members whose disk is not stalled. The others respond, but cannot help to commit a change. */
  storing (members: ReadonlySet<MemberId>): ReadonlySet<MemberId> {
    const stalled = this.ports.nodes?.()?.stalled
    return new Set([...members].filter(member => stalled?.has(peerOf(member)) !== true))
  }

  /** Returns whether a member has told this leader that it stops. */
  isStopping (member: MemberId): boolean { return this.#term?.health.isStopping(member) === true }

  /** Time for which this member has led, in ms. Throws NotLeaderError or ClosedError. */
  get leadingFor (): number { return this.ports.clock.now() - this.#checkLeading().since }

  /** Call it when a member may have died or returned, or when the group has ended its quiet. */
  changed (): void {
    // A change that cannot commit holds up the next check, and the members must still learn how many voters may fail.
    if (this.#term !== undefined && this.ports.group.status().configurationPending) this.#observe()
    this.#term?.repeater.kick()
  }

  /**
   * Handles a verified join request (see `verifyJoin`). Resolves once a committed configuration contains the node, as a voter or a learner.
   * Rejects with NotLeaderError (which names the leader), RemovedError (an operator removed the node), MembershipError (the node is too
   * old, or must retry), NotAuthorizedError, BusyError or ClosedError. Retries are safe. A learner also uses them to say that it still
   * wants a vote.
   *
   * A request is valid only while the configuration that it names is in force. Otherwise somebody could replay an old request of a node
   * that was removed since, and bring back an incarnation that must never return.
   */
  async join (claim: JoinClaim, { signal }: { signal?: AbortSignal } = {}): Promise<void> {
    signal?.throwIfAborted()
    this.#checkTimely(claim)
    await this.ports.admit(claim, { signal })
    // `admit` may have taken a while, so check again.
    signal?.throwIfAborted()
    const term = this.#checkTimely(claim)
    const member = memberId(claim.peer, claim.incarnation)
    const status = this.ports.group.status()
    const commandSet = commandSetOf(claim)
    if (commandSet < commandSetOf(status.configuration)) {
      // Members retry a ProtocolVersionError until the request times out, and the node would never get this advice.
      throw new MembershipError(`peer ${claim.peer} runs a version of raftmesh that is too old for this group: it knows command set ` +
        `${commandSet}, and the group requires ${commandSetOf(status.configuration)}. Upgrade that node, and it joins`)
    }
    if (isOtherKind(this.#options, claim)) {
      throw new MembershipError(describeOtherKind(claim.namespace, claim.isBuiltIn === false))
    }
    const { machineVersion = 0 } = claim
    if (machineVersion < machineVersionOf(status.configuration)) {
      throw new MembershipError(`the state machine of this group has version ${machineVersionOf(status.configuration)}, and the program ` +
        `of peer ${claim.peer} knows only version ${machineVersion}. Start that node with the newer program, and it joins`)
    }
    if (isCommittedMember(status, member)) {
      this.#noteCandidate(member, claim.voter)
      // A quiet leader sends nothing to a member that it takes for dead. A new member would never get the log then.
      if (isSilent(status, member)) await this.ports.group.liveMembers({ signal })
      term.repeater.kick() // It may be due to get a vote.
      return
    }
    if (!claim.byHand && isRemoved(this.ports.records.read(status.configuration), claim.peer)) {
      throw new RemovedError(
        `peer ${claim.peer} was removed by an operator: ` +
        'to bring it back, name it in "raftmesh member add", addVoter() or PUT /v1/members/{peer}, or call joinVoter() on the node itself'
      )
    }
    if (claim.peer === peerOf(this.ports.group.self)) {
      throw new MembershipError(`${claim.peer} leads this group with another incarnation: ${DUPLICATE_CAUSES}`)
    }
    const replaces = formerMembers(status, member)
    if (replaces.length > 0) {
      const liveMembers = await this.ports.group.liveMembers({ signal })
      this.#checkTimely(claim)
      if (replaces.some(old => liveMembers.has(old))) {
        throw new MembershipError(`${claim.peer} is a member with another incarnation that answers: ${DUPLICATE_CAUSES}`)
      }
    }
    if (this.#applications.size >= MAX_WAITING && !this.#applications.has(member)) {
      throw new BusyError(`${MAX_WAITING} nodes are already waiting to join: try again later`)
    }
    this.#noteCandidate(member, claim.voter)
    await this.#wait({ member, byHand: claim.byHand, replaces, commandSet, machineVersion }, signal)
  }

  /** Returns this leader's current view of the group. Throws NotLeaderError or ClosedError. */
  view (): StewardView {
    const { health, plannedMs, awaited } = this.#checkLeading()
    const { clock, group, records } = this.ports
    const now = clock.now()
    const status = group.status()
    health.observe(now, status, plannedMs, this.ports.nodes?.()?.stalled, this.ports.nodes?.()?.hung)
    return {
      wall: clock.wall(),
      status,
      health,
      applicants: [...this.#applications.values()],
      candidates: new Set([...this.#candidates].filter(([, at]) => now - at < CANDIDATE_MS).map(([member]) => member)),
      record: records.read(status.configuration),
      options: this.#options,
      shortages: this.ports.nodes?.()?.shortages,
      newVoters: this.ports.newVoters?.(),
      awaited
    }
  }

  /** Makes a change that was planned for the configuration in `status`. Resolves with the index of the resulting configuration. */
  async make ({ changes, record, why }: Plan, { configuration, configurationIndex }: RaftStatus, signal?: AbortSignal): Promise<number> {
    const { group, records } = this.ports
    const policy = record === undefined ? undefined : records.write(configuration, pruneRecord(record, configuration, changes))
    if (changes.length === 0 && (policy === undefined || policy === configuration.policy)) return configurationIndex
    const options = { signal, expectedIndex: configurationIndex, ...(policy === undefined ? {} : { policy }) }
    const index = await group.changeMembers(changes, options)
    if (changes.length > 0) this.ports.onProgress(`${why}: ${changes.map(({ op, member }) => `${op} ${member}`).join(', ')}`)
    // Settle by the change that was just committed, not by the configuration that is in force now. An operator may have removed the member
    // again already, and its pending request would bring it back.
    for (const { op, member } of changes) if (op !== 'remove') this.#settle(member)
    this.#term?.repeater.kick() // More changes may be due.
    return index
  }

  /** Returns whether the group is as safe as its members can make it. Only members that respond after this call count as alive. */
  async readiness (signal?: AbortSignal): Promise<LeaderReadiness> {
    this.#checkLeading()
    const liveMembers = await this.ports.group.liveMembers({ signal })
    const term = this.#checkLeading()
    const [nodes, knowsCandidates] = [this.ports.nodes?.(), this.ports.clock.now() - term.since >= INTRODUCTION_MS]
    const readiness = readinessOf({ ...this.view(), liveMembers, nodes, knowsCandidates })
    if (!readiness.ready) {
      term.awaited = liveMembers
      term.repeater.kick()
    }
    return readiness
  }

  /** Lets a learner have its vote without the wait of a newcomer, because somebody needs that. */
  awaitVote (member: MemberId): void {
    const term = this.#checkLeading()
    term.awaited = new Set([...term.awaited ?? [], member])
    term.repeater.kick()
  }

  async close (): Promise<void> {
    this.#closed = true
    this.#resign(new ClosedError(CLOSING))
    await this.#stopped
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  #checkLeading (): Term {
    if (this.#closed) throw new ClosedError(CLOSING)
    if (this.#term === undefined) {
      throw new NotLeaderError('only the leader can change the members: send the request to the leader', this.#leader())
    }
    return this.#term
  }

  #checkTimely ({ peer, configurationIndex }: JoinClaim): Term {
    const term = this.#checkLeading()
    const current = this.ports.group.status().configurationIndex
    if (configurationIndex !== current) {
      throw withHint(new MembershipError(
        `${peer} signed its join request at configuration ${configurationIndex}, but the current one is ${current}: ` +
        'sign a new request (if the node did not send this one, somebody replayed an old request)'
      ), 'sign-again')
    }
    return term
  }

  /** Returns the current view, and reports what has changed in it. */
  #observe (): StewardView {
    const view = this.view()
    // That pause is over. If this process is suspended from now on, the time must not count as silence of others.
    this.#checkLeading().plannedMs = 0
    const { status, health } = view
    const { isLinked = () => true } = this.ports
    // Unlike a change of members, this number has no grace for a short silence, because `safeToStop` relies on it.
    const counts = (member: MemberId): boolean =>
      !health.isSilent(member) && status.progress.some(progress => progress.member === member && !progress.isPresumed)
    if (!awaitsFirstReply(status, isLinked)) this.ports.onFaultTolerance(safetyAtLeader(view, counts, this.ports.nodes?.()))
    for (const member of [...this.#applications.keys()]) if (isCommittedMember(status, member)) this.#settle(member)
    return view
  }

  async #change ({ skips }: Plan, { signal }: LazyAbortController): Promise<void> {
    // Check again who responds: a member may have died since the last heartbeat, and a change that cannot commit would stop the group. Then
    // plan again, because a member that was silent may have responded.
    const liveMembers = this.storing(await this.ports.group.liveMembers({ signal, skips }))
    const now = this.view()
    const plan = planStewardship(now)
    if (plan === undefined) return
    const { voters } = now.status.configuration
    const after = votersAfter(now.status.configuration, plan.changes)
    if (unsafeReason({ before: voters, after, answers: member => liveMembers.has(member) }) !== undefined) return
    await this.make(plan, now.status, signal)
  }

  /** Returns the pause until the next check, in ms. `known`: the view, if it is still current. */
  #untilNextCheck (known: StewardView | undefined): number {
    if (this.#term === undefined || this.#applications.size > 0) return CHECK_MS
    const view = known ?? this.view()
    const { status, health, options: { replaceMs, stableMs } } = view
    if (hopefulLearners(view).some(member => health.steadyFor(member) < 2 * stableMs)) return CHECK_MS
    const isUnheard = (voter: MemberId): boolean => voter !== status.id && !health.hasAnswered(voter) && !health.isSilent(voter)
    if (!status.quiesced && status.configuration.voters.some(isUnheard)) return CHECK_MS
    if (status.quiesced) {
      const untilOld = hopefulLearners(view).map(member => OLD_MS - health.runningFor(member)).filter(ms => ms > 0)
      return Math.min(untilDue(view, this.ports.random()), ...view.newVoters === undefined ? [] : untilOld)
    }
    const isDying = ({ member }: { member: MemberId }): boolean => health.silentFor(member) > 0 && health.silentFor(member) < 2 * replaceMs
    return status.progress.some(isDying) ? CHECK_MS : Math.min(IDLE_MS, Math.max(CHECK_MS, replaceMs / 4))
  }

  async #wait (applicant: Applicant, signal?: AbortSignal): Promise<void> {
    const { member } = applicant
    await new Promise<void>((resolve, reject) => {
      const waiting: Waiting = {
        settle: error => {
          signal?.removeEventListener('abort', aborted)
          const all = this.#applications.get(member)?.waiting
          all?.delete(waiting)
          if (all?.size === 0) this.#applications.delete(member)
          if (error === undefined) resolve()
          else reject(error)
        }
      }
      const aborted = (): void => { waiting.settle(signal!.reason as Error) }
      signal?.addEventListener('abort', aborted)
      const before = this.#applications.get(member)
      const byHand = applicant.byHand || before?.byHand === true
      this.#applications.set(member, { ...applicant, byHand, waiting: (before?.waiting ?? new Set()).add(waiting) })
      this.#term?.repeater.kick()
    })
  }

  #settle (member: MemberId): void {
    for (const waiting of [...this.#applications.get(member)?.waiting ?? []]) waiting.settle()
  }

  #resign (reason: Error): void {
    const term = this.#term
    this.#term = undefined
    this.#candidates.clear()
    for (const { waiting } of [...this.#applications.values()]) for (const each of [...waiting]) each.settle(reason)
    if (term !== undefined) this.#stopped = Promise.all([this.#stopped, term.repeater.stop(reason)]).then(() => {})
  }

  #noteCandidate (member: MemberId, wantsVote: boolean): void {
    // Kept in the order of the latest request, so that the oldest is dropped when there are too many.
    this.#candidates.delete(member)
    if (!wantsVote) return
    this.#candidates.set(member, this.ports.clock.now())
    dropOldest(this.#candidates, 2 * MAX_WAITING)
  }

  #leader (): string | undefined {
    const { leader } = this.ports.group.status()
    return leader === undefined || leader === this.ports.group.self ? undefined : peerOf(leader)
  }
}

function isCommittedMember (status: RaftStatus, member: MemberId): boolean {
  const { voters, learners } = status.configuration
  return !status.configurationPending && (voters.includes(member) || learners.includes(member))
}

function isSilent (status: RaftStatus, member: MemberId): boolean {
  return status.progress.some(progress => progress.member === member && !progress.recentlyActive)
}
