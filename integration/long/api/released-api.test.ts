import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { describeCheckout, findBreaks, readReport } from '../../../test/compatibility/api-report.js'
import { extractCommit, hasCommit, root, SET_5_RELEASE } from '../../../test/compatibility/old-version.js'

// The files in api/ could be edited by hand, but those of a release cannot.
it(`the built package has everything that the report of ${SET_5_RELEASE} lists`, async ({ skip, onTestFinished }) => {
  if (!await hasCommit(SET_5_RELEASE)) skip(`This test needs git, and a clone that has ${SET_5_RELEASE}`)
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-released-api-'))
  onTestFinished(async () => { await rm(directory, { recursive: true }) })
  await extractCommit(SET_5_RELEASE, ['api'], directory)
  expect(findBreaks(await readReport(join(directory, 'api')), await describeCheckout(root))).toEqual([])
})
