import { mkdir, readFile, symlink, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { parseCommand } from '../../src/cli/args.js'
import { exportData } from '../../src/cli/commands/export.js'
import { importData } from '../../src/cli/commands/import.js'
import { createNode } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Parsed } from '../../src/cli/command.js'
import type { KvHandle } from '../../src/requests/handle/handle.js'
import type { Client, Cluster } from '../../src/index.js'

const NS = '/raft/transfer'
let nodes: LocalNodes
let cluster: Cluster

beforeAll(async () => {
  nodes = await LocalNodes.start(['a'])
  cluster = await nodes.all[0].join(NS, { bootstrap: { mode: 'force' } })
})
afterAll(async () => { await nodes[Symbol.asyncDispose]() })
afterEach(() => { vi.restoreAllMocks() })

const pathOf = (name: string): string => join(nodes.directory, name)

async function run (command: 'import' | 'export', ...argv: string[]): Promise<{ out: string, err: string }> {
  const printed = { out: '', err: '' }
  const output = { out: (line: string) => { printed.out += `${line}\n` }, err: (line: string) => { printed.err += `${line}\n` } }
  const context = { signal: new AbortController().signal, output, json: false, node: '', startedAt: 0 }
  await { import: importData, export: exportData }[command](cluster as unknown as Client, parseCommand([command, NS, ...argv]) as Parsed, context)
  return printed
}

function pipeIn (text: string): void { vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.from(text)]) as typeof process.stdin) }

/** Returns the keys without their prefix, and the values, in hex. */
async function rowsOf (prefix: string): Promise<string[][]> {
  const rows: string[][] = []
  for await (const { key, value } of cluster.rows({ prefix })) rows.push([key.subarray(prefix.length), value].map(bytes => Buffer.from(bytes).toString('hex')))
  return rows
}

describe('import', () => {
  it('writes nothing from a file or a pipe whose last line has a mistake', async () => {
    const text = `${Array.from({ length: 1_200 }, (_, i) => `{"key":"late/${i}","value":"x"}\n`).join('')}{"key":"late/z","value":"x","owner":5}\n`
    await writeFile(pathOf('late.jsonl'), text)
    await expect(run('import', pathOf('late.jsonl'))).rejects.toThrow(`${pathOf('late.jsonl')}: Line 1201 has the field "owner"`)
    pipeIn(text)
    await expect(run('import', '-')).rejects.toThrow('standard input: Line 1201')
    expect(await rowsOf('late/')).toEqual([])
  })

  it('takes the format, the encoding and the fields to ignore from its options', async () => {
    await writeFile(pathOf('old.jsonl'), Buffer.from('{"key":"gr\xfcn","flags":7,"value":"amE="}\n', 'latin1'))
    await run('import', pathOf('old.jsonl'), '--format', 'consul', '--encoding', 'windows-1252', '--ignore-field', 'flags')
    expect(await cluster.getText('grün')).toBe('ja')
  })

  it('keeps the last value of a key that is given twice', async () => {
    pipeIn('{"key":"twice","value":1}\n{"key":"twice","value":2}')
    await run('import', '-')
    expect(await cluster.getText('twice')).toBe('2')
  })

  it('writes nothing from a directory with a file that no namespace accepts', async () => {
    await mkdir(pathOf('large'))
    for (const name of ['a', 'b', 'c']) await writeFile(pathOf(`large/${name}`), Buffer.alloc(400_000))
    await truncate(pathOf('large/c'), 300 << 20)
    await expect(run('import', pathOf('large'), '--prefix', 'large/')).rejects.toThrow(`${pathOf('large/c')}: it has ${300 << 20} bytes`)
    expect(await cluster.keys({ prefix: 'large/' })).toEqual([])
  })

  it.skipIf(process.platform === 'win32')('skips hidden names and links that lead outside, and reports each', async () => {
    // The layout of a mounted ConfigMap, within a checkout.
    for (const folder of ['.git', '..2027/nested', 'sub']) await mkdir(pathOf(`tree/${folder}`), { recursive: true })
    await mkdir(pathOf('tree-other'))
    for (const file of ['tree/.git/config', 'tree/..2027/colour', 'tree/..2027/nested/size', 'tree/sub/.env', 'tree/sub/file', 'tree-other/secret']) {
      await writeFile(pathOf(file), file)
    }
    const links = {
      '..data': '..2027', colour: '..data/colour', nested: '..data/nested', outside: '../tree-other', secret: '../tree-other/secret',
      broken: 'nothing', self: 'self', 'sub/up': '..'
    }
    for (const [name, target] of Object.entries(links)) await symlink(target, pathOf(`tree/${name}`))
    await symlink('tree', pathOf('current'))
    const { err } = await run('import', pathOf('current'), '--prefix', 'tree/')
    expect(await cluster.keys({ prefix: 'tree/' })).toEqual(['tree/colour', 'tree/nested/size', 'tree/sub/file'])
    expect(await cluster.getText('tree/colour')).toBe('tree/..2027/colour')
    expect([...err.matchAll(/^skipped .*current\/(.*?): /gm)].map(([, name]) => name))
      .toEqual(['..2027', '..data', '.git', 'broken', 'outside', 'secret', 'self', 'sub/.env', 'sub/up'])
  })
})

