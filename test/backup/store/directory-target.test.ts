import { mkdir } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { DirectoryTarget } from '../../../src/backup/store/directory-target.js'
import { temporaryDirectory } from '../../storage/support.js'

it('reports why the system refuses a deletion, and ignores a missing file', async () => {
  const target = new DirectoryTarget(await temporaryDirectory())
  await target.remove('a.backup')
  // Not even root can unlink a directory.
  await mkdir(target.locate('a.backup'))
  await expect(target.remove('a.backup')).rejects.toMatchObject({ cause: { syscall: 'unlink' } })
})
