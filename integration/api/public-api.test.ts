import { execFile } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { root } from '../../test/compatibility/old-version.js'
import { temporaryDirectory } from '../../test/storage/support.js'

it('the snapshot in api/ shows the built package', async () => {
  const [built, recorded] = [await temporaryDirectory(), join(root, 'api')]
  await promisify(execFile)(process.execPath, [join(root, 'dist/test/compatibility/update-api-report.js'), built])
  const files = (await readdir(recorded)).filter(file => file !== 'README.md').sort()
  expect((await readdir(built)).sort()).toEqual(files)
  for (const file of files) {
    const [actual, expected] = await Promise.all([built, recorded].map(async folder => await readFile(join(folder, file), 'utf8')))
    expect.soft(actual, `api/${file} is outdated: run "npm run api:update", and read the difference`).toBe(expected.replaceAll('\r\n', '\n'))
  }
})
