import { existsSync } from 'node:fs'
import { defineConfig } from 'vitest/config'
import { packageAlias as alias } from './integration/support/package-alias.js'
import { RISKS, SPAWNED } from './integration/support/test-lists.js'

const missing = [...RISKS, ...SPAWNED].find(file => !existsSync(new URL(file, import.meta.url)))
if (missing !== undefined) throw new Error(`${missing} does not exist: correct its list in integration/support/test-lists.ts`)

/** Keeps the transformed sources on disk. Transforming them takes each run of Vitest 10 to 20 s. */
const experimental = { fsModuleCache: true }

const slow = { alias, experimental, globalSetup: 'integration/support/bundle.ts', maxWorkers: 1, testTimeout: 30 * 60_000, hookTimeout: 120_000 }

export default defineConfig({
  test: {
    projects: [
      {
        // No real network, clock or disk (storage tests use a temporary directory). The files share their modules: loading them anew for each file
        // took half of the time.
        test: {
          name: 'unit', alias, experimental, include: ['test/**/*.test.ts'], exclude: ['test/simulation/**'], setupFiles: 'test/support/property-seed.ts', isolate: false,
          pool: 'threads', maxWorkers: 2, testTimeout: 120_000
        }
      },
      {
        // zlib must be replaced before any source file is loaded, whichever test file a worker runs first.
        test: {
          name: 'simulation', experimental, include: ['test/simulation/**/*.test.ts'], setupFiles: 'test/simulation/nodes/zlib-at-once.ts', isolate: false, pool: 'threads',
          maxWorkers: 2, testTimeout: 300_000
        }
      },
      {
        // Real processes. Each file starts several, so more files at a time than cores would only make leaders time out.
        test: {
          name: 'integration',
          alias,
          experimental,
          include: ['integration/**/*.test.ts'],
          exclude: ['integration/long/**'],
          globalSetup: 'integration/support/bundle.ts',
          isolate: false,
          maxWorkers: 3,
          sequence: { groupOrder: 1 },
          testTimeout: 120_000,
          hookTimeout: 60_000
        }
      },
      {
        // Proofs that take minutes each. `npm run test:long` runs them, `npm test` does not.
        test: { ...slow, name: 'long', include: ['integration/long/**/*.test.ts'] }
      },
      {
        test: { ...slow, name: 'risks', include: RISKS }
      },
      {
        test: { ...slow, name: 'spawned', include: SPAWNED, setupFiles: 'integration/support/spawn-instead.ts', testTimeout: 180_000, maxWorkers: 2 }
      }
    ]
  }
})
