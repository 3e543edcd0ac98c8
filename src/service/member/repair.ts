import { backoffMs } from '../../async/backoff.js'
import { pause } from '../../async/signals.js'
import { copyOf, hex } from '../../bytes.js'
import { messageOf, StoreCorruptError } from '../../errors.js'
import { memberId, peerIdOf, peerOf } from '../../wire/index.js'
import { allMembers } from '../protocol/group-view.js'
import { part } from '../protocol/requests.js'
import type { Membership } from './membership.js'
import type { ResolvedJoinOptions } from '../api/options.js'
import type { NodeContext } from '../peers/node-context.js'
import type { Configuration } from '../../raft/types.js'
import type { GroupIdentity, SetAside } from '../../storage/index.js'

/** The facts that decide whether a damaged member can repair itself. */
export interface RepairFacts {
  /** Peer id of this node. */
  readonly self: string
  /** The last configuration that can be read. Undefined if there is none, or if the identity cannot be read. */
  readonly configuration: Configuration | undefined
  readonly options: Pick<ResolvedJoinOptions, 'machine' | 'repair'>
  /** Whether the program's own state machine has got any state in this process. */
  readonly isMachineUsed: boolean
  readonly setAside: readonly SetAside[]
  /** Wall-clock time, in ms. */
  readonly now: number
}

/** The `reason` of data that a repair has set aside. */
export const DAMAGE_REASON = 'its data was damaged'

/** Maximum number of repairs in a day. It must not be above the number of memberships whose data is kept, because these are counted. */
const MAX_REPAIRS = 2
const DAY_MS = 24 * 60 * 60_000
const RETRY = { minMs: 100, maxMs: 5_000 }

const START_EMPTY = 'stop the node, move its data directory aside, and start it with an empty one. It then gets all data from the others'

/** Returns the error that a member ends with, with advice, if it cannot repair itself. */
export function irreparable (damage: StoreCorruptError, facts: RepairFacts): StoreCorruptError | undefined {
  const why = obstacleTo(facts)
  return why === undefined ? undefined : new StoreCorruptError(`${damage.message}. ${why}`, { cause: damage })
}

/** Returns whether a configuration has voters on other nodes than `self`. */
export function hasOtherVoters ({ voters, outgoing }: Configuration, self: string): boolean {
  return [...voters, ...outgoing].some(voter => peerOf(voter) !== self)
}

function obstacleTo ({ self, configuration, options: { machine, repair }, isMachineUsed, setAside, now }: RepairFacts): string | undefined {
  if (configuration === undefined) {
    return `It cannot tell who the other members are, so it does not repair itself. If the group works without this node: ${START_EMPTY}`
  }
  if (!hasOtherVoters(configuration, self)) {
    return 'This node is the only voter, so no other can repair it, and its data stays as it is. Keep the directory, and use ' +
      '"raftmesh restore" with a backup and a new directory, or "raftmesh recover" on a learner'
  }
  if (!repair) return `Repair is turned off. Turn it on, or, if the group works without this node: ${START_EMPTY}`
  if (setAside.filter(({ reason, at }) => reason === DAMAGE_REASON && Math.abs(now - at) < DAY_MS).length >= MAX_REPAIRS) {
    return `It was repaired ${MAX_REPAIRS} times within a day, so check the disk and the memory of this machine. Then ${START_EMPTY}`
  }
  if (machine === undefined || machine.reset !== undefined) return undefined
  if (machine.appliedIndex !== undefined) {
    return `Its state machine has no reset(), so it cannot begin again. Give it one, or clear its state, and ${START_EMPTY}`
  }
  return isMachineUsed ? 'Its state machine has no reset(). Restart the program, and the node repairs itself' : undefined
}

export interface RepairPorts {
  readonly node: Pick<NodeContext, 'clock' | 'random' | 'self'>
  readonly membership: Pick<Membership, 'access' | 'peers'>
  readonly identity: GroupIdentity
  readonly configuration: Configuration
  /** Called with the reason each time that the repair must wait. */
  readonly onWaiting: (why: string) => void
}

/**
 * Resolves once the group does not need this member's data, which may otherwise be the last copy: the other voters have a leader and a
 * majority without it. This member's group must be stopped.
 *
 * Resolves with the cluster id to join. That is another one if the group was recovered or merged meanwhile.
 */
export async function whenDispensable (ports: RepairPorts, signal: AbortSignal): Promise<Uint8Array> {
  const { node: { clock, random, self }, membership: { access, peers }, configuration, onWaiting } = ports
  for (let round = 0; ; round++) {
    const vouching = peers.candidates.candidates().filter(peer => access.mayVouch(peer))
    const others = [...new Set([...allMembers(configuration).map(peerOf), ...vouching])].filter(peer => peer !== self.toString())
    try {
      return await Promise.any(others.map(async peer => await confirmBy(ports, peer, signal)))
    } catch (error) {
      signal.throwIfAborted()
      onWaiting(messageOf((error as AggregateError).errors.at(0)))
    }
    await pause(clock, backoffMs(round, RETRY, random), signal)
  }
}

/** Asks one peer whether the group can do without this member. Resolves with the cluster id to join, or rejects with the reason. */
async function confirmBy ({ node, membership: { peers }, identity }: RepairPorts, peer: string, signal: AbortSignal): Promise<Uint8Array> {
  const from = peerIdOf(peer)
  const facts = part((await peers.request(peer, { readGroupFacts: {} }, signal)).groupFacts, 'the facts of its group', from)
  if ([...facts.replaced, ...facts.absorbed].includes(hex(identity.clusterId))) return copyOf(facts.clusterId)
  const { leader, pending, members } = await peers.membersOf(peer, signal)
  if (leader === undefined) throw new Error(`${peer} has no leader`)
  const self = memberId(node.self.toString(), identity.incarnation)
  // A member that was removed may have no right to ask more. The leader's list is used, because another one may be out of date.
  if (leader === peer && !pending && !members.some(member => memberId(member.peer, member.incarnation) === self)) return identity.clusterId
  // The leader counts only the voters that respond after this request, which this member does not.
  const readiness = part((await peers.request(peer, { ready: { group: true } }, signal)).readiness, 'how the group stands', from)
  if (readiness.faultTolerance < 0) throw new Error(readiness.why)
  return identity.clusterId
}
