import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { readSettings } from '../../examples/shared/settings.js'
import { parseCommand } from '../../src/cli/args.js'
import { checkCredentials } from '../../src/cli/environment.js'
import { httpServerOptions, metricsServerOptions } from '../../src/cli/commands/http.js'
import { keyRing } from '../../src/cli/key-file.js'
import { readToken } from '../../src/cli/token.js'
import { RaftMeshError } from '../../src/errors.js'
import { resolveGatewayOptions } from '../../src/addons/gateway/options.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { resolveClientOptions, resolveInit, resolveJoinOptions } from '../../src/api/options.js'
import type { Parsed } from '../../src/cli/command.js'

const FLAGS = ['key-file', 'token-file', 'secret-file', 'http-cert', 'http-key']
const HTTP = ['start', '--http', '127.0.0.1:0']
const key = generateEncryptionKey()

let directory: string
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-empty-secrets-')) })
afterEach(async () => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  await rm(directory, { recursive: true, force: true })
})

/** Reads the files of all flags, as `start` does. All are valid and private, except that of `flag`. */
async function readFiles (flag: string, content: string, mode = 0o600): Promise<void> {
  for (const each of FLAGS) await writeFile(join(directory, each), each === flag ? content : key, { mode: 0o600 })
  await chmod(join(directory, flag), mode)
  const parsed = parseCommand([...HTTP, '--http-namespace', '/raft/a', ...FLAGS.flatMap(each => [`--${each}`, join(directory, each)])], {}) as Parsed
  await Promise.all([keyRing(parsed), readToken(parsed), httpServerOptions(parsed, ['/raft/a'])])
}

describe.each(FLAGS)('--%s', flag => {
  it.each(['', ' \r\n\t', '\ufeff', ' '.repeat(64)])('refuses a file with %j', async content => {
    await expect(readFiles(flag, content)).rejects.toThrow(`${join(directory, flag)} is empty`)
  })

  it('refuses an empty name', () => { expect(() => parseCommand([...HTTP, `--${flag}=`], {})).toThrow(`--${flag} is empty`) })
})

describe.skipIf(process.platform === 'win32')('a file that others can read', () => {
  it.each(['key-file', 'token-file'])('is refused for --%s', async flag => {
    await expect(readFiles(flag, key, 0o644)).rejects.toThrow('is open to other users')
  })

  it.each([['secret-file', 1], ['http-key', 1], ['http-cert', 0]])('for --%s causes %i warnings', async (flag, count) => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    await readFiles(flag, key, 0o644)
    expect(warn.mock.calls).toEqual(Array.from({ length: count }, () => [
      expect.stringContaining(`${join(directory, flag)} is open to other users`), expect.objectContaining({ code: 'RAFTMESH_OPEN_FILE' })
    ]))
  })

  it.each(['secret-file', 'http-key'])('is refused for --%s if everybody can reach it, and this user can protect it', async flag => {
    vi.spyOn(process, 'emitWarning').mockReturnValue()
    await rm(directory, { recursive: true })
    // The temporary directory of a user may be private.
    directory = await mkdtemp('/tmp/raftmesh-open-secrets-')
    await chmod(directory, 0o755)
    await readFiles(flag, key, 0o640)
    await expect(readFiles(flag, key, 0o644)).rejects.toThrow('is open to other users')
    // Root may write every file that is not on a read-only mount.
    if (process.getuid?.() !== 0) await readFiles(flag, key, 0o444)
  })
})

it('opens the HTTP API only with --no-secret', async () => {
  const optionsOf = async (...flags: string[]): Promise<unknown> => await httpServerOptions(parseCommand([...HTTP, ...flags], {}) as Parsed, [])
  expect(await optionsOf()).not.toHaveProperty('secret')
  expect(await optionsOf('--no-secret')).toHaveProperty('secret', false)
  vi.stubEnv('RAFTMESH_SECRET', key)
  await expect(optionsOf('--no-secret')).rejects.toThrow('leave one out')
})

it('gives --metrics only a secret of its own', async () => {
  const file = join(directory, 'secret')
  const secretOf = async (...flags: string[]): Promise<string | false | undefined> => {
    const parsed = parseCommand([...HTTP, '--metrics', '127.0.0.1:0', ...flags], {}) as Parsed
    return (await metricsServerOptions(parsed, await httpServerOptions(parsed, [])))?.secret
  }
  await writeFile(file, '', { mode: 0o600 })
  await expect(secretOf('--metrics-secret-file', file)).rejects.toThrow('is empty')
  await writeFile(file, key)
  expect([await secretOf('--metrics-secret-file', file), await secretOf('--secret-file', file)]).toEqual([key, undefined])
  await expect(secretOf('--metrics-secret-file', file, '--secret-file', file)).rejects.toThrow('has the secret of the HTTP API')
})

