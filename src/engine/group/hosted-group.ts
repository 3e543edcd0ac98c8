import { membersOf } from '../../raft/configuration.js'
import { Raft } from '../../raft/raft.js'
import { memberId, peerOf } from '../../wire/link/member-id.js'
import { ApplyLatency } from '../loop/apply-latency.js'
import { ActiveGroup } from './active-group.js'
import { GroupEventQueue } from './group-events.js'
import { Handle } from './group-handle.js'
import { groupLimits, raftOptions, tickPlan } from '../loop/options.js'
import type { Core, InitialState, MemberId, RestingMember } from '../../raft/types.js'
import type { Resting } from '../loop/rest-timer.js'
import type { GroupHost } from './group-host.js'
import type { GroupInit } from '../loop/options.js'
import type { PeerGroup } from '../loop/peers.js'

/**
 * One group on this node, from its opening to its end.
 *
 * The {@link ActiveGroup} that does the work exists only while there is some. A group that has been quiet for a while rests: only its
 * {@link RestingMember} and its counters stay in memory. The next message, call or loss of a member makes a new one, without any I/O.
 */
export class HostedGroup implements PeerGroup, Resting {
  readonly self: MemberId
  readonly handle: Handle
  readonly events = new GroupEventQueue()
  readonly latency = new ApplyLatency()
  readonly counters = {
    strangers: 0, proposals: 0, applied: 0, reads: 0, elections: 0, leaderChanges: 0, snapshotsTaken: 0, snapshotsInstalled: 0
  }

  #group: ActiveGroup | undefined
  #resting: RestingMember | undefined

  constructor (private readonly host: GroupHost, readonly init: GroupInit, readonly clusterId: Uint8Array, incarnation: string) {
    this.self = memberId(init.peerId, incarnation)
    this.handle = new Handle(this, host)
  }

  /** Starts to work with the state that storage has loaded. */
  start (initial: InitialState): void { this.#group = this.#makeGroup(this.#makeCore(initial)) }

  /** The working group. It is made if the group rests. */
  get group (): ActiveGroup { return this.#group ?? this.#wake() }

  get failure (): Error | undefined { return this.#group?.failure }
  get ended (): boolean { return this.#group?.ended === true }
  get isResting (): boolean { return this.#resting !== undefined }
  get isLeading (): boolean {
    return this.#resting === undefined ? this.group.core.role === 'leader' : this.#resting.rest.leading !== undefined
  }

  get leader (): MemberId | undefined { return this.#resting?.rest.leader ?? this.group.leader }

  /** Reads the state of the core, without an end to the rest. */
  peek<T> (read: (core: Core) => T): T { return read(this.#resting === undefined ? this.group.core : this.#makeCore(this.#resting)) }

  membersAt (peer: string): MemberId[] {
    if (this.#resting === undefined) return this.group.membersAt(peer)
    const { configuration } = this.#resting.configurations[this.#resting.configurations.length - 1]
    return membersOf(configuration).filter(member => peerOf(member) === peer)
  }

  // A link between two followers means nothing to them. Most groups of a node return here when a peer dies or comes back.
  peerUp (member: MemberId): void { if (this.isLeading) this.group.peerUp(member) }
  peerDown (member: MemberId): void { if (this.isLeading || this.leader === member) this.group.peerDown(member) }

  rest (): boolean {
    const resting = this.#group?.rest()
    if (resting === undefined) return this.ended
    this.#resting = resting
    this.#group = undefined
    return true
  }

  #wake (): ActiveGroup {
    const group = this.#group = this.#makeGroup(this.#makeCore(this.#resting as RestingMember))
    this.#resting = undefined
    // The call that has woken the group may need no tick. Nothing else would let it rest again then.
    this.host.restTimer.begin(this)
    return group
  }

  #makeCore (state: InitialState | RestingMember): Core {
    const { host: { random }, init, self } = this
    return new Raft(raftOptions(self, tickPlan(init.timings), init, groupLimits(init), random), state)
  }

  #makeGroup (core: Core): ActiveGroup {
    return new ActiveGroup(this.host, { owner: this, core, plan: tickPlan(this.init.timings), limits: groupLimits(this.init) })
  }
}
