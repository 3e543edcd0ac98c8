// Migrates a data directory, and kills itself at one report of progress. Arguments: the options as JSON, and the number of that report.
import '../../../src/base/polyfill.js'
import { migrateNode } from '../../../src/recovery/offline/migrate.js'
import type { MigrateOptions } from '../../../src/recovery/offline/migrate.js'

let left = Number(process.argv[3])
await migrateNode({
  ...JSON.parse(process.argv[2]) as MigrateOptions,
  onProgress: () => { if (left-- === 0) process.kill(process.pid, 'SIGKILL') }
})
