import { hash } from 'node:crypto'
import { PassThrough } from 'node:stream'
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { principalOf } from '../../src/access/tokens.js'
import { shorten } from '../../src/base/arguments.js'
import { printProgress } from '../../src/cli/output.js'
import { streamOutput } from '../../src/cli/stream-output.js'
import { KeyRing } from '../../src/crypto/index.js'
import { EncryptionKeyError, InvalidArgumentError, InvalidValueError, withKey } from '../../src/errors.js'
import { givenUpError } from '../../src/requests/protocol/kv-results.js'
import { HIDDEN, hideSecrets, hideSecretsInLog, rememberSecret } from '../../src/secrets.js'
import { pack, unpack } from '../../src/spawn/values.js'
import { PASSPHRASE, repeats, SECRETS } from '../support/made-up-secrets.js'

const PEER = '12D3KooWGzxzKZYveHXtpG6AsrUJBcWxHBFS2HsEoGTxrMLvKXtf'

describe('secrets in messages', () => {
  it('hides 10,000 keys of the form that keygen writes', () => {
    const keys = Array.from({ length: 10_000 }, (_, i) => hash('sha256', String(i), 'base64url'))
    expect(keys.filter(key => hideSecrets(`got "${key}"`) !== `got "${HIDDEN}"`)).toEqual([])
  })

  it.each(Object.entries(SECRETS))('hides the %s in a path, in JSON and where a text is cut', (_, secret) => {
    const json = JSON.parse(hideSecrets(JSON.stringify(`\n${secret}\u001b${secret}\\${secret}`))) as string
    const texts = [json, hideSecrets(`/srv/my-app/${secret}/db`), hideSecrets(`KEY=${secret}`), shorten(`${secret}\n${secret}`, 60)]
    expect(texts.filter(text => repeats(text, secret))).toEqual([])
  })

  it.each([
    PEER, PEER.slice(1), PEER.slice(0, -3), `/ip4/127.0.0.1/tcp/4001/p2p/${PEER}/p2p-circuit`,
    hash('sha256', 'a cluster'), String(principalOf(SECRETS.accessToken)),
    'OrderProcessingServiceProductionEuropeWest1', 'RAFTMESH_HTTP_NAMESPACE_REQUESTS_FOR_EACH_SECOND',
    'Tenant-f3a23b79-7e0a-4ee5-bdef-51d4ff11e7b6', '/raft/tenants/mvZgKrFLzMZRPHI0WAGZKGcsEQ9c/orders',
    '/Users/JaneDoe/Library/ApplicationSupport/MyShop/Data', '/var/folders/zz/zyxvpxvq6csfxvn_n0000000000000/T/raftmesh-aBcDeF/db'
  ])('shows %s', text => { expect(hideSecrets(text)).toBe(text) })

  it('hides a known passphrase in the log, but lets no error confirm a guess at it', () => {
    for (const secret of [`${PASSPHRASE}\n`, 'test']) rememberSecret(secret)
    expect(new InvalidArgumentError(PASSPHRASE).message).toBe(PASSPHRASE)
    expect(hideSecretsInLog(`test "${PASSPHRASE}"`)).toBe(`test "${HIDDEN}"`)
  })

  it('replaces only a cause that shows a secret, and keeps its code', () => {
    const inner = Object.assign(new Error(`open ${SECRETS.key}`), { code: 'ENOENT', path: SECRETS.key })
    const error = new InvalidArgumentError('failed', { cause: new Error('outer', { cause: inner }) })
    expect(repeats(inspect(error, { depth: 9 }), SECRETS.key)).toBe(false)
    expect(error).toMatchObject({ cause: { cause: { code: 'ENOENT' } } })
    expect(inner.path).toBe(SECRETS.key)
    const cause = new Error('harmless')
    cause.cause = cause
    expect(new InvalidArgumentError('failed', { cause }).cause).toBe(cause)
  })

  it('keeps the reason of an abort, also as the cause of a cause', () => {
    const reason = new RangeError(SECRETS.key)
    expect(givenUpError('set', reason).cause).toBe(reason)
    const outer = new Error('outer', { cause: reason })
    expect(new InvalidArgumentError('failed', { cause: outer }).cause).toBe(outer)
  })

  it('passes the key of an InvalidValueError to another process, and keeps it out of logs', () => {
    const error = unpack(pack(withKey(new InvalidValueError('wrong'), SECRETS.key), () => undefined), () => undefined)
    expect((error as InvalidValueError).key).toBe(SECRETS.key)
    expect(repeats(inspect(error), SECRETS.key)).toBe(false)
  })

  it('searches all texts of progress in JSON but namespaces and addresses', () => {
    const stderr = new PassThrough({ encoding: 'utf8' })
    const output = streamOutput({ stdout: new PassThrough(), stderr }, () => {})
    const { key } = SECRETS
    const exact = { subject: `/raft/${key}`, name: key, members: [{ addresses: [`/dns4/${key}`] }] }
    printProgress(output, true, { ...exact, error: key, faults: [key] }, '', ['name'])
    expect(JSON.parse(stderr.read() as string)).toEqual({ ...exact, error: HIDDEN, faults: [HIDDEN] })
    printProgress(output, false, exact, key)
    expect(stderr.read()).toBe(`${HIDDEN}\n`)
  })

  it.each<[string, (id: string) => unknown]>([
    ['use', id => { new KeyRing(SECRETS.key).use(id) }],
    ['drop', id => { new KeyRing(SECRETS.key).drop(id) }],
    ['current', current => new KeyRing({ keys: [SECRETS.key], current })]
  ])('%s of a key ring shows a wrong id, but no key in any form', (_, call) => {
    const bytes = Buffer.from(SECRETS.key, 'base64url')
    for (const key of [SECRETS.key, bytes, new Uint8Array(bytes), bytes.toString('hex'), [SECRETS.key]]) {
      expect(() => call(key as string)).toThrow(EncryptionKeyError)
      expect(() => call(key as string)).toThrow(/^This key ring needs the id of a key, and has \w{16}\. The value is not shown\D+$/)
    }
    expect(() => call('0123456789abcdeg')).toThrow('has no key 0123456789abcdeg')
  })
})
