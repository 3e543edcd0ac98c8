/** The job of one test file of an earlier release. Its arguments are the folder for the projects of all releases, the commit and the file. */
import { existsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runFile } from '../../integration/long/old-programs/run-file.js'
import { makeProject } from '../compatibility/old-programs/project.js'
import { releaseOf } from '../compatibility/old-programs/releases.js'
import { waitForLock } from '../support/file-lock.js'

const [folder, commit, file] = process.argv.slice(2)
const [release, project] = [releaseOf(commit), join(folder, commit)]

/** The first job of a release makes its project, and the others wait for that. */
async function prepareProject (): Promise<void> {
  const lock = await waitForLock(`${project}.lock`)
  try {
    if (existsSync(`${project}.ready`)) return
    await rm(project, { recursive: true, force: true })
    await mkdir(project)
    await makeProject(release, project)
    // The first run of any file bundles the programs.
    await writeFile(join(project, 'bundles.test.js'), "import { it } from 'vitest'\nit('bundles', () => {})\n")
    await runFile(release, project, 'bundles.test.js')
    await writeFile(`${project}.ready`, '')
  } finally {
    await lock.close()
  }
}

try {
  await prepareProject()
  const skipped = await runFile(release, project, file)
  if (skipped !== undefined) process.stdout.write(`SKIPPED: ${skipped}\n`)
} catch (error) {
  process.stdout.write(`${(error as Error).stack}\nAgain: npm run test:old-programs -- -t '${commit}.* ${file}'\n`)
  process.exitCode = 1
}
