import { UnavailableError } from '../../errors.js'
import { isDeleted } from '../../access/policy.js'
import { CutOffError } from '../../base/request-errors.js'
import { givenWayError } from '../protocol/given-way.js'
import { isFirstHop } from '../protocol/leader-call.js'
import { requireField } from '../protocol/requests.js'
import { retryRequest } from '../protocol/retry.js'
import { callLeader, checkMember } from './leader-calls.js'
import type { LeaderCallsInit } from './leader-calls.js'
import type { RecentWrites } from './recent-writes.js'
import type { NodeContext } from '../../member/context/node-context.js'
import type { Access } from '../../access/access.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { GroupHandle } from '../../engine/index.js'
import type { RequestOptions } from '../protocol/leader-call.js'

export interface MemberReadsInit extends LeaderCallsInit {
  readonly node: LeaderCallsInit['node'] & Pick<NodeContext, 'health' | 'space'>
  readonly options: Pick<ResolvedJoinOptions, 'leaseReads'>
  readonly access: Pick<Access, 'waitsFor'>
  readonly openGroup: () => { readonly writes: RecentWrites, readonly hang?: string | undefined } | undefined
  /** Returns the last revision that this member has applied. Undefined if it has no KV now. */
  readonly revision: () => number | undefined
}

interface Latest { readonly index: number, readonly revision?: number | undefined }

/** `isForBackup`: the caller wants the state of this very group, also while that waits for another one. */
type BarrierOptions = RequestOptions & { readonly isForBackup?: boolean }

/** The leader sets the pace of a flood. A slower follower sends its watches there, or its workers would learn of their runs too late. */
const MAX_WATCH_LAG_MS = 500

/** Confirms that this member's state is recent enough for a read, and knows when another member must serve it. */
export class MemberReads {
  /** The log index that an overdue read was waiting for, until this member has applied it. */
  #overdue: { readonly group: GroupHandle, readonly index: number } | undefined

  constructor (private readonly init: MemberReadsInit) {}

  /** Resolves once this member has applied everything that was committed before the call. Waits for a leader while there is none. */
  async barrier (options: BarrierOptions): Promise<number> {
    const { clock } = this.init.node
    const endsAt = clock.now() + options.timeoutMs
    for (;;) {
      try {
        return await this.#readIndex(false, { ...options, timeoutMs: endsAt - clock.now() }, false)
      } catch (error) {
        if (!(error instanceof CutOffError)) throw error
        await this.init.member.whenLeader(endsAt - clock.now(), options.signal)
      }
    }
  }

  /**
   * Returns an index and a revision that include everything committed before the call. The member that serves the next query has applied
   * them: this member, or another one while this one is cut off.
   */
  async latest (options: RequestOptions): Promise<Latest> {
    const { clock } = this.init.node
    const startedAt = clock.now()
    const revision = (): Pick<Latest, 'revision'> => this.init.revision() === undefined ? {} : { revision: this.init.revision() }
    try {
      return { index: await this.readIndex(false, options), ...revision() }
    } catch (error) {
      if (!(error instanceof CutOffError) || !isFirstHop(options)) throw error
      return await callLeader(this.init, {
        what: 'a barrier',
        write: false,
        here: async group => ({ index: await group.readIndex(), ...revision() }),
        action: { barrier: {} },
        read: (response, peer) => requireField(response.index, 'an index', peer)
      }, { ...options, timeoutMs: startedAt + options.timeoutMs - clock.now() })
    }
  }

  /**
   * Resolves once this member has applied everything that was committed before the call. `lease`: the leader may confirm that by its lease.
   *
   * @throws CutOffError at once if this member has followed no leader for an election timeout, takes no entries or is catching up,
   * because another member can serve the read
   */
  readIndex (lease: boolean, options: RequestOptions): Promise<number> {
    const refusal = this.#refusal()
    return refusal === undefined ? this.#readIndex(lease, options, true) : Promise.reject(refusal)
  }

  /** @throws CutOffError if this member does not get the changes of the group now */
  readonly checkFollowing = (): void => {
    this.init.route.check()
    const refusal = this.#refusal()
    if (refusal !== undefined) throw refusal
    const { namespace, group, leading, leader } = this.init.member
    if (leading || leader === undefined || (group?.applyLagMs ?? 0) < MAX_WATCH_LAG_MS) return
    throw new CutOffError(`This member of ${namespace} is overloaded, and applies changes later than its leader: ask another`)
  }

