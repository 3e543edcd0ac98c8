import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { expect, it } from 'vitest'
import { parseCommand } from '../../src/cli/args.js'
import { httpServerOptions } from '../../src/cli/commands/http.js'
import { unknownVariables } from '../../src/cli/environment.js'
import { keyRing } from '../../src/cli/key-file.js'
import { readToken } from '../../src/cli/token.js'
import { generateEncryptionKey } from '../../src/crypto/index.js'
import { EncryptionKeyError, InvalidArgumentError } from '../../src/errors.js'
import type { Parsed } from '../../src/cli/command.js'

const key = generateEncryptionKey()
const start = (env: NodeJS.ProcessEnv): Parsed => parseCommand(['start'], env) as Parsed

it.each([key, `/${key}=`, `ab+/${key}/c=`, `${key}\n${key}`, key.repeat(100)])('a secret in place of its file is not printed: %#', async value => {
  const parsed = start({ RAFTMESH_KEY_FILE: value, RAFTMESH_TOKEN_FILE: value })
  for (const [read, type] of [[keyRing, EncryptionKeyError], [readToken, InvalidArgumentError]] as const) {
    const error = await read(parsed).catch((error: unknown) => error)
    expect(error).toBeInstanceOf(type)
    expect(inspect(error)).toContain('not its content')
    expect(inspect(error)).not.toContain(key)
  }
})

it.each([
  { RAFTMESH_SECRET_FILE: key }, { RAFTMESH_HTTP_CERT: import.meta.filename, RAFTMESH_HTTP_KEY: `-----BEGIN PRIVATE KEY-----\n${key}\n` }
])('a secret of the gateway in place of its file is not printed: %#', async env => {
  const error = await httpServerOptions(start({ RAFTMESH_HTTP: '127.0.0.1:0', ...env }), ['/raft/a']).catch((error: unknown) => error)
  expect(inspect(error)).toContain('not its content')
  expect(inspect(error)).not.toContain(key)
})

it.each(['key', 'production-orders.key', './production_orders_key', join(tmpdir(), 'no-such-folder', 'key')])('the missing file %s is named', async path => {
  await expect(keyRing(start({ RAFTMESH_KEY_FILE: path }))).rejects.toThrow(`Cannot read the key file ${path}`)
})

it.each(['RAFTMESH_KEY', 'RAFTMESH_TOKEN'])('%s suggests the variable for its file', name => {
  expect(unknownVariables({ [name]: key })).toEqual([expect.stringContaining(`is ${name}_FILE, which takes the path`)])
})
