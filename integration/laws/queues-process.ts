import * as fc from 'fast-check'
import { consume, consumerSteps } from './queues/consumers.js'
import { checkJsonView } from './queues/json-view.js'
import { Ledger, SLACK } from './queues/ledger.js'
import { limits, operatorSteps, setLimits } from './queues/operators.js'
import { producerSteps } from './queues/producers.js'
import { checkCounts, checkLists, checkStates, PATIENCE, queueOf, sequencesOf, settle } from './queues/views.js'
import { runLaws } from './support/run-laws.js'

await runLaws({
  seeds: 3,
  maxSteps: 80,
  setting: fc.record({ members: fc.constantFrom(1, 1, 1, 3), limits: fc.oneof(fc.constant({}), limits) }),
  layout: ({ members }) => ({ members, programs: 2 }),
  begin: async (world, setting) => {
    const ledger = new Ledger(world)
    await setLimits(ledger, world, setting.limits)
    return ledger
  },
  steps: [...producerSteps, ...consumerSteps, ...operatorSteps],
  // When nothing holds them back any more, a consumer gets all items that have not ended.
  end: async (ledger, world) => {
    await checkStates(ledger, world)
    await checkLists(ledger, world, undefined)
    const queue = queueOf(world)
    await setLimits(ledger, world, { concurrency: null, rate: null })
    await queue.resume()
    ledger.book.isPaused = false
    for (const item of ledger.in('taken')) {
      await queue.taken.ack(item.token, [item.sequence])
      ledger.done(item)
    }
    await queue.deadLetters.redrive()
    for (const item of ledger.in('dead')) ledger.retried(item)
    await queue.promoteAll()
    for (const item of ledger.queued) item.notBefore = item.dueBy = 0
    const [stop, limit] = [new AbortController(), Date.now() + PATIENCE]
    const running = consume(ledger, world, 1, { concurrency: 100, signal: stop.signal }, ['return'])
    while (ledger.queued.length > 0 && Date.now() < limit) await world.sleep(SLACK)
    stop.abort()
    await running
    world.check('nothing vanishes', ledger.queued.length === 0, `no consumer gets the items ${sequencesOf(ledger.queued).join()}`)
    await settle(ledger, world)
    await checkCounts(ledger, world)
    await checkJsonView(ledger, world)
  }
})
