/** Steps that write through one interface, and read through all. */
import { isUtf8 } from 'node:buffer'
import { writeFile } from 'node:fs/promises'
import { Writable } from 'node:stream'
import * as fc from 'fast-check'
import { bytes, check, hex, HOUR, key, show, step, succeeded, text } from './ledger.js'
import type { Interfaces } from './interfaces.js'
import type { Step } from './ledger.js'
import type { Cluster } from '../../../src/index.js'

type Ttl = string | number | undefined
type Fields = Partial<Record<string, string>>

const ENCODED = { pathEncoding: 'base64url' }
const PREFIXES = ['a/', 'b/'] as const

const isArgument = (given: Buffer): boolean => isUtf8(given) && !given.includes(0) && given.toString() !== '-'
const field = (name: string, given: Buffer): Fields => isUtf8(given) ? { [name]: given.toString() } : { [`${name}Base64`]: given.toString('base64') }
const bytesIn = (fields: Fields, name: string): Buffer => Buffer.from(fields[name] ?? fields[`${name}Base64`] ?? '', name in fields ? 'utf8' : 'base64')

/** Each way to write a key resolves with whether it was accepted, or with undefined if it cannot express the key or the value. */
const WRITES: Record<string, (all: Interfaces, cluster: Cluster, key: Buffer, value: Buffer, ttl: Ttl) => Promise<boolean | undefined>> = {
  'the library': async (_, cluster, key, value, ttl) => await cluster.set(key, value, { ttl }).then(() => true, () => false),
  PUT: async (all, cluster, key, body, ttl) => {
    // A URL cannot have these segments.
    const isPlain = isUtf8(key) && !/^\.\.?$/.test(key.toString())
    const path = `kv/${isPlain ? encodeURIComponent(key.toString()) : key.toString('base64url')}`
    return (await all.http(cluster, path, { ...!isPlain && ENCODED, ...ttl !== undefined && { ttl: String(ttl) } }, { method: 'PUT', body })).ok
  },
  'POST /v1/txn': async (all, cluster, key, value, ttl) => {
    return (await all.http(cluster, 'txn', {}, { method: 'POST', body: { then: [{ type: 'set', ...field('key', key), ...field('value', value), ttl }] } })).ok
  },
  'raftmesh set': async (all, cluster, key, value, ttl) => {
    if (!isArgument(key) || !isArgument(value)) return undefined
    return (await all.cli('set', cluster, [key.toString(), value.toString()], ttl === undefined ? [] : [`--ttl=${ttl}`])).isOk
  },
  'raftmesh txn': async (all, cluster, key, value, ttl) => {
    if (!isUtf8(key) || !isUtf8(value)) return undefined
    const path = all.path()
    await writeFile(path, JSON.stringify({ then: [{ type: 'set', key: key.toString(), value: value.toString(), ttl }] }))
    return (await all.cli('txn', cluster, [path])).isOk
  }
}

const READS: Record<string, (all: Interfaces, cluster: Cluster, key: Buffer) => Promise<Uint8Array | undefined>> = {
  GET: async (all, cluster, key) => await (await all.http(cluster, `kv/${key.toString('base64url')}`, ENCODED)).bytes(),
  'raftmesh get': async (all, cluster, key) => {
    return isArgument(key) ? succeeded(await all.cli('get', cluster, [key.toString()]), 'get').out.subarray(0, -1) : undefined
  },
  'raftmesh get --json': async (all, cluster, key) => {
    if (!isArgument(key)) return undefined
    return bytesIn(JSON.parse(succeeded(await all.cli('get', cluster, [key.toString()], ['--json']), 'get').out.toString()) as Fields, 'value')
  }
}

const way = fc.constantFrom(...Object.keys(WRITES))
const ttl = fc.constantFrom<Array<[given: Ttl, ms: number | undefined]>>(
  [undefined, undefined], [HOUR, HOUR], ['1h30m', 1.5 * HOUR], ['20000d', 480_000 * HOUR], [50 * 365 * 24 * HOUR, 438_000 * HOUR]
)

const write = step('write', fc.record({ way, key, value: bytes, ttl }), async (ledger, all, { way, key, value, ttl: [given, ms] }) => {
  const isAccepted = await WRITES[way](all, ledger.cluster, key, value, given)
  if (isAccepted === undefined) return
  check('no guess', isAccepted, () => `${way} refuses the key ${show(key)} with the ttl ${given}`)
  ledger.note(key, value, ms)
  for (const [name, read] of Object.entries(READS)) {
    const found = await read(all, ledger.cluster, key)
    check('same value', found === undefined || value.equals(found), () => `${way} wrote ${show(value)}, and ${name} reads ${show(found ?? '')}`)
  }
})

const mistakes = { 'a date in ms': () => Date.now() + HOUR, 'a date': () => new Date().toISOString(), months: () => '1M', nothing: () => '', zero: () => 0 }

const writeWrongly = step('wrong ttl', fc.record({ way, ttl: fc.constantFrom(...Object.entries(mistakes)) }), async (ledger, all, { way, ttl }) => {
  const isAccepted = await WRITES[way](all, ledger.cluster, Buffer.from('wrong'), Buffer.from('1'), ttl[1]())
  check('no guess', isAccepted === false, () => `${way} takes ${ttl[0]} as a ttl`)
})

