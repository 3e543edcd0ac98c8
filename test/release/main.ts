/** Runs every kind of proof on one revision. Exit code 0: all have passed. 1: not all. 2: it could not start. 130: interrupted. */
import '../../src/base/polyfill.js'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from '../compatibility/old-version.js'
import { count } from '../simulation/runner/arguments.js'
import { tryLock } from '../support/file-lock.js'
import { Inputs } from './inputs.js'
import { allJobs, chooseJobs, PREPARE } from './jobs.js'
import { prove } from './prove.js'
import { readTree, Results, revisionOf, watchRevision } from './results.js'
import { hasSpareCpu } from './schedule.js'
import type { Job } from './job.js'

const USAGE = `npm run test:release -- [options]
  --only PART      only this part, or the jobs whose names begin with this path; may be given again
  --fresh          forget the results of the chosen jobs
  --allow-skipped  pass although checks were skipped that a release needs
  --jobs N         at most so many jobs at a time (two for each core)`

/** Variables that choose other code, seeds or lengths for a test, or settings for a node. */
const CHANGES_TESTS = /^(RAFTMESH_(?!TEST_CACHE)|MESH_|FLIP_|POOL_|FUZZ_|UPDATE_|UPGRADE_|BENCH_|SOAK|SPAWN_NODES)|_(CHECKOUT|SEEDS?)$/

const print = (line: string): void => { process.stdout.write(`${line}\n`) }

function parseOptions (): { jobs: Job[], isAll: boolean, atOnce: number, isFresh: boolean, allowsSkipped: boolean } {
  const flag = { type: 'boolean', default: false } as const
  try {
    const { values } = parseArgs({ options: { only: { type: 'string', multiple: true }, jobs: { type: 'string' }, fresh: flag, 'allow-skipped': flag, help: flag } })
    if (values.help) {
      print(USAGE)
      process.exit(0)
    }
    const atOnce = count('--jobs', values.jobs, 2 * availableParallelism(), 1)
    const all = allJobs(root)
    const jobs = chooseJobs(all, values.only ?? [])
    return { jobs, isAll: jobs.length === all.length, atOnce, isFresh: values.fresh, allowsSkipped: values['allow-skipped'] }
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${USAGE}\n`)
    process.exit(2)
  }
}

const { jobs, isAll, atOnce, isFresh, allowsSkipped } = parseOptions()
const [revision, hasChanged] = [revisionOf(root), watchRevision(root)]
const results = new Results(join(root, '.release', `node${process.versions.node}`), new Inputs(readTree(root)))
const lock = await tryLock(join(root, '.release', 'lock'))
if (lock === undefined) {
  process.stderr.write('test:release already runs in this clone: wait for it, or interrupt it\n')
  process.exit(2)
}
// Its products may be gone since the last run.
for (const job of isFresh ? jobs : [PREPARE]) results.delete(job)
const interrupted = new AbortController()
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => { interrupted.abort() })
// Without a reader, as after `| head`.
process.stdout.on('error', () => { interrupted.abort() })
for (const name of Object.keys(process.env).filter(name => CHANGES_TESTS.test(name))) {
  print(`${name} is ignored, because it would change what is tested`)
  delete process.env[name]
}

print(`Proving ${revision} with ${jobs.length} jobs. Their output goes to ${results.directory}`)
const hasPassed = await prove(jobs, {
  root, results, allowsSkipped, print,
  limits: { jobs: atOnce, hasRoom: hasSpareCpu },
  objection: () => hasChanged() ? 'A file has changed during the run, so it ends here.' : undefined,
  signal: interrupted.signal
})
print(`${revision}: ${hasPassed ? 'passed' : 'NOT passed'}${isAll ? '' : ' (only the chosen jobs)'}`)
await lock.close()
process.exitCode = interrupted.signal.aborted ? 130 : hasPassed ? 0 : 1
