import * as fc from 'fast-check'
import { Ledger } from './cron/ledger.js'
import { addDrawn, job, settle, steps, work } from './cron/steps.js'
import { runLaws } from './support/run-laws.js'

await runLaws({
  seeds: 3,
  setting: fc.record({ members: fc.constantFrom(1, 1, 1, 1, 3), job, workers: fc.array(work, { maxLength: 2 }) }),
  layout: ({ members }) => ({ members, programs: 2 }),
  begin: async (world, { job, workers }) => {
    const ledger = new Ledger(world)
    for (const work of workers) await ledger.startWorker(work)
    await addDrawn(ledger, world, 'a', job)
    return ledger
  },
  steps,
  maxSteps: 30,
  end: async (ledger, world) => {
    ledger.reconnect()
    for (const life of ledger.jobs.values()) await settle(life, world, ledger)
  },
  close: async ledger => { await ledger.abortWorkers() },
  limitMs: 7 * 24 * 3_600_000
})