const prefix = fc.constantFrom(...PREFIXES)

const fill = step('fill', fc.record({ prefix, count: fc.constantFrom(3, 101, 1_001, 10_001) }), async (ledger, _, { prefix, count }) => {
  const names = Array.from({ length: count }, (_, i) => `${prefix}${i}`)
  for (let at = 0; at < count; at += 5_000) await ledger.cluster.batch(names.slice(at, at + 5_000).map(key => ({ type: 'set', key, value: '' })))
  for (const name of names) ledger.note(name, '')
})

const deletePrefix = step('del --prefix', prefix, async (ledger, all, prefix) => {
  const names = ledger.namesWith(prefix)
  const { out } = succeeded(await all.cli('del', ledger.cluster, [prefix], ['--prefix', '--json']), `del --prefix of ${names.length} keys`)
  const { deleted } = JSON.parse(out.toString()) as { deleted: number }
  check('whole', deleted === names.length, () => `del --prefix reports ${deleted} of ${names.length} keys`)
  for (const name of names) ledger.keys.delete(name)
})

const list = step('list', fc.constantFrom('', ...PREFIXES), async (ledger, all, prefix) => {
  const expected = ledger.namesWith(prefix)
  const compare = (name: string, found: readonly Buffer[]): void => {
    check('whole', found.map(each => hex(each)).join() === expected.join(), () => `${name} lists ${found.length} of ${expected.length} keys`)
  }
  const { out } = succeeded(await all.cli('keys', ledger.cluster, [], ['--json', `--prefix=${prefix}`]), 'keys')
  compare('keys --json', (JSON.parse(out.toString()) as Array<string | Fields>).map(each => typeof each === 'string' ? Buffer.from(each) : bytesIn(each, 'key')))
  const plain = await all.cli('keys', ledger.cluster, [], [`--prefix=${prefix}`])
  check('whole', !plain.isOk || plain.out.toString().split('\n').length === expected.length + 1, () => 'keys has not one line for each key')

  const listed: Buffer[] = []
  for (let query: Fields | undefined = {}; query !== undefined;) {
    const page = await (await all.http(ledger.cluster, 'kv', { prefix, ...query })).json() as Fields & { rows: Fields[] }
    listed.push(...page.rows.map(row => bytesIn(row, 'key')))
    query = 'next' in page || 'nextBase64' in page ? { afterBase64: bytesIn(page, 'next').toString('base64'), limit: '5000' } : undefined
  }
  compare('GET /v1/kv', listed)
})

const printing = fc.constantFrom<Array<[command: string, ...args: string[]]>>(['keys'], ['export', '-'], ['members'], ['quota'], ['get', 'printed'])

const printToFullDisk = step('full disk', printing, async (ledger, all, [command, ...args]) => {
  await ledger.cluster.set('printed', '1')
  ledger.note('printed', '1')
  const full = new Writable({ write: (_piece, _encoding, done) => { done(Object.assign(new Error('no space'), { code: 'ENOSPC' })) } })
  check('whole', !(await all.cli(command, ledger.cluster, args, ['--json'], full)).isOk, () => `${command} succeeds although its output is lost`)
})

/** Each way writes a value over HTTP or the command line, and returns what the library reads. */
const RECIPES: Record<string, (all: Interfaces, cluster: Cluster, name: string, body: Buffer) => Promise<Uint8Array | undefined>> = {
  queues: async (all, cluster, name, body) => {
    if (isArgument(body)) await all.cli('queue push', cluster, [name, body.toString()])
    else await all.http(cluster, `queues/${Buffer.from(name).toString('base64url')}`, ENCODED, { method: 'POST', body })
    return (await cluster.queue(name).peek({ limit: 100 })).at(-1)?.value
  },
  jobs: async (all, cluster, name, data) => {
    const body = { schedule: '@yearly', delivery: 'at-most-once', ...field('data', data) }
    await all.http(cluster, `cron/${Buffer.from(name).toString('base64url')}`, ENCODED, { method: 'PUT', body })
    return (await cluster.cron.get(name))?.data
  },
  configurations: async (all, cluster, name, body) => {
    const key = `key-${(await cluster.config(name).list()).entries.length}`
    const path = [name, key].map(part => Buffer.from(part).toString('base64url')).join('/')
    await all.http(cluster, `config/${path}`, ENCODED, { method: 'PUT', body, headers: { 'if-none-match': '*' } })
    return (await cluster.config(name).get(key))?.value
  },
  'event logs': async (all, cluster, log, body) => {
    await all.http(cluster, 'events', { log }, { method: 'POST', body })
    return (await cluster.eventLog(log).read({ limit: 100 })).at(-1)?.value
  }
}

const recipe = fc.record({ kind: fc.constantFrom(...Object.keys(RECIPES)), name: text, value: key })

const useRecipe = step('recipe', recipe, async (ledger, all, { kind, name, value }) => {
  const found = await RECIPES[kind](all, ledger.cluster, name, value)
  check('same value', found !== undefined && value.equals(found), () => `${kind}: ${show(value)} was written, and ${show(found ?? '')} is read`)
  ledger.recipes.add(kind)
})

export const KEY_STEPS: Step[] = [write, write, write, writeWrongly, fill, deletePrefix, list, printToFullDisk, useRecipe, useRecipe]
