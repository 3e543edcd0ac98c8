import { setMaxListeners } from 'node:events'
import { UnknownNamespaceError } from '../errors.js'
import { faultTolerance } from '../raft/quorum.js'
import { peerOf } from '../wire/link/member-id.js'
import { areVotersSilent, judgeRemoval } from './pure/removal-proof.js'
import { requestMembers } from './request-members.js'
import type { RemovalVerdict } from './pure/removal-proof.js'
import type { JoinerGroup } from './types.js'
import type { MembersPorts, MembersReport } from './request-members.js'
import type { MemberId } from '../raft/types.js'

export interface RemovalInquiryPorts extends MembersPorts {
  readonly group: JoinerGroup
  /** Returns peers that may serve the namespace, members or not. */
  readonly peers: () => string[]
  /** Returns whether the peer holds the namespace's key, or is on this member's own allow-list. */
  readonly isTrusted: (peer: string) => boolean
}

/** Result of a {@link RemovalInquiry}. */
export interface Findings {
  readonly verdict: RemovalVerdict
  /** Peer id of the leader, if a response named one. */
  readonly leader?: string
  /** The leader responded, and its committed configuration has this member. */
  readonly reassured: boolean
  /** A peer that counts this member in, and leads or is a new member. A leader is preferred. */
  readonly contact?: Contact | undefined
  /** The voters that say that they run without the group. Set only if no majority runs it within reach, and no peer knows a leader. */
  readonly missingVoters?: readonly string[] | undefined
}

/** A peer through which a member without a leader may find back to its group. */
export interface Contact {
  readonly peer: string
  readonly leads: boolean
  /** No known member has a leader, and the peer proves nothing itself. So it may be lying. */
  readonly isUnproven: boolean
}

/** Time after which unreachable voters count as gone for good. */
const GONE_MS = 30_000
/** Maximum number of peers asked besides the voters. */
const MAX_OTHERS = 16

/**
 * Finds out why this member receives no messages: it was removed, or it has lost touch with its group. `judgeRemoval` decides which
 * responses prove a removal.
 */
export class RemovalInquiry {
  #silentSince: number | undefined
  /** The peers that have said in this inquiry that they do not host the namespace. */
  #absent: string[] | undefined

  constructor (private readonly ports: RemovalInquiryPorts) {}

