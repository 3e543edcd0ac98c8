import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { TooLargeError } from '../../src/errors.js'
import { JsonSource, MAX_DEPTH } from '../../src/base/json-source.js'
import { decodeKvCommand, encodeKvCommand } from '../../src/kv/index.js'
import { MAX_TXN_OPS } from '../../src/kv/commands/txn-codec.js'
import { checkReport } from '../../src/recovery/offline/migration/report.js'
import { decodeStored, encodeStored } from '../../src/recipes/config/config-rows.js'
import { checkCron } from '../../src/recipes/cron/schedule.js'
import { importEntries } from '../../src/recipes/import/import-entries.js'
import { MAX_FIELDS, parseEntries } from '../../src/recipes/import/parse-entries.js'
import { formatJson, parseJson } from '../../src/base/json.js'
import { JsonCodec } from '../../src/requests/handle/json/json-codec.js'
import { mirroredJson } from '../../src/requests/handle/json/json-mirror.js'
import { resolveKeys, resolveScan, toBatch, toDeleteRange, toTxn } from '../../src/requests/handle/kv-operations.js'
import { decodeQuery, queryCodecs } from '../../src/requests/protocol/query-codec.js'
import { MAX_BATCH_OPERATIONS, MAX_COMMAND_BYTES, MAX_KEY_BYTES, MAX_VALUE_BYTES } from '../../src/base/size-limits.js'
import { decodeText } from '../../src/base/text-file.js'
import { collect } from '../storage/support.js'
import type { ConfigMetadata } from '../../src/recipes/config/config-rows.js'
import type { ImportedEntry } from '../../src/recipes/import/import-entries.js'
import type { KeyValue } from '../../src/recipes/key-value.js'

const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth)
async function * each<T> (...items: T[]): AsyncGenerator<T> { yield * items }
const entriesOf = async (text: string, ignoreFields?: string[]): Promise<ImportedEntry[]> => await collect(parseEntries(each(text), { ignoreFields }))

describe('an imported entry', () => {
  it('may be nested as deeply as the limit, and no deeper', async () => {
    expect(await entriesOf(`{"key":"k","value":${nested(MAX_DEPTH)}}`)).toEqual([{ key: 'k', value: nested(MAX_DEPTH) }])
    for (const depth of [MAX_DEPTH + 1, 4_000_000]) await expect(entriesOf(`{"key":"k","value":${nested(depth)}}`)).rejects.toThrow('Line 1 nests more')
  })

  it('keeps any JSON value, without the white space between tokens', async () => {
    const long = Array.from({ length: 10_000 }, (_, i) => ({ 'a "b" ': [i, ' \\'] }))
    await fc.assert(fc.property(fc.array(fc.jsonValue()), async value => {
      const text = JSON.stringify(value, null, '\t ')
      expect(await entriesOf(`{"key":"k","value": ${text} }`)).toEqual([{ key: 'k', value: JSON.stringify(value) }])
      expect(JsonSource.parse(text)).toEqual(JSON.parse(text))
    }), { seed: 1, examples: [[long]] })
  })

  it('is refused in a transaction or a list of items if a number would be rounded', () => {
    expect(() => JsonSource.parse('[\n1234567890123456789]')).toThrow('Line 2 has a number that would become 1234567890123456800')
  })

  it('is refused at the first field beyond the limit, and ignored fields do not count', async () => {
    const names = Array.from({ length: 2 * MAX_FIELDS }, (_, i) => `f${i}`)
    const unfinished = `{"key":"k","value":"v",${names.map(name => `"${name}":0`).join()}`
    await expect(entriesOf(unfinished)).rejects.toThrow(`more than ${MAX_FIELDS} fields`)
    expect(await entriesOf(`${unfinished}}`, names)).toEqual([{ key: 'k', value: 'v' }])
    await expect(entriesOf('{"kvs":[],"odd":0,"count":')).rejects.toThrow('the field "odd"')
  })

  it('is refused before it is sent if no namespace accepts it', async () => {
    const sizes: number[] = []
    const target = { batch: async (operations: unknown[]) => { sizes.push(operations.length) } } as unknown as KeyValue
    const entries = [MAX_VALUE_BYTES, MAX_COMMAND_BYTES].map(size => ({ key: 'k', value: new Uint8Array(size) }))
    await expect(importEntries(target, each(...entries))).rejects.toThrow(/entry 2: it has .* 1 entries were written/)
    expect(sizes).toEqual([1])
  })
})

it.each(['utf8', 'utf16le'] as const)('names the line of a mistake far into a file in %s', async encoding => {
  const text = `\ufeff${'grün €\n'.repeat(50_000)}`
  expect(await decodeText(Buffer.from(text, encoding)) === text.slice(1)).toBe(true)
  const bytes = Buffer.concat([Buffer.from(text, encoding), Uint8Array.of(0xdc, 0xdc), Buffer.from('\n\n', encoding)])
  await expect(decodeText(bytes)).rejects.toThrow('Line 50001 is not')
})

