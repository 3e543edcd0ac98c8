/** The steps of a gate and of a double barrier. */
import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { choice, program, SETTLE_MS, ttl } from './ledger.js'
import type { Handle, World } from '../support/world.js'
import type { Ledger } from './ledger.js'

export const ROUND = 3

/** Returns how many of `count` participants make full rounds. */
const inRounds = (count: number): number => count - count % ROUND

export async function openGate (ledger: Ledger, world: World, handle: Handle): Promise<void> {
  ledger.gate = { isClosed: false, openings: ledger.gate.openings + 1 }
  await handle.namedBarrier('gate').release({ signal: AbortSignal.timeout(60_000) })
  const havePassed = await world.clock.until(() => ledger.gateWaits.every(({ isOver }) => isOver), 60_000)
  world.check('nothing vanishes', havePassed, 'a call still waits at the open gate')
}

/** Enters the double barrier, and leaves it when the ledger says so. */
export function takePart (ledger: Ledger, world: World, handle: Handle, options: { ttl?: number }): void {
  const { rounds } = ledger
  const barrier = handle.doubleBarrier('round', ROUND)
  rounds.called++
  ledger.start('a participant', async signal => {
    const { promise: mayLeave, resolve: leave } = Promise.withResolvers<void>()
    try {
      const lost = await barrier.enter({ ...options, signal })
      world.check('time', ++rounds.entered <= inRounds(rounds.called), `${rounds.entered} of ${rounds.called} participants have entered`)
      ledger.inside.push(leave)
      for (const each of [lost, signal]) each.addEventListener('abort', () => { leave() })
      if (!lost.aborted && !signal.aborted) await mayLeave
    } finally {
      rounds.gone++
    }
    // A participant that is given up still leaves, but does not wait for the others.
    const patience = new AbortController()
    const giveUp = (): void => { setTimeout(() => { patience.abort() }, 10 * SETTLE_MS) }
    if (signal.aborted) giveUp()
    else signal.addEventListener('abort', giveUp)
    await barrier.leave({ signal: patience.signal })
    world.check('time', ++rounds.left <= inRounds(rounds.gone), `${rounds.left} participants have left, and ${rounds.gone} are done`)
  })
}

export const barrierSteps = [
  step('close the gate', program, async (ledger: Ledger, world, program) => {
    await world.handle(program).namedBarrier('gate').hold({ signal: AbortSignal.timeout(60_000) })
    ledger.gate.isClosed = true
  }),

  step('open the gate', program, async (ledger: Ledger, world, program) => { await openGate(ledger, world, world.handle(program)) }),

  step('wait at the gate', program, async (ledger: Ledger, world, program) => {
    const { isClosed, openings } = ledger.gate
    ledger.gateWaits.push(ledger.start('a wait at the gate', async signal => {
      await world.handle(program).namedBarrier('gate').wait({ signal })
      world.check('time', !isClosed || ledger.gate.openings > openings, 'a call has passed the closed gate')
    }))
    await world.sleep(SETTLE_MS)
  }),

  ...often(2, step('enter the double barrier', fc.record({ program, count: fc.constantFrom(1, 2, 7), options: someOf({ ttl }) }),
    async (ledger: Ledger, world, { program, count, options }) => {
      for (let i = 0; i < count; i++) takePart(ledger, world, world.handle(program + i), options)
      await world.sleep(SETTLE_MS)
    })),

  ...often(2, step('leave the double barrier', choice, async (ledger: Ledger, world, choice) => {
    for (const leave of ledger.inside.splice(choice % ledger.inside.length, 2)) leave()
    await world.sleep(SETTLE_MS)
  }, ledger => ledger.inside.length > 0))
]