  /**
   * Asks the voters, and other peers if most voters are silent. If `leader` is given, asks it first, and asks nobody else unless it reports
   * a removal. Rejects only when `signal` is aborted.
   */
  async ask (signal: AbortSignal, leader?: string): Promise<Findings> {
    // Each request listens to the signal, and Node would warn of a leak at the eleventh.
    setMaxListeners(0, signal)
    const reports = new Map<string, MembersReport>()
    this.#absent = undefined
    if (leader !== undefined) {
      await this.#ask([leader], reports, signal)
      const report = reports.get(leader)
      if (report !== undefined && !this.#saysRemoved(report)) return { verdict: 'member', ...this.#leaderOf(reports) }
    }
    const { clock, group, isTrusted, peers } = this.ports
    const { committedConfiguration: committed } = group.status()
    const self = group.self
    await this.#ask([...committed.voters, ...committed.outgoing].map(peerOf), reports, signal)
    const evidence = (): Parameters<typeof judgeRemoval>[0] => ({
      self,
      committed,
      answered: new Set(reports.keys()),
      removedBy: new Set([...reports].filter(([, report]) => this.#saysRemoved(report)).map(([peer]) => peer)),
      trusted: new Set([...reports.keys()].filter(isTrusted)),
      votersAreGone: this.#silentSince !== undefined && clock.now() - this.#silentSince >= GONE_MS
    })
    if (areVotersSilent(evidence())) {
      this.#silentSince ??= clock.now()
      await this.#ask(peers().filter(peer => !reports.has(peer)).slice(0, MAX_OTHERS), reports, signal)
    } else this.#silentSince = undefined
    const { leader: named } = this.#leaderOf(reports)
    if (named !== undefined) await this.#ask([named], reports, signal)
    // A member may lag behind and know less than this one. Only the leader surely knows everything that is committed.
    const isCertain = [...reports].some(([peer, report]) => this.#leads(peer, report) && this.#saysRemoved(report))
    const verdict = isCertain ? judgeRemoval(evidence()) : 'member'
    return { verdict, ...this.#leaderOf(reports), contact: this.#contactIn(reports), missingVoters: this.#missingVoters(reports) }
  }

  #missingVoters (reports: ReadonlyMap<string, MembersReport>): string[] | undefined {
    const { group } = this.ports
    const { configuration, committedConfiguration } = group.status()
    const runs = (peer: string): boolean => peer === peerOf(group.self) || reports.has(peer)
    const halves = [configuration, committedConfiguration].flatMap(({ voters, outgoing }) => [voters.map(peerOf), outgoing.map(peerOf)])
    const isLost = halves.some(half => half.length > 0 && faultTolerance(half, runs) < 0)
    if (!isLost || this.#leaderOf(reports).leader !== undefined) return undefined
    return [...new Set(halves.flat())].filter(peer => !runs(peer) && this.#absent?.includes(peer) === true)
  }

  #contactIn (reports: ReadonlyMap<string, MembersReport>): Contact | undefined {
    const { group, isTrusted } = this.ports
    const { committedConfiguration: { voters, outgoing, learners }, committedConfigurationIndex } = group.status()
    const known = new Set([...voters, ...outgoing, ...learners].map(peerOf))
    const current = [...reports].filter(([, { members, configurationIndex }]) =>
      configurationIndex >= committedConfigurationIndex && members.some(member => isSame(member, group.self)))
    const found = current.find(([peer, report]) => this.#leads(peer, report)) ??
      current.find(([peer, { members }]) => !known.has(peer) && members.some(member => member.peer === peer))
    if (found === undefined) return undefined
    const [peer, report] = found
    const isProven = isTrusted(peer) || [...reports].some(([other, { leader }]) => known.has(other) && leader !== undefined)
    return { peer, leads: this.#leads(peer, report), isUnproven: !isProven }
  }

  async #ask (peers: readonly string[], reports: Map<string, MembersReport>, signal: AbortSignal): Promise<void> {
    const self = peerOf(this.ports.group.self)
    await Promise.all([...new Set(peers)].filter(peer => peer !== self && !reports.has(peer)).map(async peer => {
      const report = await requestMembers(this.ports, peer, signal, error => {
        if (error instanceof UnknownNamespaceError) (this.#absent ??= []).push(peer)
      })
      if (report !== undefined) reports.set(peer, report)
    }))
    signal.throwIfAborted()
  }

  /**
   * Returns whether the peer reports that this member was removed: the configuration is committed, is newer than the last committed one
   * known here, and does not contain this member. An uncommitted one may be rolled back, so it does not count.
   */
  #saysRemoved ({ members, pending, configurationIndex }: MembersReport): boolean {
    const { self } = this.ports.group
    const isNewer = configurationIndex > this.ports.group.status().committedConfigurationIndex
    return !pending && isNewer && !members.some(member => isSame(member, self))
  }

  /**
   * Returns whether the report comes from a leader that is up to date. If its term is at least that of the last entry here, its log has
   * this entry, or the entry was never committed.
   */
  #leads (peer: string, { leader, term }: MembersReport): boolean { return leader === peer && term >= this.ports.group.status().lastTerm }

  /** Returns the leader of the latest term that the reports name, and whether it reassures this member. */
  #leaderOf (reports: ReadonlyMap<string, MembersReport>): Omit<Findings, 'verdict'> {
    let latest: MembersReport | undefined
    for (const report of reports.values()) if (report.leader !== undefined && report.term >= (latest?.term ?? 0)) latest = report
    const leader = latest?.leader
    if (leader === undefined) return { reassured: false }
    const own = reports.get(leader)
    return { leader, reassured: own?.leader === leader && !own.pending && own.members.some(each => isSame(each, this.ports.group.self)) }
  }
}

function isSame ({ peer, incarnation }: MembersReport['members'][number], member: MemberId): boolean {
  return `${peer}.${incarnation}` === member
}
