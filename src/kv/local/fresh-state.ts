import { UnavailableError } from '../../errors.js'
import { isMember } from '../../requests/protocol/group-view.js'
import type { Clock } from '../../base/async/clock.js'
import type { GroupHandle } from '../../engine/index.js'
import type { RequestOptions } from '../../requests/protocol/leader-call.js'
import type { RequiredFreshness } from '../../requests/protocol/queries.js'
import type { PeerId } from '@libp2p/interface'

/** The facts about this member that reads need. */
export interface ReadingMember {
  readonly namespace: string
  /** Undefined while no group is open. */
  readonly group: GroupHandle | undefined
  readonly leader: PeerId | undefined
  /** Time (monotonic, ms) up to which this member is known to have applied everything committed. */
  readonly upToDateAt: number
  readonly checkOpen: () => void
  readonly whenGroup: (ms: number, signal?: AbortSignal) => Promise<GroupHandle>
}

export interface FreshStateInit {
  readonly member: ReadingMember
  readonly clock: Clock
  /**
   * Resolves once this member has applied everything that was committed before the call. `lease`: a leader's lease is enough to confirm it.
   */
  readonly readIndex: (lease: boolean, options: RequestOptions) => Promise<number>
}

/** The state of either kind of machine, while its group is open. */
export interface OpenState {
  readonly state: { readonly appliedIndex: number }
  /**
   * Log index that the state must have applied before it answers a read without the leader: that of the configuration that made this
   * incarnation a member. It comes after everything that an earlier incarnation on this node has applied, so no read goes back behind an
   * earlier barrier. 0 for a node that was a member when the group opened. Infinity until that configuration arrives.
   */
  readableFrom: number
}

export const loadingError = (namespace: string): Error => new UnavailableError(`${namespace} is being loaded on this node: try again`)

/** Sets `readableFrom` when this node becomes a member. Call it right after the group has opened. */
export function followAdmission (open: OpenState, group: GroupHandle): void {
  if (isMember(group.status().configuration, group.self)) return
  open.readableFrom = Infinity
  const onConfiguration = (): void => {
    const { configuration, configurationIndex } = group.status()
    if (!isMember(configuration, group.self)) return
    open.readableFrom = configurationIndex
    group.removeEventListener('configuration', onConfiguration)
  }
  group.addEventListener('configuration', onConfiguration)
}

/**
 * Calls `read` once this member has applied everything that the consistency asks for. `age` returns how old the state may be, in ms. Until
 * a new member has caught up, all its reads are linearizable.
 */
export async function whenFresh<Open extends OpenState, T> (
  { clock, member, readIndex }: FreshStateInit, current: () => Open | undefined, { consistency, maxAge }: RequiredFreshness,
  options: RequestOptions, read: (open: Open, age: () => number) => T | Promise<T>
): Promise<T> {
  const endsAt = clock.now() + options.timeoutMs
  for (let { timeoutMs } = options; ; timeoutMs = Math.max(0, endsAt - clock.now())) {
    const mayBeOld = consistency === 'stale' || (consistency === 'bounded' && clock.now() - member.upToDateAt <= maxAge)
    const isHere = mayBeOld && !isCatchingUp(current())
    const { group } = member
    if (!isHere) await readIndex(consistency === 'lease', { ...options, timeoutMs })
    member.checkOpen()
    const open = current()
    // If this node was removed and taken in again meanwhile, the index was the old member's, and the new one starts with an empty state.
    if (member.group !== undefined && member.group === group && open !== undefined) {
      return read(open, isHere ? () => clock.now() - member.upToDateAt : () => 0)
    }
    if (clock.now() >= endsAt) throw loadingError(member.namespace)
    await member.whenGroup(endsAt - clock.now(), options.signal)
  }
}

const isCatchingUp = (open: OpenState | undefined): boolean => open !== undefined && open.state.appliedIndex < open.readableFrom
