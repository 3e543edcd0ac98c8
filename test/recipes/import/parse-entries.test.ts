import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { describe, expect, it } from 'vitest'
import { InvalidArgumentError } from '../../../src/errors.js'
import { parseEntries } from '../../../src/recipes/import/parse-entries.js'
import type { ImportedEntry } from '../../../src/recipes/import/import-entries.js'
import type { ParseEntriesOptions } from '../../../src/recipes/import/parse-entries.js'

type Pairs = Array<[string, string]>

async function parseInPieces (file: string | Buffer, size: number, options?: ParseEntriesOptions): Promise<Pairs> {
  const bytes = Buffer.from(file)
  const pieces = async function * (): AsyncGenerator<Uint8Array> { for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size) }
  const found: Pairs = []
  for await (const { key, value } of parseEntries(pieces(), options)) found.push([Buffer.from(key).toString(), Buffer.from(value).toString()])
  return found
}

/** The result must not depend on where the pieces of a file end. */
const SIZES = [1, 2, 7, Infinity]

async function expectEntries (file: string | Buffer, expected: Pairs, options?: ParseEntriesOptions): Promise<void> {
  for (const size of SIZES) expect(await parseInPieces(file, size, options)).toEqual(expected)
}

async function expectRefusal (file: string | Buffer, message: string | RegExp, options?: ParseEntriesOptions): Promise<void> {
  for (const size of SIZES) {
    const parsing = parseInPieces(file, size, options)
    await expect(parsing).rejects.toThrow(InvalidArgumentError)
    await expect(parsing).rejects.toThrow(message)
  }
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')
const linesOf = (entries: object[]): string => entries.map(entry => `${JSON.stringify(entry)}\r\n`).join('')

const pairs: Pairs = [['städte/1', 'Zürich 🚋 "alt"\n'], ['leer', '']]
const plain = pairs.map(([key, value]) => ({ key, value }))
const consul = pairs.map(([key, value]) => ({ key, flags: 0, value: base64(value) }))
const kvs = pairs.map(([key, value]) => ({ key: base64(key), create_revision: 5, mod_revision: 6, version: 2, value: base64(value) || undefined }))
const header = { cluster_id: 1, member_id: 2, revision: 6, raft_term: 3 }

describe.each([
  ['lines of JSON', linesOf(plain)],
  ['indented objects', plain.map(entry => JSON.stringify(entry, null, 2)).join('\n')],
  ['two files in one', `${linesOf(plain.slice(0, 1))}\n\ufeff${linesOf(plain.slice(1))}`],
  ['base64 fields', linesOf(pairs.map(([key, value]) => ({ keyBase64: base64(key), valueBase64: base64(value) })))],
  ['an array', JSON.stringify(plain, null, 2)],
  ['an export of Consul', JSON.stringify(consul, null, '\t')],
  ['a response of etcd', JSON.stringify({ header, kvs, count: 2 })],
  ['a response of etcd with sorted fields', JSON.stringify({ count: 2, header, kvs }, null, 2)]
])('%s', (_name, text) => {
  it('can be UTF-8, or UTF-16 with a byte order mark, which overrides a named encoding', async () => {
    await expectEntries(text, pairs)
    const marked = `\ufeff${text}`
    for (const bytes of [Buffer.from(marked), Buffer.from(marked, 'utf16le'), Buffer.from(marked, 'utf16le').swap16()]) {
      for (const encoding of [undefined, 'windows-1252']) await expectEntries(bytes, pairs, { encoding })
    }
  })

  it('needs the encoding for UTF-16 without a mark', async () => {
    await expectRefusal(Buffer.from(text, 'utf16le'), /Line 1 is not UTF-8.*--encoding/)
    await expectRefusal(Buffer.from(text, 'utf16le').swap16(), /Line 1 is not UTF-8.*--encoding/)
    await expectEntries(Buffer.from(text, 'utf16le'), pairs, { encoding: 'utf-16le' })
  })
})

it.each(['', '\n', '[]', JSON.stringify({ header })])('finds no entry in %j', async text => { await expectEntries(text, []) })

it.each([
  ['{ "id": 9007199254740993, "sum": 0.10, "2": -0, "1": 1E400 }', '{"id":9007199254740993,"sum":0.10,"2":-0,"1":1E400}'],
  ['18446744073709551615', '18446744073709551615'],
  ['[ "a b", "\\u00e9\\\\", null,\r\n true ]', '["a b","\\u00e9\\\\",null,true]'],
  ['null', 'null'],
  ['"\\ufeff\\ufffd"', '\ufeff\ufffd']
])('keeps the value %j as it is written', async (given, stored) => { await expectEntries(`{"key":"k","value":${given}}`, [['k', stored]]) })

it.each([
  ['nonsense', 'is not JSON: expected a value, found "nonsense"'],
  ['{"key":"b","value":"2"\n{"key":"c","value":"3"}', 'is not JSON: expected "," or "}"'],
  ['{"key":"b","value":"2', 'is not JSON: expected the closing quote of a string, found the end of the file'],
  ['{"key":"b","value":"C:\\data"}', 'is not JSON: a string has an unknown escape'],
  ['{"key":"b","value":007}', 'is not JSON'],
  ['[{"key":"b","value":"2"},]', 'is not JSON'],
  ['[{"key":"b","value":"2"}', 'is not JSON'],
  ['null', 'must have a key and a value'],
  ['{"key":"b"}', 'must have'],
  ['{"key":"","value":"2"}', 'must have'],
  ['{"Key":"b","Value":"2"}', 'must have'],
  ['{"key":"b","value":"2","owner":60}', 'has the field "owner"'],
  ['{"key":"b","value":"2","lease":7}', 'has the field "lease"'],
  ...['0', '-2', '1e400', '"soon"', '""', 'true', '[5]'].map(ttl => [`{"key":"b","value":"2","ttl":${ttl}}`, 'has a "ttl" that must be']),
  ['{"rows":[{"key":"b","modRevision":2}],"revision":2}', 'has a row without its value'],
  ['{"rows":[],"revision":2,"next":"b"}', 'has only some of the keys'],
  ['{"key":"b","value":"2","value":"3"}', 'has the field "value" twice'],
  ['{"key":"b","value":"2","valueBase64":"Mw=="}', 'has both'],
  ['{"key":"b","valueBase64":"not base64!"}', 'has a "valueBase64" that is not base64'],
  ['{"key":"b","valueBase64":"Mw==Mw=="}', 'has a "valueBase64" that is not base64'],
  ['{"key":"b","value":"\\ud83d"}', 'has half of a surrogate pair'],
  [JSON.stringify([{ ...consul[0], flags: 42 }]), 'has the field "flags"'],
  [JSON.stringify([{ ...consul[0], namespace: 'team' }]), 'has the field "namespace"'],
  [JSON.stringify({ header, kvs: [{ ...kvs[0], lease: 77 }] }), 'has the field "lease"'],
  [JSON.stringify({ header, kvs, more: true, count: 9 }), 'has only some of the keys']
])('refuses %j with its line', async (text, cause) => { await expectRefusal(`{"key":"a","value":"1"}\r\n\r\n${text}`, `Line 3 ${cause}`) })

it('leaves out the fields that it is told to ignore', async () => {
  await expectEntries(linesOf(plain.map(entry => ({ ttl: 60, ...entry }))), pairs, { ignoreFields: ['ttl'] })
  await expectEntries(JSON.stringify(consul.map(entry => ({ ...entry, flags: 42 }))), pairs, { ignoreFields: ['flags'] })
})

it.each([['consul', consul], ['etcd', kvs]] as const)('needs the format for lines from an export of %s', async (format, entries) => {
  await expectRefusal(linesOf(entries), `--format ${format}`)
  await expectRefusal(linesOf(entries), `--format ${format}`, { ignoreFields: ['flags', 'create_revision', 'mod_revision', 'version'] })
  await expectEntries(linesOf(entries), pairs, { format })
})

it('needs the format for an export of Consul that a script has changed, even if the flags are ignored', async () => {
  await expectRefusal(JSON.stringify(consul.map(entry => ({ ...entry, flags: '0' }))), '--format consul', { ignoreFields: ['flags'] })
})

it('refuses bytes that are no text, unless their encoding is named', async () => {
  const file = Buffer.from('{"key":"a","value":"1"}\n{"key":"b","value":"5 \x80 f\xfcr"}\n', 'latin1')
  await expectRefusal(file, /Line 2 is not UTF-8.*--encoding/)
  await expectEntries(file, [['a', '1'], ['b', '5 € für']], { encoding: 'windows-1252' })
  await expectEntries(Buffer.from('{"key":"a","value":"\x95\x5c"}', 'latin1'), [['a', '表']], { encoding: 'shift_jis' })
  await expectRefusal(file, 'The encoding "ansi" is unknown', { encoding: 'ansi' })
  await expectRefusal(Buffer.from('{"key":"a","value":"1"}\n\xc3', 'latin1'), 'Line 2 is not UTF-8')
  await expectRefusal(Buffer.from('\ufeff{"key":"a","value":"1"}\n\udc00', 'utf16le'), 'Line 2 is not UTF-16LE')
  await expectRefusal(Buffer.from([0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0]), 'save the file as UTF-8')
})

it('reads a long value, and closes its source when it stops early', async () => {
  const value = 'line\n'.repeat(200_000)
  expect(await parseInPieces(linesOf([{ key: 'k', value }]), 4_096)).toEqual([['k', value]])
  let isClosed = false
  const endless = async function * (): AsyncGenerator<string> {
    try {
      while (true) yield 'nonsense\n'
    } finally {
      isClosed = true
    }
  }
  await expect(parseEntries(endless()).next()).rejects.toThrow('Line 1')
  expect(isClosed).toBe(true)
})

async function collect (entries: AsyncIterable<ImportedEntry>): Promise<ImportedEntry[]> {
  const found: ImportedEntry[] = []
  for await (const entry of entries) found.push(entry)
  return found
}

it('reads ttls as durations or in the named unit, unless they are ignored', async () => {
  const file = linesOf([60_000, '1m', '60000', null, undefined, -1, '-1'].map(ttl => ({ key: 'a', value: '1', ttl })))
  const ttls = async (options?: ParseEntriesOptions): Promise<unknown[]> => (await collect(parseEntries(Readable.from([file]), options))).map(({ ttl }) => ttl)
  expect(await ttls({ ttlUnit: 'ms' })).toEqual([60_000, 60_000, 60_000, ...Array(4).fill(undefined)])
  expect(await ttls({ ttlUnit: 's' })).toEqual([60_000_000, 60_000, 60_000_000, ...Array(4).fill(undefined)])
  expect(await ttls({ ignoreFields: ['ttl'] })).toEqual(Array(7).fill(undefined))
})

it('reads the rows and the pages of GET /v1/kv, and refuses a lease', async () => {
  const facts = { createRevision: 2, modRevision: 3, version: 2, lease: 0 }
  const rows = [{ key: 'a', value: '1', ...facts }, { keyBase64: 'Yg==', valueBase64: 'Mg==', ...facts }]
  const expected: Pairs = [['a', '1'], ['b', '2']]
  const pages = [{ rows: rows.slice(0, 1), revision: 3, next: 'a' }, { rows: rows.slice(1), revision: 3 }]
  for (const file of [linesOf(rows), JSON.stringify(rows), JSON.stringify({ revision: 3, rows }), pages.map(page => JSON.stringify(page)).join('')]) {
    await expectEntries(file, expected)
  }
  await expectEntries(JSON.stringify(pages[0]), [['a', '1']], { ignoreFields: ['next'] })
  const leased = linesOf(rows.map(row => ({ ...row, lease: 9 })))
  await expectRefusal(leased, '--ignore-field lease')
  await expectEntries(leased, expected, { ignoreFields: ['lease'] })
})

describe('a ttl without a unit', () => {
  const fileOf = (ttl: unknown, more = {}): string => linesOf([{ key: 'a', value: '1', ttl, ...more }])
  const msOf = async (file: string, options?: ParseEntriesOptions): Promise<number> => {
    return parseInt(String((await collect(parseEntries(Readable.from([file]), options)))[0].ttl))
  }

  it.each([300, '300', 86_231, 1_798_740_000])('such as %j needs one, except in a row', async ttl => {
    await expectRefusal(fileOf(ttl), '--ttl-unit')
    expect([await msOf(fileOf(ttl), { ttlUnit: 'ms' }), await msOf(fileOf(ttl, { modRevision: 2 })), await msOf(fileOf(`${ttl}ms`))])
      .toEqual(Array(3).fill(Number(ttl)))
  })

  it('is refused if it is a date in the named unit, except in a row', async () => {
    const date = 1_798_740_000_000
    await expectRefusal(fileOf(date), 'looks like the date', { ttlUnit: 'ms' })
    await expectRefusal(fileOf(date / 1_000), 'looks like the date', { ttlUnit: 's' })
    expect([await msOf(fileOf(date, { modRevision: 2 })), await msOf(fileOf(`${date}ms`))]).toEqual([date, date])
  })
})

describe('entries whose keys and values are all base64', () => {
  const filtered = kvs.map(({ key, value = null }) => ({ key, value }))

  it('need the format', async () => {
    for (const file of [linesOf(filtered), JSON.stringify(filtered)]) {
      await expectRefusal(file, '--format etcd')
      await expectEntries(file, pairs, { format: 'etcd' })
      expect((await parseInPieces(file, Infinity, { format: 'plain' }))[0][0]).toBe(filtered[0].key)
    }
    await expectRefusal(linesOf([{ key: base64('/registry/pods/a'), value: 'azhzAP8=' }]), '--format etcd')
  })

  it('are not yielded before the refusal, however many they are', async () => {
    const endless = async function * (): AsyncGenerator<string> { while (true) yield linesOf(filtered).repeat(100) }
    await expect(parseEntries(endless()).next()).rejects.toThrow('--format etcd')
  })

  it.each([
    ['beside a plain entry', [filtered[0], { key: 'colour', value: 'blue' }]],
    ['in an export', [{ ...filtered[0], export: 'start' }, { ...filtered[0], export: 'end' }]],
    ['only by chance', [{ key: 'file', value: 'data' }]]
  ])('are plain %s', async (_name, entries) => {
    await expectEntries(linesOf(entries), entries.map(({ key, value }) => [key, String(value)]))
  })
})

it('refuses a response of etcd that has only keys', async () => {
  const file = JSON.stringify({ header, kvs: [{ key: 'YQ==' }], count: 1 })
  await expect(collect(parseEntries(Readable.from([file])))).rejects.toThrow('without --keys-only')
  await expectEntries(file, [['a', '']], { ignoreFields: ['value'] })
})

it('is a step of a pipeline, and ends with its signal', async () => {
  const file = '{"key":"a","value":"1"}'
  expect(await pipeline(Readable.from([file]), parseEntries, collect)).toEqual([{ key: 'a', value: '1' }])
  await expect(collect(parseEntries(Readable.from([file]), { signal: AbortSignal.abort(new Error('enough')) }))).rejects.toThrow('enough')
})

describe('advice', () => {
  const refusalOf = async (file: string | Buffer, options?: ParseEntriesOptions): Promise<string> =>
    await parseInPieces(file, Infinity, options).then(() => 'no refusal', (error: Error) => error.message)
  const rowWith = (fields: object): string => linesOf([{ key: 'a', value: base64('one'), ...fields }])

  it('for an unknown field keeps the value, or decodes it', async () => {
    expect(await refusalOf(rowWith({ type: 'x' }))).toMatch(/rename "value" to "valueBase64".*--ignore-field type \(option ignoreFields\)$/)
    await expectEntries(rowWith({ type: 'x' }), [['a', base64('one')]], { ignoreFields: ['type'] })
    await expectEntries(linesOf([{ key: 'a', valueBase64: base64('one'), type: 'x' }]), [['a', 'one']], { ignoreFields: ['type'] })
  })

  it.each([['created by', " 'created by'"], ['$id', " \\$'id'"], ["o'clock", " 'o'\\''clock'"], ['-x', '=-x']])(
    'writes the field %s as a shell needs it', async (name, written) => {
      expect(await refusalOf(rowWith({ [name]: 1 }))).toContain(`--ignore-field${written} `)
    })

  it('does not change the format or the encoding of a whole file for one damaged entry', async () => {
    expect(await refusalOf(JSON.stringify([consul[0], { ...consul[1], value: '?' }]))).toContain('only if no entry of the file is base64')
    expect(await refusalOf('{"key":"b","valueBase64":"?"}')).toMatch(/or give text in "value"$/)
    expect(await refusalOf(Buffer.from('{"key":"\xc3\xbc","value":"\xfc"}', 'latin1'))).toContain('If only this line is wrong, correct it')
  })
})
