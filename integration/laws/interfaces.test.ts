/** "Same value", "whole" and "no guess" through HTTP and the command line. These need real sockets, and so run in real time. */
import * as fc from 'fast-check'
import { afterAll, beforeAll, test } from 'vitest'
import { FILE_STEPS } from './interfaces/files.js'
import { Interfaces } from './interfaces/interfaces.js'
import { KEY_STEPS } from './interfaces/keys.js'
import { Ledger } from './interfaces/ledger.js'
import { sequencesOf } from './support/steps.js'

/** `LAW_SEEDS=100` runs more. */
const SEEDS = Array.from({ length: Number(process.env['LAW_SEEDS'] ?? 4) }, (_, i) => i + 1)

let all: Interfaces

beforeAll(async () => { all = await Interfaces.start() })
afterAll(async () => { await all[Symbol.asyncDispose]() })

test.for(SEEDS)('the laws hold for the interfaces with seed %i', async seed => {
  await fc.assert(fc.asyncProperty(await sequencesOf([...KEY_STEPS, ...FILE_STEPS], seed, 40), async steps => {
    await using cluster = await all.found()
    const ledger = new Ledger(cluster)
    await fc.asyncModelRun(() => ({ model: ledger, real: all }), steps)
    await ledger.checkAll('same value', 'all steps')
  }), { seed, numRuns: 1, endOnFailure: true, plugins: [fc.unbiased()] })
})
