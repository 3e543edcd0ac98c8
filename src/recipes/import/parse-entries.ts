import { isUtf8 } from 'node:buffer'
import { checkOneOf, checkOptions, describe, quote, shorten } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { JsonSource, stringOf } from '../../base/json-source.js'
import { decodePieces } from '../../base/text-file.js'
import { shell } from '../../base/shell.js'
import { parseNumber } from '../../base/values.js'
import { checkTtl, doubtAboutTtl } from './import-entries.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { SourceFields } from '../../base/json-source.js'
import type { Duration } from '../../base/values.js'
import type { ImportedEntry } from './import-entries.js'

/**
 * Format of the entries in an imported file.
 *
 * - `plain`: `key` and `value` are text. `keyBase64` and `valueBase64` are bytes. `ttl` is a text such as `10s`, a number in
 *   the unit `ttlUnit`, or -1 for none.
 * - `etcd`: `key` and `value` are base64, as `etcdctl get -w json` writes them.
 * - `consul`: `key` is text and `value` is base64, as `consul kv export` writes them.
 */
export type EntryFormat = 'plain' | 'etcd' | 'consul'

export interface ParseEntriesOptions extends AbortOptions {
  /**
   * Default: `etcd` or `consul` for the unchanged output of these tools, otherwise `plain`. It is required if all keys and values look
   * like base64.
   */
  readonly format?: EntryFormat | undefined
  /** Encoding of a file without a byte order mark, such as `windows-1252`. Default: UTF-8. */
  readonly encoding?: string | undefined
  /** Fields to leave out. Any other field that cannot be stored is an error. */
  readonly ignoreFields?: readonly string[] | undefined
  /** Unit of the ttls that have none. Without it, such a ttl is an error, because most other systems count in seconds. */
  readonly ttlUnit?: 'ms' | 's' | undefined
}

/** Fields that are stored, or that only count the writes of the other system. */
const KNOWN: Readonly<Record<EntryFormat, readonly string[]>> = {
  plain: ['key', 'value', 'keyBase64', 'valueBase64', 'ttl'],
  etcd: ['key', 'value', 'create_revision', 'mod_revision', 'version'],
  consul: ['key', 'value']
}

/** Further fields of raftmesh's own rows, which have a `modRevision`. They mean nothing in another namespace. */
const ROW_FIELDS = ['createRevision', 'modRevision', 'version', 'lease', 'modTime']

/** Maximum number of fields in an entry, besides those of `ignoreFields`. No format knows that many. */
export const MAX_FIELDS = 100

/** The format is asked for once this many entries, or entries of this size, all look like base64. Until then they are held back. */
const BASE64_SAMPLE = { entries: 10_000, bytes: 4 << 20 }

/** Fields that cannot be stored, with the source texts that say that nothing is lost. */
const UNSET: Readonly<Record<EntryFormat, ReadonlyMap<string, readonly string[]>>> = {
  plain: new Map(),
  etcd: new Map([['lease', ['0', '"0"']]]),
  consul: new Map([['flags', ['0']], ['namespace', ['""', '"default"']], ['partition', ['""', '"default"']]])
}

/**
 * Parses lines of JSON, a JSON array, or the output of `GET /v1/kv?values=true`, `etcdctl get -w json` or `consul kv export`, in UTF-8, or
 * in UTF-16 with a byte order mark. Each entry has a `key` and a `value`, or `keyBase64` and `valueBase64` for bytes that are not text.
 * A value that is not a string is stored as its JSON text, digit for digit, without the white space between tokens.
 *
 * It yields entries while it reads. To write nothing from a file that has a mistake, iterate over the whole file once before the import.
 *
 * @throws InvalidArgumentError with the line and the cause, if an entry cannot be stored as it is given
 */
export async function * parseEntries (
  source: AsyncIterable<Uint8Array | string>, options: ParseEntriesOptions = {}
): AsyncGenerator<ImportedEntry> {
  checkOptions(options, ['format', 'encoding', 'ignoreFields', 'ttlUnit', 'signal'], 'the options of parseEntries')
  const { format, encoding, ignoreFields = [], ttlUnit, signal } = options
  if (format !== undefined) checkOneOf(format, Object.keys(KNOWN), undefined, 'format')
  if (ttlUnit !== undefined) checkOneOf(ttlUnit, ['ms', 's'], undefined, 'ttlUnit')
  if (!Array.isArray(ignoreFields)) throw new InvalidArgumentError(`ignoreFields must be an array of names, got ${describe(ignoreFields)}`)
  // Windows-1252 accepts any bytes, so it would silently garble a file in which only one line is damaged.
  const pieces = decodePieces(source, encoding, '. If the whole file has another encoding and no byte order mark, name the encoding, ' +
    'such as --encoding windows-1252 or utf-16le (option encoding). If only this line is wrong, correct it')
  try {
    for await (const entry of new EntryParser(new JsonSource(pieces), format, ignoreFields, ttlUnit).entries()) {
      signal?.throwIfAborted()
      yield entry
    }
  } finally {
    await pieces.return()
  }
}

