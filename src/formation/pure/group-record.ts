import { peerOf } from '../../wire/link/member-id.js'
import type { Configuration, MemberChange, MemberId } from '../../raft/types.js'

/** Facts about members that a group remembers besides its configuration. They are replicated with it, so every leader knows them. */
export interface GroupRecord {
  /** Members that an operator removed, the latest last. Their peers may return only when a person requests it. */
  readonly removed: readonly MemberId[]
  /** Peers that an operator made learners, sorted. They never get a vote automatically. */
  readonly learners: readonly string[]
  /**
   * Peers that an operator made voters, sorted. They vote whenever they keep up, even if that makes the number of voters even. Absent if
   * there are none, and always before the group has the command set for it.
   */
  readonly appointed?: readonly string[]
  /** Members that do not respond, with the start of their absence (wall clock, in ms). */
  readonly absent: Readonly<Record<MemberId, number>>
}

export const emptyRecord: GroupRecord = Object.freeze({ removed: [], learners: [], absent: {} })

/** Maximum number of removals kept. The oldest are dropped. */
export const MAX_REMOVED = 64

export function isRemoved ({ removed }: GroupRecord, peer: string): boolean {
  return removed.some(member => peerOf(member) === peer)
}

/** Records that an operator removed these members. That ends their appointments. */
export function recordRemoval (record: GroupRecord, members: readonly MemberId[]): GroupRecord {
  const rest = members.reduce((noted, member) => recordAppointment(noted, peerOf(member), false), record)
  return { ...rest, removed: [...record.removed.filter(other => !members.includes(other)), ...members].slice(-MAX_REMOVED) }
}

/** Records that an operator lets the peer return. */
export function recordReturn (record: GroupRecord, peer: string): GroupRecord {
  return isRemoved(record, peer) ? { ...record, removed: record.removed.filter(member => peerOf(member) !== peer) } : record
}

/** Records an operator's decision whether the peer stays a learner or may get a vote automatically. */
export function recordLearner (record: GroupRecord, peer: string, staysLearner: boolean): GroupRecord {
  if (record.learners.includes(peer) === staysLearner) return record
  return { ...record, learners: staysLearner ? [...record.learners, peer].sort() : record.learners.filter(other => other !== peer) }
}

export function isAppointed ({ appointed = [] }: GroupRecord, member: MemberId): boolean { return appointed.includes(peerOf(member)) }

/** Records an operator's decision that the peer votes, or ends that decision. */
export function recordAppointment (record: GroupRecord, peer: string, votes: boolean): GroupRecord {
  const { appointed = [], ...rest } = record
  if (appointed.includes(peer) === votes) return record
  const next = votes ? [...appointed, peer].sort() : appointed.filter(other => other !== peer)
  return next.length === 0 ? rest : { ...rest, appointed: next }
}

export function recordAbsent (record: GroupRecord, absent: Readonly<Record<MemberId, number>>): GroupRecord {
  const same = Object.keys(absent).length === Object.keys(record.absent).length &&
    Object.entries(absent).every(([member, since]) => record.absent[member] === since)
  return same ? record : { ...record, absent }
}

/**
 * Drops the facts about members that `changes` remove, except the removal itself. Keeps the mark of a peer that should return as a learner.
 */
export function pruneRecord (record: GroupRecord, { voters, learners }: Configuration, changes: readonly MemberChange[]): GroupRecord {
  const removed = new Set(changes.filter(({ op }) => op === 'remove').map(({ member }) => member))
  const members = [...voters, ...learners, ...changes.map(({ member }) => member)].filter(member => !removed.has(member))
  const peers = new Set(members.map(peerOf))
  const gone = (record.appointed ?? []).filter(peer => !peers.has(peer))
  return {
    ...gone.reduce((rest, peer) => recordAppointment(rest, peer, false), record),
    learners: record.learners.filter(peer => peers.has(peer) || ![...removed].some(member => peerOf(member) === peer)),
    absent: Object.fromEntries(Object.entries(record.absent).filter(([member]) => members.includes(member)))
  }
}
