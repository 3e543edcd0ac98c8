import { chmod, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { parseCommand } from '../../src/cli/args.js'
import { keyRing } from '../../src/cli/key-file.js'
import { runKeygen } from '../../src/cli/commands/keygen.js'
import { EncryptionKeyError, InvalidArgumentError } from '../../src/errors.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import type { Parsed } from '../../src/cli/command.js'

const parse = (...argv: string[]): Parsed => {
  const parsed = parseCommand(argv)
  if (!('command' in parsed)) throw new Error('not a command')
  return parsed
}

let directory: string
let out: string[]
let err: string[]
const output = { out: (line: string) => { out.push(line) }, err: (line: string) => { err.push(line) } }
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-keys-'))
  out = []
  err = []
})
afterEach(async () => { await rm(directory, { recursive: true, force: true }) })
const file = (name: string): string => join(directory, name)
const ringOf = async (name: string): Promise<KeyRing | undefined> => await keyRing(parse('get', '/raft/demo', 'k', '--key-file', file(name)))

describe('keygen', () => {
  it('prints a new key each time', async () => {
    expect(await runKeygen(parse('keygen'), { output })).toBe(0)
    expect(await runKeygen(parse('keygen'), { output })).toBe(0)
    expect(new Set(out.map(key => new KeyRing(key).current.id)).size).toBe(2)
  })

  it('writes a file that only its owner can read, prints the id but not the key, and never overwrites a file', async () => {
    expect(await runKeygen(parse('keygen', '--out', file('key')), { output })).toBe(0)
    expect((await stat(file('key'))).mode & 0o777).toBe(0o600)
    const key = (await readFile(file('key'), 'utf8')).trim()
    expect(out).toEqual([])
    expect(err.join()).toContain((await ringOf('key'))?.current.id)
    expect(err.join()).not.toContain(key)
    await expect(runKeygen(parse('keygen', '--out', file('key')), { output })).rejects.toThrow(InvalidArgumentError)
    expect((await readFile(file('key'), 'utf8')).trim()).toBe(key)
  })
})

describe('--key-file', () => {
  it('contains one key in each line, and the first one is the current key', async () => {
    const keys = [generateEncryptionKey(), generateEncryptionKey()]
    await writeFile(file('ring'), `${keys[0]}\r\n\n  ${keys[1]}\n`, { mode: 0o600 })
    expect((await ringOf('ring'))?.ids).toBe(keys.map(key => new KeyRing(key).current.id).join(', '))
    expect((await ringOf('ring'))?.current.id).toBe(new KeyRing(keys[0]).current.id)
    expect(await keyRing(parse('get', '/raft/demo', 'k'))).toBeUndefined()
  })

  it.each([
    ['nowhere', undefined, /Cannot read/], ['empty', '\n\n', /is empty: copy the key.*Only for a new namespace, delete the file/],
    ['short', 'c2hvcnQ=', /contains an invalid key.*32 bytes/], ['text', 'not, base64', /contains an invalid key/]
  ])('that is %s is refused, by name', async (name, content, why) => {
    if (content !== undefined) await writeFile(file(name), content, { mode: 0o600 })
    const error = await ringOf(name).then(() => undefined, (error: unknown) => error as Error)
    expect(error).toBeInstanceOf(EncryptionKeyError)
    expect(error?.message).toMatch(why)
    expect(error?.message).toContain(file(name))
  })

  it.skipIf(process.platform === 'win32')('refuses a file that other users can read, and prints the command that fixes it', async () => {
    await writeFile(file('open'), `${generateEncryptionKey()}\n`)
    await chmod(file('open'), 0o640)
    const error = await ringOf('open').catch((error: unknown) => error as Error)
    expect(error).toBeInstanceOf(EncryptionKeyError)
    expect((error as Error).message).toContain(`chmod -R go-rwx ${file('open')}`)
    await chmod(file('open'), 0o600)
    expect(await ringOf('open')).toBeInstanceOf(KeyRing)
  })
})
