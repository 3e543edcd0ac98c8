import { StoreCorruptError } from '../../errors.js'
import { peerOf } from '../../wire/index.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { Configuration } from '../../raft/types.js'
import type { SetAside } from '../../storage/index.js'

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
