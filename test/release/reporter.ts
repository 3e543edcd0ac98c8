import { relative } from 'node:path'
import type { Reporter, TestCase, TestModule } from 'vitest/node'

const print = (line: string): void => { process.stdout.write(`${line}\n`) }
const printAgain = ({ project, moduleId }: TestModule): void => { print(`Again: npx vitest run --project ${project.name} ${relative(process.cwd(), moduleId)}`) }

/** A reporter for Vitest that prints the lines which `runJob` looks for: each skipped test, and how to repeat each file that has failed. */
export default class ReleaseReporter implements Reporter {
  /** At once, because the run may be interrupted before its end. */
  onTestCaseResult (test: TestCase): void { if (test.result().state === 'failed') printAgain(test.module) }

  onTestRunEnd (modules: readonly TestModule[]): void {
    for (const module of modules) {
      if (!module.ok()) printAgain(module)
      // These files leave out what a spawned node cannot do. Each also runs in another project, which reports a missing tool.
      if (module.project.name === 'spawned' || !module.ok()) continue
      for (const test of module.children.allTests('skipped')) {
        const result = test.result()
        print(`SKIPPED: ${test.fullName}${result.state === 'skipped' && result.note !== undefined ? ` (${result.note})` : ''}`)
      }
    }
  }
}
