import '../../../src/base/polyfill.js'
import { setImmediate } from 'node:timers/promises'
import { skipExplanations } from '../replay.js'
import { suites } from '../suites.js'
import { failureOf } from './protocol.js'
import type { RangeOrder, WorkerReport } from './protocol.js'

/** Runs a range of seeds, and reports the result of each. */
async function runRange ({ suite: name, from, to, stop }: RangeOrder): Promise<void> {
  const suite = suites.find(s => s.name === name)
  if (suite === undefined) throw new Error(`there is no suite '${name}'`)
  for (let seed = from; seed <= to; seed++) {
    try {
      tell({ type: 'passed', seed, result: await suite.run(seed) })
    } catch (error) {
      tell({ type: 'failed', failure: failureOf(name, seed, error) })
      if (stop) return
    }
    // A run is synchronous. Let messages leave between two runs, and notice if the parent process is gone.
    await setImmediate()
  }
}

function tell (report: WorkerReport): void {
  process.send?.(report)
}

skipExplanations()
process.on('message', (order: RangeOrder) => {
  void runRange(order).then(() => tell({ type: 'idle' }))
})
process.on('disconnect', () => process.exit(0))
// A signal may reach all processes of the group. The parent still prints a summary, and ends its workers itself.
process.on('SIGINT', () => {}).on('SIGTERM', () => {})
