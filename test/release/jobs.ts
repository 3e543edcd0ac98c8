import { randomInt } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { SPAWNED } from '../../integration/support/test-lists.js'
import { mutants } from '../mutants/index.js'
import type { Job } from './job.js'

/** The part of a file of integration/long/. The first pattern that fits counts. */
const PARTS: ReadonlyArray<readonly [part: string, files: RegExp]> = [
  ['upgrades', /upgrade|^api\/released-/],
  ['installs', /^runtimes\/|^docs\/(install|(libp2p|lowest|npm)-versions)|^api\/helia|^nestjs\/fleet/],
  ['long', /./]
]

/** These load the whole machine on purpose, or judge how long a bystander waits. */
const ALONE = /(^|\/)(overload\/|neighbours\/|kubernetes\/|membership\/starved-formation|api\/memory\.)/

/** The longest files start first, so that none of them runs by itself at the end. */
const EARLY = /^mesh\/(old-mesh|foundings)|^runtimes\/|^upgrade/

/** Shorter lengths of the soaks. `npm run test:long` has the full ones. */
const SOAKS: Readonly<Record<string, Job['env']>> = {
  'mesh/old-mesh.test.ts': { MESH_HOURS: '10' },
  'pool/life.test.ts': { POOL_NODES: '5', POOL_NAMESPACES: '30' },
  'storage/bit-flips.test.ts': { FLIP_ROUNDS: '3' }
}

const SIMULATION_MINUTES = '8'

type Run = Pick<Job, 'command' | 'runArguments' | 'entries'>

/** Without `tests`, the result depends on every file. */
const vitest = (args: readonly string[], tests?: readonly string[]): Run => ({
  command: ['node', 'node_modules/vitest/vitest.mjs', 'run', '--reporter=verbose', '--reporter=./dist/test/release/reporter.js', ...args],
  entries: tests && ['vitest.config.ts', 'test/release/reporter.ts', ...tests]
})

const program = (source: string, args: readonly string[], tests: readonly string[] = []): Run => ({
  command: ['node', '--enable-source-maps', `dist/${source.replace(/ts$/, 'js')}`, ...args],
  entries: [source, ...tests]
})

const testsIn = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .filter(file => file.endsWith('.test.ts') && !file.includes('node_modules'))

/** Makes what several jobs need. Every choice of jobs begins with it. */
export const PREPARE: Job = { part: 'prepare', name: 'prepare', command: ['node', 'dist/test/release/prepare.js'], isAlone: true }

/** Returns all jobs of a release's proof, in the order in which they start. */
export function allJobs (root: string): Job[] {
  const whole = (part: string, run: Run, isAlone = false): Job => ({ part, name: part, ...run, isAlone })
  const faults = (...args: string[]): Run =>
    ({ ...program('integration/faults/main.ts', args), runArguments: ['--seed', String(randomInt(1, 2 ** 31))] })
  const simulation = (...args: string[]): Run => program('test/simulation/runner/main.ts', ['--jobs', '1', ...args])
  const integration = testsIn(join(root, 'integration')).filter(file => !file.startsWith('long/')).map(file => `integration/${file}`)
  const catchers = mutants.map(({ caughtBy }) => caughtBy).filter(name => name.endsWith('.test.ts'))
  const long = testsIn(join(root, 'integration/long'))
    .sort((a, b) => Number(EARLY.test(b)) - Number(EARLY.test(a)) || a.localeCompare(b, 'en'))
    .map((file): Job => ({
      part: PARTS.find(([, files]) => files.test(file))![0],
      name: `integration/long/${file}`,
      ...vitest(['--project', 'long', `integration/long/${file}`], [`integration/long/${file}`]),
      env: SOAKS[file],
      isAlone: ALONE.test(file)
    }))
  const jobs = [
    PREPARE,
    whole('integration', vitest(['--project', 'integration'], integration), true),
    whole('shop', faults('--shop', '--minutes', '2'), true),
    whole('lint', { command: ['npm', 'run', 'lint'] }),
    whole('unit', vitest(['--project', 'unit', '--project', 'simulation'])),
    { part: 'simulation', name: 'fixed-seeds', ...simulation() },
    { part: 'simulation', name: 'fresh-seeds', ...simulation('--minutes', SIMULATION_MINUTES) },
    whole('mutants', program('test/mutants/gate/main.ts', ['--jobs', '1'], catchers)),
    whole('faults', faults('--minutes', '2')),
    ...long,
    ...SPAWNED.map(file => ({ part: 'spawned', name: `spawned/${file}`, ...vitest(['--project', 'spawned', file], [file]) }))
  ]
  return [...jobs.filter(job => job.isAlone === true), ...jobs.filter(job => job.isAlone !== true)]
}

/** Returns the jobs of these parts, and those whose names begin with one of these paths. Throws if one of them has no job. */
export function chooseJobs (jobs: readonly Job[], only: readonly string[]): Job[] {
  const fits = ({ part, name }: Job, wanted: string): boolean => part === wanted || name === wanted || (wanted.includes('/') && name.startsWith(wanted))
  const unknown = only.find(wanted => !jobs.some(job => fits(job, wanted)))
  if (unknown !== undefined) {
    throw new RangeError(`there is no part "${unknown}": choose from ${[...new Set(jobs.map(({ part }) => part))].join(', ')}, or name a file or folder in integration/long/`)
  }
  return jobs.filter(job => only.length === 0 || job === PREPARE || only.some(wanted => fits(job, wanted)))
}
