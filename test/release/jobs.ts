import { randomInt } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { SPAWNED } from '../../integration/support/test-lists.js'
import { TESTED_RELEASE } from '../compatibility/old-programs/last-release.js'
import type { Job } from './job.js'

/** The part of a file of integration/long/. The first pattern that fits counts. */
const PARTS: ReadonlyArray<readonly [part: string, files: RegExp]> = [
  ['old-programs', /^old-programs/],
  ['upgrades', /upgrade|^api\/released-|^membership\/old-group/],
  ['installs', /^runtimes\/|^docs\/(install|(libp2p|lowest|npm)-versions)|^api\/helia|^nestjs\/fleet/],
  ['long', /./]
]

/** These load the whole machine on purpose, or judge how long a bystander waits. */
const ALONE = /(^|\/)(overload\/|kubernetes\/|membership\/starved-formation|api\/memory\.)/

/** The longest files start first, so that none of them runs by itself at the end. */
const EARLY = /^mesh\/(old-mesh|foundings)|^runtimes\/|^upgrade/

/** Shorter lengths of the soaks. `npm run test:long` has the full ones. */
const SOAKS: Readonly<Record<string, Job['env']>> = {
  'mesh/old-mesh.test.ts': { MESH_HOURS: '10' },
  'pool/life.test.ts': { POOL_NODES: '5', POOL_NAMESPACES: '30' },
  'storage/bit-flips.test.ts': { FLIP_ROUNDS: '3' }
}

const SIMULATION_MINUTES = '8'

const vitest = (...args: string[]): string[] =>
  ['node', 'node_modules/vitest/vitest.mjs', 'run', '--reporter=verbose', '--reporter=./dist/test/release/reporter.js', ...args]

/** Makes what several jobs need. Every choice of jobs begins with it. */
export const PREPARE: Job = { part: 'prepare', name: 'prepare', command: ['node', 'dist/test/release/prepare.js'], isAlone: true }

/** The test files of the last release that have to run, and the folder in which their project is made. */
export interface OldFiles { readonly folder: string, readonly files: readonly string[] }

/** Returns all jobs of a release's proof, in the order in which they start. */
export function allJobs (root: string, { folder, files }: OldFiles): Job[] {
  const whole = (part: string, command: string[], isAlone = false): Job => ({ part, name: part, command, isAlone })
  const faults = (...args: string[]): string[] => ['node', 'dist/integration/faults/main.js', ...args, '--seed', String(randomInt(1, 2 ** 31))]
  const simulation = ['node', '--enable-source-maps', 'dist/test/simulation/runner/main.js', '--jobs', '1']
  const long = readdirSync(join(root, 'integration/long'), { recursive: true, encoding: 'utf8' })
    .filter(file => file.endsWith('.test.ts') && !file.includes('node_modules'))
    .sort((a, b) => Number(EARLY.test(b)) - Number(EARLY.test(a)) || a.localeCompare(b, 'en'))
    .map((file): Job => ({
      part: PARTS.find(([, files]) => files.test(file))![0],
      name: `integration/long/${file}`,
      command: vitest('--project', 'long', `integration/long/${file}`),
      env: file === 'old-programs/last-release.test.ts' ? { NO_OLD_FILES: '1' } : SOAKS[file],
      isAlone: ALONE.test(file)
    }))
  const old = files.map((file): Job => ({
    part: 'old-programs',
    name: `${TESTED_RELEASE}/${file}`,
    command: ['node', 'dist/test/release/old-file.js', folder, file],
    env: SOAKS[file.replace('integration/long/', '')],
    isAlone: ALONE.test(file)
  }))
  const jobs = [
    PREPARE,
    whole('integration', vitest('--project', 'integration'), true),
    whole('shop', faults('--shop', '--minutes', '2'), true),
    whole('lint', ['npm', 'run', 'lint']),
    whole('unit', vitest('--project', 'unit', '--project', 'simulation')),
    { part: 'simulation', name: 'fixed-seeds', command: simulation },
    { part: 'simulation', name: 'fresh-seeds', command: [...simulation, '--minutes', SIMULATION_MINUTES] },
    whole('mutants', ['node', '--enable-source-maps', 'dist/test/mutants/gate/main.js', '--jobs', '1']),
    whole('faults', faults('--minutes', '2')),
    ...long,
    ...old,
    ...SPAWNED.map(file => ({ part: 'spawned', name: `spawned/${file}`, command: vitest('--project', 'spawned', file) }))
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
