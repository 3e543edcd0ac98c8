/** `npm run api:update`: records the additions to the public API in `api/`, or in the copy of it that the argument names. */
import { describeCheckout, REPORT_FOLDER, updateReport } from './api-report.js'
import { root } from './old-version.js'

const breaks = await updateReport(process.argv[2] ?? REPORT_FOLDER, await describeCheckout(root))
if (breaks.length === 0) {
  console.warn('The report in api/ is up to date. Read its diff and commit it: everything in it must keep working.')
} else {
  console.error(`The report in api/ was not updated, because these changes break programs:\n${breaks.map(line => `  ${line}\n`).join('')}` +
    'Bring back what is missing, and mark it as @deprecated if it has a successor.')
  process.exitCode = 1
}
