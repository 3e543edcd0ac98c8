import { duration } from '../simulation/runner/totals.js'
import { table } from '../support/table.js'
import { runJob } from './job.js'
import { schedule } from './schedule.js'
import { excuseOf } from './skips.js'
import type { Job, Outcome } from './job.js'
import type { Results } from './results.js'
import type { Limits } from './schedule.js'

export interface ProofOptions {
  readonly root: string
  readonly results: Results
  readonly limits: Limits
  readonly allowsSkipped: boolean
  /** Returns why the result of a job that has just ended must not count, if there is a reason. That ends the run. */
  readonly objection: () => string | undefined
  readonly print: (line: string) => void
  readonly signal: AbortSignal
}

/** Returns the result of a job, or `skipped` if it has passed without a check that a release needs. */
function verdictOf (outcome: Outcome | undefined): Outcome['result'] | 'skipped' | undefined {
  return outcome?.result === 'passed' && outcome.skipped.some(check => excuseOf(check) === undefined) ? 'skipped' : outcome?.result
}

/**
 * Runs the jobs that have no result yet, prints the table of all, and returns whether they have passed. A failure lasts as long as a
 * success, or a second try could hide a fault. Jobs that skipped a needed check run again, because the tool may be there now.
 */
export async function prove (jobs: readonly Job[], options: ProofOptions): Promise<boolean> {
  const { root, results, limits, allowsSkipped, print } = options
  const settled = ['passed', 'failed', ...allowsSkipped ? ['skipped'] : []]
  const due = jobs.filter(job => !settled.includes(verdictOf(results.get(job)) ?? ''))
  const objected = new AbortController()
  const signal = AbortSignal.any([options.signal, objected.signal])
  const began = performance.now()
  let done = jobs.length - due.length
  if (done > 0) print(`${done} of ${jobs.length} jobs have a result already. --fresh runs them again.`)
  await schedule(due, async job => {
    if (job.isAlone === true) print(`${job.name} runs alone`)
    const outcome = await runJob(job, root, results.logOf(job), signal)
    if (outcome === undefined) return
    const objection = options.objection()
    if (objection !== undefined) {
      print(objection)
      objected.abort()
      return
    }
    results.set(job, outcome)
    const times = `${outcome.seconds.toFixed(0)} s, ${outcome.cpuSeconds.toFixed(0)} s of CPU time`
    print(`[${++done}/${jobs.length}, ${duration(performance.now() - began)}] ${verdictOf(outcome)} ${job.name}: ${times}`)
  }, limits, signal)

  for (const job of jobs) {
    const outcome = results.get(job)
    for (const check of outcome?.skipped ?? []) {
      const excuse = excuseOf(check)
      print(`Skipped in ${job.name}: ${check}${excuse === undefined ? '' : ` (allowed for ${excuse})`}`)
    }
    if (outcome?.result === 'failed') print(`The output of ${job.name} is in ${results.logOf(job)}`)
  }
  const rows = [...new Set(jobs.map(({ part }) => part))]
    .flatMap(part => rowsOf(part, jobs.filter(job => job.part === part).map(job => results.get(job))))
  print(`\n${table(['part', 'result', 'time', 'CPU time', 'to repeat a failure'], rows)}\n`)
  print(`This run took ${duration(performance.now() - began)}. Jobs run side by side, so their times add up to more.`)
  const all = jobs.map(job => verdictOf(results.get(job)))
  if (all.includes(undefined) && !objected.signal.aborted) print('It was interrupted. The same command resumes it, without --fresh.')
  if (all.includes('skipped') && !allowsSkipped) {
    print('Checks were skipped. Install their tools, which docs/internals/testing.md lists, and resume. Or pass --allow-skipped.')
  }
  return all.every(result => result === 'passed' || (result === 'skipped' && allowsSkipped))
}

function rowsOf (part: string, outcomes: ReadonlyArray<Outcome | undefined>): string[][] {
  const ended = outcomes.filter(outcome => outcome !== undefined)
  const counts = {
    failed: ended.filter(({ result }) => result === 'failed').length,
    'with skipped checks': ended.filter(outcome => verdictOf(outcome) === 'skipped').length,
    'not run': outcomes.length - ended.length
  }
  const problems = Object.entries(counts).filter(([, count]) => count > 0)
    .map(([what, count]) => outcomes.length === 1 ? what : `${count} of ${outcomes.length} ${what}`)
  const time = (key: 'seconds' | 'cpuSeconds'): string => duration(1_000 * ended.reduce((sum, outcome) => sum + outcome[key], 0))
  const [first = '', ...others] = ended.flatMap(({ again }) => again)
  return [[part, problems.join(', ') || 'passed', time('seconds'), time('cpuSeconds'), first], ...others.map(line => ['', '', '', '', line])]
}