/** An object of the file. `isOpen`: the reading stopped within it, after the opening bracket of `kvs` or `rows`. */
interface ParsedObject { readonly line: number, readonly fields: SourceFields, readonly isOpen: boolean }

class EntryParser {
  /** The first line of an export whose last line has not come yet. */
  #openExport: number | undefined
  /** Whether all entries so far may be those of etcd, from which a filter has dropped the fields that tell. */
  #mayBeEtcd = true

  constructor (
    private readonly json: JsonSource, private readonly format: EntryFormat | undefined, private readonly ignored: readonly string[],
    private readonly ttlUnit: ParseEntriesOptions['ttlUnit']
  ) {}

  async * entries (): AsyncGenerator<ImportedEntry> {
    const held: ImportedEntry[] = []
    let bytes = 0
    for await (const entry of this.#all()) {
      if (!this.#mayBeEtcd) {
        if (held.length > 0) yield * held.splice(0)
        yield entry
        continue
      }
      bytes += entry.key.length + entry.value.length
      if (held.push(entry) === BASE64_SAMPLE.entries || bytes > BASE64_SAMPLE.bytes) break
    }
    if (held.length === 0) return
    throw new InvalidArgumentError('The keys and values look like base64, as etcd writes them: decode them with --format etcd, ' +
      'or store them as they are with --format plain (option format)')
  }

  async * #all (): AsyncGenerator<ImportedEntry> {
    const { json } = this
    let lastPage: ParsedObject | undefined
    while (await json.read(() => json.peek()) !== undefined) {
      if (json.take('[')) {
        yield * this.#array()
        continue
      }
      const object = await json.read(() => this.#object(true))
      const { fields, isOpen } = object
      // The response of etcd has no `kvs` if no key was found.
      const isResponse = isOpen || (fields.get('header')?.includes('"cluster_id":') === true && !fields.has('key'))
      if (isOpen && fields.has('rows')) yield * this.#response(lastPage = object, 'plain', ['rows', 'revision', 'next', 'nextBase64'])
      else if (isResponse) yield * this.#etcdResponse(object)
      else yield this.#entry(object, this.format ?? formatOf(object, false))
    }
    this.#checkExportEnded()
    const next = ['next', 'nextBase64'].find(name => lastPage?.fields.has(name) === true)
    if (next !== undefined && !this.ignored.includes('next')) {
      throw new InvalidArgumentError(`Line ${lastPage?.line} has only some of the keys ("${next}"): append the following pages, ` +
        'or accept that with --ignore-field next (option ignoreFields)')
    }
  }

  /** Reads the entries of an array, after its opening bracket. */
  async * #array (format = this.format): AsyncGenerator<ImportedEntry> {
    const { json } = this
    for (let more = await json.read(() => !json.take(']')); more; more = await json.read(() => json.hasMore(']'))) {
      const object = await json.read(() => this.#object(false))
      format ??= formatOf(object, true)
      yield this.#entry(object, format)
    }
  }

  /** Reads the list of a response entry by entry, because all keys are in one line. `names`: the fields that the response may have. */
  async * #response ({ line, fields, isOpen }: ParsedObject, format: EntryFormat, names: readonly string[]): AsyncGenerator<ImportedEntry> {
    const { json } = this
    const checkFields = (): void => { this.#checkFields(line, fields, name => names.includes(name)) }
    checkFields()
    if (!isOpen) return
    yield * this.#array(this.format ?? format)
    while (await json.read(() => json.hasMore('}'))) {
      await json.read(() => fields.set(json.name(fields), json.value()))
      checkFields()
    }
  }

