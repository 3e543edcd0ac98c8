import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect, parseArgs } from 'node:util'
import * as fc from 'fast-check'
import { loadRaftmesh } from '../../support/mesh/checkout.js'
import { DAY, TestClock } from '../../support/mesh/clock.js'
import { Violation } from './laws.js'
import { sequencesOf } from './steps.js'
import { WAYS, World } from './world.js'
import type { Step } from './steps.js'
import type { Layout, Way } from './world.js'

/** The laws of one part of the API. `Setting` is drawn once for each run, such as the options of a queue. */
export interface Subject<Ledger extends object, Setting> {
  /** Number of seeds in `npm test`. The ways take turns, so it should be a multiple of three. */
  readonly seeds: number
  readonly setting: fc.Arbitrary<Setting>
  readonly layout?: (setting: Setting) => Layout
  /** Makes the ledger, when the group is ready. */
  readonly begin: (world: World, setting: Setting) => Ledger | Promise<Ledger>
  readonly steps: Array<fc.Arbitrary<Step<Ledger>>>
  /** Greatest number of steps in a run. Default 60. */
  readonly maxSteps?: number
  /** Checks what can be known only at the end, such as that every item was handled. */
  readonly end?: (ledger: Ledger, world: World) => Promise<void>
  /** Ends what the run has begun, such as its loops. It is also called after a violation. */
  readonly close?: (ledger: Ledger) => unknown
  /** Test time after which a run counts as hung, in ms. Default a day. */
  readonly limitMs?: number
}

const FLAGS = {
  seed: { type: 'string' },
  seeds: { type: 'string' },
  times: { type: 'string', default: '1' },
  way: { type: 'string' },
  shrink: { type: 'boolean', default: false }
} as const

const print = (line: string): void => { process.stdout.write(`${line}\n`) }

/** The main function of a subject's program. It prints each seed that fails, and ends the process. README.md has the flags. */
export async function runLaws<Ledger extends object, Setting> (subject: Subject<Ledger, Setting>): Promise<never> {
  const { values } = parseArgs({ options: FLAGS })
  const first = Number(values.seed ?? 1)
  const count = Number(values.seeds ?? (values.seed === undefined ? subject.seeds * Number(values.times) : 1))
  const directory = mkdtempSync(join(tmpdir(), 'raftmesh-laws-'))
  process.on('exit', () => { rmSync(directory, { recursive: true, force: true, maxRetries: 3 }) })
  process.on('SIGTERM', () => process.exit(1))
  process.setMaxListeners(0)
  const clock = new TestClock()
  const raftmesh = await loadRaftmesh()

  let failed = 0
  for (let seed = first; seed < first + count; seed++) {
    const way = values.way as Way | undefined ?? WAYS[seed % WAYS.length]
    const sequences = await sequencesOf(subject.steps, seed, subject.maxSteps ?? 60)
    const property = fc.asyncProperty(subject.setting, sequences, async (setting, steps) => {
      await using world = new World({ raftmesh, clock, way, directory: mkdtempSync(join(directory, 'run-')), ...subject.layout?.(setting) })
      await play(subject, world, setting, steps)
    })
    await fc.assert(property, { seed, numRuns: 1, endOnFailure: !values.shrink, plugins: [fc.unbiased()] }).catch(({ message, cause }: Error) => {
      failed++
      print(`FAILED --seed ${seed} --way ${way}: ${cause instanceof Violation ? cause.message : inspect(cause ?? message)}`)
      if (count === 1) print(message)
    })
  }
  await new Promise(resolve => { process.stdout.write(`${count - failed} of ${count} seeds obey the laws\n`, resolve) })
  process.exit(failed === 0 ? 0 : 1)
}

async function play<Ledger extends object, Setting> (
  subject: Subject<Ledger, Setting>, world: World, setting: Setting, steps: Iterable<Step<Ledger>>
): Promise<void> {
  const { promise: crashed, reject } = Promise.withResolvers<never>()
  const limit = setTimeout(() => { reject(new Error('The run has not ended within its limit of test time')) }, subject.limitMs ?? DAY)
  process.on('unhandledRejection', reject)
  let ledger: Ledger | undefined
  const run = async (): Promise<void> => {
    await world.start()
    const model = ledger = await subject.begin(world, setting)
    await fc.asyncModelRun(() => ({ model, real: world }), steps)
    await subject.end?.(model, world)
    if (world.violations.length > 0) throw world.violations[0]
  }
  try {
    await Promise.race([run(), crashed])
  } finally {
    clearTimeout(limit)
    if (ledger !== undefined) await subject.close?.(ledger)
    // A failed run may leave calls behind, which the stop rejects.
    await world.stop()
    process.off('unhandledRejection', reject)
  }
}
