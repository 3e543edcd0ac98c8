/** The job of one test file of the last release. Its arguments are the file, and a folder for the release's project. */
import { existsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runFile } from '../../integration/long/old-programs/run-file.js'
import { TESTED_RELEASE } from '../compatibility/old-programs/last-release.js'
import { makeProject } from '../compatibility/old-programs/project.js'
import { waitForLock } from '../support/file-lock.js'

const [file, folder] = process.argv.slice(2)
const project = join(folder, TESTED_RELEASE)

/** The first job makes the project, and the others wait for that. */
async function prepareProject (): Promise<void> {
  const lock = await waitForLock(`${project}.lock`)
  try {
    if (existsSync(`${project}.ready`)) return
    await rm(project, { recursive: true, force: true })
    await mkdir(project)
    await makeProject(project)
    // The first run of any file bundles the programs.
    await writeFile(join(project, 'bundles.test.js'), "import { it } from 'vitest'\nit('bundles', () => {})\n")
    await runFile(project, 'bundles.test.js')
    await writeFile(`${project}.ready`, '')
  } finally {
    await lock.close()
  }
}

try {
  await prepareProject()
  for (const test of await runFile(project, file)) process.stdout.write(`SKIPPED: ${test}\n`)
} catch (error) {
  process.stdout.write(`${(error as Error).stack}\nAgain: npm run test:old-programs -- -t 'pass ${file}'\n`)
  process.exitCode = 1
}