describe('export', () => {
  it('writes what import reads, byte for byte and over several pages', async () => {
    const values = ['', '\ufeffZürich\r\n', '{ "id": 9007199254740993 }', Buffer.from([0, 0xff, 0xfe]), ...Array<string>(4).fill('x'.repeat(400_000))]
    for (const [i, value] of values.entries()) await cluster.set(Buffer.from([...Buffer.from('from/'), 0x7c + i]), value)
    expect((await run('export', pathOf('all.jsonl'), '--prefix', 'from/')).out).toMatch(/^exported 8 keys of \S+ as of revision \d+/)
    await run('import', pathOf('all.jsonl'), '--prefix', 'to/')
    expect(await rowsOf('to/from/')).toEqual(await rowsOf('from/'))
    expect((await run('export', '-', '--prefix', 'from/')).out).toBe(await readFile(pathOf('all.jsonl'), 'utf8'))
    await expect(run('export', pathOf('all.jsonl'))).rejects.toThrow('exists already')
  })

  it('writes one state with its ttls, and says that it leaves out keys with a lease', async () => {
    await using lease = await cluster.lease()
    for (const key of 'ab') await cluster.set(`busy/${key}`, 'x'.repeat(600_000))
    await cluster.set('busy/c', 'permanent')
    await cluster.set('busy/d', 'brief', { ttl: '1h' })
    const { revision } = await cluster.set('busy/e', 'x', { lease: lease.id })
    const handle = cluster as unknown as KvHandle
    const ask = handle.ask.bind(handle)
    vi.spyOn(handle, 'ask').mockImplementation(async (query, options) => {
      const page = await ask(query, options)
      await cluster.batch([{ type: 'delete', key: 'busy/c' }, { type: 'set', key: 'busy/d', value: 'changed', ttl: '9h' }])
      return page
    })
    const { out, err } = await run('export', '-', '--prefix', 'busy/')
    expect(out.trim().split('\n').slice(2).map(line => JSON.parse(line) as unknown)).toEqual([
      { key: 'busy/c', value: 'permanent' },
      { key: 'busy/d', value: 'brief', ttl: expect.toSatisfy((ttl: string) => parseInt(ttl) > 1 && parseInt(ttl) <= 3_600_001), export: 'end' }
    ])
    expect(err).toContain(`exported 4 keys of ${NS} as of revision ${revision}\n1 keys with a lease were left out`)
  })

  it('writes a file that import refuses if it is cut between two lines', async () => {
    for (const key of 'abc') await cluster.set(`cut/${key}`, key)
    const { out } = await run('export', '-', '--prefix', 'cut/')
    const cut = out.slice(0, out.lastIndexOf('{'))
    for (const text of [cut, cut + out]) {
      pipeIn(text)
      await expect(run('import', '-', '--prefix', 'copy/')).rejects.toThrow('Line 1 begins an export whose last line is missing')
    }
    expect(await cluster.keys({ prefix: 'copy/' })).toEqual([])
    pipeIn(cut)
    expect((await run('import', '-', '--ignore-field', 'export')).out).toContain('imported 2 keys')
    pipeIn(out + out)
    expect((await run('import', '-')).out).toContain('imported 6 keys')
  })
})

describe('ttls', () => {
  const HOUR = 3_600_000
  const ttlsOf = async (prefix: string): Promise<unknown[]> => (await cluster.scan({ prefix, ttls: true })).rows.map(({ ttl }) => ttl)
  const nearly = (ms: number): unknown => expect.toSatisfy((ttl: number) => ttl > ms - HOUR / 2 && ttl <= ms + 1)

  it('are kept by an export and an import, from a file and from a pipe', async () => {
    await using lease = await cluster.lease()
    await cluster.set('ttl/a', '1', { ttl: HOUR })
    await cluster.set('ttl/b', '2', { ttl: HOUR })
    await cluster.set('ttl/b', 'now permanent')
    await cluster.increment('ttl/c', 1, { ttl: `${2 ** 40}ms` })
    await cluster.increment('ttl/c')
    await cluster.set('ttl/d', '4', { lease: lease.id })
    expect((await run('export', pathOf('ttls.jsonl'), '--prefix', 'ttl/')).err).toContain('1 keys with a lease were left out')
    expect((await run('import', pathOf('ttls.jsonl'), '--prefix', 'file/')).err).toContain('2 of the keys have a ttl')
    pipeIn(await readFile(pathOf('ttls.jsonl'), 'utf8'))
    await run('import', '-', '--prefix', 'pipe/')
    for (const prefix of ['file/ttl/', 'pipe/ttl/']) expect(await ttlsOf(prefix)).toEqual([nearly(HOUR), undefined, nearly(2 ** 40)])
  })

  it('count down without a write, and reach a client', async () => {
    await cluster.set('down', '1', { ttl: HOUR })
    const other = await createNode({ bootstrap: nodes.all[0].addresses() })
    try {
      const client = other.client(NS)
      await expect.poll(async () => (await client.scan({ key: 'down', ttls: true })).rows[0]?.ttl, { timeout: 20_000 }).toBeLessThan(HOUR - 20)
      expect((await client.scan({ key: 'down' })).rows[0]).not.toHaveProperty('ttl')
    } finally {
      await other.stop()
    }
  })

  it('end after an import', async () => {
    pipeIn('{"key":"brief","value":"1","ttl":"20ms"}')
    await run('import', '-')
    await expect.poll(async () => await cluster.get('brief'), { timeout: 20_000 }).toBeUndefined()
  })
})
