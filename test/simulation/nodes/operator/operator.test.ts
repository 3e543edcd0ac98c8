import { afterEach, describe, expect, it, vi } from 'vitest'
import { ProcessPauses } from '../../../../src/health/process-pauses.js'
import { GroupUptime } from '../../../../src/recovery/merge/group-uptime.js'
import { inMacrotask } from '../drain.js'
import { findingClient } from '../finding-client.js'
import { NAME, OperatorWorld, SETTLE_MS } from './operator-world.js'
import { Operator } from './operator.js'
import { runOperator } from './run.js'
import type { Client } from '../../../../src/api/api.js'
import type { Act, OperatorPlan, Recovery } from './plan.js'

const DEPLOYMENT = { voters: 3, learners: 0, hasKey: false, hasOnSplit: false, removesSoon: false, meetsRoughly: false, clocksDiffer: true }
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
    ['the voters idle for more than a minute, and remove the recovered node', { isIdle: true, meanwhile: ['long-wait'] }, { clocksDiffer: false, removesSoon: true }],
    ['frozen voters get messages long after they were sent', { outage: 'freeze', hasSurvivors: true, returnGapMs: 12_000 }, { learners: 1 }]
  ])('if %s', async (_, act, plan) => { expect(await run({ ...NEEDED, ...act }, plan)).toBeGreaterThan(0) })

  it('only because frozen voters notice their pause', async () => {
    vi.spyOn(ProcessPauses.prototype, 'list', 'get').mockReturnValue([])
    await expect(run({ ...NEEDED, outage: 'freeze' })).rejects.toThrow(/^old nodes and clients join/)
  })
})

// The promises allow the loss of the first minute, so no oracle sees these cases.
it.each<[string, Partial<Recovery>]>([
  ['it was working during the recovery, and its members crash in turn', { source: 'voter', outage: 'none', meanwhile: ['rolling-crash'] }],
  ['it was working during the recovery, and all its members crash', { outage: 'none', meanwhile: ['crash-of-all'] }],
  ['the recovered node finds it at work', { starts: 'late', isCutOff: false }]
])('no node leaves the old group by itself if %s', async (_, act) => {
  const moves = await inMacrotask(() => {
    const world = new OperatorWorld(1, { ...DEPLOYMENT, acts: [{ ...NEEDED, ...act }] }, {})
    new Operator(world).run()
    return world.history.allMoves.map(({ node }) => node.name)
  })
  expect(moves).toEqual([])
})

describe('a group that has gone on keeps its work', () => {
  it.each<[string, Recovery['meanwhile'], Array<'addResponse' | 'store'>]>([
    ['pass on their record', ['long-wait', 'rolling-crash'], ['addResponse', 'store']],
    ['store their record', ['long-wait', 'crash-of-all'], ['store']]
  ])('only because its members %s', async (_, meanwhile, methods) => {
    await run({ ...NEEDED, meanwhile })
    for (const method of methods) vi.spyOn(GroupUptime.prototype, method).mockReturnValue()
    await expect(run({ ...NEEDED, meanwhile })).rejects.toThrow(/^no automatic step drops the work/)
  })
})

it.each<[string, (client: Client) => Promise<unknown>]>([
  ['write', async client => await client.set('key', 'x')],
  ['read', async client => await client.get('key')]
])('a %s that waits on a member is not served by the group to which that member moves, unless the client has followed', async (_, call) => {
  const { servedIn, recovered } = await inMacrotask(() => {
    const world = new OperatorWorld(1, { ...DEPLOYMENT, acts: [] }, {})
    const [lost, survivor, source, machine] = [world.machine(), world.machine('learner'), world.machine('learner'), world.clients[0]]
    world.startAndWait(lost, { bootstrap: { mode: 'force' } })
    for (const node of [survivor, source]) world.startAndWait(node)
    machine.start()
    const client = findingClient(machine, machine.shared, NAME, { timeouts: { request: SETTLE_MS, attempt: SETTLE_MS } })
    world.await('the client finds its group', SETTLE_MS, async () => await client.set('key', 'x'))
    world.pass(2_000)
    for (const node of [lost, source]) node.crash()
    world.pass(8_000)
    const recovered = world.recover(source)
    world.cutOff([source], false)
    world.startAndWait(source)
    world.scheduler.after(500, () => { world.connect(source, survivor) })
    return { recovered, servedIn: world.await('the call ends', SETTLE_MS, async () => await call(client).then(() => client.clusterId)) }
  })
  expect(servedIn).toBe(recovered)
})