  async * #etcdResponse (response: ParsedObject): AsyncGenerator<ImportedEntry> {
    const { line, fields } = response
    let hasValues: boolean | undefined
    for await (const entry of this.#response(response, 'etcd', ['header', 'kvs', 'count', 'more'])) {
      hasValues = hasValues === true || entry.value.length > 0
      yield entry
    }
    if (hasValues === false && !this.ignored.includes('value')) {
      throw new InvalidArgumentError(`Line ${line} has keys, but no values: run etcdctl get without --keys-only, ` +
        'or store empty values with --ignore-field value (option ignoreFields)')
    }
    if (fields.get('more') === 'true' && !this.ignored.includes('more')) {
      throw new InvalidArgumentError(`Line ${line} has only some of the keys ("more": true): run etcdctl get without --limit, ` +
        'or accept that with --ignore-field more (option ignoreFields)')
    }
  }

  #object (mayBeResponse: boolean): ParsedObject {
    const { json } = this
    const isObject = json.take('{')
    const { line } = json
    if (!isObject) {
      json.value()
      throw incomplete(line)
    }
    const fields: SourceFields = new Map()
    for (let more = !json.take('}'); more; more = json.hasMore('}')) {
      if (fields.size === MAX_FIELDS + this.ignored.length) {
        throw new InvalidArgumentError(`Line ${line} has more than ${fields.size} fields: write each key as an entry of its own, ` +
          'such as {"key": "colour", "value": "green"}')
      }
      const name = json.name(fields)
      const isList = name === 'kvs' || (name === 'rows' && !this.ignored.includes(name))
      if (mayBeResponse && isList && !fields.has('key') && json.take('[')) {
        return { line, fields: fields.set(name, ''), isOpen: true }
      }
      fields.set(name, json.value())
    }
    return { line, fields, isOpen: false }
  }

  /** Takes the mark of the first or the last line of an export out of its fields. */
  #takeMark ({ line, fields }: ParsedObject): void {
    const mark = fields.get('export')
    if (mark !== '"start"' && mark !== '"end"') return
    if (mark === '"start"') this.#checkExportEnded()
    this.#openExport = mark === '"start"' ? line : undefined
    fields.delete('export')
  }

  #checkExportEnded (): void {
    if (this.#openExport === undefined || this.ignored.includes('export')) return
    throw new InvalidArgumentError(`Line ${this.#openExport} begins an export whose last line is missing, so keys may be missing: ` +
      'export or copy it again. If you have removed lines on purpose, accept that with --ignore-field export (option ignoreFields)')
  }

  #entry (object: ParsedObject, format: EntryFormat): ImportedEntry {
    const { line, fields } = object
    this.#mayBeEtcd &&= this.format === undefined && format === 'plain' && !this.ignored.includes('export') && looksEncoded(object)
    this.#takeMark(object)
    const key = format === 'etcd' ? bytesOf(object, 'key') : plainField(object, 'key')
    // etcd leaves out an empty value, and `jq` makes that null.
    const isEmpty = format === 'etcd' && (fields.get('value') ?? 'null') === 'null'
    const value = format === 'plain' ? plainField(object, 'value') : isEmpty ? new Uint8Array(0) : bytesOf(object, 'value')
    if (key === undefined || key.length === 0 || value === undefined) throw incomplete(line, fields)
    const isRow = format === 'plain' && fields.has('modRevision')
    this.#checkFields(line, fields, (name, source) => {
      return KNOWN[format].includes(name) || UNSET[format].get(name)?.includes(source) === true || (isRow && ROW_FIELDS.includes(name))
    })
    if (isRow && (fields.get('lease') ?? '0') !== '0' && !this.ignored.includes('lease')) {
      throw new InvalidArgumentError(`Line ${line} has a key with a lease, which would become permanent: remove the entry, ` +
        'or accept that with --ignore-field lease (option ignoreFields)')
    }
    const ttl = this.ignored.includes('ttl') ? undefined : ttlOf(object, isRow ? 'row' : this.ttlUnit)
    return ttl === undefined ? { key, value } : { key, value, ttl }
  }

  #checkFields (line: number, fields: SourceFields, isKnown: (name: string, source: string) => boolean): void {
    for (const [name, source] of fields) {
      if (isKnown(name, source) || this.ignored.includes(name)) continue
      throw new InvalidArgumentError(`Line ${line} has the field ${quote(name)}, which cannot be stored with a key. ` +
        'If it says that a plain entry has base64, rename "value" to "valueBase64" there. If the entries are right without the field, ' +
        shell`remove it, or leave it out with --ignore-field ${shorten(name, 60)} (option ignoreFields)`)
    }
  }
}

/** Recognizes the array that Consul writes. It refuses other entries from an export, because a script may have decoded them. */
function formatOf ({ line, fields }: ParsedObject, isInArray: boolean): EntryFormat {
  if (isInArray && /^\d+$/.test(fields.get('flags') ?? '')) return 'consul'
  const isConsul = fields.has('flags')
  if (!isConsul && !fields.has('create_revision') && !fields.has('mod_revision')) return 'plain'
  const [tool, format] = isConsul ? ['Consul', 'consul'] : ['etcd', 'etcd']
  throw new InvalidArgumentError(`Line ${line} looks like an entry of ${tool}, whose values are base64: ` +
    shell`decode them with --format ${format}, or store them as they are with --format plain (option format)`)
}

