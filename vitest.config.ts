import { defineConfig } from 'vitest/config'
import { packageAlias as alias } from './integration/support/package-alias.js'

export default defineConfig({
  test: {
    projects: [
      {
        // No real network, clock or disk (storage tests use a temporary directory). The files share their modules: loading them anew for each file
        // took half of the time.
        test: { name: 'unit', alias, include: ['test/**/*.test.ts'], exclude: ['test/simulation/**'], isolate: false, pool: 'threads', maxWorkers: 2, testTimeout: 120_000 }
      },
      {
        // zlib must be replaced before any source file is loaded, whichever test file a worker runs first.
        test: { name: 'simulation', include: ['test/simulation/**/*.test.ts'], setupFiles: 'test/simulation/nodes/zlib-at-once.ts', isolate: false, pool: 'threads', maxWorkers: 2, testTimeout: 300_000 }
      },
      {
        // Real processes. Each file starts several, so more files at a time than cores would only make leaders time out.
        test: {
          name: 'integration',
          alias,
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
        test: { name: 'long', alias, include: ['integration/long/**/*.test.ts'], globalSetup: 'integration/support/bundle.ts', maxWorkers: 1, testTimeout: 30 * 60_000, hookTimeout: 120_000 }
      }
    ]
  }
})
