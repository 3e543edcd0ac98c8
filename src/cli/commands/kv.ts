import { InvalidArgumentError, messageOf } from '../../errors.js'
import { givenConditions } from '../../base/conditions.js'
import { checkJsonShape } from '../../base/json-limits.js'
import { JsonSource } from '../../base/json-source.js'
import { MAX_RANGE_DELETE } from '../../kv/commands/kv-types.js'
import { MAX_TXN_OPS } from '../../kv/commands/txn-codec.js'
import { deletePrefix } from '../../recipes/shared/bulk-writer.js'
import { UsageError } from '../usage-error.js'
import { JSON_FILE, readTextOrInput, valueOrInput } from '../input-file.js'
import { keyEntry, keyLine, printData, printLines, table, textField, toJson } from '../output.js'
import { reach } from '../shared-options.js'
import { withTime } from '../times.js'
import { withClient } from '../with-client.js'
import type { Command, Handler, OptionSpec, Parsed } from '../command.js'
import type { Consistency, Row, Txn, TxnOperationResult } from '../../recipes/key-value.js'

const KEYS_PAGE = 1_000

function conditionOf (parsed: Pick<Parsed, 'number'>): { version?: number } {
  const version = parsed.number('version')
  return version === undefined ? {} : { version }
}

/** Returns `--ttl` with its unit, because the library takes a very large number for a date. */
function ttlOf (parsed: Pick<Parsed, 'number'>): string | undefined {
  const ms = parsed.number('ttl')
  return ms === undefined ? undefined : `${ms}ms`
}

const setKey: Handler = async (client, { positionals: [, key = '', value = ''], ...parsed }, { signal, output, json }) => {
  const bytes = await valueOrInput(value)
  const options = { signal, ...conditionOf(parsed), lease: parsed.number('lease'), ttl: ttlOf(parsed) }
  const { revision } = await client.set(key, bytes, options)
  output.out(json ? toJson({ key, revision }) : `set ${key} at revision ${revision}`)
  return 0
}

const incrementKey: Handler = async (client, { positionals: [, key = ''], ...parsed }, { signal, output, json }) => {
  const bounds = givenConditions({ min: parsed.number('min'), max: parsed.number('max') })
  const { revision, value, ttl } = await client.increment(key, parsed.number('by'), { signal, ttl: ttlOf(parsed), ...bounds })
  output.out(json ? toJson({ key, value, ttl, revision }) : String(value))
  return 0
}

const touchKey: Handler = async (client, { positionals: [, key = ''], ...parsed }, { signal, output, json }) => {
  const ttl = ttlOf(parsed)
  if (ttl === undefined) throw new UsageError('touch needs --ttl, such as --ttl 60000', parsed.command)
  const { revision, touched } = await client.touch(key, ttl, { signal })
  if (json) output.out(toJson({ key, touched, revision }))
  else if (touched) output.out(`touched ${key} at revision ${revision}`)
  else output.err(`${key} has no value`)
  return touched ? 0 : 1
}

const getKey: Handler = async (client, parsed, { signal, output, json }) => {
  const key = parsed.positionals[1] ?? ''
  const { row } = await client.read(key, { signal, consistency: parsed.text('consistency') as Consistency | undefined })
  if (row === undefined) {
    if (json) output.out(toJson({ key, value: null }))
    else output.err(`${key} has no value`)
    return 1
  }
  const { value, ...meta } = metaOf(row)
  if (json) output.out(toJson({ key, ...textField('value', value), ...(parsed.flag('meta') ? meta : {}) }))
  else {
    printData(output, value)
    if (parsed.flag('meta')) output.err(Object.entries(meta).map(([name, number]) => `${name} ${number}`).join('   '))
  }
  return 0
}

function metaOf ({ value, version, createRevision, modRevision, lease }: Row): Pick<Row, 'value'> & Record<string, unknown> {
  return { value, version, createRevision, modRevision, ...(lease === 0 ? {} : { lease }) }
}

const deleteKeys: Handler = async (client, { positionals: [, key = ''], ...parsed }, { signal, output, json }) => {
  const options = { signal, ...conditionOf(parsed) }
  const isPrefix = parsed.flag('prefix')
  if (isPrefix && 'version' in options) throw new UsageError('--version works only for a single key, without --prefix', 'del')
  if (isPrefix && key === '') throw new UsageError('del --prefix needs the beginning of the keys, so that not all are deleted', 'del')
  const onProgress = (deleted: number): void => { output.err(json ? toJson({ deleted }) : `deleted ${deleted} keys so far`) }
  const { revision, deleted } = isPrefix
    ? await deletePrefix(client, key, { limit: MAX_RANGE_DELETE, signal, onProgress })
    : await client.delete(key, options)
  if (json) output.out(toJson({ key, revision, deleted }))
  else if (isPrefix) output.out(`deleted ${deleted} keys at revision ${revision}`)
  else output.out(deleted === 0 ? `${key} was not there` : `deleted ${key} at revision ${revision}`)
  return 0
}

