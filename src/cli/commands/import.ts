import { createReadStream } from 'node:fs'
import { lstat, readdir, realpath, stat } from 'node:fs/promises'
import { join, sep } from 'node:path'
import { addAbortSignal } from 'node:stream'
import { viewBytes } from '../../base/arguments.js'
import { systemClock } from '../../base/async/clock.js'
import { importEntries } from '../../recipes/import/import-entries.js'
import { parseEntries } from '../../recipes/import/parse-entries.js'
import { MAX_VALUE_BYTES } from '../../base/size-limits.js'
import { UsageError } from '../usage-error.js'
import { checkFileSize, readBytes, STANDARD_STREAM, unreadable } from '../input-file.js'
import { toJson } from '../output.js'
import { eachRequest, reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { Command, Context, Handler, Parsed } from '../command.js'
import type { ImportedEntry } from '../../recipes/import/import-entries.js'
import type { EntryFormat, ParseEntriesOptions } from '../../recipes/import/parse-entries.js'

/** A pipe cannot be read twice. This much of it is checked in memory before the first write. */
const READ_AHEAD = { bytes: 32 * 1024 * 1024, entries: 100_000 }
/** Time between two lines about the check of a file, in ms. */
const PROGRESS_MS = 2_000

/** Writes the entries of a file, a directory or standard input into a namespace. */
export const importData: Handler = async (client, parsed, context) => {
  const { signal, output, json } = context
  const prefix = Buffer.from(parsed.text('prefix') ?? '')
  const entries = await checkedEntries(parsed, context)
  const ttls = { count: 0, shortestMs: Infinity }
  const withPrefix = async function * (): AsyncGenerator<ImportedEntry> {
    for await (const entry of entries) yield { ...entry, key: Buffer.concat([prefix, Buffer.from(entry.key)]) }
  }
  const onProgress = (written: number): void => { output.err(json ? toJson({ written }) : `${written} keys`) }
  const written = await importEntries(client, withPrefix(), { signal, onProgress, onTtls: found => Object.assign(ttls, found) })
  output.out(json ? toJson({ imported: written }) : `imported ${written} keys into ${client.namespace}`)
  // The unit is named, because other systems count a ttl in seconds.
  if (!json && ttls.count > 0) output.err(`${ttls.count} of the keys have a ttl. The shortest is ${ttls.shortestMs} ms`)
  return 0
}

/** Returns entries that throw a mistake of the file before they yield the first one, as far as the kind of file allows. */
async function checkedEntries (parsed: Parsed, context: Context): Promise<AsyncIterable<ImportedEntry>> {
  const path = parsed.positionals[1] ?? ''
  const info = path === STANDARD_STREAM ? undefined : await stat(path).catch((cause: unknown) => { throw unreadable(path, cause) })
  if (info?.isDirectory() === true) {
    const option = ['format', 'encoding', 'ttl-unit'].find(name => parsed.text(name) !== undefined)
    if (option === undefined) return filesIn(path, context)
    throw new UsageError(`--${option} does not apply to a directory, whose files are stored byte for byte`, 'import')
  }
  if (info?.isFile() !== true) return readAhead(entriesIn(path, parsed, context))
  const { output, json } = context
  let checked = 0
  let shownAt = systemClock.now()
  for (const entries = entriesIn(path, parsed, context); (await entries.next()).done !== true;) {
    checked++
    if (systemClock.now() - shownAt < PROGRESS_MS) continue
    shownAt = systemClock.now()
    output.err(json ? toJson({ checked }) : `checked ${checked} keys`)
  }
  return entriesIn(path, parsed, context)
}

async function * entriesIn (path: string, parsed: Parsed, { signal }: Context): AsyncGenerator<ImportedEntry> {
  const isInput = path === STANDARD_STREAM
  // Opened at the first read, so that no stream is left open if an option is refused.
  const pieces = async function * (): AsyncGenerator<Buffer> {
    yield * addAbortSignal(signal, isInput ? process.stdin : createReadStream(path))
  }
  const format = parsed.text('format') as EntryFormat | undefined
  const ttlUnit = parsed.text('ttl-unit') as ParseEntriesOptions['ttlUnit']
  try {
    yield * parseEntries(pieces(), { format, ttlUnit, encoding: parsed.text('encoding'), ignoreFields: parsed.list('ignore-field') })
  } catch (cause) {
    signal.throwIfAborted()
    throw unreadable(isInput ? 'standard input' : path, cause)
  }
}

async function * readAhead (entries: AsyncIterable<ImportedEntry>): AsyncGenerator<ImportedEntry> {
  const held: ImportedEntry[] = []
  let bytes = 0
  let count = 0
  for await (const entry of entries) {
    // As bytes, because a short string can keep the whole text in memory that it was cut from.
    const [key, value] = [viewBytes(entry.key, 'A key'), viewBytes(entry.value, 'A value')]
    held.push({ ...entry, key, value })
    bytes += key.length + value.length
    if (++count > READ_AHEAD.entries || bytes > READ_AHEAD.bytes) yield * held.splice(0)
  }
  yield * held
}

/** Each file becomes a key with its path inside the directory. Checks the sizes of all files before it yields the first one. */
async function * filesIn (directory: string, { output, json }: Context): AsyncGenerator<ImportedEntry> {
  const root = await realpath(directory)
  const keys: string[] = []
  /** `parents`: the real paths of the folder and of those on the way to it. */
  const visit = async (folder: string, parents: readonly string[]): Promise<void> => {
    const names = await readdir(join(directory, folder)).catch((cause: unknown) => { throw unreadable(join(directory, folder), cause) })
    for (const name of names.sort()) {
      const [key, path] = [folder + name, join(directory, folder, name)]
      const found = name.startsWith('.') ? 'its name is hidden' : await targetOf(path, root, parents)
      if (typeof found === 'string') {
        output.err(json ? toJson({ skipped: path, reason: found }) : `skipped ${path}: ${found}`, { isResult: true })
      } else if (found.isFolder) await visit(`${key}/`, [...parents, found.path])
      else {
        await checkFileSize(path, 'the file', MAX_VALUE_BYTES)
        keys.push(key)
      }
    }
  }
  await visit('', [root])
  for (const key of keys) yield { key, value: await readBytes(join(directory, key), 'the file', MAX_VALUE_BYTES) }
}

/**
 * Returns the file or folder that a name stands for, or the reason to skip it. A link may lead to a hidden name, because Kubernetes
 * mounts each key of a ConfigMap as a link into `..data`.
 */
async function targetOf (given: string, root: string, parents: readonly string[]): Promise<{ path: string, isFolder: boolean } | string> {
  const path = await realpath(given).catch(async (cause: NodeJS.ErrnoException) => {
    const isLink = await lstat(given).then(info => info.isSymbolicLink(), () => false)
    if (!isLink) throw unreadable(given, cause)
  })
  if (path === undefined) return 'it is a link whose target cannot be found'
  if (parents.includes(path)) return 'it is a link to a folder that contains it'
  if (!path.startsWith(join(root, sep))) return 'it is a link to a target outside the directory'
  const info = await stat(path)
  return info.isFile() || info.isDirectory() ? { path, isFolder: info.isDirectory() } : 'it is a special file'
}

export const importCommands = {
  import: {
    positionals: ['NS', 'FILE'],
    summary: 'write existing data: JSON lines or array, an export of etcd or Consul, or a directory (FILE - reads standard input)',
    options: {
      prefix: { type: 'string', value: 'PREFIX', help: 'put this before each key' },
      format: { type: 'string', value: 'FORMAT', help: 'plain, such as {"key":"k","value":"v"}, etcd or consul (default: recognized)' },
      encoding: { type: 'string', value: 'NAME', help: 'encoding of a file that is neither UTF-8 nor UTF-16, such as windows-1252' },
      'ignore-field': { type: 'string', multiple: true, value: 'NAME', help: 'leave out this field of the entries (repeatable)' },
      'ttl-unit': { type: 'string', value: 'UNIT', help: 'ms or s: the unit of the ttls that are bare numbers' },
      ...reach,
      timeout: eachRequest
    },
    run: withClient(importData)
  }
} as const satisfies Record<string, Command>
