import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { describeCheckout, findBreaks, readReport } from '../../../test/compatibility/api-report.js'
import { BASELINE, extractCommit, hasCommit, RELEASED_COMMITS, root } from '../../../test/compatibility/old-version.js'

/** The first release has no report. */
const RELEASES = RELEASED_COMMITS.filter(commit => commit !== BASELINE)

// The files in api/ could be edited by hand, but those of a release cannot.
it.for(RELEASES)('the built package has everything that the report of %s lists', async (release, { skip, onTestFinished }) => {
  if (!await hasCommit(release)) skip(`This test needs git, and a clone that has ${release}`)
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-released-api-'))
  onTestFinished(async () => { await rm(directory, { recursive: true }) })
  await extractCommit(release, ['api'], directory)
  expect(findBreaks(await readReport(join(directory, 'api')), await describeCheckout(root))).toEqual([])
})
