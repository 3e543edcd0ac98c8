import { join } from 'node:path'
import { createVitest } from 'vitest/node'

export interface TestOrder {
  readonly file: string
  /** Full names of the tests to run. Undefined means all. */
  readonly names: readonly string[] | undefined
  /** A source file, and the text that replaces it in this run. */
  readonly change: Change | undefined
}

export interface Change { readonly file: string, readonly source: string }

/** The run ends at the first test that fails. */
export interface TestReport {
  readonly passed: readonly string[]
  readonly failed: string | undefined
  /** Errors outside of the tests, for example because the file could not be loaded. */
  readonly errors: readonly string[]
}

const root = process.cwd()
let current: Change | undefined

// One instance serves all runs, so that it compiles each source once. Each run has a new thread, which loads the modules again.
const started = createVitest('test', {
  config: false, root, watch: false, cache: false, reporters: [{}], silent: true, bail: 1,
  // The cache identifies a module by its text on disk, so it would mix up the sources with and without a bug.
  fsModuleCache: false,
  include: ['test/**/*.test.ts'], setupFiles: 'test/support/property-seed.ts', pool: 'threads', maxWorkers: 1, testTimeout: 30_000
}, {
  plugins: [{ name: 'mutant', enforce: 'pre', load: id => current !== undefined && id === join(root, current.file) ? current.source : undefined }]
}).then(async vitest => {
  await vitest.standalone()
  return vitest
})

async function run ({ file, names, change }: TestOrder): Promise<TestReport> {
  const vitest = await started
  for (const changed of [current, change]) if (changed !== undefined) vitest.invalidateFile(join(root, changed.file))
  current = change
  const specification = vitest.getRootProject().createSpecification(join(root, file), { testNames: names?.slice() })
  // The results of an earlier run of this file must not count for this one.
  vitest.state.filesMap.clear()
  const { testModules, unhandledErrors } = await vitest.runTestSpecifications([specification])
  const withState = (state: 'passed' | 'failed'): string[] =>
    testModules.flatMap(module => [...module.children.allTests(state)].map(({ fullName }) => fullName))
  const errors = [...testModules.flatMap(module => module.errors()), ...unhandledErrors as Error[]]
  return { passed: withState('passed'), failed: withState('failed').at(0), errors: errors.map(({ message }) => message) }
}

process.on('message', (order: TestOrder) => { void run(order).then(report => process.send?.(report)) })
process.on('disconnect', () => process.exit(0))
