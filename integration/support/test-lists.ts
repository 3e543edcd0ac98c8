/** The slow tests in integration/long/ that guard the greatest risks. `npm run test:risks` runs them before every change lands. */
export const RISKS = [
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
export const SPAWNED = [
  ...['call-options', 'import-export', 'json', 'kv', 'leases', 'locks', 'queues', 'quota', 'requests', 'ttl', 'values'].map(name => `api/${name}`),
  ...['prefix', 'queues', 'rfc', 'sharing', 'waits'].map(name => `gateway/gateway-${name}`),
  ...[
    'cron', 'queue', 'queue-keys', 'queue-results', 'queue-workers', 'sessions', 'several-namespaces', 'shutdown', 'watchers'
  ].map(name => `long/api/${name}`),
  'storage/scheduled-backups'
].map(name => `integration/${name}.test.ts`)
