/** Runs the tests of the last release against today's build. `-t gateway.test.ts` selects a file. */
import { mkdtemp, realpath, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { rolldown } from 'rolldown'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { EXCLUDED, TESTED_RELEASE } from '../../../test/compatibility/old-programs/last-release.js'
import { makeProject } from '../../../test/compatibility/old-programs/project.js'
import { selectFiles } from '../../../test/compatibility/old-programs/selection.js'
import { hasCommit } from '../../../test/compatibility/old-version.js'
import { runFile } from './run-file.js'

describe(`the tests of ${TESTED_RELEASE}`, async () => {
  if (await hasCommit(TESTED_RELEASE)) defineTests()
  else it.skip('need git, and a clone that has this commit')
})

function defineTests (): void {
  const { all, files, distinct } = selectFiles()
  let directory: string

  beforeAll(async () => {
    directory = await realpath(await mkdtemp(join(tmpdir(), 'raftmesh-old-programs-')))
    await makeProject(directory)
  })
  afterAll(async () => { await rm(directory, { recursive: true }) })

  it('have a file for each exclusion', () => {
    expect(Object.keys(EXCLUDED).filter(start => !all.some(file => file.startsWith(start)))).toEqual([])
  })

  it('find every module and name that they import', async () => {
    const problems: string[] = []
    await using bundle = await rolldown({
      cwd: directory,
      input: files.map(file => join(directory, file)),
      platform: 'node',
      external: id => !id.startsWith('.') && !isAbsolute(id),
      onLog: (_level, { code, message }) => { if (code === 'UNRESOLVED_IMPORT' || code === 'IMPORT_IS_UNDEFINED') problems.push(message) }
    })
    await bundle.generate().catch((error: Error) => { problems.push(error.message) })
    expect(problems).toEqual([])
  })

  // `test:release` has a job for each file.
  if (process.env.NO_OLD_FILES === '1') return
  for (const file of process.env.ALL_OLD_FILES === '1' ? files : distinct) {
    it(`pass ${file}`, async ({ signal, skip }) => {
      const skipped = await runFile(directory, file, signal)
      if (skipped.length > 0) skip(`these tests did not run: ${skipped.join('; ')}`)
    })
  }
}