export const listKeys: Handler = async (client, parsed, { signal, output, json }) => {
  const limit = parsed.number('limit') ?? Infinity
  const rows = client.rows({
    signal,
    keysOnly: true,
    prefix: parsed.text('prefix'),
    after: parsed.text('after'),
    limit: Math.min(limit, KEYS_PAGE),
    consistency: parsed.text('consistency') as Consistency | undefined
  })
  const keys: Array<string | object> = []
  for await (const { key } of rows) if (keys.push(keyEntry(key)) >= limit) break
  const names = keys.filter(key => typeof key === 'string')
  printLines(output, json ? [toJson(keys)] : names)
  if (json || names.length === keys.length) return 0
  output.err(`The list lacks ${keys.length - names.length} of ${keys.length} keys, which are not UTF-8: pass --json to get them as base64`)
  return 1
}

/** Runs a transaction from a file. The exit code tells whether its conditions held. */
export const runTxn: Handler = async (client, { positionals: [, file = ''] }, { signal, output, json }) => {
  const txn = parseTxn(await readTextOrInput(file, 'the transaction', JSON_FILE.bytes))
  const { revision, succeeded, results } = await client.txn(txn, { signal })
  const plain = results.map(plainResult)
  if (json) output.out(toJson({ revision, succeeded, results: plain }))
  else {
    output.out(`${succeeded ? 'then' : 'else'} was run at revision ${revision}`)
    for (const result of plain) output.out(toJson(result))
  }
  return succeeded ? 0 : 1
}

function parseTxn (json: string): Txn {
  checkJsonShape(json, { ...JSON_FILE, items: MAX_TXN_OPS }, 'The transaction')
  let txn: Txn
  try {
    txn = JsonSource.parse(json) as Txn
  } catch (cause) {
    const example = '{"compare":[{"key":"k","version":1}],"then":[{"type":"delete","key":"k"}]}'
    throw new InvalidArgumentError(`${messageOf(cause)}. A transaction is JSON such as ${example}`, { cause })
  }
  // `txn` of the client checks everything else.
  for (const branch of ['then', 'else'] as const) if (Array.isArray(txn?.[branch])) txn = { ...txn, [branch]: txn[branch].map(withTime) }
  return txn
}

function plainResult (result: TxnOperationResult): object {
  if (result.type === 'append') return { type: result.type, ...textField('key', result.key) }
  if (result.type === 'scan') return { ...result, rows: result.rows.map(plainRow) }
  if (result.type !== 'get') return result
  return { type: 'get', ...(result.row === undefined ? { value: null } : plainRow(result.row)) }
}

function plainRow (row: Row): object {
  const { value, ...meta } = metaOf(row)
  return { ...meta, ...textField('key', row.key), ...textField('value', value) }
}

const grantLease: Handler = async (client, parsed, { signal, output, json }) => {
  const { id, ttl } = await client.leases.grant({ ttl: parsed.number('ttl'), signal })
  output.out(json ? toJson({ id, ttl }) : String(id))
  return 0
}

const renewLease: Handler = async (client, parsed, { signal, output, json }) => {
  const id = leaseId(parsed)
  const { ttl } = await client.leases.keepAlive(id, { signal })
  output.out(json ? toJson({ id, ttl }) : `lease ${id} lasts for another ${ttl} ms`)
  return 0
}

const revokeLease: Handler = async (client, parsed, { signal, output, json }) => {
  const id = leaseId(parsed)
  await client.leases.revoke(id, { signal })
  output.out(json ? toJson({ revoked: id }) : `lease ${id} has ended`)
  return 0
}

const showLease: Handler = async (client, parsed, { signal, output, json }) => {
  const { keys, ...lease } = await client.leases.timeToLive(leaseId(parsed), { signal })
  if (json) output.out(toJson({ ...lease, keys: keys.map(keyEntry) }))
  else {
    output.out(`lease ${lease.id} lasts for another ${lease.remaining} of ${lease.ttl} ms`)
    for (const key of keys) output.out(`  ${keyLine(key)}`)
  }
  return 0
}

