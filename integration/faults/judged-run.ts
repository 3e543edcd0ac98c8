import { expect } from 'vitest'
import { run } from './run.js'
import type { FaultOptions } from './options.js'
import type { Report } from './run.js'

/** The runs take half a minute on an idle machine. A busy one needs longer to start processes. */
export const LIMIT_MS = 240_000

/** Expects a run without violations. The error of a failed run contains its log. */
export async function judged (options: FaultOptions): Promise<Report> {
  const lines: string[] = []
  const report = await run(options, line => { lines.push(line) })
  expect(report.violations, `kept in ${report.kept}\n${lines.join('\n')}`).toEqual([])
  return report
}
