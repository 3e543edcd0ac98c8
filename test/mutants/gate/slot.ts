import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { SeedFailure } from '../../simulation/runner/protocol.js'
import { WORKER, WorkerProcess } from '../../simulation/runner/worker-process.js'
import { patched } from '../mutant.js'
import type { Mutant } from '../mutant.js'
import type { Trials } from './hunt.js'
import type { MutatedTree } from './mutated-tree.js'
import { TestProcess } from './test-process.js'
import type { TestReport } from './test-worker.js'

/** Time limit of a seed, in ms. If a seed never ends, the bug has stopped the process, and no oracle has found it. */
const HANG_MS = 120_000

/** The seeds and tests that have passed without any bug. All slots share it, because many bugs have the same catcher. */
export class Baseline {
  private readonly passed = new Set<string>()

  /** `expected` returns the tests of a file that will be needed. They run together, so that the file is loaded once. */
  constructor (readonly expected: (file: string) => readonly string[]) {}

  add (suiteOrFile: string, catcher: number | string): void { this.passed.add(`${suiteOrFile} ${catcher}`) }
  has (suiteOrFile: string, catcher: number | string): boolean { return this.passed.has(`${suiteOrFile} ${catcher}`) }
}

/** The processes of one job. It runs one trial at a time. */
export class Slot implements Trials {
  private readonly tests: TestProcess
  private original: WorkerProcess | undefined
  private mutated: WorkerProcess | undefined

  constructor (private readonly root: string, private readonly tree: MutatedTree, private readonly baseline: Baseline) {
    this.tests = new TestProcess(root)
  }

  async seedsWith (mutant: Mutant, from: number, to: number): Promise<SeedFailure | undefined> {
    await this.tree.apply(mutant.file, await this.sourceOf(mutant))
    const worker = this.mutated = new WorkerProcess(this.tree.worker)
    try {
      return await firstFailure(worker, mutant.caughtBy, from, to)
    } finally {
      worker.end()
    }
  }

  async seedWithout (suite: string, seed: number): Promise<SeedFailure | undefined> {
    if (this.baseline.has(suite, seed)) return undefined
    if (this.original?.alive !== true) this.original = new WorkerProcess(WORKER)
    const failure = await firstFailure(this.original, suite, seed, seed)
    if (failure === undefined) this.baseline.add(suite, seed)
    return failure
  }

  async testsWith (mutant: Mutant, name: string | undefined): Promise<TestReport> {
    const change = { file: mutant.file, source: await this.sourceOf(mutant) }
    return await this.tests.run({ file: mutant.caughtBy, names: name === undefined ? undefined : [name], change })
  }

  async testWithout (file: string, name: string): Promise<string | undefined> {
    if (this.baseline.has(file, name)) return undefined
    const names = [name, ...this.baseline.expected(file).filter(other => !this.baseline.has(file, other))]
    const { passed, failed, errors } = await this.tests.run({ file, names, change: undefined })
    if (errors.length > 0) return errors.join('\n')
    for (const test of passed) this.baseline.add(file, test)
    if (passed.includes(name)) return undefined
    return failed === undefined ? 'it did not run' : `"${failed}" fails`
  }

  end (): void {
    for (const child of [this.tests, this.original, this.mutated]) child?.end()
  }

  private async sourceOf (mutant: Mutant): Promise<string> { return patched(await readFile(join(this.root, mutant.file), 'utf8'), mutant) }
}

async function firstFailure (worker: WorkerProcess, suite: string, from: number, to: number): Promise<SeedFailure | undefined> {
  let first: SeedFailure | undefined
  await worker.run({ suite, from, to, stop: true }, HANG_MS, { passed: () => {}, failed: failure => { first ??= failure } })
  return first
}
