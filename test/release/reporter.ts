import { relative } from 'node:path'
import type { Reporter, TestModule } from 'vitest/node'

const print = (line: string): void => { process.stdout.write(`${line}\n`) }

/** A reporter for Vitest that prints the lines which `runJob` looks for: each skipped test, and how to repeat each file that has failed. */
export default class ReleaseReporter implements Reporter {
  onTestRunEnd (modules: readonly TestModule[]): void {
    for (const module of modules) {
      const project = module.project.name
      if (!module.ok()) print(`Again: npx vitest run --project ${project} ${relative(process.cwd(), module.moduleId)}`)
      // These files leave out what a spawned node cannot do. Each also runs in another project, which reports a missing tool.
      if (project === 'spawned' || !module.ok()) continue
      for (const test of module.children.allTests('skipped')) {
        const result = test.result()
        print(`SKIPPED: ${test.fullName}${result.state === 'skipped' && result.note !== undefined ? ` (${result.note})` : ''}`)
      }
    }
  }
}
