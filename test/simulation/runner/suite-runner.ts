import type { PastFault } from '../past-faults.js'
import type { Suite } from '../suites.js'
import { LAST_SEED } from './arguments.js'
import type { RunnerOptions } from './arguments.js'
import { Budget } from './budget.js'
import { Progress } from './progress.js'
import { firstLine, replayLine } from './protocol.js'
import { runRange } from './run-range.js'
import type { Workers } from './run-range.js'
import { duration, Totals } from './totals.js'

type SuiteLimits = Omit<Suite, 'run'>

/** Runs suites in workers, and prints their results. */
export class SuiteRunner {
  private failures = 0

  constructor (private readonly workers: Workers, private readonly stop: AbortSignal, private readonly print: (line: string) => void) {}

  get hasFailed (): boolean { return this.failures > 0 }

  /** Runs a fixed number of seeds in each suite. */
  async runSeeds (suites: readonly SuiteLimits[], { from, seeds: asked, long, keepGoing }: RunnerOptions): Promise<void> {
    for (const { name: suite, seeds: usual, longSeeds, hangMs } of suites) {
      if (this.stop.aborted || (this.hasFailed && !keepGoing)) break
      const seeds = asked ?? (long || usual === 0 ? longSeeds : usual)
      const totals = new Totals()
      const progress = new Progress(suite, seeds, totals)
      await runRange({ suite, from, seeds, keepGoing, hangMs }, this.workers, totals, this.stop)
      progress.end()
      this.summarise(`${suite}: ${totals.seeds < seeds ? `${totals.seeds} of ${seeds} seeds from ${from}` : `seeds ${from} to ${from + seeds - 1}`}`, totals)
    }
  }

  /** Runs the seeds of past faults, and shares the rest of the time among the suites. A failure ends only its own suite. */
  async runFor (minutes: number, suites: readonly SuiteLimits[], pastFaults: readonly PastFault[], { from, keepGoing }: RunnerOptions, now?: () => number): Promise<void> {
    const budget = new Budget(minutes * 60_000, suites.map(({ share }) => share), now)
    this.print(`Each suite begins at seed ${from}. To repeat these seeds, add --from ${from}`)
    await this.runPastFaults(suites, pastFaults)
    for (const { name: suite, share, hangMs } of suites) {
      if (this.stop.aborted) break
      const totals = new Totals()
      await runRange({ suite, from, seeds: LAST_SEED - from + 1, isOver: budget.turn(share), keepGoing, hangMs }, this.workers, totals, this.stop)
      this.summarise(`${suite}: ${totals.seeds} seeds from ${from}`, totals)
    }
  }

  private async runPastFaults (suites: readonly SuiteLimits[], pastFaults: readonly PastFault[]): Promise<void> {
    const totals = new Totals()
    for (const { name: suite, hangMs } of suites) {
      for (const { seed } of pastFaults.filter(fault => fault.suite === suite)) {
        await runRange({ suite, from: seed, seeds: 1, keepGoing: true, hangMs }, this.workers, totals, this.stop)
      }
    }
    if (totals.seeds > 0) this.summarise(`past faults: ${totals.seeds} seeds`, totals)
  }

  private summarise (title: string, totals: Totals): void {
    const { failures } = totals
    this.failures += failures.length
    this.print(`${title}, ${failures.length} failed, ${totals.simulatedHours} simulated hours, ${totals.operations} operations, ${duration(totals.elapsedMs)}`)
    for (const failure of failures) {
      this.print(`\n  seed ${failure.seed}: ${failure.kind}: ${firstLine(failure.message)}`)
      this.print(`  ${replayLine(failure)}`)
    }
  }
}
