import { backoffMs } from '../base/async/backoff.js'
import { isError, messageOf, RemovedError } from '../errors.js'
import { peerOf } from '../wire/link/member-id.js'
import { JoinAnswers } from './join-answers.js'
import { RemovalInquiry } from './removal-inquiry.js'
import { STRANDED } from './pure/stranded.js'
import { Repeater } from '../base/async/repeater.js'
import { limited, pause } from '../base/async/signals.js'
import type { Contact } from './removal-inquiry.js'
import type { MembersReport } from './request-members.js'
import type { JoinerGroup, SignedJoin } from './types.js'
import type { UnknownSenders } from './unknown-senders.js'
import type { LazyAbortController } from '../base/async/lazy-abort-controller.js'
import type { TaskLimit } from '../scheduling/task-limit.js'
import type { Clock } from '../base/async/clock.js'
import type { Configuration, MemberId } from '../raft/types.js'

/** Everything that a {@link Joiner} needs from outside. */
export interface JoinerPorts {
  readonly clock: Clock
  readonly random: () => number
  readonly namespace: string
  readonly clusterId: Uint8Array
  readonly group: JoinerGroup
  /** Limits how many groups of this node ask at the same time whether they were left without a leader because of a removal. */
  readonly inquiries: Pick<TaskLimit, 'run'>
  /**
   * Has a backlog while this node is still opening its namespaces. It asks nobody for a missing leader then: after a restart of all nodes,
   * the requests of hundreds of groups would take the time that the others need to open them.
   */
  readonly openings: { readonly hasBacklog: boolean }
  /** Limits how many groups this node joins at the same time. */
  readonly joinings: Pick<TaskLimit, 'run'>
  /** The role that this node wants. */
  readonly role: 'voter' | 'learner'
  /** Whether this member was in a configuration of its group already. If it is not in one any more, it was removed. */
  readonly wasMember: boolean
  /**
   * `joinVoter` sets `isWanted`. Join requests then override a removal by an operator. The flag outlives the membership, because the node
   * may notice its removal only later. The joiner clears the flag once a leader has confirmed that the node is a member.
   */
  readonly wish: { isWanted: boolean }
  /** Returns peers that may serve the namespace, best first: known members, then candidates. */
  readonly peers: () => string[]
  /** Signs a new join request (see `signJoin`) for the configuration with this index. `byHand`: a person asked for it. */
  readonly sign: (configurationIndex: number, byHand: boolean) => Promise<SignedJoin>
  /** Sends a join request to a peer, which forwards it to the leader. Resolves once a committed configuration contains this node. */
  readonly request: (peer: string, join: SignedJoin, options: { signal: AbortSignal }) => Promise<{ leader?: string }>
  /** Requests the list of members from a peer. */
  readonly members: (peer: string, options: { signal: AbortSignal }) => Promise<MembersReport>
  /** Returns whether the peer holds the namespace's key, or is on this member's own allow-list. */
  readonly isTrusted: (peer: string) => boolean
  /** Returns the part that learns the present members from trusted peers. The group then calls its leader among them. */
  readonly unknownSenders: () => Pick<UnknownSenders, 'confirms' | 'met'>
  /**
   * Called once when this member is out of the group for good. Either its own log has a committed configuration without it, or, when nobody
   * sends to it any more, a majority of the voters that it knows confirms the removal (see `judgeRemoval`). After that, the node must join
   * with fresh storage and a new incarnation, or stay out.
   */
  readonly onRemoved: () => void
  /**
   * Called when this node has the role that it wants, and nothing is left to do. The joiner can then be dropped without `stop`. Make
   * another one when something changes.
   */
  readonly onSettled: () => void
  /** Called with true when the group refuses this node because an operator removed it, and with false once the node may join again. */
  readonly onBarred: (barred: boolean) => void
  /**
   * Reports that peers say that the group goes on, and that this member cannot get back to it without a person. Called with undefined
   * when there is nothing to decide.
   */
  readonly onStranded: (why: string | undefined) => void
  /** Reports why peers do not admit this node (see `JoinAnswers.refusal`). Called with undefined when that no longer holds. */
  readonly onRefusal: (refusal: string | undefined) => void
  /** Called after each inquiry of a member without a leader. See `Findings.missingVoters`. */
  readonly onMissingVoters?: (peers: readonly string[] | undefined) => void
  /** Reports progress as text for people. */
  readonly onProgress: (detail: string) => void
}