describe('a list of operations', () => {
  it('is encoded even if it is longer than a list of arguments can be', () => {
    const command = toBatch(new Array(100_000).fill({ type: 'set', key: 'k', value: 'v' }))
    const decoded = decodeKvCommand(encodeKvCommand(command))
    expect(decoded.type === 'batch' && decoded.ops.length).toBe(100_000)
  })

  it('is counted before its items are read', () => {
    expect(() => toBatch(new Array(MAX_BATCH_OPERATIONS + 1).fill({}))).toThrow(TooLargeError)
    for (const name of ['compare', 'then', 'else']) expect(() => toTxn({ [name]: new Array(MAX_TXN_OPS + 1).fill({}) })).toThrow(TooLargeError)
    expect(toTxn({ then: new Array(MAX_TXN_OPS).fill({ type: 'get', key: 'k' }) }).then.length).toBe(MAX_TXN_OPS)
  })
})

it('stops checking a migration report at its first mistake', () => {
  const unread = { get namespace (): never { throw new Error('read after the first mistake') } }
  const report = { format: 1, peer: 'p', namespaces: [{ namespace: '/raft/a', state: 'waiting' }, {}, unread] }
  expect(() => checkReport(report, 'It')).toThrow('(namespaces.1.namespace: ')
})

describe('a range', () => {
  const [longest, huge] = ['k'.repeat(MAX_KEY_BYTES), 'k'.repeat(2 * MAX_KEY_BYTES)]

  it.each([
    ...['key', 'prefix', 'from', 'to', 'after'].map(name => [name, resolveScan] as const),
    ...['prefix', 'after'].map(name => [name, resolveKeys] as const), ['prefix', toDeleteRange] as const
  ])('takes the longest key as %s, and refuses a huge one', (name, resolve) => {
    resolve({ [name]: longest })
    expect(() => resolve({ [name]: huge })).toThrow(TooLargeError)
  })

  it('of a peer has the same limit', () => {
    const query = { type: 'rows', ...resolveScan({ after: longest }) } as const
    const received = (span: typeof query.span): unknown => decodeQuery(queryCodecs.rows.encodeRequest({ ...query, span }) as never)
    expect(received(query.span)).toMatchObject({ type: 'rows' })
    for (const span of [{ from: Buffer.from(huge) }, { ...query.span, to: Buffer.from(huge) }]) expect(() => received(span)).toThrow(TooLargeError)
  })
})

describe('a stored JSON value', () => {
  it('is read at any depth, and refused with the reason if it is too deep to write', () => {
    const value = parseJson(Buffer.from(nested(500_000)), 'It')
    expect(() => formatJson(value, 'It')).toThrow('nested too deeply')
  })

  it('is written with up to 1,000 levels, however many branches it has', () => {
    const text = `[${nested(999)},{"a":${nested(998)}},${nested(999)}]`
    expect(formatJson(JSON.parse(text), 'It')).toBe(text)
    expect(() => formatJson([1, { a: JSON.parse(nested(999)) }], 'It')).toThrow('more than 1000 levels')
  })

  it('is mirrored at any depth, and an update names a depth that is too great', async () => {
    const [bytes, key] = [Buffer.from(nested(5_000)), Buffer.from('k')]
    for (const codec of [new JsonCodec(undefined), new JsonCodec(z.any())]) {
      const read = await mirroredJson(codec)(bytes, key)
      expect([Array.isArray(read()), read() === read()]).toEqual([true, false])
      await expect(codec.edit(bytes, 'It', 'It', key).then(async ({ value, encode }) => await encode(value))).rejects.toThrow('nested too deeply')
    }
  })

  it('may have millions of escapes beside a long number', () => {
    const [text, number] = parseJson(Buffer.from(`["${'\\"'.repeat(3_500_000)}",1234567890123456]`), 'It') as [string, number]
    expect([text.length, number]).toEqual([3_500_000, 1234567890123456])
  })

  it('is no metadata of a configuration if it is nested', () => {
    const metadata = { author: [[]] } as unknown as ConfigMetadata
    expect(decodeStored(encodeStored({ value: Uint8Array.of(1), metadata }))).toEqual({ value: undefined, metadata: {} })
  })
})

it('refuses a cron expression that cannot be stored, and quotes only the beginning of a long one', () => {
  expect(() => { checkCron(`${'1,'.repeat(MAX_VALUE_BYTES / 2)}1 * * * *`, 'UTC') }).toThrow(TooLargeError)
  expect(() => { checkCron('1 '.repeat(100_000), 'UTC') }).toThrow(/^.{50,300}$/)
})
