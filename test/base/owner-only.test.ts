import { chmod, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { openToOthers } from '../../src/base/owner-only.js'
import { temporaryDirectory } from '../storage/support.js'

afterEach(() => { vi.unstubAllEnvs() })

async function keyFile (directory: string, mode: number): Promise<string> {
  const path = join(directory, 'orders.key')
  await writeFile(path, 'secret')
  await chmod(path, mode)
  return path
}

describe.skipIf(process.platform === 'win32')('a credential of systemd', () => {
  it('is accepted with mode 440', async () => {
    const directory = await temporaryDirectory()
    vi.stubEnv('CREDENTIALS_DIRECTORY', directory)
    expect(await openToOthers(await keyFile(directory, 0o440))).toBeUndefined()
  })

  it.each(['444', '460'])('is refused with mode %s', async mode => {
    const directory = await temporaryDirectory()
    vi.stubEnv('CREDENTIALS_DIRECTORY', directory)
    expect(await openToOthers(await keyFile(directory, parseInt(mode, 8)))).toContain(`mode ${mode}`)
  })

  it('is no excuse for a file in another directory', async () => {
    const directory = await temporaryDirectory()
    vi.stubEnv('CREDENTIALS_DIRECTORY', directory.slice(0, -1))
    expect(await openToOthers(await keyFile(directory, 0o440))).toContain('mode 440')
  })
})
