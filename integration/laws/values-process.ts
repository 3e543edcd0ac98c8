/** The laws for the JSON views: same value, order and whole. */
import * as fc from 'fast-check'
import { runLaws } from './support/run-laws.js'
import { often, step } from './support/steps.js'
import { keySteps } from './values/key-steps.js'
import { Ledger } from './values/ledger.js'
import { orderSteps } from './values/order-steps.js'
import { recipeSteps } from './values/recipe-steps.js'

await runLaws({
  seeds: 3,
  setting: fc.record({ members: fc.constantFrom(1, 1, 1, 3) }),
  layout: ({ members }) => ({ members, programs: 2 }),
  begin: world => new Ledger(world),
  steps: [
    ...often(2, ...keySteps, ...recipeSteps, ...orderSteps),
    step('sleep', fc.nat(2_000), async (_: Ledger, world, ms) => { await world.sleep(ms) }),
    step('restart', fc.nat(600_000), async (_: Ledger, world, downMs) => { await world.restart(downMs) })
  ],
  maxSteps: 50,
  end: async (ledger, world) => {
    await world.sleep(10)
    for (const [key, written] of ledger.keys) ledger.checkRead('the last get', written, await ledger.view(written.kind).get(key))
  }
})
