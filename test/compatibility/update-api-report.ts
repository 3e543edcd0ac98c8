/** `npm run api:update`: records the public API in `api/`, or in the folder that the argument names. */
import { join } from 'node:path'
import { writeReport } from './api-report.js'
import { root } from './old-version.js'

await writeReport(root, process.argv[2] ?? join(root, 'api'))
