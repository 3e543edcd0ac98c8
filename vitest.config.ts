import { existsSync } from 'node:fs'
import { defineConfig } from 'vitest/config'
import { packageAlias as alias } from './integration/support/package-alias.js'

/** The slow tests in integration/long/ that guard the greatest risks. `npm run test:risks` runs them before every change lands. */
const RISKS = [
  'api/released-api.test.ts',
  'api/sessions.test.ts',
  'cli/job-control.test.ts',
  'gateway/gateway-roles.test.ts',
  'membership/running-group.test.ts',
  'membership/claimed-clients.test.ts',
  'membership/recovered-leases.test.ts',
  'mesh/first-hours.test.ts',
  'mesh/old-hubs.test.ts',
  'overload/open-loop.test.ts',
  'spawn/processes.test.ts',
  'storage/damage-repair.test.ts',
  'upgrade-set-11.test.ts'
].map(file => `integration/long/${file}`)

/** The tests that run a second time, with `spawnNode` in the place of `createNode`. `npm run test:risks` leaves out the long ones. */
const SPAWNED = [
  ...['call-options', 'import-export', 'json', 'kv', 'leases', 'locks', 'queues', 'quota', 'requests', 'ttl', 'values'].map(name => `api/${name}`),
  ...['prefix', 'queues', 'rfc', 'sharing', 'waits'].map(name => `gateway/gateway-${name}`),
  ...[
    'cron', 'queue', 'queue-keys', 'queue-results', 'queue-workers', 'sessions', 'several-namespaces', 'shutdown', 'watchers'
  ].map(name => `long/api/${name}`),
  'storage/scheduled-backups'
].map(name => `integration/${name}.test.ts`)

const missing = [...RISKS, ...SPAWNED].find(file => !existsSync(new URL(file, import.meta.url)))
if (missing !== undefined) throw new Error(`${missing} does not exist: correct its list in vitest.config.ts`)

const slow = { alias, globalSetup: 'integration/support/bundle.ts', maxWorkers: 1, testTimeout: 30 * 60_000, hookTimeout: 120_000 }

export default defineConfig({
  test: {
    projects: [
      {
        // No real network, clock or disk (storage tests use a temporary directory). The files share their modules: loading them anew for each file
        // took half of the time.
        test: {
          name: 'unit', alias, include: ['test/**/*.test.ts'], exclude: ['test/simulation/**'], setupFiles: 'test/support/property-seed.ts', isolate: false,
          pool: 'threads', maxWorkers: 2, testTimeout: 120_000
        }
      },
      {
        // zlib must be replaced before any source file is loaded, whichever test file a worker runs first.
        test: {
          name: 'simulation', include: ['test/simulation/**/*.test.ts'], setupFiles: 'test/simulation/nodes/zlib-at-once.ts', isolate: false, pool: 'threads',
          maxWorkers: 2, testTimeout: 300_000
        }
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
