import { beforeEach, describe, expect, it } from 'vitest'
import { GroupHealth } from '../../../src/member/membership/group-health.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { GroupSafety } from '../../../src/base/group-safety.js'

const HOUR = 3_600_000
const safety = (faultTolerance: number, ...faults: string[]): GroupSafety => ({ faultTolerance, faults })
let clock: ManualClock
let sent: string[]
let failures: number
let answer: number | undefined
let health: GroupHealth

beforeEach(() => {
  clock = new ManualClock()
  sent = []
  failures = 0
  answer = 1
  const request = async (): Promise<void> => { if (failures-- > 0) throw new Error('the connection closed') }
  health = new GroupHealth({
    mustAsk: () => false,
    clock,
    random: () => 1,
    tell: async (peer, { faultTolerance }) => {
      await request()
      sent.push(`${peer} ${faultTolerance}`)
    },
    ask: async () => {
      await request()
      return answer === undefined ? undefined : safety(answer)
    }
  })
})

describe('the number of voters that may fail', () => {
  it('is sent to the members that do not have it yet, and causes no timer', async () => {
    health.measured(safety(1), ['b', 'c'])
    await settle()
    health.measured(safety(1), ['b', 'c'])
    await settle()
    expect([sent, clock.pending]).toEqual([['b 1', 'c 1'], 0])
    health.measured(safety(0), ['b'])
    await settle()
    health.measured(safety(0), ['b', 'c'])
    await settle()
    expect(sent).toEqual(['b 1', 'c 1', 'b 0', 'c 0'])
  })

  it('is sent again when only its reason has changed', async () => {
    for (const fault of ['c does not answer', 'c does not answer', 'c is stalled']) health.measured(safety(0, fault), ['b'])
    await settle()
    expect(sent).toEqual(['b 0', 'b 0'])
  })

  it('is sent again after a failure, because a quiet group does not measure it again', async () => {
    failures = 2
    health.measured(safety(0), ['b'])
    await clock.advance(20_000)
    expect([sent, clock.pending]).toEqual([['b 0'], 0])
  })

  it('is forgotten by a leader that steps down, and sent again when it is elected again', async () => {
    for (let term = 1; term <= 2; term++) {
      health.follow(undefined, true)
      health.measured(safety(1), ['b'])
      await settle()
      health.follow(undefined, false)
      expect(health.safety?.faultTolerance).toBeUndefined()
    }
    expect(sent).toEqual(['b 1', 'b 1'])
  })

  it('is requested until the leader knows it', async () => {
    failures = 1
    answer = undefined
    health.follow('a')
    await clock.advance(10_000)
    expect(health.safety?.faultTolerance).toBeUndefined()
    answer = 1
    await clock.advance(30_000)
    expect([health.safety?.faultTolerance, clock.pending]).toEqual([1, 0])
  })

  it('is not sent any more by a member that follows another leader or has closed', async () => {
    failures = Infinity
    health.measured(safety(0), ['b'])
    await settle()
    health.follow('c')
    health.heard('c', safety(1))
    await clock.advance(HOUR)
    expect(clock.pending).toBe(0)
    health.follow(undefined)
    health.measured(safety(0), ['b'])
    health.close()
    await clock.advance(HOUR)
    expect([sent, clock.pending]).toEqual([[], 0])
  })
})
