import { InvalidArgumentError, RaftMeshError } from '../../errors.js'
import { checkBoolean, checkDuration, checkOptions } from '../../base/arguments.js'
import { ChangeOp } from '../../wire/index.js'
import { checkPeer } from '../../api/options.js'
import { TIMEOUT_RANGE } from '../../api/ready-options.js'
import { checkMemberChange } from '../../api/validate.js'
import type { LeaveOptions, MemberChangeOptions, MemberOperations, VoteResult } from '../../api/api.js'
import type { RequestOptions } from './leader-call.js'
import type { ManualChange } from '../../formation/index.js'
import type { ChangeMembers as ChangeMembersMessage } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

export interface CheckedChange { readonly signal?: AbortSignal, readonly expectedIndex?: number, readonly force: boolean }
export type ChangeMembers = (changes: readonly ManualChange[], options: CheckedChange) => Promise<unknown>

/** How to change the members. */
export interface ChangeRequestOptions extends RequestOptions {
  /** Refuse the change unless the configuration is still the one of this log index. */
  readonly expectedIndex?: number
  /** Accept that no voter may fail afterwards. */
  readonly force?: boolean
  /** The peer leaves by its own decision, so it may join again. */
  readonly leaving?: boolean
}

export type MemberChanges = Omit<MemberOperations, 'transferLeadership'>

/** Returns the methods that change the members, which members and clients offer alike. `change` sends the changes to the leader. */
export function memberChanges (change: ChangeMembers): MemberChanges {
  const run = async (changes: readonly ManualChange[], options: MemberChangeOptions | undefined): Promise<void> => {
    await change(changes, { ...checkMemberChange(options), signal: options?.signal })
  }
  const one = (op: ManualChange['op']) => async (peer: PeerId | string, options?: MemberChangeOptions): Promise<void> => {
    await run([{ op, peer: idOf(peer, 'peer') }], options)
  }
  const add = (op: ManualChange['op']): MemberChanges['addLearner'] => async (peer, incarnation, options) => {
    if (incarnation !== undefined) checkIncarnation(incarnation)
    await run([{ op, peer: idOf(peer, 'peer'), incarnation }], options)
  }
  const promote: MemberChanges['promote'] = async (peer, options) => {
    await one('promote')(peer, options)
    return { voter: true }
  }
  return {
    addVoter: async (peer, incarnation, options) => {
      await add('add-voter')(peer, incarnation, options)
      // Without an incarnation, the leader may have invited the node. It then responds as soon as the node is a learner.
      return incarnation === undefined ? await requestVote({ promote }, peer, options) : { voter: true }
    },
    addLearner: add('add-learner'),
    promote,
    demote: one('demote'),
    removeServer: one('remove'),
    replace: async (old, learner, options) => {
      await run([{ op: 'demote', peer: idOf(old, 'old') }, { op: 'promote', peer: idOf(learner, 'successor') }], options)
    }
  }
}

/**
 * Asks for the vote of a node that has just been accepted as a member. That part has succeeded, so a failure is reported in the result. It
 * rejects only if the caller aborts.
 */
export async function requestVote (
  { promote }: Pick<MemberChanges, 'promote'>, peer: PeerId | string, options: MemberChangeOptions | undefined
): Promise<VoteResult> {
  try {
    return await promote(peer, { signal: options?.signal, force: options?.force })
  } catch (error) {
    options?.signal?.throwIfAborted()
    if (!(error instanceof RaftMeshError)) throw error
    return { voter: false, reason: error.message }
  }
}

const idOf = (peer: unknown, what: string): string => checkPeer(peer, what).toString()

const wireOps: Readonly<Record<ManualChange['op'], ChangeOp>> = {
  'add-voter': ChangeOp.ADD_VOTER,
  'add-learner': ChangeOp.ADD_LEARNER,
  remove: ChangeOp.REMOVE,
  promote: ChangeOp.PROMOTE,
  demote: ChangeOp.DEMOTE
}

export function encodeChanges (changes: readonly ManualChange[], options: Omit<ChangeRequestOptions, 'timeoutMs'>): ChangeMembersMessage {
  const { expectedIndex, force, leaving } = options
  return {
    changes: changes.map(({ op, peer, incarnation = '' }) => ({ op: wireOps[op], peer, incarnation })),
    ...(force === true ? { force } : {}),
    ...(leaving === true ? { leaving } : {}),
    ...(expectedIndex === undefined ? {} : { expectedIndex })
  }
}

/** @throws InvalidArgumentError for an empty list, and for a kind of change that this version does not know */
export function decodeChanges (message: ChangeMembersMessage): ManualChange[] {
  const ops = Object.keys(wireOps) as Array<ManualChange['op']>
  const changes = message.changes.map(({ op, peer, incarnation }) => ({ op: ops.find(name => wireOps[name] === op), peer, incarnation }))
  if (changes.length === 0 || !changes.every((change): change is ManualChange & { incarnation: string } => change.op !== undefined)) {
    throw new InvalidArgumentError('A membership change names at least one change, of a kind that this version knows')
  }
  return changes
}

export function checkIncarnation (incarnation: unknown): asserts incarnation is string {
  if (typeof incarnation !== 'string' || !/^[A-Za-z0-9_-]{1,64}$/.test(incarnation)) {
    throw new InvalidArgumentError('incarnation must be the one that the node reports of itself (16 hex digits): ' +
      'it tells a node from the same one with a wiped disk')
  }
}

const DEFAULT_LEAVE_MS = 30_000

export function checkLeave (options: LeaveOptions = {}): { timeoutMs: number, signal?: AbortSignal, force: boolean } {
  checkOptions(options, ['signal', 'timeout', 'force'], 'the options of leave')
  const timeoutMs = checkDuration(options.timeout, DEFAULT_LEAVE_MS, 'timeout', TIMEOUT_RANGE)
  return { timeoutMs, signal: options.signal, force: checkBoolean(options.force, false, 'force') }
}