  /** Says why this node's disk takes no log entries. Undefined if it takes them. */
  get diskFault (): 'full' | 'stalled' | undefined {
    const { space, health } = this.init.node
    if (space?.gauge.state === 'full') return 'full'
    return health?.isStalled === true ? 'stalled' : undefined
  }

  /** Whether this member follows a leader, but takes no entries or is still catching up. */
  get isBehind (): boolean { return this.#refusal() !== undefined }

  /** Whether this member is so far behind a working leader that the leader should serve its reads. */
  get #isFarBehind (): boolean {
    const { leader, leading, state } = this.init.member
    // A new member learns of its own admission last, after the snapshot and the log before it.
    return !leading && leader !== undefined && (state === 'joining' || this.#isOverdue)
  }

  get #isOverdue (): boolean {
    const overdue = this.#overdue
    if (overdue !== undefined && overdue.group === this.init.member.group && overdue.group.status().applied < overdue.index) return true
    this.#overdue = undefined
    return false
  }

  #noteOverdue (): void {
    const { group } = this.init.member
    this.#overdue = group && { group, index: group.confirmedReadIndex }
  }

  /** Returns the error for a read, if this member follows a leader but is too far behind it or cannot reach it. */
  #refusal (): CutOffError | undefined {
    const { namespace, leading, leader } = this.init.member
    if (leading || leader === undefined) return undefined
    if (this.init.openGroup()?.hang !== undefined) return new CutOffError(`The state machine of ${namespace} hangs here: ask another`)
    if (this.init.route.avoidsSilentLeader) return new CutOffError(`This member of ${namespace} cannot reach its leader: ask another`)
    const fault = this.diskFault
    if (fault !== undefined) return new CutOffError(`The disk of this member of ${namespace} is ${fault}, so it falls behind: ask another`)
    return this.#isFarBehind ? new CutOffError(`This member of ${namespace} is still catching up with its leader`) : undefined
  }

  #lateRead ({ timeoutMs, origin }: RequestOptions): UnavailableError {
    const { member } = this.init
    this.#noteOverdue()
    const behind = this.diskFault === undefined
      ? 'this member is still catching up with its leader. Try again, or wait until it is ready'
      : `the disk of this member is ${this.diskFault}, so it falls behind. Mend the disk, or use another node`
    const why = this.init.openGroup()?.hang ?? (this.#isFarBehind ? behind : member.whyUnserved(origin))
    return new UnavailableError(`A read in ${member.namespace} was not confirmed within ${Math.round(timeoutMs)} ms: ${why}`)
  }

  /** `mayMove`: another member can serve the caller, so the wait ends when this one turns out to be behind. */
  #readIndex (lease: boolean, options: BarrierOptions, mayMove: boolean): Promise<number> {
    const { member, route, node: { clock, random } } = this.init
    const startedAt = clock.now()
    const attempt = async (remainingMs: number): Promise<number> => {
      member.checkOpen()
      checkMember(member, options.elsewhere, options.arrivedIn)
      route.check()
      const group = member.group ?? await member.whenGroup(remainingMs, options.signal)
      checkMember(member, false, options.arrivedIn)
      const callAt = clock.now()
      const confirmed = group.readIndex({ lease: lease && this.init.options.leaseReads })
      const index = await route.whileHeard(confirmed, {
        ms: startedAt + options.timeoutMs - callAt,
        signal: options.signal,
        late: () => this.#lateRead(options),
        check: () => {
          this.#noteOverdue()
          if (mayMove) this.checkFollowing()
        }
      })
      const { waitsFor } = this.init.access
      if (waitsFor !== undefined && options.isForBackup === true) return index
      // Another group serves in the place of this one, or soon will, and may have other values.
      if (group.closed || waitsFor !== undefined) {
        if (isDeleted(group.status().configuration.policy)) throw new UnavailableError(`${member.namespace} is being deleted: try again`)
        throw givenWayError(member.namespace, waitsFor)
      }
      // A lease holds only if the clocks run alike, so it is no proof for later bounded reads.
      if (!lease) member.confirmUpToDate(group, callAt)
      return index
    }
    const { timeoutMs, signal } = options
    return retryRequest(attempt, { clock, random, signal, timeoutMs, what: `a read in ${member.namespace}`, write: false })
  }
}
