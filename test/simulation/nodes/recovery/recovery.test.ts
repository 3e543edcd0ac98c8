import { afterEach, describe, expect, it, vi } from 'vitest'
import { ProcessPauses } from '../../../../src/node/context/process-pauses.js'
import { GroupUptime } from '../../../../src/node/merge/group-uptime.js'
import { inMacrotask } from '../drain.js'
import { runRecovery } from './run.js'
import type { RecoveryPlan } from './plan.js'

const NEEDED: RecoveryPlan = {
  voters: 3, learners: 1, source: 'learner', outage: 'crash', hasSurvivors: false, losesDisks: false, returnGapMs: 0, meetsLate: true, meanwhile: []
}
const run = async (plan: Partial<RecoveryPlan>): Promise<number> => (await inMacrotask(() => runRecovery(1, { ...NEEDED, ...plan }))).acknowledged

describe('a recovery ends as the manual predicts', () => {
  afterEach(() => { vi.restoreAllMocks() })

  it.each<[string, Partial<RecoveryPlan>]>([
    ['the voters return, and elect a leader first', {}],
    ['the voters return 15 s apart', { returnGapMs: 15_000, meetsLate: false }],
    ['the only voter returns', { voters: 1 }],
    ['the voters remove the recovered node before they meet it', { meanwhile: ['removal'] }],
    ['the disk is a retired one, and the voters return one by one', { source: 'retired', returnGapMs: 15_000, meetsLate: false }]
  ])('if %s', async (_, plan) => { expect(await run(plan)).toBeGreaterThan(0) })

  it('if frozen voters get messages long after they were sent', async () => {
    const plan = { learners: 2, outage: 'freeze', hasSurvivors: true, returnGapMs: 15_000 } as const
    expect((await inMacrotask(() => runRecovery(15, { ...NEEDED, ...plan }))).acknowledged).toBeGreaterThan(0)
  })

  it.each<[string, Partial<RecoveryPlan>, () => void, RegExp]>([
    ['frozen voters notice their pause', { outage: 'freeze' }, () => { vi.spyOn(ProcessPauses.prototype, 'list', 'get').mockReturnValue([]) }, /^a recovery ends in one group/],
    ['members pass on that the group was working', { source: 'voter', outage: undefined, meanwhile: ['rolling-crash'] }, () => {
      for (const method of ['addResponse', 'store'] as const) vi.spyOn(GroupUptime.prototype, method).mockReturnValue()
    }, /^a (group that was at work|split is loud)/],
    ['members store their record after writes', { outage: undefined, meanwhile: ['crash-of-all'] }, () => {
      vi.spyOn(GroupUptime.prototype, 'noteWork').mockReturnValue()
    }, /^a (group that was at work|split is loud)/],
    ['members store that the group was working', { outage: undefined, meanwhile: ['restart-of-all'] }, () => {
      vi.spyOn(GroupUptime.prototype, 'store').mockReturnValue()
    }, /^a (group that was at work|split is loud)/]
  ])('only because %s', async (_, plan, sabotage, violation) => {
    await run(plan)
    sabotage()
    await expect(run(plan)).rejects.toThrow(violation)
  })
})
