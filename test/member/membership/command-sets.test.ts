import { beforeEach, describe, expect, it } from 'vitest'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { MembershipError, UnavailableError } from '../../../src/errors.js'
import { CommandSets } from '../../../src/member/membership/command-sets.js'
import { statusOf } from '../../formation/group.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { RaftStatus } from '../../../src/raft/types.js'

let clock: ManualClock
let status: RaftStatus
let told: string[]
/** The failures of the next requests, in order. A `lost` request never gets a response. */
let refusals: Array<Error | 'lost'>
let turnMs: number

beforeEach(() => {
  clock = new ManualClock()
  status = statusOf({ voters: ['A.1', 'B.1', 'C.1'], learners: ['L.1'] })
  told = []
  refusals = []
  turnMs = 0
})

function on (self: string): CommandSets {
  const sets = new CommandSets({
    clock,
    commandSet: COMMAND_SET,
    random: () => 1,
    log: Object.assign(() => {}, { error: () => {} }),
    takeTurn: () => turnMs,
    member: { get leading () { return status.leader === self }, configurationSettled: async () => status },
    group: {
      self,
      namespace: '/raft/test',
      closed: false,
      status: () => status,
      changeMembers: async (_changes, { commandSet, expectedIndex } = {}) => {
        expect(expectedIndex).toBe(status.configurationIndex)
        status = { ...status, configuration: { ...status.configuration, commandSet } }
        return status.configurationIndex
      }
    },
    tell: async (leader, { incarnation, commandSet }) => {
      told.push(`${leader} ${incarnation} ${commandSet}`)
      const refusal = refusals.shift()
      if (refusal === 'lost') await new Promise(() => {})
      else if (refusal !== undefined) throw refusal
    }
  })
  sets.changed()
  return sets
}

describe('the leader', () => {
  it('requires the new set only when every member has told it, learners too', async () => {
    const sets = on('A.1')
    for (const member of ['B.1', 'C.1']) sets.heard(member, COMMAND_SET)
    await clock.advance(60_000)
    expect(status.configuration.commandSet).toBeUndefined()
    await expect(sets.require(COMMAND_SET, 'verify')).rejects.toThrow(/^verify needs a newer version .*: L\. Upgrade/)
    sets.heard('L.1', COMMAND_SET + 1)
    await clock.advance(0)
    expect(status.configuration.commandSet).toBe(COMMAND_SET)
  })

  it('does not count what an earlier incarnation or a stranger has told', async () => {
    const sets = on('A.1')
    for (const member of ['B.1', 'C.1']) sets.heard(member, COMMAND_SET)
    expect(() => { sets.heard('C.2', COMMAND_SET) }).toThrow(MembershipError)
    await clock.advance(0)
    status = statusOf({ voters: ['A.1', 'B.1', 'C.2'] })
    sets.changed()
    await clock.advance(0)
    expect(sets.lacking(COMMAND_SET)).toEqual(['C'])
    expect(status.configuration.commandSet).toBeUndefined()
  })

  it('goes on when the old member is removed', async () => {
    const sets = on('A.1')
    for (const member of ['B.1', 'C.1']) sets.heard(member, COMMAND_SET)
    status = statusOf({ voters: ['A.1', 'B.1', 'C.1'] })
    sets.changed()
    await clock.advance(0)
    expect(status.configuration.commandSet).toBe(COMMAND_SET)
  })

  it('waits for the turn of its group, unless a feature needs the set', async () => {
    turnMs = 5_000
    status = statusOf({ voters: ['A.1'] })
    const sets = on('A.1')
    await clock.advance(4_000)
    expect(status.configuration.commandSet).toBeUndefined()
    await sets.require(COMMAND_SET, 'verify')
    expect(status.configuration.commandSet).toBe(COMMAND_SET)
  })
})

describe('a follower', () => {
  it('tells each leader once, and again only after a failure', async () => {
    refusals = [new UnavailableError('no response')]
    const sets = on('B.1')
    await clock.advance(60_000)
    sets.changed()
    await clock.advance(60_000)
    expect(told).toEqual([`A 1 ${COMMAND_SET}`, `A 1 ${COMMAND_SET}`])
    status = { ...status, leader: 'C.1', term: 3 }
    sets.changed()
    await clock.advance(0)
    expect(told.slice(2)).toEqual([`C 1 ${COMMAND_SET}`])
    expect(clock.pending).toBe(0)
  })

  it('tells again without waiting for a lost request', async () => {
    refusals = ['lost']
    const sets = on('B.1')
    sets.changed()
    await clock.advance(0)
    expect(told).toHaveLength(1)
    await clock.advance(1_000)
    expect(told).toHaveLength(2)
    expect(clock.pending).toBe(0)
  })

  it('tells a new leader at once, although the old one has not responded', async () => {
    refusals = ['lost']
    const sets = on('B.1')
    status = { ...status, leader: 'C.1', term: 3 }
    sets.changed()
    await clock.advance(0)
    expect(told).toEqual([`A 1 ${COMMAND_SET}`, `C 1 ${COMMAND_SET}`])
  })

  it('begins with short pauses again after an outage', async () => {
    refusals = Array.from({ length: 100 }, () => new UnavailableError('no response'))
    const sets = on('B.1')
    await clock.advance(300_000)
    refusals = [new UnavailableError('no response')]
    told = []
    for (const leader of [undefined, 'A.1']) {
      status = { ...status, leader }
      sets.changed()
      await clock.advance(0)
    }
    await clock.advance(1_000)
    expect(told).toHaveLength(2)
  })

  it('tells the same leader again after it was removed and added', async () => {
    const sets = on('B.1')
    for (const voters of [['A.1', 'C.1'], ['A.1', 'B.1', 'C.1']]) {
      await clock.advance(0)
      status = statusOf({ voters })
      sets.changed()
    }
    await clock.advance(0)
    expect(told).toHaveLength(2)
  })
})