describe('an empty variable', () => {
  const check = (argv: string[], env: NodeJS.ProcessEnv) => () => { checkCredentials(parseCommand(argv, env) as Parsed, env) }

  it.each([
    ['RAFTMESH_KEY_FILE', HTTP, 'no encryption key'], ['RAFTMESH_KEY_FILE', ['get', '/raft/a', 'k'], 'no encryption key'],
    ['RAFTMESH_SECRET', HTTP, 'the HTTP API would have no secret'], ['RAFTMESH_SECRET_FILE', HTTP, 'the HTTP API would have no secret'],
    ['RAFTMESH_METRICS_SECRET_FILE', ['start', '--metrics', '127.0.0.1:0'], 'scrapers would need no secret'],
    ['RAFTMESH_HTTP_CERT', HTTP, 'HTTP would be served without TLS'], ['RAFTMESH_HTTP_KEY', HTTP, 'HTTP would be served without TLS']
  ])('%s is refused for %j', (name, argv, effect) => {
    expect(check(argv, { [name]: '' })).toThrow(`${name} is empty, so ${effect}`)
    expect(check(argv, {})).not.toThrow()
  })

  it.each<[string[], NodeJS.ProcessEnv]>([
    [['start', '--key-file', 'a'], { RAFTMESH_KEY_FILE: '' }], [['keygen'], { RAFTMESH_KEY_FILE: '' }], [['start'], { RAFTMESH_SECRET: '' }],
    [HTTP, { RAFTMESH_SECRET: '', RAFTMESH_SECRET_FILE: 'a' }], [HTTP, { RAFTMESH_SECRET: key, RAFTMESH_SECRET_FILE: '' }],
    [HTTP, { RAFTMESH_TOKEN_FILE: '' }], [['transfer', '/raft/a'], { RAFTMESH_TOKEN_FILE: '' }]
  ])('is ignored where it opens nothing: case %#', (argv, env) => { expect(check(argv, env)).not.toThrow() })

  it.each(['RAFTMESH_KEY', 'RAFTMESH_METRICS_SECRET'])('or %s, which no command reads, does not start an open node', name => {
    const start = ['start', '--admission', 'open', '--metrics', '127.0.0.1:0']
    expect(check(start, { [name]: key })).toThrow(`set ${name}_FILE to the path`)
    expect(check(start, { [name]: key, [`${name}_FILE`]: 'a' })).not.toThrow()
    expect(check(['status', '/raft/a'], { [name]: key })).not.toThrow()
  })

  it('ends the examples, if it is for a secret', () => {
    const error = vi.spyOn(console, 'error').mockReturnValue()
    vi.spyOn(process, 'exit').mockImplementation(code => { throw new Error(`exit ${code}`) })
    vi.stubEnv('API_TOKEN', '').stubEnv('HTTP_ADDR', '')
    expect(readSettings({ HTTP_ADDR: z.string().optional() })).toEqual({})
    expect(() => readSettings({ API_TOKEN: z.string().optional() })).toThrow('exit 2')
    expect(error).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('API_TOKEN is empty'))
  })
})

describe('the library', () => {
  const peers = ['12D3KooWGC6SmnNVLgYMbNVBuBdtKAxVrQFZPGSPKBXZ5EXnTZUe']

  it.each<[string, (empty: string) => unknown]>([
    ['secret', secret => resolveGatewayOptions({ secret })],
    ['operatorToken of a node', operatorToken => resolveInit({ operatorToken })],
    ['operatorToken of a client', operatorToken => resolveClientOptions({ peers, operatorToken })],
    ['accessToken', accessToken => resolveClientOptions({ accessToken })],
    ['encryptionKey of a member', encryptionKey => resolveJoinOptions({ encryptionKey })],
    ['encryptionKey of a client', encryptionKey => resolveClientOptions({ encryptionKey })],
    ['older key', empty => resolveJoinOptions({ encryptionKey: { keys: [key, empty] } })]
  ])('refuses an empty %s', (_name, resolve) => {
    for (const empty of ['', ' \n', new Uint8Array(0), null]) expect(() => resolve(empty as string), JSON.stringify(empty)).toThrow(RaftMeshError)
  })

  it('refuses a ring without keys', () => { expect(() => new KeyRing({ keys: [] })).toThrow('at least one key') })

  it('refuses a long operator token that has only white space', () => {
    const operatorToken = ' '.repeat(32)
    expect(() => resolveInit({ operatorToken })).toThrow('operatorToken has only white space')
    expect(() => resolveClientOptions({ peers, operatorToken })).toThrow('operatorToken has only white space')
  })
})
