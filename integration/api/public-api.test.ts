import { execFile } from 'node:child_process'
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { root } from '../../test/compatibility/old-version.js'

it('the built package has everything that the report in api/ lists', async ({ onTestFinished }) => {
  const copy = await mkdtemp(join(tmpdir(), 'raftmesh-api-report-'))
  onTestFinished(async () => { await rm(copy, { recursive: true }) })
  await cp(join(root, 'api'), copy, { recursive: true })
  // If the update is refused, this rejects with the list of what has disappeared or narrowed.
  const { stderr } = await promisify(execFile)(process.execPath, [join(root, 'dist/test/compatibility/update-api-report.js'), copy])
  expect(stderr).toContain('is up to date')
})
