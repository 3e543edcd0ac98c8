/** Classifies the errors of failed attempts in one table. Only the outcome is not here, because each error carries its own. */
import {
  BusyError, ClosedError, CompactedError, DiskFullError, EncryptionKeyError, factsOf, ForeignClusterError, GroupFailedError,
  InvalidArgumentError, isError, LeaseLostError, LeaseNotFoundError, MembershipError, NamespaceDeletedError, NoLeaderError,
  NotAuthorizedError, NotLeaderError, RaftMeshError, StoreCorruptError, StoreIOError, StorePoisonedError, UnavailableError,
  UnknownNamespaceError, UnknownOutcomeError
} from '../errors.js'
import { CutOffError, HandleClosedError, NoPeerError, NotMemberError, RequestLostError, UnreachableError } from './request-errors.js'

/** How much a failed attempt says about the group. After its timeout, a request reports the latest error of the highest rank. */
export const RANK = {
  /** No peer was asked, or the timeout cut off the attempt. */
  nothing: 0,
  /** The peer is out of reach, is closing, or does not host the namespace. */
  absent: 1,
  /** The peer hosts the namespace, with another cluster id or key. */
  foreign: 2,
  /** A member of the group has responded, so the group still exists. */
  member: 3
} as const

export interface Meaning {
  /** Which requests make another attempt within their timeout. A write with an unknown outcome needs an id for that too. */
  readonly repeats: 'all' | 'reads' | 'none'
  /** Whether a later call may succeed, so that a lock, a watch or a consumer goes on. */
  readonly isTransient: boolean
  /**
   * Whether to leave the peer.
   *
   * - `works`: the error is about the request, so stay.
   * - `away`: it serves nobody now. Clients and members leave it.
   * - `stranger`: it is not in the group. Both leave it, and a client avoids it for longer.
   * - `faulty`: a client leaves it. A member stays, because each other way leads to the same leader.
   */
  readonly peer: 'works' | 'away' | 'stranger' | 'faulty'
  readonly rank: typeof RANK[keyof typeof RANK]
  /** Whether a peer has responded. If not, the error says nothing about an attempt that its timeout has cut off. */
  readonly isResponse: boolean
  /** Whether the attempt has reached no node that hosts the namespace. A client then blames another group that it has met. */
  readonly isUnserved: boolean
}

const ANY: Meaning = { repeats: 'all', isTransient: false, peer: 'works', rank: RANK.member, isResponse: true, isUnserved: false }
const FINAL: Meaning = { ...ANY, repeats: 'none' }
const AWAY: Meaning = { ...ANY, isTransient: true, peer: 'away' }
const LOST: Meaning = { ...AWAY, rank: RANK.absent, isResponse: false, isUnserved: true }
const FAULTY: Meaning = { ...ANY, peer: 'faulty' }
const UNKNOWN: Meaning = { ...FAULTY, isTransient: true }
/** A request goes on to another peer. If it fails all the same, the caller's own node has probably stopped. */
const CLOSED: Meaning = { ...ANY, peer: 'away', rank: RANK.absent }

/** An error has the meaning of its nearest class in this table. */
const MEANINGS = new Map<unknown, Meaning>([
  [InvalidArgumentError, FINAL],
  [NotAuthorizedError, FINAL],
  [MembershipError, FINAL],
  [LeaseNotFoundError, FINAL],
  [CompactedError, FINAL],
  // Space does not return within a request's timeout.
  [DiskFullError, { ...ANY, repeats: 'reads' }],
  [BusyError, { ...ANY, isTransient: true }],
  [NotLeaderError, { ...ANY, isTransient: true }],

  [NoLeaderError, AWAY],
  [UnavailableError, AWAY],
  // The caller of this member must go to another one.
  [CutOffError, { ...AWAY, repeats: 'none' }],
  [NotMemberError, { ...AWAY, repeats: 'none' }],
  [RequestLostError, LOST],
  [UnreachableError, LOST],
  [NoPeerError, { ...LOST, rank: RANK.nothing }],
  [ClosedError, CLOSED],
  [HandleClosedError, { ...CLOSED, repeats: 'none' }],

  [UnknownNamespaceError, { ...ANY, isTransient: true, peer: 'stranger', rank: RANK.absent, isUnserved: true }],
  [NamespaceDeletedError, { ...CLOSED, repeats: 'none', peer: 'stranger' }],
  // Another peer may be in the right group, or have the right key. If none is, only a person can help.
  [ForeignClusterError, { ...ANY, peer: 'stranger', rank: RANK.foreign }],
  [EncryptionKeyError, { ...FAULTY, rank: RANK.foreign }],

  [UnknownOutcomeError, UNKNOWN],
  // Another member can serve the request. A call that ends with one of these has met the failure of its own node.
  [StoreCorruptError, FAULTY],
  [StoreIOError, FAULTY],
  [StorePoisonedError, FAULTY],
  [GroupFailedError, FAULTY]
])

export function meaningOf (error: unknown): Meaning {
  if (!(error instanceof RaftMeshError)) return FINAL
  for (let type: unknown = error.constructor; type !== RaftMeshError && type !== null; type = Object.getPrototypeOf(type)) {
    const meaning = MEANINGS.get(type)
    if (meaning !== undefined) return meaning
  }
  return error.outcome === 'unknown' ? UNKNOWN : ANY
}

/** Returns whether a retry may help: the group has no leader for a while, the member has just left the group, or the response was lost. */
export const isTransient = (error: unknown): error is RaftMeshError => meaningOf(error).isTransient

/** Returns whether a wait for a lock or a leadership has failed only because the group was out of reach, so that it may begin again. */
export const isOutage = (error: unknown): error is RaftMeshError =>
  error instanceof LeaseLostError || error instanceof LeaseNotFoundError || isTransient(error)

/** Returns whether a client should prefer other members to the one that has failed like this. */
export function blamesPeer (error: unknown): boolean {
  const { peer } = meaningOf(error)
  return peer === 'away' || peer === 'faulty'
}

/** Returns whether a peer has refused a write, or lost it, because it serves no writes now. Later writes must then wait for this one. */
export function holdsWrites (error: unknown): boolean {
  const { hint } = factsOf(error)
  if (error instanceof ClosedError || hint === 'hand-over') return true
  // An overloaded leader goes on serving, and a write without a result is done.
  return isTransient(error) && !(error instanceof BusyError) && hint !== 'no-result'
}

/** Returns the message of an error without the request and the timeout that precede its reason. */
export function reasonOf (error: Error): string {
  const { cause, message } = error
  return factsOf(error).reason ?? (isError(cause) && cause.message === message ? reasonOf(cause) : message)
}