/** Fields that only the entries of the format `plain` have. */
const PLAIN_FIELDS = ['ttl', 'export', 'modRevision', 'keyBase64', 'valueBase64']

/** Returns whether the key and the value are base64 of text. A long key is not so by chance, so its value may be base64 of any bytes. */
function looksEncoded ({ line, fields }: ParsedObject): boolean {
  if (PLAIN_FIELDS.some(name => fields.has(name))) return false
  const decoded = (name: string): Buffer | undefined => {
    const text = fields.get(name) === 'null' ? '' : stringOf(fields.get(name), line)
    const bytes = Buffer.from(text ?? '', 'base64')
    return bytes.toString('base64') === text ? bytes : undefined
  }
  const isText = (bytes: Buffer): boolean => isUtf8(bytes) && !/[^\P{Cc}\t\r\n]/u.test(bytes.toString())
  const key = decoded('key')
  if (key === undefined || !isText(key)) return false
  const value = decoded('value')
  return value !== undefined && (key.length > 6 || isText(value))
}

/**
 * `unit` is for a ttl without one. The ttl of a row is what a namespace has stored, so it is in ms whatever it looks like. The result has a
 * unit if `importEntries` would refuse the number.
 */
function ttlOf ({ line, fields }: ParsedObject, unit: ParseEntriesOptions['ttlUnit'] | 'row'): Duration | undefined {
  const source = fields.get('ttl') ?? 'null'
  const [given, what] = [stringOf(source, line) ?? source, `Line ${line} has a "ttl" that`]
  const number = parseNumber(given)
  // Redis reports -1 for a key that does not expire.
  if (source === 'null' || number === -1) return undefined
  try {
    const ms = checkTtl(number === undefined ? given : unit === 'row' ? `${number}ms` : number * (unit === 's' ? 1_000 : 1), what)
    if (number === undefined || unit !== undefined) return doubtAboutTtl(ms) === undefined ? ms : `${ms}ms`
    throw new InvalidArgumentError(`${what} has no unit. Name it with --ttl-unit s, as Redis counts, or --ttl-unit ms (option ttlUnit). ` +
      'If the ttl is wrong')
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error
    throw new InvalidArgumentError(`${error.message}: correct it, or leave out all ttls with --ignore-field ttl (option ignoreFields)`)
  }
}

function plainField (object: ParsedObject, name: 'key' | 'value'): string | Uint8Array | undefined {
  const { line, fields } = object
  const source = fields.get(name)
  const encoded = `${name}Base64`
  // Programs that write all fields of a record give null for the unused one.
  if ((fields.get(encoded) ?? 'null') === 'null') return stringOf(source, line) ?? (name === 'value' ? source : undefined)
  if (source === undefined || source === 'null') return bytesOf(object, encoded)
  throw new InvalidArgumentError(`Line ${line} has both "${name}" and "${encoded}": remove one`)
}

/** Decodes base64 of either alphabet. Buffer alone would skip the characters that it does not know. */
function bytesOf ({ line, fields }: ParsedObject, name: string): Uint8Array | undefined {
  if (!fields.has(name)) return undefined
  const text = stringOf(fields.get(name), line)?.replace(/[\r\n]/g, '').replace(/==?$/, '')
  if (text !== undefined && !/[^\w+/-]/.test(text)) {
    const bytes = Buffer.from(text, 'base64')
    // An incomplete last group must have no bits that the decoder drops.
    const rest = text.slice(text.length - text.length % 4).replaceAll('+', '-').replaceAll('/', '_')
    if (Buffer.from(rest, 'base64').toString('base64url') === rest) return new Uint8Array(bytes)
  }
  // The format applies to all entries, so the others would be stored undecoded.
  const advice = name.endsWith('Base64')
    ? `, or give text in "${name.replace('Base64', '')}"`
    : '. Use --format plain (option format) only if no entry of the file is base64'
  throw new InvalidArgumentError(`Line ${line} has a "${name}" that is not base64: encode it${advice}`)
}

function incomplete (line: number, fields?: SourceFields): InvalidArgumentError {
  const names = [...fields?.keys() ?? []].slice(0, 8).map(quote).join(', ')
  if (fields?.has('modRevision') === true && !fields.has('value') && !fields.has('valueBase64')) {
    return new InvalidArgumentError(`Line ${line} has a row without its value: list the keys with values=true`)
  }
  return new InvalidArgumentError(`Line ${line} must have a key and a value, such as {"key": "colour", "value": "green"}, ` +
    `and the key must be a string that is not empty${names === '' ? '' : `. Its fields are ${names}`}`)
}