const MIN_MS = 200
const MAX_MS = 10_000
/** Interval at which a learner repeats that it wants a vote. `Steward` forgets the request after a few missed repeats. */
const REMIND_MS = 25_000
/** Time without a leader after which a member asks whether it has been removed. */
const LEADERLESS_MS = 2_500
/** Shortest time that an inquiry keeps its turn. This limits their rate when thousands of groups wait for their elections. */
const INQUIRY_MS = 500
/** Timeout of one request. A join request needs a few round trips and a commit. */
const ATTEMPT_MS = 10_000
/** Maximum number of peers tried in one round. */
const MAX_TRIED = 8
/** Longest back-off of a node that an operator removed. It should be back within seconds once it may return. */
const BARRED_MS = 6_000

/**
 * Makes this node a member of its group and keeps it one. It sends join requests, requests a vote while this node is a learner that wants
 * one, and notices when this node was removed. It retries forever and ends only when it is stopped or this node is removed.
 */
export class Joiner {
  readonly #repeater: Repeater
  readonly #inquiry: RemovalInquiry
  readonly #answers: JoinAnswers
  #attempts = 0
  #wasMember: boolean
  #leaderlessSince: number | undefined
  /** Number of inquiries since there was a leader, and the earliest time for the next one. */
  #inquiries = 0
  #inquireAt = -Infinity
  #hint: string | undefined
  /** The leader that the last inquiry has found and called, if this member has had none since. */
  #called: string | undefined
  #suspected = false
  #isCheckDue = false
  #isBarred = false
  #isRemoved = false
  #isRunning = false
  #lastReport = ''

