import { createHash } from 'node:crypto'
import type { MemberId } from '../../raft/types.js'

/**
 * A founder set that each founder may promise to found. Proposals with the same fields are equal, whoever made them. So two founders that
 * make the same proposal at the same time support each other.
 */
export interface Proposal {
  /** Number of the attempt, from 1. A refused set may be proposed again with a higher number. */
  readonly attempt: number
  readonly policy: string
  /** Sorted, without duplicates, with one incarnation of each peer. */
  readonly founders: readonly MemberId[]
  /** The command set that the group begins with. It is part of the proposal, because all founders must write the same first entry. */
  readonly commandSet?: number
  /** The version that the program's own state machine begins with. Absent: 0. */
  readonly machineVersion?: number
  /** True if the first entry records the built-in state machine. Otherwise absent. */
  readonly isBuiltIn?: boolean
}

/** Vote of a founder on the set that it has promised: found the group, or abandon the set. Each founder votes once. */
export type Vote = 'found' | 'abandon'

/**
 * The record of formation that a node keeps on disk. The single number `floor` makes every refusal durable: this node never promises a
 * proposal whose attempt is not above `floor`, except the one in `promise`.
 */
export interface FormationRecord {
  readonly incarnation: string
  readonly floor: number
  readonly promise?: Proposal
  /** Set only together with a promise. */
  readonly vote?: Vote
}

/** The state of a promised founder set, as far as this node knows. */
export interface ProposalState {
  /** All founders have promised the set. */
  readonly complete: boolean
  /** A majority of the founders has voted to found the group. This is final. */
  readonly founded: boolean
  /** The set can never be founded: a founder has refused it, or too many have voted to abandon it. */
  readonly dead: boolean
}

/** Highest attempt that is accepted. Bounded, so that a malicious peer cannot use up the numbers. */
export const MAX_ATTEMPT = 1_000_000

export function sameProposal (a: Proposal | undefined, b: Proposal | undefined): boolean {
  if (a === undefined || b === undefined) return false
  return a.attempt === b.attempt && a.policy === b.policy && a.commandSet === b.commandSet && a.machineVersion === b.machineVersion &&
    a.isBuiltIn === b.isBuiltIn && sameList(a.founders, b.founders)
}

export function sameList (a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((item, i) => item === b[i])
}

/** Returns the cluster id of a group with these founders. Every founder computes the same one, so nobody has to assign it. */
export function clusterIdOf (namespace: string, founders: readonly MemberId[]): Uint8Array {
  const hash = createHash('sha256')
  // Each part is prefixed with its length, so that different lists never give the same bytes.
  for (const part of ['raftmesh cluster id v1', namespace, ...founders]) {
    const length = Buffer.alloc(4)
    length.writeUInt32BE(Buffer.byteLength(part))
    hash.update(length).update(part)
  }
  return new Uint8Array(hash.digest())
}

/**
 * Returns the record with a promise of the proposal. The caller has checked that there is no other promise and that the attempt is above
 * the floor.
 */
export function withPromise (record: FormationRecord, proposal: Proposal): FormationRecord {
  const { attempt } = proposal
  if (record.promise !== undefined) {
    throw new Error(`cannot promise attempt ${attempt}: attempt ${record.promise.attempt} is already promised`)
  }
  if (attempt <= record.floor) throw new Error(`cannot promise attempt ${attempt}: it was refused before (floor ${record.floor})`)
  return { incarnation: record.incarnation, floor: proposal.attempt, promise: proposal }
}

/** Returns the record with this vote on the promised set. A vote must never change, because majorities are counted from it. */
export function withVote (record: FormationRecord, vote: Vote): FormationRecord {
  if (record.promise === undefined) throw new Error(`cannot vote to ${vote}: no founder set is promised`)
  if (record.vote !== undefined) throw new Error(`cannot vote to ${vote}: this node has already voted to ${record.vote}`)
  return { ...record, vote }
}

/** Returns the record with a permanent refusal of the proposal. A promise of another proposal stays valid. */
export function withRefusal (record: FormationRecord, proposal: Proposal): FormationRecord {
  if (sameProposal(record.promise, proposal) || proposal.attempt <= record.floor) return record
  return { ...record, floor: proposal.attempt }
}

/** Returns the record without its promise, whose set is dead. The floor stays, so this node now refuses that set itself. */
export function withoutPromise (record: FormationRecord): FormationRecord {
  return { incarnation: record.incarnation, floor: record.floor }
}

/** Returns whether the node with this record has permanently refused the proposal. */
export function hasRefused (record: FormationRecord, proposal: Proposal): boolean {
  return record.floor >= proposal.attempt && !sameProposal(record.promise, proposal)
}

/**
 * Returns the state of a founder set, computed from the records of its founders. `recordOf` returns this node's own record, and the last
 * one that each other founder reported.
 *
 * A founder votes to found only when all have promised. So no founder of a founded set has refused it. A majority for founding and one
 * against it cannot both exist. Therefore a set that is dead for one node is never founded at another.
 */
export function stateOfProposal (proposal: Proposal, recordOf: (founder: MemberId) => FormationRecord | undefined): ProposalState {
  const count = { promised: 0, found: 0, abandon: 0, refused: 0 }
  for (const founder of proposal.founders) {
    const record = recordOf(founder)
    if (record === undefined) continue
    if (hasRefused(record, proposal)) count.refused++
    if (!sameProposal(record.promise, proposal)) continue
    count.promised++
    if (record.vote !== undefined) count[record.vote]++
  }
  const founders = proposal.founders.length
  const majority = Math.floor(founders / 2) + 1
  return {
    complete: count.promised === founders || count.found > 0,
    founded: count.found >= majority,
    dead: count.refused > 0 || count.abandon > founders - majority
  }
}
