import { X509Certificate } from 'node:crypto'
import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { CertificateFiles } from '../../src/gateway/certificates.js'
import { temporaryDirectory } from '../storage/support.js'

it('uses a renewed certificate only once it is valid, and warns once until then', async () => {
  const directory = await temporaryDirectory()
  const files = { cert: join(directory, 'cert'), key: join(directory, 'key') }
  const install = async (name: string): Promise<void> => {
    await copyFile(new URL(`../fixtures/certificates/${name}.crt`, import.meta.url), files.cert)
    await copyFile(new URL(`../fixtures/certificates/${name}.key`, import.meta.url), files.key)
  }
  await install('node')
  const followed = await CertificateFiles.open(files)
  await install('stranger')
  const validFrom = Date.parse(new X509Certificate((await CertificateFiles.open(files)).first.cert).validFrom)
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  let [now, looks] = [validFrom - 1, 0]
  const used: number[] = []
  const setTimer: typeof systemClock.setTimer = (_ms, fire) => {
    if (++looks === 5) now = validFrom
    return systemClock.setTimer(1, fire)
  }
  const following = followed.follow({ ...systemClock, wall: () => now, setTimer }, () => { used.push(now) })
  await vi.waitFor(() => { expect(looks).toBeGreaterThan(10) }, { timeout: 60_000 }).finally(async () => { await following.stop() })
  expect(used).toEqual([validFrom])
  expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringContaining('is valid only from')])
})
