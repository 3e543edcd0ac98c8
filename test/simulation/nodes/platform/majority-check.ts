import { statusOf } from './fleet.js'
import { isMajority } from '../everyday/majority.js'
import type { Fleet } from './fleet.js'
import type { EverydayWorld } from '../everyday/everyday-world.js'
import type { Configuration } from '../../../../src/raft/types.js'

const LOOK_MS = 100
/** Longest election: a voter waits for up to two election timeouts, and once more after a split vote. */
const ELECTION_MS = 6_500

/** Checks that a leader with a majority exists, except during an election. It sends nothing, so an idle group stays idle. */
export class MajorityCheck {
  /** If false, faults may cost the majority. */
  isOn = false
  /** Set after a stop of all nodes, until a majority of the last voters is back. */
  awaitsVoters = false
  /** The last time at which the group did not have to work. */
  excusedAt = 0
  private heldAt = 0

  /** `fewest`: the smallest number of running members with which the group must work. */
  constructor (private readonly world: EverydayWorld, private readonly fleet: Fleet, private readonly fewest: number) {}

  /** Checks from now until the end of the run. */
  start (): void {
    const { world } = this
    const { now } = world.scheduler
    if (this.awaitsVoters && this.areVotersBack()) this.awaitsVoters = false
    const isOwed = world.people.expectsService = this.isOn && !this.awaitsVoters && this.runningMembers() >= this.fewest
    if (!isOwed) this.excusedAt = now
    if (!isOwed || this.isLed()) this.heldAt = now
    if (now - this.heldAt > ELECTION_MS) world.fail('a deploy keeps the majority', `no leader has had a majority for ${ELECTION_MS} ms: ${world.describe()}`)
    world.scheduler.after(LOOK_MS, () => { this.start() })
  }

  private runningMembers (): number {
    const members = new Set(this.fleet.membersIn(this.fleet.configuration))
    return this.fleet.running.filter(node => members.has(node)).length
  }

  private isLed (): boolean {
    return this.world.nodes.map(statusOf).some(status => status?.role === 'leader' && this.hasMajority(status.configuration))
  }

  /** A change that was not committed before the stop counts too, because it is in force as soon as it is in a log. */
  private areVotersBack (): boolean {
    const known = this.fleet.running.flatMap(node => statusOf(node) ?? [])
    const newest = known.toSorted((a, b) => b.configurationIndex - a.configurationIndex).at(0)
    return newest !== undefined && this.hasMajority(newest.configuration) && this.hasMajority(this.fleet.configuration)
  }

  private hasMajority ({ voters, outgoing }: Configuration): boolean {
    return isMajority([voters, outgoing], member => this.fleet.nodeOf(member).up, () => true)
  }
}
