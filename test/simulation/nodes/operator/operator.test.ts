import { afterEach, describe, expect, it, vi } from 'vitest'
import { GroupUptime } from '../../../../src/node/merge/group-uptime.js'
import { inMacrotask } from '../drain.js'
import { runOperator } from './run.js'
import type { Act, OperatorPlan, Recovery } from './plan.js'

const DEPLOYMENT = { voters: 3, learners: 0, hasKey: false, hasOnSplit: false, clocksDiffer: true }
const NEEDED: Recovery = {
  kind: 'recovery', source: 'learner', outage: 'crash', hasSurvivors: false, loses: 'none', starts: 'first', isCutOff: true, insists: false,
  again: 'no', isIdle: false, returnGapMs: 0, meanwhile: []
}

async function run (act: Act, plan: Partial<OperatorPlan> = {}, seed = 1): Promise<number> {
  return (await inMacrotask(() => runOperator(seed, { ...DEPLOYMENT, ...plan, acts: [act] }))).acknowledged
}

afterEach(() => { vi.restoreAllMocks() })

describe('old nodes and clients join a recovered group by themselves', () => {
  it.each<[string, Partial<Recovery>, Partial<OperatorPlan>?]>([
    ['the voters return, and elect a leader first', {}],
    ['the voters return 12 s apart', { returnGapMs: 12_000, isCutOff: false }],
    ['the only voter returns', {}, { voters: 1 }],
    ['the voters only idle for more than a minute', { isIdle: true, meanwhile: ['long-wait'] }, { clocksDiffer: false }],
    ['frozen voters get messages long after they were sent', { outage: 'freeze', hasSurvivors: true, returnGapMs: 12_000 }, { learners: 1 }]
  ])('if %s', async (_, act, plan) => { expect(await run({ ...NEEDED, ...act }, plan)).toBeGreaterThan(0) })
})

describe('a group that has gone on keeps its work', () => {
  it.each<[string, Recovery['meanwhile'], Array<'addResponse' | 'store'>]>([
    ['store their record', ['long-wait', 'crash-of-all'], ['store']]
  ])('only because its members %s', async (_, meanwhile, methods) => {
    await run({ ...NEEDED, meanwhile })
    for (const method of methods) vi.spyOn(GroupUptime.prototype, method).mockReturnValue()
    await expect(run({ ...NEEDED, meanwhile })).rejects.toThrow(/^no automatic step drops the work/)
  })
})
