import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { parseCommand } from '../../src/cli/args.js'
import { httpServerOptions } from '../../src/cli/commands/http.js'
import { MAX_CREDENTIAL_BYTES, valueOrInput } from '../../src/cli/input-file.js'
import { keyRing } from '../../src/cli/key-file.js'
import { runTxn } from '../../src/cli/commands/kv.js'
import { readToken } from '../../src/cli/token.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { CertificateFiles } from '../../src/addons/gateway/certificates.js'
import { MAX_VALUE_BYTES } from '../../src/base/size-limits.js'
import type { Parsed } from '../../src/cli/command.js'
import type { Txn } from '../../src/recipes/key-value.js'
import type { Client } from '../../src/api/api.js'

let directory: string
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-input-files-')) })
afterEach(async () => {
  vi.restoreAllMocks()
  await rm(directory, { recursive: true, force: true })
})

async function file (content: string | Buffer, name = 'file'): Promise<string> {
  const path = join(directory, name)
  await writeFile(path, content, { mode: 0o600 })
  return path
}

const parse = (...argv: string[]): Parsed => parseCommand(argv) as Parsed
const start = (...argv: string[]): Parsed => parse('start', '--namespace', '/raft/demo', ...argv)
const ringOf = async (content: string | Buffer): Promise<KeyRing | undefined> => await keyRing(start('--key-file', await file(content)))
const tokenOf = async (content: string | Buffer): Promise<string | undefined> => await readToken(start('--token-file', await file(content)))
const httpOf = async (...argv: string[]): ReturnType<typeof httpServerOptions> => await httpServerOptions(start('--http', '127.0.0.1:0', ...argv), [])

/** Returns the transaction that the command sends for a file. */
async function txnOf (path: string): Promise<Txn | undefined> {
  let sent: Txn | undefined
  const client = { txn: async (txn: Txn) => { sent = txn; return { revision: 1, succeeded: true, results: [] } } } as unknown as Client
  const context = { signal: new AbortController().signal, output: { out: vi.fn(), err: vi.fn() }, json: false, node: '', startedAt: 0 }
  await runTxn(client, parse('txn', '/raft/demo', path), context)
  return sent
}

const key = generateEncryptionKey()

describe.each<[string, (text: string) => Buffer]>([
  ['UTF-8 with a byte order mark', text => Buffer.from(`\ufeff${text}\r\n`)],
  ['UTF-16LE', text => Buffer.from(`\ufeff${text}\r\n`, 'utf16le')],
  ['UTF-16BE', text => Buffer.from(`\ufeff${text}\r\n`, 'utf16le').swap16()]
])('a file in %s', (_name, save) => {
  it('gives the same key, token, secret and certificate', async () => {
    expect((await ringOf(save(key)))?.ids).toBe(new KeyRing(key).ids)
    expect(await tokenOf(save(key))).toBe(key)
    const path = await file(save(key))
    const pem = (name: string): string => readFileSync(new URL(`../fixtures/certificates/${name}`, import.meta.url), 'utf8').trim()
    const [cert, certKey] = [await file(save(pem('node.crt')), 'cert'), await file(save(pem('node.key')), 'key')]
    expect(await httpOf('--secret-file', path, '--http-cert', cert, '--http-key', certKey)).toMatchObject({ secret: key, tlsFiles: { cert } })
    expect((await CertificateFiles.open({ cert, key: certKey })).first.cert).toContain('-----BEGIN CERTIFICATE')
  })

  it('gives the same transaction, also on standard input', async () => {
    const txn = { then: [{ type: 'set', key: 'größe', value: '10 €' }] }
    const bytes = save(JSON.stringify(txn, null, 2))
    expect(await txnOf(await file(bytes))).toEqual(txn)
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([bytes]) as typeof process.stdin)
    expect(await txnOf('-')).toEqual(txn)
  })
})

