/** The laws of locks, semaphores, elections, barriers, leases and sessions. */
import * as fc from 'fast-check'
import { barrierSteps, openGate, ROUND, takePart } from './locks/barriers.js'
import { checkLeases, leaseSteps } from './locks/leases.js'
import { Ledger, program, PROGRAMS } from './locks/ledger.js'
import { checkHolders, PLACES, queueUp, turnSteps, waitForTurn } from './locks/turns.js'
import { runLaws } from './support/run-laws.js'
import { often, step } from './support/steps.js'
import type { World } from './support/world.js'

/** Longer than any lease of a run can outlive its holder, in ms. */
const PATIENCE_MS = 120_000

/** Waits until every program reaches the group. */
async function reachAll (world: World): Promise<void> {
  for (let i = 0; i < PROGRAMS; i++) {
    const responds = async (): Promise<boolean> => await world.handle(i).set('reached', '').then(() => true, (error: unknown) => {
      if (!(error instanceof world.raftmesh.RaftMeshError)) throw error
      return false
    })
    if (!await world.clock.until(responds, PATIENCE_MS)) throw new Error(`Program ${i} does not reach the group after a fault`)
  }
}

const faultSteps = [
  ...often(3, step('sleep', fc.constantFrom(300, 1_500, 4_000), async (ledger: Ledger, world, ms) => {
    const isCalm = ledger.calm()
    const live = ledger.live().filter(({ ttl }) => ledger.now - ledger.lastFaultAt > ttl)
    await world.sleep(ms)
    world.check('time', !isCalm() || live.every(({ held }) => !held.signal.aborted), 'a holder has lost its turn without a cause')
  })),

  step('change the leader', fc.constant(undefined), async (ledger: Ledger, world) => {
    await ledger.fault(async () => {
      await world.changeLeader()
      await reachAll(world)
    })
  }),

  ...often(2, step('cut a program off', fc.record({ program, ms: fc.constantFrom(500, 4_000, 12_000), place: fc.constantFrom(...PLACES) }),
    async (ledger: Ledger, world, { program, ms, place }) => {
      await ledger.fault(async () => {
        const cut = world.cutOff(program)
        for (const each of [program, program + 1]) queueUp(ledger, world.handle(each), place, { ttl: 3_000 })
        await world.sleep(ms)
        cut[Symbol.dispose]()
        await reachAll(world)
      })
    })),

  step('restart', fc.constantFrom(0, 60_000), async (ledger: Ledger, world, downMs) => {
    await ledger.fault(async () => { await world.restart(downMs) })
  }),

  step('back up', fc.constant(undefined), async (ledger: Ledger, world) => {
    ledger.backup = { pieces: await world.backup(), isGateClosed: ledger.gate.isClosed, counter: { ...ledger.counter } }
  }),

  step('restore', fc.constantFrom(0, 60_000), async (ledger: Ledger, world, downMs) => {
    const { pieces, isGateClosed, counter } = ledger.backup as NonNullable<Ledger['backup']>
    await ledger.fault(async () => { await world.restore(pieces, downMs) })
    ledger.gate.isClosed = isGateClosed
    ledger.counter = { ...counter }
    ledger.leased = []
  }, ledger => ledger.backup !== undefined)
]

/** Ends all calls and holders. What was only given up must leave no trace that blocks anybody. */
async function end (ledger: Ledger, world: World): Promise<void> {
  const handle = world.handle()
  await checkHolders(ledger, world, handle)
  await checkLeases(ledger, world, handle)
  await openGate(ledger, world, handle)
  for (const { abort } of ledger.calls) abort.abort()
  world.check('time', await world.clock.until(() => ledger.calls.every(({ isOver }) => isOver), PATIENCE_MS), 'an aborted call goes on')
  await Promise.all(ledger.live().map(async ({ release }) => { await release() }))
  for (const place of PLACES) {
    const turns = Array.from({ length: Math.min(place.permits, 2) }, async () => await waitForTurn(handle, place, { wait: PATIENCE_MS }))
    const blocked = (await Promise.allSettled(turns)).find(({ status }) => status === 'rejected')
    world.check('nothing vanishes', blocked === undefined, () => `nobody holds the ${place.kind}, but: ${(blocked as PromiseRejectedResult).reason}`)
  }
  const { entered } = ledger.rounds
  for (let i = 0; i < ROUND; i++) takePart(ledger, world, world.handle(i), {})
  const hasStarted = await world.clock.until(() => ledger.rounds.entered === entered + ROUND, PATIENCE_MS)
  world.check('nothing vanishes', hasStarted, 'enough participants wait, and no round starts')
}

await runLaws({
  seeds: 3,
  maxSteps: 50,
  setting: fc.record({ members: fc.constantFrom(1, 1, 3) }),
  layout: ({ members }) => ({ members, programs: PROGRAMS }),
  begin: world => new Ledger(world),
  steps: [...turnSteps, ...leaseSteps, ...barrierSteps, ...faultSteps],
  end,
  close: ledger => { for (const { abort } of ledger.calls) abort.abort() }
})
