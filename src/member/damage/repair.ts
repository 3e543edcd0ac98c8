import { backoffMs } from '../../base/async/backoff.js'
import { pause } from '../../base/async/signals.js'
import { policyOf } from '../../access/policy-edits.js'
import { hex } from '../../base/bytes.js'
import { messageOf, StoreCorruptError } from '../../errors.js'
import { declinedGroups, successorOf } from '../../recovery/lineage/successor.js'
import { ClaimWitnesses } from '../../requests/protocol/witnesses.js'
import { openDamagedStorage } from '../../storage/index.js'
import { memberId, peerIdOf, peerOf } from '../../wire/index.js'
import { writeDamageMark } from './damage-mark.js'
import { allMembers } from '../../requests/protocol/group-view.js'
import { requireField } from '../../requests/protocol/requests.js'
import type { NamespaceFormation } from '../membership/namespace-formation.js'
import type { MemberView } from '../context/member-state.js'
import type { NamespacePeers } from '../membership/namespace-peers.js'
import type { Access } from '../../access/access.js'
import type { NodeContext } from '../context/node-context.js'
import type { Log } from '../../base/log.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { Configuration } from '../../raft/types.js'
import type { DamagedStorage, GroupIdentity, GroupStorageOptions, OrderedStore, SetAside } from '../../storage/index.js'

export interface RepairInit {
  readonly member: MemberView
  readonly access: Access
  readonly peers: NamespacePeers
  readonly node: NodeContext
  readonly options: ResolvedJoinOptions
  readonly log: Log
  readonly formation: Pick<NamespaceFormation, 'emit'>
  /** Sets `MemberState.damage`. */
  readonly onDamage: (text: string | undefined) => void
}

const RETRY = { minMs: 100, maxMs: 5_000 }
/** After this many rounds without a working group, a damaged member may follow another group that claims to have replaced it. */
const SILENT_ROUNDS = 4

/** The `reason` of data that a repair has set aside. */
const DAMAGE_REASON = 'its data was damaged'

/** Maximum number of repairs in a day. It must not be above the number of memberships whose data is kept, because these are counted. */
const MAX_REPAIRS = 2
const DAY_MS = 24 * 60 * 60_000

const START_EMPTY = 'stop the node, move its data directory aside, and start it with an empty one. It then gets all data from the others'

/** Ends the membership of a member whose data is damaged, without risk for the group. Its group and its storage must be closed. */
export class Repair {
  /** Undefined if not even the identity can be read. The owner of this object closes it. */
  storage: DamagedStorage | undefined
  readonly #startedAt: number

  constructor (private readonly init: RepairInit, private readonly damage: StoreCorruptError) { this.#startedAt = init.node.clock.now() }

  /**
   * Notes the damage on the disk, and resolves with what can still be read. `isMachineUsed`: see `RepairFacts`.
   *
   * @throws StoreCorruptError with advice, if this member cannot repair itself
   */
  async prepare (storageOptions: GroupStorageOptions, isMachineUsed: boolean): Promise<DamagedStorage> {
    const { damage, init: { access, member, node, options, onDamage } } = this
    const [store, self] = [node.store as OrderedStore, node.self.toString()]
    const storage = this.storage = await openDamagedStorage(store, member.namespace, storageOptions).catch((error: unknown) => {
      if (error instanceof StoreCorruptError) return undefined
      throw error
    })
    const configuration = storage?.identity && storage.storedConfiguration
    if (storage !== undefined && configuration !== undefined) {
      await writeDamageMark(store, storage, { damage, isFinal: hasOtherVoters(configuration, self) })
    }
    const setAside = storage?.setAsideData ?? []
    const failure = irreparable(damage, { self, configuration, options, isMachineUsed, setAside, now: node.clock.wall() })
    if (failure !== undefined) {
      onDamage(failure.message)
      throw failure
    }
    access.update(this.#configuration)
    return this.#prepared
  }

  /** Waits until the group can do without the damaged data, and sets that aside. Resolves with the cluster id to join as a new member. */
  async run (): Promise<Uint8Array> {
    const { member, node, onDamage } = this.init
    const stopped = `${this.damage.message}. This member has stopped, and repairs itself once the other voters have a majority without it`
    onDamage(stopped)
    node.warn(stopped, 'repair')
    this.#report(stopped)
    const rejoin = await this.#whenDispensable(why => {
      const detail = `${stopped} (${why}). Start them, or, if they are lost for good, run "raftmesh recover" on a node that is not damaged`
      if (member.damage === stopped) this.#report(detail)
      onDamage(detail)
    })
    // Reset first, because a crash must not leave the machine's stored state without its log.
    await this.init.options.machine?.reset?.()
    await this.#prepared.setAside({ reason: DAMAGE_REASON, at: node.clock.wall(), rejoin })
    onDamage(undefined)
    this.#report('the damaged data is set aside, and this node gets the state from the other members')
    return rejoin
  }

