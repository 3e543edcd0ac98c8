import type { OutgoingWrite } from './outgoing-write.js'
import type { RepeatedWrite } from './repeated-write.js'
import type { LeaseClaim } from '../../base/lease-claim.js'
import type { GroupHandle } from '../../engine/index.js'
import type { RequestBody, Response, WriteId } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** How a member carries out a request of its own program or of a peer. */
export interface RequestOptions {
  readonly timeoutMs: number
  /** How long a write without an id waits for that peer, in ms. Its outcome is then unknown. Default: until the timeout. */
  readonly attemptMs?: number
  readonly signal?: AbortSignal
  /** Reject with `NotMemberError` as soon as this node is not a member, because the caller can send the request to the members itself. */
  readonly elsewhere?: boolean
  /** See `ProposeOptions.clusterId`. */
  readonly clusterId?: string | undefined
  /** See `ProposeOptions.claims`. */
  readonly claims?: readonly LeaseClaim[] | undefined
  /** See `ProposeOptions.absorbed`. */
  readonly absorbed?: number | undefined
  /** See `ApplyOptions.needsVersion`. */
  readonly needsVersion?: number | undefined
  /** Cluster id of this member's group when a peer's request arrived. The peer has chosen that group, so no other one serves it. */
  readonly arrivedIn?: string | undefined
  /** The id with which the write of a peer has come. */
  readonly once?: WriteId | undefined
  /** See `Propose.round` in command.proto. An intermediary passes it on. */
  readonly round?: number | undefined
  /** Only a write of this node's own program has it. */
  readonly outgoing?: OutgoingWrite | undefined
  /** See `RetryOptions.failsIfBusy`. */
  readonly failsIfBusy?: boolean
  /** False: reject with `NotLeaderError` on a follower, and forward nothing. */
  readonly forward?: boolean
  /**
   * Another member has forwarded this request. It is served here or refused, but not forwarded again: two members that take each other for
   * the leader would pass it back and forth.
   */
  readonly forwarded?: boolean
  /** A member that cannot reach the leader sent this request. It is forwarded once, to the leader that this member follows. */
  readonly asIntermediary?: boolean
  /**
   * Peer id of the caller, if the request came from a peer. The member that gets it next checks the rights again, because its policy may be
   * newer.
   */
  readonly origin?: string
  /** The peer that sent the request here: the caller itself, or a member that has forwarded it. Undefined if it needs no offer. */
  readonly sender?: string | undefined
  /** Peer that a lease counts for, if the command grants one. Undefined for members, which may have any number. */
  readonly leaseOwner?: string
}

/** Whether no other member has forwarded the request yet. */
export function isFirstHop ({ forwarded, asIntermediary }: RequestOptions): boolean {
  return forwarded !== true && asIntermediary !== true
}

/** The part of a request that says what to do. */
export type RequestAction = Partial<Omit<RequestBody, 'namespace' | 'forwarded' | 'timeoutMs' | 'origin'>>

/** An operation that only the leader can carry out. */
export interface LeaderCall<T> {
  /** Name for error messages, such as `a write`. */
  readonly what: string
  /** True: never tried again once its outcome is unknown, because it could happen twice. */
  readonly write: boolean
  /** Lets a write be repeated all the same, if its group takes ids. */
  readonly copies?: RepeatedWrite | undefined
  /** Carries it out on this member, which leads the group. `ms`: the time that is left. */
  readonly here: (group: GroupHandle, ms: number) => Promise<T>
  /** The same operation as a request to the leader. A function is called for each attempt. */
  readonly action: RequestAction | (() => RequestAction)
  /** Reads the leader's response. */
  readonly read: (response: Response, peer: PeerId) => T
  /** Gets the response to each attempt that is sent, and may settle before it. */
  readonly race?: (response: Promise<T>) => Promise<T>
}

/** Carries out a call on this member if it leads, or else sends it to the leader. */
export type CallLeader = <T>(call: LeaderCall<T>, options: RequestOptions) => Promise<T>
