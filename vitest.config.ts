import { existsSync } from 'node:fs'
import { defineConfig } from 'vitest/config'
import { packageAlias as alias } from './integration/support/package-alias.js'
import { ALONE, budgetOf, RISKS, SLOW, SPAWNED } from './integration/support/test-lists.js'
import { LongFilesFirst } from './test/support/long-files-first.js'
import { QuietReporter } from './test/support/quiet-reporter.js'

const missing = [...SLOW, ...RISKS, ...ALONE, ...SPAWNED].find(file => !existsSync(new URL(file, import.meta.url)))
if (missing !== undefined) throw new Error(`${missing} does not exist: correct its list in integration/support/test-lists.ts`)

/** Keeps the transformed sources on disk. Transforming them takes each run of Vitest 10 to 20 s. */
const fsModuleCache = true
const SETUP = ['test/support/capture-warnings.ts']

const tags = [{ name: 'release', description: 'Checks a message, a view or a probe, and no data, lock or right. CI leaves it out.' }]

const long = {
  tags, alias, fsModuleCache, globalSetup: 'integration/support/bundle.ts', setupFiles: SETUP, maxWorkers: 1, testTimeout: 30 * 60_000, hookTimeout: 120_000
}

/** Returns the files of a folder, without those of one subfolder. The mode `quick` leaves out the slow files, and `slow` all others. */
function filesOf (mode: string, folder: string, subfolder?: string): { include: string[], exclude: string[] } {
  return {
    include: mode === 'slow' ? SLOW.filter(file => file.startsWith(`${folder}/`)) : [`${folder}/**/*.test.ts`],
    exclude: [...subfolder === undefined ? [] : [`${folder}/${subfolder}/**`], ...mode === 'quick' ? SLOW : []]
  }
}

/**
 * Lets the files with real processes share one pool of workers. Each starts several processes, so many more files at a time than cores would
 * only make leaders time out. The slow files wait for half of their time.
 */
const sideBySide = (mode: string): object => ({ maxWorkers: mode === 'slow' ? 4 : 3, sequence: { groupOrder: 1 } })

// `npm test` uses the mode `quick`, and `npm run test:risks` the mode `slow`. Without a mode, a project has all of its files.
export default defineConfig(({ mode }) => ({
  test: {
    ...mode === 'quick' || mode === 'slow'
      ? { reporters: [new QuietReporter(mode === 'quick' ? budgetOf : undefined)], tagsFilter: ['!release'] }
      : {},
    tags,
    sequence: { sequencer: LongFilesFirst },
    projects: [
      {
        // No real network, clock or disk (storage tests use a temporary directory). The files share their modules: loading them anew for each file
        // took half of the time.
        test: {
          name: 'unit', alias, fsModuleCache, ...filesOf(mode, 'test', 'simulation'), setupFiles: ['test/support/property-seed.ts', ...SETUP],
          isolate: false, pool: 'threads', maxWorkers: 2, testTimeout: 120_000
        }
      },
      {
        test: {
          name: 'simulation', fsModuleCache, ...filesOf(mode, 'test/simulation'), setupFiles: SETUP,
          isolate: false, pool: 'threads', maxWorkers: 2, testTimeout: 300_000
        }
      },
      {
        test: {
          name: 'integration',
          tags,
          alias,
          fsModuleCache,
          ...filesOf(mode, 'integration', 'long'),
          globalSetup: 'integration/support/bundle.ts',
          setupFiles: SETUP,
          isolate: false,
          ...sideBySide(mode),
          testTimeout: 120_000,
          hookTimeout: 60_000
        }
      },
      {
        // Proofs that take minutes each. `npm run test:long` runs them, `npm test` does not.
        test: { ...long, name: 'long', include: ['integration/long/**/*.test.ts'] }
      },
      {
        test: { ...long, ...sideBySide(mode), name: 'risks', include: RISKS }
      },
      {
        test: { ...long, name: 'alone', include: ALONE, sequence: { groupOrder: 2 } }
      },
      {
        test: {
          ...long, ...sideBySide(mode), name: 'spawned', include: SPAWNED, exclude: mode === 'slow' ? ['integration/long/**'] : [],
          setupFiles: ['integration/support/spawn-instead.ts', ...SETUP], testTimeout: 180_000, isolate: mode !== 'slow'
        }
      }
    ]
  }
}))
