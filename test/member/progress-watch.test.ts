import { expect, it, vi } from 'vitest'
import { ProgressWatch } from '../../src/member/progress-watch.js'
import { ManualClock } from '../node/support/manual-clock.js'
import type { CatchUpProgress } from '../../src/base/catch-up-progress.js'
import type { ProgressWatchInit } from '../../src/member/progress-watch.js'

const BUILDING: CatchUpProgress = { phase: 'building', done: 5 }
const RECEIVING: CatchUpProgress = { phase: 'receiving', done: 1, total: 4 }

/** A member whose leader has 100 entries, and sees it as `seen`. */
class Member {
  readonly clock = new ManualClock()
  readonly status = { leader: 'leader.1', applied: 0, configuration: { voters: [] as string[], outgoing: [], learners: [] } }
  snapshot: CatchUpProgress | undefined
  readonly statsOf = vi.fn<ProgressWatchInit['statsOf']>()
  readonly watch: ProgressWatch

  constructor (seen: { state: string, catchUp?: CatchUpProgress }) {
    this.statsOf.mockResolvedValue({ commitIndex: 100, progress: [{ peer: 'self', match: 0, active: true, ...seen }] })
    const group = { self: 'self.1', confirmedReadIndex: 0, status: () => this.status, snapshotProgressOf: () => this.snapshot }
    this.watch = new ProgressWatch({ group, clock: this.clock, log: () => {}, statsOf: this.statsOf } as unknown as ProgressWatchInit)
    this.watch.changed()
  }

  async wait (seconds: number): Promise<void> {
    await this.clock.advance(0)
    for (let i = 0; i < seconds; i++) await this.clock.advance(1_000)
  }
}

it('says that the member waits if the leader reports no build', async () => {
  const member = new Member({ state: 'snapshot' })
  await member.wait(2)
  expect(member.watch.progress).toEqual({ phase: 'waiting', done: 0 })
})

it('drops the report of the leader as soon as the member moves', async () => {
  const member = new Member({ state: 'snapshot', catchUp: BUILDING })
  await member.wait(2)
  expect(member.watch.progress).toEqual(BUILDING)
  member.snapshot = RECEIVING
  expect(member.watch.progress).toEqual(RECEIVING)
  member.snapshot = undefined
  member.status.applied = 90
  expect(member.watch.progress).toEqual({ phase: 'applying', done: 90, total: 100 })
  member.status.applied = 100
  expect(member.watch.progress).toBeUndefined()
})

it('shows the build of a new leader in place of a broken transfer', async () => {
  const member = new Member({ state: 'snapshot', catchUp: BUILDING })
  member.snapshot = RECEIVING
  await member.wait(2)
  expect(member.watch.progress).toEqual(BUILDING)
})

it('sends no request for a member that is not known to be behind, and few for one that stands still without a snapshot', async () => {
  const [current, stuck] = [new Member({ state: 'replicate' }), new Member({ state: 'probe' })]
  current.status.configuration.voters.push('self.1')
  for (const member of [current, stuck]) await member.wait(60)
  expect(current.statsOf).not.toHaveBeenCalled()
  expect(stuck.statsOf.mock.calls.length).toBeGreaterThan(1)
  expect(stuck.statsOf.mock.calls.length).toBeLessThan(8)
})