const listLeases: Handler = async (client, _parsed, { signal, output, json }) => {
  const leases = await client.leases.list({ signal })
  if (json) output.out(toJson(leases))
  else if (leases.length > 0) printLines(output, table([['LEASE', 'TTL'], ...leases.map(({ id, ttl }) => [String(id), `${ttl} ms`])]))
  return 0
}

function leaseId ({ positionals: [, id = ''], command }: Parsed): number {
  if (/^\d+$/.test(id)) return Number(id)
  throw new UsageError(`A lease has a number, as "lease grant" prints it, got "${id}"`, command)
}

const onVersion = {
  version: { type: 'string', value: 'N', help: 'only if the key is at this version; 0: only if there is no such key' }
} as const satisfies Record<string, OptionSpec>

const consistency = {
  consistency: { type: 'string', value: 'HOW', help: 'linearizable (default), lease, bounded or stale' }
} as const satisfies Record<string, OptionSpec>

export const kvCommands = {
  set: {
    positionals: ['NS', 'KEY', 'VALUE'],
    summary: 'set a key (VALUE - reads standard input)',
    options: {
      ...onVersion,
      lease: { type: 'string', value: 'ID', help: 'delete the key when this lease ends' },
      ttl: { type: 'string', value: 'MS', least: 1, help: 'delete the key after this time' },
      ...reach
    },
    run: withClient(setKey)
  },
  increment: {
    positionals: ['NS', 'KEY'],
    summary: 'add to the integer in a key, and print the result',
    options: {
      by: { type: 'string', value: 'N', least: -Number.MAX_SAFE_INTEGER, help: 'the amount (default 1). Subtract with --by=-1' },
      min: { type: 'string', value: 'N', least: -Number.MAX_SAFE_INTEGER, help: 'refuse a decrease to below N. Needs --by' },
      max: { type: 'string', value: 'N', least: -Number.MAX_SAFE_INTEGER, help: 'refuse an increase to above N' },
      ttl: { type: 'string', value: 'MS', least: 1, help: 'delete the key after this time, unless it already has a ttl or a lease' },
      ...reach
    },
    run: withClient(incrementKey)
  },
  touch: {
    positionals: ['NS', 'KEY'],
    summary: 'give a key a new ttl, and keep its value (exit code 1 if there is none)',
    options: { ttl: { type: 'string', value: 'MS', least: 1, help: 'delete the key after this time (required)' }, ...reach },
    run: withClient(touchKey)
  },
  get: {
    positionals: ['NS', 'KEY'],
    summary: 'print the value of a key (exit code 1 if there is none)',
    options: { meta: { type: 'boolean', help: 'print the version, revisions and lease of the key, too' }, ...consistency, ...reach },
    run: withClient(getKey)
  },
  del: {
    positionals: ['NS', 'KEY'],
    summary: 'delete a key',
    options: { prefix: { type: 'boolean', help: 'delete all keys that start with KEY' }, ...onVersion, ...reach },
    run: withClient(deleteKeys)
  },
  keys: {
    positionals: ['NS'],
    summary: 'list keys in order',
    options: {
      prefix: { type: 'string', value: 'PREFIX', help: 'only keys that start with this' },
      after: { type: 'string', value: 'KEY', help: 'only keys after this one' },
      limit: { type: 'string', value: 'N', least: 1, help: 'at most N keys' },
      ...consistency,
      ...reach
    },
    run: withClient(listKeys)
  },
  txn: {
    positionals: ['NS', 'FILE'],
    summary: 'run a transaction: JSON with compare, then and else, as for the method txn (FILE - reads standard input)',
    options: reach,
    run: withClient(runTxn)
  },
  'lease grant': {
    positionals: ['NS'],
    summary: 'create a lease and print its id. It ends unless it is renewed',
    options: { ttl: { type: 'string', value: 'MS', help: 'how long it lasts without a renewal (default 10000)' }, ...reach },
    run: withClient(grantLease)
  },
  'lease renew': { positionals: ['NS', 'ID'], summary: 'renew a lease once', options: reach, run: withClient(renewLease) },
  'lease revoke': { positionals: ['NS', 'ID'], summary: 'end a lease and delete its keys', options: reach, run: withClient(revokeLease) },
  'lease show': {
    positionals: ['NS', 'ID'],
    summary: 'print how long a lease still lasts, and its keys',
    options: reach,
    run: withClient(showLease)
  },
  'lease ls': { positionals: ['NS'], summary: 'list leases', options: reach, run: withClient(listLeases) }
} as const satisfies Record<string, Command>