  // These exist once `prepare` has succeeded.
  get #prepared (): DamagedStorage { return this.storage as DamagedStorage }
  get #identity (): GroupIdentity { return this.#prepared.identity as GroupIdentity }
  get #configuration (): Configuration { return this.#prepared.storedConfiguration as Configuration }

  /**
   * Resolves once the group does not need this member's data, which may otherwise be the last copy: the other voters have a leader and a
   * majority without it. Resolves with the cluster id to join. That is another one if the group was recovered or merged meanwhile.
   */
  async #whenDispensable (onWaiting: (why: string) => void): Promise<Uint8Array> {
    const { node: { clock, random, self }, access, peers, member: { signal } } = this.init
    const declined = new Set(policyOf(this.#configuration).merge?.declines)
    for (let round = 0; ; round++) {
      const vouching = peers.candidates.candidates().filter(peer => access.mayVouch(peer))
      const others = [...new Set([...allMembers(this.#configuration).map(peerOf), ...vouching])].filter(peer => peer !== self.toString())
      try {
        const confirming = others.map(async peer => await this.#confirmBy(peer, signal))
        return await Promise.any([...confirming, this.#successor(others, declined, round >= SILENT_ROUNDS)])
      } catch (error) {
        signal.throwIfAborted()
        onWaiting(messageOf((error as AggregateError).errors.at(0)))
      }
      await pause(clock, backoffMs(round, RETRY, random), signal)
    }
  }

  /** Resolves with the cluster id of the group that has taken over, by the rule that clients follow. Adds to `declined`. */
  async #successor (asked: readonly string[], declined: Set<string>, isSilenceEnough: boolean): Promise<Uint8Array> {
    const { node: { clock, port }, member: { namespace, signal } } = this.init
    const own = hex(this.#identity.clusterId)
    const witnesses = await new ClaimWitnesses({ namespace, clock, port }).ask(asked, signal)
    for (const clusterId of declinedGroups(own, witnesses)) declined.add(clusterId)
    const successor = successorOf({ own, members: allMembers(this.#configuration).map(peerOf), witnesses, declined })
    if (successor === undefined || !(successor.isCertain || isSilenceEnough)) throw new Error('no other group has taken over')
    return new Uint8Array(Buffer.from(successor.clusterId, 'hex'))
  }

  /** Asks one peer whether the group can do without this member. Resolves with the cluster id to join, or rejects with the reason. */
  async #confirmBy (peer: string, signal: AbortSignal): Promise<Uint8Array> {
    const { node, peers } = this.init
    const { clusterId, incarnation } = this.#identity
    const from = peerIdOf(peer)
    const { leader, pending, members } = await peers.membersOf(peer, signal)
    if (leader === undefined) throw new Error(`${peer} has no leader`)
    const self = memberId(node.self.toString(), incarnation)
    // A member that was removed may have no right to ask more. The leader's list is used, because another one may be out of date.
    if (leader === peer && !pending && !members.some(member => memberId(member.peer, member.incarnation) === self)) return clusterId
    // The leader counts only the voters that respond after this request, which this member does not.
    const readiness = requireField((await peers.request(peer, { ready: { group: true } }, signal)).readiness, 'how the group stands', from)
    if (readiness.faultTolerance < 0) throw new Error(readiness.why)
    return clusterId
  }

  #report (detail: string): void {
    this.init.formation.emit({ phase: 'repairing', detail, elapsedMs: this.init.node.clock.now() - this.#startedAt })
  }
}

/** The facts that decide whether a damaged member can repair itself. */
interface RepairFacts {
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

/** Returns the error that a member ends with, with advice, if it cannot repair itself. */
function irreparable (damage: StoreCorruptError, facts: RepairFacts): StoreCorruptError | undefined {
  const why = obstacleTo(facts)
  return why === undefined ? undefined : new StoreCorruptError(`${damage.message}. ${why}`, { cause: damage })
}

/** Returns whether a configuration has voters on other nodes than `self`. */
function hasOtherVoters ({ voters, outgoing }: Configuration, self: string): boolean {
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
