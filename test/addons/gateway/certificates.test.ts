import { X509Certificate } from 'node:crypto'
import { copyFile, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { CertificateFiles, checkPair } from '../../../src/addons/gateway/certificates.js'
import { createNode } from '../../../src/index.js'
import { temporaryDirectory } from '../../storage/support.js'

it('uses a renewed certificate only once it is valid, and warns once until then', async () => {
  const directory = await temporaryDirectory()
  const files = { cert: join(directory, 'cert'), key: join(directory, 'key') }
  const install = async (name: string): Promise<void> => {
    await copyFile(new URL(`../../fixtures/certificates/${name}.crt`, import.meta.url), files.cert)
    await copyFile(new URL(`../../fixtures/certificates/${name}.key`, import.meta.url), files.key)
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

const pem = async (name: string): Promise<string> => await readFile(new URL(`../../fixtures/certificates/${name}`, import.meta.url), 'utf8')

it('tells a chain in the wrong order from a wrong key', async () => {
  const [own, issuer, key, otherKey] = await Promise.all(['node.crt', 'ca.crt', 'node.key', 'stranger.key'].map(pem))
  expect(checkPair({ cert: own + issuer, key }).key).toBe(key)
  expect(() => checkPair({ cert: issuer + own, key })).toThrow('the chain is in the wrong order')
  expect(() => checkPair({ cert: issuer + own, key: otherKey })).toThrow('belong together')
})

it.each([['expired', 1], ['node', 0]])('a server that starts with %s.crt gives %d warnings', async (name, count) => {
  await using node = await createNode()
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  await (await node.serveHttp({ tls: { cert: await pem(`${name}.crt`), key: await pem('node.key') } })).close()
  expect(warn.mock.calls.filter(([message]) => String(message).includes('has expired'))).toHaveLength(count)
})

it('refuses null as a certificate, and settings of TLS that it would ignore', async () => {
  await using node = await createNode()
  await expect(node.serveHttp({ tls: null as never })).rejects.toThrow('give both in PEM format, or leave out tls')
  const tls = { cert: await pem('node.crt'), key: await pem('node.key'), requestCert: true }
  await expect(node.serveHttp({ tls })).rejects.toThrow('Unknown option "requestCert"')
  await expect(node.serveHttp(0 as never)).rejects.toThrow('an object such as { port: 8080 }')
})
