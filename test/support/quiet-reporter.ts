import { relative } from 'node:path'
import { DefaultReporter } from 'vitest/node'
import type { TestModule, TestSpecification } from 'vitest/node'

type UserConsoleLog = Parameters<DefaultReporter['onUserConsoleLog']>[0]

/** Time between two lines of progress, in ms. */
const PROGRESS_MS = 20_000

/** Returns the time that the tests of a file may take, in ms. */
export type Budget = (file: string) => number

/**
 * A reporter for Vitest that prints the progress and the summary of a passing run. A file that fails prints its tests, and all of its output.
 * It names the files that skip tests, and those that took longer than their budget.
 */
export class QuietReporter extends DefaultReporter {
  /** The output of each running file, by the id of the file. A node that `beforeAll` has started prints outside the test that fails. */
  readonly #output = new Map<string | undefined, UserConsoleLog[]>()
  readonly #running = new Set<TestModule>()
  #ended = 0
  #progress: NodeJS.Timeout | undefined

  constructor (private readonly budget?: Budget) { super({ summary: false }) }

  override onTestRunStart (specifications: readonly TestSpecification[]): void {
    super.onTestRunStart(specifications)
    const startedAt = performance.now()
    this.#ended = 0
    this.#progress = setInterval(() => {
      const running = [...this.#running].map(module => this.#pathOf(module)).join(', ')
      this.log(`${seconds(performance.now() - startedAt).padStart(7)}  ${this.#ended} of ${specifications.length} files  ${running}`)
    }, PROGRESS_MS).unref()
  }

  onTestModuleStart (module: TestModule): void { this.#running.add(module) }

  override onUserConsoleLog (log: UserConsoleLog): void {
    const file = log.taskId === undefined ? undefined : this.ctx.state.idMap.get(log.taskId)?.file.id
    const output = this.#output.get(file) ?? []
    output.push(log)
    this.#output.set(file, output)
  }

  override onTestModuleEnd (module: TestModule): void {
    this.#running.delete(module)
    this.#ended++
    if (module.state() !== 'failed') return
    this.#printOutput(module.id)
    super.onTestModuleEnd(module)
  }

  override onTestRunEnd (...[modules, errors, reason]: Parameters<DefaultReporter['onTestRunEnd']>): void {
    clearInterval(this.#progress)
    // An unhandled error fails no file, and an interrupted file has no result.
    const suspects = new Set(errors.map(error => error.VITEST_TEST_PATH))
    for (const module of modules) if (suspects.has(module.moduleId) || this.#running.has(module)) this.#printOutput(module.id)
    if (reason !== 'passed' || errors.length > 0) this.#printOutput(undefined)
    this.#output.clear()
    this.#nameSkippingFiles(modules)
    this.#nameSlowFiles(modules)
    super.onTestRunEnd(modules, errors, reason)
  }

  #printOutput (file: string | undefined): void {
    for (const log of this.#output.get(file) ?? []) super.onUserConsoleLog(log)
    this.#output.delete(file)
  }

  #nameSkippingFiles (modules: readonly TestModule[]): void {
    for (const module of modules) {
      const skipped = [...module.children.allTests('skipped')].filter(({ tags }) => !tags.includes('release')).length
      if (skipped > 0) this.log(`${skipped} skipped in ${this.#pathOf(module)}`)
    }
  }

  #nameSlowFiles (modules: readonly TestModule[]): void {
    const slow = modules
      .map(module => ({ file: this.#pathOf(module), ms: module.diagnostic().duration }))
      .map(({ file, ms }) => ({ file, ms, budget: this.budget?.(file) ?? Infinity }))
      .filter(({ ms, budget }) => ms > budget)
    if (slow.length === 0) return
    this.log('\nThese files took longer than their budget. If the machine was not busy, shorten them or add them to SLOW in ' +
      'integration/support/test-lists.ts:')
    for (const { file, ms, budget } of slow) this.log(`  ${file}: ${seconds(ms)} instead of ${seconds(budget)}`)
  }

  #pathOf (module: TestModule): string { return relative(this.ctx.config.root, module.moduleId).replaceAll('\\', '/') }
}

const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`