  constructor (private readonly ports: JoinerPorts) {
    this.#wasMember = ports.wasMember
    this.#inquiry = new RemovalInquiry(ports)
    this.#answers = new JoinAnswers(ports.namespace)
    this.#repeater = new Repeater(ports.clock, async stopping => await this.#check(stopping), error => {
      this.#report(`could not send a join request: ${messageOf(error)}`)
    }, undefined, ports.onSettled)
  }

  start (): void {
    this.#isRunning = true
    this.#repeater.kick()
  }

  async stop (): Promise<void> {
    this.#isRunning = false
    await this.#repeater.stop()
  }

  /** Ends as after a removal, because this node leaves the group for another one. */
  leave (): void {
    if (!this.#isRunning) return
    this.#isRunning = false
    void this.#repeater.stop().then(this.ports.onRemoved)
  }

  /** Call it when the configuration, the leader, the wish or the known peers have changed. It triggers a check immediately. */
  changed (): void {
    // Record it now, not in the next check. This member may be added and removed again while a check is running. The next check would then
    // treat it as a node that never was a member, and ask to join with an incarnation that must not return.
    if (isIn(this.ports.group.status().configuration, this.ports.group.self)) this.#wasMember = true
    if (!this.#seeksLeader) this.#called = undefined
    if (!this.#isRunning) return
    this.#attempts = 0
    this.#repeater.kick()
  }

  /**
   * Checks whether this node still is a member, by asking the leader. Call it now and then. A removed member nearly always learns of it
   * sooner: from its log, from the leader, or because it has no leader.
   */
  verify (): void {
    this.#isCheckDue = true
    this.changed()
  }

  /** Call it when a peer says that this member was removed. It triggers a request to the leader. */
  suspect (): void {
    this.#suspected = true
    this.changed()
  }

  /**
   * Call it with peers that host the namespace. One that this member does not know may be its leader. A quiet leader greets only when the
   * link comes up, and the group may not have been open then.
   */
  noteHosts (hosts: readonly string[]): void {
    if (!this.#seeksLeader || this.ports.openings.hasBacklog) return
    const known = this.ports.group.trustedPeers()
    // A new member knows nobody whom it could ask.
    if (known.size > 0) for (const peer of hosts) if (!known.has(peer)) this.ports.unknownSenders().met(peer)
  }

  get #seeksLeader (): boolean { return this.ports.group.status().leader === undefined }

  /** Does what is due now. Resolves with the ms until the next check. */
  async #check (stopping: LazyAbortController): Promise<number> {
    const { configuration, configurationPending, leader } = this.ports.group.status()
    const { group: { self }, wish } = this.ports
    const voter = configuration.voters.includes(self) || configuration.outgoing.includes(self)
    const member = isIn(configuration, self)
    if (member) this.#wasMember = true
    else if (this.#wasMember && !configurationPending) return this.#removed('this member was removed from the group')
    if (leader === undefined) this.#leaderlessSince ??= this.ports.clock.now()
    else {
      this.#leaderlessSince = undefined
      this.#inquiries = 0
      this.#inquireAt = -Infinity
    }
    // The log contains this member's removal, but it may still be rolled back. A join request now would undo what an operator wants.
    const leaving = !member && this.#wasMember

    if ((member || leaving) && this.#leaderlessSince !== undefined) {
      // Not after each lost election. On an overloaded node, the requests of many groups without a leader would delay the next elections.
      const left = Math.max(this.#leaderlessSince + LEADERLESS_MS, this.#inquireAt) - this.ports.clock.now()
      if (left > 0) return left
      if (this.ports.openings.hasBacklog) return LEADERLESS_MS
      const { signal } = stopping
      const waitMs = await this.ports.inquiries.run(async () => await this.#inquire(signal), signal)
      this.#inquireAt = this.ports.clock.now() + waitMs
      return waitMs
    }
    // A learner, or a member of a quiesced group, does not notice when the leader stops sending to it. So it asks the leader from time to
    // time. A member that is being removed asks as well: the leader may have stopped sending before this member learned that the removal is
    // committed.
    if ((member || leaving) && leader !== self && (this.#suspected || this.#isCheckDue || wish.isWanted)) {
      this.#isCheckDue = false
      const waitMs = await this.#checkRemoval(stopping.signal, leader === undefined ? undefined : peerOf(leader))
      if (this.#isRemoved) return Infinity // Don't ask to join again with an incarnation that was removed.
      // No leader could be reached, so the suspicion remains until a leader denies it.
      if (this.#suspected) return waitMs
      if (wish.isWanted) return Math.min(waitMs, this.#pause())
    }
    if (leaving) return MIN_MS
    if (leader === self && wish.isWanted) {
      // A read index proves that this member still leads, and so was not removed.
      await this.ports.group.readIndex({ signal: stopping.signal })
      wish.isWanted = false
    }
    if (voter || (member && this.ports.role === 'learner')) {
      this.#attempts = 0
      return Infinity
    }
    const { signal } = stopping
    const request = async (): Promise<boolean> => await this.#requestToJoin(leader === undefined ? undefined : peerOf(leader), signal)
    // Each admission wakes a group on all its members. If hundreds woke at once, their requests would time out and cause even more work.
    const isAccepted = member ? await request() : await this.ports.joinings.run(request, signal)
    // A learner waits for its vote and repeats the request from time to time. A node that is no member yet retries soon.
    if (isAccepted) return REMIND_MS * (0.75 + this.ports.random() / 4)
    return this.#pause()
  }

  /** Sends join requests to one peer after another. Resolves with true once a response says that this node is a member. */
  async #requestToJoin (leader: string | undefined, signal: AbortSignal): Promise<boolean> {
    let problem = 'no peer that serves the namespace is known'
    const peers = this.#order(leader)
    this.#keepAnswers(peers)
    for (const peer of peers) {
      signal.throwIfAborted()
      let report: MembersReport | undefined
      try {
        const at = await limited(this.ports.clock, ATTEMPT_MS, signal, async limit => await this.ports.members(peer, { signal: limit }))
        if (this.#isOurs(at)) report = at
        this.#hint = report?.leader ?? this.#hint
        // This node was added during its requests and has been removed again. A join request now would undo what an operator wants.
        if (this.#isOurs(at) && this.#wasMember && at.members.length > 0 && !names(at, this.ports.group.self)) {
          this.#suspected = true
          return false
        }
        const { isWanted } = this.ports.wish
        const join = await this.ports.sign(at.configurationIndex, isWanted)
        const response = await limited(this.ports.clock, ATTEMPT_MS, signal, async limit => {
          return await this.ports.request(peer, join, { signal: limit })
        })
        this.#hint = response.leader ?? this.#hint
        this.#attempts = 0
        if (isWanted) this.ports.wish.isWanted = false
        this.#keepAnswers([])
        this.#setBarred(false)
        return true
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof RemovedError) {
          this.#keepAnswers([])
          this.#setBarred(true)
          this.#report(messageOf(error))
          return false
        }
        this.#hint = leaderNamedBy(error) ?? (this.#hint === peer ? undefined : this.#hint)
        problem = `${peer}: ${messageOf(error)}`
        this.#answers.note(peer, error, report)
        this.ports.onRefusal(this.#answers.refusal)
      }
    }
    // A round tries only some peers, and the next one must find out whether the refusal still holds.
    this.#hint ??= this.#answers.refuser
    this.#report(`not a member yet (${this.#answers.refusal ?? problem}): retrying`)
    return false
  }

  #keepAnswers (peers: readonly string[]): void {
    this.#answers.keepOnly(peers)
    this.ports.onRefusal(this.#answers.refusal)
  }

  /** Asks for a removal, unless this member has found a leader while it waited for its turn. */
  async #inquire (signal: AbortSignal): Promise<number> {
    const { clock, group } = this.ports
    if (group.status().leader === undefined) await pause(clock, INQUIRY_MS, signal)
    return group.status().leader === undefined ? await this.#checkRemoval(signal) : MIN_MS
  }

  /** Finds out whether this member was removed while it was offline. Nobody sends to a removed member, so it has to ask the voters. */
  async #checkRemoval (signal: AbortSignal, leader?: string): Promise<number> {
    const { isWanted } = this.ports.wish
    const found = await this.#inquiry.ask(signal, leader)
    this.#hint = found.leader ?? this.#hint
    if (found.verdict === 'removed') return this.#removed('the voters say that this member was removed')
    const stranded = found.verdict === 'unproven' ? STRANDED.removed : await this.#findBack(found.contact)
    this.ports.onStranded(stranded)
    if (this.#seeksLeader) this.ports.onMissingVoters?.(stranded === undefined ? found.missingVoters : undefined)
    if (stranded !== undefined) this.#report(stranded)
    if (found.reassured) this.#suspected = false
    if (found.reassured && isWanted) this.ports.wish.isWanted = false
    return Math.max(LEADERLESS_MS, backoffMs(this.#inquiries++, { minMs: LEADERLESS_MS, maxMs: MAX_MS }, this.ports.random))
  }

  /**
   * Gets in touch with the group, if this member has no leader. A quiet leader sends nothing by itself, and Raft calls only the members in
   * its own log. Resolves with a text for people if that does not help.
   */
  async #findBack (contact: Contact | undefined): Promise<string | undefined> {
    const called = this.#called
    this.#called = undefined
    if (contact === undefined || !this.#seeksLeader) return undefined
    const { peer, leads, isUnproven } = contact
    if (leads) this.#called = peer
    const isMember = await this.ports.unknownSenders().confirms(peer)
    if (!this.#seeksLeader) return undefined
    if (!isMember && isUnproven) return leads ? STRANDED.unknownLeader(peer) : STRANDED.unknownMember(peer)
    return peer === called && peer === this.#called ? STRANDED.silentLeader(peer) : undefined
  }

  #isOurs ({ clusterId }: MembersReport): boolean { return Buffer.compare(clusterId, this.ports.clusterId) === 0 }

  #removed (why: string): number {
    this.#isRemoved = true
    this.#report(why)
    this.leave()
    return Infinity
  }

  /**
   * Returns the peers to try: the leader first, then the others, starting at a different one each time, so that a dead peer does not delay
   * every round.
   */
  #order (leader: string | undefined): string[] {
    const self = peerOf(this.ports.group.self)
    const peers = [...new Set(this.ports.peers())].filter(peer => peer !== self)
    const shift = peers.length === 0 ? 0 : this.#attempts % peers.length
    const first = [leader, this.#hint].filter((peer): peer is string => peer !== undefined && peer !== self)
    return [...new Set([...first, ...peers.slice(shift), ...peers.slice(0, shift)])].slice(0, MAX_TRIED)
  }

  #setBarred (barred: boolean): void {
    if (barred === this.#isBarred) return
    this.#isBarred = barred
    this.ports.onBarred(barred)
  }

  #pause (): number {
    return backoffMs(this.#attempts++, { minMs: MIN_MS, maxMs: this.#isBarred ? BARRED_MS : MAX_MS }, this.ports.random)
  }

  #report (detail: string): void {
    if (detail === this.#lastReport) return
    this.#lastReport = detail
    this.ports.onProgress(detail)
  }
}

function names ({ members }: MembersReport, member: MemberId): boolean {
  return members.some(({ peer, incarnation }) => `${peer}.${incarnation}` === member)
}

function isIn ({ voters, outgoing, learners }: Configuration, member: MemberId): boolean {
  return voters.includes(member) || outgoing.includes(member) || learners.includes(member)
}

function leaderNamedBy (error: unknown): string | undefined {
  const leader = isError(error) ? (error as { leader?: unknown }).leader : undefined
  return typeof leader === 'string' ? leader : undefined
}