it.each([
  ['{"then":\n[{"type":"set","key":"k","value":"gr\xfcn"}]}', 'Line 2 is not UTF-8'],
  ['{"then":\n[{"type":"set","key":"k","value":"\\ud83d"}]}', 'Line 2 has half of a surrogate pair'],
  ['{"compare":[{"key":"k","version":1}],\n"compare":[]}', 'Line 2 has the field "compare" twice'],
  ['{"then":[]}\n{"then":[]}', 'Line 2 is not JSON']
])('refuses the transaction %j', async (text, message) => { await expect(txnOf(await file(Buffer.from(text, 'latin1')))).rejects.toThrow(message) })

it('refuses keys, tokens and secrets that are missing or no text', async () => {
  await expect(ringOf(`${key}\n\n# old\n`)).rejects.toThrow('invalid key in line 3')
  await expect(ringOf(Buffer.alloc(32, 0x9c))).rejects.toThrow('Line 1 is not UTF-8')
  await expect(tokenOf('\r\n')).rejects.toThrow(/is empty: copy the operator token.*delete the file/)
  await expect(httpOf('--secret-file', await file('\n'))).rejects.toThrow('is empty')
  await expect(httpOf('--secret-file', await file(Buffer.from(`${key}\xfc`, 'latin1')))).rejects.toThrow('Line 1 is not UTF-8')
  expect(() => new KeyRing(Buffer.from(`\ufeff${key}`, 'utf16le').toString())).toThrow('UTF-16')
})

it('reads files with secrets up to their limit', async () => {
  const largest = key.padEnd(MAX_CREDENTIAL_BYTES)
  expect((await ringOf(largest))?.ids).toBe(new KeyRing(key).ids)
  expect(await tokenOf(largest)).toBe(key)
  const message = `at most ${MAX_CREDENTIAL_BYTES} are allowed`
  await expect(ringOf(`${largest} `)).rejects.toThrow(message)
  await expect(tokenOf(`${largest} `)).rejects.toThrow(message)
  await expect(httpOf('--secret-file', await file(`${largest} `))).rejects.toThrow(message)
})

it('reads a value from standard input up to the largest size, and stops an endless one', async () => {
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.alloc(MAX_VALUE_BYTES)]) as typeof process.stdin)
  expect((await valueOrInput('-')).length).toBe(MAX_VALUE_BYTES)
  stdin.mockReturnValue(new Readable({ read (size) { this.push(Buffer.alloc(size)) } }) as typeof process.stdin)
  await expect(valueOrInput('-')).rejects.toThrow(`more than the ${MAX_VALUE_BYTES} bytes`)
})

it.each([
  ['nests more than', '['.repeat(100_000)],
  ['a list of more than', `{"then":[${'{},'.repeat(100_000)}`]
])('refuses a transaction before it is parsed: %s', async (message, text) => { await expect(txnOf(await file(text))).rejects.toThrow(message) })

it('refuses a token file that is binary, or UTF-16 without a byte order mark', async () => {
  for (const bytes of [Buffer.from(`${key}\xfc`, 'latin1'), Buffer.from(key, 'utf16le')]) {
    await expect(tokenOf(bytes)).rejects.toThrow('save the file as UTF-8')
  }
  expect(await tokenOf(Buffer.from(`${key}\ufffd`))).toBe(`${key}\ufffd`)
})

it('keeps the key of a file that was read without an encoding, and warns once', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const bytes = Buffer.from(`${key}\n`)
  const { ids } = new KeyRing(bytes.toString('base64'))
  expect(new KeyRing(Buffer.from(key, 'base64url')).ids).toBe(new KeyRing(key).ids)
  expect(warn).not.toHaveBeenCalled()
  expect([new KeyRing(bytes).ids, new KeyRing({ keys: [bytes] }).ids]).toEqual([ids, ids])
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("without 'utf8'"), expect.objectContaining({ code: 'RAFTMESH_KEY_BYTES' }))
})
