import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { emptyRecord, pruneRecord } from '../../src/formation/pure/group-record.js'
import { MemberHealth } from '../../src/formation/pure/member-health.js'
import { planStewardship } from '../../src/formation/pure/steward-plan.js'
import { faultTolerance } from '../../src/raft/quorum.js'
import { unsafeReason, voterCount, votersAfter } from '../../src/formation/pure/voters.js'
import { stewardDefaults } from '../../src/formation/steward.js'
import { changeConfiguration, isJoint, leaveJoint, makeConfiguration } from '../../src/raft/configuration.js'
import { peerOf } from '../../src/wire/link/member-id.js'
import { statusOf } from './group.js'
import type { GroupRecord } from '../../src/formation/pure/group-record.js'
import type { Configuration, MemberId } from '../../src/raft/types.js'

const LOOK_MS = 1_000
const MINUTE = 60_000

/** Simulates a group with its steward, and nodes that start, fail, return and lose their disks. A change commits at once if it is safe. */
class Life {
  now = 0
  configuration: Configuration = makeConfiguration(['n0.0'])
  readonly alive = new Set<MemberId>(['n0.0'])
  readonly asking = new Set<MemberId>()
  private record: GroupRecord = emptyRecord
  private leader: MemberId | undefined = 'n0.0'
  private health = new MemberHealth(stewardDefaults)
  private peers = 1
  private incarnations = 0
  changes = 0

  constructor (private readonly maxVoters: number) {}

  get isLive (): boolean { return this.tolerance >= 0 }
  get tolerance (): number { return faultTolerance(this.configuration.voters, member => this.alive.has(member)) }

  start (peer = `n${this.peers++}`): void {
    const member = `${peer}.${++this.incarnations}`
    this.alive.add(member)
    this.asking.add(member)
  }

  kill (member: MemberId): void {
    this.alive.delete(member)
    this.asking.delete(member)
  }

  /** Returns whether a majority of the voters remains without this member. */
  canLose (member: MemberId): boolean {
    return faultTolerance(this.configuration.voters, other => other !== member && this.alive.has(other)) >= 0
  }

  pass (ms: number): void {
    for (const until = this.now + ms; this.now < until; this.now += LOOK_MS) this.look()
  }

  private look (): void {
    if (!this.isLive) return
    if (this.leader === undefined || !this.alive.has(this.leader) || !this.configuration.voters.includes(this.leader)) {
      this.leader = this.configuration.voters.find(voter => this.alive.has(voter))
      this.health = new MemberHealth(stewardDefaults)
    }
    const { voters, learners } = this.configuration
    const order = [this.leader as MemberId, ...voters.filter(voter => voter !== this.leader)]
    const status = statusOf({ voters: order, learners: [...learners], silent: [...voters, ...learners].filter(member => !this.alive.has(member)) })
    this.health.observe(this.now, status)
    const members = [...voters, ...learners]
    const plan = planStewardship({
      wall: this.now,
      status,
      health: this.health,
      applicants: [...this.asking].filter(member => !members.includes(member)).map(member => ({
        member, byHand: false, replaces: members.filter(old => peerOf(old) === peerOf(member) && !this.alive.has(old))
      })),
      candidates: new Set([...this.alive]),
      record: this.record,
      options: { ...stewardDefaults, maxVoters: this.maxVoters }
    })
    if (plan === undefined) return
    const after = votersAfter(this.configuration, plan.changes)
    const answers = (member: MemberId): boolean => this.alive.has(member)
    // A voter may have failed since the last check.
    if (unsafeReason({ before: voters, after, answers }) !== undefined) return
    this.changes++
    this.record = plan.record === undefined ? this.record : pruneRecord(plan.record, this.configuration, plan.changes)
    if (plan.changes.length > 0) {
      const next = changeConfiguration(this.configuration, plan.changes)
      this.configuration = isJoint(next) ? leaveJoint(next) : next
    }
    expect(this.isLive).toBe(true)
    expect(new Set(this.configuration.voters.map(peerOf)).size).toBe(this.configuration.voters.length)
  }
}

type Event = { readonly type: 'start' | 'kill' | 'wipe' | 'return', readonly which: number, readonly after: number }

const event: fc.Arbitrary<Event> = fc.record({
  type: fc.constantFrom('start', 'kill', 'wipe', 'return'), which: fc.nat(1_000), after: fc.constantFrom(0, 1_000, 5_000, 15_000, 2 * MINUTE)
})

describe('a group with a steward', () => {
  it('can always write unless it loses a majority at once, and ends with the best possible fault tolerance', async () => {
    await fc.assert(fc.property(fc.array(event, { maxLength: 60 }), fc.constantFrom(1, 3, 5, 9), (events, maxVoters) => {
      const life = new Life(maxVoters)
      const down: MemberId[] = []
      for (const { type, which, after } of events) {
        const living = [...life.alive].sort()
        const victim = living[which % living.length]
        if (type === 'start' && living.length < 12) life.start()
        else if (type === 'return' && down.length > 0) {
          const [back = ''] = down.splice(which % down.length, 1)
          // It may have been removed or replaced by a new incarnation while it was down.
          if (![...life.alive].some(member => peerOf(member) === peerOf(back))) {
            life.alive.add(back)
            if (!life.configuration.voters.includes(back) && !life.configuration.learners.includes(back)) {
              life.kill(back)
              life.start(peerOf(back))
            }
          }
        } else if (victim !== undefined && (type === 'kill' || type === 'wipe') && life.canLose(victim)) {
          life.kill(victim)
          if (type === 'wipe') life.start(peerOf(victim))
          else down.push(victim)
        }
        life.pass(after)
        expect(life.isLive).toBe(true)
      }
      life.pass(3 * MINUTE)
      const members = [...life.configuration.voters, ...life.configuration.learners]
      const alive = members.filter(member => life.alive.has(member))
      expect([...life.alive].every(member => members.includes(member))).toBe(true)
      const best = voterCount(alive.length, maxVoters)
      expect(life.tolerance).toBeGreaterThanOrEqual(faultTolerance(alive.slice(0, best), () => true))
      // The group must also stop changing.
      const { changes } = life
      life.pass(3 * MINUTE)
      expect(life.changes).toBe(changes)
    }), { numRuns: 60 })
  })
})
